// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"

#include "base/digest.h"
#include "base/file_name.h"
#include "base/searchable_directory.h"
#include "tests/support/temp_dir.h"

#include <csignal>
#include <filesystem>

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace {

namespace fs = std::filesystem;

// A temporary directory, deleted at the end of the test.
struct Directory {
  fs::path path;

  Directory() {
    std::string name = (fs::temp_directory_path() / "natsctl-base-XXXXXX").string();
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    path = name;
  }

  Directory(const Directory&) = delete;
  Directory& operator=(const Directory&) = delete;

  ~Directory() { fs::remove_all(path); }

  fs::path operator/(const std::string& name) const { return path / name; }

  std::size_t entries() const {
    return static_cast<std::size_t>(
        std::distance(fs::directory_iterator(path), fs::directory_iterator()));
  }
};

// No file of this process may grow beyond `bytes` while it lives: a full disk that needs no disk.
class FullDisk {
 public:
  explicit FullDisk(rlim_t bytes) {
    before_signal_ = std::signal(SIGXFSZ, SIG_IGN);
    ::getrlimit(RLIMIT_FSIZE, &before_);
    const rlimit now{bytes, before_.rlim_max};
    ::setrlimit(RLIMIT_FSIZE, &now);
  }

  FullDisk(const FullDisk&) = delete;
  FullDisk& operator=(const FullDisk&) = delete;

  ~FullDisk() {
    ::setrlimit(RLIMIT_FSIZE, &before_);
    std::signal(SIGXFSZ, before_signal_);
  }

 private:
  rlimit before_{};
  void (*before_signal_)(int) = nullptr;
};

}  // namespace

