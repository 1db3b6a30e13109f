// SPDX-License-Identifier: Apache-2.0
#include "web/site.h"

#include "base/files.h"
#include "base/text.h"
#include "base/units.h"
#include "net/ssh_command.h"
#include "run/control_request.h"
#include "run/path_reader.h"
#include "web/document.h"
#include "web/metrics.h"
#include "web/page_data.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace web {

namespace {

constexpr base::milliseconds kMinUpdateInterval{500};
constexpr int kIdleFactor = 20;  // the updates of a large run take at most 5 % of a core
constexpr std::chrono::seconds kHeartbeatInterval{3};  // lets both ends detect a dead connection

// Applies new events to the page, and checks whether a process is still executing the run.
base::Result<void> update_page_state(PageState& page,
                                     run::PathReader& reader,
                                     const run::RunStore& store,
                                     const std::string& run) {
  const auto read = [&]() -> base::Result<bool> {
    const auto events = TRY(reader.read());
    for (const auto& event : events)
      page.apply(event);
    return !events.empty();
  };
  const auto has_stopped = [&] { return run::result_of(page.state()).has_value(); };
  const bool has_changed = TRY(read());
  const bool may_be_active = has_changed || page.is_active;
  page.is_active = !has_stopped() && may_be_active && store.is_active(run);
  // The process may have written its last event and exited since the first read.
  if (!page.is_active && TRY(read())) page.is_active = !has_stopped();
  page.pending = page.is_active ? store.pending_request(run) : std::nullopt;
  return {};
}

}  // namespace

base::Result<std::unique_ptr<Site>> Site::start(const Options& options, run::RunStore store) {
  auto access = TRY(Access::from(options));
  std::unique_ptr<Site> site(new Site(std::move(access), std::move(store)));
  const auto handler = [self = site.get()](const HttpRequest& request) {
    auto response = self->respond(request);
    // Browsers ignore frame-ancestors in the meta element that holds the rest of the policy.
    response.headers.insert({{"Content-Security-Policy", "frame-ancestors 'none'"},
                             {"Cache-Control", "no-store"},
                             {"Cross-Origin-Resource-Policy", "same-origin"},
                             {"Referrer-Policy", "no-referrer"},
                             {"X-Content-Type-Options", "nosniff"}});
    return response;
  };

  auto server =
      HttpServer::start({site->access_.address, options.certificate, options.key}, handler);
  if (!server) return std::move(server).error().in("--web");
  site->server_ = *std::move(server);
  return site;
}

Site::Site(Access access, run::RunStore store)
    : access_(std::move(access)), store_(std::move(store)) {
  publish({}, {});
  follower_ = std::jthread([this](const std::stop_token& stop) { follow(stop); });
}

Site::~Site() {
  follower_.request_stop();
  follower_.join();
  const std::lock_guard lock(mutex_);
  has_ended_ = true;
  changed_.notify_all();
  std::error_code ignored;
  std::filesystem::remove(url_file_, ignored);
}

bool Site::show(const std::string& run) {
  const std::lock_guard lock(mutex_);
  const auto previous = std::exchange(run_, run::path_id_of(run));
  changed_.notify_all();
  return previous != run_;
}

std::string Site::url(Role role) const {
  auto bound = access_;
  bound.address.port = server_->port();
  return bound.url(role);
}

bool Site::has_token_in_url() const {
  return access_.token.shown == access_.token.value ||
         access_.read_token.shown == access_.read_token.value;
}

base::Result<std::filesystem::path> Site::write_urls() {
  const std::lock_guard lock(mutex_);
  if (!url_file_.empty()) return url_file_;
  const auto file = TRY(net::private_file("web"));
  TRY(base::write_file(file, url() + "\n" + url(Role::viewer) + "\n", base::FileMode::secret));
  return url_file_ = file;
}

void Site::follow(const std::stop_token& stop) {
  std::string run;
  std::optional<run::PathReader> reader;
  PageState page;
  base::nanoseconds interval = kMinUpdateInterval;
  for (bool is_last = false; !is_last;) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, stop, interval, [&] { return run_ != run; });
    const auto previous = std::exchange(run, run_);
    lock.unlock();

    is_last = stop.stop_requested();
    if (run != previous) {
      reader.emplace(store_.journal_of(run));
      page = {};
    }
    if (!reader) continue;

    const auto updated = update_page_state(page, *reader, store_, run);
    const auto began = std::chrono::steady_clock::now();
    if (!page.state().run.empty()) publish(page, updated ? "" : updated.error().what);
    interval = std::max<base::nanoseconds>(
        kMinUpdateInterval, kIdleFactor * (std::chrono::steady_clock::now() - began));
  }
}

