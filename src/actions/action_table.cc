// SPDX-License-Identifier: Apache-2.0
#include "actions/action_table.h"

#include "actions/action_factories.h"

namespace actions {

const std::vector<Action>& action_table() {
  static const std::vector<Action> table = {preflight_action(),
                                            stage_release(),
                                            add_temp_node(),
                                            backup_streams(),
                                            verify_content(),
                                            add_replicas(),
                                            restore_replicas(),
                                            remove_peers(),
                                            repair_streams(),
                                            move_streams(),
                                            cancel_moves(),
                                            retire_server(),
                                            reinstate_server(),
                                            wait_for_gate(),
                                            step_down(),
                                            drain_clients(),
                                            move_clients(),
                                            activate_release_action(),
                                            revert_release(),
                                            restart_node(),
                                            await_eviction(),
                                            maintain_host(),
                                            reboot_host(),
                                            keep_config(),
                                            install_config(),
                                            reload_config(),
                                            restore_config(),
                                            verify_config(),
                                            wait_for_reconnects_action(),
                                            analyze_canary(),
                                            remove_temp_node(),
                                            run_command(),
                                            soak(),
                                            rebalance_leaders(),
                                            lead_work_queues(),
                                            compare_interest(),
                                            rebalance_clients(),
                                            test_reconnect(),
                                            verify()};
  return table;
}

const Action* find_action(const std::string& name) {
  for (const auto& row : action_table()) {
    if (row.name == name) return &row;
  }
  return nullptr;
}

}  // namespace actions
