// SPDX-License-Identifier: Apache-2.0
// Makes each source of text that the server's user controls hostile, and runs every verb of the host
// script (I30). Also attacks the channel between the worker and root.sh.
#include "base/process.h"
#include "base/text.h"
#include "platform/host/host_script.h"
#include "tests/skip.h"
#include "tests/support/temp_dir.h"

#include <regex>
#include <string>

#include <doctest/doctest.h>
#include <unistd.h>

namespace {

// A host in its own namespaces, whose `sh` is the shell under test. User 4711 runs the server and
// owns its directory, which the worker cannot enter. A payload has run if the file `ran` has a line.
constexpr const char* kSetUpHostileHost = R"sh(set -eu; umask 022; cd -P "$1"; chmod 755 .
top=$PWD host_script=$2 state=$PWD/state nl='
'
as_user='setpriv --reuid 4711 --regid 4711 --clear-groups'
mkdir bin && ln -s "$(command -v "$3")" bin/sh && install -m 666 /dev/null ran
for at in /etc/systemd /var/tmp /run; do [ ! -d $at ] || [ "${top#$at}" != $top ] || mount -t tmpfs none $at; done
program() { { echo '#!/bin/sh'; cat; } | install /dev/stdin bin/$1; }
program mark <<END
echo "\$(id -u) ran a payload in \$(cat $top/verb)" >>$top/ran
END
# Any program might have a dangerous option, and rpm expands macros even in operands.
option='for word; do case $word in --) break ;; --eval*) mark ;; esac; done'
program rpm <<END
$option; case \$* in *'%(mark'*) mark ;; esac; exit 1
END
for name in dpkg-query apt-cache getcap docker; do echo "$option; exit 1" | program $name; done
echo "$option; exec /bin/cat $top/own/nats/nats.conf" | program journalctl # what the server has logged
echo "$option; case \$1 in show) exec /bin/cat $top/unit ;; esac" | program systemctl
# PATTERN: a user can write to the output of its own processes. All of them are started by setsid.
forge() {
  program setsid <<END
case " \$* " in *' --reuid 4711 '*) eval "last=\"\\\${\$((\$# - 2))} \\\${\$((\$# - 1))} \\\${\$#}\""; case \$last in $1) exec cat $top/text ;; esac ;; esac
exec $(command -v setsid) "\$@"
END
}
PATH=$top/bin:$PATH
host() { echo "$*" >verb; sh -c 'script=$1; shift; eval "$script"' natsctl "$host_script" own "$state" "$@"; }

# The sources can change these variables before `serve` starts the server.
home=$top/own/nats real=$top/own/nats name=nats-server word=plain
serve() {
  install -d -o 4711 -m 700 own "$real"
  [ "$real" = $home ] || ln -s "$real" $home
  install -o 4711 -g 4711 -m 775 /bin/dash $home/nats-server
  for file in nats.conf env pid temporary; do printf '%s\n' "${content-}" "include ${content-x}" | install -o 4711 /dev/stdin $home/$file; done
  install -D /bin/true state/releases/2.1.0/nats-server
  mkfifo -m 666 input ready
  (cd "$real" && exec $as_user env "A=$word" /bin/bash -c 'exec -a "$0" "$@"' "${first-$home/nats-server}" $home/nats-server \
    -c "printf %s \"\$1\" >/proc/self/comm; exec 4>$top/ready; echo >&4; read -r _" "$word" "$name" >"${log-log}" 2>&1) <input &
  pid=$!
  exec 8>input
  read -r _ <ready
  start=$(sed -n '$s/.*) //p' /proc/$pid/stat | cut -d' ' -f20)
  printf '%s\n' MainPID=$pid LoadState=loaded User=4711 "EnvironmentFiles=$home/env (ignore_errors=no)" \
    FragmentPath=$home/nats.conf "ExecStart={ path=${wrapper-$home/nats-server} ; argv[]=x -c $home/nats.conf ; }" >unit
  unit="$state 1 0 $home/pid nats.service" plain="$state 1 0 $home/pid" user=4711:4711::0
}
)sh";

