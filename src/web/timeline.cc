// SPDX-License-Identifier: Apache-2.0
#include "web/timeline.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <functional>
#include <numeric>

namespace web {

namespace {

using base::Json;
using Values = std::vector<std::int64_t>;

// A chart is about 1,000 pixels wide, and the time to draw it grows with the number of its values.
constexpr std::size_t kMaxPointsPerCurve = 400;
constexpr std::size_t kMinPointsPerCurve = 100;
constexpr std::size_t kMaxPointsPerChart = 10'000;

constexpr std::chrono::minutes kLongestSilence{2};  // a live run writes samples more often

std::int64_t last_value(const Values& values) {
  return values.back();
}

std::int64_t max_value(const Values& values) {
  return *std::ranges::max_element(values);
}

std::int64_t mean_value(const Values& values) {
  return std::accumulate(values.begin(), values.end(), std::int64_t{0}) / std::ssize(values);
}

// Merges each `stride` points into one value. Returns null if no point has a value.
template <class Point, class Select>
Json curve(const std::vector<Point>& points,
           std::size_t stride,
           Select select,
           std::int64_t (*merge)(const Values&)) {
  auto merged = Json::array();
  bool has_value = false;
  for (std::size_t first = 0; first < points.size(); first += stride) {
    Values values;
    for (auto at = first; at < std::min(first + stride, points.size()); ++at) {
      const std::optional<std::int64_t> value = std::invoke(select, points[at]);
      if (value) values.push_back(*value);
    }
    has_value = has_value || !values.empty();
    merged.push(values.empty() ? Json() : Json(merge(values)));
  }
  return has_value ? merged : Json();
}

}  // namespace

void Timeline::Meter::read(const cluster::ServerStatus& status) {
  if (status.version.empty()) {
    received = sent = 0;
    return;
  }
  const bool has_restarted = status.uptime < reading.uptime || status.in_msgs < reading.in_msgs ||
                             status.out_msgs < reading.out_msgs;
  const auto before = has_restarted ? cluster::ServerStatus() : reading;
  const double seconds = base::to_seconds(status.uptime - before.uptime);
  if (seconds <= 0) return;  // no new sample since the last reading
  received = static_cast<double>(status.in_msgs - before.in_msgs) / seconds;
  sent = static_cast<double>(status.out_msgs - before.out_msgs) / seconds;
  reading = status;
}

void Timeline::apply(const run::Event& event, const playbook::ActionType& action) {
  if (event.is<run::PathContinued>() || event.is<run::PathStopped>()) return;
  // The next hop begins, or another process continues the run, after a pause or after natsctl was killed.
  const auto silence = previous_event_ ? event.time - *previous_event_ : base::nanoseconds{};
  if (is_stopped_ || event.is<run::RunResumed>() || silence > kLongestSilence) {
    resumptions_.push_back(now_);
  } else if (silence.count() > 0) {
    now_ += std::chrono::round<base::milliseconds>(silence).count();
  }
  previous_event_ = event.time;
  is_stopped_ = event.ending() != nullptr;

  if (const auto* started = event.as<run::RunStarted>()) {
    auto nodes = started->servers;
    nodes.push_back(started->temp_node);
    for (const auto& node : nodes) {
      if (!node.empty() && !std::ranges::contains(nodes_, node)) nodes_.push_back(node);
    }
  } else if (const auto* sample = event.as<run::ClusterSampled>()) {
    add_sample(*sample);
  } else if (!action.concerns_temp_node()) {
    track_restart(event, action);
  }
}

void Timeline::add_sample(const run::ClusterSampled& sample) {
  Point point{.time = now_};
  double received = 0;
  double sent = 0;
  for (const auto& node : nodes_) {
    const auto at = sample.servers.find(node);
    const auto status = at == sample.servers.end() ? cluster::ServerStatus() : at->second;
    point.clients.push_back(status.clients);
    if (status.leadership) point.lag = point.lag.value_or(0) + status.leadership->lag;
    // The first reading of a counter only sets its baseline.
    if (!meters_.contains(node) && status.version.empty()) continue;
    auto& meter = meters_.try_emplace(node, Meter{.reading = status}).first->second;
    meter.read(status);
    received += meter.received;
    sent += meter.sent;
  }

  if (!points_.empty()) {
    point.received = std::llround(received);
    point.sent = std::llround(sent);
  }
  if (sample.gaps) {
    point.handover_gap = sample.gaps->handover.count();
    point.plain_gap = sample.gaps->plain.count();
  }
  points_.push_back(std::move(point));
}

// A restart lasts from the start of the drain until the restarted server passes its gate.
void Timeline::track_restart(const run::Event& event, const playbook::ActionType& action) {
  const bool is_open = !restarts_.empty() && !restarts_.back().until;
  const bool has_failed = event.is<run::StepFailed>();
  if (!is_open && event.is<run::StepStarted>() &&
      (action.restarts_member() || action.effect == playbook::Effect::drains_server)) {
    restarts_.push_back({.node = event.node, .from = now_});
  } else if (is_open &&
             (has_failed || (event.is<run::StepFinished>() && action.restarts_member()))) {
    restarts_.back().until = now_;
    restarts_.back().has_failed = has_failed;
  }
}

Json Timeline::to_json() const {
  const auto max_points = std::clamp(kMaxPointsPerChart / std::max<std::size_t>(nodes_.size(), 1),
                                     kMinPointsPerCurve,
                                     kMaxPointsPerCurve);
  const auto stride = std::max<std::size_t>((points_.size() + max_points - 1) / max_points, 1);

  auto clients = Json::array();
  for (std::size_t index = 0; index < nodes_.size(); ++index) {
    const auto of_node = [index](const Point& point) {
      return index < point.clients.size() ? point.clients[index] : 0;  // a later hop has added it
    };
    clients.push(Json::object(
        {{"node", nodes_[index]}, {"values", curve(points_, stride, of_node, last_value)}}));
  }

  auto restarts = Json::array();
  for (const auto& restart : restarts_) {
    restarts.push(Json::object({{"node", restart.node},
                                {"from", restart.from},
                                {"until", restart.until.value_or(now_)},
                                {"failed", restart.has_failed}}));
  }

  return Json::object({{"end", now_},
                       {"times", curve(points_, stride, &Point::time, last_value)},
                       {"clients", std::move(clients)},
                       {"received", curve(points_, stride, &Point::received, mean_value)},
                       {"sent", curve(points_, stride, &Point::sent, mean_value)},
                       {"lag", curve(points_, stride, &Point::lag, max_value)},
                       {"handover_gap", curve(points_, stride, &Point::handover_gap, max_value)},
                       {"plain_gap", curve(points_, stride, &Point::plain_gap, max_value)},
                       {"restarts", std::move(restarts)},
                       {"resumptions", Json(resumptions_)}});
}

}  // namespace web
