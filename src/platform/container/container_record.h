// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"

#include <map>
#include <string>

// The contents of DIR/container.json, which lists the images that this operator has verified. Other
// operators do not need the file. It is replaced atomically.
namespace platform {

struct ContainerRecord {
  struct Staged {
    std::string id;     // image ID
    std::string image;  // image name, from the plan or the adopted container

    bool operator==(const Staged&) const = default;
  };

  std::map<std::string, Staged> releases;        // by version
  std::map<std::string, std::string> addresses;  // the adopted container's IPs, by network

  // Returns the version of an image; empty if it is not staged.
  std::string release_of(const std::string& image_id) const;
};

base::Result<ContainerRecord> parse_container_record(const std::string& text);

std::string to_string(const ContainerRecord& record);

}  // namespace platform
