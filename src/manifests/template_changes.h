// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// Compares a StatefulSet of the cluster with a rendered one. No I/O.
// Source: kubernetes pkg/apis/core/v1/defaults.go, pkg/apis/apps/v1/defaults.go
namespace manifests {

// Returns the spec without the defaults that the API server fills in, and without empty values.
base::Json normalized_spec(const base::Json& stateful_set);

// Returns whether a user may have put anything, including a secret, at or below this key.
bool is_free_text(const std::string& key);

// Returns the value of a quantity such as "10Gi" or "500m".
std::optional<double> parse_quantity(const base::Json& quantity);

struct FieldChange {
  std::string path;  // "spec.containers[nats].image"
  std::string text;  // "nats:2.14.5 → nats:2.15.4"; only "changed" for free text

  bool operator==(const FieldChange&) const = default;
};

// Returns the differences between two parts of normalized specs. Items with a name are compared by it.
std::vector<FieldChange> compare_fields(const base::Json& current, const base::Json& next);

}  // namespace manifests
