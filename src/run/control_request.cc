// SPDX-License-Identifier: Apache-2.0
#include "run/control_request.h"

#include "run/rollback_steps.h"
#include "run/ways_out.h"

#include <array>
#include <utility>

#include <fmt/format.h>

namespace run {

namespace {

constexpr std::array kRequestNames = {
    std::pair{ControlRequest::pause, std::string_view("pause")},
    std::pair{ControlRequest::abort, std::string_view("abort")},
    std::pair{ControlRequest::rollback, std::string_view("rollback")}};

std::optional<std::string> reject_pause(const RunState& state, bool is_active) {
  if (is_active) return std::nullopt;
  const auto resume = command_line(state.state_dir, {"resume", state.run});
  if (state.phase == Phase::running) {
    return fmt::format(
        "run {} is not active: natsctl was killed; resume it with: {}", state.run, resume);
  }
  return fmt::format(
      "run {} is already paused: {}; resume it with: {}", state.run, state.message, resume);
}

std::optional<std::string> reject_rollback(const RunState& state, bool is_active) {
  if (keeps_release(state.steps)) return "cannot roll back: this run changed no release";
  if (is_active || !nodes_to_roll_back(state).empty()) return std::nullopt;
  return fmt::format(
      "run {} has no upgraded nodes to roll back; to roll back an earlier run, pass its ID from "
      "natsctl runs: natsctl rollback RUN",
      state.run);
}

}  // namespace

std::string name_of(ControlRequest request) {
  for (const auto& [known, name] : kRequestNames) {
    if (known == request) return std::string(name);
  }
  return {};
}

std::optional<ControlRequest> parse_control_request(std::string_view name) {
  for (const auto& [request, known] : kRequestNames) {
    if (known == name) return request;
  }
  return std::nullopt;
}

std::optional<std::string> rejection_reason(ControlRequest request,
                                            const RunState& state,
                                            bool is_active) {
  if (request == ControlRequest::rollback) return reject_rollback(state, is_active);
  if (state.phase == Phase::finished)
    return fmt::format("run {} has already finished: {}", state.run, state.message);
  return request == ControlRequest::pause ? reject_pause(state, is_active) : std::nullopt;
}

}  // namespace run
