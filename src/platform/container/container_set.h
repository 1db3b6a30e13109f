// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"

#include <optional>
#include <string>
#include <vector>

// Plans the replacement of a node's container by that of another release, and its reversal. Pure.
//
//   NAME                    the node's container, as known to users and Compose
//   NAME.natsctl-previous   the previous container, stopped; kept until the run stops
//   NAME.natsctl-new        under construction; ignored until it is renamed
//
// Compose replaces a container in the same way, but calls the new one OLD-ID_NAME.
//
// Engines cannot exchange two names atomically, so there are moments in which no container has the
// name. natsctl may be killed at any time. The remaining changes are therefore always derived from
// the existing containers, never from stored progress.
namespace platform {

// Label of containers created by natsctl: the ID of the container that was the model.
inline constexpr const char* kSourceLabel = "natsctl.made-after";

struct ContainerSet {
  std::optional<Container> current;
  std::optional<Container> replacement;
  std::optional<Container> previous;
};

struct ContainerChange {
  enum class What {
    create,  // create NAME.natsctl-new, modeled on `name`
    rename,  // rename `name` to `new_name`
    remove,  // remove `name`
  };

  What what = What::create;
  std::string name;  // container name
  std::string new_name = {};

  bool operator==(const ContainerChange&) const = default;
};

std::string new_container_name(const std::string& name);
std::string previous_container_name(const std::string& name);

// Returns whether `other` is what Compose calls a container that is to get the name `name`.
bool is_compose_replacement(const std::string& other, const std::string& name);

// Returns the changes after which a container of this image has the name; empty if it already does.
// Fails if there is no container to use as a model.
base::Result<std::vector<ContainerChange>> plan_container_swap(const std::string& name,
                                                               const ContainerSet& container_set,
                                                               const std::string& image);

// Returns the changes that leave only the container that has the name. If there is none, restores
// the name of the previous container.
std::vector<ContainerChange> plan_container_cleanup(const std::string& name,
                                                    const ContainerSet& container_set);

}  // namespace platform
