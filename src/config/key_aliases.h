// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"

namespace config {

// nats-server accepts several names for many keys, in any case. Gives each key that natsctl reads
// or compares one name, in lower case, so that no other code needs to know the alternatives:
//
//   Leaf { Net: a }, accounts: [ APP ]   ->   leafnodes { host: a }, accounts { APP {} }
//
// Every release that knows an alias also knows its replacement. Names of accounts, subjects and
// variables stay as they are. Source: nats-server server/opts.go.
void replace_aliases(nats::ConfigValue& tree);

}  // namespace config
