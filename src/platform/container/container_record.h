// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"

#include <map>
#include <string>

// DIR/container.json: state of a node's containers that the engine does not store. Replaced
// atomically. Pure.
namespace platform {

struct ContainerRecord {
  struct Staged {
    std::string id;     // image ID
    std::string image;  // image name from the plan; empty if adopted from a running container

    bool operator==(const Staged&) const = default;
  };

  std::map<std::string, Staged> releases;        // by version
  std::string active;                            // release that start() uses
  std::string previous;                          // release that revert() activates
  bool is_switching = false;                     // no container was made for `active` yet
  std::string container;                         // ID of the managed container
  std::string release;                           // release of that container
  std::map<std::string, std::string> addresses;  // its addresses while it ran, by network
  std::map<std::string, base::Json> restart;  // restart policies disabled by natsctl, by container
  // The process that natsctl has sent into lame duck mode, by its start time.
  std::string draining;

  bool operator==(const ContainerRecord&) const = default;
};

base::Result<ContainerRecord> parse_container_record(const std::string& text);

std::string to_string(const ContainerRecord& record);

// Returns the display name of an image: its name if it has one, else its ID.
std::string display_name(const ContainerRecord::Staged& staged);

}  // namespace platform
