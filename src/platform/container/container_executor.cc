// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_executor.h"

#include "base/descriptor.h"
#include "base/files.h"
#include "base/log.h"
#include "base/text.h"
#include "findings/not_checked.h"
#include "nats/version.h"
#include "net/dialer.h"
#include "plan/image_reference.h"
#include "plan/temp_node.h"
#include "platform/audit.h"
#include "platform/container/container_audit.h"
#include "platform/container/container_exit.h"
#include "platform/container/container_names.h"
#include "platform/container/container_ports.h"
#include "platform/container/container_signal.h"
#include "platform/container/container_start.h"
#include "platform/container/mac_addresses.h"
#include "platform/fact_cache.h"
#include "platform/go_arch.h"
#include "platform/host/host_executor.h"
#include "platform/host/host_exit.h"
#include "platform/host/host_record_store.h"
#include "platform/last_output.h"
#include "platform/platform.h"

#include <algorithm>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// Returns the activation, unless the container's image has changed since.
std::optional<Activation> valid_activation(const std::optional<Container>& current,
                                           const RestartState& state) {
  const auto& activation = state.activation;
  return activation && (!current || current->image == activation->replaces) ? activation
                                                                            : std::nullopt;
}

bool awaits_other_image(const Container& current, const RestartState& state) {
  const auto activation = valid_activation(current, state);
  return activation && activation->image_id != current.image;
}

// Returns whether an operation was interrupted rather than rejected.
bool is_interruption(const Error& error) {
  return error.code == ErrorCode::timeout || error.code == ErrorCode::canceled;
}

// Opens an idle connection to delay the server's exit. Without clients, a server in lame duck mode
// exits before natsctl can stop Podman from restarting it. An unauthenticated connection counts as
// a client until the authentication timeout.
// Source: nats-server server/server.go lameDuckMode, auth_timeout.
base::Descriptor connect_idle_client(const plan::Node& node) {
  constexpr base::nanoseconds kTimeout = std::chrono::seconds(2);
  auto socket = net::dial(net::client_address(node), kTimeout);
  return socket ? *std::move(socket) : base::Descriptor();
}

bool is_older_release(const std::string& one, const std::string& other) {
  const auto first = nats::Version::parse(one);
  const auto second = nats::Version::parse(other);
  return first && second && *first < *second;
}

// Files in a container are never modified: the server controls their paths, and the engine would
// resolve them as root.
Error read_only_file_error(const plan::fs::path& file) {
  return {ErrorCode::refused, file.string() + ": natsctl does not change files inside a container"};
}

Error inline_file_error(const plan::Node& node, const plan::fs::path& file) {
  return {
      ErrorCode::refused,
      fmt::format("{}: Compose copies {} into the container only at its start; change it in the "
                  "Compose project, and run `natsctl restart`",
                  node.name,
                  file.string())};
}

// Returns the operation of root.sh that runs the engine's CLI with these arguments.
std::vector<std::string> engine_operation(const plan::ExecutorSpec& spec,
                                          std::vector<std::string> arguments) {
  const auto address =
      (spec.type == "podman" ? "--url=unix://" : "--host=unix://") + engine_socket(spec).string();
  arguments.insert(arguments.begin(), {"engine", "", spec.type, address});
  return arguments;
}

Result<HostResponse> call_engine_host(const plan::Node& node, const HostCall& call) {
  auto spec = plan::process_on_host_of(node.executor);
  spec.dir = node.executor.dir;
  const auto transport = spec.is_remote() ? net::ssh_transport(spec) : net::local_transport();
  return run_host_script(*transport, spec, call.verb, call.options);
}

}  // namespace

std::unique_ptr<Executor> engine_host_executor(const plan::Node& node) {
  plan::Node host{.name = node.name, .executor = plan::process_on_host_of(node.executor)};
  host.executor.dir = node.executor.dir;
  return make_executor(host);
}

