// SPDX-License-Identifier: Apache-2.0
#include "manifests/server_setup.h"

#include "base/base64.h"
#include "base/first_few.h"
#include "base/text.h"
#include "config/config_editor.h"
#include "config/draft.h"
#include "config/proposed_config.h"
#include "config/read_config.h"
#include "config/server_args.h"
#include "nats/config_parser.h"
#include "platform/kubernetes/pod_template_parts.h"

#include <algorithm>

#include <fmt/format.h>

namespace manifests {

namespace {

using base::Json;
using nats::ConfigValue;
using State = ServerSetup::State;

// Stands for a value that is secret or unknown. After a colon, it names the variable that has it.
constexpr std::string_view kMasked = "natsctl-masked";

enum class SecretValues { real, masked };

// Returns the server's variables. Those from an unknown source are masked too.
std::map<std::string, std::string> read_variables(const Workload& workload,
                                                  const plan::Node& node,
                                                  SecretValues secrets) {
  const auto references = platform::find_source_references(workload.pod_spec());
  const auto get = [&](const platform::ConfigSource& name) -> base::Result<Json> {
    const auto& source = workload.source(name);
    const bool is_secret = name.kind == "secret";
    if (source.is_known() && (!is_secret || secrets == SecretValues::real)) return source.object;
    const auto masked = is_secret ? base::to_base64(kMasked) : std::string(kMasked);
    Json data;
    for (const auto& field : source.object["data"].fields())
      data.set(field.first, masked);
    for (const auto& reference : references) {
      if (name_of(reference.source) != name_of(name) || reference.is_mounted) continue;
      for (const auto& key : reference.keys)
        data.set(key, masked);
    }
    return Json::object({{"data", data}});
  };
  auto spec = node.executor;
  spec.container = workload.container;
  const auto context = platform::read_template_context(get, workload.set, spec);
  auto variables = context ? context->environment : std::map<std::string, std::string>();
  // Only the kubelet knows a field such as the Pod's IP address.
  for (const auto& variable : workload.server()["env"].items())
    variables.try_emplace(variable["name"].text(), kMasked);
  for (auto& [name, value] : variables) {
    if (value.contains("$(")) value = kMasked;
  }
  variables.try_emplace("HOSTNAME", spec.pod);
  return variables;
}

class SetupReader {
 public:
  SetupReader(const Workload& workload, const plan::Node& node, const ServerSetup* current)
      : workload_(workload),
        node_(node),
        current_(current),
        masked_(read_variables(workload, node, SecretValues::masked)) {
    for (auto& [name, value] : read_variables(workload, node, SecretValues::real)) {
      if (value.contains(kMasked)) continue;
      if (masked_[name] != value) setup_.secrets.values.insert(value);
      setup_.variables[name] = std::move(value);
    }
  }

  ServerSetup read() && {
    const auto command = platform::read_server_command(workload_.server());
    std::vector<std::string> flags;
    for (const auto& word : command.flags) {
      flags.push_back(platform::expanded(word, masked_));
      setup_.flags.push_back(base::replace_all(flags.back(), kMasked, config::kRemovedSecret));
      if (flags.back().contains(kMasked))
        setup_.unchecked.insert("A flag has a value that is secret or unknown.");
    }
    const plan::fs::path argument = config::find_config_argument(flags);
    // A script or the image's default command may name the config.
    setup_.config_file = !argument.empty() ? absolute(argument)
                         : flags.empty()   ? node_.config
                                           : plan::fs::path();
    auto tree = setup_.config_file.empty() ? ConfigValue::map() : parse(SecretValues::masked);
    if (!tree) return give_up(tree.error());

    const config::ServerConfig masked(*tree);
    for (const auto& [user, password] :
         masked.client_auth().value_or(config::AuthSettings()).passwords) {
      if (user.contains(kMasked)) continue;
      setup_.password_origins[user] = password.starts_with(std::string(kMasked) + ":")
                                          ? "$" + password.substr(kMasked.size() + 1)
                                          : "the config";
    }
    auto normalized = masked.tree();
    normalized.set_files(tree->files());
    withhold_included_secrets(normalized);
    if (const auto restored = restore_variables(normalized); !restored)
      return give_up(restored.error());
    setup_.config = config::ServerConfig(std::move(normalized), flags);
    fill_in_unknown_values();
    read_other_files();
    if (is_exact_ && !setup_.config_file.empty()) {
      if (auto exact = parse(SecretValues::real)) setup_.exact = *std::move(exact);
    }
    return std::move(setup_);
  }

