# shellcheck shell=sh disable=SC2086 # A command prefix such as `switch` is meant to be split.
# The only script that natsctl runs as root (I30). It performs one of the operations below:
#
#   sh -c SCRIPT natsctl-root OPERATION WORD...
#
# The caller is the host script, which runs as the unprivileged worker (see enter.sh). It decides what to do, and passes only paths that
# the operator, a unit or the container engine has named. This script then makes sure that no other user can redirect them: every
# operation on a path begins with `guard`. Other users run the same operations for their own files, without that check.
#
# Exit status 3 means that the operation was refused. Add every new operation to tests/unit/platform/root_script_test.cc.
set -fu
umask 022
newline='
'
while read -r key _ self _ && [ "$key" != Uid: ]; do :; done </proc/self/status

refuse() { printf '%s\n' "$*" >&2; exit 3; }
check_number() { case $1 in '' | *[!0-9]*) refuse "$1 is not a number" ;; esac; }

# ---- Paths

# PATH: sets `writers` to those who can redirect the path, such as "user:101 group:50 everybody", and `editors` to those who can modify
# the file at its end. Root and the operator do not count. An ACL that grants write access shows in the group bits. Sets `missing` to the
# first part that does not exist, and `exposed` if the path ends in a directory like /tmp, where anybody can add a name. For messages,
# `parts` has a line for each part that has writers, such as " group:50 /usr/local".
find_writers() {
  case $1 in /*) ;; *) refuse "$1 is not an absolute path" ;; esac
  rest=$1/ at='' links=0 missing='' writers='' editors='' exposed='' parts=''
  set -- /
  while [ -n "$rest" ]; do
    name=${rest%%/*} rest=${rest#*/}
    [ -n "$name" ] || continue
    [ -e "$at/$name" ] || [ -L "$at/$name" ] || { missing=$at/$name; break; }
    set -- "$@" "$at/$name"
    [ -L "$at/$name" ] || { at=$at/$name; continue; }
    [ $((links += 1)) -le 40 ] && rest=$(readlink "$at/$name")/$rest || refuse "$at/$name: too many symlinks"
    case $rest in /*) at= ;; esac
  done
  # The parts are in top-down order, so nobody can change one unnoticed after those before it have been found safe.
  for entry in $(stat -c %A:%u:%g -- "$@" 2>/dev/null || echo '?:0:0'); do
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
    shift
  done
}

refuse_writers() { [ "$self" != 0 ] || [ -z "$2" ] || refuse "root does not use $1, because it can be changed by:$2"; } # PATH WRITERS

# PATH [content [USERS]]: refuses a path that another user can redirect. With "content", also refuses a file that another user can
# modify, apart from USERS.
guard() {
  [ "$self" = 0 ] || { editors=; return 0; }
  find_writers "$1"
  refuse_writers "$1" "$writers${exposed:+ everybody}"
  [ -z "${2-}" ] || [ "$editors" = "${3-}" ] || refuse_writers "$1" "$editors"
}

make_directory() { # DIRECTORY: mkdir follows no symlink, so it is safe even where anybody can add a name
  until [ -d "$1" ]; do
    find_writers "$1"
    refuse_writers "$1" "$writers"
    mkdir "${missing:-$1}" 2>/dev/null || [ -d "${missing:-$1}" ] || mkdir "${missing:-$1}" || exit 1
  done
  guard "$1"
}

give() { [ -z "$1" ] || chown "$1" "$2" 2>/dev/null || [ "$self" != 0 ]; } # OWNER FILE, which this script has just created

op_writers() { # PATH [parts]
  find_writers "$1"
  if [ -n "${2-}" ]; then printf %s "$parts"; else printf '%s\n' "$writers/$editors/${exposed:+${missing:+missing-}exposed}"; fi
}

op_inspect() { # PATH COMMAND OPTION...: runs a command that only reads
  path=$1
  shift
  guard "$path"
  case $1 in
    cat | df | head | ls | readlink | sha256sum | stat | tail | test) "$@" "$path" ;;
    binaries) find "$path" -type f \( -perm -100 -o -name '*.part' \) ;;
    unlocked) timeout 5 flock -s 0 <"$path" ;;
    *) refuse "$1 is not a command that only reads" ;;
  esac
}

op_directory() { # DIRECTORY MODE OWNER: leaves an existing one as it is
  make_directory "${1%/*}/"
  [ -d "$1" ] || { mkdir -m "$2" "$1" && give "$3" "$1"; }
}

op_write() { # FILE MODE OWNER: replaces the file with stdin, atomically and durably
  make_directory "${1%/*}/"
  (umask 077 && cat >"$1.$$.part") && give "$3" "$1.$$.part" && chmod "$2" "$1.$$.part" && sync "$1.$$.part" &&
    mv -fT "$1.$$.part" "$1" || { rm -f "$1.$$.part"; exit 1; }
}

op_append() { guard "$1" content && cat >>"$1"; }    # FILE
op_overwrite() { guard "$1" content && cat 1<>"$1"; } # FILE: in place, which also works on a full disk
op_move() { guard "$1" content && guard "${2%/*}/" && chmod "$3" "$1" && sync "$1" && mv -fT "$1" "$2"; } # FROM TO MODE
op_link() { guard "${1%/*}/" && ln -sfnT "$2" "$1.$$" && mv -fT "$1.$$" "$1" && sync "${1%/*}/"; }       # LINK TARGET

op_remove() { # PATH...: a directory of another user must be empty. The watchdog of a temporary node may remove it at the same time.
  for path; do
    guard "${path%/*}/"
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
  case $3:$2 in cat:exe | cat:environ | readlink:exe | readlink:cwd | readlink:fd/[12] | stat:exe | stat:fd/[12]) ;;
    stat:ns/net | stat:ns/pid | stat:ns/user | stat:root/) ;;
    *) refuse "root does not run $3 on $path" ;;
  esac
  shift 2
  exec "$@" "$path"
}

op_descriptors() { # PID...: with a second operand, ls prints headings
  for pid; do check_number "$pid" && set -- "$@" "/proc/$pid/fd" && shift; done
  QUOTING_STYLE=escape exec ls -ln /dev/null "$@"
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
  exec systemctl "$@"
}

op_journal() { exec journalctl --no-pager -u "$@"; } # UNIT OPTION...

op_download() { # PACKAGE=VERSION DIRECTORY: gets package.deb from apt's cache or its sources, and unpacks it to `files`
  make_directory "$2" && cd "$2" && set +f || exit 1
  for at in "/var/cache/apt/archives/$(printf %s "$1" | sed 's/=/_/; s/:/%3a/; s,/,,g')"_*.deb; do
    if [ -e "$at" ]; then cp "$at" .; else apt-get -qq -o APT::Sandbox::User= download -- "$1" >&2; fi || exit 1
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
  case $4 in context | inspect | ps | wait | pull | kill | stop | start | rename | update | volume) ;; *) refuse "root does not run $2 $4" ;; esac
  seconds=$1
  shift
  exec ${seconds:+timeout "$seconds"} "$@"
}

op_compose() { # DIRECTORY ENGINE OPTION...
  guard "$1" && cd "$1" || exit 1
  export DOCKER_HOST="$2" COMPOSE_REMOVE_ORPHANS=false COMPOSE_IGNORE_ORPHANS=true
  unset DOCKER_CONTEXT
  shift 2
  for word; do case $word in /*) guard "$word" content ;; esac; done
  docker compose --dry-run version >/dev/null 2>&1 && exec timeout 120 docker compose "$@"
  docker-compose --dry-run version >/dev/null 2>&1 && exec timeout 120 docker-compose "$@"
  refuse 'Docker Compose is missing or older than 2.19'
}

# ---- Other users. An IDENTITY is USER:GROUP:GROUPS:CAPABILITIES, such as "101:102:102,110:-all,+cap_10".

switch_to() { # IDENTITY: sets `switch` to the command prefix
  setpriv=$(command -v setpriv) && ! [ "$setpriv" -ef /bin/busybox ] || refuse "root needs setpriv to drop its privileges; install util-linux"
  IFS=:
  set -- $1
  unset IFS
  switch="$setpriv --reuid $1 --regid $2 --clear-groups"
  [ -z "$3" ] || switch="${switch% *} --groups $3"
  [ "$1" = 0 ] || switch="$switch --inh-caps $4"
  [ "$1" = 0 ] || [ "$4" = -all ] || switch="$switch --ambient-caps $4"
}

# With hidepid, only the group in the mount option gid= sees the processes of other users, so the worker joins it. The kernel omits that
# option for root's group, which the worker must not have. Source: proc(5).
switch_to_worker() {
  group=$(sed -n '\,^[^ ]* /proc proc ,h; $ { g; s/.*,gid=\([0-9]*\),hidepid=.*/\1/p; }' /proc/self/mounts)
  switch_to "65530:65530:$group:-all,+setuid,+setgid"
}