ContainerExecutor::ContainerExecutor(const plan::Node& node,
                                     std::unique_ptr<Engine> engine,
                                     std::unique_ptr<Executor> host)
    : node_(node),
      dir_(node.executor.dir),
      name_(node.executor.container),
      engine_(std::move(engine)),
      host_(std::move(host)),
      images_(*engine_, node),
      restart_(*engine_, node.executor),
      records_(make_container_record_store(node.executor, engine_socket(node.executor))),
      history_(make_container_record_store(
          node.executor, engine_socket(node.executor), Document::history)),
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

std::vector<int> ContainerExecutor::listening_ports(const Container& container,
                                                    const RestartState& state) {
  const auto ports = node_.executor.is_remote()
                         ? container_listening_ports(container, node_.executor)
                         : container_listening_ports(container);
  if (ports) return to_plan_ports(container, ports->numbers(), node_.client.host);
  // The container cannot be inspected from here, so assume the ports of the plan.
  std::vector assumed = {node_.route.port, node_.monitor.port};
  if (!state.is_in_progress) assumed.push_back(node_.client.port);
  std::erase(assumed, 0);
  return assumed;
}

Result<std::optional<Container>> ContainerExecutor::running() {
  const auto found = TRY(inspect_container(*engine_, name_));
  return found && found->running ? found : std::nullopt;
}

Result<std::optional<Container>> ContainerExecutor::member() {
  if (unit_) return inspect_container(*engine_, name_);
  return std::optional(TRY(container()));
}

Result<Container> ContainerExecutor::container() {
  if (auto found = TRY(inspect_member(*engine_, name_))) return *std::move(found);
  return Error(ErrorCode::not_found,
               fmt::format("{}: container {} not found; list the containers with `{} ps -a`",
                           engine_socket(node_.executor).string(),
                           name_,
                           node_.executor.type));
}

Result<Facts> ContainerExecutor::facts() {
  const auto version = TRY(engine_->version());
  const auto state = TRY(restart_.state());
  const auto found = TRY(member());
  const auto current = found.value_or(Container());
  const auto host = TRY(host_->facts());
  const auto record = TRY(this->record());

  Facts facts;
  facts.os = base::lower(version["Os"].text());
  facts.arch = go_arch(version["Arch"].text());
  facts.free_bytes = host.free_bytes;
  facts.may_write = host.may_write;
  facts.busy_ports = host.busy_ports;
  facts.is_restarting = state.is_in_progress;
  const auto activation = valid_activation(found, state);
  if (activation) facts.active_release = activation->version;
  facts.persistent_directories = persistent_directories(current, node_.executor);

  for (const auto& [release, staged] : record.releases) {
    const auto found_image = images_.inspect(staged.id);
    if (found_image) facts.releases.push_back(release);
    if (!found_image && found_image.error().code != ErrorCode::not_found)
      return found_image.error();
  }

  if (!current.running) return facts;
  facts.running = {.id = process_of(current),
                   .binary = current.image,
                   .command = current.command,
                   .listens = listening_ports(current, state),
                   .release = record.release_of(current.image),
                   .image = current.image_name};
  if (!activation) facts.active_release = facts.running->release;
  return facts;
}

Result<std::string> ContainerExecutor::ask_server_id() {
  return ask_host_for_server_id(node_);
}

Result<findings::Findings> ContainerExecutor::audit(const ConfigSummary& /*config*/) {
  AuditContext audit_context;
  audit_context.containers = TRY(engine_->get("/containers/json?all=1"));
  audit_context.has_cli = TRY(inspect_engine_host(node_.executor)).has_cli;
  const auto current = TRY(container());
  auto found = audit_container(current, node_, audit_context);
  findings::append(found, TRY(audit_next_start(current, TRY(restart_.state()))));
  if (auto project = TRY(compose_project())) findings::append(found, project->audit());
  return found;
}

Result<findings::Findings> ContainerExecutor::audit_next_start(const Container& current,
                                                               const RestartState& state) {
  const auto image = awaits_other_image(current, state) ? state.activation->image : "";
  return audit_start(TRY(fetch_start_facts(*engine_, node_, current)), node_, image);
}