 private:
  plan::fs::path absolute(const plan::fs::path& path) const {
    return (workload_.server()["workingDir"].text("/") / path).lexically_normal();
  }

  ServerSetup give_up(const base::Error& error) {
    setup_.state = error.code == base::ErrorCode::refused ? State::unknown : State::invalid;
    setup_.error = error.what;
    return std::move(setup_);
  }

  struct File {
    std::optional<std::string> text = {};  // absent if natsctl cannot read it
    std::string id = {};                   // as in Workload::outlines
    bool is_secret = false;
    bool is_rendered = false;
  };

  // Fails if a ConfigMap or Secret should have the file, but does not.
  base::Result<File> find_file(const plan::fs::path& path) {
    auto spec = node_.executor;
    spec.container = workload_.container;
    const auto keys = platform::keys_of_file(workload_.set, spec, path);
    File unread;
    for (const auto& [name, key] : keys) {
      const auto& source = workload_.source(name);
      File file{.id = name_of(name) + "/" + key,
                .is_secret = name.kind == "secret",
                .is_rendered = source.state == Source::State::rendered};
      if (const auto* data = source.object["data"].find(key)) {
        file.text = file.is_secret ? TRY(base::from_base64(data->text())) : data->text();
        return file;
      }
      if (!source.is_known() && !workload_.outlines.contains(unread.id)) unread = std::move(file);
    }
    if (keys.empty())
      setup_.unchecked.insert(fmt::format("{} is not in a ConfigMap or Secret.", path.string()));
    if (keys.empty() || !unread.id.empty()) return unread;
    return base::Error(
        base::ErrorCode::not_found,
        fmt::format("{} has no key {}", name_of(keys.front().source), keys.front().key));
  }

  // A snapshot has the values of an unreadable file in its config, and says which keys those are.
  std::string stand_in_for(const File& file) {
    is_exact_ = false;
    has_unknown_variables_ = true;
    const auto outline = workload_.outlines.find(file.id);
    if (outline == workload_.outlines.end()) {
      setup_.state = State::partial;
      return {};
    }
    std::string text;
    for (const auto& key : outline->second)
      text += fmt::format("{}: \"{}\"\n", Json(key).dump(), kMasked);
    return text;
  }

  base::Result<std::string> read_config_file(const plan::fs::path& name) {
    const auto path = absolute(name);
    auto file = TRY(find_file(path));
    if (file.text && file.is_secret && !file.is_rendered && current_ != nullptr &&
        !current_->outlines.contains(file.id)) {
      setup_.unchecked.insert(fmt::format(
          "{} is in a Secret that the current config does not include.", path.string()));
      file.text.reset();
    }
    if (!file.text) return stand_in_for(file);
    if (file.is_secret) setup_.secrets.files.insert(path);
    add_outline(path, file);
    return setup_.files[path] = *file.text;
  }

  // An outline covers the includes of its file too.
  void add_outline(const plan::fs::path& name, const File& file) {
    const auto any_value = [](const std::string&) { return std::optional<std::string>("0"); };
    const auto included = [&](const plan::fs::path& path) -> base::Result<std::string> {
      const auto inner = find_file(absolute(path));
      return inner ? inner->text.value_or("") : "";
    };
    auto& keys = setup_.outlines[file.id];
    keys.clear();
    if (const auto own = nats::parse_config(*file.text, name, any_value, included)) {
      for (const auto& field : own->fields()) {
        if (!field.used_as_variable) keys.push_back(field.key);
      }
    }
  }

