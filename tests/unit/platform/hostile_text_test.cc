// SPDX-License-Identifier: Apache-2.0
// Makes each source of text that the server's user controls hostile, and runs every verb of the host
// script (I30). Also attacks the channel between the worker and root.sh.
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "platform/host/host_script.h"
#include "tests/skip.h"
#include "tests/support/temp_dir.h"

#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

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
for at in /etc/systemd /var/tmp /run; do [ ! -d $at ] || mount -t tmpfs none $at; done
[ -d $top ] || { mkdir -p $top && mount --no-canonicalize --bind . $top && cd $top; }
install -m 666 /dev/null /run/t && install -m 666 /dev/null verb
program() { { echo '#!/bin/sh'; cat; } | install /dev/stdin bin/$1; }
program mark <<END
echo "\$(id -u) ran a payload in \$(cat $top/verb)" >>$top/ran
END
# Any program might have a dangerous option, and rpm expands macros even in operands.
option='for word; do case $word in --) break ;; --eval*) mark ;; esac; done'
program rpm <<END
$option; case \$* in *'%(mark'*) mark ;; esac; exit 1
END
for name in apt-cache apt-get getcap needs-restarting; do echo "$option; exit 1" | program $name; done
echo "$option; [ \$1 = -L ] && echo /missing/bin/nats-server" | program dpkg-query
echo "$option; [ \$2 = exec ] && exec /bin/cat $top/own/nats/nats.conf" | program docker # what the container has printed
install -m 4755 "$(command -v setpriv)" /run/setpriv
program sudo <<'END'
[ $1 = -n ] && shift || { read -r _ && shift 4; }
exec /run/setpriv --reuid 0 --regid 0 --clear-groups env SUDO_UID=4712 "$@"
END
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
# PRIVILEGES VERB WORD...: as an operator whose directory and variables come from the server's user
operator() (
  echo "$*" >verb && privileges=$1 && shift && cd "/run/nats/$label.d"
  exec setpriv --reuid 4712 --regid 4712 --clear-groups env "A=$word" sh -c 'script=$1; shift; eval "$script"' natsctl "$host_script" $privileges "$state" "$@"
)
# VERB KIND REVISION WORD...: natsctl writes back what it has read
store() { { cat $top/record; printf '\nnatsctl-end\n'; } | host "$@"; }

# The sources can change these variables before `serve` starts the server.
home=$top/own/nats real=$top/own/nats name=nats-server word=plain
serve() {
  install -d -o 4711 -m 700 own "$real"
  [ "$real" = $home ] || ln -s "$real" $home
  install -o 4711 -g 4711 -m 775 /bin/dash $home/nats-server
  for file in nats.conf env pid temporary; do printf '%s\n' "${content-}" "include ${content-x}" | install -o 4711 /dev/stdin $home/$file; done
  install -D /bin/true state/releases/2.1.0/nats-server
  label=${log-log} label=${label#./}
  printf %s "${content-record}" >record && revision=$(sha256sum <record | cut -c-64)
  for at in natsctl natsctl.history; do
    for suffix in a "$label"; do
      install -d -o 4711 -m 700 "/var/tmp/$at-4222@any.$suffix" && install -o 4711 record "/var/tmp/$at-4222@any.$suffix"
    done
  done
  mkfifo -m 666 input ready
  listen='$^F = 9; socket(S, 2, 1, 0) && bind(S, pack("Snx12", 2, 4222)) && listen(S, 1) && exec { shift } @ARGV'
  (cd "$real" && exec $as_user env "A=$word" perl -e "$listen" -- $home/nats-server "${first-$home/nats-server}" \
    -c "printf %s \"\$1\" >/proc/self/comm; exec 4>$top/ready; echo >&4; read -r _" "$word" "$name" >"${log-log}" 2>&1 5>&1) <input &
  pid=$!
  exec 8>input
  read -r _ <ready
  install -d -o 4711 /run/nats "/run/nats/$label.d"
  install -o 4711 record /run/nats/content.pid
  echo $pid | install -o 4711 /dev/stdin "/run/nats/$label.pid"
  echo $$ | install -o 4711 /dev/stdin "/run/nats/$label of root.pid"
  start=$(sed -n '$s/.*) //p' /proc/$pid/stat | cut -d' ' -f20)
  printf '%s\n' MainPID=$pid LoadState=loaded User=4711 "EnvironmentFiles=$home/env (ignore_errors=no)" \
    FragmentPath=$home/nats.conf "ExecStart={ path=${wrapper-$home/nats-server} ; argv[]=x -c $home/nats.conf ; }" >unit
  unit="$state 4222 ? $home/pid nats.service" plain="$state 4222 ? $home/pid" user=4711:4711::0
  set -f
}
)sh";

