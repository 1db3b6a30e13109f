// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "rehearsal/sandbox_plan.h"

#include <filesystem>
#include <memory>
#include <utility>

namespace rehearsal {

// A temporary directory under $TMPDIR. The destructor kills any servers started from the directory,
// then removes it.
class SandboxDirectory {
 public:
  static base::Result<std::unique_ptr<SandboxDirectory>> create();

  explicit SandboxDirectory(std::filesystem::path path) : path_(std::move(path)) {}

  SandboxDirectory(const SandboxDirectory&) = delete;
  SandboxDirectory& operator=(const SandboxDirectory&) = delete;

  ~SandboxDirectory() { remove_sandbox(path_); }

  const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

}  // namespace rehearsal