void Site::publish(const PageState& page, const std::string& problem) {
  auto data = page_data(page, base::wall_now());
  if (!page.state().run.empty()) data.set("report", store_.report_of(page.state().run).string());
  if (!problem.empty()) data.set("problem", "This page is out of date. " + problem);
  auto event = fmt::format("data: {}\n\n", data.dump());
  auto snapshot = std::make_shared<const Snapshot>(
      Snapshot{page.state().run, std::move(data), std::move(event), metrics_text(page)});
  const std::lock_guard lock(mutex_);
  if (latest_ && latest_->event == snapshot->event) return;
  latest_ = std::move(snapshot);
  changed_.notify_all();
}

std::shared_ptr<const Site::Snapshot> Site::next_snapshot(
    const std::shared_ptr<const Snapshot>& known) {
  std::unique_lock lock(mutex_);
  // Directly after show(), the latest snapshot is still that of another run.
  changed_.wait_for(lock, kHeartbeatInterval, [&] {
    return has_ended_ || (latest_ != known && run::path_id_of(latest_->run) == run_);
  });
  return has_ended_ && latest_ == known ? nullptr : latest_;
}

HttpResponse Site::respond(const HttpRequest& request) {
  if (auto refusal = access_.refusal(request)) return *std::move(refusal);
  if (request.method == "POST") return control(request);
  const auto role = access_.role_of(request);
  if (request.path == "/") {
    auto data = next_snapshot({})->data;
    data.set("may_control", role == Role::controller);
    return {.type = "text/html; charset=utf-8", .body = live_page(data)};
  }
  if (request.path == "/events") return stream_events(role);
  if (request.path == "/metrics")
    return {.type = "text/plain; version=0.0.4; charset=utf-8", .body = next_snapshot({})->metrics};
  return {.status = 404, .body = "Page not found.\n"};
}

HttpResponse Site::stream_events(Role role) {
  // The deleter decrements the stream count when the response is destroyed.
  const bool is_full = ++streams_ > (role == Role::controller ? kMaxStreams : kMaxViewers);
  const std::shared_ptr<std::atomic<int>> counted(&streams_, [](auto* streams) { --*streams; });
  if (is_full) return {.status = 503, .body = "Too many viewers are connected.\n"};
  auto next = [this,
               counted,
               sent = std::shared_ptr<const Snapshot>()]() mutable -> std::optional<std::string> {
    const auto previous = std::exchange(sent, next_snapshot(sent));
    if (!sent) return std::nullopt;
    return sent == previous ? "event: alive\ndata:\n\n" : sent->event;
  };
  // X-Accel-Buffering stops nginx from buffering the events.
  return {.type = "text/event-stream",
          .headers = {{"X-Accel-Buffering", "no"}},
          .stream = std::move(next)};
}

HttpResponse Site::control(const HttpRequest& request) {
  const auto wanted =
      run::parse_control_request(request.path.empty() ? "" : request.path.substr(1));
  // A rollback has checks and a confirmation of its own, in the terminal.
  if (!wanted || wanted == run::ControlRequest::rollback)
    return {.status = 404, .body = "Unknown control request.\n"};
  const std::unique_lock lock(control_mutex_, std::try_to_lock);
  if (!lock) return {.status = 429, .body = "Another request is being handled. Try again.\n"};
  // An approval names its question, because the page may be stale. No question has the number 0.
  const auto run = next_snapshot({})->run;
  const auto question = base::parse_int(request.parameter("question"));
  const bool is_named = question && request.parameter("run") == run;
  const auto sent = run::send_request(store_,
                                      run,
                                      *wanted,
                                      fmt::format("the web page ({})", request.peer),
                                      is_named ? static_cast<std::uint64_t>(*question) : 0);
  if (!sent) return {.status = 409, .body = sent.error().what + "\n"};
  return {.status = 202};
}

}  // namespace web
