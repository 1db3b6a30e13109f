// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "cluster/io/system_account.h"
#include "net/nats_connection.h"
#include "plan/plan.h"
#include "tests/support/server_process.h"

#include <memory>
#include <string>
#include <vector>

namespace inventory {

struct Tenant {
  std::string id;
  plan::Auth auth;
};

// A JetStream API client for one account that shares no logic with natsctl's. Throws on failure.
class TenantClient {
 public:
  TenantClient(const std::string& url, const Tenant& tenant);

  // Sends $JS.API.`subject` until it succeeds.
  base::Json request(const std::string& subject, const base::Json& payload = {});

  // Returns `field` from all pages of the response.
  std::vector<std::string> list(const std::string& subject, const std::string& field);

 private:
  std::unique_ptr<net::NatsConnection> connection_;
};

// The JetStream servers A, B, C and D, with one account for each name. Each server has its name as
// a tag, and all but A have the tag "shared". In operator mode, names may repeat.
class TenantCluster {
 public:
  struct Settings {
    support::Release release;
    std::vector<std::string> account_names;
    bool is_operator_mode = false;
    std::string domain = {};
  };

  explicit TenantCluster(const Settings& settings);

  const std::vector<Tenant>& tenants() const { return tenants_; }  // ordered by ID

  TenantClient connect(const Tenant& tenant) const;

  // Kills D. The meta group keeps its streams and consumers, but no server runs them.
  void lose_last_server();

  // Returns a plan for A, B and C, with their monitoring ports if `is_monitored`.
  plan::Plan plan(bool is_monitored) const;

 private:
  // Starts them with empty stores, and returns whether all have joined the meta group.
  bool start_servers(const Settings& settings, const std::string& accounts);
  std::string define_accounts(const std::vector<std::string>& names);
  std::string issue_accounts(const std::vector<std::string>& names);

  support::TempDir dir_;
  std::vector<Tenant> tenants_;
  plan::Auth system_auth_;
  std::vector<std::unique_ptr<support::ServerProcess>> servers_;
};

}  // namespace inventory
