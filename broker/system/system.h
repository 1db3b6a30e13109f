// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/dispatch/background_thread.h"
#include "broker/monitor/monitor_state.h"
#include "broker/net/event_loop.h"
#include "broker/server/server.h"
#include "broker/system/account_claims_service.h"
#include "broker/system/events.h"
#include "broker/system/other_servers.h"
#include "broker/system/services.h"
#include "broker/system/subscriber_count.h"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

// System account of the broker: responds to service requests and publishes events.
//
//   System system(server, state);  // after announce(), before listen()
//   server.run();                  // hooks: system.publish_lame_duck(), system.stop()
//
// Threads: constructed, stopped and destroyed on the control thread; requests are handled on the
// system service thread (`work_`).
namespace broker {

class System {
 public:
  System(Server& server, std::shared_ptr<MonitorState> monitor_state);

  // Publishes the lame duck event. Must be called before clients are notified.
  void publish_lame_duck();

  // Publishes the shutdown event, unless in lame duck mode, and stops all services and events. The
  // workers must still be running.
  void stop();

 private:
  using Serve = std::function<Reply(const ServiceRequest&)>;

  void serve_pages();
  void serve_accounts();
  void serve_actions();
  void serve_claims();
  void serve_subscribers();
  void serve_latencies();
  void subscribe_to_server_events();
  void remove_orphaned_connections();
  void request_connection_counts(const Account& account);
  void watch_clients();
  void watch_leafs();

  // Subscribes to `subject` and handles requests on the system service thread. Responds if there is
  // a reply subject. With `queue`, one member of the queue group handles each request.
  void serve(const std::string& subject,
             Serve serve,
             Reach reach = Reach::everywhere,
             std::string queue = {});
  void post_work(std::function<void()> work);
  void publish(std::string subject, const base::Json& body);

  void answer_statistics(const ServiceRequest& request);
  void reload(const ServiceRequest& request);
  void publish_statistics();
  void count_connections(Account& account);
  void publish_connections(Account& account);
  void publish_connections(Account& account, const std::vector<std::string>& subjects);
  void on_connected(const SessionState& client);
  void on_auth_failure(const SessionState& client, const AuthFailure& failure);
  void on_disconnected(const SessionState& client);

  Server& server_;
  const std::shared_ptr<MonitorState> monitor_state_;
  ServerStamp stamp_;
  OtherServers others_;
  const ServiceContext context_;
  SubscriberCount subscriber_count_;
  Timer statistics_;
  Timer connections_;
  Timer orphans_;
  base::nanoseconds statistics_interval_;
  std::atomic<bool> stopped_{false};
  std::unique_ptr<AccountClaimsService> claims_;  // null: no JWT directory
  // Accounts whose connections must be counted; used by the thread of `work_` only.
  std::set<Account*> pending_connection_counts_;
  BackgroundThread work_;
};

// Returns true if the account has no local clients or leaf nodes.
bool is_unused(Account& account);

// Imports into `account` the system services that let it query information about itself.
void import_system_services(Dispatcher& dispatcher, Account& account, Account& system);

}  // namespace broker
