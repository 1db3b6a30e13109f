// SPDX-License-Identifier: Apache-2.0
#include "plan/codec.h"

#include "base/contains.h"
#include "base/text.h"
#include "nats/config_parser.h"

#include <fmt/format.h>

namespace plan {

namespace {

base::Json schema_of(const char* type) {
  return base::Json::object({{"type", type}});
}

// The inverse of Source::text(). Doubles a trailing newline, because the YAML reader drops one.
base::Json escaped_text(const std::string& text) {
  return escape_variables(text.ends_with('\n') ? text + '\n' : text);
}

// Returns whether the first part of the path is shell syntax for a home directory.
bool starts_at_home(const fs::path& path) {
  return path.native().starts_with('~') || (!path.empty() && *path.begin() == "$HOME");
}

// Returns the path relative to `directory` if it is inside, otherwise unchanged.
std::string written_path(const fs::path& path, const fs::path& directory) {
  const auto relative = path.lexically_relative(directory);
  if (directory.empty() || relative.empty() || *relative.begin() == "..") return path.string();
  return (starts_at_home(relative) ? "." / relative : relative).string();
}

// Replaces a leading ~ or $HOME with the operator's home directory.
fs::path with_home(const fs::path& path,
                   PathOn host,
                   const base::Yaml& yaml,
                   const Source& source) {
  if (!starts_at_home(path)) return path;
  const auto first = *path.begin();
  const auto& environment = source.variables.environment;
  const auto home = environment ? environment("HOME").value_or("") : "";
  if (host == PathOn::this_machine && !home.empty() && (first == "~" || first == "$HOME"))
    return home + path.native().substr(first.native().size());
  yaml.add_problem(fmt::format("cannot tell which directory '{}' is", first.string()),
                   fmt::format("write the full path, or ./{} for that name", first.string()));
  return path;
}

void reject_leading_dash(const base::Yaml& yaml, const std::string& text) {
  if (text.starts_with('-'))
    yaml.add_problem(
        fmt::format("'{}' must not start with '-', or it would be parsed as an option", text));
}

void read_address_map(Address& address, const base::Yaml& yaml, Source& source) {
  base::YamlMap map(yaml);
  if (const auto host = map.optional("host")) address.host = source.text(host);
  if (const auto port = map.optional("port"))
    address.port = static_cast<int>(port.number_between(1, 65535));
  map.finish();
}

}  // namespace

Codec<std::string> text_value() {
  return {
      schema_of("string"),
      [](std::string& value, const base::Yaml& yaml, Source& source) { value = source.text(yaml); },
      [](const std::string& value, const fs::path&) { return escaped_text(value); }};
}

Codec<std::string> argument_value() {
  auto codec = text_value();
  codec.schema.set("pattern", "^[^-]");
  codec.read = [read = codec.read](std::string& value, const base::Yaml& yaml, Source& source) {
    read(value, yaml, source);
    reject_leading_dash(yaml, value);
  };
  return codec;
}

Codec<std::string> url_value() {
  auto codec = text_value();
  codec.schema.set("pattern", "^https?://[^/@]+(/.*)?$");
  codec.read = [read = codec.read](std::string& value, const base::Yaml& yaml, Source& source) {
    read(value, yaml, source);
    const auto start = value.find("://");
    const auto host = start == std::string::npos
                          ? ""
                          : value.substr(start + 3, value.find('/', start + 3) - start - 3);
    const bool is_http = value.starts_with("https://") || value.starts_with("http://");
    if (value.empty() || (is_http && !host.empty() && host.find('@') == std::string::npos)) return;
    yaml.add_problem("expected an http or https URL without credentials",
                     "for example https://example.com/nats");
    value.clear();
  };
  return codec;
}

bool is_node_name(std::string_view text) {
  constexpr std::string_view kPunctuation = "_.:-";
  return !text.empty() && text.front() != '.' && text.front() != '-' &&
         std::ranges::all_of(text, [&](unsigned char c) {
           return std::isalnum(c) != 0 || base::contains(kPunctuation, static_cast<char>(c));
         });
}

Codec<std::string> name_value() {
  auto codec = text_value();
  codec.schema.set("pattern", "^[A-Za-z0-9_:][A-Za-z0-9_.:-]*$");
  codec.read = [](std::string& value, const base::Yaml& yaml, Source&) {
    value = yaml.text();
    if (yaml.kind() != base::Yaml::Kind::scalar) return;
    if (value.starts_with('-')) {
      reject_leading_dash(yaml, value);
    } else if (!is_node_name(value)) {
      yaml.add_problem(
          fmt::format("invalid node name '{}'", value),
          "use letters, digits, '_', ':', '.' and '-', and do not start with '.' or '-'");
    } else if (value == "cluster") {
      yaml.add_problem("the node name 'cluster' is reserved",
                       "natsctl uses this name for cluster-wide steps");
    }
  };
  return codec;
}

Codec<std::vector<std::string>> texts_value() {
  using Texts = std::vector<std::string>;
  return {base::Json::object({{"type", "array"}, {"items", schema_of("string")}}),
          [](Texts& value, const base::Yaml& yaml, Source& source) {
            value.clear();
            if (yaml.kind() == base::Yaml::Kind::scalar) {
              value.push_back(source.text(yaml));
              return;
            }
            for (const auto& item : yaml.items())
              value.push_back(source.text(item));
          },
          [](const Texts& value, const fs::path&) {
            auto list = base::Json::array();
            for (const auto& text : value)
              list.push(escaped_text(text));
            return list;
          }};
}

Codec<fs::path> path_value(PathOn host) {
  return {schema_of("string"),
          [host](fs::path& value, const base::Yaml& yaml, Source& source) {
            const auto text = source.text(yaml);
            if (text.empty()) {
              if (yaml.kind() == base::Yaml::Kind::scalar)
                yaml.add_problem("expected a path, got an empty string");
              return;
            }
            if (text.find("://") != std::string::npos) {
              yaml.add_problem(fmt::format("expected a path on this host, got the URL '{}'", text),
                               "download the file and specify its path");
              return;
            }
            value = (source.directory / with_home(text, host, yaml, source)).lexically_normal();
          },
          [](const fs::path& value, const fs::path& directory) {
            return escaped_text(written_path(value, directory));
          }};
}

Codec<Address> address_value() {
  const auto port = base::Json::object({{"type", "integer"}, {"minimum", 1}, {"maximum", 65535}});
  const auto map = base::Json::object(
      {{"type", "object"},
       {"properties", base::Json::object({{"host", schema_of("string")}, {"port", port}})},
       {"additionalProperties", false}});
  return {base::Json::object({{"anyOf", base::Json::Array{schema_of("string"), port, map}}}),
          [](Address& value, const base::Yaml& yaml, Source& source) {
            if (yaml.kind() == base::Yaml::Kind::map) return read_address_map(value, yaml, source);
            const auto text = source.text(yaml);
            if (yaml.kind() != base::Yaml::Kind::scalar) return;
            const auto address = parse_address(text);
            if (!address) return yaml.add_problem(address.error().what);
            if (!address->host.empty()) value.host = address->host;
            value.port = address->port;
          },
          [](const Address& value, const fs::path&) { return escaped_text(value.text()); }};
}

Codec<base::nanoseconds> duration_value() {
  auto schema = schema_of("string");
  schema.set("pattern", "^(0|([0-9]+(\\.[0-9]+)?(ns|us|µs|ms|s|m|h))+)$");
  return {schema,
          [](base::nanoseconds& value, const base::Yaml& yaml, Source&) {
            // An invalid duration keeps the default, which passes all later checks.
            const auto duration = yaml.duration();
            if (yaml.kind() == base::Yaml::Kind::scalar && base::parse_duration(yaml.text()))
              value = duration;
          },
          [](const base::nanoseconds& value, const fs::path&) {
            return base::Json(base::format_duration(value));
          }};
}

Codec<std::uint64_t> size_value() {
  return {
      base::Json::object({{"type", base::Json::Array{"string", "integer"}}}),
      [](std::uint64_t& value, const base::Yaml& yaml, Source& source) {
        const auto config = nats::parse_config("size: " + source.text(yaml) + "\n", {});
        const auto* size = config ? config->find("size") : nullptr;
        if (size && size->kind() == nats::ConfigValue::Kind::integer && size->as_integer() > 0) {
          value = static_cast<std::uint64_t>(size->as_integer());
        } else {
          yaml.add_problem("expected a size such as 512MiB or 2GiB");
        }
      },
      [](const std::uint64_t& value, const fs::path&) { return base::Json(value); }};
}

Codec<int> number_value(int min, int max) {
  return {base::Json::object({{"type", "integer"}, {"minimum", min}, {"maximum", max}}),
          [min, max](int& value, const base::Yaml& yaml, Source&) {
            value = static_cast<int>(yaml.number_between(min, max));
          },
          [](const int& value, const fs::path&) { return base::Json(value); }};
}

Codec<bool> flag_value() {
  return {schema_of("boolean"),
          [](bool& value, const base::Yaml& yaml, Source&) { value = yaml.flag(); },
          [](const bool& value, const fs::path&) { return base::Json(value); }};
}

void add_choice_problem(const base::Yaml& yaml,
                        const std::string& text,
                        const std::vector<std::string>& names) {
  if (yaml.kind() != base::Yaml::Kind::scalar) return;
  const auto suggestion = base::nearest(text, names);
  yaml.add_problem(
      fmt::format("invalid value '{}'; expected one of {}", text, base::join(names, ", ")),
      suggestion.empty() ? "" : fmt::format("did you mean '{}'?", suggestion));
}

}  // namespace plan
