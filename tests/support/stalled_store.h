// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/temp_dir.h"

#include <filesystem>
#include <string>

#include <doctest/doctest.h>
#include <sys/stat.h>

namespace support {

// A JetStream store that a server never finishes recovering, because a stream's metadata is a FIFO.
class StalledStore {
 public:
  StalledStore() {
    const auto stream = dir_ / "store/jetstream/$G/streams/LARGE";
    std::filesystem::create_directories(stream);
    REQUIRE(::mkfifo((stream / "meta.inf").c_str(), S_IRUSR | S_IWUSR) == 0);
  }

  std::string path() const { return dir_ / "store"; }

 private:
  TempDir dir_;
};

}  // namespace support
