// SPDX-License-Identifier: Apache-2.0
#include "broker/subjects/sublist.h"

#include "broker/subjects/subject.h"
#include "broker/subjects/text_hash.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <mutex>
#include <unordered_map>

namespace broker {

namespace {

bool has_empty_token(std::string_view subject) {
  return subject.empty() || subject.front() == '.' || subject.back() == '.' ||
         subject.contains("..");
}

void add_route(Match& match, const std::shared_ptr<ConnectionHandle>& to) {
  if (!std::ranges::contains(match.routes, to)) match.routes.push_back(to);
}

// Returns the list in `group` that `member` belongs to. Routed interest on behalf of a leaf node
// has the same priority as a directly connected leaf node.
std::vector<SubscriptionPtr>& member_list(MatchedGroup& group, const Subscription& member) {
  switch (member.kind) {
    case Subscription::Kind::routed:
      return member.origin.empty() ? group.routed : group.leafs;
    case Subscription::Kind::leaf:
      return group.leafs;
    default:
      return group.local;
  }
}

void append(std::vector<SubscriptionPtr>& list, std::vector<SubscriptionPtr>& more) {
  list.insert(list.end(), std::move_iterator(more.begin()), std::move_iterator(more.end()));
}

// Merges groups of the same name that were found on different filters. O(n log n) in the number of
// groups.
void merge_groups(std::vector<MatchedGroup>& groups) {
  if (groups.size() < 2) return;
  std::stable_sort(
      groups.begin(), groups.end(), [](const auto& a, const auto& b) { return a.queue < b.queue; });
  auto last = groups.begin();
  for (auto next = last + 1; next != groups.end(); ++next) {
    if (next->queue != last->queue) {
      if (++last != next) *last = std::move(*next);
      continue;
    }
    append(last->local, next->local);
    append(last->routed, next->routed);
    append(last->leafs, next->leafs);
  }
  groups.erase(last + 1, groups.end());
}

void insert_into(std::vector<SubscriptionPtr>& list, const SubscriptionPtr& subscription) {
  subscription->list_index = static_cast<std::uint32_t>(list.size());
  list.push_back(subscription);
}

// Returns false if the list does not contain the subscription. O(1).
bool remove_from(std::vector<SubscriptionPtr>& list, const Subscription& subscription) {
  const std::uint32_t list_index = subscription.list_index;
  if (list_index >= list.size() || list[list_index].get() != &subscription) return false;
  std::swap(list[list_index], list.back());
  list[list_index]->list_index = list_index;
  list.pop_back();
  return true;
}

}  // namespace

// Subscriptions whose filter ends at this token, and the next level.
struct Sublist::Node {
  using Groups = std::map<std::string, std::vector<SubscriptionPtr>, std::less<>>;

  bool empty() const { return plain.empty() && groups == nullptr && next == nullptr; }

  void add_to(Match& match) const {
    for (const SubscriptionPtr& subscription : plain) {
      if (subscription->service_import != nullptr) {
        match.service_imports.push_back(subscription);
      } else if (subscription->kind == Subscription::Kind::routed) {
        add_route(match, subscription->to);
      } else if (subscription->kind == Subscription::Kind::leaf) {
        match.leafs.push_back(subscription);
      } else {
        match.plain.push_back(subscription);
      }
    }
    match.effort += plain.size();
    if (groups == nullptr) return;
    for (const auto& [queue, members] : *groups) {
      MatchedGroup& matched = match.groups.emplace_back(MatchedGroup{.queue = queue});
      for (const SubscriptionPtr& member : members)
        member_list(matched, *member).push_back(member);
      match.effort += members.size();
    }
  }

  void insert(const SubscriptionPtr& subscription) {
    if (subscription->queue.empty()) return insert_into(plain, subscription);
    if (groups == nullptr) groups = std::make_unique<Groups>();
    insert_into((*groups)[subscription->queue], subscription);
  }

  bool remove(const Subscription& subscription) {
    if (subscription.queue.empty()) return remove_from(plain, subscription);
    if (groups == nullptr) return false;
    const auto group = groups->find(subscription.queue);
    if (group == groups->end() || !remove_from(group->second, subscription)) return false;
    if (group->second.empty()) groups->erase(group);
    if (groups->empty()) groups.reset();
    return true;
  }

  std::vector<SubscriptionPtr> plain;
  std::unique_ptr<Groups> groups;  // by queue; null: none
  std::unique_ptr<Level> next;
};

// The tokens at one position of the filters.
struct Sublist::Level {
  bool empty() const { return tokens.empty() && any == nullptr && rest == nullptr; }

