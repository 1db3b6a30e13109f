// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_executor.h"

#include "base/contains.h"
#include "base/files.h"
#include "base/tar.h"
#include "base/text.h"
#include "net/listeners.h"
#include "net/reachability.h"
#include "platform/container/compose_file.h"
#include "platform/container/container_audit.h"
#include "platform/container/container_names.h"
#include "platform/container/container_ports.h"
#include "platform/host/host_executor.h"
#include "platform/host/host_response.h"
#include "platform/host/process_executor.h"
#include "platform/last_output.h"
#include "platform/version_line.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <thread>

#include <fmt/core.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr int kMaxRemoveAttempts = 20;
constexpr base::nanoseconds kRemoveRetryInterval = std::chrono::milliseconds(500);

constexpr base::nanoseconds kContainerStartTimeout =
    std::chrono::seconds(15);  // usually takes one second

constexpr base::nanoseconds kImagePullTimeout =
    std::chrono::minutes(10);  // an image of 20 MiB over a slow connection
constexpr base::nanoseconds kImageTrialTimeout = std::chrono::seconds(30);
constexpr std::string_view kTrialSuffix = ".natsctl-trial-";

constexpr std::chrono::seconds kDrainTimeout{3600};  // longer than any lame duck mode
constexpr base::nanoseconds kStopStartTimeout = std::chrono::seconds(1);
constexpr base::nanoseconds kLameDuckStartTimeout = std::chrono::seconds(5);
constexpr base::nanoseconds kLameDuckPollInterval = std::chrono::milliseconds(20);
constexpr timeval kIdleClientTimeout{2, 0};

// Arguments: FILE CHANGE. Atomically replaces the file with stdin; preserves symbolic links, owner
// and mode. If CHANGE is "no", only checks whether this is possible.
constexpr const char* kReplaceFileScript =
    "file=$(readlink -f \"$1\") && part=$file.natsctl-$$ || exit 1\n[ -w \"$file\" ] && [ -w "
    "\"$(dirname \"$file\")\" ] || { echo \"cannot be written\"; exit 1; }\n[ \"$2\" = no ] && "
    "exit 0\ncp -p \"$file\" \"$part\" && cat >\"$part\" && sync \"$part\" && mv -f \"$part\" "
    "\"$file\" && exit 0\nrm -f \"$part\"; exit 1";

constexpr int kMaxLinks = 8;  // max number of symbolic links to follow, to detect cycles
constexpr std::size_t kFrameHeaderBytes = 8;
constexpr unsigned kSecretMode = 0600;
constexpr unsigned kSharedMode = 0644;

std::string image_path(const std::string& name) {
  // Slashes in the name are part of the path: library/nats.
  return "/images/" + name + "/json";
}

// Adds the default tag. Without a tag or digest, engines pull all tags.
std::string with_tag(const std::string& image) {
  const auto last = image.rfind('/');
  const auto tag = image.find_first_of(":@", last == std::string::npos ? 0 : last);
  return tag == std::string::npos ? image + ":latest" : image;
}

// Returns the error in the progress output of an engine, which has one JSON object per line.
std::string find_engine_error(const std::string& progress) {
  for (const auto& line : base::split(progress, '\n')) {
    const auto json = Json::parse(base::trim(line));
    if (json && (*json)["error"].is_text()) return (*json)["error"].text();
  }
  return {};
}

// An idle client connection. Without clients, a server in lame duck mode exits immediately; with
// one, it waits at least for the grace period. An unauthenticated client counts too, until the
// authentication timeout of two seconds.
// Source: nats-server server/server.go lameDuckMode, auth_timeout.
class IdleClient {
 public:
  // Connects to the server. Returns whether the server has sent its greeting.
  bool connect(const plan::Address& server) {
    const auto found = net::socket_addresses(server);
    if (!found) return false;
    socket_.reset(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    ::setsockopt(*socket_, SOL_SOCKET, SO_RCVTIMEO, &kIdleClientTimeout, sizeof kIdleClientTimeout);
    ::setsockopt(*socket_, SOL_SOCKET, SO_SNDTIMEO, &kIdleClientTimeout, sizeof kIdleClientTimeout);
    char first = 0;
    return ::connect(*socket_, found->ai_addr, found->ai_addrlen) == 0 &&
           ::recv(*socket_, &first, 1, 0) == 1;
  }

 private:
  base::Descriptor socket_;
};

std::string archive_path(const Container& container, const plan::fs::path& file) {
  return "/containers/" + container.id + "/archive?path=" + base::url_encode(file.string());
}

Result<base::TarFile> read_archived_file(Engine& engine,
                                         const Container& container,
                                         plan::fs::path file) {
  for (int links = 0; links <= kMaxLinks; ++links) {
    const auto archive = TRY(engine.request({.path = archive_path(container, file)}));
    auto found = base::read_tar(archive);
    if (!found) return std::move(found).error().in(file.string());
    found->name = file.string();
    if (found->link.empty()) return found;
    file = (file.parent_path() / found->link).lexically_normal();
  }
  return Error(ErrorCode::invalid, file.string() + ": too many symbolic links");
}

// Returns the path on the engine's host of a container's file in a mount of this type.
plan::fs::path host_path(const Container& container,
                         const plan::fs::path& file,
                         std::string_view type = "bind") {
  for (const auto& mount : container.response["Mounts"].items()) {
    const plan::fs::path destination = mount["Destination"].text();
    if (mount["Type"].text() != type || (file != destination && !base::is_below(file, destination)))
      continue;
    const plan::fs::path source = mount["Source"].text();
    return file == destination ? source : source / file.lexically_relative(destination);
  }
  return {};
}

bool is_mount_point(const Container& container, const std::string& path) {
  return std::ranges::any_of(container.response["Mounts"].items(), [&](const auto& mount) {
    return mount["Destination"].text() == path;
  });
}

}  // namespace

