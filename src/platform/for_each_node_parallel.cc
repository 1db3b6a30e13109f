// SPDX-License-Identifier: Apache-2.0
#include "platform/for_each_node_parallel.h"

#include "base/workers.h"

#include <algorithm>
#include <map>

namespace platform {

namespace {

// Limit for local work and tools such as kubectl, which each use CPU time and tens of MiB. High
// enough to hide their latency.
constexpr std::size_t kMaxLocalThreads = 32;

// Limit for remote hosts, which do the work themselves: a waiting ssh client takes one or two MiB
// and no CPU time. But each command takes six descriptors, of which a process often has only 1024.
// The monitoring of each node takes two more.
constexpr std::size_t kMaxRemoteThreads = 100;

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

}  // namespace

void for_each_node_parallel(const Nodes& nodes,
                            const std::function<void(const plan::Node&)>& work) {
  const auto groups = group_by_host(nodes);
  const auto start = [&](const std::vector<Nodes>& some, std::size_t max_threads) {
    return base::Workers(some.size(), max_threads, [&some, &work](std::size_t at) {
      for (const auto* node : some[at])
        work(*node);
    });
  };
  const auto remote = start(groups.remote, kMaxRemoteThreads);
  const auto local = start(groups.local, kMaxLocalThreads);
}

Sentences collect_sentences(const Nodes& nodes,
                            const std::function<Sentences(const plan::Node&)>& describe) {
  std::map<std::string, Sentences> by_node;
  Nodes distinct;
  for (const auto* node : nodes) {
    if (by_node.try_emplace(node->name).second) distinct.push_back(node);
  }
  for_each_node_parallel(distinct,
                         [&](const plan::Node& node) { by_node.at(node.name) = describe(node); });
  Sentences sentences;
  for (const auto& [node, of_node] : by_node) {
    for (const auto& sentence : of_node) {
      if (!std::ranges::contains(sentences, sentence)) sentences.push_back(sentence);
    }
  }
  return sentences;
}

}  // namespace platform