Result<Container> ContainerExecutor::model_of(const Container& container) {
  const auto details = TRY(fetch_podman_details(*engine_, node_.executor, container));
  return with_podman_details(*engine_, container, details);
}

Result<void> ContainerExecutor::adopt(const std::string& running_version) {
  const auto found = TRY(running());
  if (!found) return {};
  auto record = TRY(this->record());
  if (!record.release_of(found->image).empty()) return {};
  // The engine keeps an image as long as a container uses it.
  record.releases[running_version] = {found->image, found->image_name};
  record.addresses = addresses_by_network(*found);
  return write_record(record);
}

// Returns a reference that still resolves to the staged image, preferably the name it was staged
// under. A tag such as "latest" may have moved to a different image.
std::string ContainerExecutor::name_of(const ContainerRecord::Staged& staged) {
  std::vector<std::string> names = {staged.image};
  if (const auto image = images_.inspect(staged.id)) {
    for (const auto* key : {"RepoDigests", "RepoTags"}) {
      for (auto& name : (*image)[key].texts())
        names.push_back(std::move(name));
    }
  }
  for (const auto& name : names) {
    const auto image = images_.inspect(name);
    if (image && image_id((*image)["Id"].text()) == staged.id) return name;
  }
  return staged.id;
}

Result<std::optional<ComposeProject>> ContainerExecutor::compose_project() {
  if (unit_) return std::optional<ComposeProject>();
  const auto current = TRY(container());
  if (!compose_of(current)) return std::optional<ComposeProject>();
  return std::optional(TRY(open_compose_project(*engine_, node_, current)));
}

Result<Files> ContainerExecutor::pending_files(const Container& current) {
  if (unit_ || !compose_of(current)) return Files();
  // The checks read each file several times, and Compose is slow to answer.
  const auto host = plan::process_on_host_of(node_.executor);
  const HostQuery query = {"no-pending-files", current.id};
  if (find_cached_response(host, query)) return Files();
  auto files = TRY(open_compose_project(*engine_, node_, current)).find_pending_files();
  if (files.empty()) cache_response(host, query, "");
  return files;
}

// ---- activation and restart

// Sets the image in the unit or the Compose file. The audit and manual_follow_ups() report files
// that cannot be edited.
Result<void> ContainerExecutor::select_image(const Activation& activation) {
  const auto record = TRY(this->record());
  if (unit_) {
    std::vector<std::string> known_images;
    for (const auto& [version, staged] : record.releases)
      known_images.push_back(staged.image);
    return unit_->select(known_images, activation.image);
  }

  auto project = TRY(compose_project());
  if (!project) return {};
  using Direction = ComposeProject::Direction;
  const bool is_newer =
      is_older_release(record.release_of(activation.replaces), activation.version);
  auto edited =
      project->set_image(activation.image, is_newer ? Direction::newer : Direction::older);
  if (edited || is_interruption(edited.error())) return edited;
  base::log::debug(
      "{}: could not update the image in the Compose file: {}", name_, edited.error().what);
  return {};
}

Result<void> ContainerExecutor::activate(const std::string& version) {
  const auto image_id = TRY(binary_path(version)).string();
  auto record = TRY(this->record());
  TRY(restart_.wait());
  const auto current = TRY(member()).value_or(Container());
  const Activation activation{
      .version = version,
      .image = name_of(record.releases[version]),
      .image_id = image_id,
      .replaces = current.image,
      .addresses = current.running ? addresses_by_network(current) : record.addresses};
  // Record the activation last. facts() reads that record, so an interrupted activation is retried.
  TRY(select_image(activation));
  return restart_.reset(activation);
}

Result<void> ContainerExecutor::rename(const Container& container, const std::string& name) {
  if (container.name != name)
    TRY(engine_->post(container_path(container.id) + "/rename?name=" + base::url_encode(name)));
  return {};
}