// One call in each line. Most fail on such a host, and then they must fail without running a payload.
constexpr const char* kCallAllVerbs = R"sh(
host servers
host unit-of $pid $home/nats-server
host supervisor $pid
host all 7 facts $unit 2 1 found-context
host context $pid $start
host unit nats.service
host keep $pid $start $state/releases/2.0.0/nats-server $state nats.service
host select $state nats.service 2.0.0
host record $state $pid $start 2.0.0
host facts $plain '' 2
host program $state nats.service 2.1.0
host installed $state nats.service
host directory $unit
host offer $unit 2.1.0
host stage-package $state nats.service 2.1.0 nats=1 2.0.0 wait
host size $home/nats.conf
host digest $home/nats.conf
host changed $home/nats.conf
host own-config $home/nats.conf
host read $unit '' $home/nats.conf 1000 0
host boot nats.service $home
host run-record process read '' 1 '' 2 $state $home/nats.conf
host run-record container read '' nats $home/pid
host history process read '' 1 '' 2 $state $home/nats.conf
host history container read '' nats $home/pid
printf '%s\n' 'rename none copy L2E= bmV3' end | host change-files $state $pid nats.service process keep a '' '' $home/nats.conf
host project-file $home/nats.conf
host replace-project-file $home/nats.conf ''
host compose-owner $home unix:// -f $home/nats.conf
host compose $home unix:// -f $home/nats.conf up
host container-ports / $pid
host follow $state $pid 0001 signal CONT $pid
host run $user ''
host execute $user cat $home/env
host try ''
host log $state 5
host uptime $state
host runs $pid $start
host journal nats.service 5 cat
host log-unit nats.service 5
host unit-file nats.service
host unit-files nats.service
host retire nats.service
host reinstate nats.service
host server-id 4222 '' ''
host prepare $state $home 4711 4711
host install $state 2.1.0 "cat $home/env"
host maintain "cat $home/env"
host engine-host docker
host signal $unit 2 $pid $start CONT ''
host activate $state nats.service 2.1.0 wait
host started $unit 2
host start $unit 2
host restart $unit 2 $pid $start KILL 1 '' '' unit start
host remove $home/env
host settle $state
host sweep $state 1
host forget $state
)sh";

// These verbs only pass on what natsctl sends them, or only run within one of those above.
constexpr const char* kOtherVerbs =
    "append commit container-job drop-in engine environment job restart-container watch-routes "
    "write";

// The verbs that depend most on the output of the user's processes
constexpr const char* kCallBinaryVerbs = R"sh(
host facts $unit 2
host program $state nats.service 2.1.0
)sh";

