// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/server/config_report.h"
#include "broker/server/options.h"

// Settings for proxies between clients and the server (nats-server 2.12).
// Source: nats-server server/opts.go (parseProxies)
namespace broker {

// proxies { trusted: [ { key: N… } ] }: the public keys of trusted proxies.
void read_proxies(const nats::ConfigField& field, Options& options, ConfigReport& report);

}  // namespace broker