std::unique_ptr<Executor> engine_host_executor(const plan::Node& node) {
  plan::Node host_node{.name = node.name};
  const auto& spec = node.executor;
  host_node.executor.dir = spec.dir;
  host_node.executor.container = spec.container;  // names the lease
  if (!spec.is_remote()) return std::make_unique<ProcessExecutor>(host_node);
  host_node.executor.type = "ssh";
  host_node.executor.host = spec.host;
  host_node.executor.ssh_config = spec.ssh_config;
  host_node.executor.sudo = spec.sudo;
  return std::make_unique<HostExecutor>(host_node, net::ssh_transport(host_node.executor));
}

ContainerExecutor::ContainerExecutor(const plan::Node& node,
                                     std::unique_ptr<Engine> engine,
                                     std::unique_ptr<Executor> host)
    : node_(node),
      dir_(node.executor.dir),
      name_(node.executor.container),
      engine_(std::move(engine)),
      host_(std::move(host)),
      unit_(node.executor.service.empty() ? nullptr
                                          : std::make_unique<ContainerUnit>(node.executor)) {}

Result<ContainerRecord> ContainerExecutor::record() {
  const auto file = dir_ / "container.json";
  const auto text = host_->read_file(file);
  if (!text && text.error().code == ErrorCode::not_found) return ContainerRecord();
  if (!text) return text.error();
  auto record = parse_container_record(*text);
  if (!record) return std::move(record).error().in(file.string());
  return record;
}

Result<void> ContainerExecutor::write_record(const ContainerRecord& record) {
  return host_->write_file(dir_ / "container.json", to_string(record), false);
}

std::optional<std::vector<int>> ContainerExecutor::listening_ports(const Container& container) {
  return node_.executor.is_remote()
             ? container_listening_ports(container, *host_, node_.executor.sudo)
             : container_listening_ports(container);
}

Result<std::optional<Container>> ContainerExecutor::find(const std::string& name) {
  return inspect_container(*engine_, name);
}

Result<ContainerSet> ContainerExecutor::container_set() {
  ContainerSet container_set;
  container_set.current = TRY(find(name_));
  container_set.replacement = TRY(find(new_container_name(name_)));
  container_set.previous = TRY(find(previous_container_name(name_)));
  return container_set;
}

Result<std::optional<Container>> ContainerExecutor::running() {
  for (const auto& name : {name_, previous_container_name(name_), new_container_name(name_)}) {
    auto found = TRY(find(name));
    if (found && found->running) return found;
  }
  return std::optional<Container>();
}

Result<Container> ContainerExecutor::container() {
  for (const auto& name : {name_, previous_container_name(name_)}) {
    if (auto found = TRY(find(name))) return *std::move(found);
  }
  return Error(ErrorCode::not_found,
               fmt::format("{}: container {} not found; list the containers with `{} ps -a`",
                           engine_socket(node_.executor).string(),
                           name_,
                           node_.executor.type));
}

