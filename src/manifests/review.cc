// SPDX-License-Identifier: Apache-2.0
#include "manifests/review.h"

#include "base/first_few.h"
#include "base/redact.h"
#include "base/text.h"
#include "checks/config_checks.h"
#include "cluster/restart_risks.h"
#include "config/config_digest.h"
#include "config/config_editor.h"
#include "config/differences.h"
#include "findings/not_checked.h"
#include "manifests/immutable_fields.h"
#include "manifests/preflight.h"
#include "manifests/template_changes.h"
#include "plan/image_reference.h"
#include "plan/secret_arguments.h"
#include "platform/kubernetes/controller_status.h"
#include "rules/catalog.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace manifests {

namespace {

using base::Json;
using Lines = std::vector<std::string>;

const findings::Kind kChangeNotApplied(
    {.id = "change-not-applied",
     .severity = findings::Severity::risk,
     .why =
         "Each server would get the change whenever its Pod next restarts, perhaps months later.",
     .explanation = "Kubernetes restarts Pods only if their template changes. The chart's reloader "
                    "signals the servers if a mounted file changes, but a server rejects the whole "
                    "reload if one setting needs a restart. Accept this risk if you run `natsctl "
                    "restart` or `natsctl reload` afterwards."});

const findings::Kind kImageVersionUnknown(
    {.id = "image-version-unknown",
     .severity = findings::Severity::risk,
     .why = "natsctl cannot check whether the servers can move to this image.",
     .explanation =
         "natsctl takes the version from the image's tag, as in nats:2.15.4-alpine. A tag such "
         "as `latest` can also give each Pod a different version."});

const findings::Kind kPasswordMayChange(
    {.id = "password-may-change",
     .severity = findings::Severity::risk,
     .why = "If the password differs, the user's clients would be locked out.",
     .explanation =
         "The manifests take a password from another variable, or move it into or out of the "
         "config. natsctl cannot compare the two, because it has only a snapshot, or may not "
         "read the Secret."});

void add_once(Lines& lines, std::string line) {
  if (!std::ranges::contains(lines, line)) lines.push_back(std::move(line));
}

// Short values are words that messages have for other reasons, so only longer ones are replaced.
std::string without_values(std::string text, const Secrets& secrets) {
  constexpr std::size_t kMinLength = 6;
  for (const auto& value : secrets.values | std::views::reverse) {
    if (value.size() >= kMinLength) text = base::replace_all(std::move(text), value, "***");
  }
  return text;
}

class Reviewer {
 public:
  explicit Reviewer(const Change& change)
      : change_(change),
        current_(change.current),
        next_(change.next),
        current_spec_(normalized_spec(current_.set.object)),
        next_spec_(normalized_spec(current_.is_recorded ? without_secrets(next_.set.object)
                                                        : next_.set.object)),
        is_managed_(platform::is_managed_by_controller(next_.set) &&
                    next_.set.strategy == platform::kOnDelete) {
    review_.plan = change.plan;
    review_.plan.policy.accept.add_all(platform::accepted_risks(next_.set));
  }

  Review review() && {
    add(check_immutable_fields(current_, next_, current_spec_, next_spec_));
    if (next_.set.pod_name(0) != current_.set.pod_name(0)) {
      review_.effect = Effect::restart;
      review_.agent = Agent::kubernetes;
      return std::move(review_);
    }

    read_servers();
    compare_templates();
    for (const auto& server : servers_)
      compare_server(server);
    choose_release();
    choose_agent();

    add(check_replicas(current_, next_, change_.plan, change_.now));
    add(check_sources(next_));
    for (const auto& server : servers_) {
      add(check_setup(server));
      add(check_server(current_, next_, server, change_.now.find(server.node.name)));
    }
    if (review_.effect != Effect::nothing && !servers_.empty()) add(preflight());

    for (auto& server : servers_)
      review_.servers[server.node.name] = std::move(server.next);
    for (auto& line : review_.changes)
      line = without_values(line, review_.secrets);
    hide_secrets(review_.findings, review_.secrets);
    return std::move(review_);
  }

