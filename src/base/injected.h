// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>

namespace base {

// Replaces one of the process's interfaces to the outside world for as long as this object lives. Only
// cli::EnvironmentScope creates such objects, and only the function behind which the real implementation
// sits calls get(). Thread-safe, but no thread may still use the replacement when its scope ends.
template <class Interface>
class Injected {
 public:
  explicit Injected(Interface& replacement) : outer_(slot().exchange(&replacement)) {}

  ~Injected() { slot() = outer_; }

  Injected(const Injected&) = delete;
  Injected& operator=(const Injected&) = delete;

  // Returns null if the real implementation applies.
  static Interface* get() { return slot(); }

 private:
  static std::atomic<Interface*>& slot() {
    static std::atomic<Interface*> current = nullptr;
    return current;
  }

  Interface* const outer_;
};

}  // namespace base