Result<Facts> ContainerExecutor::facts() {
  const auto version = TRY(engine_->version());
  const auto found = TRY(running());
  Container absent;
  absent.name = name_;
  const auto current = found ? *found : unit_ ? absent : TRY(container());
  const auto host = TRY(host_->facts());
  const auto record = TRY(this->record());
  Facts facts;
  facts.os = base::lower(version["Os"].text());
  facts.arch = go_arch(version["Arch"].text());
  facts.free_bytes = host.free_bytes;
  facts.may_write = host.may_write;
  facts.busy_ports = host.busy_ports;
  facts.active_release = record.active;
  facts.persistent_directories = persistent_directories(current);
  facts.about = describe(current, node_.executor.type + " " + version["Version"].text());
  for (const auto& [release, staged] : record.releases) {
    const auto found_image = image(staged.id);
    if (found_image) facts.releases.push_back(release);
    if (!found_image && found_image.error().code != ErrorCode::not_found)
      return found_image.error();
  }
  if (!found) return facts;
  RunningServer server{.id = process_of(*found),
                       .binary = found->image,
                       .command = found->command,
                       .listens = {},
                       .release = {},
                       .image = found->response["Config"]["Image"].text()};
  if (found->id == record.container) server.release = record.release;
  // A unit creates a new container at each start, so the image identifies the release.
  const auto active = record.releases.find(record.active);
  if (unit_ && active != record.releases.end() && active->second.id == found->image)
    server.release = record.active;
  if (const auto container_ports = listening_ports(*found)) {
    server.listens = to_plan_ports(*found, *container_ports, node_.client.host);
  } else {
    // The container cannot be inspected from here, so assume the ports of the plan.
    server.listens = {node_.client.port, node_.monitor.port};
  }
  facts.running = std::move(server);
  return facts;
}

Result<std::vector<AuditFinding>> ContainerExecutor::audit() {
  AuditContext audit_context;
  audit_context.containers = TRY(engine_->get("/containers/json?all=1"));
  const auto record = TRY(this->record());
  const auto current = TRY(container());
  audit_context.is_held = record.restart.contains(current.id);
  if (node_.executor.update_compose) {
    const auto updated = update_compose(current, current.response["Config"]["Image"].text(), false);
    audit_context.compose_error = updated ? "" : updated.error().what;
  }
  return platform::audit(current, node_, audit_context);
}

Result<void> ContainerExecutor::adopt(const std::string& running_version) {
  const auto found = TRY(running());
  if (!found) return {};
  auto record = TRY(this->record());
  if (found->id == record.container) return {};
  // The engine keeps an image as long as a container uses it.
  record.releases[running_version] = {found->image, found->response["Config"]["Image"].text()};
  if (record.active != running_version) record.previous = record.active;
  record.active = running_version;
  record.container = found->id;
  record.release = running_version;
  record.addresses = addresses_by_network(*found);
  return write_record(record);
}

Result<void> ContainerExecutor::activate(const std::string& version) {
  TRY(program(version));
  auto record = TRY(this->record());
  if (record.active == version) return {};
  if (!record.active.empty()) record.previous = record.active;
  record.active = version;
  return write_record(record);
}

Result<void> ContainerExecutor::revert() {
  auto record = TRY(this->record());
  if (record.previous.empty()) {
    return Error(ErrorCode::not_found, dir_.string() + ": there is no previous release");
  }
  TRY(program(record.previous));
  record.active = record.previous;
  return write_record(record);
}

Result<void> ContainerExecutor::create(const Container& model, const ContainerRecord& record) {
  const auto& staged = record.releases.at(record.active);
  // Prefer the image name, which users and Compose know, if it still refers to this image.
  const auto named_image = staged.image.empty() ? Result<Json>(Json()) : image(staged.image);
  const bool same = named_image && image_id((*named_image)["Id"].text()) == staged.id;
  const auto old_image = image(model.image);
  if (!old_image && old_image.error().code != ErrorCode::not_found) return old_image.error();
  const auto held_policy = record.restart.find(model.id);
  const auto spec = copy_container_spec(
      model,
      old_image ? *old_image : Json(),
      {.image = same ? staged.image : staged.id,
       .image_id = staged.id,
       .defaults = TRY(image(staged.id))["Config"],
       .restart =
           held_policy == record.restart.end() ? restart_policy_of(model) : held_policy->second,
       .addresses = is_podman() ? record.addresses : decltype(record.addresses)()});
  const auto name = new_container_name(name_);
  TRY(engine_->post("/containers/create?name=" + base::url_encode(name), spec.body));
  for (const auto& [network, endpoint] : spec.networks) {
    TRY(engine_->post("/networks/" + base::url_encode(network) + "/connect",
                      Json::object({{"Container", name}, {"EndpointConfig", endpoint}})));
  }
  return {};
}

// Retries, because the engine may be restarting a failing container repeatedly. Podman then fails
// with "container state improper" instead of waiting.
Result<void> ContainerExecutor::force_remove(const std::string& name) {
  for (int attempts_left = kMaxRemoveAttempts;; --attempts_left) {
    auto removed = engine_->remove(container_path(name) + "?force=1");
    if (removed || attempts_left == 0) return removed;
    std::this_thread::sleep_for(kRemoveRetryInterval);
  }
}

