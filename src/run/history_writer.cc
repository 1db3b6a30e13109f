// SPDX-License-Identifier: Apache-2.0
#include "run/history_writer.h"

#include "base/log.h"
#include "base/text.h"
#include "base/wait.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"
#include "release/complete_releases.h"
#include "release/kept_binary.h"
#include "run/change_of_run.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include <fmt/format.h>

namespace run {

namespace {

// The journal must have room for a change, but not for its history.
void try_to_record(Recorder& recorder, HistoryExtended facts) {
  if (const auto recorded = recorder.record({.data = std::move(facts)}); !recorded)
    base::log::warn("{}", recorded.error().what);
}

// A rollback that takes over an upgrade or a reload is a change of its own.
bool continues_change(const RunState& state, const HistoryEntry& earlier) {
  const auto own = change_of(state);
  return earlier.to == own.to && earlier.config_backup == own.config_backup &&
         state.predecessor->playbook == state.playbook &&
         (own.config_backup.empty() || own.command == earlier.command);
}

// A binary has been kept by now. An image is known only while the server runs it.
std::optional<PreviousBuild> find_previous_build(const RunnerContext& context,
                                                 const plan::Node& node,
                                                 const std::string& version) {
  auto& executor = *context.executors.at(node.name);
  if (!platform::traits_of(node.executor).uses_images) {
    const auto digest = release::read_kept_checksum(executor, node, version);
    if (!digest || digest->empty()) return std::nullopt;
    return PreviousBuild{.version = version, .digest = *digest, .directory = node.executor.dir};
  }
  if (release::running_version(node, context.poller.cached()) != version) return std::nullopt;
  const auto facts = executor.facts();
  if (!facts || !facts->running) return std::nullopt;
  return PreviousBuild{.version = version, .image = facts->running->image};
}

}  // namespace

HistoryWriter::HistoryWriter(RunnerContext& context, Recorder& recorder)
    : context_(context), recorder_(recorder) {
  for (const auto& [node, phase] : recorder.state().nodes) {
    if (is_changed(phase) && !recorder.state().digests.empty()) identified_.insert(node);
  }
}

// A binary from this machine is known in advance. A package or an image is known once it runs.
std::vector<std::string> HistoryWriter::find_new_digests() {
  const auto& state = recorder_.state();
  std::vector<std::string> found;
  for (const auto& [name, phase] : state.nodes) {
    const auto* node = context_.plan.find(name);
    if (node == nullptr || identified_.contains(name) ||
        state.version_before(name) == state.release)
      continue;
    const auto& sha256 = context_.plan.release_of(*node).sha256;
    const bool is_known = !sha256.empty() && !platform::traits_of(node->executor).uses_images;
    if (!is_known && !is_changed(phase)) continue;
    identified_.insert(name);
    auto digest =
        is_known ? "sha256:" + sha256 : context_.executors.at(name)->digest(state.release);
    if (!digest.empty() && !std::ranges::contains(state.digests, digest) &&
        !std::ranges::contains(found, digest))
      found.push_back(std::move(digest));
  }
  return found;
}

void HistoryWriter::collect_facts() {
  const auto& state = recorder_.state();
  HistoryExtended facts{.digests = find_new_digests()};
  if (state.predecessor && !state.handover && !std::exchange(has_sought_predecessor_, true)) {
    const auto history = read_history(context_.plan, context_.lease_executors);
    const auto earlier = history ? history->find_run(state.predecessor->run) : std::nullopt;
    if (earlier && continues_change(state, *earlier)) {
      facts.handover = *earlier;
    } else if (earlier) {
      superseded_ = *earlier;
      superseded_->result = id_of(Reason::superseded);
    }
  }
  if (facts.handover || !facts.digests.empty()) try_to_record(recorder_, std::move(facts));
}

void HistoryWriter::find_previous_builds() {
  const auto& state = recorder_.state();
  const auto change = change_of(state);
  std::vector<const plan::Node*> nodes;
  for (const auto& node : context_.plan.nodes) {
    if (std::ranges::contains(change.from, state.version_before(node.name)) &&
        !previous_builds_.contains(node.name))
      nodes.push_back(&node);
  }
  std::mutex mutex;
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    const auto build = find_previous_build(context_, node, state.version_before(node.name));
    const std::lock_guard lock(mutex);
    if (build) previous_builds_[node.name] = *build;
  });
}

std::string HistoryWriter::write(std::optional<Reason> result,
                                 const std::vector<std::string>& skipped) {
  std::vector<HistoryEntry> entries;
  if (superseded_) entries.push_back(*superseded_);
  entries.push_back(change_of(recorder_.state(), result));
  entries.back().updated = context_.clock.wall();

  if (!result) find_previous_builds();
  const auto errors =
      write_history(context_.plan, context_.lease_executors, entries, skipped, previous_builds_);
  if (errors.empty()) return {};
  std::vector<std::string> nodes;
  nodes.reserve(errors.size());
  for (const auto& [node, error] : errors)
    nodes.push_back(node);
  return fmt::format("The history on {} could not be updated: {}.",
                     base::join(nodes, ", "),
                     errors.begin()->second.what);
}

void HistoryWriter::update() {
  const auto& state = recorder_.state();
  if (state.phase != Phase::running || (!written_facts_ && !belongs_in_history(state))) return;
  collect_facts();
  const auto facts = state.digests.size() + state.operators.size() + state.approvers.size() +
                     state.accepted.entries.size();
  if (std::exchange(written_facts_, facts) == facts) return;
  if (const auto failure = write(std::nullopt, {}); !failure.empty())
    base::log::info("{}", failure);
}

std::string HistoryWriter::finish(Reason result, const std::vector<std::string>& unreachable) {
  if (!belongs_in_history(recorder_.state())) return {};
  if (unreachable.empty()) collect_facts();
  const base::CleanupScope cleanup;
  return write(result, unreachable);
}

void HistoryWriter::follow_successor() {
  const auto history = read_history(context_.plan, context_.lease_executors);
  const auto entry = history ? history->find_run(recorder_.run()) : std::nullopt;
  if (entry && entry->runs.back() != recorder_.run()) try_to_record(recorder_, {.handover = entry});
}

}  // namespace run
