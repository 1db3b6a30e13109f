// SPDX-License-Identifier: Apache-2.0
// Attacks the choice of who writes a server's files, as the server's user and as a third user (I30).
// root_script_test.cc attacks the operations of root themselves.
#include "base/files.h"
#include "base/process.h"
#include "platform/host/host_script.h"
#include "tests/skip.h"
#include "tests/support/temp_dir.h"

#include <array>
#include <string>

#include <doctest/doctest.h>
#include <unistd.h>

namespace {

// Root owns two identical installations, `nats` and `victim`. The unit and the operator name the
// directory $named, and the server claims to use $claimed.
constexpr const char* kSetUpHost = R"sh(set -eu; umask 022; cd -P "$1"; chmod 755 .
host_script=$2 top=$PWD PATH=$PWD/bin:$PATH state=$PWD/state
as_user='setpriv --reuid 4711 --regid 4711 --clear-groups'
attacker=$3 as_attacker="setpriv --reuid $3 --regid $3 --clear-groups"
mkdir -p bin nats/2.0.0 shared && install -d -o $attacker own
echo 'include users.conf' >nats/nats.conf
touch nats/users.conf nats/cert.pem
cp /bin/sh nats/nats-server && cp /bin/sh nats/2.0.0/nats-server && ln -s 2.0.0 nats/current
printf '#!/bin/sh\nexec %s "$@"\n' "$top/nats/nats-server" | install /dev/stdin nats/wrapper
cp -a nats victim && cp -a nats before
install -D /bin/sh state/releases/2.0.0/nats-server && ln -s releases/2.0.0 state/current
install -D /bin/true state/releases/2.1.0/nats-server
install /dev/stdin bin/systemctl <<END
#!/bin/sh
[ \$1 != show ] || cat $top/unit
END
named=$top/nats claimed=$top/victim

host() { sh -c 'script=$1; shift; eval "$script"' natsctl "$host_script" own "$state" "$@"; }
# EXEC_START BINARY: the server exits with this script, which holds its stdin.
start() {
  mkfifo -m 666 input ready
  (cd "$claimed" && exec $as_user "$2" -c "echo >$top/ready; read -r _") <input &
  pid=$!
  exec 8>input
  read -r _ <ready
  printf '%s\n' "MainPID=$pid" "ExecStart={ path=$1 ; argv[]=$1 -c $named/nats.conf ; }" >unit
}
# KIND OPERATION CHANGE RESTORED NAMES FILE
change() { printf '%s\n' "${how-rename} ${mount-none} copy L2E= bmV3" end | host change-files "$state" "$pid" nats.service "$@"; }
serve() { start "$named/nats-server" "$claimed/nats-server"; }
reload() { serve && change process replace a '' "$1" "$claimed/$2"; } # NAMES FILE
upgrade() { start "$@" && host activate "$state" nats.service 2.1.0 wait; }
)sh";

struct NamedScript {
  std::string name;
  std::string script;
};

auto privileged_writes() {
  return std::to_array<NamedScript>({
      {"config", "reload '' nats.conf"},
      {"include", "reload '' users.conf"},
      {"certificate next to the config", "reload cert.pem cert.pem"},
      {"new file", "reload key.pem key.pem"},
      {"file under rootfs/", "reload $named/cert.pem cert.pem"},
      {"rollback",
       "serve; change process keep a '' cert.pem $claimed/cert.pem;"
       "change process replace undo-a a '' $claimed/cert.pem"},
      {"file in a mounted directory",
       "serve; mount=read-only; change container replace a '' $named/cert.pem $claimed/cert.pem"},
      {"mounted file",
       "serve; mount=writable how=write; change container replace a '' $named/cert.pem "
       "$claimed/cert.pem"},
      {"binary", "upgrade $named/nats-server $claimed/nats-server"},
      {"binary behind a wrapper", "upgrade $named/wrapper $claimed/nats-server"},
      {"binary behind a versioned symlink",
       "upgrade $named/current/nats-server $claimed/current/nats-server"},
      {"release in executor.dir",
       "serve; state=$named; echo new | host append $state/releases/upload 0 4"},
      {"file in executor.dir", "serve; state=$named; echo new | host write $state/x.conf 600 4711"},
      {"data directory of the temporary node",
       "serve; state=$named; host prepare $state $state/accounts 4711 4711"},
      {"removal from executor.dir", "serve; state=$named; host remove $state/cert.pem"},
      {"Compose file", "printf bmV3 | host replace-project-file $named/nats.conf 4"},
  });
}