// Removes leftover containers with temporary names.
Result<void> ContainerExecutor::remove_others(const std::string& kept_id) {
  const auto containers = TRY(engine_->get("/containers/json?all=1"));
  const auto is_other = [&](const std::string& name) {
    return member_name(name) == name_ && name != "/" + name_;
  };
  for (const auto& listed : containers.items()) {
    if (listed["Id"].text() != kept_id && std::ranges::any_of(listed["Names"].texts(), is_other))
      TRY(engine_->remove(container_path(listed["Id"].text()) + "?force=1"));
  }
  return {};
}

// Returns the ID of the replacement container. Recovery reuses the original, in case the clone is
// missing a setting.
Result<std::string> ContainerExecutor::prepare_copy(const Container& model,
                                                    const Activation& activation) {
  const auto name = new_container_name(name_);
  const auto source = label_of(model, kSourceLabel);
  const auto original = source.empty() ? std::nullopt : TRY(inspect_container(*engine_, source));
  if (original && original->image == activation.image_id) {
    TRY(remove_others(original->id));
    TRY(rename(*original, name));
    return original->id;
  }

  TRY(remove_others());
  const auto old_image = TRY(engine_->image(model.image));
  const auto new_image = TRY(images_.inspect(activation.image_id));
  const auto mac_addresses = TRY(fetch_mac_addresses(*engine_, node_.executor, model));
  const auto added = TRY(find_added_files(*engine_, model, node_.config));
  const auto spec = copy_container_spec(
      TRY(model_of(model)),
      old_image,
      {.image = activation.image,
       .image_id = activation.image_id,
       .defaults = new_image["Config"],
       .addresses = is_podman() ? activation.addresses : decltype(activation.addresses)(),
       .mac_addresses = mac_addresses});

  const auto created =
      TRY(engine_->post("/containers/create?name=" + base::url_encode(name), spec.body));
  TRY(put_container_files(*engine_, name, added));
  for (const auto& [network, endpoint] : spec.networks) {
    // Podman's response is not JSON.
    TRY(engine_->request(
        {.method = "POST",
         .path = "/networks/" + base::url_encode(network) + "/connect",
         .body = Json::object({{"Container", name}, {"EndpointConfig", endpoint}}).dump()}));
  }
  return created["Id"].text();
}

// Prepares as much of the restart as possible before the server stops. Returns a job for the
// remaining steps.
Result<RestartJob> ContainerExecutor::prepare(const std::optional<Container>& current,
                                              const RestartState& state) {
  if (unit_) {
    return RestartJob{.old = current,
                      .needs_root = node_.executor.sudo && !node_.executor.user_unit};
  }

  TRY(rename(*current, name_));  // in case restart.sh was killed between two renames
  const auto activation = valid_activation(current, state);
  const bool changes_image = awaits_other_image(*current, state);
  auto next = changes_image ? *activation : Activation{{}, current->image_name, current->image, {}};
  next.image = name_of({next.image_id, next.image});

  // A restart applies pending changes to the Compose files. A rollback does not, as long as the old
  // container is still in place.
  auto project = TRY(compose_project());
  if (project && (changes_image || (!activation && project->has_pending_changes()))) {
    TRY(remove_others(label_of(*current, kSourceLabel)));
    auto job = project->plan_recreation(next.image);
    if (job || is_interruption(job.error())) return job;
    if (const auto optional = project->check_start_without_compose(); !optional)
      return std::move(job).error().in(name_ + ": " + optional.error().what);
    base::log::debug("{}: not using Compose: {}", name_, job.error().what);
  }

  if (changes_image) {
    auto copy = TRY(prepare_copy(*current, next));
    return RestartJob{.old = current, .next = std::move(copy)};
  }
  auto job = project ? TRY(project->plan_start()) : RestartJob{current};
  // Compose would take a leftover copy for a replica.
  if (!job.start_command.empty()) TRY(remove_others());
  return job;
}

