// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account_rules.h"

#include <string>
#include <vector>

// Validates exports and imports. No side effects. Error messages match nats-server's.
namespace broker {

// Returns true if `importer` may import the stream or service from `exporter`. An export that
// requires a token needs `import.permitted`.
bool may_import(const AccountRules& exporter,
                const std::string& importer,
                const StreamImport& import);
bool may_import(const AccountRules& exporter,
                const std::string& importer,
                const ServiceImport& import);

// Returns the export for an import of `subject`: an exact match, otherwise one that covers it; null
// if there is none.
const StreamExport* find_export(const std::vector<StreamExport>& exports, std::string_view subject);
const ServiceExport* find_export(const std::vector<ServiceExport>& exports,
                                 std::string_view subject);

// Returns all errors in the exports and imports of these accounts, such as "Error adding stream
// import "a.>": stream import not authorized". `with_events`: there is a system account, which
// latency measurements require.
std::vector<std::string> check_sharing(const std::vector<AccountRules>& accounts, bool with_events);

}  // namespace broker
