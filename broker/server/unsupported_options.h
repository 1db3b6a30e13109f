// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/server/config_report.h"

// Blocks and keys of nats-server features that this broker does not support. Their values are
// validated nevertheless, so that both servers accept the same files. Valid ones have no effect,
// which is reported. Source: nats-server server/opts.go (parseJetStream, parseMQTT)
namespace broker {

void check_jetstream(const nats::ConfigField& block, ConfigReport& report);

// Checks the jetstream key of an account. Returns whether it is enabled.
bool check_account_jetstream(const nats::ConfigField& block, ConfigReport& report);

void check_mqtt(const nats::ConfigField& block, ConfigReport& report);
void check_feature_flags(const nats::ConfigField& block, ConfigReport& report);

}  // namespace broker
