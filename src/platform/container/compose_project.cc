// SPDX-License-Identifier: Apache-2.0
#include "platform/container/compose_project.h"

#include "base/files.h"
#include "base/first_few.h"
#include "base/text.h"
#include "platform/container/compose_start.h"
#include "platform/container/container_files.h"
#include "platform/container/container_names.h"
#include "platform/container/container_start.h"

#include <algorithm>
#include <map>
#include <regex>
#include <utility>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr const char* kConfigHashLabel = "com.docker.compose.config-hash";
constexpr std::size_t kMaxServiceNames = 4;

const findings::Kind kComposeUnavailable(
    {.id = "compose-unavailable",
     .severity = findings::Severity::risk,
     .why = "natsctl will bypass Compose, so the next `compose up` will recreate all the "
            "containers at once.",
     .explanation =
         "natsctl uses Compose to recreate one service at a time, so that a later `docker compose "
         "up` changes nothing. This requires Compose 2.19 or later on the host with the project's "
         "files, read access to those files, and one container per service. The project must have "
         "been started by Compose 2 or later, and its networks and volumes must match the "
         "files. The server must not depend on files that were copied into the container by "
         "hand.\n\nOtherwise, natsctl replaces each container with a copy that has these files and "
         "the new image, and still updates the image in the files if it can. Compose treats these "
         "copies "
         "as outdated. The run summary lists the commands to recreate them one at a time."});

const findings::Kind kComposePending(
    {.id = "compose-pending",
     .severity = findings::Severity::risk,
     .why = "Untested Compose settings will be applied, and a rollback won't undo them.",
     .explanation = "Compose creates the new container from the current project files. Since the "
                    "container was created, the files were edited, a variable changed, or the "
                    "container was modified manually. natsctl's other checks cover only the "
                    "running container. Run `docker compose config SERVICE` to see the new "
                    "container's settings.\n\nIf the change is intended, accept the risk. `natsctl "
                    "restart` applies it to one server at a time without changing the version."});

const findings::Kind kComposeImage(
    {.id = "compose-image",
     .severity = findings::Severity::risk,
     .why = "Until you edit the file, `docker compose up` will revert to the old version.",
     .explanation =
         "natsctl edits only the value that sets a service's image, which can be in a Compose file "
         "or an env file. This requires write access to the file, or --sudo. natsctl does not "
         "change a variable that also sets the image of another application.\n\nThe upgrade works "
         "without this edit. In that case, the run summary shows the edit for you to make."});

bool is_of_service(const Json& listed, const ComposeService& service) {
  const auto& labels = listed["Labels"];
  return labels["com.docker.compose.project"].text() == service.project &&
         labels["com.docker.compose.service"].text() == service.service &&
         labels["com.docker.compose.oneoff"].text() != "True";
}

// Returns the number of replicas. A copy made by natsctl has the same container number as its
// original, so it is not counted twice.
std::size_t count_replicas(const Json& containers, const ComposeService& service) {
  std::vector<std::string> numbers;
  for (const auto& listed : containers.items()) {
    const auto number = listed["Labels"]["com.docker.compose.container-number"].text();
    if (is_of_service(listed, service) && !std::ranges::contains(numbers, number))
      numbers.push_back(number);
  }
  return numbers.size();
}

// Returns the container images of the other services that share this image source.
std::vector<std::string> images_of_others(const ImageSource& source,
                                          const Json& containers,
                                          const ComposeService& own) {
  std::vector<std::string> images;
  for (const auto& [name, image] : source.services) {
    for (const auto& listed : containers.items()) {
      if (name != own.service && is_of_service(listed, {own.project, name}))
        images.push_back(listed["Image"].text());
    }
  }
  return images;
}

std::size_t count_image(const std::vector<std::string>& images, const std::string& image) {
  return static_cast<std::size_t>(
      std::ranges::count_if(images, [&](const auto& one) { return is_same_image(one, image); }));
}

