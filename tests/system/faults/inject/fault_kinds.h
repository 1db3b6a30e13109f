// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/system/faults/inject/fault.h"
#include "tests/system/faults/inject/sandbox.h"
#include "tests/system/faults/verify/evidence.h"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace faults {

// A fault in progress. The destructor ends it and repairs its damage, like an operator would.
class ActiveFault {
 public:
  virtual ~ActiveFault() = default;

  // Called every few milliseconds, and at every event before natsctl continues.
  virtual void tick() {}

  // See verify::Disturbance::peer.
  virtual std::string peer() const { return {}; }
};

// What a fault affects. A run has at most one fault of each group.
enum class Group {
  server,   // availability of a server
  release,  // the new release of a node
  natsctl,  // natsctl, its disk and its connections
};

struct FaultKind {
  std::string_view name;     // "server-killed"
  std::string_view meaning;  // "a server is killed, and started again after natsctl has paused"
  Group group = Group::server;
  std::optional<verify::Disturbance::Effect> effect = std::nullopt;
  // Zero: until natsctl stops and the cause is repaired.
  base::milliseconds duration{};
  // It may also begin at the journal records between the start and the end of a step.
  bool begins_at_any_record = false;
  // Changes the sandbox before the run; nullptr: not needed.
  std::function<base::Result<void>(Sandbox&, const Fault&)> prepare = nullptr;
  std::function<base::Result<std::unique_ptr<ActiveFault>>(Sandbox&, const Fault&)> begin;
};

// All kinds, in a fixed order. Appending a row changes the faults of existing seeds.
const std::vector<FaultKind>& fault_kinds();

const FaultKind& find_kind(const std::string& name);  // must exist

}  // namespace faults