  Node& node_for(std::string_view token, bool last) {
    if (token == "*") return get_or_create(any);
    if (token == ">" && last) return get_or_create(rest);
    const auto found = tokens.find(token);
    return found != tokens.end() ? found->second : tokens[std::string(token)];
  }

  void collect(std::string_view subject, Match& match) const {
    ++match.effort;
    bool more = false;
    const std::string_view token = take_subject_token(subject, more);
    if (rest != nullptr) rest->add_to(match);
    if (any != nullptr) descend(*any, subject, more, match);
    const auto found = tokens.find(token);
    if (found != tokens.end()) descend(found->second, subject, more, match);
  }

  bool remove(std::string_view filter, const Subscription& subscription) {
    bool more = false;
    const std::string_view token = take_subject_token(filter, more);
    if (token == "*") return remove_below(any, filter, more, subscription);
    if (token == ">" && !more) return remove_below(rest, filter, more, subscription);
    const auto found = tokens.find(token);
    if (found == tokens.end()) return false;
    const bool removed = remove_at(found->second, filter, more, subscription);
    if (found->second.empty()) tokens.erase(found);
    return removed;
  }

  void for_each(const std::function<void(const Subscription&)>& visit) const {
    const auto visit_node = [&](const Node& node) {
      for (const auto& subscription : node.plain)
        visit(*subscription);
      if (node.groups != nullptr) {
        for (const auto& [queue, members] : *node.groups)
          for (const auto& member : members)
            visit(*member);
      }
      if (node.next != nullptr) node.next->for_each(visit);
    };
    for (const auto& [token, node] : tokens)
      visit_node(node);
    if (any != nullptr) visit_node(*any);
    if (rest != nullptr) visit_node(*rest);
  }

  std::unordered_map<std::string, Node, TextHash, std::equal_to<>> tokens;
  std::unique_ptr<Node> any;   // "*"
  std::unique_ptr<Node> rest;  // ">"

 private:
  static Node& get_or_create(std::unique_ptr<Node>& node) {
    if (node == nullptr) node = std::make_unique<Node>();
    return *node;
  }

  static void descend(const Node& node, std::string_view subject, bool more, Match& match) {
    if (!more) {
      node.add_to(match);
    } else if (node.next != nullptr) {
      node.next->collect(subject, match);
    }
  }

  static bool remove_at(Node& node,
                        std::string_view filter,
                        bool more,
                        const Subscription& subscription) {
    if (!more) return node.remove(subscription);
    if (node.next == nullptr) return false;
    const bool removed = node.next->remove(filter, subscription);
    if (node.next->empty()) node.next.reset();
    return removed;
  }

  static bool remove_below(std::unique_ptr<Node>& node,
                           std::string_view filter,
                           bool more,
                           const Subscription& subscription) {
    if (node == nullptr) return false;
    const bool removed = remove_at(*node, filter, more, subscription);
    if (node->empty()) node.reset();
    return removed;
  }
};

Sublist::Sublist() : root_(std::make_unique<Level>()) {}

Sublist::~Sublist() = default;

void Sublist::insert(const SubscriptionPtr& subscription) {
  const std::unique_lock lock(mutex_);
  std::string_view filter = subscription->subject;
  Level* level = root_.get();
  bool more = true;
  while (true) {
    const std::string_view token = take_subject_token(filter, more);
    Node& node = level->node_for(token, !more);
    if (!more) {
      node.insert(subscription);
      break;
    }
    if (node.next == nullptr) node.next = std::make_unique<Level>();
    level = node.next.get();
  }
  inserts_.fetch_add(1, std::memory_order_relaxed);
  generation_.fetch_add(1, std::memory_order_release);
}

bool Sublist::remove(const Subscription& subscription) {
  const std::unique_lock lock(mutex_);
  if (!root_->remove(subscription.subject, subscription)) return false;
  removes_.fetch_add(1, std::memory_order_release);
  generation_.fetch_add(1, std::memory_order_release);
  return true;
}

Match Sublist::match(std::string_view subject) const {
  Match match;
  if (has_empty_token(subject)) return match;
  const std::shared_lock lock(mutex_);
  root_->collect(subject, match);
  merge_groups(match.groups);
  if (!match.leafs.empty() || !match.groups.empty() || !match.service_imports.empty()) {
    match.scope = Match::MatchScope::more;
  } else if (!match.routes.empty()) {
    match.scope = Match::MatchScope::routes;
  }
  return match;
}

void Sublist::for_each(const std::function<void(const Subscription&)>& visit) const {
  const std::shared_lock lock(mutex_);
  root_->for_each(visit);
}

}  // namespace broker
