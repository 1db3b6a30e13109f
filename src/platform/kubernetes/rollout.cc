// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/rollout.h"

#include "base/digest.h"
#include "platform/kubernetes/kubectl.h"

#include <algorithm>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Json;
using base::Result;

constexpr std::size_t kFingerprintLength = 16;

const Json* same_manager_in(const Json& entries, const Json& entry) {
  const auto same = std::ranges::find_if(entries.items(), [&](const Json& other) {
    return other["manager"] == entry["manager"] && other["operation"] == entry["operation"] &&
           other["subresource"] == entry["subresource"];
  });
  return same == entries.items().end() ? nullptr : &*same;
}

// The strategy becomes part of a patch, so it must have no other fields and no directives.
bool is_automatic_strategy(const Json& strategy) {
  const auto has_only = [](const Json& object, const char* one, const char* other) {
    return std::ranges::all_of(object.fields(), [&](const Json::Field& field) {
      return field.first == one || field.first == other;
    });
  };
  const auto type = strategy["type"].text();  // Source: kubernetes/api apps/v1/types.go
  return (type == "RollingUpdate" || type == "Recreate") &&
         has_only(strategy, "type", "rollingUpdate") &&
         has_only(strategy["rollingUpdate"], "partition", "maxUnavailable");
}

}  // namespace

Result<Rollout> read_rollout(const StatefulSet& set) {
  const auto text = set.object["metadata"]["annotations"][kRolloutAnnotation].text();
  if (text.empty()) return Rollout();
  const auto json = Json::parse(text);
  const auto strategy = json ? (*json)["former_strategy"] : Json();
  if (!json || (!strategy.is_null() && !is_automatic_strategy(strategy))) {
    return base::Error(
        base::ErrorCode::invalid,
        fmt::format("StatefulSet {}: the annotation {} contains a value that natsctl did not "
                    "write; remove the annotation and check the update strategy",
                    set.name,
                    kRolloutAnnotation));
  }
  return Rollout{.former_strategy = strategy,
                 .former_image = (*json)["former_image"].text(),
                 .image = (*json)["image"].text(),
                 .fingerprint = (*json)["fingerprint"].text(),
                 .is_finished = (*json)["finished"].boolean()};
}

Json to_annotation(const Rollout& rollout) {
  if (rollout == Rollout()) return {};
  return Json::object({{"former_strategy", rollout.former_strategy},
                       {"former_image", rollout.former_image},
                       {"image", rollout.image},
                       {"fingerprint", rollout.fingerprint},
                       {"finished", rollout.is_finished}})
      .dump();
}

std::string fingerprint_of(const StatefulSet& set,
                           const std::string& container,
                           const std::string& image,
                           const Json& strategy) {
  const auto& pods = set.object["spec"]["template"];
  auto containers = Json::array();
  for (auto one : pods["spec"]["containers"].items()) {
    if (one["name"].text() == container) one.set("image", image);
    containers.push(std::move(one));
  }
  auto spec = pods["spec"];
  spec.set("containers", std::move(containers));
  const auto partition = strategy["rollingUpdate"]["partition"].integer();
  return base::sha256(strategy["type"].text() + (partition > 0 ? std::to_string(partition) : "") +
                      pods["metadata"].dump() + spec.dump())
      .substr(0, kFingerprintLength);
}

std::string last_writer_of_template(const StatefulSet& set) {
  std::string writer;
  std::string latest;  // RFC 3339 in UTC sorts by time
  for (const auto& entry : set.object["metadata"]["managedFields"].items()) {
    if (!entry["fieldsV1"]["f:spec"].find("f:template") || entry["time"].text() < latest) continue;
    writer = entry["manager"].text();
    latest = entry["time"].text();
  }
  return writer;
}

Json with_former_owners(const Json& before, const Json& now) {
  Json::Array entries;
  for (const auto& entry : now.items()) {
    const auto* former = same_manager_in(before, entry);
    // The time of an entry changes only when its manager writes.
    const bool is_idle =
        former && (*former)["time"] == entry["time"] && entry["subresource"].is_null();
    entries.push_back(is_idle ? *former : entry);
  }
  for (const auto& entry : before.items()) {
    if (!same_manager_in(now, entry)) entries.push_back(entry);  // natsctl took over its fields
  }
  std::erase_if(entries,
                [](const Json& entry) { return entry["manager"].text() == kFieldManager; });
  // The API server ignores an empty managedFields list. A single empty entry clears it.
  if (entries.empty()) entries.push_back(Json::object());
  return entries;
}

}  // namespace platform
