// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "broker/server/config_report.h"
#include "broker/server/options.h"
#include "nats/config_parser.h"

#include <filesystem>
#include <string>
#include <vector>

// Reads a config file into Options. All keys of nats-server 2.9 to 2.15 are known: those that apply
// to a core server take effect, others are accepted with a notice, or rejected if ignoring them
// would weaken security.
namespace broker {

// Applies the config to `options`. Options that it does not mention are unchanged.
void apply_config(const nats::ConfigValue& config, Options& options, ConfigReport& report);

// Reads a file and loads the certificates it names. An unreadable file yields a single error
// without a position.
ConfigReport read_options(const std::filesystem::path& file, Options& options);

// Readers for the cluster, gateway, leafnodes and authorization blocks, accounts and mappings; used
// by apply_config().
void apply_cluster(const nats::ConfigField& block, Options& options, ConfigReport& report);
void apply_gateway(const nats::ConfigField& block, Options& options, ConfigReport& report);
void apply_leafnodes(const nats::ConfigField& block, Options& options, ConfigReport& report);
void apply_authorization(const nats::ConfigField& block, Options& options, ConfigReport& report);
void apply_accounts(const nats::ConfigField& block, Options& options, ConfigReport& report);
void apply_mappings(const nats::ConfigField& block, Options& options, ConfigReport& report);

// Validates constraints that span several keys in the gateway block. Called by validate().
base::Result<void> validate_gateway(const Options& options);

// Parses a `permissions { publish, subscribe, allow_responses }` block.
PermissionRules read_permissions(const nats::ConfigField& block, ConfigReport& report);

// `listen`: a port or "host:port".
void read_listen(const nats::ConfigField& field,
                 std::string& host,
                 int& port,
                 ConfigReport& report);

// `write_timeout`: "close", "retry" or "default".
void read_write_timeout(const nats::ConfigField& field,
                        std::optional<WriteTimeout>& timeout,
                        ConfigReport& report);

// `compression` of routes and leaf nodes: a mode, a boolean, or { mode, rtt_thresholds }. The mode
// is validated when the server starts.
void read_compression(const nats::ConfigField& field,
                      ServerCompression& compression,
                      ConfigReport& report);

}  // namespace broker
