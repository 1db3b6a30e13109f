// SPDX-License-Identifier: Apache-2.0
#include "cluster/outage_meter.h"

#include "cluster/diagnosis.h"
#include "cluster/restart_risks.h"
#include "rules/behavior.h"

#include <algorithm>
#include <utility>

namespace cluster {

namespace {

constexpr auto kMaxShortOutage = std::chrono::seconds(5);
// The samples without a leader span less than the outage, by up to an interval at each end.
constexpr auto kMaxShortElection = kMaxShortOutage - std::chrono::seconds(2);
constexpr auto kMaxSampleAge = std::chrono::seconds(2);

// Returns the nodes without which a stream or durable consumer is offline.
std::set<std::string> find_indispensable_nodes(const RaftGroups& groups) {
  std::set<std::string> nodes;
  for (const auto& [key, group] : groups) {
    if (group.is_ephemeral() || restart_risk(group) == nullptr) continue;
    for (const auto& replica : group.replicas)
      nodes.insert(replica.node);
  }
  return nodes;
}

std::set<std::string> find_stream_leaders(const RaftGroups& groups) {
  std::set<std::string> nodes;
  for (const auto& [key, group] : groups) {
    if (group.consumer.empty() && group.leader() != nullptr) nodes.insert(group.leader()->node);
  }
  return nodes;
}

// Requires that this process has been healthy, and so is not starting.
bool serves_in_lame_duck_mode(const Snapshot& now, const std::string& node) {
  return rules::Behavior("lame-duck-stops-jetstream")
             .is_missing_in(now.nodes.at(node).varz->version) &&
         diagnose(now, node).health == Health::not_ready;
}

}  // namespace

// A single server is silent while it restarts, which is an outage.
void OutageMeter::update_unobserved(const Snapshot& now, base::Time time) {
  auto newest = last_response_;
  for (const auto& [node, sample] : now.nodes) {
    if ((sample.varz || sample.is_port_closed()) && last_healthy_.contains(node))
      newest = std::max(newest.value_or(sample.taken), sample.taken);
  }
  if (!newest) return;
  if (last_healthy_.size() < 2) newest = time;  // a gap then means that natsctl was suspended
  for (const auto& [node, last] : last_healthy_) {
    if ((last.is_indispensable || last.leads_stream) && now.find(node) != nullptr &&
        now.find(node)->contact == Contact::no_access &&
        diagnose(now, node).health == Health::unobserved)
      newest = last_response_.value_or(*newest);
  }
  const auto if_long = [](base::nanoseconds gap) {
    return gap > kMaxShortOutage ? gap : base::nanoseconds();
  };
  outages_.unobserved += if_long(*newest - last_response_.value_or(*newest));
  silence_ = if_long(time - *newest);
  last_response_ = newest;
}

bool OutageMeter::has_missing_stream(const std::string& node) const {
  return std::ranges::any_of(hosts_before_, [&](const auto& stream) {
    return stream.second == node && !groups_->contains(stream.first);
  });
}

// An outage that has ended while nobody was watching lasted until its server started, if it did.
void OutageMeter::take_up_outage(const std::string& node, const Sample& sample, bool is_healthy) {
  const auto earlier = earlier_.extract(node);
  if (earlier.empty()) return;
  const auto duration = earlier.mapped() + gap_;
  if (!is_healthy) {
    last_healthy_[node] = {.server_id = {},
                           .taken = sample.taken - duration,
                           .is_indispensable = true,
                           .unobserved = outages_.unobserved,
                           .has_been_offline = true};
  } else if (const auto uptime = sample.varz->now - sample.varz->start;
             uptime < gap_ + kMaxSampleAge) {
    outages_.longest = std::max<base::nanoseconds>(outages_.longest, duration - uptime);
  } else {
    outages_.began_earlier = true;
  }
}

void OutageMeter::update_outages(const Snapshot& now) {
  outages_.is_ongoing = false;
  outages_.offline_for.clear();
  for (const auto& [node, sample] : now.nodes) {
    const bool is_healthy = sample.varz && sample.healthz && sample.healthz->ok();
    if (sample.taken != base::Time()) take_up_outage(node, sample, is_healthy);
    if (const auto at = last_healthy_.find(node);
        !is_healthy && sample.varz && at != last_healthy_.end() &&
        at->second.server_id == sample.varz->server_id && serves_in_lame_duck_mode(now, node)) {
      at->second.taken = sample.taken;
      at->second.unobserved = outages_.unobserved;
      continue;
    }
    const bool is_down = !is_healthy && is_offline(now, diagnose(now, node));
    // The server may have got its stream only after its last healthy sample.
    if (is_down && (indispensable_.contains(node) || has_missing_stream(node))) {
      const auto [at, is_first] = last_healthy_.try_emplace(
          node, HealthySample{{}, sample.taken, true, false, outages_.unobserved});
      at->second.is_indispensable = true;
      outages_.began_earlier |= is_first;
    }
    if (const auto at = last_healthy_.find(node); at != last_healthy_.end()) {
      auto& last = at->second;
      const auto gap =
          sample.taken - last.taken - (outages_.unobserved + silence_ - last.unobserved);
      last.has_been_silent |= !sample.varz;
      last.has_been_offline |= is_down || (sample.varz && last.server_id != sample.varz->server_id);
      if (last.is_indispensable && last.has_been_offline) {
        outages_.is_ongoing |= is_down;
        if (is_down) outages_.offline_for[node] = gap;
        if (is_down || is_healthy)
          outages_.longest = std::max<base::nanoseconds>(outages_.longest, gap);
      } else if ((last.is_indispensable || last.leads_stream) && last.has_been_silent &&
                 is_healthy && last.server_id == sample.varz->server_id &&
                 gap > std::max<base::nanoseconds>(kMaxShortOutage, outages_.longest_silence)) {
        outages_.longest_silence = gap;
        outages_.silent_server = node;
      }
    }
    if (is_healthy)
      last_healthy_[node] = {sample.varz->server_id,
                             sample.taken,
                             indispensable_.contains(node),
                             leaders_.contains(node),
                             outages_.unobserved};
  }
}

void OutageMeter::remember_streams(const Baseline& before) {
  for (const auto& [node, baseline] : before) {
    if (!baseline.jetstream) continue;
    for (const auto& [key, stream] : baseline.jetstream->streams) {
      if (stream.storage != Storage::replicated) hosts_before_[key] = stream.leader;
    }
  }
}

void OutageMeter::continue_outages(std::map<std::string, base::nanoseconds> offline_for,
                                   base::nanoseconds gap) {
  earlier_ = std::move(offline_for);
  gap_ = gap;
}

Outages OutageMeter::outages() const {
  auto outages = outages_;
  outages.unobserved += silence_;
  return outages;
}

void OutageMeter::note_leaderless(const RaftGroupView& stream, base::nanoseconds duration) {
  if (duration <= std::max<base::nanoseconds>(kMaxShortElection, outages_.longest_leaderless))
    return;
  outages_.longest_leaderless = duration;
  outages_.leaderless_stream = stream.path();
}

void OutageMeter::observe(const Snapshot& now, base::Time time) {
  if (const auto groups = shared_raft_groups(now); std::exchange(groups_, groups) != groups) {
    indispensable_ = find_indispensable_nodes(*groups);
    leaders_ = find_stream_leaders(*groups);
  }
  update_unobserved(now, time);
  update_outages(now);
}

}  // namespace cluster
