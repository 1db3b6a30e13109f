// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "manifests/workload.h"

namespace manifests {

// Reports the changes that Kubernetes would reject, with the steps that make them and keep the data,
// and a StatefulSet that would be replaced by another. The specs are normalized.
// No I/O.
// Source: kubernetes pkg/apis/apps/validation/validation.go, ValidateStatefulSetUpdate
findings::Findings check_immutable_fields(const Workload& current,
                                          const Workload& next,
                                          const base::Json& current_spec,
                                          const base::Json& next_spec);

}  // namespace manifests