 private:
  void add(findings::Findings found) {
    for (auto& finding : found) {
      if (!std::ranges::contains(review_.findings, finding))
        review_.findings.push_back(std::move(finding));
    }
  }

  void require(Effect effect) { review_.effect = std::max(review_.effect, effect); }

  void read_servers() {
    for (const auto& node : change_.plan.nodes) {
      const auto& pod = node.executor.pod;
      if (platform::stateful_set_of(pod) != next_.set.name || !next_.set.has_pod(pod)) continue;
      const auto recorded = change_.recorded.find(node.name);
      auto current = recorded == change_.recorded.end() ? read_server_setup(current_, node, nullptr)
                                                        : ServerSetup{.config = recorded->second};
      auto next = read_server_setup(next_, node, &current);
      if (recorded != change_.recorded.end()) {
        config::ConfigEditor editor(next.config);
        editor.remove_secrets();
        // A snapshot lists the accounts of a resolver in its configs.
        for (const auto& [account, jwt] : current.config.preloaded_accounts()) {
          if (next.config.is_operator_mode() && !next.config.preloaded_accounts().contains(account))
            editor.preload_account(account, jwt);
        }
      }
      review_.secrets.merge(current.secrets);
      review_.secrets.merge(next.secrets);
      servers_.push_back({node, std::move(current), std::move(next)});
    }
  }

  void compare_templates() {
    if (current_.set.replicas != next_.set.replicas)
      review_.changes.push_back(
          fmt::format("replicas: {} → {}", current_.set.replicas, next_.set.replicas));
    const auto own = fmt::format("spec.containers[{}].", next_.container);
    for (auto [path, text] : compare_fields(current_spec_["template"], next_spec_["template"])) {
      has_new_template_ = true;
      // The controller reloads instead, as platform::differs_only_in_config() allows.
      const bool is_checksum = path == "metadata.annotations.checksum/config";
      require(is_checksum && is_managed_ ? Effect::reload : Effect::restart);
      if (path == own + "args" && !servers_.empty())
        text = "now " + base::redacted_line(plan::without_secrets(servers_.front().next.flags));
      for (const std::string& prefix : {own, std::string("spec.")}) {
        if (path.starts_with(prefix)) path.erase(0, prefix.size());
      }
      review_.changes.push_back(fmt::format("Pod {}: {}", path, text));
    }
  }

  void compare_server(const ServerChange& server) {
    const auto& [node, current, next] = server;
    for (const auto& [name, value] : next.variables) {
      const auto present = current.variables.find(name);
      if (present == current.variables.end() || present->second == value) continue;
      require(Effect::restart);
      add_once(review_.changes, fmt::format("Pod env[{}].value: changed", name));
    }
    if (next.state == ServerSetup::State::invalid) require(Effect::reload);
    if (!next.has_config() || !current.has_config()) return;

    const auto* sample = change_.now.find(node.name);
    const auto differences = config::differences_between(current.config, next.config);
    for (const auto& [key, text, edit] : differences) {
      const auto block = key.substr(0, key.find('.'));
      const bool is_secret = review_.secrets.keys.contains(block);
      // A key such as server_name has another value on each server.
      if (keys_.try_emplace(key, node.name).first->second == node.name)
        add_once(review_.changes, is_secret ? block + ": changed" : key + ": " + text);
    }
    for (const auto& file : next.config.tls_files()) {
      if (current.files.contains(file) && next.files.contains(file) &&
          current.files.at(file) != next.files.at(file))
        add_once(review_.changes, file + ": changed");
    }
    if (has_new_files(server)) {
      review_.changes_config = true;
      require(Effect::reload);
    }
    compare_password_origins(next);
    if (sample == nullptr || !sample->varz) return;
    if (!differences.empty())
      predict_reload(server, *sample, differences);
    else if (current_.is_recorded)
      compare_digest(server, sample->varz->config_digest.value_or(""));
  }