  std::optional<std::string> read_variable(const std::string& name, SecretValues secrets) {
    const bool is_known = setup_.variables.contains(name);
    if (is_known && (secrets == SecretValues::real || setup_.variables.at(name) == masked_[name]))
      return setup_.variables.at(name);
    if (!masked_.contains(name) && !has_unknown_variables_) return std::nullopt;
    is_exact_ = is_exact_ && is_known;
    return fmt::format("\"{}:{}\"", kMasked, name);
  }

  base::Result<ConfigValue> parse(SecretValues secrets) {
    for (const auto& reference : platform::find_source_references(workload_.pod_spec())) {
      has_unknown_variables_ |= !reference.is_mounted && reference.keys.empty() &&
                                !workload_.source(reference.source).is_known();
    }
    // A script may export more variables.
    has_unknown_variables_ |= !platform::read_server_command(workload_.server()).wrapper.empty();

    const auto& file = setup_.config_file;
    const auto text = TRY(read_config_file(file));
    if (setup_.state == State::partial)
      return base::Error(base::ErrorCode::refused, "natsctl cannot read " + file.string());
    auto tree = nats::parse_config(
        text,
        file,
        [&](const std::string& name) { return read_variable(name, secrets); },
        [&](const plan::fs::path& path) { return read_config_file(path); });
    if (tree) return tree;
    // The parser quotes the text at which it has stopped.
    for (const plan::fs::path secret : setup_.secrets.files) {
      if (secret == file || tree.error().what.contains(secret.filename().string()))
        return base::Error(base::ErrorCode::invalid,
                           secret.string() + ", which is in a Secret, cannot be parsed");
    }
    return base::Error(base::ErrorCode::invalid, config::explain_config_error(tree.error().what));
  }

  // Returns whether the config may have this secret at this path.
  bool place(const std::string& path, const std::string& secret) {
    if (config::is_credential_path(path)) return true;
    setup_.secrets.keys.insert(base::split(path, '.').at(1));
    if (current_ != nullptr && !current_->placed.contains({path, secret})) return false;
    setup_.placed.emplace(path, secret);
    return true;
  }

  // A file from a Secret can define variables, which any other file could then use.
  void withhold_included_secrets(ConfigValue& tree) {
    const auto is_in_secret = [&](const ConfigValue& value) {
      return value.place().file && setup_.secrets.files.contains(absolute(*value.place().file));
    };
    const auto text_of = [](const ConfigValue& value) {
      return value.is(ConfigValue::Kind::text) ? value.as_text()
                                               : std::to_string(value.as_integer());
    };
    std::set<std::string> defined;
    config::for_each_scalar(tree, [&](const auto& value, const auto& path, bool is_variable) {
      if (!is_in_secret(value)) return;
      if (is_variable) defined.insert(text_of(value));
      if (!config::is_credential_path(path))
        setup_.secrets.keys.insert(base::split(path, '.').at(1));
    });
    config::for_each_scalar(tree, [&](auto& value, const auto& path, bool is_variable) {
      if (!is_variable && defined.contains(text_of(value)) && !place(path, text_of(value)))
        value = withhold(path, "a variable that a Secret defines");
    });
    setup_.secrets.values.merge(defined);
  }

  ConfigValue withhold(const std::string& path, const std::string& origin) {
    // The position of a user in its list says nothing, so the current config cannot supply a password.
    if (path.ends_with(".users.password")) return ConfigValue::text(config::kRemovedSecret);
    if (current_ != nullptr && !config::is_credential_path(path)) {
      setup_.unchecked.insert(fmt::format(
          "{} is set from {}, whose value is secret or unknown.", path.substr(1), origin));
    }
    return ConfigValue::text(std::string(kMasked));
  }

