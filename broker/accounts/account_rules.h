// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/active_service_import.h"
#include "broker/subjects/subject_mappings.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// Exports, imports, mappings and limits of an account as plain data. Filled from the configuration
// or from account claims, applied by dispatch/account_sharing.h.
//
//   A { exports: [ { stream: "orders.>" }, { service: "svc.a", accounts: [B] } ] }
//   B { imports: [ { stream: { account: A, subject: "orders.>" }, prefix: a },
//                  { service: { account: A, subject: "svc.a" }, to: "my.a" } ] }
//
// Source: nats-server server/accounts.go; docs.nats.io/running-a-nats-service/configuration/
// securing_nats/accounts
namespace broker {

// The accounts that may use an export.
struct ExportAccess {
  std::vector<std::string> accounts = {};  // empty: all accounts
  bool token_required = false;  // requires an activation token signed by the exporting account
  // 1-based index of the subject token that must equal the importing account's name, or 0 if none.
  std::size_t account_position = 0;

  bool is_public() const { return accounts.empty() && !token_required && account_position == 0; }

  bool operator==(const ExportAccess&) const = default;
};

struct StreamExport {
  std::string subject = {};
  ExportAccess access = {};

  bool operator==(const StreamExport&) const = default;
};

struct ServiceExport {
  std::string subject = {};
  ExportAccess access = {};
  ResponseType response = ResponseType::single;
  base::nanoseconds threshold = kResponseThreshold;
  std::optional<LatencySampling> latency = {};
  bool allow_trace = false;

  bool operator==(const ServiceExport&) const = default;
};

struct StreamImport {
  std::string account = {};  // exporting account
  std::string subject = {};  // in the exporting account
  std::string prefix = {};   // prepended to the subject in the importing account
  std::string to = {};       // local subject, such as "by.$2.$1"; prefix and to empty: unchanged
  bool permitted = false;    // activation token has been verified
  bool allow_trace = false;

  bool operator==(const StreamImport&) const = default;
};

struct ServiceImport {
  std::string account = {};  // exporting account
  std::string subject = {};  // in the exporting account
  std::string to = {};       // local subject; empty: unchanged
  bool share = false;        // includes full client information in requests
  bool permitted = false;    // activation token has been verified

  bool operator==(const ServiceImport&) const = default;
};

// Per-account limits. A negative value means that only the server's limit applies.
struct AccountLimits {
  std::int64_t max_connections = -1;
  std::int64_t max_subscriptions = -1;  // per connection
  std::int64_t max_payload = -1;        // bytes
  std::int64_t max_leafnodes = -1;

  bool operator==(const AccountLimits&) const = default;
};

// Destination subject and sampling rate for message traces triggered by a W3C traceparent header.
struct TraceRules {
  std::string subject = {};  // empty: disabled
  int percent = 100;

  bool operator==(const TraceRules&) const = default;
};

struct AccountRules {
  std::string name = {};
  std::vector<StreamExport> stream_exports = {};
  std::vector<ServiceExport> service_exports = {};
  std::vector<StreamImport> stream_imports = {};
  std::vector<ServiceImport> service_imports = {};
  std::vector<Mapping> mappings = {};
  AccountLimits limits = {};
  TraceRules trace = {};
  bool jetstream = false;  // may use the JetStream of other servers of the cluster

  bool operator==(const AccountRules&) const = default;
};

// An imported stream after validation: "orders.eu" in the exporting account is "a.orders.eu" in the
// importing one.
struct ImportedStream {
  std::string importer = {};                         // importing account
  std::string remote_subject = {};                   // filter in the exporting account
  std::string local_subject = {};                    // filter in the importing account
  std::optional<SubjectTransform> to_importer = {};  // from `remote_subject` to `local_subject`
  std::optional<SubjectTransform> to_exporter = {};  // from `local_subject` to `remote_subject`
  // Whether a message trace started in the exporting account may continue into the importing one.
  bool allow_trace = false;

  // Returns the subject of a message in the importing account.
  std::string translate(std::string_view subject) const {
    return to_importer       ? to_importer->apply(subject)
           : keeps_subject() ? std::string(subject)
                             : local_subject;
  }

  bool keeps_subject() const { return local_subject == remote_subject; }

  bool operator==(const ImportedStream&) const = default;
};

// Validates an import. Error messages match nats-server's.
base::Result<ImportedStream> resolve_import(const StreamImport& import,
                                            const std::string& importer = {});

// A service import after validation: its subjects in the importing and exporting accounts.
struct ImportedService {
  std::string local_subject = {};   // filter in the importing account
  std::string remote_subject = {};  // in the exporting account; empty: same as `local_subject`
  std::optional<SubjectTransform> to_exporter = {};  // from `local_subject` to `remote_subject`

  bool operator==(const ImportedService&) const = default;
};

base::Result<ImportedService> resolve_import(const ServiceImport& import);

// Returns the filter in the exporting account that corresponds to a subscription to `filter` in the
// importing account; nullopt if the stream and the filter have no subject in common.
std::optional<std::string> exporter_interest(const ImportedStream& stream,
                                             const std::string& filter);

}  // namespace broker
