// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/clients/reconnects.h"

// wait-for-reconnects: waits for the clients that a restart disconnected, and reports any that are
// missing. Runs after the restart, because clients that know only this server cannot return sooner.
namespace actions {

namespace {

StepResult wait_before_next_member(const Context& context) {
  const auto have_reconnected = wait_for_reconnects(context);
  if (!have_reconnected && have_reconnected.error().code == base::ErrorCode::refused)
    TRY(refuse_if_release_rejects_clients(context));
  TRY(have_reconnected);
  return refuse_if_clients_missing(context);
}

}  // namespace

Action wait_for_reconnects_action() {
  return {.name = "wait-for-reconnects", .apply = wait_before_next_member};
}

}  // namespace actions