op_work() { # DIRECTORY COMMAND...: runs it as the worker. DIRECTORY is descriptor 8 if it exists and `guard` would accept it.
  exec 8<&-
  [ ! -d "$1" ] || { find_writers "$1" && [ -z "$writers$exposed$missing" ] && exec 8<"$1"; }
  shift
  switch_to_worker && exec $switch -- "$@"
}

# SCOPE LOCK LOG COMMAND...: the same in a session of its own, and outside natsctl's login session or service, whose processes systemd
# may end. LOCK is descriptor 9, and LOG is stderr, unless they are empty.
op_job() {
  switch='' outside=${1:+systemd-run --user}
  [ "$self" != 0 ] || { switch_to_worker && outside=systemd-run; }
  outside=${outside:+$outside --scope --quiet --description=natsctl}
  [ -d /run/systemd/system ] && $outside true 2>/dev/null || outside=
  umask 077
  [ -z "$2" ] || { guard "$2" content && exec 9>>"$2"; }
  [ -z "$3" ] || { guard "$3" content && exec 2>"$3"; }
  shift 3
  exec $outside setsid -w $switch "$@"
}

op_run() { # IDENTITY COMMAND...: without root's environment and terminal. natsctl cannot end it then, so it has its own time limit.
  switch_to "$1" && cd / && shift
  exec env -i "$(command -v timeout)" -s KILL 120 "$(command -v setsid)" $switch --no-new-privs -- "$@" 8<&- 9<&-
}

