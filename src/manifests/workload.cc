// SPDX-License-Identifier: Apache-2.0
#include "manifests/workload.h"

#include "base/digest.h"
#include "base/first_few.h"
#include "base/redact.h"
#include "manifests/template_changes.h"
#include "platform/kubernetes/controller_status.h"

#include <algorithm>

#include <fmt/format.h>

namespace manifests {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;

base::Result<Source> fetch_source(const platform::ConfigSource& name,
                                  const platform::GetSource& get) {
  auto object = get(name);
  if (object) return Source{Source::State::stored, *std::move(object)};
  if (object.error().code == ErrorCode::refused) return Source{Source::State::unread};
  if (object.error().code == ErrorCode::not_found) return Source{Source::State::missing};
  return std::move(object).error().in(name_of(name));
}

base::Result<Json> select_stateful_set(const Rendered& rendered, const Workload& current) {
  if (const auto* same = rendered.find("StatefulSet", current.set.name, current.name_space()))
    return *same;
  const auto sets = rendered.servers();
  if (sets.size() == 1) return sets.front().object;
  std::vector<std::string> names;
  for (const auto& set : sets)
    names.push_back(set.name);
  return Error(ErrorCode::invalid,
               fmt::format("the manifests have no StatefulSet {}{}; render all of the release that "
                           "it belongs to",
                           current.set.name,
                           names.empty() ? "" : ", only " + base::first_few(names, 3)));
}

// The audit of the preStop hook needs to recognize lame duck mode.
Json digest_texts(const Json& value) {
  constexpr std::size_t kDigits = 4;
  if (value.is_text()) {
    const auto pid_file = platform::prestop_pid_file(
        Json::object({{"lifecycle", Json::object({{"preStop", value}})}}));
    const bool drains = value.text().contains("ldm") || value.text().contains("USR2");
    return fmt::format("digest {}{}",
                       base::sha256(value.text()).substr(0, kDigits),
                       drains ? " ldm=" + pid_file : "");
  }
  auto copy = value.is_array() ? Json::array() : value;
  for (const auto& item : value.items())
    copy.push(digest_texts(item));
  for (const auto& [key, field] : value.fields())
    copy.set(key, digest_texts(field));
  return copy;
}

Json hide_free_text(const Json& value) {
  auto copy = value.is_array() ? Json::array() : value;
  for (const auto& item : value.items())
    copy.push(hide_free_text(item));
  for (const auto& [key, field] : value.fields()) {
    if (key == "value" && base::names_secret(value["name"].text())) {
      copy.set(key, "secret");
    } else {
      copy.set(key, is_free_text(key) ? digest_texts(field) : hide_free_text(field));
    }
  }
  return copy;
}

}  // namespace

std::string name_of(const platform::ConfigSource& source) {
  return (source.kind == "secret" ? "Secret " : "ConfigMap ") + source.name;
}

const Source& Workload::source(const platform::ConfigSource& name) const {
  static const Source kUnread;
  const auto found = sources.find(name_of(name));
  return found == sources.end() ? kUnread : found->second;
}

base::Result<Workload> read_workload(const Json& stateful_set,
                                     const std::string& container,
                                     const platform::GetSource& get) {
  Workload workload{.set = platform::read_stateful_set(stateful_set, container),
                    .container = container};
  for (const auto& reference : platform::find_source_references(workload.pod_spec())) {
    if (const auto name = name_of(reference.source); !workload.sources.contains(name))
      workload.sources[name] = TRY(fetch_source(reference.source, get));
  }
  return workload;
}

base::Result<Workload> apply(const Rendered& rendered,
                             const Workload& current,
                             const platform::GetSource& get) {
  auto object = TRY(select_stateful_set(rendered, current));
  auto meta = object["metadata"];
  meta.set("namespace", meta["namespace"].text(current.name_space()));
  object.set("metadata", meta);
  // Manifests leave the count out if something else scales the StatefulSet.
  if (auto spec = object["spec"]; spec.is_object() && spec["replicas"].is_null()) {
    spec.set("replicas", current.set.replicas);
    object.set("spec", std::move(spec));
  }

  const auto& pods = object["spec"]["template"]["spec"];
  const auto container = platform::container_in(pods, current.container).is_null()
                             ? platform::server_container(pods)
                             : current.container;
  if (container.empty())
    return Error(ErrorCode::invalid,
                 fmt::format("StatefulSet {} has no container {} in the manifests; pass complete "
                             "objects, not patches",
                             meta["name"].text(),
                             current.container));

  const auto name_space = meta["namespace"].text();
  std::vector<std::string> own;
  const auto get_next = [&](const platform::ConfigSource& source) -> base::Result<Json> {
    if (const auto* found = rendered.find(source.kind, source.name, name_space)) {
      own.push_back(name_of(source));
      return *found;
    }
    auto stored = get(source);
    if (!stored && source.kind == "secret" && rendered.generates_secret(source.name))
      return Error(ErrorCode::refused, "it is yet to be generated");
    return stored;
  };
  auto next = TRY(read_workload(object, container, get_next));
  for (const auto& name : own)
    next.sources.at(name).state = Source::State::rendered;
  next.outlines = current.outlines;
  return next;
}

Json without_secrets(const Json& stateful_set) {
  const auto& meta = stateful_set["metadata"];
  auto spec = normalized_spec(stateful_set);
  auto labels = Json::object();
  if (const auto* label = meta["labels"].find(platform::kControllerLabel))
    labels.set(platform::kControllerLabel, *label);
  return Json::object(
      {{"metadata",
        Json::object(
            {{"name", meta["name"]}, {"namespace", meta["namespace"]}, {"labels", labels}})},
       {"spec", hide_free_text(spec)}});
}

Json to_record(const Workload& workload) {
  auto outlines = Json::array();
  for (const auto& [file, keys] : workload.outlines)
    outlines.push(Json::object({{"file", file}, {"keys", Json(keys)}}));
  auto origins = Json::array();
  for (const auto& [user, origin] : workload.password_origins)
    origins.push(Json::object({{"user", user}, {"origin", origin}}));
  const auto& object = workload.set.object;
  return Json::object({{"stateful_set", workload.is_recorded ? object : without_secrets(object)},
                       {"container", workload.container},
                       {"outlines", std::move(outlines)},
                       {"password_origins", std::move(origins)}});
}

Workload workload_from_record(const Json& record) {
  const auto container = record["container"].text();
  Workload workload{.set = platform::read_stateful_set(record["stateful_set"], container),
                    .container = container,
                    .is_recorded = true};
  for (const auto& outline : record["outlines"].items())
    workload.outlines[outline["file"].text()] = outline["keys"].texts();
  for (const auto& one : record["password_origins"].items())
    workload.password_origins[one["user"].text()] = one["origin"].text();
  return workload;
}

}  // namespace manifests
