// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

namespace support {

// Runs `work` in a new network namespace with only a loopback interface, so that servers may listen
// on all addresses. Processes started by `work` must exit before it returns. Rethrows its
// exceptions. If the host does not permit new namespaces, the test is skipped instead.
void in_own_network(const std::function<void()>& work);

}  // namespace support