Error ContainerExecutor::not_running(const base::ProcessId& id) const {
  return {ErrorCode::not_found,
          fmt::format("{}: process {} is no longer running", node_.name, id.pid)};
}

Result<void> ContainerExecutor::restart(const RestartSpec& spec) {
  const auto state = TRY(restart_.state());
  const auto found = TRY(running());
  if (!found || process_of(*found) != spec.server) return not_running(spec.server);
  if (state.is_in_progress) return {};
  // A rollback has no audit, and the deployment may have changed since that of a run.
  TRY(start_refusal(TRY(audit_next_start(*found, state))));
  auto job = TRY(prepare(found, state));
  job.stop = spec;
  const bool needs_client =
      is_podman() && has_restart_policy(*found) && stop_signal_of(*found) != "SIGUSR2";
  const auto client = needs_client ? connect_idle_client(node_) : base::Descriptor();
  return restart_.launch(job);
}

Result<base::ProcessId> ContainerExecutor::start(const StartSpec&) {
  auto state = TRY(restart_.wait());
  auto current = TRY(member());
  // A container in a crash loop may happen to be running right now.
  const bool is_failing = state.failure.empty() && current && current->restarts > 0 &&
                          awaits_other_image(*current, state);
  if (!current || !current->running || is_failing) {
    const auto job = TRY(prepare(current, state));
    TRY(restart_.launch(job));
    state = TRY(restart_.wait());
    current = TRY(member());
  }
  if (state.failure.empty() && current && current->running) return process_of(*current);
  const auto cause = state.failure.empty()
                         ? "the server exited immediately" + exit_status_suffix(find_exit({}))
                         : "the new container failed to start: " + state.failure;
  return Error(
      ErrorCode::io,
      fmt::format("{}: {}{}", node_.name, cause, format_last_lines(fetch_excerpt(*this, 5))));
}

Result<void> ContainerExecutor::signal(Signal signal, const base::ProcessId& expected) {
  const auto found = TRY(running());
  if (!found || process_of(*found) != expected) return not_running(expected);
  auto sent = signal_container(*engine_, *found, signal);
  if (sent) return {};
  return TRY(runs(expected)) ? std::move(sent).error().in(node_.name) : not_running(expected);
}

// Removes leftover containers. A stopped container of the older version still has the server's
// volumes and labels, so Compose could start it (I26).
void ContainerExecutor::end_change() {
  const auto clean_up = [&]() -> Result<void> {
    const auto state = TRY(restart_.state());
    const auto found = TRY(running());
    if (state.is_in_progress || !found || awaits_other_image(*found, state)) return {};
    TRY(remove_others());
    return restart_.reset(std::nullopt);
  };
  if (const auto cleaned = clean_up(); !cleaned)
    base::log::warn("failed to remove {}.natsctl-*: {}", name_, cleaned.error().what);
}

Result<void> ContainerExecutor::forget() {
  if (TRY(running()))
    return Error(ErrorCode::refused, node_.name + ": the server is still running");
  TRY(restart_.reset(std::nullopt));
  TRY(host_->remove_file(dir_ / "container.json"));
  return host_->forget();
}

Result<bool> ContainerExecutor::runs(const base::ProcessId& id) {
  const auto found = TRY(running());
  return found && process_of(*found) == id;
}

