// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/server_process.h"

#include <cstdint>
#include <string>
#include <vector>

// One cluster of the matrix: three real servers under the load of a rehearsal, changed by natsctl with
// its default settings. The load generator detects any impact.
namespace matrix {

struct Row {
  enum class Verdict { passed, refused, failed, skipped };

  std::string from;
  std::string to;
  Verdict verdict = Verdict::skipped;
  std::string detail = {};                 // why it was refused, has failed or was skipped
  std::vector<std::string> accepted = {};  // the risks that natsctl has named beforehand
  double seconds = 0;
  std::uint64_t publishes = 0;
  std::uint64_t failed_publishes = 0;
  std::uint64_t rejected_writes = 0;
};

// Upgrades to the binary of `to`, and rolls that back. Returns a row for each. Thread-safe.
std::vector<Row> try_pair(const support::Release& from, const support::Release& to);

// Upgrades on the path that natsctl chooses among the releases of the mirror. Thread-safe.
Row try_path(const support::Release& from, const support::Release& to, const std::string& mirror);

}  // namespace matrix
