// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <string>

// The only module that reads secrets. They are read when natsctl authenticates, and are never
// stored. A command runs once per process, unless it fails or its secret is rejected
// (secret_command.h). Thread-safe.
namespace net {

// Reads a secret and returns its first line, trimmed if it is from a file or a command. Error messages identify the file, variable or command
// that supplies the secret, but never contain its value.
base::Result<std::string> read_secret(const plan::Secret& secret);

// Reads a secret in full, unlike read_secret(), which returns only the first line.
base::Result<std::string> read_secret_text(const plan::Secret& secret);

// Runs the commands of `auth` again if that is due. Returns whether a secret has changed, or the error
// of a command.
base::Result<bool> refresh_rejected_secrets(const plan::Auth& auth);

void note_accepted_secrets(const plan::Auth& auth);

}  // namespace net