Result<ServerExit> ContainerExecutor::find_exit(const base::ProcessId& id) {
  ContainerHistory history{.started = base::WallTime(base::nanoseconds(id.start_ticks)),
                           .container = TRY(inspect_member(*engine_, name_)),
                           .is_podman = is_podman()};
  const auto current = history.container.value_or(Container());
  if (current.running && process_of(current) == id) return ServerExit();
  // A unit removes its container, and with it the log.
  if (const auto exit = unit_ ? TRY(unit_->find_exit(id)) : std::nullopt) return *exit;
  if (id.pid == 0) {
    const auto last_start = base::parse_time(current.started_text);
    if (current.running || !last_start || *last_start <= base::WallTime()) return ServerExit();
    history.started = *last_start;
  }

  const auto uptime = TRY(call_engine_host(node_, {{"uptime", dir_.string()}, {}}));
  history.booted = read_boot_time(uptime);
  // The server's first lines may precede its start time.
  const auto since =
      std::chrono::floor<std::chrono::seconds>(history.started.time_since_epoch()).count() - 2;
  // The log driver or a socket proxy may deny either request.
  const auto get = [&](const std::string& path) {
    const auto response = engine_->request({.path = fmt::format("{}&since={}", path, since)});
    return response ? *response : std::string();
  };
  // Docker responds at the time `until`. Podman drops the remaining events at that time.
  const auto now = TRY(base::parse_int(uptime.value("now")));
  const auto end = is_podman() ? "stream=false" : fmt::format("until={}", now + 1);
  const auto filters = Json::object({{"container", Json(std::vector{name_})}}).dump();
  history.events = get(fmt::format("/events?{}&filters={}", end, base::url_encode(filters)));
  history.log = text_of_logs(get(fmt::format(
      "{}/logs?stdout=1&stderr=1&timestamps=1&tail={}", container_path(name_), kExitLogLines)));
  return classify_exit(read_container_exit(history));
}

Result<ServerContext> ContainerExecutor::context() {
  const auto current = TRY(model_of(TRY(container())));
  ServerContext context;
  context.arguments = current.command;
  context.environment = environment_of(current);
  context.directory = working_directory_of(current);
  return context;
}

Result<findings::Findings> ContainerExecutor::audit_release(const plan::Release& release) {
  const auto response = images_.inspect(release.image);
  if (!response && response.error().code != ErrorCode::not_found) return response.error();
  const auto current = TRY(container());
  auto found = response ? TRY(images_.audit(*response, release, TRY(model_of(current))))
                        : findings::Findings{findings::kNotChecked.at(
                              node_.name, release.image + " has not been pulled yet.")};
  if (!response || image_id((*response)["Id"].text()) != current.image) {
    const auto facts = TRY(fetch_start_facts(*engine_, node_, current));
    findings::append(found, audit_start(facts, node_, release.image));
  }
  if (auto project = TRY(compose_project()))
    findings::append(found, project->audit_image(release.image));
  return found;
}

std::vector<std::string> ContainerExecutor::describe_change(const plan::Release& release) {
  if (release.image.empty()) return {};
  if (unit_) return {"a systemd drop-in switches each unit to the image " + release.image};
  if (auto project = compose_project(); project && *project)
    return {(*project)->describe_edit(release.image)};
  return {"each container is recreated with the image " + release.image};
}

// Falls back to the CLI if the registry denies the pull: the engine has no registry credentials,
// but the CLI can use the user's.
Result<void> ContainerExecutor::fetch(const plan::Release& release) {
  auto fetched = images_.fetch(release);
  if (fetched || !release.image_archive.empty()) return fetched;
  const auto mentions = [&](const char* word) {
    return base::lower(fetched.error().what).contains(word);
  };
  if (!mentions("auth") && !mentions("denied")) return fetched;
  const auto pulled = call_engine_host(
      node_,
      {engine_operation(node_.executor, {"pull", "--", release.image}),
       {.argv = {}, .timeout = kImagePullTimeout, .progress = "pulling " + release.image}});
  return pulled ? Result<void>() : fetched;
}

