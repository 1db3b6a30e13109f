// SPDX-License-Identifier: Apache-2.0
#include "broker/leaf/leaf_connector.h"

#include "broker/leaf/leaf_session.h"
#include "broker/log/log.h"
#include "broker/net/socket.h"

#include <algorithm>

namespace broker {

namespace {

// Delay of the first dial with the system account if this server is clustered, so that the servers
// of the cluster notify each other first.
// Source: nats-server server/leafnode.go (sharedSysAccDelay)
constexpr base::nanoseconds kSharedSystemAccountDelay = std::chrono::milliseconds(250);

bool is_ip_address(const std::string& host) {
  return host.find_first_not_of("0123456789.") == std::string::npos || host.contains(':');
}

bool same_address(const nats::Url& a, const nats::Url& b) {
  return a.host == b.host && a.port == b.port;
}

}  // namespace

LeafConnector::LeafConnector(Worker& worker,
                             LeafContext& context,
                             std::size_t index,
                             LeafRemoteSettings settings)
    : Reconnector(worker),
      worker_(worker),
      context_(context),
      index_(index),
      settings_(std::move(settings)),
      urls_(settings_.urls) {
  if (settings_.randomize) std::shuffle(urls_.begin(), urls_.end(), worker_.random());
  for (const nats::Url& url : urls_) {
    if (tls_name_.empty() && !is_ip_address(url.host)) tls_name_ = url.host;
  }
}

void LeafConnector::connect() {
  const Account& system = context_.clients().accounts().system();
  const bool joins_system_account =
      settings_.account == system.name() && !context_.cluster().empty();
  start(joins_system_account ? kSharedSystemAccountDelay : base::nanoseconds(0));
}

void LeafConnector::reconnect(base::nanoseconds delay) {
  ever_connected_ = true;
  start(delay + context_.settings()->reconnect);
}

void LeafConnector::discovered(const std::vector<std::string>& addresses) {
  std::vector<nats::Url> urls;
  for (const std::string& address : addresses) {
    auto parsed = nats::HostPort::parse(address, nats::kDefaultLeafPort);
    if (!parsed) {
      log::error("Error parsing url \"{}\": {}", address, parsed.error().what);
      continue;
    }
    nats::Url url;
    url.scheme = settings_.is_websocket() ? settings_.urls.front().scheme : "nats-leaf";
    url.host = parsed->host;
    url.port = parsed->port;
    const bool known = std::any_of(settings_.urls.begin(),
                                   settings_.urls.end(),
                                   [&](const nats::Url& each) { return same_address(each, url); });
    if (!known) urls.push_back(std::move(url));
  }

  urls.insert(urls.end(), settings_.urls.begin(), settings_.urls.end());
  urls_ = std::move(urls);
}

// Returns the next URL to dial, in round-robin order.
const nats::Url& LeafConnector::next_url() {
  if (urls_.size() > 1 && same_address(current_, urls_.front()))
    std::rotate(urls_.begin(), urls_.begin() + 1, urls_.end());
  return current_ = urls_.front();
}

Reconnector::Attempt LeafConnector::next_attempt() {
  if (urls_.empty()) return {};
  const auto settings = context_.settings();
  Attempt attempt{.urls = {next_url()},
                  .dial_timeout = dial_timeout(),
                  .error_reports = ever_connected_ ? settings->reconnect_error_reports
                                                   : settings->connect_error_reports};
  if (const auto& proxy = settings_.proxy)
    attempt.urls = {{.host = proxy->host, .port = proxy->port}};
  return attempt;
}

base::nanoseconds LeafConnector::dial_timeout() const {
  if (settings_.proxy && settings_.proxy->timeout) return *settings_.proxy->timeout;
  return settings_.dial_timeout.count() > 0 ? settings_.dial_timeout
                                            : context_.settings()->dial_timeout;
}

void LeafConnector::log_dial(const nats::Url&) const {
  log::debug("Trying to connect as leafnode to remote server on \"{}\"", current_.address().text());
}

void LeafConnector::connected(const nats::Url&, Socket socket) {
  auto accounts = context_.clients().rules()->authenticator->trusted();
  // A cached account needs no fetch, so it is not queued behind the fetches of other accounts.
  if (accounts != nullptr &&
      accounts->look_up(settings_.account, OperatorAccounts::Fetch::cached_only)) {
    accounts = nullptr;
  }
  if (!settings_.proxy && accounts == nullptr) return open_session(std::move(socket));

  auto shared = std::make_shared<Socket>(std::move(socket));
  context_.workers().fetch_thread().submit(
      [this, accounts, shared, hub = current_.address().text()] {
        const auto prepared = prepare(*shared, hub, accounts.get());
        const std::string reason = prepared ? std::string() : prepared.error().what;
        worker_.post([this, shared, reason](Worker&) {
          if (is_stopped()) return;
          reason.empty() ? open_session(std::move(*shared))
                         : failed(current_, base::Error(base::ErrorCode::io, reason));
        });
      });
}

// Opens the tunnel through the proxy, and fetches the account in operator mode. Blocks.
base::Result<void> LeafConnector::prepare(const Socket& socket,
                                          const std::string& hub,
                                          OperatorAccounts* accounts) const {
  if (settings_.proxy) TRY(open_tunnel(socket, hub, *settings_.proxy, dial_timeout()));
  if (accounts == nullptr) return {};
  const auto found = accounts->look_up(settings_.account, OperatorAccounts::Fetch::allow_blocking);
  if (found) return {};
  return base::Error(found.error())
      .in(fmt::format("Unable to lookup account {} for solicited leafnode connection",
                      settings_.account));
}

void LeafConnector::open_session(Socket socket) {
  // Uses the current settings, because a reload may have changed the TLS options.
  HubTarget dialed{
      .remote = index_, .settings = context_.settings()->remotes.at(index_), .url = current_};
  dialed.tls_name = is_ip_address(current_.host) && !tls_name_.empty() ? tls_name_ : current_.host;
  for (const nats::Url& each : settings_.urls) {
    if (!each.has_user) continue;
    dialed.user = each.user;
    dialed.password = each.password;
    break;
  }
  context_.workers().open_connection(
      std::move(socket), [&context = context_, dialed](Worker& worker, Socket opened) {
        LeafSession::make(worker, context, std::move(opened), dialed);
      });
}

std::string LeafConnector::failure_text(const nats::Url& url, const base::Error& error) const {
  return fmt::format(
      "Error trying to connect as leafnode to remote server \"{}\" (attempt {}): {}{}",
      current_.address().text(),
      attempts(),
      same_address(url, current_) ? "" : "failed to connect to proxy: ",
      error.what);
}

std::optional<base::nanoseconds> LeafConnector::retry_delay() {
  const base::nanoseconds delay = context_.settings()->reconnect;
  return delay + worker_.jitter(delay);
}

}  // namespace broker