Result<void> ContainerExecutor::apply_changes(const std::vector<ContainerChange>& changes,
                                              const ContainerRecord& record) {
  for (const auto& change : changes) {
    switch (change.what) {
      case ContainerChange::What::create: {
        const auto model = TRY(find(change.name));
        if (!model) return Error(ErrorCode::not_found, "container not found: " + change.name);
        TRY(create(*model, record));
        break;
      }
      case ContainerChange::What::rename:
        TRY(engine_->post(container_path(change.name) +
                          "/rename?name=" + base::url_encode(change.new_name)));
        break;
      case ContainerChange::What::remove:
        TRY(change.name == previous_container_name(name_)
                ? engine_->remove(container_path(change.name))
                : force_remove(change.name));
        break;
    }
  }
  return {};
}

Result<void> ContainerExecutor::forget() {
  if (const auto found = TRY(running())) {
    return Error(
        ErrorCode::refused,
        fmt::format("{}: the server is still running in container {}", node_.name, found->name));
  }
  if (unit_) TRY(unit_->forget());
  const auto existing = TRY(container_set());
  TRY(apply_changes(plan_container_cleanup(name_, existing), {}));
  auto record = TRY(this->record());
  if (const auto current = TRY(find(name_))) TRY(restore(*current, record));
  TRY(host_->remove_file(dir_ / "container.json"));
  return host_->forget();
}

// ---- lifecycle

Result<void> ContainerExecutor::hold(const Container& container) {
  auto record = TRY(this->record());
  if (!has_restart_policy(container)) return {};
  record.restart[container.id] =
      restart_policy_of(container);  // recorded first, because it cannot be recovered afterwards
  TRY(write_record(record));
  const auto off = Json::object({{"Name", "no"}, {"MaximumRetryCount", 0}});
  TRY(engine_->post(container_path(container.id) + "/update",
                    Json::object({{"RestartPolicy", off}})));
  return {};
}

Result<void> ContainerExecutor::restore(const Container& container, ContainerRecord& record) {
  const auto held_policy = record.restart.find(container.id);
  if (held_policy == record.restart.end()) return {};
  TRY(engine_->post(container_path(container.id) + "/update",
                    Json::object({{"RestartPolicy", held_policy->second}})));
  record.restart.erase(held_policy);
  return write_record(record);
}

Result<base::ProcessId> ContainerExecutor::start_through_unit(ContainerRecord record) {
  std::vector<std::string> known_images;
  for (const auto& [version, release] : record.releases)
    known_images.push_back(display_name(release));
  const auto requested =
      unit_->start(known_images, display_name(record.releases.at(record.active)));
  if (!requested && requested.error().code != ErrorCode::io)
    return Error(requested.error()).in(node_.name);
  const auto started = TRY(find(name_));
  if (!started || !started->running) {
    return Error(
        ErrorCode::io,
        fmt::format(
            "{}: the server exited immediately{}", node_.name, format_last_lines(last_output(5))));
  }
  record.container = started->id;
  record.release = record.active;
  TRY(write_record(record));
  return process_of(*started);
}

Result<base::ProcessId> ContainerExecutor::start(const StartSpec&) {
  auto record = TRY(this->record());
  const auto found = TRY(running());
  // The engine restarts a failing new server repeatedly, so it may be running briefly when the old
  // release is started again.
  const bool is_failing = found && found->id == record.container &&
                          record.release != record.active && found->restarts > 0;
  if (found && !is_failing) {
    return Error(ErrorCode::refused,
                 fmt::format("{}: container {} is already running", node_.name, found->name));
  }
  const auto staged = record.releases.find(record.active);
  if (staged == record.releases.end())
    return Error(ErrorCode::not_found, node_.name + ": no release is active");
  if (unit_) return start_through_unit(std::move(record));
  const auto existing = TRY(container_set());
  const auto steps = TRY(plan_container_swap(name_, existing, staged->second.id));
  TRY(apply_changes(steps, record));
  const auto created = TRY(container());
  // Record the container before it starts: a running container without a record counts as foreign.
  record.container = created.id;
  record.release = record.active;
  TRY(write_record(record));
  TRY(restore(created, record));
  // Podman may not respond while the server keeps exiting, so the state is checked below.
  const auto requested = engine_->request({.method = "POST",
                                           .path = container_path(created.id) + "/start",
                                           .body = {},
                                           .type = "application/json",
                                           .file = {},
                                           .timeout = kContainerStartTimeout});
  if (!requested && requested.error().code != ErrorCode::timeout) return requested.error();
  const auto started = TRY(find(created.id));
  if (started && started->running) {
    record.addresses = addresses_by_network(*started);
    TRY(write_record(record));
    // An error is ignored here, because manual_follow_ups() reports the remaining manual steps.
    if (node_.executor.update_compose)
      static_cast<void>(update_compose(created, display_name(staged->second), true));
    return process_of(*started);
  }
  const auto lines = last_output(5);
  return Error(
      ErrorCode::io,
      fmt::format("{}: the server exited immediately{}", node_.name, format_last_lines(lines)));
}

