// SPDX-License-Identifier: Apache-2.0
#include "cluster/store_recovery.h"

#include "base/text.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/core.h>

namespace cluster {

namespace {

std::size_t count_file_streams_on(const std::string& node, const Snapshot& now) {
  std::set<std::pair<std::string_view, std::string_view>> streams;
  for (const auto& [reporter, sample] : now.nodes) {
    if (!sample.jetstream) continue;
    for (const auto& account : sample.jetstream->jsz.account_details) {
      for (const auto& stream : account.stream_detail) {
        const bool is_peer =
            stream.cluster &&
            std::ranges::count(stream.cluster->replicas, node, &nats::RaftPeer::name) > 0;
        if (stream.config.storage != "memory" && (reporter == node || is_peer))
          streams.emplace(account.name, stream.name);
      }
    }
  }
  return streams.size();
}

}  // namespace

// During store recovery, /healthz reports that the listeners are not open. It does so during
// shutdown too, but by then the server has had routes or clients.
bool is_recovering_store(const Sample& sample) {
  if (!has_jetstream(sample) || !sample.healthz) return false;
  const auto& error = sample.healthz->error;
  return error.contains("ready for connections") &&
         error.contains(is_clustered(sample) ? "route" : "server") &&
         sample.varz->routes.value_or(0) == 0 && sample.varz->total_connections.value_or(0) == 0;
}

std::string describe_store_recovery(const Sample& sample, const Snapshot& now) {
  auto text = sample.node + " is recovering its store";
  if (!sample.jetstream) return text;
  const auto& jsz = sample.jetstream->jsz;
  const auto total = count_file_streams_on(sample.node, now);
  text += jsz.streams < total
              ? fmt::format(": {} of {}", jsz.streams, base::count_of(total, "stream"))
              : fmt::format(": {} so far", base::count_of(jsz.streams, "stream"));
  if (jsz.consumers > 0) text += ", with " + base::count_of(jsz.consumers, "consumer");
  return text;
}

}  // namespace cluster
