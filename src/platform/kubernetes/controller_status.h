// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "platform/kubernetes/pod.h"

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// The StatefulSet labels and annotations that configure `natsctl controller` and report its status.
// No I/O.
namespace platform {

constexpr const char* kControllerLabel = "natsctl/controller";  // set to "true" to opt in
constexpr const char* kAcceptAnnotation = "natsctl/accept";

bool is_managed_by_controller(const StatefulSet& set);

// Returns the risks that the operator has accepted through StatefulSet annotations: those in
// natsctl/accept, plus those in natsctl/accept-for-VERSION if VERSION matches the template's image
// tag.
std::vector<std::string> accepted_risks(const StatefulSet& set);

// Returns a string that identifies the StatefulSet's desired state: the Pod template revision and
// the risks that the operator has accepted through annotations.
std::string desired_state_of(const StatefulSet& set);

enum class ControllerState { waiting, current, rolling_out, evicting, refused, failed, unhealthy };
inline constexpr auto kControllerStates = std::to_array<std::string_view>(
    {"Waiting", "Current", "RollingOut", "Evicting", "Refused", "Failed", "Unhealthy"});

std::string name_of(ControllerState state);

// What the controller publishes in StatefulSet annotations, and what it needs after a restart.
struct ControllerStatus {
  ControllerState state = ControllerState::waiting;
  std::string reason = {};   // full sentences; begins with the remedy, if there is one
  std::string desired = {};  // template, risks and sources of `state`; empty if never reconciled
  std::string run_revision = {};  // template and inputs of the last run, unless it was only slow
  std::string prepared = {};      // the UID of the Pod that is safe to evict
  std::map<std::string, std::string> members =
      {};                         // serving Pods that have not been drained: UID -> name
  std::string loaded_files = {};  // version of the mounted files at the last successful reload
  std::int64_t generation = 0;    // the StatefulSet's generation that `state` refers to
  // The IDs of the containers whose variables have since changed in a ConfigMap or Secret.
  std::vector<std::string> outdated_containers = {};
  std::string history = {};  // controller::History, as JSON

  std::string text() const;  // the state followed by the reason: "Refused. ..."

  bool operator==(const ControllerStatus&) const = default;
};

ControllerStatus read_controller_status(const StatefulSet& set);
base::Json to_annotations(const ControllerStatus& status);

// Returns whether the Pod must be replaced to get the current template, or the current values of its
// variables. The latter is only known if the controller manages the StatefulSet.
bool is_outdated(const StatefulSet& set, const Pod& pod);

}  // namespace platform
