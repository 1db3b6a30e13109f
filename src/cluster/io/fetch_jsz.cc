// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/fetch_jsz.h"

#include "base/text.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include <fmt/core.h>

// A page of /jsz never splits an account, and its totals cover the whole server. Up to 2.10.27 and
// 2.11.1, the server sorts the accounts only if the offset is not 0, so the first page is a random
// choice. Pages also shift when an account is added or removed.
// Source: nats-server server/monitor.go, Jsz; PR 6794.
namespace cluster {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr std::int64_t kAccountsPerPage = 256;
constexpr std::int64_t kAllAccounts = 10'000'000;
constexpr std::uint64_t kBytesPerGroup = 1200;  // a stream or consumer, in compact JSON
// An application may delete a stream between the moments at which the server counts and lists it.
constexpr int kMaxListings = 3;

std::uint64_t count_listed_streams(const nats::Jsz& jsz) {
  std::uint64_t count = 0;
  for (const auto& account : jsz.account_details)
    count += account.stream_detail.size();
  return count;
}

class JszReader {
 public:
  JszReader(MonitoringClient& server, base::nanoseconds timeout)
      : server_(server), timeout_(timeout) {}

  // Reduces the page size, so that any page has at most half the size that the client can receive.
  Result<void> fit_pages() {
    const auto outline =
        TRY(fetch(Json::object({{"accounts", true}, {"streams", true}, {"limit", kAllAccounts}})));
    std::vector<std::uint64_t> sizes;
    for (const auto& account : outline.account_details) {
      std::uint64_t groups = 0;
      for (const auto& stream : account.stream_detail)
        groups += 1 + stream.state.consumer_count;
      if (sizes.emplace_back(groups * kBytesPerGroup) <= server_.max_response_bytes()) continue;
      return Error(ErrorCode::protocol,
                   fmt::format("account {} has {} streams and consumers, too many to list through "
                               "the system account; enable the server's monitoring port",
                               account.name,
                               groups));
    }
    std::ranges::sort(sizes, std::greater());
    std::uint64_t bytes = 0;
    for (std::int64_t count = 0; count < std::min(page_size_, std::ssize(sizes)); ++count) {
      bytes += sizes[static_cast<std::size_t>(count)];
      if (bytes > server_.max_response_bytes() / 2) page_size_ = std::max<std::int64_t>(count, 1);
    }
    return {};
  }

  Result<nats::Jsz> read() {
    for (int listing = 1;; ++listing) {
      TRY(read_pages());
      if (is_missing_accounts()) TRY(add_page(page_options(1)));
      if (is_missing_accounts()) TRY(add_missing_accounts());

      const auto listed = count_listed_streams(result_);
      if (listed >= result_.streams || listed >= TRY(fetch(Json::object())).streams)
        return std::move(result_);
      if (listing < kMaxListings) continue;
      return Error(ErrorCode::protocol,
                   fmt::format("/jsz counts {}, but lists only {}",
                               base::count_of(result_.streams, "stream"),
                               listed));
    }
  }

 private:
  Result<nats::Jsz> fetch(const Json& options) {
    auto jsz =
        nats::Jsz::from_json(TRY(server_.request(MonitoringEndpoint::jsz, options, timeout_)));
    if (!jsz) return std::move(jsz).error().in("jsz");
    if (!result_.server_id.empty() &&
        (jsz->server_id != result_.server_id || jsz->disabled != result_.disabled))
      return Error(ErrorCode::protocol, "JetStream stopped while its streams were being listed");
    for (auto& account : jsz->account_details) {
      if (account.id.empty()) account.id = account.name;
    }
    return jsz;
  }

  Json page_options(std::int64_t offset) const {
    return Json::object({{"accounts", true},
                         {"streams", true},
                         {"consumer", true},
                         {"config", true},
                         {"offset", offset},
                         {"limit", page_size_}});
  }

  // Returns whether the page was full and had a new account, so that another page may follow.
  bool add_accounts(std::vector<nats::AccountDetail> page) {
    const auto known = ids_.size();
    for (auto& account : page) {
      if (ids_.insert(account.id).second) result_.account_details.push_back(std::move(account));
    }
    return std::ssize(page) == page_size_ && ids_.size() > known;
  }

  Result<bool> add_page(const Json& options) {
    return add_accounts(TRY(fetch(options)).account_details);
  }

  Result<void> read_pages() {
    ids_.clear();
    result_ = TRY(fetch(page_options(0)));
    auto has_more = add_accounts(std::exchange(result_.account_details, {}));
    for (auto offset = page_size_; has_more; offset += page_size_)
      has_more = TRY(add_page(page_options(offset)));
    return {};
  }

  bool is_missing_accounts() const { return ids_.size() < result_.accounts; }

  Result<void> add_missing_accounts() {
    const auto all = TRY(fetch(Json::object({{"accounts", true}, {"limit", kAllAccounts}})));
    for (const auto& account : all.account_details) {
      if (ids_.contains(account.id)) continue;
      auto options = page_options(0);
      options.set("account", account.id);
      TRY(add_page(options));
    }
    if (ids_.size() >= all.accounts) return {};
    return Error(ErrorCode::protocol,
                 fmt::format("/jsz counts {}, but lists only {}",
                             base::count_of(all.accounts, "account"),
                             ids_.size()));
  }

  MonitoringClient& server_;
  const base::nanoseconds timeout_;
  std::int64_t page_size_ = kAccountsPerPage;
  nats::Jsz result_;
  std::set<std::string> ids_;  // of the accounts in result_
};

}  // namespace

Result<nats::Jsz> fetch_jsz(MonitoringClient& server,
                            base::nanoseconds timeout,
                            std::int64_t subscriptions) {
  JszReader reader(server, timeout);
  // Each stream and consumer has at least one subscription.
  if (std::cmp_greater(subscriptions, server.max_response_bytes() / 2 / kBytesPerGroup))
    TRY(reader.fit_pages());
  return reader.read();
}

}  // namespace cluster
