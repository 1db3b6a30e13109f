// SPDX-License-Identifier: Apache-2.0
#include "base/tar.h"

#include "base/files.h"
#include "base/process.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

namespace {

std::string tar(const std::vector<std::string>& words) {
  base::Command command{{"tar"}};
  command.argv.insert(command.argv.end(), words.begin(), words.end());
  const auto outcome = base::run_command(command);
  REQUIRE_MESSAGE((outcome && outcome->ok()), (outcome ? outcome->output : ""));
  return outcome->output;
}

}  // namespace

TEST_SUITE("base: archives of one file") {
  TEST_CASE("a file of any length is read from a tar archive") {
    for (const std::size_t length : {0U, 1U, 511U, 512U, 513U, 100'000U}) {
      CAPTURE(length);
      const support::TempDir dir;
      const std::string text(length, 'x');
      dir.file("it's a.conf", text);
      const auto back = base::read_tar(tar({"-C", dir.path().string(), "-c", "it's a.conf"}));
      REQUIRE(back);
      CHECK(back->name == "it's a.conf");
      CHECK(back->text == text);
    }
  }

  TEST_CASE("files and symlinks are read from ustar, pax and GNU archives") {
    const support::TempDir dir;
    dir.file("nats.conf", "port: 4222\n");
    std::filesystem::create_symlink("nats.conf", dir / "link");
    const auto archive_of = [&](const std::string& format, const std::string& name) {
      tar({"-C", dir.path().string(), "--format=" + format, "-cf", (dir / "t").string(), name});
      return base::read_tar(*base::read_file(dir / "t"));
    };
    for (const auto* format : {"ustar", "pax", "gnu"}) {
      CAPTURE(format);
      const auto file = archive_of(format, "nats.conf");
      REQUIRE(file);
      CHECK(file->text == "port: 4222\n");
      CHECK(file->link == "");
      const auto link = archive_of(format, "link");
      REQUIRE(link);
      CHECK(link->link == "nats.conf");
    }
  }

  TEST_CASE(
      "a written entry keeps its path, link, owner and mode, also beyond the limits of ustar") {
    const support::TempDir dir;
    const auto path = std::string(120, 'd') + "/key.pem";
    const auto entry = base::tar_entry({.name = path,
                                        .text = "key",
                                        .mode = 0400,
                                        .user = 3'000'000,
                                        .group = 7,
                                        .modified = 86400});
    const auto link = base::tar_entry({.name = "link", .text = "", .link = path});
    const auto listing =
        tar({"--numeric-owner", "-tvf", dir.file("t", entry + link + base::end_of_tar()).string()});
    CHECK(listing.starts_with("-r-------- 3000000/7 "));
    CHECK(listing.contains(" " + path + "\n"));
    CHECK(listing.ends_with(" link -> " + path + "\n"));

    const auto back = base::read_tar(entry);
    REQUIRE(back);
    CHECK(back->text == "key");
    CHECK(back->mode == 0400);
    CHECK(back->user == 3'000'000);
    CHECK(back->modified == 86400);
    CHECK(base::read_tar(link)->link == path);
  }

  TEST_CASE("a directory, a truncated archive and other data are rejected") {
    const support::TempDir dir;
    std::filesystem::create_directory(dir / "sub");
    tar({"-C", dir.path().string(), "-cf", (dir / "t").string(), "sub"});
    CHECK_FALSE(base::read_tar(*base::read_file(dir / "t")));
    dir.file("a", std::string(2000, 'x'));
    const auto whole = tar({"-C", dir.path().string(), "-c", "a"});
    CHECK_FALSE(base::read_tar(whole.substr(0, 1000)));
    CHECK_FALSE(base::read_tar(""));
    CHECK_FALSE(base::read_tar("<html>"));
    CHECK_FALSE(base::read_tar(std::string(1024, '\0')));
  }
}
