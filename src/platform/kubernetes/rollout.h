// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "platform/kubernetes/pod.h"

#include <string>

// Tracks natsctl's changes to a StatefulSet and distinguishes them from external changes. No I/O.
namespace platform {

constexpr const char* kRolloutAnnotation = "natsctl/rollout";

// The contents of the natsctl/rollout annotation, which exists from the start of a run until a
// run has brought all Pods to the template.
struct Rollout {
  base::Json former_strategy = {};  // the original update strategy; null if unchanged
  std::string former_image = {};    // the original image; empty if unchanged
  std::string image = {};           // the image that natsctl set most recently
  std::string fingerprint = {};     // expected hash of template and strategy; empty between runs
  bool is_finished = false;         // the run has completed its last step

  bool operator==(const Rollout&) const = default;
};

// Parses the StatefulSet's natsctl/rollout annotation. Returns ErrorCode::invalid if it contains a
// value that natsctl would never write.
base::Result<Rollout> read_rollout(const StatefulSet& set);

// Serializes `rollout` as an annotation value. An empty Rollout yields null, which removes the
// annotation.
base::Json to_annotation(const Rollout& rollout);

// Returns a hash of the Pod template and the type and partition of the update strategy, used to detect
// external changes. The hash is computed as if the server's image were `image` and spec.updateStrategy
// were `strategy`.
std::string fingerprint_of(const StatefulSet& set,
                           const std::string& container,
                           const std::string& image,
                           const base::Json& strategy);

// Returns the field manager that last modified the StatefulSet's Pod template, such as
// "argocd-controller", or an empty string if unknown.
std::string last_writer_of_template(const StatefulSet& set);

// Returns a metadata.managedFields value that undoes the ownership changes caused by natsctl's
// patch, while keeping any entries that other field managers have written since. `before` is the
// state before the patch, and `now` is the current state.
// Source: kubernetes.io/docs/reference/using-api/server-side-apply
base::Json with_former_owners(const base::Json& before, const base::Json& now);

}  // namespace platform
