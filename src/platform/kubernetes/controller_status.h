// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "platform/kubernetes/pod.h"

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// What the owner of a StatefulSet and `natsctl controller` tell each other in its metadata. Pure.
namespace platform {

constexpr const char* kControllerLabel = "natsctl/controller";  // with the value "true"
constexpr const char* kAcceptAnnotation = "natsctl/accept";

bool is_for_controller(const StatefulSet& set);

// Returns the entries of natsctl/accept, and of natsctl/accept-for-VERSION if the tag of the template's
// image has that version.
std::vector<std::string> accepted_risks(const StatefulSet& set);

// Returns what the owner wants: the revision of the template, and the accepted risks.
std::string desired_state_of(const StatefulSet& set);

enum class ControllerState { waiting, current, rolling_out, evicting, refused, failed };
inline constexpr auto kControllerStates = std::to_array<std::string_view>(
    {"Waiting", "Current", "RollingOut", "Evicting", "Refused", "Failed"});

std::string name_of(ControllerState state);

// The only memory of the controller.
struct ControllerStatus {
  ControllerState state = ControllerState::waiting;
  std::string reason = {};  // whole sentences
  std::string desired =
      {};  // to which the state applies; empty: no controller has seen the StatefulSet
  std::string run_revision = {};  // of the template when the controller's last run started
  std::string prepared = {};      // the UID of the Pod that is safe to evict
  std::map<std::string, std::string> members =
      {};  // the serving Pods that nobody has prepared: names by UID

  std::string text() const;  // "Refused. The reason."

  bool operator==(const ControllerStatus&) const = default;
};

ControllerStatus read_controller_status(const StatefulSet& set);
base::Json to_annotations(const ControllerStatus& status);

}  // namespace platform
