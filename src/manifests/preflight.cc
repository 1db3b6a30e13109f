// SPDX-License-Identifier: Apache-2.0
#include "manifests/preflight.h"

#include "checks/check_table.h"
#include "cluster/raft_groups.h"
#include "cluster/replication.h"
#include "cluster/snapshot_summary.h"
#include "config/config_editor.h"
#include "config/differences.h"
#include "gates/conditions.h"
#include "manifests/template_changes.h"
#include "playbook/outage.h"
#include "playbook/playbook_reader.h"
#include "playbook/preview.h"
#include "playbook/reload.h"

#include <algorithm>
#include <limits>
#include <ranges>

namespace manifests {

namespace {

// A Pod that exists only in manifests. It has files and limits, and can do nothing.
class ProposedPod final : public platform::Executor {
 public:
  ProposedPod(platform::Files files, platform::Resources resources)
      : files_(std::move(files)), resources_(resources) {}

  base::Result<std::string> read_file(const plan::fs::path& file) override {
    const auto found = files_.find(file.lexically_normal());
    if (found != files_.end()) return found->second;
    return base::Error(base::ErrorCode::not_found, file.string() + ": not in the manifests");
  }

  // The config lists the files that are new.
  base::Result<base::WallTime> change_time(const plan::fs::path&) override {
    return base::WallTime();
  }

  base::Result<platform::Resources> resources(const base::ProcessId&,
                                              const plan::fs::path&,
                                              const plan::fs::path&) override {
    return resources_;
  }

  base::Result<platform::Facts> facts() override { return absent(); }

  base::Result<platform::ServerContext> context() override { return absent(); }

  base::Result<bool> runs(const base::ProcessId&) override { return absent(); }

  base::Result<void> restart(const platform::RestartSpec&) override { return absent(); }

  base::Result<base::ProcessId> start(const platform::StartSpec&) override { return absent(); }

  base::Result<void> signal(platform::Signal, const base::ProcessId&) override { return absent(); }

  base::Result<void> stage(const plan::Release&) override { return absent(); }

  base::Result<void> adopt(const std::string&) override { return absent(); }

  base::Result<void> activate(const std::string&) override { return absent(); }

  base::Result<plan::fs::path> binary_path(const std::string&) override { return absent(); }

  base::Result<void> forget() override { return absent(); }

  base::Result<base::CommandResult> run(const base::Command&) override { return absent(); }

  base::Result<void> write_file(const plan::fs::path&, const std::string&, bool) override {
    return absent();
  }

  base::Result<void> remove_file(const plan::fs::path&) override { return absent(); }

 private:
  static base::Error absent() { return {base::ErrorCode::refused, "manifests do not show it"}; }

  std::string read_output(int) override { return {}; }

