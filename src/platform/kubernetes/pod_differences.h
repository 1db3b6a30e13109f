// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"

#include <string>

// Trial and temporary Pods run only the server's container, without the template's init containers,
// sidecars, persistent volumes, labels and annotations (pod_template_parts.h). These functions
// determine whether that explains why something is missing in such a Pod (invariant I36).
namespace platform {

// Returns a Pod with the complete template as admission webhooks would modify it, or the reason why
// Kubernetes would reject it. Uses a dry run, so nothing is created. `pod` is its name, which must
// not be in use.
base::Result<base::Json> preview_member(Kubectl& kubectl,
                                        const StatefulSet& set,
                                        const std::string& pod = {});

class PodDifferences {
 public:
  // `member_spec` is the spec of a server Pod after admission.
  PodDifferences(const StatefulSet& set, std::string container, base::Json member_spec);

  // Compares with preview_member() or, if a quota prevents that, with the existing Pod `member`.
  static PodDifferences fetch(Kubectl& kubectl,
                              const StatefulSet& set,
                              const std::string& container,
                              const std::string& member);

  // Returns why only a server Pod may have this file, as in "/etc/auth/users.conf may be written by
  // container render". Empty if both Pods have the same file.
  std::string explain_file(const plan::fs::path& file) const;

  // Returns why only a server Pod may have the file or variable that `output` reports as missing.
  // Empty if a server Pod would fail in the same way.
  std::string explain_failure(const std::string& output) const;

 private:
  std::string explain_variable(const std::string& name) const;

  std::string container_;
  base::Json template_spec_;
  base::Json member_spec_;
};

}  // namespace platform
