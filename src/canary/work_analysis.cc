// SPDX-License-Identifier: Apache-2.0
#include "canary/work_analysis.h"

#include <algorithm>
#include <utility>

namespace canary {

const findings::Kind kWorkStuck(
    {.id = "work-stuck",
     .severity = findings::Severity::risk,
     .why = "The work moves only on old servers, so finishing the run would stop it altogether.",
     .explanation =
         "A consumer, mirror, source or subscription stopped moving on an updated server while "
         "messages were waiting. It moved again on an old server, and stopped again on the updated "
         "one. The run pauses, with that work on an old server. natsctl does not roll back by "
         "itself, because an application can also hang for reasons of its own."
         "\n\nThe log of the updated server may show the cause, such as a permission that no "
         "longer matches. Fix it and resume, or roll back."});

namespace {

using cluster::Backlog;
using cluster::Work;

// How long a checkpoint waits for frequent work that has no backlog. The silence of a subscription shows
// only once its requesters have timed out and sent again.
constexpr base::nanoseconds kMaxWaitForMessages = std::chrono::milliseconds(2500);
constexpr base::nanoseconds kMaxWaitForRequesters = std::chrono::seconds(6);
// A longer wait is a pause, or a long job.
constexpr base::nanoseconds kMaxShortWait = std::chrono::seconds(3);

std::string symptom_of(const Work& work) {
  if (work.type == Work::Type::mqtt_session) return "This MQTT session receives or acks nothing";
  switch (work.progress.backlog()) {
    case Backlog::undelivered:
      return "This consumer delivers nothing to its waiting clients";
    case Backlog::unrequested:
      return "This consumer has a backlog, but gets no requests";
    case Backlog::unacked:
      return "This consumer gets no acks";
    case Backlog::uncopied:
      return "This stream copies nothing from its origin";
    default:
      return "The subscribers of this subject receive nothing";
  }
}

}  // namespace

findings::Finding describe_stuck(const Work& work) {
  return kWorkStuck.at(
      work.path, symptom_of(work) + " on the updated servers.", "Check their logs.");
}

bool WorkAnalysis::Item::is_covered() const {
  return has_passed &&
         work.progress.waited() < std::max(kMaxShortWait, 2 * work.progress.longest_wait());
}

void WorkAnalysis::update(Items& items, std::vector<Work> work) {
  absent_.merge(items);
  for (auto& latest : work) {
    auto known = absent_.extract(latest.key);
    auto& item = known ? items.insert(std::move(known)).position->second : items[latest.key];
    if (latest.progress.moved_by() != item.work.progress.moved_by())
      item.is_excused = item.has_waited_on_old_server = false;
    item.work = std::move(latest);

    const auto& progress = item.work.progress;
    const auto canary = canaries_.find(progress.moved_on());
    item.has_passed |= canary != canaries_.end() && progress.has_moved_since(canary->second);
    // The client's server runs an MQTT session, wherever its leader is.
    const auto& server = item.work.type == Work::Type::mqtt_session
                             ? traffic_.server_of(item.work.subject)
                             : item.work.leader;
    const bool is_on_old_server =
        canaries_.empty() || (!server.empty() && !canaries_.contains(server));
    item.has_waited_on_old_server |= is_on_old_server && progress.waited() >= kMaxShortWait;
    item.is_excused |= (canaries_.empty() && progress.is_stuck()) ||
                       (item.work.has_exited && (is_on_old_server || item.has_passed));
  }
}

void WorkAnalysis::observe(std::vector<Work> work) {
  update(jetstream_, std::move(work));
}

void WorkAnalysis::add_connections(const clients::Connections& all, base::Time time) {
  std::set<std::string> deliver_subjects;
  for (const auto& [key, item] : jetstream_)
    deliver_subjects.insert(item.work.subject);
  traffic_.add(all, time, canaries_, deliver_subjects);
  auto work = traffic_.work();
  std::erase_if(work, [&](const Work& one) { return deliver_subjects.contains(one.subject); });
  update(subscriptions_, std::move(work));
}

std::vector<const WorkAnalysis::Item*> WorkAnalysis::all() const {
  std::vector<const Item*> items;
  for (const auto* some : {&jetstream_, &subscriptions_}) {
    for (const auto& [key, item] : *some)
      items.push_back(&item);
  }
  return items;
}

const Work* WorkAnalysis::find(const std::string& key) const {
  for (const auto* items : {&jetstream_, &subscriptions_}) {
    if (const auto at = items->find(key); at != items->end()) return &at->second.work;
  }
  return nullptr;
}

std::vector<const Work*> WorkAnalysis::awaited(const Checkpoint& checkpoint, base::Time now) const {
  std::vector<const Work*> work;
  const auto is_awaited = [&](const Item& item) {
    const auto& progress = item.work.progress;
    const bool has_new_leader =
        !item.work.leader.empty() && item.work.leader != progress.moved_on();
    if (item.is_excused ||
        (progress.has_moved_since(checkpoint.since) && (item.has_passed || !has_new_leader)))
      return false;
    if (progress.backlog() == Backlog::none) {
      const bool is_new_subscription =
          item.work.type == Work::Type::subscription && !item.has_passed && checkpoint.can_compare;
      return progress.is_frequent() &&
             now - checkpoint.since <
                 (is_new_subscription ? kMaxWaitForRequesters : kMaxWaitForMessages);
    }
    // Work that is known to pause would hold up every turn.
    const bool pauses =
        item.work.type == Work::Type::copy || progress.longest_wait() > kMaxShortWait;
    return !progress.is_stuck() && (checkpoint.is_last_chance || !item.has_passed || !pauses) &&
           (checkpoint.can_compare || progress.backlog() != Backlog::silent);
  };
  for (const auto* item : all()) {
    if (is_awaited(*item)) work.push_back(&item->work);
  }
  return work;
}

std::vector<const Work*> WorkAnalysis::stuck() const {
  std::vector<const Work*> work;
  for (const auto* item : all()) {
    if (!item->is_excused && item->work.progress.is_stuck() && !has_working_neighbor(item->work))
      work.push_back(&item->work);
  }
  return work;
}

void WorkAnalysis::excuse(const std::string& key) {
  for (auto* items : {&jetstream_, &subscriptions_}) {
    if (const auto at = items->find(key); at != items->end()) at->second.is_excused = true;
  }
}

bool WorkAnalysis::has_other_explanation(const Work& work) const {
  if (work.type == Work::Type::subscription) return work.progress.backlog() == Backlog::silent;
  const auto item = jetstream_.find(work.key);
  return work.has_exited || has_working_neighbor(work) ||
         (item != jetstream_.end() && item->second.has_waited_on_old_server);
}

// Devices lose power and coverage without closing their connections.
bool WorkAnalysis::has_working_neighbor(const Work& session) const {
  if (session.type != Work::Type::mqtt_session) return false;
  const auto since = session.progress.seen() - session.progress.waited() / 2;
  const auto server = traffic_.server_of(session.subject);
  return std::ranges::any_of(jetstream_, [&](const auto& entry) {
    const auto& other = entry.second.work;
    return other.type == session.type && other.progress.has_moved_since(since) &&
           canaries_.contains(other.leader) == canaries_.contains(session.leader) &&
           traffic_.server_of(other.subject) == server;
  });
}

std::vector<std::string> WorkAnalysis::untested() const {
  std::vector<std::string> first;
  std::vector<std::string> others;
  std::set<std::pair<Work::Type, std::string>> kinds;
  for (const auto& [key, item] : jetstream_) {
    if (item.has_passed || item.is_excused || canaries_.contains(item.work.leader)) continue;
    (kinds.emplace(item.work.type, item.work.account).second ? first : others).push_back(key);
  }
  first.append_range(others);
  return first;
}

// Monitoring does not show whose consumer is stuck, so that casts doubt on all of the account's workers.
std::set<std::string> WorkAnalysis::doubted_applications() const {
  std::set<std::string> failing_accounts;
  for (const auto& [key, item] : jetstream_) {
    if (!item.is_covered() && item.work.progress.backlog() != Backlog::none &&
        !item.work.has_exited)
      failing_accounts.insert(item.work.account);
  }
  const auto fails = [&](const std::string& account) { return failing_accounts.contains(account); };
  std::set<std::string> doubted;
  for (const auto& [application, evidence] : traffic_.evidence()) {
    if (std::ranges::any_of(evidence.consuming_accounts, fails)) doubted.insert(application);
  }
  return doubted;
}

std::set<std::string> WorkAnalysis::passed_applications() const {
  const auto doubted = doubted_applications();
  std::set<std::string> passed;
  for (const auto& [application, evidence] : traffic_.evidence()) {
    if (evidence.has_traffic && !doubted.contains(application)) passed.insert(application);
  }
  return passed;
}

WorkAnalysis::Coverage WorkAnalysis::coverage() const {
  Coverage coverage;
  for (const auto* item : all()) {
    if (item->work.type == Work::Type::copy) continue;  // counts as a stream
    const bool is_subscription = item->work.type == Work::Type::subscription;
    const auto name = (is_subscription ? "subscription " : "consumer ") + item->work.path;
    if (item->is_covered())
      ++(is_subscription ? coverage.subscriptions : coverage.consumers);
    else if (coverage.uncovered.empty() || coverage.uncovered.back() != name)
      coverage.uncovered.push_back(name);
  }
  return coverage;
}

}  // namespace canary