bool is_from_compose_v2(const Container& container) {
  return container.labels.contains(kConfigHashLabel) &&
         !label_of(container, "com.docker.compose.version").starts_with("1.") &&
         !is_from_podman_compose(container);
}

}  // namespace

ComposeProject::ComposeProject(const plan::Node& node,
                               Container container,
                               Json containers,
                               ContainerContents contents)
    : node_(node),
      container_(std::move(container)),
      service_(compose_of(container_).value_or(ComposeService())),
      containers_(std::move(containers)),
      contents_(std::move(contents)),
      host_(node.executor, service_) {}

Result<ComposeProject> open_compose_project(Engine& engine,
                                            const plan::Node& node,
                                            const Container& container) {
  const auto read = [&engine, container](const plan::fs::path& file) -> Result<std::string> {
    return TRY(read_container_file(engine, container, file)).text;
  };
  const auto find_added = [&engine, container, config = node.config] {
    return find_added_files(engine, container, config);
  };
  return ComposeProject(
      node, container, TRY(engine.get("/containers/json?all=1")), {read, find_added});
}

// ---- Compose files

Result<ImageSource> ComposeProject::image_source() {
  if (service_.files.empty()) return Error(ErrorCode::not_found, "the file's path is unknown");
  // Cache lookups, because the search visits every service and many share variables and files.
  std::map<std::string, std::optional<std::string>> variables;
  std::map<plan::fs::path, Result<std::string>> files;
  const auto read = [&](const plan::fs::path& file) {
    if (!files.contains(file)) files.emplace(file, host_.read(file));
    return files.at(file);
  };
  const auto variable = [&](const std::string& name) {
    if (!variables.contains(name)) variables.emplace(name, host_.variable(name));
    return variables.at(name);
  };
  auto source = TRY(find_image_source(service_, {read, variable}));
  // audit() reports a project that Compose cannot read.
  if (const auto actual = configured_image(); actual && !is_same_image(*actual, source.image())) {
    return Error(
        ErrorCode::refused,
        fmt::format(
            "Compose uses {}, but natsctl only finds {} in its files", *actual, source.image()));
  }
  return source;
}

Result<ComposeProject::Edit> ComposeProject::plan_edit(const std::string& image) {
  const auto source = TRY(image_source());
  if (is_same_image(source.image(), image)) return Edit{source, source.value};
  const auto value = TRY(value_for_image(source, image));
  if (host_.may_write(source.file)) return Edit{source, value};
  return Error(ErrorCode::refused, source.file.string() + " is not writable");
}

std::string ComposeProject::short_name(const plan::fs::path& file) const {
  return (base::is_below(file, service_.directory) ? file.lexically_relative(service_.directory)
                                                   : file)
      .string();
}

findings::Findings ComposeProject::audit_image(const std::string& image) {
  if (is_same_image(image, container_.image_name)) return {};
  findings::Findings found;
  // audit() reports the other causes, which also affect a restart.
  const auto usable = is_from_podman_compose(container_) ? check_recreation() : check_added_files();
  if (!usable) found.push_back(unavailable_finding(usable.error()));

  const auto edit = plan_edit(image);
  // audit() reports files that cannot be read.
  if (edit || (!service_.files.empty() && !host_.read(service_.files.front()))) return found;
  found.push_back(kComposeImage.at(
      node_.name,
      fmt::format("natsctl cannot change the image in the Compose file: {}.", edit.error().what),
      "Fix the problem, or edit the file yourself as shown in the run summary."));
  return found;
}

std::string ComposeProject::describe_edit(const std::string& image) {
  const auto edit = plan_edit(image);
  if (!edit) return fmt::format("afterwards, set the image to {} in the Compose file", image);
  const auto& source = edit->source;
  if (edit->value == source.value) return "the Compose file already specifies the image " + image;
  std::vector<std::string> services;
  for (const auto& [service, own_image] : source.services)
    services.push_back(service);
  return fmt::format(
      "{}: {} {} → {}{}",
      short_name(source.file),
      source.key,
      source.value,
      edit->value,
      services.size() > 1 ? " (for " + base::first_few(services, kMaxServiceNames) + ")" : "");
}