  void predict_reload(const ServerChange& server,
                      const cluster::Sample& sample,
                      const std::vector<config::Difference>& differences) {
    const auto version = nats::Version::parse(sample.varz->version);
    auto facts = config::reload_facts(version ? *version : nats::Version(),
                                      cluster::has_jetstream(sample),
                                      server.next.config,
                                      differences);
    facts.has_leaf_nodes = std::ranges::any_of(change_.now.nodes, [](const auto& one) {
      return one.second.varz && one.second.varz->leafnodes.value_or(0) > 0;
    });
    for (auto& reason : rules::predict_reload(rules::catalog(), facts).restart_reasons) {
      require(Effect::restart);
      add_once(restart_reasons_, std::move(reason));
    }
  }

  // A password that natsctl cannot read has probably changed if it comes from somewhere else.
  void compare_password_origins(const ServerSetup& next) {
    for (const auto& [user, origin] : next.password_origins) {
      const auto present = current_.password_origins.find(user);
      if (present == current_.password_origins.end() || present->second == origin) continue;
      const auto is_known = [&](const std::string& from, const ServerSetup& setup) {
        return !from.starts_with('$') || setup.variables.contains(from.substr(1));
      };
      if (!current_.is_recorded && is_known(origin, next) &&
          is_known(present->second, servers_.front().current))
        continue;  // the preflight checks compare them
      require(Effect::reload);
      add({kPasswordMayChange.at(
          review_.secrets.files.empty() ? user : "",
          fmt::format("A password would come from {} instead of {}.", origin, present->second),
          "Make sure that it is the same. To rotate it, add a second user first.")});
    }
  }

  // A snapshot has no passwords, but the digest of the loaded config shows that one has changed.
  void compare_digest(const ServerChange& server, const std::string& loaded) {
    const auto& exact = server.next.exact;
    if (loaded.empty() || !exact || config::has_digest(*exact, loaded)) return;
    auto redacted = config::ServerConfig(*exact);
    config::ConfigEditor(redacted).remove_secrets();
    if (redacted.tree() == config::ServerConfig(*exact).tree()) return;  // it has no secret
    require(Effect::reload);
    add({checks::kConfigEdited.at(
        server.node.name,
        "The config differs from the loaded one in something that a snapshot omits, such as a "
        "password.",
        "Check the manifests against the cluster, or take a new snapshot.")});
  }

  void choose_release() {
    auto& plan = review_.plan;
    std::string running;  // of the last Pod, which an upgrade in stages reaches first
    bool is_mixed = false;
    for (const auto& server : servers_) {
      const auto* sample = change_.now.find(server.node.name);
      if (sample == nullptr || !sample->varz) continue;
      is_mixed |= !running.empty() && running != sample->varz->version;
      running = sample->varz->version;
    }
    const auto& image = next_.set.image;
    const auto tagged = plan::version_of_image(image);
    auto version = !change_.version.empty()   ? change_.version
                   : tagged.starts_with("2.") ? tagged
                                              : "";
    if (image != current_.set.image) {
      add({version.empty()
               ? kImageVersionUnknown.at({},
                                         "The tag of " + image + " is not a version.",
                                         "Use a tag with the full version, or pass it with --to.")
               : findings::kNotChecked.at(image, "The image was not pulled or started.")});
    }
    if (version.empty() || review_.effect < Effect::restart) version = running;
    if (version != running || (is_mixed && review_.effect == Effect::restart))
      require(Effect::upgrade);
    plan.release = {.version = version,
                    .binary = plan.release.binary,
                    .sha256 = plan.release.sha256,
                    .image = image,
                    .mirror = plan.release.mirror};
    for (auto& node : plan.nodes)
      node.release.reset();
  }

