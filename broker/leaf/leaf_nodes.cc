// SPDX-License-Identifier: Apache-2.0
#include "broker/leaf/leaf_nodes.h"

#include "broker/leaf/leaf_session.h"
#include "broker/log/log.h"

#include <algorithm>

namespace broker {

LeafNodes::LeafNodes(Workers& workers,
                     Clients& clients,
                     LeafIdentity identity,
                     LeafSettings settings)
    : context_(workers, clients, std::move(identity), std::move(settings)),
      control_worker_(workers.at(0)) {
  const auto make_notifier = [](const std::vector<StateListener>& listeners) {
    return [&listeners](const SessionState& state) {
      for (const StateListener& listener : listeners)
        listener(state);
    };
  };
  context_.set_hooks({.ended =
                          [this](const ClosedHubConnection& end) {
                            control_worker_.post([this, end](Worker&) { on_ended(end); });
                          },
                      .discovered =
                          [this](std::size_t remote, const std::vector<std::string>& urls) {
                            control_worker_.post([this, remote, urls](Worker&) {
                              if (remote < remotes_.size() && remotes_[remote] != nullptr)
                                remotes_[remote]->discovered(urls);
                            });
                          },
                      .connected = make_notifier(connected_),
                      .closed = make_notifier(closed_)});
}

LeafNodes::~LeafNodes() = default;

void LeafNodes::reload(LeafSettings settings) {
  context_.set_settings(std::move(settings));
  context_.workers().post_all([](Worker& worker) {
    for_each_leaf(worker, [](LeafSession& leaf) { leaf.update_compression(); });
  });
}

base::Result<void> LeafNodes::listen() {
  const auto settings = context_.settings();
  if (!settings->listens()) return {};
  listener_ = TRY(
      Listener::open(control_worker_.loop(), settings->host, settings->port, [this](Socket socket) {
        context_.workers().open_connection(
            std::move(socket), [this](Worker& worker, Socket opened) {
              LeafSession::make(worker, context_, std::move(opened), std::nullopt);
            });
      }));
  port_ = listener_->address().port;
  context_.set_port(port_);

  log::info("Listening for leafnode connections on {}",
            nats::HostPort{settings->host, port_}.text());
  if (!settings->advertise.empty())
    log::info("Advertise address for leafnode is set to {}", context_.info().ip);

  const auto is_insecure = [](const auto& each) { return each.tls && each.tls->insecure; };
  if (is_insecure(*settings) ||
      std::any_of(settings->remotes.begin(), settings->remotes.end(), is_insecure)) {
    log::warn(
        "TLS certificate chain and hostname of solicited leafnodes will not be verified. DO NOT "
        "USE IN PRODUCTION!");
  }
  return {};
}

void LeafNodes::accept(Worker& worker, PendingConnection link) {
  LeafSession::make(worker, context_, std::move(link), std::nullopt);
}

void LeafNodes::make_remotes() {
  const auto settings = context_.settings();
  for (std::size_t i = remotes_.size(); i < settings->remotes.size(); ++i) {
    const LeafRemoteSettings& remote = settings->remotes[i];
    if (remote.disabled) {
      remotes_.push_back(nullptr);
      continue;
    }
    remotes_.push_back(std::make_unique<LeafConnector>(control_worker_, context_, i, remote));
    remotes_.back()->connect();
  }
}

void LeafNodes::start() {
  control_worker_.post([this](Worker&) { make_remotes(); });
}

void LeafNodes::stop() {
  control_worker_
      .call([this](Worker&) {
        for (const auto& remote : remotes_) {
          if (remote != nullptr) remote->stop();
        }
        listener_.reset();
      })
      .get();
  if (port_ != 0) log::debug("Leafnode accept loop exiting..");
}

void LeafNodes::on_ended(const ClosedHubConnection& end) {
  if (end.remote < remotes_.size() && remotes_[end.remote] != nullptr)
    remotes_[end.remote]->reconnect(end.delay);
}

}  // namespace broker
