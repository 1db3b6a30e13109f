// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <filesystem>
#include <string>
#include <vector>

// Stores the releases of one node and selects the active one:
//
//   DIR/releases/2.9.10/nats-server
//   DIR/releases/2.10.27/nats-server
//   DIR/current  -> releases/2.10.27     release that start() uses
//   DIR/previous -> releases/2.9.10      release that revert() activates
//
// Every change is a single rename, so it is atomic. Errors name the file and the reason.
namespace platform {

// Creates a directory and its parents with access for all users regardless of the umask, because
// the server's user needs it.
base::Result<void> create_shared_directory(const std::filesystem::path& directory);

// Returns an error with a remedy if the release has no binary.
base::Result<void> check_binary(const plan::Release& release);

class ReleaseStore {
 public:
  explicit ReleaseStore(std::filesystem::path dir) : dir_(std::move(dir)) {}

  // Copies the release's binary into the store. Idempotent (compares sha256).
  base::Result<void> stage(const plan::Release& release) const;

  // Copies the binary of a running process, whose file may have been deleted.
  base::Result<void> stage_running(int pid, const std::string& version) const;

  base::Result<void> activate(const std::string& version) const;
  base::Result<void> revert() const;

  std::string active() const;                 // version; empty if there is none
  std::vector<std::string> versions() const;  // completely staged releases, sorted by name
  base::Result<std::filesystem::path> program(const std::string& version) const;

  // Returns the release that a binary belongs to; empty if it is not in the store.
  std::string release_of(const std::filesystem::path& program) const;

  base::Result<void> remove() const;

 private:
  bool is_staged(const plan::Release& release) const;

  std::filesystem::path dir_;
};

}  // namespace platform