  base::Result<void> restore_variables(ConfigValue& tree) {
    std::string invalid;
    config::for_each_scalar(tree, [&](auto& value, const auto& path, bool is_variable) {
      if (!value.as_text().starts_with(std::string(kMasked) + ":")) return;
      const auto name = value.as_text().substr(kMasked.size() + 1);
      if (!setup_.variables.contains(name)) {
        value =
            is_variable ? ConfigValue::text(config::kRemovedSecret) : withhold(path, "$" + name);
        return;
      }
      const auto& text = setup_.variables.at(name);
      const auto variable = [&](const std::string& wanted) {
        return wanted == "V" ? std::optional(text) : std::nullopt;
      };
      const auto no_file = [](const plan::fs::path&) -> base::Result<std::string> {
        return base::Error(base::ErrorCode::refused, "no file");
      };
      const auto parsed = nats::parse_config("value: $V", "variable", variable, no_file);
      if (!parsed) invalid = name;
      if (!parsed || is_variable) {
        value = ConfigValue::text(config::kRemovedSecret);
      } else {
        setup_.secrets.values.insert(parsed->find("value")->as_text());
        value = place(path, text) ? *parsed->find("value") : withhold(path, "$" + name);
      }
    });
    if (invalid.empty()) return {};
    return base::Error(
        base::ErrorCode::invalid,
        fmt::format("the value of ${} cannot be parsed; include quotes in it: '\"value\"'",
                    invalid));
  }

  void fill_in_unknown_values() {
    config::ConfigEditor editor(setup_.config);
    if (current_ != nullptr) editor.fill_in(std::string(kMasked), current_->config);
    // What remains has no current value either. That includes a part of a flag.
    auto tree = setup_.config.tree();
    bool has_masked = false;
    config::for_each_scalar(tree, [&](auto& value, const auto& path, bool) {
      const bool is_masked = value.as_text().contains(kMasked);
      if (is_masked)
        value =
            ConfigValue::text(base::replace_all(value.as_text(), kMasked, config::kRemovedSecret));
      has_masked |= is_masked;
      if (value.as_text() == config::kRemovedSecret && !config::is_credential_path(path) &&
          setup_.state == State::complete)
        setup_.state = State::guessed;
    });
    if (has_masked) setup_.config = config::ServerConfig(std::move(tree));
  }

  void read_other_files() {
    config::ConfigEditor editor(setup_.config);
    editor.replace_paths([&](const std::string& path) { return absolute(path).string(); });
    for (const auto& path : setup_.config.tls_files()) {
      const auto file = find_file(path);
      if (file && file->text) setup_.files[path] = *file->text;
      if (file) continue;
      setup_.state = State::invalid;
      setup_.error = fmt::format("{} does not exist, because {}", path, file.error().what);
    }
    // Any Secret with a JWT could be named as the operator's, so only a ConfigMap is read.
    editor.replace_operators([&](const std::string& value) {
      if (value == config::extract_jwt(value)) return value;
      const auto file = find_file(absolute(value));
      if (file && file->text && (!file->is_secret || current_ == nullptr))
        return config::extract_jwt(*file->text);
      return current_ != nullptr ? current_->config.operator_jwt() : value;
    });
  }

  const Workload& workload_;
  const plan::Node& node_;
  const ServerSetup* current_;
  std::map<std::string, std::string> masked_;
  bool has_unknown_variables_ = false;  // the server may have others than those of `masked_`
  bool is_exact_ = true;
  ServerSetup setup_;
};

}  // namespace

void Secrets::merge(const Secrets& other) {
  values.insert_range(other.values);
  files.insert_range(other.files);
  keys.insert_range(other.keys);
}

ServerSetup read_server_setup(const Workload& workload,
                              const plan::Node& node,
                              const ServerSetup* current) {
  return SetupReader(workload, node, current).read();
}

}  // namespace manifests
