// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/controller_status.h"

#include "base/text.h"
#include "plan/image_reference.h"

#include <algorithm>

namespace platform {

namespace {

constexpr const char* kStateAnnotation = "natsctl/state";
constexpr const char* kReasonAnnotation = "natsctl/reason";
constexpr const char* kDesiredAnnotation = "natsctl/observed";
constexpr const char* kRunRevisionAnnotation = "natsctl/last-run-revision";
constexpr const char* kOutdatedAnnotation = "natsctl/outdated-containers";
constexpr const char* kHistoryAnnotation = "natsctl/history";
constexpr const char* kPreparedAnnotation = "natsctl/safe-to-evict";
constexpr const char* kMembersAnnotation = "natsctl/members";
constexpr const char* kLoadedFilesAnnotation = "natsctl/loaded-files";
constexpr const char* kGenerationAnnotation = "natsctl/observed-generation";

std::vector<std::string> outdated_containers(const StatefulSet& set) {
  auto ids = base::split(set.object["metadata"]["annotations"][kOutdatedAnnotation].text(), ',');
  std::erase(ids, "");
  return ids;
}

}  // namespace

bool is_managed_by_controller(const StatefulSet& set) {
  return set.object["metadata"]["labels"][kControllerLabel].text() == "true";
}

std::vector<std::string> accepted_risks(const StatefulSet& set) {
  const auto& annotations = set.object["metadata"]["annotations"];
  const auto of_release =
      std::string(kAcceptAnnotation) + "-for-" + plan::version_of_image(set.image);
  std::vector<std::string> entries;
  for (const auto& item : base::split(
           annotations[kAcceptAnnotation].text() + "," + annotations[of_release].text(), ',')) {
    if (!base::trim(item).empty()) entries.emplace_back(base::trim(item));
  }
  return entries;
}

std::string desired_state_of(const StatefulSet& set) {
  auto parts = accepted_risks(set);
  parts.insert(parts.begin(), set.revision);
  return base::join(parts, ",");
}

std::string name_of(ControllerState state) {
  return std::string(kControllerStates.at(static_cast<std::size_t>(state)));
}

std::string ControllerStatus::text() const {
  return desired.empty() ? "This StatefulSet has not been reconciled yet."
                         : name_of(state) + ". " + reason;
}

ControllerStatus read_controller_status(const StatefulSet& set) {
  const auto& annotations = set.object["metadata"]["annotations"];
  const auto* const name =
      std::ranges::find(kControllerStates, annotations[kStateAnnotation].text());
  if (name == kControllerStates.end()) return {};
  std::map<std::string, std::string> members;
  if (const auto listed = base::Json::parse(annotations[kMembersAnnotation].text())) {
    for (const auto& [uid, pod] : listed->fields())
      members[uid] = pod.text();
  }
  const auto generation = base::parse_int(annotations[kGenerationAnnotation].text());
  return {.state = static_cast<ControllerState>(name - kControllerStates.begin()),
          .reason = annotations[kReasonAnnotation].text(),
          .desired = annotations[kDesiredAnnotation].text(),
          .run_revision = annotations[kRunRevisionAnnotation].text(),
          .prepared = annotations[kPreparedAnnotation].text(),
          .members = members,
          .loaded_files = annotations[kLoadedFilesAnnotation].text(),
          .generation = generation ? *generation : 0,
          .outdated_containers = outdated_containers(set),
          .history = annotations[kHistoryAnnotation].text()};
}

base::Json to_annotations(const ControllerStatus& status) {
  return base::Json::object(
      {{kStateAnnotation, name_of(status.state)},
       {kReasonAnnotation, status.reason},
       {kDesiredAnnotation, status.desired},
       {kRunRevisionAnnotation, status.run_revision},
       {kOutdatedAnnotation, base::join(status.outdated_containers, ",")},
       {kHistoryAnnotation, status.history},
       {kPreparedAnnotation, status.prepared},
       {kLoadedFilesAnnotation, status.loaded_files},
       {kGenerationAnnotation, std::to_string(status.generation)},
       {kMembersAnnotation,
        base::Json(base::Json::Object(status.members.begin(), status.members.end())).dump()}});
}

bool is_outdated(const StatefulSet& set, const Pod& pod) {
  return pod.revision != set.revision ||
         std::ranges::contains(outdated_containers(set), pod.container_id);
}

}  // namespace platform