Result<void> ComposeProject::set_image(const std::string& image, Direction direction) {
  const auto edit = TRY(plan_edit(image));
  const auto& source = edit.source;
  if (edit.value == source.value) return {};
  const auto others = images_of_others(source, containers_, service_);
  if (direction == Direction::older && count_image(others, source.image()) > 0) return {};
  const auto text = TRY(host_.read(source.file));
  if (text.size() < source.offset ||
      text.compare(source.offset, source.value.size(), source.value) != 0)
    return Error(ErrorCode::refused, source.file.string() + " was modified concurrently");

  const bool can_confirm = static_cast<bool>(configured_image());
  config_.reset();
  TRY(host_.write(source.file, with_value(text, source, edit.value)));
  if (!can_confirm) return {};
  const auto actual = configured_image();
  if (actual && is_same_image(*actual, image)) return {};
  config_.reset();
  TRY(host_.write(source.file, text));
  if (!actual) return actual.error();
  return Error(ErrorCode::refused,
               fmt::format("Compose ignores {} in {}", source.key, source.file.string()));
}

// ---- Compose

Result<Json> ComposeProject::config() {
  if (!config_) {
    const auto result = TRY(host_.compose({"config", "--format", "json", service_.service}));
    config_ = TRY(Json::parse(result.output));
    static const std::regex warning(R"(The \W*(\w+)\W* variable is not set)");
    if (std::smatch match; std::regex_search(result.errors, match, warning))
      unset_variable_ = match[1];
  }
  return *config_;
}

Result<std::string> ComposeProject::configured_image() {
  return TRY(config())["services"][service_.service]["image"].text();
}

// Compose records in a container which files it was given, so the image is overridden only if
// needed.
Result<std::string> ComposeProject::override_for(const std::string& image) {
  const auto configured = TRY(configured_image());
  return is_same_image(configured, image) ? "" : Json::object({{"image", image}}).dump();
}

// Returns whether the service has the hash that Compose recorded in the container. Most releases of
// Compose ignore env_file in `config --hash`, so this passes the variables instead.
// Source: docker/compose, runHash in cmd/compose/config.go.
Result<bool> ComposeProject::has_same_hash() {
  const auto service = TRY(config())["services"][service_.service];
  const auto& image = container_.image_name;
  const auto overrides = fmt::format(
      "{{ image: {}, env_file: !reset [], environment: {} }}",
      (is_same_image(service["image"].text(), image) ? service["image"] : Json(image)).dump(),
      Json(service["environment"].fields()).dump());
  const auto hash =
      TRY(host_.compose({"--profile", "*", "config", "--hash", service_.service}, overrides));
  return hash.output.contains(label_of(container_, kConfigHashLabel));
}

std::vector<std::string> ComposeProject::up_arguments(Dependencies dependencies) const {
  std::vector<std::string> arguments = {"up", "--no-start", "--no-build", "--pull", "never"};
  if (dependencies == Dependencies::omitted) arguments.emplace_back("--no-deps");
  arguments.push_back(service_.service);
  return arguments;
}

Result<ComposeEffect> ComposeProject::dry_run(const std::string& image, Dependencies dependencies) {
  auto arguments = up_arguments(dependencies);
  arguments.insert(arguments.begin(), "--dry-run");
  const auto overrides = TRY(override_for(image));
  const auto result = TRY(host_.compose(arguments, overrides));
  return read_dry_run(result.output + result.errors, container_.name);
}

// ---- what Compose adds at a start

