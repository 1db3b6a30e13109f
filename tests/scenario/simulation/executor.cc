// SPDX-License-Identifier: Apache-2.0
#include "base/digest.h"
#include "base/files.h"
#include "base/wait.h"
#include "platform/platform_table.h"
#include "tests/scenario/simulation/simulation.h"

#include <algorithm>

namespace simulation {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

class HostExecutor final : public platform::Executor {
 public:
  HostExecutor(World& world, Host& host, plan::Node node)
      : world_(world), host_(host), node_(std::move(node)) {}

  Result<platform::Facts> facts() override {
    TRY(reach());
    platform::Facts facts;
    facts.os = "linux";
    facts.arch = "amd64";
    facts.free_bytes = kFreeBytes;
    if (host_.server) facts.running = host_.server->process;
    facts.active_release = host_.active_release;
    facts.is_restarting = host_.is_restarting;
    std::error_code missing;
    for (const auto& entry : fs::directory_iterator(node_.executor.dir / "releases", missing))
      facts.releases.push_back(entry.path().filename());
    std::ranges::sort(facts.releases);
    for (const auto& listener : net::all_listeners())
      facts.busy_ports.push_back(listener.port);
    return facts;
  }

  Result<platform::ServerContext> context() override {
    TRY(reach());
    platform::ServerContext context;
    if (host_.server || !host_.active_release.empty())
      context.attributes = "user 1000\ngroup 1000\n";
    return context;
  }

  Result<bool> runs(const base::ProcessId& id) override {
    TRY(reach());
    return host_.server && host_.server->process.id == id;
  }

  Result<platform::ServerExit> find_exit(const base::ProcessId& id) override {
    using enum platform::ExitCause;
    TRY(reach());
    const auto exit = std::find_if(host_.exits.rbegin(), host_.exits.rend(), [&](const Exit& one) {
      return id.pid == 0 || one.process == id;
    });
    if (exit == host_.exits.rend()) return platform::ServerExit();
    return platform::ServerExit{exit->signal.empty() ? shutdown : crash, exit->signal, exit->log};
  }

  Result<void> restart(const platform::RestartSpec& spec) override {
    TRY(check_signal(spec.signal, spec.server));
    if (!std::exchange(host_.is_restarting, true)) world_.signal(host_, spec.signal);
    return {};
  }

  Result<void> signal(platform::Signal signal, const base::ProcessId& expected) override {
    TRY(check_signal(signal, expected));
    world_.signal(host_, signal);
    return {};
  }

  Result<base::ProcessId> start(const platform::StartSpec& spec) override {
    TRY(change());
    TRY(base::wait_until({}, [&] { return !host_.is_restarting; }));
    host_.config = spec.args.at(1);
    if (!host_.server) TRY(world_.start(host_));
    return host_.server->process.id;
  }

  Result<void> stage(const plan::Release& release) override {
    TRY(change_unless_rejected());
    if (!release.sha256.empty() && TRY(base::sha256_of_file(release.binary)) != release.sha256)
      return Error(ErrorCode::refused, release.binary.string() + ": wrong sha256");
    if (!release.binary.empty()) keep(Binary::read(release.binary), release.version);
    return {};
  }

  Result<void> adopt(const std::string& running_version) override {
    TRY(change());
    if (!host_.server || !host_.server->process.release.empty()) return {};
    keep(host_.server->binary, running_version);
    host_.next_binary = staged(running_version);
    host_.active_release = host_.server->process.release = running_version;
    return {};
  }

  Result<void> activate(const std::string& version) override {
    TRY(change_unless_rejected());
    host_.next_binary = TRY(binary_path(version));
    host_.active_release = version;
    return {};
  }

  Result<fs::path> binary_path(const std::string& version) override {
    TRY(reach());
    if (!fs::exists(staged(version)))
      return Error(ErrorCode::not_found, "release " + version + " is not staged");
    return staged(version);
  }

  Result<void> forget() override {
    TRY(change());
    if (host_.server) return Error(ErrorCode::refused, "the server is running");
    host_.active_release.clear();
    fs::remove_all(node_.executor.dir / "releases");
    std::error_code not_empty;
    fs::remove(node_.executor.dir, not_empty);
    return {};
  }

  Result<base::CommandResult> run(const base::Command& command) override {
    return run_with_files(command, {});
  }

  Result<base::CommandResult> run_with_files(const base::Command& command,
                                             const platform::Files& files) override {
    TRY(reach());
    return run_program(command, files);
  }

  Result<platform::Resources> resources(const base::ProcessId&,
                                        const fs::path&,
                                        const fs::path&) override {
    TRY(reach());
    return platform::Resources{kFreeBytes, false, false, 20, host_.max_open_files, {}};
  }

