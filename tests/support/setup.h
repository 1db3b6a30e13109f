// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdio>
#include <exception>

namespace support {

// Marks the scope in which a fixture starts real servers, hosts or an engine. If an exception leaves it,
// the output of the test says so, and .ci/repeat may run the test again. Nothing that the test is about
// belongs into such a scope.
class Setup {
 public:
  Setup() = default;
  Setup(const Setup&) = delete;
  Setup& operator=(const Setup&) = delete;

  ~Setup() {
    if (std::uncaught_exceptions() > exceptions_) std::fputs("[setup failed]\n", stderr);
  }

 private:
  const int exceptions_ = std::uncaught_exceptions();
};

}  // namespace support