// One call in each line. Many fail on such a host, and then they must fail without running a payload.
// The calls of each constant do not depend on those of another.
constexpr const char* kCallSearches = R"sh(
host facts $plain '' 2
host supervisor $pid
host supervisor $$
)sh";

// The server's user, then root, then the handover from root, a server that is down, and a container.
constexpr const char* kCallRecordVerbs = R"sh(
for verb in run-record history; do
  host $verb process read '' 4222 '' 2 $state $home/nats.conf
  store $verb process $revision '' 4222 '' 2 $state $home/nats.conf
  store $verb process '' 0 4222 '' 2 $state $home/nats.conf
  host $verb process read '' 4222 '' 2 $state $home/nats.conf
  store $verb process $revision '' 4222 '' 2 $state $home/nats.conf
  host $verb process read '' 1 '' 2 $state $home/nats.conf
  store $verb container '' '' nats $home/pid
  host $verb container read '' nats $home/pid
done
)sh";

constexpr const char* kCallEngineVerbs = R"sh(
host engine-host docker
host engine 5 docker --host=unix:// exec abc "/$word" --signal reload=1
printf '%s\n%s' 'said=$(root engine "" docker --host=unix:// exec abc "$1" --signal reload=1)' '# end' | host restart-container "/$word"
)sh";

constexpr const char* kCallAsOperator = R"sh(
operator own unit-of $pid $home/nats-server
operator sudo environment
printf '%s\n' "${word%%"$nl"*}" | operator sudo-password install $state 2.1.0 true
)sh";

constexpr const char* kCallOtherVerbs = R"sh(
host servers
host unit-of $pid $home/nats-server
host all 7 facts $unit 2 1 found-context
host context $pid $start >context
host write $state/context 600 0 <context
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
host stage-package $state '' 2.3.0 nats=1 '' wait
host append $state/releases/2.2.0/upload-a.part 0 0 <record
host commit $state/releases/2.2.0/upload-a.part $state/releases/2.2.0/nats-server $revision
host size $home/nats.conf
host digest $home/nats.conf
host changed $home/nats.conf
host own-config $home/nats.conf
host read $unit '' $home/nats.conf 1000 0
host boot nats.service $home
printf '%s\n' 'rename none copy L2E= bmV3' end | host change-files $state $pid nats.service process keep a '' '' $home/nats.conf
printf '%s\n' 'rename none copy L2E= bmV3' end | host change-files $state $pid nats.service process replace a '' '' $home/temporary
host project-file $home/nats.conf
host replace-project-file $home/nats.conf ''
host compose-owner $home unix:// -f $home/nats.conf
host compose $home unix:// -f $home/nats.conf up
host container-ports / $pid
host follow $state $pid 0001 signal CONT $pid
host watch-routes 1 $state $pid 0001 signal CONT $pid
host run $user ''
echo : | host run $user $state/releases/2.1.0/nats-server
host execute $user cat $home/env
host try ''
host log $state 5
host uptime $state
host runs $pid $start
host journal nats.service 5 cat
host log-unit nats.service 5
host unit-file nats.service
host unit-files nats.service
host drop-in nats.service <record
host retire nats.service
host reinstate nats.service
host server-id 4222 '' ''
host prepare $state $home 4711 4711
host install $state 2.1.0 "cat $home/env"
host maintain "cat $home/env"
host signal $unit 2 $pid $start CONT ''
host activate $state nats.service 2.1.0 wait
host started $unit 2
host start $unit 2
printf '# end' | host start $plain '' 2 0 0 INT 1 4711 '' command ''
host restart $unit 2 $pid $start KILL 1 '' '' unit start
printf '# end' | host start $plain '' 2 0 0 INT 1 4711 '' process 0 A
host remove $home/env
host settle $state
host sweep $state 1
host forget $state
)sh";