TEST_SUITE("base: files") {
  TEST_CASE(
      "a written file has the content and the requested mode, and no temporary file remains") {
    const Directory dir;
    REQUIRE(base::write_file(dir / "a", "one"));
    REQUIRE(base::write_file(dir / "a", "two", base::FileMode::secret));
    CHECK(*base::read_file(dir / "a") == "two");
    CHECK(fs::status(dir / "a").permissions() == (fs::perms::owner_read | fs::perms::owner_write));
    CHECK(dir.entries() == 1);
  }

  TEST_CASE("a write removes temporary files of dead processes and keeps those of live ones") {
    const Directory dir;
    const pid_t gone = ::fork();
    if (gone == 0) ::_exit(0);
    ::waitpid(gone, nullptr, 0);
    const auto part = [&](pid_t writer) { return ".b.json." + std::to_string(writer) + ".new"; };
    for (const auto& name : {part(gone), part(::getppid()), std::string(".b.new")})
      std::ofstream(dir / name) << "half";
    REQUIRE(base::write_file(dir / "a", "one"));
    CHECK_FALSE(fs::exists(dir / part(gone)));
    CHECK(fs::exists(dir / part(::getppid())));
    CHECK(fs::exists(dir / ".b.new"));
  }

  TEST_CASE("a new searchable directory is open whatever the umask, and an existing one is kept") {
    const support::TempDir dir;
    const auto before = fs::status(dir.path()).permissions();
    const auto umask = ::umask(077);
    const auto created = base::create_searchable_directory(dir / "a/b");
    ::umask(umask);
    REQUIRE(created);
    for (const auto* name : {"a", "a/b"})
      CHECK(fs::status(dir / name).permissions() == fs::perms(0711));
    CHECK(fs::status(dir.path()).permissions() == before);
  }

  TEST_CASE("the error for a missing file names it") {
    const auto text = base::read_file("/nowhere/a");
    REQUIRE_FALSE(text);
    CHECK(text.error().code == base::ErrorCode::not_found);
    CHECK(text.error().what == "/nowhere/a: cannot open file: No such file or directory");
    CHECK_FALSE(base::read_file("/"));
    CHECK_FALSE(base::write_file("/nowhere/a", "x"));
  }

  TEST_CASE("a named pipe is rejected immediately, but process substitution works") {
    const Directory dir;
    REQUIRE(::mkfifo((dir / "pipe").c_str(), 0600) == 0);
    CHECK_FALSE(base::read_file(dir / "pipe"));
    CHECK_FALSE(base::AppendFile::open(dir / "pipe"));
    fs::create_symlink("/dev/zero", dir / "endless");
    CHECK_FALSE(base::read_file(dir / "endless"));
    int ends[2];
    REQUIRE(::pipe(ends) == 0);
    REQUIRE(::write(ends[1], "text", 4) == 4);
    ::close(ends[1]);
    CHECK(*base::read_file("/dev/fd/" + std::to_string(ends[0])) == "text");
    ::close(ends[0]);
  }

  TEST_CASE("a failed write keeps the old content and leaves no temporary file") {
    const Directory dir;
    REQUIRE(base::write_file(dir / "a", "old"));
    {
      const FullDisk full(100);
      CHECK_FALSE(base::write_file(dir / "a", std::string(1000, 'x')));
    }
    CHECK(*base::read_file(dir / "a") == "old");
    CHECK(dir.entries() == 1);
  }

  TEST_CASE("a copy is identical, and executable if requested") {
    const Directory dir;
    const std::string bytes("\0\n\xff#!", 5);
    REQUIRE(base::write_file(dir / "a", bytes));
    REQUIRE(base::copy_file(dir / "a", dir / "b", base::FileMode::executable));
    CHECK(*base::read_file(dir / "b") == bytes);
    CHECK(::access((dir / "b").c_str(), X_OK) == 0);
    CHECK_FALSE(base::copy_file(dir / "none", dir / "b", base::FileMode::shared));
    CHECK(*base::read_file(dir / "b") == bytes);
  }

  TEST_CASE("a directory is created with its parents, and a file in its path is an error") {
    const Directory dir;
    CHECK(base::create_directory(dir / "a/b/c"));
    CHECK(base::create_directory(dir / "a/b/c"));
    REQUIRE(base::write_file(dir / "f", ""));
    CHECK_FALSE(base::create_directory(dir / "f/g"));
  }

  TEST_CASE("free space is reported for a directory that does not exist yet") {
    const Directory dir;
    CHECK(*base::free_space(dir / "not/yet") > 0);
  }

  TEST_CASE("an append keeps the existing content of a file") {
    const Directory dir;
    for (const auto* line : {"one\n", "two\n"}) {
      auto file = base::AppendFile::open(dir / "log");
      REQUIRE(file);
      CHECK(file->append(line));
    }
    CHECK(*base::read_file(dir / "log") == "one\ntwo\n");
  }

  TEST_CASE("a failed append leaves no partial line") {
    const Directory dir;
    auto file = base::AppendFile::open(dir / "log");
    REQUIRE(file);
    REQUIRE(file->append("one\n"));
    {
      const FullDisk full(10);
      CHECK_FALSE(file->append("a line that does not fit\n"));
    }
    CHECK(*base::read_file(dir / "log") == "one\n");
    CHECK(file->append("two\n"));
    CHECK(*base::read_file(dir / "log") == "one\ntwo\n");
  }

  TEST_CASE("a lock is exclusive and is freed when its holder releases it or dies") {
    const Directory dir;
    {
      const auto lock = base::FileLock::take(dir / "lock");
      REQUIRE(lock);
      const auto second = base::FileLock::take(dir / "lock");
      REQUIRE_FALSE(second);
      CHECK(second.error().code == base::ErrorCode::refused);
    }
    CHECK(base::FileLock::take(dir / "lock"));
    const auto child = ::fork();
    if (child == 0) {
      const auto held = base::FileLock::take(dir / "lock");
      ::_exit(held ? 0 : 1);  // skips destructors, like a killed process
    }
    int status = 0;
    REQUIRE(::waitpid(child, &status, 0) == child);
    CHECK(WEXITSTATUS(status) == 0);
    CHECK(base::FileLock::take(dir / "lock"));
  }

  TEST_CASE("a started server inherits neither the lock nor the journal") {
    const Directory dir;
    const auto lock = base::FileLock::take(dir / "lock");
    const auto journal = base::AppendFile::open(dir / "journal");
    REQUIRE((lock && journal));
    int open_files = 0;
    for (int descriptor = 3; descriptor < 64; ++descriptor) {
      const int flags = ::fcntl(descriptor, F_GETFD);
      std::error_code unused;
      const auto target = fs::read_symlink("/proc/self/fd/" + std::to_string(descriptor), unused);
      if (flags < 0 || target.parent_path() != dir.path) continue;
      ++open_files;
      CHECK((flags & FD_CLOEXEC) != 0);
    }
    CHECK(open_files == 2);
  }
}

TEST_SUITE("base: digest") {
  // Source: FIPS 180-2, examples of SHA-256.
  TEST_CASE("digests match the test vectors") {
    CHECK(base::sha256("") == "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
    CHECK(base::sha256("abc") ==
          "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  }

  TEST_CASE("a file has the digest of its bytes") {
    const Directory dir;
    REQUIRE(base::write_file(dir / "a", "abc"));
    CHECK(*base::sha256_of_file(dir / "a") == base::sha256("abc"));
    CHECK_FALSE(base::sha256_of_file(dir / "none"));
  }
}

TEST_CASE("an untrusted name becomes a single visible path component") {
  CHECK(base::to_file_name("KV_my-bucket") == "KV_my-bucket");
  CHECK(base::to_file_name("$G") == "$G");
  CHECK(base::to_file_name(".git") == "%2Egit");
  CHECK(base::to_file_name("%2Egit") == "%252Egit");
  CHECK(base::to_file_name("../a") == "%2E.%2Fa");
  const std::string slashes(255, '/');
  CHECK(base::to_file_name(slashes).size() < 200);
  CHECK(base::to_file_name(slashes) != base::to_file_name(slashes + "a"));
}
