// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "platform/container/added_files.h"
#include "platform/container/podman_details.h"
#include "platform/host/systemd_unit.h"

#include <optional>
#include <string>

// Determines whether a container would come back as it is, if natsctl stopped it. What applies only
// to Compose is in compose_project.h.
namespace platform {

extern const findings::Kind kStartUnknown;

// The systemd unit that starts a Podman container.
struct OwningUnit {
  SystemdUnit unit;
  std::vector<std::string> overriding_drop_ins = {};  // the operator's, if they set ExecStart=
  bool may_control = true;                            // natsctl has the privileges to start it
};

// Returns the unit that starts the container, or nullopt. The label PODMAN_SYSTEMD_UNIT is no proof
// of that: podman-compose sets it on every container, and a copy of a container inherits it.
// Read-only.
base::Result<std::optional<OwningUnit>> find_owning_unit(const plan::ExecutorSpec& spec,
                                                         const Container& container,
                                                         const PodmanDetails& details);

// Returns whether `unit` starts the container. `cgroups` is /proc/PID/cgroup of its conmon. No I/O.
bool is_started_by(const SystemdUnit& unit,
                   const Container& container,
                   const PodmanDetails& details,
                   const std::string& cgroups);

struct StartFacts {
  Container container;
  PodmanDetails details = {};
  std::optional<OwningUnit> owner = {};
  AddedFiles added = {};       // only needed with an owner
  base::Json containers = {};  // all containers, from /containers/json?all=1
};

base::Result<StartFacts> fetch_start_facts(Engine& engine,
                                           const plan::Node& node,
                                           const Container& container);

// Reports what keeps the container from starting again with all its settings and files. `image` is
// its next image, or empty if that does not change. No I/O.
findings::Findings audit_start(const StartFacts& facts,
                               const plan::Node& node,
                               const std::string& image);

// Returns the first error among the findings.
base::Result<void> start_refusal(const findings::Findings& found);

}  // namespace platform
