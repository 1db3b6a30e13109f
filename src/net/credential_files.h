// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <string>

// Reads and checks the files of a login before a library uses them, because libnats and OpenSSL do
// not say what is wrong with one. Errors name the file, and never quote it.
namespace net {

struct Creds {
  std::string jwt;  // three parts, separated by dots
  std::string seed;
};

// Reads a credentials file as nsc writes it. Blanks around its lines do not matter.
base::Result<Creds> read_creds(const plan::fs::path& file);

// Returns the valid NKey seed that the secret contains.
base::Result<std::string> read_seed(const plan::Secret& secret);

// Checks that OpenSSL can read `ca`, `cert` and `key`, if they are set.
base::Result<void> check_tls_files(const plan::Auth& auth);

// Checks every file that `auth` names. Runs no command, and reads no context.
base::Result<void> check_credential_files(const plan::Auth& auth);

}  // namespace net
