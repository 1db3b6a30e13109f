// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/natsctl/own_time.h"

#include <chrono>

namespace bench {

namespace {

bool begins(const run::Event& event) {
  return event.is<run::StepStarted>();
}

bool ends(const run::Event& event) {
  return event.is<run::StepFinished>() || event.is<run::StepSkipped>() ||
         event.is<run::StepFailed>();
}

// "B/activate-release": only installs the binary.
bool waits_for_nothing(const std::string& step) {
  return step.ends_with("/activate-release");
}

double seconds(std::chrono::nanoseconds duration) {
  return std::chrono::duration<double>(duration).count();
}

}  // namespace

std::map<std::string, double> own_time(const std::vector<run::Event>& events) {
  std::map<std::string, double> own;
  const run::Event* ended = nullptr;
  const run::Event* started = nullptr;
  for (const auto& event : events) {
    if (event.node.empty()) continue;
    if (begins(event)) {
      if (ended && ended->node == event.node) own[event.node] += seconds(event.time - ended->time);
      started = &event;
    }
    if (ends(event)) {
      if (started && started->step == event.step && waits_for_nothing(event.step))
        own[event.node] += seconds(event.time - started->time);
      ended = &event;
    }
  }
  return own;
}

}  // namespace bench
