# shellcheck shell=sh disable=SC2086 # A command prefix such as `switch` is meant to be split.
# The only script that natsctl runs as root (I30). It performs one of the operations below:
#
#   sh -c 'script=$1; shift; eval "$script"' natsctl-root SCRIPT OPERATION WORD...
#
# Root begins with `work`, which starts the host script as the unprivileged worker (see enter.sh), and performs the operations that it
# requests. The worker decides what to do, and passes only paths that the operator, a unit or the container engine has named. This script
# then makes sure that no other user can redirect them: every operation on a path begins with `guard`. Other users run the same operations
# for their own files, without that check.
#
# Exit status 3 means that the operation was refused. Add every new operation to tests/unit/platform/root_script_test.cc.
set -fu
umask 022
newline='
'
while read -r name _ self _ && [ "$name" != Uid: ]; do :; done </proc/self/status
safe_directories=$newline given=''

refuse() { printf '%s\n' "$*" >&2; exit 3; }
check_number() { case $1 in '' | *[!0-9]*) refuse "$1 is not a number" ;; esac; }

# ---- Paths

# PATH: sets `writers` to those who can redirect the path, such as "user:101 group:50 everybody", and `editors` to those who can modify
# the file at its end. Root and the operator do not count. An ACL that grants write access shows in the group bits. Sets `missing` to the
# first part that does not exist, and `exposed` if the path ends in a directory like /tmp, where anybody can add a name. For messages,
# `parts` has a line for each part that has writers, such as " group:50 /usr/local". Fails for a relative path and for a loop.
#
# Only root can change a directory that has no writers and is not below one like /tmp, so `safe_directories` are not examined again
# until an operation is about to change something.
find_writers() {
  case $1 in /*) ;; *) printf '%s is not an absolute path\n' "$1" >&2; return 3 ;; esac
  rest=$1/ at='' links=0 missing='' writers='' editors='' exposed='' parts='' is_safe=yes
  set --
  is_known / || set -- /
  while [ -n "$rest" ]; do
    name=${rest%%/*} rest=${rest#*/}
    [ -n "$name" ] || continue
    [ -e "$at/$name" ] || [ -L "$at/$name" ] || { missing=$at/$name; break; }
    [ $# = 0 ] && is_known "$at/$name" || set -- "$@" "$at/$name"
    [ -L "$at/$name" ] || { at=$at/$name; continue; }
    [ $((links += 1)) -le 40 ] && rest=$(readlink "$at/$name")/$rest || { printf '%s: too many symlinks\n' "$at/$name" >&2; return 3; }
    case $rest in /*) at= ;; esac
  done
  [ $# -gt 0 ] || return 0
  # The parts are in top-down order, so nobody can change one unnoticed after those before it have been found safe.
  entries=$(exec stat -c %A:%u:%g -- "$@" 2>/dev/null) || entries='?:0:0'
  for entry in $entries; do
    ids=${entry#*:} found=
    case ${ids%:*} in 0 | "$self" | "${SUDO_UID-0}") ;; *) found=" user:${ids%:*}" ;; esac
    case $entry in
      l*) [ -z "$exposed" ] || found=' everybody' ;; # anybody may have moved the symlink there
      d????????[tT]*) ;;
      [!ds-]* | ????????w*) found=' everybody' ;;
      ?????w*) found="$found group:${ids#*:}" ;;
    esac
    case $exposed$entry in [s-]*) editors=$found ;; *) writers=$writers$found parts=$parts${found:+$found $1$newline} ;; esac
    case $entry in d????????[tT]*) exposed=exposed ;; *) exposed= ;; esac
    [ -z "$writers$exposed" ] || is_safe=''
    case $is_safe$entry:$1 in *"$newline"*) ;; yesd*:0:*:*) safe_directories=$safe_directories$1$newline ;; esac
    shift
  done
}

is_known() { case $1 in *"$newline"*) false ;; *) case $safe_directories in *"$newline$1$newline"*) ;; *) false ;; esac ;; esac; } # PATH

refuse_writers() { [ "$self" != 0 ] || [ -z "$2" ] || refuse "root does not use $1, because it can be changed by:$2"; } # PATH WRITERS

# PATH [content [USERS]]: refuses a path that another user can redirect. With "content", also refuses a file that another user can
# modify, apart from USERS.
guard() {
  [ "$self" = 0 ] || { editors=; return 0; }
  find_writers "$1" || exit
  refuse_writers "$1" "$writers${exposed:+ everybody}"
  [ -z "${2-}" ] || [ "$editors" = "${3-}" ] || refuse_writers "$1" "$editors"
}

make_directory() { # DIRECTORY: mkdir follows no symlink, so it is safe even where anybody can add a name
  until [ -d "$1" ]; do
    find_writers "$1" || exit
    refuse_writers "$1" "$writers"
    mkdir "${missing:-$1}" 2>/dev/null || [ -d "${missing:-$1}" ] || mkdir "${missing:-$1}" || exit 1
  done
  guard "$1"
}

give() { [ -z "$1" ] || chown "$1" "$2" 2>/dev/null || [ "$self" != 0 ]; } # OWNER FILE, which this script has just created

describe_writers() { # PATH [parts]: sets `output`
  find_writers "$1" || return
  if [ -n "${2-}" ]; then output=${parts%"$newline"}; else output=$writers/$editors/${exposed:+${missing:+missing-}exposed}; fi
}

op_writers() { describe_writers "$@" && printf '%s\n' "$output"; } # PATH [parts]

op_inspect() { # PATH COMMAND OPTION...: runs a command that only reads
  path=$1
  shift
  guard "$path"
  export TZ=UTC0
  case $1 in
    cat | grep | head | ls | readlink | sha256sum | stat | tail) exec "$@" "$path" ;;
    test) "$@" "$path" ;;
    attributes) exec sed '/^environment$/,$d' "$path" ;; # of a context, without its secrets
    binaries) exec find "$path" -type f \( -perm -100 -o -name '*.part' \) ;;
    last) tail -c 1000000 "$path" | tail -n "$2" ;;
    part) exec dd if="$path" bs="$2" skip="$3" count=1 iflag=fullblock 2>/dev/null ;;
    field) exec dpkg-deb -f "$path" "$2" ;;
    unlocked) exec timeout 5 flock -s 0 <"$path" ;;
    *) refuse "$1 is not a command that only reads" ;;
  esac
}

op_directory() { # DIRECTORY MODE OWNER: leaves an existing one as it is
  make_directory "${1%/*}/"
  [ -d "$1" ] || { mkdir -m "$2" "$1" && give "$3" "$1"; }
}

op_write() { # FILE MODE OWNER: replaces the file with stdin, atomically and durably
  make_directory "${1%/*}/"
  (umask 077 && exec cat >"$1.$$.part") && give "$3" "$1.$$.part" && chmod "$2" "$1.$$.part" && sync "$1.$$.part" &&
    mv -fT "$1.$$.part" "$1" || { rm -f "$1.$$.part"; exit 1; }
}

op_backup() { base64 -d | op_write "$1" 600 ''; } # FILE: stdin is in base64
op_append() { guard "$1" content && exec cat >>"$1"; }    # FILE
op_overwrite() { guard "$1" content && exec cat 1<>"$1"; } # FILE: in place, which also works on a full disk
op_move() { guard "$1" content && guard "${2%/*}/" && chmod "$3" "$1" && sync "$1" && mv -fT "$1" "$2"; } # FROM TO MODE
op_link() { guard "${1%/*}/" && ln -sfnT "$2" "$1.$$" && mv -fT "$1.$$" "$1" && sync "${1%/*}/"; }       # LINK TARGET

op_remove() { # PATH...: a directory of another user must be empty. The watchdog of a temporary node may remove it at the same time.
  for path; do
    guard "${path%/*}/"
    [ -e "$path" ] || [ -L "$path" ] || continue
    if [ -d "$path" ] && [ ! -L "$path" ] && ! (guard "$path") 2>/dev/null; then rmdir "$path"; else rm -rf "$path"; fi ||
      [ ! -e "$path" ] || exit 1
  done
}

# FROM TO MODEL: one rename gives TO the content of FROM, and the owner, mode, capabilities and SELinux label of MODEL if that exists.
# Only those who can modify MODEL may have had a say in the content.
op_install() {
  guard "$3" && guard "$1" content "$editors" && guard "${2%/*}/"
  new=$2.natsctl-new
  rm -f "$new" && install -m 755 "$1" "$new" && { [ ! -e "$3" ] || cp --attributes-only --preserve=all --no-preserve=timestamps "$3" "$new"; } &&
    sync "$new" && mv -fT "$new" "$2" && sync "${2%/*}/" || { rm -f "$new"; exit 1; }
}

# ACTION HOW FILE OWNER DRAFT BYTES: tries, reads or replaces a config file. Contents are in base64, and the new one is stdin. The file
# is written in place if HOW is "write", or if a rename is not permitted or would change its owner. OWNER gets a new file. Exit status 2
# means that there is nothing to read, and 5 that permission is denied.
#
# Root in a container may control a mounted directory. So this verifies what it has opened, follows no symlinks, and prepares the content
# in DRAFT, if that is set.
op_config() {
  how=$2 file=$3 entry_name=./${3##*/} new=${5:-./${3##*/}.natsctl-new} old=/proc/self/fd/3
  guard "${file%/*}/" && guard "${5:-/}"
  cd -P "${file%/*}/" 2>/dev/null || { [ "$self" = 0 ] || [ ! -e "${file%/*}" ] || exit 5; refuse "${file%/*} does not exist or is not accessible"; }
  [ "${PWD%/}" = "${file%/*}" ] || refuse "the path to $file contains a symlink that other users control"
  [ ! -L "$entry_name" ] || refuse "$file is a symlink to $(readlink -m "$entry_name")"
  if [ -e "$entry_name" ]; then
    [ -f "$entry_name" ] || refuse "$file is not a regular file"
    [ -r "$entry_name" ] || exit 5
    command exec 3<"$entry_name" && [ "$(readlink $old)" = "$file" ] || refuse "$file was modified concurrently"
    if ! { [ -w . ] && { [ "$self" = 0 ] || { [ -O $old ] && id -G | grep -qw "$(stat -Lc %g $old)"; }; }; }; then
      [ -w . ] && [ ! -k . ] && [ ! -w $old ] && [ "$self" = "${4%:*}" ] || how='write'
    fi
  else
    old='' how=rename
  fi
  if [ "$how" = write ]; then [ -w "$old" ]; else [ -w . ]; fi || exit 5
  case $1 in try) exit ;; read) [ -n "$old" ] || exit 2; exec base64 -w 0 <&3 ;; esac
  umask 077
  trap '' HUP PIPE
  text=$(cat) && [ ${#text} = "$6" ] || exit 1
  content() { printf %s "$text" | base64 -d; }
  [ -z "$old" ] || [ "$(sha256sum <&3)" != "$(content | sha256sum)" ] || exit 0
  [ "$how" != write ] || { content 1<>"$old" && truncate -s "$(content | wc -c)" "$old" && sync "$old"; exit; }
  trap 'rm -f "$new" "$entry_name.natsctl"' EXIT
  rm -f "$new" && if [ -n "$old" ]; then cp -aL "$old" "$new"; else touch "$new" && give "$4" "$new"; fi &&
    mode=$(stat -c %a "$new") && chmod u+w "$new" && content >"$new" && chmod "$mode" "$new" &&
    mv -fT "$new" "$entry_name.natsctl" && sync "$entry_name.natsctl" && mv -fT "$entry_name.natsctl" "$entry_name" || exit 1
}

# ---- Processes. Their users control everything that these operations print.

op_proc() { # PID ENTRY COMMAND OPTION...
  check_number "$1"
  path=/proc/$1/$2
  case $3:$2 in sha256sum:exe | cat:environ | readlink:exe | readlink:cwd | readlink:fd/[12] | stat:exe | stat:fd/[12]) ;;
    stat:ns/net | stat:ns/pid | stat:ns/user | stat:root/) ;;
    *) refuse "root does not run $3 on $path" ;;
  esac
  shift 2
  exec "$@" "$path"
}

