// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <utility>

#include <unistd.h>

namespace base {

// Owns a file descriptor and closes it on destruction. A negative value means no descriptor.
class Descriptor {
 public:
  explicit Descriptor(int number = -1) : number_(number) {}

  Descriptor(Descriptor&& other) noexcept : number_(other.release()) {}

  Descriptor& operator=(Descriptor&& other) noexcept {
    reset(other.release());
    return *this;
  }

  ~Descriptor() { reset(); }

  explicit operator bool() const { return number_ >= 0; }

  int operator*() const { return number_; }

  int get() const { return number_; }

  void reset(int number = -1) {
    if (number_ >= 0) ::close(number_);
    number_ = number;
  }

  int release() { return std::exchange(number_, -1); }

 private:
  int number_;
};

}  // namespace base
