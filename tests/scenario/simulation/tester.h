// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "parity/test_target.h"

namespace simulation {

// The test of the target. Its result follows from the defect of the staged binary.
class Tester final : public parity::Tester {
 public:
  parity::Report test(platform::Executor& executor, const parity::Request& request) override;
};

}  // namespace simulation