Result<void> ContainerExecutor::signal(Signal signal, const base::ProcessId& expected) {
  const auto not_running =
      Error(ErrorCode::not_found,
            fmt::format("{}: process {} is no longer running", node_.name, expected.pid));
  const auto found = TRY(running());
  if (!found || process_of(*found) != expected) return not_running;
  const bool would_restart = stops_server(signal) && has_restart_policy(*found);
  if (would_restart && !is_podman()) TRY(hold(*found));
  if (unit_ && stops_server(signal)) TRY(unit_->hold());
  const auto send = [&]() -> Result<void> {
    if (would_restart && is_podman()) return signal_through_podman(signal, *found);
    TRY(engine_->post(container_path(found->id) + "/kill?signal=SIG" + shell_signal_name(signal)));
    return {};
  };
  auto sent = send();
  if (sent) return {};
  const auto after = TRY(find(found->id));
  if (!after || !after->running) return not_running;  // it exited concurrently
  return std::move(sent).error().in(node_.name);
}

Result<bool> ContainerExecutor::runs(const base::ProcessId& id) {
  const auto found = TRY(running());
  return found && process_of(*found) == id;
}

// ---- images: staging, the output of their binaries, and the settings of their containers

Result<ServerContext> ContainerExecutor::context() {
  const auto current = TRY(container());
  const auto config = current.response["Config"];
  ServerContext context;
  context.arguments = current.command;
  for (const auto& entry : config["Env"].texts()) {
    const auto equals = entry.find('=');
    if (equals != entry.npos)
      context.environment[entry.substr(0, equals)] = entry.substr(equals + 1);
  }
  context.directory = config["WorkingDir"].text("/");
  return context;
}

Result<Json> ContainerExecutor::image(const std::string& name) {
  return engine_->get(image_path(name));
}

Result<void> ContainerExecutor::fetch(const plan::Release& release) {
  EngineRequest request{.method = "POST", .timeout = kImagePullTimeout};
  if (release.image_archive.empty()) {
    request.path = "/images/create?fromImage=" + base::url_encode(with_tag(release.image));
  } else {
    request.path = "/images/load";
    request.file = release.image_archive;
    request.type = "application/x-tar";
  }
  const auto from =
      release.image_archive.empty() ? std::string("its registry") : release.image_archive.string();
  const auto response = engine_->request(request);
  if (!response) return Error(response.error()).in(fmt::format("{} from {}", release.image, from));
  const auto failure = find_engine_error(*response);
  if (failure.empty()) return {};
  return Error(
      ErrorCode::not_found,
      fmt::format(
          "{} from {}: {}; pull it manually, or set release.image_archive to a file from `{} save`",
          release.image,
          from,
          failure,
          node_.executor.type));
}

Result<std::vector<AuditFinding>> ContainerExecutor::check_image(const Json& response,
                                                                 const plan::Release& release) {
  std::vector<AuditFinding> findings;
  const auto id = image_id(response["Id"].text());
  if (!release.image_id.empty() && id != "sha256:" + release.image_id) {
    findings.push_back(
        {fmt::format("{} has the ID {}, expected sha256:{}", release.image, id, release.image_id),
         "correct release.image or release.image_id"});
  }
  const auto engine = TRY(engine_->version());
  const auto engine_platform = engine["Os"].text() + "/" + go_arch(engine["Arch"].text());
  const auto image_platform =
      response["Os"].text() + "/" + go_arch(response["Architecture"].text());
  if (image_platform != engine_platform) {
    findings.push_back({fmt::format("{} is built for {}, but the engine runs on {}",
                                    release.image,
                                    image_platform,
                                    engine_platform),
                        "use an image for this platform"});
    return findings;
  }
  const auto trial = try_image({{id, "-v"}, kImageTrialTimeout}, nullptr);
  const auto version = trial ? version_in(trial->output) : std::string();
  if (version == release.version) return findings;
  findings.push_back({trial
                          ? fmt::format("{} reports the version '{}', expected {}",
                                        release.image,
                                        base::trim(trial->output).substr(0, 100),
                                        release.version)
                          : fmt::format("{} cannot be run: {}", release.image, trial.error().what),
                      "correct release.version or release.image"});
  return findings;
}

Result<std::vector<AuditFinding>> ContainerExecutor::audit_release(const plan::Release& release) {
  const auto response = image(release.image);
  if (response) return check_image(*response, release);
  if (response.error().code != ErrorCode::not_found) return response.error();
  return std::vector<AuditFinding>{
      {fmt::format("{} has not been pulled yet", release.image),
       "it is pulled at the start of the run, before any server is changed",
       false}};
}

