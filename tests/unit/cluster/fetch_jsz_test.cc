// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/fetch_jsz.h"

#include <algorithm>
#include <functional>
#include <random>
#include <set>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

// Pages its accounts like nats-server. Each has one stream.
struct PagingServer : cluster::MonitoringClient {
  void add_accounts(int count, std::uint64_t consumers = 0) {
    for (int i = 0; i < count; ++i) {
      const auto id = fmt::format("T{:05}", accounts.size());
      accounts.push_back(
          {.name = id, .id = id, .stream_detail = {{.state = {.consumer_count = consumers}}}});
    }
  }

  base::Result<base::Json> request(cluster::MonitoringEndpoint /*endpoint*/,
                                   const base::Json& options,
                                   base::nanoseconds /*timeout*/) override {
    before_request(++requests);
    nats::Jsz jsz{.server_id = "A", .accounts = accounts.size()};
    jsz.streams = accounts.size() + unlisted_streams;
    auto listed = options["accounts"].boolean() ? accounts : std::vector<nats::AccountDetail>();
    if (const auto* wanted = options.find("account"))
      std::erase_if(listed, [&](const auto& one) { return one.id != wanted->text(); });
    const auto offset = std::min(options["offset"].integer(), std::ssize(listed));
    if (offset == 0 && !sorts_first_page) std::ranges::shuffle(listed, random);
    listed.erase(listed.begin(), listed.begin() + offset);
    listed.resize(std::min(listed.size(), options["limit"].unsigned_integer(1024)));
    if (options["consumer"].boolean()) largest_page = std::max(largest_page, listed.size());
    jsz.account_details = listed;
    return jsz.to_json();
  }

  std::uint64_t max_response_bytes() const override { return max_bytes; }

  base::Result<std::size_t> count_accounts(std::int64_t subscriptions = 0) {
    const auto jsz = TRY(cluster::fetch_jsz(*this, std::chrono::seconds(1), subscriptions));
    std::set<std::string> ids;
    for (const auto& account : jsz.account_details)
      CHECK(ids.insert(account.id).second);
    for (const auto& account : accounts)
      CHECK(ids.contains(account.id));
    return ids.size();
  }

  std::vector<nats::AccountDetail> accounts;
  bool sorts_first_page = true;
  std::uint64_t unlisted_streams = 0;
  std::uint64_t max_bytes = UINT64_MAX;
  std::function<void(int)> before_request = [](int) {};
  int requests = 0;
  std::size_t largest_page = 0;
  std::mt19937 random{std::random_device()()};
};

}  // namespace

TEST_SUITE("cluster: listing streams") {
  TEST_CASE_FIXTURE(PagingServer,
                    "every account is listed once, even if the first page is random") {
    sorts_first_page = false;
    for (const int more : {255, 1, 1, 255, 1, 600}) {
      add_accounts(more);
      requests = 0;
      CHECK(*count_accounts() == accounts.size());
      CHECK(requests <= std::ssize(accounts) / 256 + 4);
    }
  }

  TEST_CASE_FIXTURE(PagingServer, "a server that sorts its pages needs one request for each") {
    add_accounts(300);
    CHECK(*count_accounts() == 300);
    CHECK(requests == 2);
  }

  TEST_CASE_FIXTURE(PagingServer, "an account is not skipped if the pages shift") {
    add_accounts(300);
    before_request = [&](int number) {
      if (number == 2) accounts.erase(accounts.begin());
    };
    CHECK(count_accounts());
  }

  TEST_CASE_FIXTURE(PagingServer, "a list with fewer streams than the server counts is an error") {
    add_accounts(3);
    unlisted_streams = 1;
    const auto counted = count_accounts();
    REQUIRE_FALSE(counted);
    CHECK(counted.error().what == "/jsz counts 4 streams, but lists only 3");
  }

  TEST_CASE_FIXTURE(PagingServer, "a stream that is deleted while it is listed is no error") {
    add_accounts(3);
    before_request = [&](int number) { unlisted_streams = number == 1 ? 1 : 0; };
    CHECK(*count_accounts() == 3);
  }

  TEST_CASE_FIXTURE(PagingServer, "no page is requested that is too large to receive") {
    max_bytes = std::uint64_t{64} << 20U;
    add_accounts(20, 5000);
    CHECK(*count_accounts(100'000) == 20);
    CHECK(largest_page == 5);

    add_accounts(1, 100'000);
    largest_page = 0;
    const auto counted = count_accounts(200'000);
    REQUIRE_FALSE(counted);
    CHECK(counted.error().what.ends_with("enable the server's monitoring port"));
    CHECK(largest_page == 0);
  }
}
