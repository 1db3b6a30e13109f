// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/map_schema.h"

// The schemas of all maps in plan.yaml.
namespace plan {

const MapSchema<Plan>& plan_map();
const MapSchema<Release>& release_map();
const MapSchema<Node>& node_map();
const MapSchema<Node>& defaults_map();  // node keys, except those that must be unique
const MapSchema<TempNode>& temp_node_map();
const MapSchema<Policy>& policy_map();
const MapSchema<Probe>& probe_map();
const MapSchema<Auth>& auth_map();
const MapSchema<Hooks>& hooks_map();

// Codecs for a node and for the temporary node. Both merge in `defaults` and fill in derived
// fields.
Codec<Node> node_value();
Codec<TempNode> temp_node_value();

}  // namespace plan