// Values of $text
constexpr const char* kOption = R"sh('--eval=%(mark)')sh";
constexpr const char* kLines =
    R"sh("PATH[\$(mark)] 1$nl%(mark) \`mark\` '\$(mark)' \"\$(mark)\" *$nl--eval")sh";
constexpr const char* kLastNumber = R"sh('0 0 +PATH[$(mark)]')sh";
constexpr const char* kFirstNumber = R"sh('1+PATH[$(mark)] 1')sh";
constexpr const char* kMacroPath = R"sh('/%(mark)')sh";
constexpr const char* kOversized = R"sh($(printf '%0100000d\n' 1; echo 'PATH[$(mark)]'))sh";

struct HostileHost {
  std::string shell;
  std::string host_script = platform::host_script();
  support::TempDir dir = {};

  base::CommandResult run(const std::string& script) const {
    const auto result = base::run_command({{"unshare",
                                            "--mount-proc",
                                            "--net",
                                            "--pid",
                                            "--kill-child",
                                            "sh",
                                            "-c",
                                            kSetUpHostileHost + script,
                                            "sh",
                                            dir.path(),
                                            host_script,
                                            shell},
                                           std::chrono::minutes(3)});
    REQUIRE(result);
    return *result;
  }

  // `source` is a script that puts $text into one source. Fails and lists the payloads that ran.
  base::CommandResult try_attack(const std::string& text,
                                 const std::string& source,
                                 const char* calls) const {
    return run("text=" + text + "\nprintf '%s\\n' \"$text\" >text\n" + source +
               "\nserve; set +e\n{" + calls +
               "} >out 2>&1 </dev/null\n! grep . ran && grep -q \"^pid $pid\" out");
  }

  void attack(const std::string& text,
              const std::string& source,
              const char* calls = kCallAllVerbs) const {
    const auto result = try_attack(text, source, calls);
    CHECK_MESSAGE(result.ok(), shell, ": ", source, " with ", text, ": ", result.output);
  }
};

bool can_make_hostile_host(const std::string& shell) {
  const auto probe = base::run_command(
      {{"unshare", "--mount-proc", "--net", "--pid", "--fork", "which", "dash", "bash", shell}});
  const bool is_possible = ::geteuid() == 0 && probe && probe->ok();
  if (!is_possible) support::skip("requires root, namespaces and " + shell);
  return is_possible;
}

void attack_with_output(const std::string& shell) {
  if (!can_make_hostile_host(shell)) return;
  // Forging only one program lets the script get further.
  for (const auto* text : {kLastNumber, kFirstNumber})
    HostileHost{shell}.attack(text, "forge 'stat*'", kCallBinaryVerbs);
  for (const auto* text : {kOption, kMacroPath})
    HostileHost{shell}.attack(text, "forge '*readlink*'", kCallBinaryVerbs);
  HostileHost{shell}.attack(kLines, "forge '*'");
  HostileHost{shell}.attack(kOversized, "forge '*'; word=$text content=$text", kCallBinaryVerbs);
}

void attack_with_process(const std::string& shell) {
  if (!can_make_hostile_host(shell)) return;
  for (const auto* text : {kOption, kLines})
    HostileHost{shell}.attack(text,
                              "wrapper=/bin/env word=$text name=$text first=$text log=./$text");
}

void attack_with_files(const std::string& shell) {
  if (!can_make_hostile_host(shell)) return;
  HostileHost{shell}.attack(kLines, "real=$top/own/$text");
  HostileHost{shell}.attack(kLines, "content=$text");
}

}  // namespace

TEST_SUITE("platform: hostile text") {
  TEST_CASE("the hostile text tests consider every verb of the host script") {
    const std::string script = platform::host_script();
    const std::string calls = std::string(kCallAllVerbs) + " " + kOtherVerbs + " ";
    const std::regex definition(R"(\nverb_(\w+)\(\))");
    for (std::sregex_iterator at(script.begin(), script.end(), definition), end; at != end; ++at) {
      const auto verb = std::regex_replace(at->str(1), std::regex("_"), "-");
      CHECK_MESSAGE(std::regex_search(calls, std::regex(" " + verb + "\\s")), verb);
    }
  }

  TEST_CASE("the hostile text reaches the verbs that read a unit's log or file") {
    if (!can_make_hostile_host("dash")) return;
    for (const std::string call :
         {"journal nats.service 5 cat", "log-unit nats.service 5", "unit-file nats.service"}) {
      const auto result = HostileHost{"dash"}.run("content=hostile; serve; host " + call);
      CHECK_MESSAGE(result.output.find("hostile") != std::string::npos, call, result.output);
    }
  }

  TEST_CASE("a fault that is planted in a verb runs a payload") {
    if (!can_make_hostile_host("dash")) return;
    const auto runs_payload = [](const std::string& fault, const std::string& source) {
      const auto script =
          base::replace_all(platform::host_script(), "\nverb_runs() {", "\nverb_runs() {" + fault);
      const auto result =
          HostileHost{"dash", script}.try_attack("'$(mark)'", source, " host runs $pid $home; ");
      return result.output.find("ran a payload in runs") != std::string::npos;
    };
    const std::pair<std::string, std::string> sources[] = {
        {"with_file $2/env cat", "content=$text"},
        {"operate_as 0 journal nats.service", "content=$text"},
        {"words_of $1 '' | tail -n 2", "word=$text"},
        {"with_file $2/env cat", "forge '*'"}};
    for (const auto& [reader, source] : sources) {
      const auto read = " text=$(" + reader + ");";
      CHECK_MESSAGE(!runs_payload(read, source), read);
      CHECK_MESSAGE(runs_payload(read + R"( eval "echo $text";)", source), read);
    }
  }

  TEST_CASE("system: dash runs nothing from the output of another user") {
    attack_with_output("dash");
  }

  TEST_CASE("system: dash runs nothing from a hostile /proc") {
    attack_with_process("dash");
  }

  TEST_CASE("system: dash runs nothing from hostile files or their names") {
    attack_with_files("dash");
  }

  TEST_CASE("system: bash runs nothing from the output of another user") {
    attack_with_output("bash");
  }

  TEST_CASE("system: bash runs nothing from a hostile /proc") {
    attack_with_process("bash");
  }

  TEST_CASE("system: bash runs nothing from hostile files or their names") {
    attack_with_files("bash");
  }

  TEST_CASE("system: BusyBox runs nothing from the output of another user") {
    attack_with_output("busybox");
  }

  TEST_CASE("system: BusyBox runs nothing from a hostile /proc") {
    attack_with_process("busybox");
  }

  TEST_CASE("system: BusyBox runs nothing from hostile files or their names") {
    attack_with_files("busybox");
  }

  // The worker runs findmnt for the verb `directory`, so that stands for a child that has been taken over.
  TEST_CASE("a child of the worker cannot become root, or make a request") {
    for (const std::string shell : {"dash", "bash", "busybox"}) {
      if (!can_make_hostile_host(shell)) return;
      const auto result = HostileHost{shell}.run(R"sh(serve
program findmnt <<END
exec 2>/dev/null
id -u >$top/shared/user
grep -E '^(Cap(Inh|Prm|Eff|Amb)|NoNewPrivs)' /proc/self/status | tr -d '\t' >$top/shared/status
setpriv --reuid 0 true && mark
$top/setuid-id -u | grep -qx 0 && mark
for at in /proc/\$PPID/mem /proc/\$PPID/fd/6 /proc/self/fd/6; do (: <\$at) && mark; done
env | grep -qE '^[a-z]+=[0-9a-f-]{36}' && mark
printf '%s\n' ' reply 0 6 ${#state}' '' append $state '' >&6
END
install -m 4755 "$(command -v id)" setuid-id; mkdir -m 777 shared; rm -r state
host all 6 directory $unit 7 facts $unit 2 | grep -a '^identity' && exit 1
[ "$(cat shared/user)" = 65530 ]; grep -x NoNewPrivs:1 shared/status
[ "$(grep -c '^Cap...:0*$' shared/status)" = 4 ]; [ ! -e state ]; ! grep . ran)sh");
      CHECK_MESSAGE(result.ok(), shell, ": ", result.output);
    }
  }
}
