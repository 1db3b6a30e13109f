// SPDX-License-Identifier: Apache-2.0
#include "upgrade/live_view.h"

#include "output/views.h"

namespace upgrade {

namespace {

constexpr auto kRefreshInterval = std::chrono::milliseconds(250);  // redraw interval

std::unique_ptr<run::Observer> view_for(Session& session) {
  switch (session.settings.output) {
    case output::Output::jsonl:
      return std::make_unique<output::EventPrinter>(stdout);
    case output::Output::json:
      return std::make_unique<output::DocumentPrinter>(stdout);
    case output::Output::text:
      break;
  }
  return std::make_unique<output::ProgressView>(
      stdout, session.settings.terminal(), *session.clock);
}

}  // namespace

// Serializes access to the view: the runner's thread reports events, the view's own thread samples.
class LiveView::SerializedObserver final : public run::Observer {
 public:
  explicit SerializedObserver(run::Observer& view) : view_(view) {}

  void on_event(const run::Event& event) override {
    const std::lock_guard lock(mutex_);
    view_.on_event(event);
  }

  void on_snapshot(const cluster::Snapshot& snapshot) override {
    const std::lock_guard lock(mutex_);
    view_.on_snapshot(snapshot);
  }

 private:
  std::mutex mutex_;
  run::Observer& view_;
};

LiveView::LiveView(Session& session)
    : view_(view_for(session)),
      serialized_view_(std::make_unique<SerializedObserver>(*view_)),
      poll_thread_([this, &session](const std::stop_token& stop) {
        while (session.clock->wait(kRefreshInterval, stop))
          serialized_view_->on_snapshot(session.poller->latest());
      }) {}

LiveView::~LiveView() = default;

run::Observer& LiveView::observer() {
  return *serialized_view_;
}

void LiveView::end() {
  poll_thread_.request_stop();
  if (poll_thread_.joinable()) poll_thread_.join();
}

StopConditions::StopConditions(const Settings& settings,
                               base::Clock& clock,
                               std::optional<base::nanoseconds> time_limit,
                               std::function<bool()> has_request)
    : on_signal_(settings.graceful(), [this] { graceful_.request_stop(); }) {
  if (time_limit) deadline_ = clock.now() + *time_limit;
  wait_thread_ =
      std::jthread([this, &clock, has_request = std::move(has_request), deadline = deadline_](
                       const std::stop_token& stop) {
        while (clock.wait(kRefreshInterval, stop)) {
          if ((!deadline || clock.now() < *deadline) && !has_request()) continue;
          graceful_.request_stop();
          return;
        }
      });
}

StopConditions::~StopConditions() = default;

}  // namespace upgrade