// Compose prints no variable of a secret, but resolves it in a label, from the same sources.
Result<Files> ComposeProject::inline_contents() {
  const auto files = inline_files_of(TRY(config()), service_.service);
  const std::string unset = "natsctl-unset";
  auto labels = Json::object();
  for (const auto& file : files) {
    if (!file.variable.empty())
      labels.set("natsctl." + file.variable, fmt::format("${{{}-{}}}", file.variable, unset));
  }
  if (!labels.fields().empty()) {
    const auto resolved = TRY(host_.compose({"config", "--format", "json", service_.service},
                                            Json::object({{"labels", labels}}).dump()));
    labels = TRY(Json::parse(resolved.output))["services"][service_.service]["labels"];
  }

  Files contents;
  for (const auto& [path, content, variable] : files) {
    const auto text =
        variable.empty() ? content : without_compose_escapes(labels["natsctl." + variable].text());
    if (!variable.empty() && text == unset) {
      return Error(ErrorCode::refused,
                   fmt::format("the variable {} for {} is not set", variable, path.string()));
    }
    contents[path] = text;
  }
  return contents;
}

Result<Files> ComposeProject::differing_files() {
  if (differing_files_) return *differing_files_;
  Files differing;
  for (const auto& [path, text] : TRY(inline_contents())) {
    const auto present = contents_.read(path);
    if (!present && present.error().code != ErrorCode::not_found) return present.error();
    if (present ? *present == text : text.empty()) continue;  // Compose creates no empty file
    if (text.empty()) return Error(ErrorCode::refused, path.string() + " would be empty");
    // A password that is replaced with an empty string turns authentication off.
    if (!unset_variable_.empty()) {
      return Error(
          ErrorCode::refused,
          fmt::format(
              "{} would change, and the variable {} is not set", path.string(), unset_variable_));
    }
    differing[path] = text;
  }
  return differing_files_.emplace(std::move(differing));
}

Result<void> ComposeProject::check_inline_files() {
  TRY(differing_files());
  return {};
}

Files ComposeProject::find_pending_files() {
  if (!is_from_compose_v2(container_)) return {};
  const auto differing = differing_files();
  if (!differing || differing->empty() || !check_recreation() || !check_added_files()) return {};
  return *differing;
}

bool ComposeProject::supplies(const plan::fs::path& file) {
  const auto known = config();
  return known &&
         std::ranges::contains(inline_files_of(*known, service_.service), file, &InlineFile::path);
}

bool ComposeProject::files_mention(const std::vector<std::string>& keys) {
  return std::ranges::any_of(service_.files, [&](const plan::fs::path& file) {
    const auto text = host_.read(file);
    return text && std::ranges::any_of(keys, [&](const auto& key) { return text->contains(key); });
  });
}

bool ComposeProject::has_hooks() {
  if (!is_from_compose_v2(container_)) return false;
  const auto known = config();
  return known ? has_start_hooks(*known, service_.service)
               : files_mention({"pre_start:", "post_start:"});
}

bool ComposeProject::has_inline_files() {
  const auto known = config();
  return known ? !inline_files_of(*known, service_.service).empty()
               : files_mention({"configs:", "secrets:"});
}

Result<void> ComposeProject::check_added_files() {
  const auto added = TRY(contents_.find_added());
  const auto known = added.empty() ? Json() : config();
  if (!known) return {};  // check_recreation() reports it
  const auto mounts = mount_targets_of(*known, service_.service);
  std::vector<std::string> lost;
  for (const auto& file : added) {
    const auto has_file = [&](const auto& mount) { return base::is_below(file.name, mount); };
    if (!supplies(file.name) && std::ranges::none_of(mounts, has_file) &&
        !is_generated_at_start(container_, file))
      lost.push_back(file.name);
  }
  if (lost.empty()) return {};
  return Error(ErrorCode::refused,
               "a new one would lack what was copied into this one or edited there: " +
                   base::first_few(lost, kMaxServiceNames));
}

