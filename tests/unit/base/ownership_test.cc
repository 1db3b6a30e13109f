// SPDX-License-Identifier: Apache-2.0
#include "base/ownership.h"

#include "base/process.h"
#include "base/text.h"
#include "tests/skip.h"
#include "tests/support/environment.h"
#include "tests/support/other_user.h"
#include "tests/support/temp_dir.h"

#include <thread>

#include <sched.h>
#include <sys/mount.h>
#include <sys/syscall.h>

namespace {

using support::give_away;
using support::make_directory;
using support::set_mode;

// A directory that every user may enter, with a state directory in it.
struct OpenDirectory {
  OpenDirectory() {
    set_mode(dir.path(), 0755);
    make_directory(parent, 0755);
    make_directory(state, 0755);
    set_mode(dir.file("parent/state/plan", ""), 0644);
  }

  std::string refusal(const base::fs::path& path) const {
    const auto checked = base::check_own_directory(path, base::kWholeTree);
    return checked ? "" : base::replace_all(checked.error().what, dir.path().string() + "/", "");
  }

  std::string refusal() const { return refusal(state); }

  support::TempDir dir;
  support::ScopedVariable no_sudo{"SUDO_UID", ""};
  base::fs::path parent = dir / "parent";
  base::fs::path state = parent / "state";
};

}  // namespace

TEST_SUITE("base: ownership") {
  TEST_CASE_FIXTURE(OpenDirectory, "a directory of the operator passes, even if it is missing") {
    CHECK(refusal().empty());
    CHECK(refusal(parent / "missing/state").empty());
    CHECK(refusal(parent / "../parent/./state/").empty());
  }

  TEST_CASE_FIXTURE(OpenDirectory, "write permission for every user is refused at each level") {
    for (const auto* name : {"parent", "parent/state", "parent/state/plan"}) {
      set_mode(dir / name, 0777);
      CHECK(refusal().starts_with(std::string(name) + " is writable by every user"));
      CHECK(refusal().ends_with(std::string("chmod go-w ") + name));
      set_mode(dir / name, 0755);
    }
  }

  TEST_CASE_FIXTURE(OpenDirectory, "permissions below a closed directory let nobody in") {
    set_mode(state, 0777);
    set_mode(state / "plan", 0666);
    set_mode(parent, 0700);
    CHECK(refusal().empty());
  }

  TEST_CASE_FIXTURE(OpenDirectory, "a sticky directory protects only the entries that exist") {
    set_mode(parent, 01777);
    CHECK(refusal().empty());
    CHECK(refusal(parent / "missing").empty());
    const auto writers = base::find_other_writers(parent / "missing/file");
    REQUIRE(!writers.empty());
    CHECK(writers.back().text().ends_with("missing is gone, and can be created by every user"));
  }

  TEST_CASE_FIXTURE(OpenDirectory, "a symlink is checked where it leads, and a loop ends") {
    make_directory(dir / "open", 0777);
    base::fs::create_symlink("parent/state", dir / "safe");
    base::fs::create_symlink(dir / "open", state / "link");
    CHECK(refusal(dir / "safe").starts_with("open is writable"));
    base::fs::remove(state / "link");
    base::fs::create_symlink("link", state / "link");
    base::fs::create_symlink(".", state / "back");
    CHECK(refusal(dir / "safe").empty());
  }

  TEST_CASE_FIXTURE(OpenDirectory, "a new directory is not shared under any umask") {
    const auto before = ::umask(0);
    const auto created = base::create_own_directory(parent / "new/state");
    ::umask(before);
    CHECK(created);
    CHECK(refusal(parent / "new").empty());
  }

  TEST_CASE_FIXTURE(OpenDirectory, "another owner is refused at each level, and for a symlink") {
    if (::geteuid() != 0) return support::skip(support::kNeedsRoot);
    base::fs::create_symlink("parent/state", dir / "link");
    for (const auto* name : {"link", "parent", "parent/state", "parent/state/plan"}) {
      give_away(dir / name);
      CHECK(refusal(dir / "link").starts_with(std::string(name) + " belongs to user 47991"));
      give_away(dir / name, 0, 0);
    }
    give_away(parent);
    CHECK(!base::create_own_directory(parent / "new"));
    CHECK(!base::fs::exists(parent / "new"));
  }

  TEST_CASE_FIXTURE(OpenDirectory, "the user behind sudo is the operator") {
    if (::geteuid() != 0) return support::skip(support::kNeedsRoot);
    give_away(state);
    const support::ScopedVariable sudo("SUDO_UID", std::to_string(support::kOtherUser));
    CHECK(refusal().empty());
  }

  TEST_CASE_FIXTURE(OpenDirectory, "the owner of a CI job's home may own only the parents") {
    if (::geteuid() != 0) return support::skip(support::kNeedsRoot);
    const support::ScopedVariable home("HOME", parent);
    give_away(parent);
    set_mode(parent, 0777);
    set_mode(state, 0777);
    CHECK(refusal().empty());
    give_away(state);
    CHECK(refusal().starts_with("parent/state belongs to"));
  }

  TEST_CASE_FIXTURE(OpenDirectory, "a group may write only if it is the operator's own") {
    if (::geteuid() != 0) return support::skip(support::kNeedsRoot);
    set_mode(state, 0775);
    CHECK(refusal().empty());
    give_away(state, 0);
    CHECK(refusal().starts_with("parent/state is writable by group 47992"));
  }

  TEST_CASE_FIXTURE(OpenDirectory, "an ACL counts only if it lets another user write") {
    const auto grant = [&](const std::string& entry) {
      const auto result = base::run_command({{"setfacl", "-m", entry, state}});
      return result && result->ok();
    };
    if (!grant("u:47991:rx")) return support::skip("setfacl is missing, or ACLs are disabled");
    CHECK(refusal().empty());
    REQUIRE(grant("u:47991:rwx"));
    CHECK(refusal().starts_with("parent/state is writable by user 47991"));
  }

  TEST_CASE_FIXTURE(OpenDirectory, "the files of a volume may be writable by its fsGroup") {
    std::optional<std::string> as_member;
    std::string as_other;
    // The mount and the groups are those of this thread only.
    std::jthread([&] {
      if (::unshare(CLONE_NEWNS) != 0 ||
          ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
          ::mount("none", parent.c_str(), "tmpfs", 0, "mode=2777,gid=47992") != 0)
        return;
      make_directory(state, 02775);
      as_other = refusal();
      if (::syscall(SYS_setgroups, 1, &support::kOtherGroup) == 0) as_member = refusal();
    }).join();
    if (!as_member) return support::skip("only root may mount a volume");
    CHECK(as_member->empty());
    CHECK(as_other.starts_with("parent/state is writable by group 47992"));
  }
}
