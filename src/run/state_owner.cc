// SPDX-License-Identifier: Apache-2.0
#include "run/state_owner.h"

#include "base/ownership.h"

namespace run {

base::Result<void> check_state_owner(const RunStore& store) {
  const auto directory = store.directory();
  const auto checked = [&]() -> base::Result<void> {
    // Other entries need not be natsctl's, as with --state-dir=.
    TRY(base::check_own_directory(directory, 0));
    for (const auto* name : {"runs", "locks", "edits", "restores"})
      TRY(base::check_own_directory(directory / name, base::kWholeTree));
    // Below clusters/NAME/state are the directories of local nodes, with files of the servers' users.
    return base::check_own_directory(directory / "clusters", 2);
  }();
  if (checked) return {};
  return base::Error(checked.error().code,
                     "the state directory (--state-dir) is not safe: " + checked.error().what);
}

}  // namespace run
