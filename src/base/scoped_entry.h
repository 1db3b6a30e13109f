// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <list>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace base {

// Makes a value visible to the whole process for the lifetime of this object. It is meant for the few
// facts about a run that every thread must respect, however deep in the call stack. Objects may be
// destroyed in any order. Thread-safe.
template <class Value>
class ScopedEntry {
 public:
  using Pointer = std::shared_ptr<const Value>;

  explicit ScopedEntry(Value value) : value_(std::make_shared<const Value>(std::move(value))) {
    const std::lock_guard lock(table().mutex);
    table().values.push_front(value_);
  }

  ~ScopedEntry() {
    const std::lock_guard lock(table().mutex);
    table().values.remove(value_);
  }

  ScopedEntry(const ScopedEntry&) = delete;
  ScopedEntry& operator=(const ScopedEntry&) = delete;

  // Returns the values of all existing objects, newest first.
  static std::vector<Pointer> all() {
    const std::lock_guard lock(table().mutex);
    return {table().values.begin(), table().values.end()};
  }

  // Returns the value of the newest existing object, or null if there is none.
  static Pointer newest() {
    const std::lock_guard lock(table().mutex);
    return table().values.empty() ? nullptr : table().values.front();
  }

 private:
  struct Table {
    std::mutex mutex;
    std::list<Pointer> values;
  };

  // Never destroyed, because threads may still read it during exit().
  static Table& table() {
    static auto* const kTable = new Table();
    return *kTable;
  }

  const Pointer value_;
};

}  // namespace base
