// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"

#include <map>
#include <string>

// Parses and serializes container.json, a file in the node's state directory that lists the images
// natsctl has verified. The file is replaced atomically. It does not need to be shared between
// operators.
namespace platform {

struct ContainerRecord {
  struct Staged {
    std::string id;     // image ID
    std::string image;  // image name, from the plan or the adopted container

    bool operator==(const Staged&) const = default;
  };

  std::map<std::string, Staged> releases;        // by version
  std::map<std::string, std::string> addresses;  // the adopted container's IPs, by network

  // Returns the nats-server version of the image with this ID, or an empty string if the image is
  // not in `releases`.
  std::string release_of(const std::string& image_id) const;
};

base::Result<ContainerRecord> parse_container_record(const std::string& text);

std::string to_string(const ContainerRecord& record);

}  // namespace platform