Result<void> ContainerExecutor::stage(const plan::Release& release) {
  if (release.image.empty()) {
    return Error(ErrorCode::invalid, "release.image is missing: a container needs an image");
  }
  auto response = image(release.image);
  if (!response && response.error().code == ErrorCode::not_found) {
    TRY(fetch(release));
    response = image(release.image);
  }
  if (!response) return Error(response.error()).in(release.image);
  const ContainerRecord::Staged staged{image_id((*response)["Id"].text()), release.image};
  auto record = TRY(this->record());
  const auto existing = record.releases.find(release.version);
  const bool same = existing != record.releases.end() && existing->second.id == staged.id;
  const bool has_expected_id =
      release.image_id.empty() || staged.id == "sha256:" + release.image_id;
  if (same && has_expected_id && existing->second == staged) return {};
  if (!same && existing != record.releases.end() && record.active == release.version) {
    return Error(
        ErrorCode::refused,
        fmt::format("release {} is already active with a different image ({}) than {} ({})",
                    release.version,
                    short_id(existing->second.id),
                    release.image,
                    short_id(staged.id)));
  }
  const auto findings = TRY(check_image(*response, release));
  if (!findings.empty())
    return Error(ErrorCode::refused, findings.front().what + " (" + findings.front().hint + ")");
  record.releases[release.version] = staged;
  return write_record(record);
}

Result<plan::fs::path> ContainerExecutor::program(const std::string& version) {
  const auto record = TRY(this->record());
  const auto staged = record.releases.find(version);
  if (staged == record.releases.end() || !image(staged->second.id)) {
    return Error(ErrorCode::not_found,
                 fmt::format("{}: release {} is not staged", dir_.string(), version));
  }
  return plan::fs::path(staged->second.id);
}

Result<base::CommandResult> ContainerExecutor::run(const base::Command& command) {
  if (command.argv.empty() || !command.argv.front().starts_with("sha256:"))
    return host_->run(command);
  const auto model = TRY(container());
  return try_image(command, &model);
}

// Removes trial containers of killed natsctl processes. Their names contain the PID.
Result<void> ContainerExecutor::remove_abandoned_trials() {
  const auto all = TRY(engine_->get("/containers/json?all=1"));
  for (const auto& container : all.items()) {
    for (const auto& name : container["Names"].texts()) {
      const auto at = name.find(name_ + std::string(kTrialSuffix));
      if (at == std::string::npos) continue;
      const auto pid = base::parse_int(name.substr(at + name_.size() + kTrialSuffix.size()));
      const bool has_exited = pid && ::kill(static_cast<pid_t>(*pid), 0) != 0 && errno == ESRCH;
      if (has_exited) TRY(engine_->remove("/containers/" + container["Id"].text() + "?force=1"));
    }
  }
  return {};
}

Result<base::CommandResult> ContainerExecutor::try_image(const base::Command& command,
                                                         const Container* model) {
  TRY(remove_abandoned_trials());
  const auto image_info = TRY(image(command.argv.front()));
  const std::vector<std::string> args(std::next(command.argv.begin()), command.argv.end());
  const auto name = fmt::format("{}{}{}", name_, kTrialSuffix, ::getpid());
  const auto path = "/containers/" + base::url_encode(name);
  TRY(engine_->remove(path + "?force=1"));
  TRY(engine_->post("/containers/create?name=" + base::url_encode(name),
                    trial_container_spec(model, image_info, args)));
  auto result = [&]() -> Result<base::CommandResult> {
    TRY(engine_->post(path + "/start"));
    const auto wait_response = TRY(
        engine_->request({.method = "POST", .path = path + "/wait", .timeout = command.timeout}));
    const auto status = Json::parse(wait_response);
    if (!status) return status.error();
    const auto logs = TRY(engine_->request({.path = path + "/logs?stdout=1&stderr=1"}));
    return base::CommandResult{.status = static_cast<int>((*status)["StatusCode"].integer()),
                               .output = text_of_logs(logs)};
  }();
  const auto removed = engine_->remove(path + "?force=1");
  if (result && !removed) return removed.error();
  return result;
}

// ---- stopping servers that Podman would otherwise restart

// Sends the signal, and stops the container through Podman once lame duck mode has started, because
// the server then ignores the SIGTERM.
// Source: nats-server server/signal.go, "unless graceful shutdown already in progress"; observed on
// 2.9.10 and 2.10.27.
Result<void> ContainerExecutor::start_lame_duck(const Container& container) {
  IdleClient client;
  if (!client.connect(resolved(node_.client))) {
    return Error(ErrorCode::refused,
                 fmt::format("{} accepts no clients at {}: without clients, the server exits "
                             "before Podman can be kept from restarting the container",
                             container.name,
                             node_.client.text()));
  }
  TRY(engine_->post("/containers/" + container.id + "/kill?signal=SIGUSR2"));
  const auto start_time = std::chrono::steady_clock::now();
  while (std::chrono::steady_clock::now() - start_time < kLameDuckStartTimeout) {
    const auto container_ports = listening_ports(container);
    if (!container_ports) break;
    const auto ports = to_plan_ports(container, *container_ports, node_.client.host);
    if (!base::contains(ports, node_.client.port)) return stop_through_podman(kDrainTimeout);
    std::this_thread::sleep_for(kLameDuckPollInterval);
  }
  return Error(ErrorCode::timeout, container.name + " did not enter lame duck mode");
}

