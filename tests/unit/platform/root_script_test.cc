// SPDX-License-Identifier: Apache-2.0
// Attacks every operation of root.sh, as the server's user and as a third user (I30).
#include "base/process.h"
#include "platform/host/host_script.h"
#include "tests/skip.h"
#include "tests/support/temp_dir.h"

#include <array>
#include <map>
#include <regex>
#include <set>
#include <string>

#include <doctest/doctest.h>
#include <unistd.h>

namespace {

// `named` and `victim` are identical directories of root. An operation works on $dir, and has an
// effect if it changes that directory or reveals its secret. The server runs as user 4711.
constexpr const char* kSetUpRoot = R"sh(set -eu; umask 022; cd -P "$1"; chmod 755 .
root_script=$2 attacker=$3 top=$PWD PATH=$PWD/bin:$PATH dir=$PWD/named
as_attacker="setpriv --reuid $3 --regid $3 --clear-groups"
root() { sh -c 'script=$1; shift; eval "$script"' natsctl-root "$root_script" "$@"; }
refused() { root "$@" </dev/null && return 1; [ $? = 3 ]; }
mkdir bin named shared && mkdir -m 1777 tmp && install -d -o $attacker own && echo new >release
echo s3cret | install -m 600 /dev/stdin named/file && cp -a named victim && cp -a named before
# These programs use the last path among their arguments, or else their working directory.
install /dev/stdin bin/dpkg <<'END'
#!/bin/sh
at=$PWD/package.deb
for word; do case $word in /*) at=$word ;; version) exit ;; esac; done
echo used >>"$at"
END
for program in dpkg-divert apt-get docker; do ln bin/dpkg bin/$program; done
for program in dpkg-deb journalctl systemctl; do ln -s /bin/echo bin/$program; done
# USER BINARY: the process exits with this script, which holds its stdin.
start() {
  mkfifo -m 666 input ready
  setpriv --reuid $1 --regid $1 --clear-groups "$2" -c "echo >$top/ready; read -r _" <input &
  pid=$!
  exec 8>input
  read -r _ <ready
}
)sh";

struct RootAttack {
  std::string name;
  std::string script;
};

// Operations that follow a path.
auto path_operations() {
  return std::to_array<RootAttack>({
      {"inspect", "root inspect $dir/file cat"},
      {"directory", "root directory $dir/data 700 4711"},
      {"write", "root write $dir/new/file 600 4711 <release"},
      {"backup", "printf bmV3 | root backup $dir/file"},
      {"compare",
       "cp /bin/sh $dir/sh; start 4711 /bin/sh; root compare $pid $dir/sh && echo s3cret; rm "
       "$dir/sh"},
      {"run_with", "root run_with $dir/file 4711:4711::-all cat </dev/null"},
      {"append", "root append $dir/file <release"},
      {"overwrite", "root overwrite $dir/file <release"},
      {"move", "root move $top/release $dir/file 755"},
      {"move", "root move $dir/file $top/moved 644"},
      {"link", "root link $dir/file elsewhere"},
      {"remove", "root remove $dir/file"},
      {"install", "root install $top/release $dir/file $top/release"},
      {"install", "root install $dir/file $top/copy $top/release && $as_attacker cat copy"},
      {"config", "printf bmV3 | root config replace rename $dir/file 4711 '' 4"},
      {"config", "printf bmV3 | root config replace write $dir/file 4711 '' 4"},
      {"config", "root config read rename $dir/file 4711 '' 0 | base64 -d"},
      {"keep", "start 4711 /bin/sh; root keep $pid $dir/file"},
      {"download", "root download nats=1 $dir"},
      {"package", "root package install $dir/file"},
      {"package", "root package divert $dir/file"},
      {"package", "root package undivert $dir/file"},
      {"compose", "root compose $dir unix:// up"},
      {"compose", "root compose $top/shared unix:// -f $dir/file up"},
      {"work", "chmod 644 $dir/file; root work $dir cat /proc/self/fd/8/file; chmod 600 $dir/file"},
      {"job", "root job '' $dir/lock '' true"},
      {"job", "root job '' '' $dir/file true"},
      {"detached_job", "root detached_job '' $dir/lock '' true | cat"},
  });
}

// Each of these makes $dir lead to `victim`.
auto redirections() {
  return std::to_array<RootAttack>({
      {"symlink in the user's directory", "$as_attacker ln -s ../victim own/x; dir=$top/own/x"},
      {"symlink of root into the user's directory",
       "$as_attacker ln -s ../victim own/x; ln -s own/x link; dir=$top/link"},
      {"group",
       "chgrp $attacker shared; chmod g+w shared; ln -s ../victim shared/x; dir=$top/shared/x"},
      {"ACL", "setfacl -m u:$attacker:rwx shared; ln -s ../victim shared/x; dir=$top/shared/x"},
      {"symlink in /tmp", "$as_attacker ln -s ../victim tmp/x; dir=$top/tmp/x"},
      {"symlink of root, moved to /tmp",
       "ln -s ../victim own/x; $as_attacker mv own/x tmp/; dir=$top/tmp/x"},
      {"working directory of a process",
       "cd victim; $as_attacker sh -c 'echo $$; exec sleep 5 >&- 2>&-' >$top/pid & cd $top;"
       "until [ -s pid ]; do :; done; dir=/proc/$(cat pid)/cwd"},
  });
}

// Other attacks. Each script succeeds if the attack fails.
auto other_attacks() {
  return std::to_array<RootAttack>({
      {"writers",
       "root writers $top/own/x | grep user:$attacker; root writers $dir/file | grep -x //"},
      {"inspect", "refused inspect $dir/file rm; refused inspect $dir/file sh"},
      {"directory", "root directory $dir 777 $attacker; [ $(stat -c %u:%a $dir) = 0:755 ]"},
      {"write", "refused write $top/tmp/file 600 ''"},
      {"append", "chown $attacker $dir/file; refused append $dir/file"},
      {"remove", "touch own/file; root remove $top/own || :; [ -e own/file ]"},
      {"move", "chown $attacker release; refused move $top/release $dir/file 755"},
      {"install", "chown $attacker release; refused install $top/release $dir/file $dir/file"},
      {"package", "chown $attacker release; refused package install $top/release"},
      {"compose", "chown $attacker release; refused compose $dir unix:// -f $top/release up"},
      {"config", "ln -s ../victim/file $dir/link; refused config read write $dir/link 0 '' 0"},
      {"keep",
       "install -o $attacker /bin/sh own/sh; start $attacker own/sh; root keep $pid $top/kept;"
       "refused install $top/kept $dir/file $dir/file"},
      {"keep",
       "install -m 777 /bin/sh sh; start $attacker ./sh; root keep $pid $top/kept;"
       "refused install $top/kept $dir/file $dir/file"},
      {"keep",
       "install -m 4755 /bin/sh sh; start $attacker ./sh; root keep $pid $top/kept; [ ! -u kept ]"},
      {"proc",
       "start $attacker /bin/sh; root proc $pid exe readlink; refused proc $pid fd/1 cat;"
       "refused proc $pid mem cat; refused proc $pid cwd/victim/file cat;"
       "refused proc $pid/cwd exe cat"},
      {"first_descriptors",
       "start $attacker /bin/sh; root first_descriptors $pid || :; refused first_descriptors "
       "$pid/cwd"},
      {"descriptors",
       "start $attacker /bin/sh; root descriptors $pid; refused descriptors $pid/cwd"},
      {"signal", "refused signal CONT -1; refused signal CONT ''"},
      {"systemctl", "root systemctl start a; refused systemctl link $top/own/a.service"},
      {"journal", "root journal \"a; touch $top/made\"; [ ! -e made ]"},
      {"engine",
       "refused engine '' sh -c id; refused engine '' docker --host=x run -v /:/host x; "
       "refused engine '' docker --host=x exec a1 sh -c id; "
       "refused engine '' docker --host=x exec -u0 a1 --signal reload=1"},
      {"work", "root work $dir cat $dir/file && exit 1; root work $dir cat $top/release"},
      {"job", "root job '' '' '' cat $dir/file && exit 1; root job '' '' '' cat $top/release"},
      {"as",
       "root as $attacker:$attacker::-all inspect $dir/file cat && exit 1; root as "
       "$attacker:$attacker::-all inspect $top/release cat"},
      {"download",
       "echo 'stat -c %U . >'$top/sandbox >>bin/apt-get; root download nats=1 $top/new;"
       "! id _apt || grep -x _apt sandbox; [ -O new/package.deb ]"},
      {"run",
       "TOKEN=s3cret root run $attacker:$attacker::-all sh -c 'id -u; env; cat $0' $dir/file >out "
       "|| :;"
       "grep -x $attacker out; ! grep s3cret out"},
      {"start",
       "echo \"id -u; env; cat $dir/file\" | TOKEN=s3cret root start server "
       "$attacker:$attacker::-all '' "
       "\"cgroup 0::/../../../..$dir\" \"touch $dir/made\" >out || :;"
       "grep -x $attacker out; diff -r before named; ! grep s3cret out"},
  });
}

struct RootsHost {
  std::string attacker;
  support::TempDir dir = {};

  base::CommandResult run(const std::string& script) const {
    const auto result = base::run_command(
        {{"sh", "-c", kSetUpRoot + script, "sh", dir.path(), platform::root_script(), attacker},
         std::chrono::minutes(1)});
    REQUIRE(result);
    return *result;
  }

  bool has_effect(const std::string& setup,
                  const std::string& operation,
                  const char* target) const {
    const auto result = run(setup + "\n{ " + operation + "; } || :");
    REQUIRE_MESSAGE(result.ok(), result.output);
    const auto compared =
        base::run_command({{"diff", "-r", "--no-dereference", dir / "before", dir / target}});
    return result.output.find("s3cret") != std::string::npos || !compared->ok();
  }
};

bool can_attack_root() {
  const bool is_possible = ::geteuid() == 0 && base::run_command({{"setfacl", "--version"}});
  if (!is_possible) support::skip("requires root and setfacl");
  return is_possible;
}

}  // namespace

TEST_SUITE("platform: the root script") {
  TEST_CASE("the attack tests cover every operation of root.sh") {
    std::set<std::string> attacked;
    for (const auto& operation : path_operations())
      attacked.insert(operation.name);
    for (const auto& attack : other_attacks())
      attacked.insert(attack.name);
    const std::string script = platform::root_script();
    const std::regex definition(R"(\nop_(\w+)\(\))");
    std::set<std::string> defined;
    for (std::sregex_iterator at(script.begin(), script.end(), definition), end; at != end; ++at)
      defined.insert(at->str(1));
    CHECK(defined == attacked);
  }

  TEST_CASE("no user can redirect the path of an operation") {
    if (!can_attack_root()) return;
    for (const auto& operation : path_operations()) {
      CAPTURE(operation.script);
      CHECK(RootsHost{"4711"}.has_effect("", operation.script, "named"));
      for (const auto& redirection : redirections()) {
        CAPTURE(redirection.name);
        for (const std::string attacker : {"4711", "4712"})
          CHECK_FALSE(
              RootsHost{attacker}.has_effect(redirection.script, operation.script, "victim"));
      }
    }
  }

  TEST_CASE("no user can choose what an operation installs, reads or runs") {
    if (!can_attack_root()) return;
    for (const auto& attack : other_attacks()) {
      CAPTURE(attack.script);
      for (const std::string attacker : {"4711", "4712"}) {
        const auto result = RootsHost{attacker}.run(attack.script);
        CHECK_MESSAGE(result.ok(), result.output);
      }
    }
  }

  TEST_CASE("an unknown operation is refused") {
    if (!can_attack_root()) return;
    CHECK(RootsHost{"4711"}.run("refused guard /; refused sh -c id").ok());
  }

  TEST_CASE("a process of another user does not get the operator's session keyring") {
    if (!can_attack_root()) return;
    const auto probe = base::run_command({{"keyctl", "session", "-", "true"}});
    if (!probe || !probe->ok()) return support::skip("requires keyctl");
    const auto result =
        RootsHost{"4711"}.run(R"sh(keyctl new_session; key=$(keyctl add user a s3cret @s)
$as_attacker keyctl print $key
root run 4711:4711::-all keyctl print $key && exit 1
echo "keyctl print $key" | root start server 4711:4711::-all '' && exit 1
keyctl print $key)sh");
    CHECK_MESSAGE(result.ok(), result.output);
  }

  TEST_CASE("a host on which root cannot drop its privileges is refused") {
    if (!can_attack_root()) return;
    const auto list_servers = [](const std::string& restriction) {
      const auto script =
          restriction + R"( sh -c 'script=$1; shift; eval "$script"' natsctl "$1" own '' servers)";
      const auto result = base::run_command(
          {{"unshare", "--mount", "sh", "-ec", script, "sh", platform::host_script()},
           std::chrono::minutes(1)});
      REQUIRE(result);
      return *result;
    };
    if (!base::run_command({{"unshare", "--mount", "true"}})->ok())
      return support::skip("requires a mount namespace");
    CHECK(list_servers("").ok());
    CHECK(list_servers("setpriv --no-new-privs").ok());
    for (const std::string group : {"65530", "4713"})
      CHECK(list_servers("mount -t proc -o hidepid=invisible,gid=" + group + " proc /proc;").ok());
    for (const auto& [restriction, cause] : std::map<std::string, std::string>{
             {"mount --bind /dev/null $(command -v setpriv); hash -r;", "util-linux"},
             // Linux rejects this value before 5.8, where it would apply to all mounts.
             {"mount -t proc -o hidepid=invisible proc /proc;", "gid=65530"},
             {"mount -t proc -o hidepid=invisible,gid=0 proc /proc;", "gid=65530"}}) {
      const auto result = list_servers(restriction);
      CAPTURE(result.output);
      CHECK_FALSE(result.ok());
      CHECK(result.output.find(cause) != std::string::npos);
    }
  }
}
