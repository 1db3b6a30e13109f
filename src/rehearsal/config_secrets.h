// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"

namespace rehearsal {

// Replaces passwords, tokens, seeds and keys of a config, also in URLs and in the variables that
// the config refers to. The result is a valid config of the same structure. Public keys, JWTs and
// names of files are kept. Pure.
void remove_secrets(nats::ConfigValue& config);

}  // namespace rehearsal
