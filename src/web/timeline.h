// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "playbook/action_type.h"
#include "run/event.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace web {

// Chart data, built from a run's events. Times are milliseconds of active run time, so an overnight
// pause leaves no gap in the charts. No I/O.
class Timeline {
 public:
  // Adds an event to the charts. `action` is the type of action performed by the event's step.
  void apply(const run::Event& event, const playbook::ActionType& action);

  // Returns an array of values for each series, plus the server restart intervals. A series is null
  // if it was never measured. Long runs are downsampled, using the mean for rates and the maximum
  // for lag and gaps so that peaks are preserved.
  base::Json to_json() const;

 private:
  struct Point {
    std::int64_t time = 0;
    std::vector<std::int64_t> clients = {};     // in the order of `nodes_`
    std::optional<std::int64_t> received = {};  // messages per second across all servers
    std::optional<std::int64_t> sent = {};
    std::optional<std::int64_t> lag = {};
    std::optional<std::int64_t> handover_gap = {};
    std::optional<std::int64_t> plain_gap = {};
  };

  // A server's message counters, and the message rates computed from the last two samples.
  struct Meter {
    cluster::ServerStatus reading = {};
    double received = 0;
    double sent = 0;

    void read(const cluster::ServerStatus& status);
  };

  struct Restart {
    std::string node = {};
    std::int64_t from = 0;
    std::optional<std::int64_t> until = {};
    bool has_failed = false;
  };

  void add_sample(const run::ClusterSampled& sample);
  void track_restart(const run::Event& event, const playbook::ActionType& action);

  std::vector<std::string> nodes_;
  std::vector<Point> points_;
  std::map<std::string, Meter> meters_;
  std::vector<Restart> restarts_;
  std::vector<std::int64_t> resumptions_;
  std::int64_t now_ = 0;
  std::optional<base::WallTime> previous_event_;
  bool is_stopped_ = false;
};

}  // namespace web