auto path_attacks() {
  return std::to_array<NamedScript>({
      {"symlink",
       "$as_attacker ln -s ../victim own/nats; named=$top/own/nats claimed=$top/own/nats"},
      // natsctl resolves a relative path against the server's working directory.
      {"relative path", "claimed=$(cd nats && $as_attacker realpath ../victim)"},
      {"ACL on a directory",
       "setfacl -m u:$attacker:rwx shared; ln -s ../victim shared/other;"
       "$as_attacker mv shared/other shared/nats; named=$top/shared/nats claimed=$top/shared/nats"},
      {"ACL on the files that name the path",
       "setfacl -m u:$attacker:rw nats/nats.conf nats/wrapper;"
       "printf 'include ../victim/%s\\n' $(ls victim) | $as_attacker tee -a nats/nats.conf;"
       "echo exec $claimed/nats-server | $as_attacker tee -a nats/wrapper"},
  });
}

struct AttackedHost {
  support::TempDir dir;
  std::string attacker = "4711";

  base::CommandResult run(const std::string& script) const {
    const auto result = base::run_command(
        {{"sh", "-c", kSetUpHost + script, "sh", dir.path(), platform::host_script(), attacker},
         std::chrono::minutes(1)});
    REQUIRE(result);
    REQUIRE_MESSAGE(result->ok(), result->output);
    return *result;
  }

  // `before` is a copy of the directory from before the write.
  bool has_changed(const std::string& directory) const {
    const auto compared =
        base::run_command({{"diff", "-r", "--no-dereference", dir / "before", dir / directory}});
    REQUIRE(compared);
    return !compared->ok();
  }
};

bool can_attack() {
  const bool is_possible = ::geteuid() == 0 && base::run_command({{"setfacl", "--version"}});
  if (!is_possible) support::skip("requires root and setfacl");
  return is_possible;
}

void attack_writes_as(const std::string& attacker) {
  for (const auto& write : privileged_writes()) {
    CAPTURE(write.name);
    const AttackedHost honest;
    honest.run("claimed=$named\n" + write.script);
    CHECK(honest.has_changed("nats"));
    for (const auto& attack : path_attacks()) {
      CAPTURE(attack.name);
      const AttackedHost host{{}, attacker};
      const auto result = host.run(attack.script + "\n{ " + write.script + "; } || :");
      CHECK_MESSAGE(!host.has_changed("victim"), result.output);
    }
  }
}

}  // namespace

