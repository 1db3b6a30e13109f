// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "platform/kubernetes/pod.h"

#include <string>

// Tracks natsctl's changes to a StatefulSet and distinguishes them from external changes. No I/O.
namespace platform {

constexpr const char* kRolloutAnnotation = "natsctl/rollout";

// The contents of the natsctl/rollout annotation, which exists from the start of a run until it
// completes successfully.
struct Rollout {
  base::Json former_strategy = {};  // the original update strategy; null if unchanged
  std::string former_image = {};    // the original image; empty if unchanged
  std::string image = {};           // the image that natsctl set most recently
  std::string fingerprint = {};     // expected fingerprint_of(); empty if no run is active
  bool is_finished = false;         // the run has completed its last step

  bool operator==(const Rollout&) const = default;
};

// Parses the rollout annotation. Returns ErrorCode::invalid if natsctl could not have written it.
base::Result<Rollout> read_rollout(const StatefulSet& set);

// Serializes `rollout` as an annotation value. An empty Rollout yields null, which removes the
// annotation.
base::Json to_annotation(const Rollout& rollout);

// Returns a hash of the template and update strategy type, with the server's image set to `image`
// and the type set to `strategy`.
std::string fingerprint_of(const StatefulSet& set,
                           const std::string& container,
                           const std::string& image,
                           const std::string& strategy);

// Returns the field manager that last wrote the template, such as "argocd-controller", or an empty
// string if unknown.
std::string last_writer_of_template(const StatefulSet& set);

// Returns managedFields that hand every field patched by natsctl back to its owner in `before`.
// Entries that other managers have written since then are kept.
// Source: kubernetes.io/docs/reference/using-api/server-side-apply
base::Json with_former_owners(const base::Json& before, const base::Json& now);

}  // namespace platform
