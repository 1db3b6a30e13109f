// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "plan/variables.h"

#include <string>
#include <vector>

// A nats CLI context: server URLs and credentials, stored as one JSON file per context in
// $XDG_CONFIG_HOME/nats/context or ~/.config/nats/context.
//
//   { "description": "", "url": "nats://a.example.net:4222", "creds": "/home/ann/ann.creds" }
//
// Supports url, user, password, token, creds, nkey, cert, key, ca and inbox_prefix. A password, token
// or NKey may be a reference with env://, file://, op:// or data:, and is read only when a client
// connects. A field that natsctl cannot honor is an error. A tls:// URL or tls_first requires TLS.
// The jetstream_ fields have no effect: natsctl manages the servers that it connects to.
// Source: github.com/nats-io/jsm.go natscontext/context.go
namespace plan {

struct NatsContext {
  std::vector<std::string> urls;
  Auth auth;
  std::string inbox_prefix;  // empty for the default
};

// Reads the named context. If it does not exist, fails with ErrorCode::not_found and a message that
// lists the available contexts.
base::Result<NatsContext> read_nats_context(const std::string& name,
                                            const Environment& environment = process_environment());

// Returns the name of the context that the nats CLI would use without --context: $NATS_CONTEXT, or
// else the one that `nats context select` has written to nats/context.txt. Empty if there is none.
// Source: github.com/nats-io/natscli nats/main.go
std::string selected_nats_context(const Environment& environment = process_environment());

// Returns whether `auth` has a user, a token, an NKey or a credentials file. Ignores its context.
bool has_credentials(const Auth& auth);

// Returns a copy of `auth` whose unset fields are filled in from the nats CLI context named by
// `auth.context`, if any.
base::Result<Auth> with_context(const Auth& auth,
                                const Environment& environment = process_environment());

// Returns the credentials files for `auth`: the sorted *.creds files under `auth.creds` if that is
// a directory containing any, otherwise `auth.creds` itself. The result is empty only if
// `auth.creds` is unset.
std::vector<fs::path> creds_files(const Auth& auth);

}  // namespace plan