Result<void> ContainerExecutor::stage(const plan::Release& release) {
  if (release.image.empty()) {
    return Error(ErrorCode::invalid,
                 "release.image is required for servers that run in containers");
  }

  auto response = images_.inspect(release.image);
  if (!response && response.error().code == ErrorCode::not_found) {
    TRY(fetch(release));
    response = images_.inspect(release.image);
  }
  if (!response) return Error(response.error()).in(release.image);

  const ContainerRecord::Staged staged{image_id((*response)["Id"].text()), release.image};
  auto record = TRY(this->record());
  const auto existing = record.releases.find(release.version);
  const bool same = existing != record.releases.end() && existing->second.id == staged.id;
  if (same && is_expected_image(*response, release) && existing->second == staged) return {};

  const auto current = TRY(container());
  if (!same && record.release_of(current.image) == release.version) {
    return Error(
        ErrorCode::refused,
        fmt::format("release {} is already active with image ID {}, but {} has image ID {}",
                    release.version,
                    short_id(existing->second.id),
                    release.image,
                    short_id(staged.id)));
  }
  const auto found = TRY(images_.audit(*response, release, TRY(model_of(current))));
  if (!found.empty()) return Error(ErrorCode::refused, findings::to_line(found.front()));

  record.releases[release.version] = staged;
  return write_record(record);
}

Result<plan::fs::path> ContainerExecutor::binary_path(const std::string& version) {
  const auto record = TRY(this->record());
  const auto staged = record.releases.find(version);
  if (staged == record.releases.end() || !images_.inspect(staged->second.id)) {
    return Error(ErrorCode::not_found,
                 fmt::format("{}: release {} is not staged", dir_.string(), version));
  }
  return plan::fs::path(staged->second.id);
}

// An image that no registry has seen has only its ID.
std::string ContainerExecutor::digest(const std::string& version) {
  const auto id = binary_path(version);
  if (!id) return {};
  const auto image = images_.inspect(id->string());
  const auto names = image ? (*image)["RepoDigests"].texts() : std::vector<std::string>();
  return names.empty() ? id->string() : plan::split_image(names.front()).digest;
}

Result<base::CommandResult> ContainerExecutor::run(const base::Command& command) {
  if (command.argv.empty() || !command.argv.front().starts_with("sha256:"))
    return host_->run(command);
  return run_with_files(command, {});
}

Result<Identities> ContainerExecutor::identify(const base::ProcessId& running, const Store& store) {
  const auto engine = node_.executor.host + ":" + node_.executor.socket.string();
  auto all = identify_in_container(TRY(container()).response["Mounts"], engine, store.directory);
  if (all.empty() || !store.is_in_use) return all;
  // Only a user who may look into the container can recognize a network file system.
  if (const auto on_host = host_->identify(running, store))
    all.insert(all.end(), on_host->begin(), on_host->end());
  return all;
}

std::vector<std::string> ContainerExecutor::manual_follow_ups() {
  const auto record = this->record();
  const auto current = container();
  if (!record || !current) return {};
  if (unit_) {
    const auto step = unit_->manual_follow_ups(current->image_name);
    return step.empty() ? std::vector<std::string>() : std::vector{node_.name + ": " + step};
  }
  std::vector<std::string> newer_images;
  for (const auto& [version, staged] : record->releases) {
    if (is_older_release(record->release_of(current->image), version))
      newer_images.push_back(staged.image);
  }
  auto project = compose_project();
  if (!project || !*project) return {};
  return (*project)->manual_follow_ups(newer_images);
}

// ---- files

Result<ContainerFiles> ContainerExecutor::files() {
  return ContainerFiles(*engine_, *host_, TRY(container()));
}

bool ContainerExecutor::is_host_file(const plan::fs::path& file) const {
  return base::is_below(file, dir_);
}

Result<std::string> ContainerExecutor::read_file(const plan::fs::path& file) {
  if (is_host_file(file)) return host_->read_file(file);
  const auto current = TRY(container());
  // The checks are about the next start. Asking Compose is slow, so this first rules out the rest.
  if (compose_of(current) && !is_mounted(current, file) &&
      (!has_ever_started(current) || TRY(fetch_changed_paths(*engine_, current)).contains(file))) {
    if (auto pending = TRY(pending_files(current)); pending.contains(file)) return pending[file];
  }
  return ContainerFiles(*engine_, *host_, current).read(file);
}