# IDENTITY BOUNDING_SET ATTRIBUTE...: applies the attributes of launch.sh to this process, and switches to that user, unless the words
# are empty. Only then is the script on stdin run. It starts a server or a command of the operator.
op_start() {
  switch=
  [ -z "$1" ] || switch_to "$1"
  switch=$switch${2:+ --bounding-set $2}
  shift 2
  for attribute; do
    value=${attribute#* }
    case ${attribute%% *} in
      limit) prlimit --pid $$ "--$value" ;;
      umask) umask "$value" ;;
      nice) renice "$value" -p $$ ;;
      scheduler) chrt "-$(echo ofrb-i | cut -c$((${value% *} + 1)))" -p "${value#* }" $$ ;;
      io) ionice -c "${value%%:*}" -n "${value##* }" -p $$ || ionice -c "${value%%:*}" -p $$ ;;
      processors) taskset -pc "$value" $$ ;;
      oom_score_adj) echo "$value" >"/proc/$$/oom_score_adj" ;;
      no-new-privileges) [ "$value" = 0 ] || switch="${switch:-$(command -v setpriv)} --no-new-privs" ;;
      cgroup) # ID:CONTROLLER:PATH. The group may have been removed when its last process exited.
        value=${value#*:}
        at=${value%%:*}
        [ -n "$at" ] || [ -e /sys/fs/cgroup/cgroup.procs ] || at=unified
        at=/sys/fs/cgroup/${at#name=}${value#*:}
        case $at/ in */../*) false ;; *) mkdir -p "$at" && echo $$ >"$at/cgroup.procs" ;; esac ;;
      *) false ;;
    esac >/dev/null 2>&1 </dev/null || printf '%s\n' "lost $attribute"
  done
  cd / && exec env -i $switch sh -c 'text=$(cat); exec </dev/null; eval "$text"' natsctl-start 8<&- 9<&-
}

operation=op_$1
shift
command -v "$operation" >/dev/null || refuse "unknown operation ${operation#op_}"
"$operation" "$@"
