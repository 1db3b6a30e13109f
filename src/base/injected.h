// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>

namespace base {

// Replaces the process-wide implementation of an interface, such as the clock or the network, for
// the lifetime of this object. Only cli::EnvironmentScope creates instances. Call get() only from
// the function that selects the implementation, such as current_clock(). Thread-safe, but all
// threads must stop using the replacement before this object is destroyed.
template <class Interface>
class Injected {
 public:
  explicit Injected(Interface& replacement) : outer_(slot().exchange(&replacement)) {}

  ~Injected() { slot() = outer_; }

  Injected(const Injected&) = delete;
  Injected& operator=(const Injected&) = delete;

  // Returns the injected replacement, or null if there is none.
  static Interface* get() { return slot(); }

 private:
  static std::atomic<Interface*>& slot() {
    static std::atomic<Interface*> current = nullptr;
    return current;
  }

  Interface* const outer_;
};

}  // namespace base
