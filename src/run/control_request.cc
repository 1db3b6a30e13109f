// SPDX-License-Identifier: Apache-2.0
#include "run/control_request.h"

#include "playbook/operation_type.h"
#include "run/path_reader.h"
#include "run/recovery_options.h"

#include <array>
#include <utility>

#include <fmt/format.h>

namespace run {

namespace {

constexpr std::array kRequestNames = {
    std::pair{ControlRequest::pause, std::string_view("pause")},
    std::pair{ControlRequest::abort, std::string_view("abort")},
    std::pair{ControlRequest::rollback, std::string_view("rollback")},
    std::pair{ControlRequest::approve, std::string_view("approve")}};

constexpr std::array kApproveNames = {
    std::pair{Approve::never, std::string_view("never")},
    std::pair{Approve::first_node, std::string_view("first-node")},
    std::pair{Approve::each_node, std::string_view("each-node")}};

template <class Names, class Value>
std::string name_in(const Names& names, Value value) {
  for (const auto& [known, name] : names) {
    if (known == value) return std::string(name);
  }
  return {};
}

template <class Value, class Names>
std::optional<Value> value_in(const Names& names, std::string_view name) {
  for (const auto& [value, known] : names) {
    if (known == name) return value;
  }
  return std::nullopt;
}

std::string describe_finished_run(const RunState& state) {
  return fmt::format("run {} has already finished: {}", path_id_of(state.run), message_of(state));
}

std::string describe_idle_run(const RunState& state) {
  const auto run = path_id_of(state.run);
  const auto resume = command_line(state.state_dir, {"resume", run});
  if (!result_of(state))
    return fmt::format("run {} is not active: natsctl was killed; resume it with: {}", run, resume);
  return fmt::format(
      "run {} is already paused: {}; resume it with: {}", run, message_of(state), resume);
}

std::optional<std::string> reject_rollback(const RunState& state, bool is_active) {
  const auto run = path_id_of(state.run);
  if (playbook::operation_of(state.steps).is_undone_by_new_run ||
      (is_active && state.path.is_between_hops))
    return "cannot roll back while the run is in progress; pause it first with: " +
           command_line(state.state_dir, {"pause", run});
  if (state.reason == Reason::superseded) return describe_finished_run(state);
  // The rollback's own checks examine the obstacles again, and name them.
  const auto verdict = assess_rollback(state, {});
  if (verdict == Rollback::not_applicable)
    return "cannot roll back: this run did not change any server's version";
  if (is_active || verdict != Rollback::nothing_to_undo || !state.undo.empty()) return std::nullopt;
  if (is_later_hop(state.run) && state.phase != Phase::finished)
    return fmt::format(
        "no server has been upgraded to {} yet; to roll back the hop before, first abort the run "
        "with: {}",
        state.release,
        command_line(state.state_dir, {"abort", run}));
  return fmt::format(
      "run {} has no upgraded nodes to roll back; to roll back an earlier run, pass its ID from "
      "natsctl runs: natsctl rollback RUN",
      run);
}

}  // namespace

std::string name_of(ControlRequest request) {
  return name_in(kRequestNames, request);
}

std::optional<ControlRequest> parse_control_request(std::string_view name) {
  return value_in<ControlRequest>(kRequestNames, name);
}

std::string name_of(Approve approve) {
  return name_in(kApproveNames, approve);
}

std::optional<Approve> parse_approve(std::string_view name) {
  return value_in<Approve>(kApproveNames, name);
}

std::optional<std::string> rejection_reason(ControlRequest request,
                                            const RunState& state,
                                            bool is_active) {
  if (request == ControlRequest::rollback) return reject_rollback(state, is_active);
  if (!can_resume(state)) return describe_finished_run(state);
  if (request != ControlRequest::abort && !is_active) return describe_idle_run(state);
  if (request == ControlRequest::approve && !state.question)
    return fmt::format("run {} is not waiting for approval", path_id_of(state.run));
  return std::nullopt;
}

base::Result<void> send_request(const RunStore& store,
                                const std::string& run,
                                ControlRequest request,
                                const std::string& by,
                                std::optional<std::uint64_t> question) {
  const auto state = fold(TRY(load_path(store.journal_of(run))));
  const bool is_active = store.is_active(run);
  if (const auto rejection = rejection_reason(request, state, is_active))
    return base::Error(base::ErrorCode::refused, *rejection);
  if (!is_active) {
    return base::Error(
        base::ErrorCode::refused,
        fmt::format("no natsctl process is executing run {}; use: {}",
                    path_id_of(run),
                    command_line(state.state_dir, {name_of(request), path_id_of(run)})));
  }
  if (request != ControlRequest::approve) return store.write_request(run, request, by);
  if (question && *question != state.question->seq)
    return base::Error(
        base::ErrorCode::refused,
        "nothing was approved, because the run now asks another question: " + state.question->text);
  return store.write_approval(state.run, state.question->seq, by);
}

}  // namespace run
