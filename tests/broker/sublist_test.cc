// SPDX-License-Identifier: Apache-2.0
#include "broker/subjects/sublist.h"

#include "broker/subjects/match_cache.h"
#include "broker/subjects/subject.h"

#include <algorithm>
#include <random>
#include <thread>

#include <doctest/doctest.h>

using namespace broker;

namespace {

SubscriptionPtr make(std::string subject, std::string queue = {}) {
  auto subscription = std::make_shared<Subscription>();
  subscription->subject = std::move(subject);
  subscription->queue = std::move(queue);
  return subscription;
}

std::vector<std::string> plain_filters(const Match& match) {
  std::vector<std::string> filters;
  for (const auto& each : match.plain)
    filters.push_back(each->subject);
  std::sort(filters.begin(), filters.end());
  return filters;
}

// Uses few distinct tokens, so that random filters and subjects match often.
std::string random_subject(std::minstd_rand& random, const std::vector<std::string>& tokens) {
  std::string subject;
  const auto count = random() % 4 + 1;
  for (unsigned i = 0; i < count; ++i) {
    std::string token = tokens[random() % tokens.size()];
    if (token == ">" && i + 1 < count) token = "*";
    subject += (i > 0 ? "." : "") + token;
  }
  return subject;
}

}  // namespace

TEST_SUITE("broker: sublist") {
  TEST_CASE("the sublist matches like a comparison with every filter") {
    std::minstd_rand random(7);
    Sublist tree;
    std::vector<SubscriptionPtr> all;
    for (int round = 0; round < 2000; ++round) {
      if (all.size() < 60 || random() % 2 == 0) {
        all.push_back(make(random_subject(random, {"a", "b", "c", "*", ">"})));
        tree.insert(all.back());
      } else {
        const auto which = random() % all.size();
        REQUIRE(tree.remove(*all[which]));
        all.erase(all.begin() + static_cast<std::ptrdiff_t>(which));
      }
      const std::string subject = random_subject(random, {"a", "b", "c"});
      std::vector<std::string> expected;
      for (const auto& each : all) {
        if (matches(each->subject, subject)) expected.push_back(each->subject);
      }
      std::sort(expected.begin(), expected.end());
      CAPTURE(subject);
      REQUIRE(plain_filters(tree.match(subject)) == expected);
    }
    CHECK(tree.size() == all.size());
    for (const auto& each : all)
      tree.remove(*each);
    CHECK(tree.size() == 0);
    CHECK(tree.match("a").empty());
  }

  TEST_CASE("queue subscriptions with the same name form one group, even with different filters") {
    Sublist tree;
    tree.insert(make("a.b", "crew"));
    tree.insert(make("a.*", "crew"));
    tree.insert(make("a.>", "watch"));
    const Match match = tree.match("a.b");
    REQUIRE(match.groups.size() == 2);
    const auto queue_group = std::find_if(match.groups.begin(),
                                          match.groups.end(),
                                          [](const auto& group) { return group.queue == "crew"; });
    CHECK(queue_group->local.size() == 2);
  }

  // With a linear search for each one, this would take minutes, with the sublist locked.
  TEST_CASE("many subscriptions to one subject are inserted and removed quickly") {
    Sublist tree;
    std::vector<SubscriptionPtr> all;
    for (int i = 0; i < 200'000; ++i) {
      all.push_back(make("a", i % 2 == 0 ? "" : "crew " + std::to_string(i)));
      tree.insert(all.back());
    }
    const Match match = tree.match("a");
    CHECK(match.plain.size() == all.size() / 2);
    CHECK(match.groups.size() == all.size() / 2);
    CHECK(match.effort >= all.size());
    for (const SubscriptionPtr& each : all)
      REQUIRE(tree.remove(*each));
    CHECK(tree.match("a").empty());
  }

  TEST_CASE("wildcards in a published subject are literal") {
    Sublist tree;
    for (const char* filter : {"a.*", "a.>", ">", "a.b", "a.*.c"})
      tree.insert(make(filter));
    CHECK(plain_filters(tree.match("a.*")) == std::vector<std::string>{">", "a.*", "a.>"});
  }

  TEST_CASE("a subject with an empty token matches nothing") {
    Sublist tree;
    tree.insert(make(">"));
    for (const char* subject : {"", ".", "a.", ".a", "a..b"})
      CHECK(tree.match(subject).empty());
  }

  TEST_CASE("removing an unknown subscription fails") {
    Sublist tree;
    tree.insert(make("a.b"));
    CHECK_FALSE(tree.remove(*make("a.b")));
    CHECK_FALSE(tree.remove(*make("c")));
    CHECK(tree.size() == 1);
  }

  TEST_CASE("the match cache never returns stale results") {
    Sublist tree;
    MatchCache cache(tree);
    CHECK(cache.find("a").empty());
    const auto first = make("a");
    tree.insert(first);
    CHECK(cache.find("a").plain.size() == 1);
    tree.remove(*first);
    CHECK(cache.find("a").empty());
  }

  TEST_CASE("the match cache distinguishes any number of subjects") {
    Sublist tree;
    std::vector<SubscriptionPtr> all;
    for (std::size_t i = 0; i < 2 * MatchCache::kMaxSubjects; ++i) {
      all.push_back(make("s." + std::to_string(i)));
      tree.insert(all.back());
    }
    MatchCache cache(tree);
    for (int round = 0; round < 2; ++round) {
      for (std::size_t i = 0; i < all.size(); ++i) {
        const std::string subject = "s." + std::to_string(i);
        REQUIRE(cache.find(subject).plain == std::vector{all[i]});
        REQUIRE(cache.find(subject).plain == std::vector{all[i]});
        REQUIRE(cache.find("s").empty());
      }
    }
  }

  TEST_CASE("a cache holds a limited number of subscriptions, however many match each subject") {
    Sublist tree;
    constexpr std::size_t kWildcards = 10'000;
    for (std::size_t i = 0; i < kWildcards; ++i)
      tree.insert(make(">"));
    MatchCache cache(tree);
    for (int i = 0; i < 1000; ++i) {
      REQUIRE(cache.find(std::to_string(i)).plain.size() == kWildcards);
      REQUIRE(cache.stats().fanout <= MatchCache::kMaxEffort + 2 * kWildcards);
    }
  }

  TEST_CASE("concurrent updates and matches are safe") {
    Sublist tree;
    tree.insert(make("a.always"));
    std::atomic<bool> done{false};
    std::atomic<int> wrong{0};
    std::thread changer([&] {
      for (int i = 0; i < 2000; ++i) {
        const auto each =
            make(i % 2 == 0 ? "a.*" : "a." + std::to_string(i), i % 3 == 0 ? "crew" : "");
        tree.insert(each);
        tree.remove(*each);
      }
      done = true;
    });
    MatchCache cache(tree);
    while (!done) {
      if (cache.find("a.always").plain.empty()) ++wrong;
    }
    changer.join();
    CHECK(wrong == 0);
    CHECK(tree.size() == 1);
  }
}