op_compare() { check_number "$1" && guard "$2" && exec cmp -s "/proc/$1/exe" "$2"; } # PID FILE: true if the process runs that content

op_descriptors() { # PID...: with a second operand, ls prints headings
  for pid; do check_number "$pid" && set -- "$@" "/proc/$pid/fd" && shift; done
  QUOTING_STYLE=escape exec ls -ln /dev/null "$@"
}

op_first_descriptors() { # PID...: the same for the lowest ones, each with its path
  paths=''
  for pid; do
    check_number "$pid"
    for number in 3 4 5 6 7 8 9 10 11 12 13 14 15; do paths="$paths /proc/$pid/fd/$number"; done
  done
  QUOTING_STYLE=escape exec ls -ldn $paths
}

op_keep() { # PID FILE: copies the binary of the process. Whoever could modify the original can modify the copy, so `guard` can tell.
  check_number "$1"
  exec <"/proc/$1/exe"
  found=$(stat -Lc '%a %u:%g' /proc/self/fd/0) || exit 1
  op_write "$2" "$(printf %o $((0755 | (self == 0 ? 0${found% *} & 022 : 0))))" "${found#* }"
}

op_signal() { check_number "$2" && kill -s "$1" "$2"; } # SIGNAL PID

# ---- Units, packages and containers

