// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/json_fields.h"
#include "nats/server_info.h"

namespace nats {

// JSON fields of SubjectPermissions, shared by INFO and monitoring responses.
template <class Fields, Is<SubjectPermissions> T>
void describe_fields(Fields& fields, T& permissions) {
  fields.omit_empty("allow", permissions.allow);
  fields.omit_empty("deny", permissions.deny);
}

}  // namespace nats
