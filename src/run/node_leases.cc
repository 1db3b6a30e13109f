// SPDX-License-Identifier: Apache-2.0
#include "run/node_leases.h"

#include "base/text.h"
#include "base/wait.h"
#include "platform/for_each_node_parallel.h"

#include <mutex>

#include <fmt/format.h>

namespace run {

using base::Error;
using base::ErrorCode;
using base::Result;

namespace {

// The commands that handle a lease must not renew the leases in turn.
base::WaitContext without_callbacks() {
  const auto& outer = base::wait_context();
  return {.clock = outer.clock, .stop = outer.stop, .stop_cleanup = outer.stop_cleanup};
}

}  // namespace

LeaseOwner LeaseOwner::parse(const std::string& text) {
  const auto slash = text.rfind('/');
  if (slash == std::string::npos) return {.run = text, .process = {}, .host = {}};
  return {.run = text.substr(0, slash), .process = text.substr(slash + 1), .host = {}};
}

NodeLeases::NodeLeases(const plan::Plan& plan,
                       Executors& executors,
                       base::Clock& clock,
                       LeaseOwner owner,
                       bool take_over)
    : plan_(plan),
      executors_(executors),
      clock_(clock),
      owner_(std::move(owner)),
      take_over_(take_over) {}

std::vector<std::string> NodeLeases::all_nodes() const {
  std::vector<std::string> nodes;
  for (const auto& [node, executor] : executors_)
    nodes.push_back(node);
  return nodes;
}

// Processes the nodes in parallel, because each host adds latency. A node that is no longer in the
// plan is processed separately.
void NodeLeases::for_each_node(const std::vector<std::string>& nodes,
                               const std::function<void(const std::string& node)>& action) const {
  const base::WaitScope scope(without_callbacks());
  std::vector<const plan::Node*> found;
  for (const auto& name : nodes) {
    if (const auto* node = plan_.find(name)) {
      found.push_back(node);
    } else {
      action(name);
    }
  }
  platform::for_each_node_parallel(found, [&](const plan::Node& node) { action(node.name); });
}

// An empty `owner_state` forbids taking over leases.
Result<void> NodeLeases::take_lease(platform::Executor& executor,
                                    const platform::Executor::Lease& lease,
                                    const OwnerState& owner_state) {
  auto taken = executor.take_lease(lease, clock_.wall());
  if (taken || taken.error().code != ErrorCode::refused || !owner_state) return taken;
  const auto held = TRY(executor.read_lease());
  if (!held) return executor.take_lease(lease, clock_.wall());  // it was released concurrently
  const bool is_local = held->host == owner_.host;
  const auto holder = is_local ? owner_state(held->owner) : Holder::dead;
  if (holder == Holder::alive) return taken;
  if (take_over_ || (is_local && holder == Holder::dead_and_resumable)) {
    TRY(executor.release_lease(held->owner));
    return executor.take_lease(lease, clock_.wall());
  }
  return Error(
      ErrorCode::refused,
      taken.error().what +
          (is_local
               ? "; natsctl was killed, and its run is in another state directory: resume it from "
                 "there with natsctl resume, or take over the lease with --take-over"
               : "; if that natsctl process no longer runs, take over the lease with --take-over"));
}

Result<void> NodeLeases::take(const std::string& node, const OwnerState& owner_state) {
  const base::WaitScope scope(without_callbacks());
  const platform::Executor::Lease lease{
      .owner = owner_.text(), .host = owner_.host, .expires = clock_.wall() + kLeaseDuration};
  auto taken = take_lease(*executors_.at(node), lease, owner_state);
  if (!taken) return std::move(taken).error().in(fmt::format("node '{}'", node));
  return {};
}

Result<void> NodeLeases::take_all(const OwnerState& owner_state) {
  std::mutex mutex;
  std::map<std::string, Error> refused;
  for_each_node(all_nodes(), [&](const std::string& node) {
    auto taken = take(node, owner_state);
    const std::lock_guard guard(mutex);
    if (taken) {
      renewed_[node] = clock_.now();
    } else {
      refused.emplace(node, std::move(taken).error());
    }
  });
  if (refused.empty()) return {};
  release_all(owner_state);
  std::vector<std::string> errors;
  for (const auto& [node, error] : refused)
    errors.push_back(error.what);
  return Error(refused.begin()->second.code, base::join(errors, "\n"));
}

std::string NodeLeases::other_owner(const OwnerState& owner_state) const {
  std::mutex mutex;
  std::string found;
  for_each_node(all_nodes(), [&](const std::string& node) {
    const auto held = executors_.at(node)->read_lease();
    if (!held || !*held || (*held)->expires <= clock_.wall()) return;
    const auto& lease = **held;
    const bool is_dead = lease.host == owner_.host && owner_state(lease.owner) != Holder::alive;
    const auto run = LeaseOwner::parse(lease.owner).run;
    if (is_dead || run == owner_.run) return;
    const std::lock_guard guard(mutex);
    found = fmt::format("run {} on {} is changing these servers", run, lease.host);
  });
  return found;
}

Result<void> NodeLeases::renew(const std::string& node) {
  if (node == last_renewed_node_ && clock_.now() - last_renewal_ < kRenewalGrace) return {};
  TRY(take(node, nullptr));
  last_renewed_node_ = node;
  renewed_[node] = last_renewal_ = clock_.now();
  return {};
}

void NodeLeases::keep() {
  const std::unique_lock lock(keep_mutex_, std::try_to_lock);
  if (!lock) return;
  std::vector<std::string> due;
  for (auto& [node, renewed] : renewed_) {
    if (clock_.now() - renewed < kRenewInterval) continue;
    due.push_back(node);
    renewed = clock_.now();
  }
  if (due.empty()) return;
  for_each_node(due, [this](const std::string& node) { static_cast<void>(take(node, nullptr)); });
}

// Returns the owner whose lease on this node may be released by this run.
std::string NodeLeases::releasable_owner(platform::Executor& executor,
                                         const OwnerState& owner_state) const {
  const auto held =
      this->held() ? Result<std::optional<platform::Executor::Lease>>({}) : executor.read_lease();
  const bool is_stale_own_lease = held && *held && (*held)->host == owner_.host &&
                                  LeaseOwner::parse((*held)->owner).run == owner_.run &&
                                  owner_state((*held)->owner) == Holder::dead_and_resumable;
  return is_stale_own_lease ? (*held)->owner : owner_.text();
}

void NodeLeases::release_all(const OwnerState& owner_state) {
  const base::CleanupScope cleanup;
  for_each_node(all_nodes(), [&](const std::string& node) {
    auto& executor = *executors_.at(node);
    // A lease that cannot be released expires.
    static_cast<void>(executor.release_lease(releasable_owner(executor, owner_state)));
  });
  renewed_.clear();
  last_renewed_node_.clear();
}

}  // namespace run
