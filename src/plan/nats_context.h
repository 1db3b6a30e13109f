// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "plan/variables.h"

#include <string>
#include <vector>

// Contexts of the nats CLI: server URLs and credentials, in one JSON file per context in
// $XDG_CONFIG_HOME/nats/context or ~/.config/nats/context.
//
//   { "description": "", "url": "nats://a.example.net:4222", "creds": "/home/ann/ann.creds" }
//
// Supports url, user, password, token, creds, nkey, cert, key and ca. Passwords and tokens are
// read from the file only when a client logs in. Unsupported fields (nsc, socks_proxy, user_jwt)
// are reported as errors. tls_first has no effect, because natsctl detects it.
// Source: github.com/nats-io/jsm.go natscontext/context.go
namespace plan {

struct NatsContext {
  std::vector<std::string> urls;
  Auth auth;
};

// Returns ErrorCode::not_found, listing the existing contexts, if there is none of that name.
base::Result<NatsContext> read_nats_context(const std::string& name,
                                            const Environment& environment = process_environment());

// Returns `auth` with unset fields taken from its context; unchanged if it names no context.
base::Result<Auth> with_context(const Auth& auth,
                                const Environment& environment = process_environment());

// Returns `auth.creds`, or if that is a directory, the files *.creds below it, sorted. Never empty unless
// `auth.creds` is.
std::vector<fs::path> creds_files(const Auth& auth);

}  // namespace plan
