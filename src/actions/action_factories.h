// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

// Each function creates one action that a playbook step can run. action_table() collects them.
namespace actions {

Action preflight_action();
Action stage_release();
Action add_temp_node();
Action remove_temp_node();
Action backup_streams();
Action verify_content();
Action add_replicas();
Action restore_replicas();
Action remove_peers();
Action repair_streams();
Action move_streams();
Action cancel_moves();
Action retire_server();
Action reinstate_server();
Action maintain_host();
Action reboot_host();
Action wait_for_gate();
Action step_down();
Action drain_clients();
Action move_clients();
Action activate_release_action();
Action revert_release();
Action restart_node();
Action await_eviction();
Action keep_config();
Action install_config();
Action reload_config();
Action restore_config();
Action verify_config();
Action wait_for_reconnects_action();
Action run_command();
Action soak();
Action rebalance_leaders();
Action lead_work_queues();
Action compare_interest();
Action rebalance_clients();
Action test_reconnect();
Action analyze_canary();
Action verify();

}  // namespace actions
