# Files that define `probe`, `apply` or `manual_commands` each are compiled on their own.
module(actions DEPENDS base nats findings rules plan playbook net platform cluster backup probe parity release config clients gates checks
       NO_UNITY compare_interest.cc rebalance_clients.cc reload_config.cc clients/reconnects.cc
                clients/client_drain.cc common/server.cc clients/lame_duck_mode.cc rebalance_leaders.cc stage_release.cc step_down.cc)