Result<void> ComposeProject::check_start_without_compose() {
  if (has_hooks()) return Error(ErrorCode::refused, "only Compose can run the service's hooks");
  if (has_ever_started(container_) || container_.labels.contains(kSourceLabel) ||
      !is_from_compose_v2(container_) || !has_inline_files())
    return {};
  return Error(ErrorCode::refused, "only Compose can copy the configs and secrets into it");
}

// ---- recreation

// Fails unless Compose can recreate the container without side effects.
Result<void> ComposeProject::check_recreation() {
  const auto refuse = [](std::string why) { return Error(ErrorCode::refused, std::move(why)); };
  if (service_.files.empty()) return refuse("its labels do not reference a Compose file");
  if (is_from_podman_compose(container_))
    return refuse("it was created by podman-compose, which natsctl does not run");
  TRY(host_.read(service_.files.front()));
  if (!is_from_compose_v2(container_)) return refuse("it was not created by Compose 2 or later");
  if (count_replicas(containers_, service_) > 1) return refuse("its service has several replicas");
  TRY(check_inline_files());
  const auto effect = TRY(dry_run(container_.image_name, Dependencies::omitted));
  if (effect.others.empty()) return {};
  return refuse("it would also change " + base::first_few(effect.others, 1));
}

// Reports pending changes only if neither dry run nor the hash check rules them out, because each
// has false positives. A dry run also recreates a container whose tag has moved to a different
// image. Before Compose 2.29.3, the hash of a service depends on --no-deps.
// Source: docker/compose, pkg/compose/hash.go.
bool ComposeProject::has_changed_settings() {
  const auto& image = container_.image_name;
  for (const auto dependencies : {Dependencies::omitted, Dependencies::included}) {
    if (const auto effect = dry_run(image, dependencies); effect && !effect->recreates)
      return false;
  }
  const auto is_same = has_same_hash();
  return !is_same || !*is_same;
}

// The hash of a service does not cover the content of its configs and secrets.
bool ComposeProject::has_pending_changes() {
  if (is_from_podman_compose(container_)) return false;
  const auto differing = differing_files();
  return (differing && !differing->empty()) || has_changed_settings();
}

findings::Finding ComposeProject::unavailable_finding(const Error& cause) {
  const auto what = fmt::format("Compose cannot recreate the container: {}.", cause.what);
  const auto* remedy =
      is_from_podman_compose(container_) ? "Accept this to have natsctl copy the container instead."
      : check_recreation() ? "Copy these files to the host, and mount them in the Compose file."
                           : "Fix the problem on the host that has the project's files.";
  const auto needed = check_start_without_compose();
  if (needed) return kComposeUnavailable.at(node_.name, what, remedy);
  return kStartUnknown.at(node_.name, fmt::format("{} But {}.", what, needed.error().what), remedy);
}

findings::Findings ComposeProject::audit() {
  if (is_from_podman_compose(container_)) return {};  // a restart keeps the container
  if (const auto usable = check_recreation(); !usable) return {unavailable_finding(usable.error())};

  auto keys = manual_settings(*config_, container_);
  if (has_pending_changes()) {
    if (const auto kept = check_added_files(); !kept) return {unavailable_finding(kept.error())};
    const auto changed = changed_settings(*config_, container_);
    keys.insert(keys.end(), changed.begin(), changed.end());
    for (const auto& [file, text] : *differing_files_)
      keys.push_back("the content of " + file.string());
    if (keys.empty()) keys.emplace_back("see `docker compose config`");
  }

  if (keys.empty()) return {};
  return {
      kComposePending.at(node_.name,
                         fmt::format("The container's settings do not match the Compose file ({}).",
                                     base::join(keys, ", ")),
                         "Unless the change is intended, update the file to match the container.")};
}