  void choose_agent() {
    if (review_.effect == Effect::nothing) return;
    const bool has_reloader = !platform::container_in(next_.pod_spec(), "reloader").is_null();
    if (is_managed_) {
      review_.agent = Agent::controller;
    } else if (has_new_template_) {
      // Whoever sets OnDelete means to replace the Pods with natsctl.
      if (next_.set.strategy != platform::kOnDelete) review_.agent = Agent::kubernetes;
    } else if (review_.effect == Effect::reload && has_reloader) {
      review_.agent = Agent::reloader;
    } else if (next_.set.strategy != platform::kOnDelete) {
      add({kChangeNotApplied.at(
          {},
          review_.effect == Effect::reload
              ? "Nothing reloads the servers."
              : fmt::format(
                    "The change needs a restart{}, but the Pod template stays the same.",
                    restart_reasons_.empty() ? "" : " for " + base::first_few(restart_reasons_, 3)),
          "Change the Pod template too, as the chart's podTemplate.configChecksumAnnotation does "
          "for a config, or restart the servers with natsctl afterwards.")});
    }
  }

  findings::Findings check_setup(const ServerChange& server) const {
    const auto& next = server.next;
    findings::Findings found;
    for (const auto& sentence : next.unchecked)
      found.push_back(findings::kNotChecked.at("config", sentence));
    if (next.state == ServerSetup::State::unknown || next.state == ServerSetup::State::partial)
      found.push_back(findings::kNotChecked.at("config", "natsctl cannot read all of its files."));
    if (next.state == ServerSetup::State::invalid)
      found.push_back(checks::kConfigRejected.at(
          server.node.name, fmt::format("The config is invalid: {}.", next.error), "Correct it."));
    return found;
  }

  bool keeps_store() const {
    return std::ranges::all_of(servers_, [&](const ServerChange& server) {
      const auto before = locate_store(current_, server.current.config.jetstream().store_dir);
      return before && before == locate_store(next_, server.next.config.jetstream().store_dir);
    });
  }

  findings::Findings preflight() const {
    auto plan = review_.plan;
    // Only natsctl keeps streams online, and only it has a temporary node.
    if (review_.agent == Agent::kubernetes) {
      plan.policy.jetstream.keep_online.emplace();
      plan.temp_node.reset();
    }
    auto found = run_preflight({.plan = plan,
                                .next = next_,
                                .servers = servers_,
                                .now = change_.now,
                                .poller = change_.poller,
                                .restarts = review_.effect >= Effect::restart});
    if (is_managed_) return found;

    // These stop the controller, but are no harm in themselves.
    const bool has_same_store = keeps_store();
    std::erase_if(found, [&](const findings::Finding& finding) {
      const bool is_about_store =
          finding.subject == "jetstream.store_dir" || finding.id == cluster::kStoreNotPersistent.id;
      return finding.id == checks::kConfigEdited.id || (is_about_store && has_same_store);
    });
    for (auto& finding : found) {
      if (review_.agent == Agent::kubernetes && finding.id == cluster::kStreamOffline.id)
        finding.severity = findings::Severity::note;  // as in every rolling update
    }
    return found;
  }

  const Change& change_;
  const Workload& current_;
  const Workload& next_;
  const Json current_spec_;
  const Json next_spec_;
  const bool is_managed_;  // by the controller
  std::vector<ServerChange> servers_;
  std::map<std::string, std::string> keys_;  // the first server on which each config key changes
  Lines restart_reasons_;
  bool has_new_template_ = false;
  Review review_;
};

}  // namespace

std::string name_of(Effect effect) {
  constexpr std::array kNames = {"nothing", "reload", "restart", "upgrade"};
  return kNames.at(static_cast<std::size_t>(effect));
}

std::string name_of(Agent agent) {
  constexpr std::array kNames = {"nobody", "controller", "kubernetes", "reloader"};
  return kNames.at(static_cast<std::size_t>(agent));
}

Review review_change(const Change& change) {
  return Reviewer(change).review();
}

void hide_secrets(findings::Findings& found, const Secrets& secrets) {
  for (auto& finding : found) {
    // An error of nats-server quotes what it has found at a position in the file.
    for (const plan::fs::path file : secrets.files) {
      const auto at = finding.what.find(file.filename().string() + ":");
      if (finding.id == checks::kConfigRejected.id && at != std::string::npos)
        finding.what = finding.what.substr(0, finding.what.find(": ", at)) + ", in a Secret.";
    }
    for (auto* text : {&finding.subject, &finding.what, &finding.remedy})
      *text = without_values(*text, secrets);
  }
}

}  // namespace manifests