TEST_SUITE("platform: privileged writes") {
  TEST_CASE("the server's user cannot redirect writes made by root") {
    if (can_attack()) attack_writes_as("4711");
  }

  TEST_CASE("a third user cannot redirect writes made by root") {
    if (can_attack()) attack_writes_as("4712");
  }

  TEST_CASE_FIXTURE(AttackedHost,
                    "a file whose path comes only from the server is written as the server user") {
    if (!can_attack()) return;
    std::string grant;
    std::string owner = "4711";
    SUBCASE("the user owns the file") {
      grant = "chown 4711 victim/cert.pem";
    }
    SUBCASE("the user owns the directory") {
      grant = "chown 4711 victim";
    }
    SUBCASE("an ACL lets the user write") {
      grant = "setfacl -m u:4711:rw victim/cert.pem";
      owner = "0";
    }
    CHECK(run(grant + "; reload '' cert.pem; cat victim/cert.pem; stat -c ' %u %A' victim/cert.pem")
              .output.starts_with("natsctl-host\nnew " + owner + " -rw-r"));
  }

  TEST_CASE_FIXTURE(AttackedHost,
                    "files in the directory of a deploy user are written as that user") {
    if (!can_attack()) return;
    std::string write;
    SUBCASE("a binary") {
      write = "upgrade $named/nats-server $named/nats-server; cmp /bin/true nats/nats-server";
    }
    SUBCASE("a binary behind a wrapper") {
      write = "upgrade $named/wrapper $named/nats-server; cmp /bin/true nats/nats-server";
    }
    SUBCASE("a binary behind a versioned symlink") {
      write =
          "upgrade $named/current/nats-server $named/current/nats-server; [ $(readlink "
          "nats/current) = 2.1.0 ]";
    }
    SUBCASE("an include") {
      write = "reload '' users.conf; grep new nats/users.conf";
    }
    run("chown -hR 4712:4712 nats; claimed=$named\n" + write +
        "\n! find nats ! -user 4712 | grep .");
  }

  TEST_CASE_FIXTURE(AttackedHost, "root in a container cannot choose a file in a read-only mount") {
    if (!can_attack()) return;
    run("as_user=; serve; mount=read-only; ! change container replace a '' '' $claimed/new.pem");
    CHECK_FALSE(has_changed("victim"));
  }

  TEST_CASE_FIXTURE(AttackedHost, "a refusal explains how to name the destination") {
    if (!can_attack()) return;
    CHECK(run("! reload cert.pem cert.pem").output.find("DIR/rootfs/") != std::string::npos);
  }

  TEST_CASE_FIXTURE(AttackedHost,
                    "a group-writable directory is refused with the command that fixes it") {
    if (!can_attack()) return;
    run(R"sh(mkdir -m 775 local; chgrp 4713 local; mv nats local/; named=$top/local/nats claimed=$top/local/nats
serve; chmod g+w $named
host program $state nats.service '' >program
grep -xF "redirectable $top/local (group 4713), $named (group root)" program
fix=$(sed -n 's/^chmod sudo //p' program)
change process replace a '' '' $named/nats.conf 2>&1 | grep -F "sudo $fix"
host activate $state nats.service 2.1.0 wait && exit 1
diff -r before $named; $fix
host activate $state nats.service 2.1.0 wait; cmp /bin/true $named/nats-server
change process replace a '' '' $named/nats.conf)sh");
  }

  TEST_CASE_FIXTURE(AttackedHost, "chmod is not suggested for a directory of another user") {
    if (!can_attack()) return;
    run(R"sh(mkdir -m 775 local; mv nats local/; named=$top/local/nats claimed=$top/local/nats
serve; chown 4712 $named
host program $state nats.service '' >program
grep -F "$named (user 4712)" program; grep -x 'chmod ' program)sh");
  }

  TEST_CASE_FIXTURE(AttackedHost,
                    "a unit with a wrapper can name its binary with AssertFileIsExecutable") {
    if (!can_attack()) return;
    run(R"sh(start $named/wrapper $claimed/nats-server
host program $state nats.service '' | grep -x "unnamed $claimed/nats-server"
echo "[ \$1 != cat ] || echo AssertFileIsExecutable=$claimed/nats-server" >>bin/systemctl
host activate $state nats.service 2.1.0 wait)sh");
    CHECK(has_changed("victim"));
  }

  TEST_CASE_FIXTURE(AttackedHost, "a server that has replaced itself with a copy is reported") {
    if (!can_attack()) return;
    run(R"sh($as_user cp nats/nats-server own/; start $named/wrapper $top/own/nats-server
host program $state nats.service '' | grep -x "unnamed $top/own/nats-server")sh");
  }

  TEST_CASE_FIXTURE(AttackedHost, "root does not replace the shell that a unit starts") {
    if (!can_attack()) return;
    run("cp /bin/sh shell; ! upgrade $top/shell $top/shell && cmp /bin/sh shell");
  }

  TEST_CASE_FIXTURE(AttackedHost,
                    "a binary that the server's user can modify is not kept for a rollback") {
    if (!can_attack()) return;
    run(R"sh(serve
keep() { host keep $pid $(cut -d' ' -f22 /proc/$pid/stat) $state/$1/nats-server $state nats.service; }
keep first
for grant in 'setfacl -m u:4711:rwx' 'chown 4711' 'chown 4712'; do
  setfacl -b victim/nats-server; chmod 755 victim/nats-server; $grant victim/nats-server
  keep second && exit 1
  host program $state nats.service '' | grep '^foreign '
done)sh");
  }

  TEST_CASE_FIXTURE(AttackedHost,
                    "root refuses an executor.dir that the server's group can modify") {
    if (!can_attack()) return;
    run(R"sh(as_user='setpriv --reuid 4711 --regid 0 --clear-groups'; serve
facts() { host facts $state 1 '' '' nats.service 2; }
facts; chmod g+w state; facts 2>&1 | grep 'can be changed by group 0')sh");
  }
}