  platform::Files files_;
  platform::Resources resources_;
};

platform::Files find_new_files(const ServerChange& server) {
  const auto& current = server.current;
  const auto& next = server.next;
  platform::Files files;
  if (!next.has_config()) return files;
  if (!current.has_config() || !config::differences_between(current.config, next.config).empty())
    files[next.config_file] = next.config.text();
  const auto known = current.config.tls_files();
  for (const auto& file : next.config.tls_files()) {
    const auto text = next.files.find(file);
    if (text == next.files.end()) continue;
    const auto present = current.files.find(file);
    if (present == current.files.end() ? !known.contains(file) : present->second != text->second)
      files.insert(*text);
  }
  return files;
}

platform::Facts facts_of(const Workload& next, const plan::Node& node, const ServerSetup& setup) {
  platform::Facts facts;
  facts.running.emplace().listens = {node.client.port, node.monitor.port};
  facts.next_image = next.set.image;
  facts.free_bytes = std::numeric_limits<std::uint64_t>::max();  // nothing is staged
  facts.persistent_directories.emplace();
  if (const auto store = setup.config.jetstream().store_dir; locate_store(next, store))
    facts.persistent_directories->push_back(store);
  return facts;
}

platform::Resources resources_of(const Workload& next, const ServerChange& server) {
  platform::Resources resources;
  resources.has_encrypted_streams = !server.current.config.jetstream().key.empty();
  if (const auto limit = parse_quantity(next.server()["resources"]["limits"]["memory"]))
    resources.max_memory = static_cast<std::uint64_t>(*limit);
  return resources;
}

plan::ClusterView view_of(const Preflight& preflight, const playbook::Playbook& playbook) {
  const auto& plan = preflight.plan;
  auto view = cluster::observe(plan, preflight.now);
  const bool has_streams = !cluster::raft_groups(preflight.now).empty();
  for (const auto& [node, current, next] : preflight.servers) {
    if (!current.has_config() || !next.has_config() || preflight.restarts) continue;
    const auto passwords_of = [](const ServerSetup& setup) {
      return setup.config.route_credentials() | std::views::transform(&nats::Url::password) |
             std::ranges::to<std::vector>();
    };
    view.reloads_together |= passwords_of(current) != passwords_of(next);
    view.toggles_jetstream |=
        !has_streams && current.config.jetstream().enabled != next.config.jetstream().enabled;
  }
  const auto steps = playbook::make_preview(plan, playbook, view).steps;
  cluster::allow_short_outages(
      view, playbook::find_short_outages(plan, steps, view), plan, preflight.now);
  return view;
}

enum class Configs { next, current };

findings::Findings run_table(const Preflight& preflight, Configs which) {
  base::Problems problems;
  const auto playbook =
      playbook::load_playbook(preflight.restarts ? playbook::kRestart : playbook::kReload,
                              gates::condition_words(),
                              problems);
  if (!playbook) return {};  // it is built in
  const auto steps =
      playbook::make_preview(preflight.plan, *playbook, view_of(preflight, *playbook)).steps;

  std::vector<const plan::Node*> nodes;
  config::ServerConfigs configs;
  std::map<std::string, base::Result<platform::Facts>> hosts;
  platform::Executors executors;
  for (const auto& server : preflight.servers) {
    const auto& name = server.node.name;
    const auto& setup = which == Configs::next ? server.next : server.current;
    nodes.push_back(preflight.plan.find(name));
    hosts.emplace(name, facts_of(preflight.next, server.node, setup));
    executors[name] =
        std::make_unique<ProposedPod>(setup.files, resources_of(preflight.next, server));
    // An include that only the next config has may define anything.
    const bool is_partial = server.next.state == ServerSetup::State::partial;
    if (!server.next.has_config() || (is_partial && server.current.state != server.next.state)) {
      configs.emplace(name, base::Error(base::ErrorCode::invalid, "the config is unknown"));
      continue;
    }
    auto config = setup.config;
    if (server.current.has_config())
      config::ConfigEditor(config).succeed(server.current.config, find_new_files(server));
    configs.emplace(name, std::move(config));
  }
  return checks::run_checks({.phase = playbook::check_phase_of(steps),
                             .plan = preflight.plan,
                             .steps = steps,
                             .release_change = playbook->release,
                             .nodes = nodes,
                             .now = preflight.now,
                             .before = {},
                             .configs = configs,
                             .hosts = hosts,
                             .executors = executors,
                             .poller = preflight.poller,
                             .is_proposal = true});
}

}  // namespace

bool has_new_files(const ServerChange& server) {
  return !find_new_files(server).empty();
}

findings::Findings run_preflight(const Preflight& preflight) {
  auto found = run_table(preflight, Configs::next);
  const auto is_incomplete = [](const ServerChange& server) {
    using enum ServerSetup::State;
    return server.current.state == partial || server.current.state == guessed;
  };
  // An incomplete config differs from its server even if nothing changes.
  if (std::ranges::any_of(preflight.servers, is_incomplete)) {
    const auto known = run_table(preflight, Configs::current);
    std::erase_if(found, [&](const auto& finding) {
      return finding.id.ends_with("-config-change") && std::ranges::contains(known, finding);
    });
  }
  // The setup says more precisely why a config is unknown or invalid.
  std::erase_if(found, [](const auto& finding) { return finding.id == "config-unreadable"; });
  return found;
}

}  // namespace manifests
