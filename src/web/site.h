// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "run/run_store.h"
#include "web/access.h"
#include "web/http_server.h"
#include "web/options.h"
#include "web/page_state.h"

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>

namespace web {

// Serves the web page for a run, which may be executing in this or another process. Serving stops
// when the Site is destroyed. Thread-safe.
//
//   GET  /                          the page
//   GET  /events                    server-sent events, each with the full page data
//   GET  /metrics                   Prometheus metrics
//   POST /pause, /approve, /abort   control requests; /approve needs ?run=ID&question=SEQ
//
// A single thread tails the journal and publishes snapshots. Clients receive only the latest
// snapshot, so slow clients skip updates. Viewers never read the journal or hold a lock that the
// run needs.
class Site {
 public:
  // Limits event streams so that connections remain available for control requests and metrics.
  static constexpr int kMaxStreams = HttpServer::kMaxConnections * 3 / 4;
  static constexpr int kMaxViewers = kMaxStreams - 8;

  // Starts serving. Errors include the offending option or address, the cause and a remedy.
  static base::Result<std::unique_ptr<Site>> start(const Options& options, run::RunStore store);

  // Reads the rest of the journal and sends a final snapshot, without waiting for slow clients.
  ~Site();

  // Selects the run to show. Open pages switch over once the run has written its first event.
  // Returns false if this run, or another hop of its path, was already selected.
  bool show(const std::string& run);

  std::string url(Role role = Role::controller) const;  // see Access::url()

  // Returns whether url() contains a token for either role, and not just the name of a variable.
  bool has_token_in_url() const;

  // Writes the URLs to a file that only the operator can read, one on each line, and returns its
  // path. The file is removed when the Site is destroyed.
  base::Result<std::filesystem::path> write_urls();

 private:
  struct Snapshot {
    std::string run = {};  // the current hop
    base::Json data = {};
    std::string event = {};  // the data as a server-sent event
    std::string metrics = {};
  };

  Site(Access access, run::RunStore store);

  void follow(const std::stop_token& stop);
  void publish(const PageState& page, const std::string& problem);
  // Waits up to a few seconds for a snapshot newer than `known`, then returns the latest snapshot.
  // Returns nullptr if the site is shutting down and `known` was the final snapshot.
  std::shared_ptr<const Snapshot> next_snapshot(const std::shared_ptr<const Snapshot>& known);
  HttpResponse respond(const HttpRequest& request);
  HttpResponse stream_events(Role role);
  HttpResponse control(const HttpRequest& request);

  const Access access_;
  const run::RunStore store_;
  std::atomic<int> streams_ = 0;
  std::mutex control_mutex_;  // serializes control requests, which read the journal

  std::mutex mutex_;  // guards the next five members
  std::condition_variable_any changed_;
  std::string run_;
  std::shared_ptr<const Snapshot> latest_;
  bool has_ended_ = false;
  std::filesystem::path url_file_;

  std::jthread follower_;
  std::unique_ptr<HttpServer> server_;
};

}  // namespace web