  Result<std::string> read_file(const fs::path& file) override {
    TRY(reach());
    return base::read_file(file);
  }

  Result<base::WallTime> change_time(const fs::path& file) override {
    TRY(read_file(file));
    return world_.change_time(file);
  }

  Result<void> write_file(const fs::path& file, const std::string& text, bool) override {
    TRY(change());
    world_.write_file(file, text);
    return {};
  }

  Result<void> remove_file(const fs::path& file) override {
    TRY(change());
    fs::remove(file);
    return {};
  }

  Result<void> change_files(platform::FileOperation operation,
                            const platform::FileChange& files) override {
    if (operation == platform::FileOperation::dry_run) return reach();
    TRY(write_file(platform::backup_marker(node_, files.id), "", false));
    for (const auto& [file, text] : files.files) {
      if (const auto present = base::read_file(file);
          operation == platform::FileOperation::replace) {
        world_.write_file(file, text);
      } else if (present && *present != text) {
        world_.write_file(platform::backup_path(node_, files.id, file), *present);
      }
    }
    return {};
  }

  std::string digest(const std::string& version) override {
    const auto hex = base::sha256_of_file(staged(version));
    return reach() && hex ? "sha256:" + *hex : "";
  }

  platform::RecordStore* records() override { return host_.is_temporary ? nullptr : &records_; }

  platform::RecordStore* history() override { return host_.is_temporary ? nullptr : &history_; }

 private:
  static constexpr std::uint64_t kFreeBytes = std::uint64_t{1} << 40U;

  std::string read_output(int) override { return reach() ? host_.log : ""; }

  class Store final : public platform::RecordStore {
   public:
    Store(HostExecutor& executor, platform::StoredRecord& stored)
        : executor_(executor), stored_(stored) {}

    std::string name() const override { return executor_.node_.client.text(); }

    Result<platform::StoredRecord> read() override {
      TRY(executor_.reach());
      return stored_;
    }

    Result<std::optional<std::string>> replace(const std::string& revision,
                                               const std::string& text) override {
      TRY(executor_.change());
      if (revision != stored_.revision) return std::optional<std::string>();
      stored_ = {text, text.empty() ? "" : base::sha256(text)};
      return std::optional(stored_.revision);
    }

   private:
    HostExecutor& executor_;
    platform::StoredRecord& stored_;
  };

  Result<void> reach() {
    if (!world_.reaches(&host_)) return Error(ErrorCode::timeout, "no route to host");
    return base::check_canceled();
  }

  Result<void> change() {
    TRY(reach());
    ++world_.changes;
    return {};
  }

  Result<void> change_unless_rejected() {
    TRY(change());
    return host_.rejects_requests ? Error(ErrorCode::refused, "permission denied") : Result<void>();
  }

  Result<void> check_signal(platform::Signal signal, const base::ProcessId& expected) {
    if (!TRY(runs(expected)))
      return Error(ErrorCode::not_found, "the process is no longer running");
    if (signal == platform::Signal::reload) world_.before_reload(host_);
    if (!stops_server(signal)) return change();
    TRY(change_unless_rejected());
    world_.before_stop(host_);
    return {};
  }

  fs::path staged(const std::string& version) const {
    return node_.executor.dir / "releases" / version / "nats-server";
  }

  void keep(const Binary& binary, const std::string& version) {
    binary.write(staged(version));
    world_.write_file(staged(version).replace_filename("sha256"), digest(version) + "\n");
  }

  World& world_;
  Host& host_;
  const plan::Node node_;
  Store records_{*this, host_.record};
  Store history_{*this, host_.history};
};

}  // namespace

std::unique_ptr<platform::Executor> Simulation::make_executor(const plan::Node& node) {
  if (node.executor.type == "kubernetes")
    return platform::platform_of(node.executor).make_executor(node);
  auto& host =
      world.hosts
          .try_emplace(node.name,
                       Host{.name = node.name, .config = node.config, .is_temporary = true})
          .first->second;
  return std::make_unique<HostExecutor>(world, host, node);
}

platform::Installation Simulation::inspect_local_server(const plan::Address& listens) {
  for (const auto& [name, host] : world.hosts) {
    if (!host.server || !std::ranges::contains(host.server->process.listens, listens.port))
      continue;
    std::vector<plan::Address> listeners;
    for (const int port : host.server->process.listens)
      listeners.push_back({listens.host, port});
    return {.command = {"nats-server", "-c", host.config},
            .binary = host.server->process.binary,
            .working_directory = fs::current_path(),
            .listeners = listeners,
            .temp_node_config = host.is_temporary ? host.config : fs::path()};
  }
  return {};
}

}  // namespace simulation