Result<void> ContainerExecutor::stop_through_podman(std::chrono::seconds timeout) {
  const auto found = TRY(running());
  if (!found) return {};
  // The engine responds only after the container has exited, so the start of the stop is detected
  // by polling.
  const auto requested =
      engine_->request({.method = "POST",
                        .path = fmt::format("/containers/{}/stop?t={}", found->id, timeout.count()),
                        .timeout = kStopStartTimeout});
  if (!requested && requested.error().code != ErrorCode::timeout) return requested.error();
  const auto after = TRY(find(found->id));
  if (!after || !after->running || after->stopping) return {};
  return Error(ErrorCode::io, "Podman does not stop " + found->name);
}

Result<void> ContainerExecutor::signal_through_podman(Signal signal, const Container& container) {
  const auto stop = stop_signal_of(container);
  const bool is_drain = signal == Signal::lame_duck;
  if (!container.stopping) {
    if (is_drain && stop == "SIGTERM") return start_lame_duck(container);
    if (is_drain && stop != "SIGUSR2") {
      return Error(ErrorCode::refused,
                   fmt::format("Podman would restart {} during the drain: its stop signal is {}",
                               container.name,
                               stop));
    }
    TRY(stop_through_podman(signal == Signal::kill ? std::chrono::seconds(0) : kDrainTimeout));
  }
  const auto after = TRY(find(container.id));
  if (is_drain || !after || !after->running) return {};
  TRY(engine_->post(
      fmt::format("/containers/{}/kill?signal=SIG{}", container.id, shell_signal_name(signal))));
  return {};
}

// ---- the Compose file on the engine's host

Result<void> ContainerExecutor::update_compose(const Container& current,
                                               const std::string& image,
                                               bool change) {
  const auto compose = compose_of(current);
  if (!compose) return {};
  auto files = base::split(compose->file, ',');
  std::reverse(files.begin(), files.end());  // the last file that names the image takes precedence
  for (const auto& file : files) {
    const auto text = TRY(host_->read_file(file));
    const auto updated_text = replace_image(file, text, compose->service, image);
    if (!updated_text && updated_text.error().code == ErrorCode::not_found && file != files.back())
      continue;
    if (!updated_text) return updated_text.error();
    if (change && *updated_text == text) return {};
    const auto result = TRY(host_->run(
        {.argv = {"sh", "-c", kReplaceFileScript, "natsctl", file, change ? "yes" : "no"},
         .input = *updated_text}));
    if (result.ok()) return {};
    return Error(ErrorCode::io, fmt::format("{}: {}", file, base::trim(result.output)));
  }
  return {};
}

std::vector<std::string> ContainerExecutor::manual_follow_ups() {
  const auto current = container();
  const auto record = this->record();
  if (!current || !record) return {};
  const auto compose = compose_of(*current);
  const auto staged = record->releases.find(record->active);
  if (unit_ && staged != record->releases.end()) {
    const auto step = unit_->manual_follow_ups(display_name(staged->second));
    return step.empty() ? std::vector<std::string>() : std::vector{node_.name + ": " + step};
  }
  const bool is_created_by_natsctl =
      current->labels.contains(kSourceLabel);  // otherwise it was created by Compose
  if (!is_created_by_natsctl || !compose || staged == record->releases.end()) return {};
  const auto image = display_name(staged->second);
  const auto updated = node_.executor.update_compose ? update_compose(*current, image, true)
                                                     : Result<void>(Error(ErrorCode::refused, ""));
  if (updated) {
    return {
        fmt::format("{}: Compose project {}: {} now has {} for service {}; the next `compose up` "
                    "recreates the container without a drain, which disconnects its clients",
                    node_.name,
                    compose->project,
                    compose->file,
                    image,
                    compose->service)};
  }
  const auto& reason = updated.error().what;
  return {
      fmt::format("{}: Compose project {}: change the image of service {} in {} to {}; until then "
                  "`compose up` restores another image{}",
                  node_.name,
                  compose->project,
                  compose->service,
                  compose->file,
                  image,
                  reason.empty() ? "" : " (natsctl could not update it: " + reason + ")")};
}

// ---- files and the lease
//
// Uses the engine's archive API for files in the container, and its host for files below DIR.

