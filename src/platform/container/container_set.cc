// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_set.h"

#include <fmt/core.h>

namespace platform {

namespace {

using What = ContainerChange::What;

bool has_image(const std::optional<Container>& container, const std::string& image) {
  return container && container->image == image;
}

// Returns whether natsctl created `after` as the direct successor of `before`.
bool is_successor(const Container& after, const Container& before) {
  const auto label = after.labels.find(kSourceLabel);
  return label != after.labels.end() && label->second == before.id;
}

}  // namespace

std::string new_container_name(const std::string& name) {
  return name + ".natsctl-new";
}

std::string previous_container_name(const std::string& name) {
  return name + ".natsctl-previous";
}

// Source: docker/compose, tmpName in pkg/compose/reconcile.go.
bool is_compose_replacement(const std::string& other, const std::string& name) {
  const auto id = short_id(other);
  return other == id + "_" + name && id.find_first_not_of("0123456789abcdef") == std::string::npos;
}

base::Result<std::vector<ContainerChange>> plan_container_swap(const std::string& name,
                                                               const ContainerSet& container_set,
                                                               const std::string& image) {
  const auto replacement_name = new_container_name(name);
  const auto previous_name = previous_container_name(name);
  std::vector<ContainerChange> result;
  // A previous swap was interrupted between its two renames. The new container was already
  // complete.
  if (!container_set.current && has_image(container_set.replacement, image))
    return std::vector{ContainerChange{What::rename, replacement_name, name}};
  if (container_set.replacement) result.push_back({What::remove, replacement_name});
  if (has_image(container_set.current, image)) return result;
  if (!container_set.current && !container_set.previous) {
    return base::Error(
        base::ErrorCode::not_found,
        fmt::format("container {} not found, and no previous container to recreate it from", name));
  }
  const bool can_restore_previous =
      has_image(container_set.previous, image) &&
      (!container_set.current || is_successor(*container_set.current, *container_set.previous));
  if (can_restore_previous) {
    if (container_set.current) result.push_back({What::remove, name});
    result.push_back({What::rename, previous_name, name});
    return result;
  }
  result.push_back({What::create, container_set.current ? name : previous_name});
  if (container_set.current) {
    if (container_set.previous) result.push_back({What::remove, previous_name});
    result.push_back({What::rename, name, previous_name});
  }
  result.push_back({What::rename, replacement_name, name});
  return result;
}

std::vector<ContainerChange> plan_container_cleanup(const std::string& name,
                                                    const ContainerSet& container_set) {
  std::vector<ContainerChange> result;
  if (container_set.replacement) result.push_back({What::remove, new_container_name(name)});
  if (container_set.previous)
    result.push_back(container_set.current
                         ? ContainerChange{What::remove, previous_container_name(name)}
                         : ContainerChange{What::rename, previous_container_name(name), name});
  return result;
}

}  // namespace platform
