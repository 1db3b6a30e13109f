// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/scenario/simulation/world.h"

namespace simulation {

// What the servers of a World respond.

// `endpoint` is "varz", "jsz" and so on. `options` are those of a system request. Null: there is no such endpoint.
base::Json monitor(const World& world,
                   const Host& host,
                   const std::string& endpoint,
                   const base::Json& options);

// `subject` lacks the prefix "$JS.API.". Null: nobody responds.
base::Json call_jetstream(World& world, const std::string& subject, const base::Json& request);

// Lists all streams in one account.
nats::Jsz jsz_of(const World& world, const Host& host);

}  // namespace simulation
