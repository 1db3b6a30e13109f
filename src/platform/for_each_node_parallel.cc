// SPDX-License-Identifier: Apache-2.0
#include "platform/for_each_node_parallel.h"

#include "base/wait.h"

#include <atomic>
#include <map>
#include <thread>

namespace platform {

namespace {

// Limit for local work and programs such as kubectl, which take tens of MiB and CPU time each. High
// enough to hide their waiting times.
constexpr std::size_t kMaxLocalThreads = 32;

// Limit for remote hosts, which do the work themselves: a waiting ssh client takes one or two MiB
// and no CPU time. But each command takes six descriptors, of which a process often has only 1024.
constexpr std::size_t kMaxRemoteThreads = 128;

using Nodes = std::vector<const plan::Node*>;

// Groups of nodes that one thread processes sequentially, in the given order: one group per remote
// host, and one per local node.
struct Groups {
  std::vector<Nodes> local;
  std::vector<Nodes> remote;
};

Groups group_by_host(const Nodes& nodes) {
  Groups groups;
  std::map<std::string, std::size_t> group_index;
  for (const auto* node : nodes) {
    if (!node->executor.is_remote()) {
      groups.local.push_back({node});
      continue;
    }
    const auto [at, is_new] = group_index.emplace(node->executor.host, groups.remote.size());
    if (is_new) groups.remote.emplace_back();
    groups.remote[at->second].push_back(node);
  }
  return groups;
}

// A thread pool that processes the groups.
class ThreadPool {
 public:
  ThreadPool(std::vector<Nodes> groups,
             std::size_t max_threads,
             const std::function<void(const plan::Node&)>& work)
      : groups_(std::move(groups)), work_(work) {
    for (std::size_t i = 0; i < std::min(max_threads, groups_.size()); ++i)
      threads_.emplace_back([this] { process_groups(); });
  }

 private:
  void process_groups() {
    const base::WaitScope scope(wait_context_);
    for (auto at = next_++; at < groups_.size(); at = next_++) {
      for (const auto* node : groups_[at])
        work_(*node);
    }
  }

  std::vector<Nodes> groups_;
  const std::function<void(const plan::Node&)>& work_;
  const base::WaitContext& wait_context_ = base::wait_context();  // of the calling thread
  std::atomic<std::size_t> next_ = 0;
  std::vector<std::jthread> threads_;  // last, so that the threads are joined first
};

}  // namespace

void for_each_node_parallel(const Nodes& nodes,
                            const std::function<void(const plan::Node&)>& work) {
  auto groups = group_by_host(nodes);
  const ThreadPool remote(std::move(groups.remote), kMaxRemoteThreads, work);
  const ThreadPool local(std::move(groups.local), kMaxLocalThreads, work);
}

}  // namespace platform
