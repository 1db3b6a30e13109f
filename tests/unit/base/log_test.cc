// SPDX-License-Identifier: Apache-2.0
#include "base/log.h"

#include "base/files.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

TEST_CASE("the log file gets info messages by default, and stays bounded and private") {
  namespace fs = std::filesystem;
  const support::TempDir directory;
  REQUIRE(base::log::copy_to_file(directory / "natsctl.log"));
  for (int i = 0; i < 160; ++i)
    base::log::info("{}", std::string(100'000, 'x'));
  base::log::info("the newest decision");
  base::log::debug("a request");

  CHECK(base::read_or_empty(directory / "natsctl.log").ends_with("the newest decision\n"));
  std::uintmax_t total = 0;
  for (const auto& file : fs::directory_iterator(directory.path())) {
    total += file.file_size();
    CHECK(file.status().permissions() == (fs::perms::owner_read | fs::perms::owner_write));
  }
  CHECK(total <= 10U << 20U);
}