// `compose start` would also start the dependencies, and wait for them.
Result<RestartJob> ComposeProject::compose_job(const std::string& image,
                                               const std::vector<std::string>& recreation) {
  const auto overrides = TRY(override_for(image));
  RestartJob job{.old = container_};
  if (!recreation.empty()) job.command = host_.compose_command(recreation, overrides);
  if (has_hooks() || has_inline_files()) {
    job.start_command = host_.compose_command({"up",
                                               "-d",
                                               "--no-recreate",
                                               "--no-build",
                                               "--pull",
                                               "never",
                                               "--no-deps",
                                               service_.service},
                                              overrides);
  }
  job.needs_this_machine = node_.executor.is_remote() && !host_.is_remote();
  job.needs_root = host_.compose_needs_root();
  return job;
}

Result<RestartJob> ComposeProject::plan_start() {
  const auto needed = check_start_without_compose();
  if (needed) return RestartJob{.old = container_};
  if (auto usable = check_recreation(); !usable)
    return std::move(usable).error().in(container_.name + ": " + needed.error().what);
  return compose_job(container_.image_name, {});
}

Result<RestartJob> ComposeProject::plan_recreation(const std::string& image) {
  TRY(check_recreation());
  TRY(check_added_files());
  // Avoid --no-deps if possible. With it, Compose does not record the container's dependencies, and
  // versions before 2.29.3 recreate the container at the next `up`.
  const auto effect = dry_run(image, Dependencies::included);
  const bool is_alone = effect && effect->recreates && effect->others.empty();
  return compose_job(image,
                     up_arguments(is_alone ? Dependencies::included : Dependencies::omitted));
}

// ---- manual steps for the operator

std::string ComposeProject::edit_by_hand(const std::string& image) {
  const auto source = image_source();
  const auto value = source ? value_for_image(*source, image) : source.error();
  const auto text = value ? host_.read(source->file) : value.error();
  if (text) {
    const auto prefix = host_.writer_prefix(source->file).value_or("sudo ");
    return "run: " + host_.command_line(prefix + edit_command(*text, *source, *value));
  }
  const auto where = source && source->file.empty() ? "the variable " + source->key
                     : service_.files.empty()       ? std::string("the Compose file")
                                                    : service_.files.back().string();
  return fmt::format("set the image to {} for service {} in {}.", image, service_.service, where);
}

std::vector<std::string> ComposeProject::manual_follow_ups(
    const std::vector<std::string>& newer_images) {
  const auto& image = container_.image_name;
  const auto source = image_source();
  const auto known = configured_image();
  const auto selected = known ? *known : source ? source->image() : std::string();
  const bool is_selected = is_same_image(selected, image);
  const auto others =
      source ? images_of_others(*source, containers_, service_) : std::vector<std::string>();
  if (is_selected ? count_image(others, image) < others.size()
                  : count_image(newer_images, selected) > 0) {
    return {fmt::format(
        "The Compose file specifies {}, but some servers do not run that image yet. Upgrade them "
        "before the next `docker compose up`, which would restart them without draining.",
        selected)};
  }

  std::vector<std::string> sentences;
  const bool is_copy = container_.labels.contains(kSourceLabel);
  if (!is_selected && (is_copy || known || source))
    sentences.push_back("Before the next `docker compose up`, " + edit_by_hand(image));

  // A container that Compose has created as a replacement has this label.
  const auto effect = !is_copy && container_.labels.contains("com.docker.compose.replace")
                          ? dry_run(image, Dependencies::included)
                          : ComposeEffect();
  if (!is_copy && !(effect && effect->recreates)) return sentences;
  if (const auto kept = check_added_files(); !kept) {
    sentences.push_back(fmt::format(
        "The next `docker compose up` would recreate the container, and {}. Mount these files in "
        "the Compose file, and run `natsctl restart`.",
        kept.error().what));
    return sentences;
  }
  sentences.push_back(
      "The next `docker compose up` would recreate the containers. Recreate them yourself first, "
      "one server at a time: " +
      host_.compose_line({"up", "-d", "--no-deps", service_.service}));
  return sentences;
}

}  // namespace platform