Result<bool> ContainerExecutor::sync_files(const std::vector<std::string>& files) {
  const auto current = TRY(container());
  const auto is_in_mount = [&](const std::string& file) { return is_mounted(current, file); };
  if (std::ranges::all_of(files, is_in_mount)) return true;
  for (const auto& [file, text] : TRY(pending_files(current))) {
    if (std::ranges::contains(files, file.string())) return inline_file_error(node_, file);
  }
  return true;
}

plan::fs::path ContainerExecutor::path_on_host(const plan::fs::path& file) {
  const auto in_container = files();
  if (!in_container) return file;
  const auto mounted = in_container->on_host({{file, ""}}, node_, "");
  return mounted ? mounted->front().path : file;
}

Result<base::WallTime> ContainerExecutor::change_time(const plan::fs::path& file) {
  if (is_host_file(file)) return host_->change_time(file);
  const auto current = TRY(container());
  const auto time = TRY(ContainerFiles(*engine_, *host_, current).change_time(file));
  if (is_mounted(current, file) || !TRY(pending_files(current)).contains(file)) return time;
  return Error(ErrorCode::io, file.string() + ": its content has changed in the Compose file");
}

Result<void> ContainerExecutor::write_file(const plan::fs::path& file,
                                           const std::string& text,
                                           bool secret) {
  if (is_host_file(file)) return host_->write_file(file, text, secret);
  return read_only_file_error(file);
}

Result<void> ContainerExecutor::remove_file(const plan::fs::path& file) {
  if (is_host_file(file)) return host_->remove_file(file);
  return read_only_file_error(file);
}

Result<base::CommandResult> ContainerExecutor::run_with_files(const base::Command& command,
                                                              const Files& files) {
  const auto current = TRY(container());
  const auto details = TRY(fetch_podman_details(*engine_, node_.executor, current));
  auto added = TRY(find_added_files(*engine_, current, node_.config));
  for (const auto& file : details.secret_files) {
    auto secret = fetch_container_file(*engine_, current, file);
    if (secret) added.push_back(*std::move(secret));  // a stopped container may not show it
  }
  auto next = added.empty() && has_ever_started(current) ? Files() : TRY(pending_files(current));
  std::erase_if(next, [&](const auto& entry) { return is_mounted(current, entry.first); });
  next.insert(files.begin(), files.end());
  std::erase_if(added, [&](const base::TarFile& file) { return next.contains(file.name); });
  for (const auto& [file, text] : next)
    added.push_back({file.string(), text});
  return images_.run(command, TRY(with_podman_details(*engine_, current, details)), added);
}

Result<void> ContainerExecutor::change_files(FileOperation operation, const FileChange& change) {
  const auto current = TRY(container());
  for (const auto& [file, text] : change.files) {
    auto project = is_mounted(current, file) ? std::nullopt : TRY(compose_project());
    if (project && project->supplies(file)) return inline_file_error(node_, file);
  }
  ContainerFiles mounts(*engine_, *host_, current);
  const auto on_host = TRY(mounts.on_host(change.files, node_, change.id));
  auto named = change;
  named.destinations = mounts.named_on_host(change, node_.config, TRY(context()).variables());
  TRY(call_engine_host(node_,
                       make_change_files_call(operation, named, on_host, node_, current.pid)));
  return {};
}

Result<void> ContainerExecutor::reload_when_routes_close(const base::ProcessId&,
                                                         const std::set<int>& ports) {
  const auto current = TRY(container());
  auto words = TRY(signal_arguments(*engine_, current, current.id, Signal::reload));
  const auto reload = engine_operation(node_.executor, std::move(words));
  TRY(call_engine_host(node_, make_route_watch_call(node_, current.pid, ports, reload)));
  return {};
}

std::string ContainerExecutor::read_output(int lines) {
  if (unit_) return unit_->last_output(lines);
  const auto raw = engine_->request(
      {.path = fmt::format(
           "/containers/{}/logs?stdout=1&stderr=1&tail={}", base::url_encode(name_), lines)});
  return raw ? std::string(base::trim(text_of_logs(*raw))) : std::string();
}

}  // namespace platform