std::string all_calls() {
  return std::string(kCallSearches) + kCallRecordVerbs + kCallEngineVerbs + kCallAsOperator +
         kCallOtherVerbs;
}

// The verbs that depend most on the output of the user's processes
constexpr const char* kCallBinaryVerbs = R"sh(
host facts $unit 2
host program $state nats.service 2.1.0
)sh";

// Values of $text
constexpr const char* kCommand = R"sh('$(mark)')sh";  // has no syntax error that would end an eval
constexpr const char* kOption = R"sh('--eval=%(mark)')sh";
constexpr const char* kLines =
    R"sh("PATH[\$(mark)] 1$nl%(mark) \`mark\` '\$(mark)' \"\$(mark)\" *$nl--eval")sh";
constexpr const char* kLastNumber = R"sh('0 0 +PATH[$(mark)]')sh";
constexpr const char* kFirstNumber = R"sh('1+PATH[$(mark)] 1')sh";
constexpr const char* kMacroPath = R"sh('/%(mark)')sh";
constexpr const char* kOversized = R"sh($(printf '%0100000d\n' 1; echo 'PATH[$(mark)]'))sh";

// Puts $text into the contents and names of files, and into the arguments and variables of processes.
constexpr const char* kAllSources = "content=$text log=./$text word=$text name=$text";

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
                                 const std::string& calls) const {
    return run("text=" + text + "\nprintf '%s\\n' \"$text\" >text\n" + source +
               "\nserve; set +e\n{" + calls +
               "} >out 2>&1 </dev/null\n! grep . ran && grep -q \"^pid $pid\" out");
  }

  void attack(const std::string& text,
              const std::string& source,
              const std::string& calls = all_calls()) const {
    const auto result = try_attack(text, source, calls);
    CHECK_MESSAGE(result.ok(), shell, ": ", source, " with ", text, ": ", result.output);
  }
};

bool can_make_hostile_host(const std::string& shell) {
  const auto probe = base::run_command({{"unshare",
                                         "--mount-proc",
                                         "--net",
                                         "--pid",
                                         "--fork",
                                         "which",
                                         "dash",
                                         "bash",
                                         "perl",
                                         shell}});
  const bool is_possible = ::geteuid() == 0 && probe && probe->ok();
  if (!is_possible) support::skip("requires root, namespaces, Perl and " + shell);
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
  HostileHost{shell}.attack(kCommand, kAllSources);
}

// Runs all calls, and returns the verbs, the operations of root, and the functions for records and for
// sudo that have not run. The script must fit into one argument, so each prints only its number.
std::set<std::string> find_unreached_functions(const std::string& script) {
  const std::regex definition(
      R"(\n((verb_|op_)\w+|\w+_(record|directories|sudo|pid_files))\(\) *[{(])");
  std::vector<std::string> names;
  std::string traced;
  std::size_t copied = 0;
  for (std::sregex_iterator at(script.begin(), script.end(), definition), end; at != end; ++at) {
    const auto body = static_cast<std::size_t>(at->position() + at->length());
    traced += script.substr(copied, body - copied) + " echo " + std::to_string(names.size()) +
              " >>/run/t;";
    copied = body;
    names.push_back(at->str(1));
  }
  const HostileHost host{"dash", traced + script.substr(copied)};
  host.attack(kCommand, kAllSources, all_calls() + "cp /run/t reached\n");

  std::set<std::string> unreached(names.begin(), names.end());
  std::istringstream reached(base::read_or_empty(host.dir / "reached"));
  for (std::size_t number = 0; reached >> number;)
    unreached.erase(names.at(number));
  return unreached;
}

struct PlantedFault {
  std::string place;  // code of the script
  std::string fault;  // is inserted after it
  const char* calls;
  std::string verb;  // whose call must run the payload
};

std::vector<PlantedFault> planted_faults() {
  return {
      {"\nverb_history() {",
       R"sh( eval "echo $(access_document natsctl.history "$@")"; return;)sh",
       kCallRecordVerbs,
       "history process read"},
      {"[ ! -e record ] || cat record",
       R"sh(; eval "echo $(cat record)")sh",
       kCallRecordVerbs,
       "history container read"},
      {"[ ! -e record ] || cat record",
       R"sh(; eval "echo $(cat record)")sh",
       kCallRecordVerbs,
       "run-record process read"},
      {"\nwrite_record() {\ntext=$(cat)",
       R"sh(; (eval "echo $text") >&2)sh",
       kCallRecordVerbs,
       "history process"},
      {"access_record $worker read; return; }\ninput=$(cat)",
       R"sh(; (eval "echo $input"))sh",
       kCallRecordVerbs,
       "history process"},
      {"\nfind_directories() {",
       R"sh( eval "echo $(echo $(ls /var/tmp))" >&2;)sh",
       kCallRecordVerbs,
       "history process read"},
      {R"sh(ask first_descriptors "$@" 2>/dev/null)sh",
       R"sh(; eval ": \"$reply\"")sh",
       kCallSearches,
       "facts"},
      {R"sh(read -r line <"$at";)sh", R"sh( eval ": $line";)sh", kCallSearches, "supervisor"},
      {R"sh(while IFS= read -r file; do)sh",
       R"sh( eval ": $file";)sh",
       kCallSearches,
       "supervisor 1"},
      {"\nverb_engine() {",
       R"sh( eval ": $(root engine "$@")"; return;)sh",
       kCallEngineVerbs,
       "engine"},
      {"\nexec) ", R"sh(eval ": $6"; )sh", kCallEngineVerbs, "restart-container"},
      {"\nrun_sudo() {",
       R"sh( eval ": $sudo_password";)sh",
       kCallAsOperator,
       "sudo-password install"},
      {R"sh(describe_login() { quote "$natsctl_directory";)sh",
       " quoted=$natsctl_directory;",
       kCallAsOperator,
       "sudo environment"},
  };
}

}  // namespace

TEST_SUITE("platform: hostile text") {
  TEST_CASE("the hostile text tests run every verb and every operation of root") {
    if (!can_make_hostile_host("dash")) return;
    // A verb that no call runs shows that the test would notice one.
    const auto unreached =
        find_unreached_functions(std::string("\nverb_added() { :; }\n") + platform::host_script());
    CHECK(base::join({unreached.begin(), unreached.end()}, " ") == "verb_added");
  }

  TEST_CASE("a fault that is planted in the records, a search, the engine or sudo runs a payload") {
    if (!can_make_hostile_host("dash")) return;
    const std::string script = platform::host_script();
    for (const auto& [place, fault, calls, verb] : planted_faults()) {
      REQUIRE_MESSAGE(script.contains(place), place);
      const auto result =
          HostileHost{"dash", base::replace_all(script, place, place + fault)}.try_attack(
              kCommand, kAllSources, calls);
      CHECK_MESSAGE(
          result.output.contains("ran a payload in " + verb), place, fault, result.output);
    }
  }

  TEST_CASE("root reads no private PID file of another user") {
    if (!can_make_hostile_host("dash")) return;
    const auto result = HostileHost{"dash"}.run(R"sh(serve
pid_file() { echo $$ | install -m $1 -o $2 /dev/stdin /run/$3.pid; } # MODE OWNER NAME
install -d -m 700 -o 4712 /run/closed && install -d -m 700 /run/root
pid_file 600 4712 private; pid_file 644 4712 closed/private; pid_file 600 0 closed/hidden
pid_file 644 4712 public; pid_file 600 0 root/own
host supervisor $$ | sed -n 's,^pid_file /run/,,p' | sort)sh");
    CHECK(result.output == "nats/log of root.pid\npublic.pid\nroot/own.pid\n");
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
