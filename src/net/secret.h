// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <string>

// The only module that reads secrets. They are read when natsctl authenticates, and are never
// stored.
namespace net {

// Reads a secret and returns its first line. Error messages identify the file, variable or command
// that supplies the secret, but never contain its value.
base::Result<std::string> read_secret(const plan::Secret& secret);

// Reads a secret in full, unlike read_secret(), which returns only the first line.
base::Result<std::string> read_secret_text(const plan::Secret& secret);

}  // namespace net
