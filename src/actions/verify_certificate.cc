// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/common/server.h"
#include "config/read_config.h"
#include "net/certificate.h"
#include "net/dialer.h"

#include <fmt/core.h>

// verify-certificate: checks that the server uses its new certificate after a reload. With the old
// one it remains healthy until that expires and clients can no longer connect.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

Result<void> apply(Context& context) {
  const auto* node = TRY(node_of(context));
  auto* executor = TRY(executor_of(context, node->name));
  const auto config = TRY(config::read_server_config(*node));
  const auto tls = config.tls(config::Listener::clients);
  if (!tls || tls->certificates.empty()) {
    context.add_note("no TLS certificate configured for clients");
    return {};
  }
  const plan::fs::path file = tls->certificates.front();
  auto expected = net::certificate_in(TRY(executor->read_file(file)));
  if (!expected) return std::move(expected).error().in(file.string());
  const auto handshake = tls->handshake_first ? net::Handshake::first : net::Handshake::after_info;
  const auto actual = TRY(net::served_tls(net::client_address(*node), handshake)).certificate;
  if (actual == *expected) {
    context.add_note("certificate expires on " + actual.expires_at);
    return {};
  }
  return Error(
      ErrorCode::refused,
      fmt::format(
          "{}: the server uses a certificate that expires on {}, but the one in {} expires on {}",
          node->name,
          actual.expires_at,
          file.string(),
          expected->expires_at));
}

std::vector<std::string> manual_commands(const Manual& manual, const playbook::Step& step) {
  const auto* node = manual.plan.find(step.node);
  if (!node) return {};
  return {"nats server check connection -s tls://" + node->client.text() +
          "   # trusting only the new CA"};
}

}  // namespace

Action verify_certificate() {
  return {.name = "verify-certificate", .apply = apply, .manual_commands = manual_commands};
}

}  // namespace actions