op_systemctl() {
  case $1 in show | show-environment | cat | is-enabled | start | stop | restart | reset-failed | enable | disable | daemon-reload | reboot) ;;
    *) refuse "root does not run systemctl $1" ;;
  esac
  [ "${2-}" != --user ] || export XDG_RUNTIME_DIR="${XDG_RUNTIME_DIR:-/run/user/$self}"
  exec systemctl "$@"
}

op_journal() { journalctl --no-pager -u "$@" | tail -c 1000000; } # UNIT OPTION...

# apt downloads as the user _apt only if that can write to the directory, as in its own archives/partial.
fetch_package() { # PACKAGE=VERSION
  mkdir -m 700 partial && { chown _apt partial 2>/dev/null || :; } && (cd partial && exec apt-get -qq download -- "$1" >&2) &&
    chown "$self" partial && find partial -maxdepth 1 -type f -name '*.deb' -exec cp {} fetched.deb \;
  set -- $?
  rm -rf partial
  return "$1"
}

op_download() { # PACKAGE=VERSION DIRECTORY: gets package.deb from apt's cache or its sources, and unpacks it to `files`
  make_directory "$2" && cd "$2" && set +f || exit 1
  for at in "/var/cache/apt/archives/$(printf %s "$1" | sed 's/=/_/; s/:/%3a/; s,/,,g')"_*.deb; do
    if [ -e "$at" ]; then cp "$at" .; else fetch_package "$1"; fi || exit 1
  done
  mv ./*.deb package.deb && chmod 644 package.deb && dpkg-deb -x package.deb files
}

# With SYSTEMD_OFFLINE, systemctl ignores the restart in the scripts of a package. Unlike policy-rc.d, that leaves nothing behind after a
# crash. With --rename, dpkg-divert would leave a unit without its binary for a moment.
op_package() { # ACTION [FILE or PACKAGE]
  case $1 in
    install) guard "$2" content && SYSTEMD_OFFLINE=1 DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 dpkg --force-confdef --force-confold -i "$2" ;;
    divert) guard "${2%/*}/" && dpkg-divert --quiet --local --no-rename --divert "$2.distrib" --add "$2" ;;
    undivert) guard "${2%/*}/" && dpkg-divert --quiet --local --no-rename --remove "$2" ;;
    hold) printf '%s hold\n' "$2" | dpkg --set-selections ;;
    needs-reboot) needs-restarting -r ;;
    *) refuse "unknown action $1" ;;
  esac
}

op_engine() { # SECONDS PROGRAM OPTION COMMAND WORD...: SECONDS may be empty
  case $2 in docker | podman) ;; *) refuse "$2 is not a container engine" ;; esac
  case $4 in
    context | inspect | ps | wait | pull | kill | stop | start | rename | update | volume) ;;
    exec) case "$#:${5-}:${7-} ${8-}" in 8:[0-9a-f]*:'--signal reload=1') ;; *) refuse "root runs only a reload in a container" ;; esac ;;
    *) refuse "root does not run $2 $4" ;;
  esac
  case $3 in --host=* | --url=*) unset DOCKER_CONTEXT DOCKER_TLS_VERIFY ;; esac
  seconds=$1
  shift
  exec ${seconds:+timeout "$seconds"} "$@"
}

op_compose() { # DIRECTORY ENGINE OPTION...
  guard "$1" && cd "$1" || exit 1
  export DOCKER_HOST="$2" COMPOSE_REMOVE_ORPHANS=false COMPOSE_IGNORE_ORPHANS=true
  unset DOCKER_CONTEXT DOCKER_TLS_VERIFY
  shift 2
  for word; do case $word in /*) guard "$word" content ;; esac; done
  docker compose --dry-run version >/dev/null 2>&1 && exec timeout 120 docker compose "$@"
  docker-compose --dry-run version >/dev/null 2>&1 && exec timeout 120 docker-compose "$@"
  refuse 'Docker Compose is missing or older than 2.19'
}

# ---- Other users. An IDENTITY is USER:GROUP:GROUPS:CAPABILITIES, such as "101:102:102,110:-all,+cap_10".

find_program() { # NAME: sets `program`, like `command -v` without a subshell
  IFS=:
  for program in $PATH ''; do case $program in /*) [ ! -x "$program/$1" ] || break ;; esac; done
  unset IFS
  program=${program:+$program/$1}
  [ -n "$program" ]
}

switch_to() { # IDENTITY: sets `switch` to the command prefix
  find_program setpriv && setpriv=$program && ! [ "$setpriv" -ef /bin/busybox ] || refuse "root needs setpriv to drop its privileges; install util-linux"
  IFS=:
  set -- $1
  unset IFS
  switch="$setpriv --reuid $1 --regid $2 --clear-groups"
  [ -z "$3" ] || switch="${switch% *} --groups $3"
  [ "$1" = 0 ] || switch="$switch --inh-caps $4"
  [ "$1" = 0 ] || [ "$4" = -all ] || switch="$switch --ambient-caps $4"
}

# A process can read the keys in its session keyring, whoever owns them. keyctl gives its parent an empty one. Source: keyrings(7).
leave_keyring() { ! find_program keyctl || "$program" new_session >/dev/null 2>&1 </dev/null || :; }

# IDENTITY COMMAND...: without root's environment and terminal. natsctl cannot end it then, so it has its own time limit.
op_run() {
  switch_to "$1" && cd / && shift && leave_keyring
  find_program timeout && timeout=$program && find_program setsid || refuse "root needs timeout and setsid"
  exec env -i "$timeout" -s KILL 120 "$program" $switch --no-new-privs -- "$@" 8<&- 9<&-
}

# FILE IDENTITY COMMAND...: the same, and the content of the file follows the input of the request
op_run_with() {
  guard "$1" && { cat; cat "$1"; } | { shift && op_run "$@"; }
}

op_as() { # IDENTITY OPERATION WORD...: performs the operation as that user
  identity=$1
  shift
  # shellcheck disable=SC2154 # `script` is this text
  op_run "$identity" env PATH="$PATH" LC_ALL=C XDG_RUNTIME_DIR="/run/user/${identity%%:*}" sh -c "$script" natsctl "$@"
}

# KIND IDENTITY BOUNDING_SET ATTRIBUTE...: applies the attributes of launch.sh to this process, and switches to that user, unless the words
# are empty. Only then is the script on stdin run. KIND is "command" for one of the operator, "server" for a session of its own, or "trial"
# for such a session with a time limit.
op_start() {
  read -r process _ </proc/self/stat
  case $1 in server) session=setsid ;; trial) session='timeout -s KILL 120 setsid' ;; *) session='' ;; esac
  switch=
  [ -z "$2" ] || switch_to "$2"
  case ${2%%:*} in '' | 0 | "${SUDO_UID-0}") ;; *) leave_keyring ;; esac
  switch=$switch${3:+ --bounding-set $3}
  shift 3
  for attribute; do
    value=${attribute#* }
    case ${attribute%% *} in
      limit) prlimit --pid "$process" "--$value" ;;
      umask) umask "$value" ;;
      nice) renice "$value" -p "$process" ;;
      scheduler) chrt "-$(echo ofrb-i | cut -c$((${value% *} + 1)))" -p "${value#* }" "$process" ;;
      io) ionice -c "${value%%:*}" -n "${value##* }" -p "$process" || ionice -c "${value%%:*}" -p "$process" ;;
      processors) taskset -pc "$value" "$process" ;;
      oom_score_adj) echo "$value" >"/proc/$process/oom_score_adj" ;;
      no-new-privileges) [ "$value" = 0 ] || switch="${switch:-$(command -v setpriv)} --no-new-privs" ;;
      cgroup) # ID:CONTROLLER:PATH. The group may have been removed when its last process exited.
        value=${value#*:}
        at=${value%%:*}
        [ -n "$at" ] || [ -e /sys/fs/cgroup/cgroup.procs ] || at=unified
        at=/sys/fs/cgroup/${at#name=}${value#*:}
        case $at/ in */../*) false ;; *) mkdir -p "$at" && echo "$process" >"$at/cgroup.procs" ;; esac ;;
      *) false ;;
    esac >/dev/null 2>&1 </dev/null || printf '%s\n' "lost $attribute"
  done
  cd / && exec $session env -i $switch sh -c 'text=$(cat); exec </dev/null; eval "$text"' natsctl-start 8<&- 9<&-
}

# SCOPE LOCK LOG COMMAND...: runs the command as the worker of another instance of this script, or without root as natsctl's user. It has a
# session of its own, outside natsctl's login session or service, whose processes systemd may end. LOCK is descriptor 9, and LOG is stderr,
# unless they are empty.
op_job() {
  outside=${1:+systemd-run --user} lock=$2 log=$3
  shift 3
  [ "$self" != 0 ] || { outside=systemd-run && set -- sh -c 'script=$1; shift; eval "$script"' natsctl-root "$script" work - "$@"; }
  outside=${outside:+$outside --scope --quiet --description=natsctl}
  # From 258 on, a scope expands the variables in its arguments by default. The option is unknown before 254. Source: systemd NEWS
  [ -d /run/systemd/system ] && [ -n "$outside" ] && {
    ! systemd-run --expand-environment=no --version >/dev/null 2>&1 || outside="$outside --expand-environment=no"
    $outside true 2>/dev/null
  } || outside=
  umask 077
  [ -z "$lock" ] || { guard "$lock" content && exec 9>>"$lock"; }
  [ -z "$log" ] || { guard "$log" content && exec 2>"$log"; }
  exec $outside setsid -w "$@" 8<&-
}

op_detached_job() { exec 3<&0; op_job "$@" <&3 3<&- 2>&1 & } # the same in the background

# ---- Serving the worker
#
# The worker gets the write end of a pipe for requests as descriptor 6, and the read ends of pipes for replies as 7 and for turns as 5. A
# shell cannot keep descriptors from the programs that it runs. So each request begins and ends with a random key, which only the worker's shell
# is told. The kernel keeps its user from inspecting that shell, because it was started with different real and effective groups.
#
#   turn      an empty line, which lets one subshell of the worker go on
#   request   KEY OUTPUT LENGTH...   then the input, the operation and its words, with those lengths, each on new lines; then KEY
#   reply     STATUS LENGTH          then the output
#   done      an empty line among the requests, once the reply has been read
#
# The script exits at the first request that does not match its lengths or its key. No operation inherits the pipes. See `perform` for OUTPUT.

# DESCRIPTOR: opens it for reading and writing on a new pipe that holds one empty line. Bash before 5.1 uses a file for a here-document.
open_pipe() {
  case ${BASH_VERSION-} in
    [34].* | 5.0*) eval 'set +o posix; eval "exec 3< <(echo)"; set -o posix' ;;
    *) eval "exec 3<<END$newline${newline}END" ;;
  esac
  [ -p /proc/self/fd/3 ] || refuse "sh cannot create a pipe; natsctl supports dash, bash and BusyBox"
  eval "exec $1<>/proc/self/fd/3 3<&-"
}

# With hidepid, only the group in the mount option gid= sees the processes of other users, so the worker joins it. The kernel omits that
# option for root's group, which the worker must not have. Source: proc(5).
switch_to_worker() {
  group=''
  while read -r _ at type options _; do
    case $at:$type:$options in
      /proc:proc:*,gid=*,hidepid=*) group=${options##*,gid=} group=${group%%,*} ;;
      /proc:proc:*) group='' ;;
    esac
  done </proc/self/mounts
  switch_to "65530:65530:$group:-all"
  switch="${switch%%--regid*}--rgid 65530 --egid 65529${switch#*--regid 65530} --no-new-privs"
}

read_word() { # LENGTH: sets `word`
  if [ "$1" -gt 8192 ]; then # `read` takes a system call for each byte.
    word=$(dd bs=$(($1 + 1)) count=1 iflag=fullblock <&4 2>/dev/null; echo .)
    word=${word%"$newline."}
  else
    IFS= read -r word <&4 || return 1
    while [ ${#word} -lt "$1" ]; do IFS= read -r line <&4 && word=$word$newline$line || return 1; done
  fi
  [ ${#word} = "$1" ]
}

# OPERATION WORD...: must run in a subshell
run_operation() {
  exec 3<&- 4<&- 5<&-
  trap - HUP PIPE TERM
  unset key
  operation=op_$1
  shift
  command -v "$operation" >/dev/null && [ "$operation" != op_work ] || refuse "unknown operation ${operation#op_}"
  if [ -n "$given" ]; then printf %s "$given" 2>/dev/null | "$operation" "$@"; else "$operation" "$@"; fi
}

# OUTPUT OPERATION WORD...: prints what the reply is to contain
capture() {
  exec </dev/null
  # shellcheck disable=SC2069
  case $1 in quiet) exec 2>/dev/null ;; merged) exec 2>&1 ;; errors) exec 2>&1 >/dev/null ;; esac
  shift
  run_operation "$@"
}

# OUTPUT OPERATION WORD...: sets `output`, and returns the status. OUTPUT selects stdout ("reply"), stdout without error messages ("quiet"),
# stderr ("errors") or both ("merged"). With "stream", the operation has the stdin and stdout of this script, and with "aside" it writes to
# its stderr. "spawn" does that in the background, and replies with the PID, for which "reap" waits.
perform() {
  output=''
  case $2 in writers | inspect | compare | proc | descriptors | first_descriptors | systemctl) ;; *) safe_directories=$newline ;; esac
  case $1:$2 in
    reap:*) wait "$2" 2>/dev/null ;;
    stream,merged:*) (shift && run_operation "$@") 2>&1 ;;
    stream,quiet:*) (shift && run_operation "$@") 2>/dev/null ;;
    stream:*) (shift && run_operation "$@") ;;
    aside*) (shift && run_operation "$@") </dev/null >&2 ;;
    spawn*)
      printf %s "$given" 2>/dev/null 3<&- 4<&- 5<&- | {
        [ "$1" = spawn ] || exec 2>/dev/null
        given='' && shift && run_operation "$@" >&2
      } &
      output=$! ;;
    *:writers) shift 2 && describe_writers "$@" 2>/dev/null ;; # in this shell, which remembers the safe directories
    *:run | *:run_with | *:as) # Another user's process may print without end.
      output=$({ (capture "$@"); printf '\n%s' $?; } | head -c 64000000)
      case $output in *"$newline"[0-9] | *"$newline"[0-9][0-9] | *"$newline"[0-9][0-9][0-9]) ;; *) output=''; return 1 ;; esac
      set -- "${output##*"$newline"}"
      output=${output%"$newline"*}
      case $output in *"$newline") output=${output%?} ;; esac
      return "$1" ;;
    *) output=$(capture "$@") ;;
  esac
}

serve() {
  while read -r first how lengths <&4 && [ "$first" = "$key" ]; do
    set --
    for length in $lengths; do read_word "$length" && set -- "$@" "$word" || return; done
    read -r first <&4 && [ "$first" = "$key" ] || return
    given=$1
    shift
    perform "$how" "$@"
    printf '%s\n' "$? ${#output}" "$output" >&3 2>/dev/null
    read -r _ <&4 && echo >&5 || return
  done
}

# DIRECTORY COMMAND...: runs the command as the worker, and serves it until it exits. DIRECTORY is descriptor 8 if it exists and `guard`
# would accept it. For a job, it is "-", and this script keeps no pipe to natsctl open.
op_work() {
  directory=$1
  shift
  switch_to_worker
  exec 8<&-
  case $directory in /*) [ ! -d "$directory" ] || { find_writers "$directory" && [ -z "$writers$exposed$missing" ] && exec 8<"$directory"; } ;; esac
  unset key
  read -r key </proc/sys/kernel/random/uuid && open_pipe 5 && open_pipe 6 && open_pipe 7 && read -r _ <&6 && read -r _ <&7 || exit 1
  echo "$key" >&7
  exec 3<&0
  (exec 4>/proc/self/fd/6 6>&4 4</proc/self/fd/7 7<&4 4</proc/self/fd/5 5<&4 4<&- <&3 3<&- && exec $switch -- "$@") &
  worker=$!
  exec 4</proc/self/fd/6 3>/proc/self/fd/7 6<&- 7<&-
  [ "$directory" != - ] || { [ ! /proc/self/fd/2 -ef /proc/self/fd/1 ] || exec 2>/dev/null; exec >/dev/null </dev/null; }
  trap '' HUP PIPE TERM # The worker decides whether to go on.
  export PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin" LC_ALL=C
  cd / && serve
  exec 3<&- 4<&- 5<&-
  wait $worker
}

operation=op_$1
shift
command -v "$operation" >/dev/null || refuse "unknown operation ${operation#op_}"
"$operation" "$@"
