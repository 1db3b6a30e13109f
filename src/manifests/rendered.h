// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "platform/kubernetes/pod.h"

#include <string>
#include <vector>

// Reads Kubernetes manifests as `helm template` and `kustomize build` print them. No I/O.
namespace manifests {

struct Rendered {
  std::vector<base::Json> objects;

  // Returns the object, or nullptr. An object without a namespace is in any, and an empty
  // `name_space` matches all.
  const base::Json* find(const std::string& kind,
                         const std::string& name,
                         const std::string& name_space) const;

  // Returns the StatefulSets that have a NATS container.
  std::vector<platform::StatefulSet> servers() const;

  // Returns whether an object makes an operator, such as cert-manager, create this Secret.
  bool generates_secret(const std::string& name) const;
};

// Returns whether the text has a StatefulSet, and so is no plan.
bool looks_like_manifests(const std::string& text);

// Keeps only the kinds of objects that concern a server. As in the API, a Secret's `stringData`
// becomes `data`. Errors name `file` and a line, and quote no value.
base::Result<Rendered> parse_manifests(const std::string& file, const std::string& text);

}  // namespace manifests