std::string text_of_logs(const std::string& raw) {
  std::string text;
  for (std::size_t at = 0; at + kFrameHeaderBytes <= raw.size();) {
    const auto byte = [&](std::size_t index) {
      return static_cast<std::size_t>(static_cast<unsigned char>(raw[at + index]));
    };
    const bool has_header = byte(0) <= 2 && byte(1) == 0 && byte(2) == 0 && byte(3) == 0;
    // the output of a terminal has no frames
    if (!has_header) return at == 0 ? raw : text + raw.substr(at);
    const auto size = byte(4) << 24 | byte(5) << 16 | byte(6) << 8 | byte(7);
    text += raw.substr(at + kFrameHeaderBytes, size);
    at += kFrameHeaderBytes + size;
  }
  return text;
}

bool ContainerExecutor::is_host_file(const plan::fs::path& file) const {
  return base::is_below(file, dir_);
}

Result<std::string> ContainerExecutor::read_file(const plan::fs::path& file) {
  if (is_host_file(file)) return host_->read_file(file);
  const auto current = TRY(container());
  auto found = read_archived_file(*engine_, current, file);
  if (!found) return std::move(found).error().in(current.name);
  return std::move(found->text);
}

Result<base::WallTime> ContainerExecutor::change_time(const plan::fs::path& file) {
  if (is_host_file(file)) return host_->change_time(file);
  const auto current = TRY(container());
  const auto found = TRY(read_archived_file(*engine_, current, file));
  // The engine reports the modification time only, which a replaced file can have kept.
  const Error unknown(ErrorCode::io, file.string() + ": the time of its last change is unknown");
  for (const auto& path : {file.string(), found.name}) {
    for (const auto* type : {"bind", "volume"}) {
      const auto mounted = host_path(current, path, type);
      if (mounted.empty()) continue;
      auto time = host_->change_time(mounted);
      if (!time) return unknown;
      if (!is_mount_point(current, path) || !current.running ||
          time->time_since_epoch() <= base::nanoseconds(current.started))
        return time;
      // A mount keeps the file that was replaced, so a later reload does not load the new one.
      const auto inside = fmt::format("/proc/{}/root{}", current.pid, path);
      const auto is_same = host_->run({{"test", mounted.string(), "-ef", inside}});
      return is_same && is_same->ok() ? time : unknown;
    }
  }
  const auto changes = TRY(engine_->get(container_path(current.name) + "/changes"));
  for (const auto& change : changes.items()) {
    if (change["Path"].text() == file.string() || change["Path"].text() == found.name)
      return unknown;
  }
  return base::WallTime();  // it is the file of the image
}

Result<void> ContainerExecutor::write_file(const plan::fs::path& file,
                                           const std::string& text,
                                           bool secret) {
  if (is_host_file(file)) return host_->write_file(file, text, secret);
  const auto current = TRY(container());
  // Preserve owner and mode of an existing file.
  const auto before = read_archived_file(*engine_, current, file);
  if (!before && before.error().code != ErrorCode::not_found)
    return Error(before.error()).in(current.name);
  base::TarFile entry = before ? *before : base::TarFile();
  if (!before) entry.mode = secret ? kSecretMode : kSharedMode;
  entry.name = file.filename().string();
  entry.text = text;
  auto written = engine_->request({.method = "PUT",
                                   .path = archive_path(current, file.parent_path()),
                                   .body = base::write_tar(entry),
                                   .type = "application/x-tar"});
  if (!written) return std::move(written).error().in(current.name + ": " + file.string());
  return {};
}

Result<void> ContainerExecutor::remove_file(const plan::fs::path& file) {
  if (is_host_file(file)) return host_->remove_file(file);
  const auto current = TRY(container());
  if (const auto mounted_file = host_path(current, file); !mounted_file.empty())
    return host_->remove_file(mounted_file);
  const auto existing = read_archived_file(*engine_, current, file);
  if (!existing && existing.error().code == ErrorCode::not_found) return {};
  return Error(ErrorCode::refused,
               fmt::format("{}: {}: cannot be removed: the file is not in a bind mount",
                           current.name,
                           file.string()));
}

std::string ContainerExecutor::last_output(int lines) {
  if (unit_) return unit_->last_output(lines);
  const auto record = this->record();
  const auto source = record && !record->container.empty() ? record->container : name_;
  const auto raw = engine_->request(
      {.path = fmt::format(
           "/containers/{}/logs?stdout=1&stderr=1&tail={}", base::url_encode(source), lines)});
  return raw ? std::string(base::trim(text_of_logs(*raw))) : std::string();
}

Result<void> ContainerExecutor::take_lease(const Lease& lease, base::WallTime now) {
  return host_->take_lease(lease, now);
}

Result<std::optional<Executor::Lease>> ContainerExecutor::read_lease() {
  return host_->read_lease();
}

Result<void> ContainerExecutor::release_lease(const std::string& owner) {
  return host_->release_lease(owner);
}

}  // namespace platform
