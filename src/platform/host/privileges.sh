# Functions that prevent the server's user and other local users from gaining natsctl's privileges (I30). They precede host_script.sh,
# whose helpers they use. An IDENTITY has the format of read_identity in launch.sh.

# The prefix that keeps a command from natsctl's terminal. natsctl cannot end it then, so it has its own time limit.
detached='timeout -s KILL 120 setsid'

# IDENTITY COMMAND...: runs the command as that user, without natsctl's environment, directory and terminal. The identity "own" is
# natsctl's, with sudo. An empty identity is unknown, and root refuses to guess it (I34). Without root, there is no other user to become.
as_server() (
  identity=$1
  shift
  if [ "${identity%%:*}" = "$own_user" ] || ! is_root; then exec env -i "$@"; fi
  case $identity in
    '') refuse "the server's user is unknown" ;;
    own | 0:*) $root env -i "$@"; exit ;;
  esac
  setpriv=$(command -v setpriv) && ! [ "$setpriv" -ef /bin/busybox ] || fail "setpriv is needed to act as user ${identity%%:*}; install util-linux"
  options=$(identity_options "$identity") && cd / || exit 1
  # shellcheck disable=SC2086
  $root $detached env -i "$setpriv" --no-new-privs $options -- "$@" )

# PID, after read_identity. A program like sudo is root, but has the environment of the user who has started it.
is_genuine() { [ "$user" != 0 ] || ! is_root || $root test -f "/proc/$1/exe" -a ! -u "/proc/$1/exe"; }
is_start_script() { [ "$user" = 0 ] && $root test "/proc/$1/exe" -ef /bin/sh; } # PID; it has not taken its user yet

identity_of_user() { # NAME or ID, and further group IDs
  set -- "$(id -u -- "$1" || echo "$1")" "$(id -g -- "$1" || echo 65534)" "$(id -G -- "$1"; shift; echo "$@")"
  case $1 in *[!0-9]*) set -- 65534 65534 '' ;; esac # a dynamic user exists only while its unit runs
  echo "$1:$2:$(echo "$3" | tr -s ' \n' , | sed 's/^,//; s/,$//'):0"
} 2>/dev/null

# DIR UNIT -> the user of the unit's next server. Without User=, a wrapper may drop privileges, so a recorded context takes precedence.
# An empty answer from systemd means root only if systemd knows the unit.
unit_user() { property User "$2" | grep . || { [ ! -e "$1/context" ] && [ "$(property LoadState "$2")" = loaded ] && echo 0; }; }

# DIR PID UNIT: sets `identity` to that of the running server, else to that of its next start. It is empty if that is unknown.
find_identity() {
  [ -n "$2" ] && read_identity "$2" 2>/dev/null && is_genuine "$2" && ! is_start_script "$2" && return
  identity=
  if [ -n "$scope" ]; then
    read_identity $$
  elif [ -n "$3" ] && user=$(unit_user "$1" "$3"); then
    # shellcheck disable=SC2046
    identity=$(identity_of_user "$user" $(group_ids $(property Group "$3") $(property SupplementaryGroups "$3")))
  elif [ -e "$1/context" ]; then
    identity=$(as_reader "$1/context" awk '$0 == "environment" { exit } { is[$1] = $2 }
      END { if ("user" in is) print is["user"] ":" is["group"] ":" is["groups"] ":" is["capabilities"] }' "$1/context")
  fi
}

# PATH: sets the arguments to each directory, symlink and file on the path, and `missing` to the first one that does not exist. They are
# in top-down order, so nobody can change a part unnoticed after the parts before it have been found safe. This and the following scripts
# are strings because they may need sudo.
walk_path='rest=$1/ at= links=0 missing=
  case $1 in /*) ;; *) rest=$PWD/$rest ;; esac
  set -- /
  while [ -n "$rest" ]; do
    name=${rest%%/*} rest=${rest#*/}
    [ -n "$name" ] || continue
    [ -e "$at/$name" ] || [ -L "$at/$name" ] || { missing=$at/$name; break; }
    set -- "$@" "$at/$name"
    if [ -L "$at/$name" ] && [ $((links += 1)) -le 40 ]; then
      rest=$(readlink "$at/$name")/$rest
      case $rest in /*) at= ;; esac
    else
      at=$at/$name
    fi
  done'

# IDENTITY -> a command that prints "denied" if the kernel does not let that user write to the file on stdin. access(2) checks the real
# user ID. The effective one stays root, so the user cannot attach to the process and forge the answer.
access_probe() (
  IFS=:
  # shellcheck disable=SC2086
  set -- $1
  echo "$detached setpriv --ruid $1 --rgid $2 --groups ${3:-$2} find -L /proc/self/fd/0 -maxdepth 0 ! -writable -printf denied" )

# PATH EXTENT USER PROBE: succeeds only if the user has no control. An owner can change the permissions, and in a sticky directory such as
# /tmp, only the owner can replace an entry.
verify_path='extent=$2 user=$3 probe=$4
  '$walk_path'
  cd / || exit
  is_denied() { [ "$(stat -Lc %u "$1")" != "$user" ] && [ "$($probe <"$1")" = denied ]; }
  shift
  for part in "$@" ${missing:+"$missing"}; do
    parent=${part%/*}/
    is_denied "$parent" || { [ -k "$parent" ] && owners=$(stat -c %u "$parent" "$part") && ! echo "$owners" | grep -qx "$user"; } || exit
  done
  [ "$extent" = path ] || [ -n "$missing" ] || { [ ! -p "$at" ] && is_denied "$at"; }'

# IDENTITY PATH [path]: true if that user can modify the file or redirect its path, or if that cannot be determined. With "path", only
# redirecting counts. Requires root.
controls() { ! $root sh -c "$verify_path" sh "$2" "${3-}" "${1%%:*}" "$(access_probe "$1")" </dev/null 2>/dev/null; }

# IDENTITY PATH NAMED: the rule for every write to a server's files. NAMED has a line for each path that the operator or a root-controlled
# source has named. Root writes PATH only if it is one of them, and the server's user cannot redirect it. Any other path is written as
# that user. Sets `writer` to the prefix of the commands that write, and returns whether they keep natsctl's privileges. If not,
# `distrust` is "unnamed" or "redirectable".
choose_writer() {
  writer=$root distrust=''
  is_root && [ "${1%%:*}" != 0 ] || return 0
  writer="as_server $1" distrust=redirectable
  case $2 in *"$newline"* | [!/]*) return 1 ;; esac
  ! controls "$1" "$2" path || return 1
  case $newline$3$newline in
    *"$newline$2$newline"*) writer=$root distrust='' ;;
    *) distrust=unnamed && false ;;
  esac
}

# PATH -> "MODE:USER:GROUP" for each part of the path, and "acl" if an ACL may grant write access to one. The group bits of such a file
# are the ACL's mask. A part that vanishes counts as one that anybody can create.
list_path=$walk_path'
  modes=$(stat -c %A:%u:%g -- "$@" 2>/dev/null || echo drwxrwxrwt:0:0)
  for mode in $modes; do
    case $mode in [d-]????w??-*) ! ls -ldn -- "$@" | grep -q "^.....w..-.+" || echo acl; break ;; esac
  done
  echo "$modes"'

# PATH: for files that no other user at all may control, which the kernel cannot be asked. Sets `writers` to those who may be able to
# modify the file or redirect its path, apart from root and natsctl's user: "user:101 group:50 everybody". Returns whether there are any.
# Sets `is_group_writable` if the group of root or of natsctl's user can.
find_writers() {
  writers='' is_group_writable=''
  for entry in $(if [ -n "$root" ] && [ ! -e "$1" ]; then $root sh -c "$list_path" sh "$1"; else eval "$list_path"; fi); do
    [ "$entry" != acl ] || { writers=users:in:an:ACL; continue; }
    ids=${entry#*:}
    case ${ids%:*} in 0 | "$own_user" | "${SUDO_UID-}") ;; *) writers="$writers user:${ids%:*}" ;; esac
    case $entry in
      [lc]* | d????????[tT]*) ;; # in a directory like /tmp, only its owner can replace an entry
      ????????w*) writers="$writers everybody" ;;
      ?????w*) case ${ids#*:} in 0 | "$own_group" | "${SUDO_GID-}") is_group_writable=yes ;; *) writers="$writers group:${ids#*:}" ;; esac ;;
    esac
  done
  case ${entry-} in d???????w[tT]*) writers="$writers newcomers" ;; esac # anybody can create the missing part
  writers=${writers# }
  [ -n "$writers" ]
}

# CONFIG: a server without a known predecessor runs as natsctl's user. Fails if that would give root to whoever can edit the config.
check_own_config() {
  is_root && find_writers "$1" && [ "$writers" != newcomers ] || return 0
  refuse "the server's user is unknown, and $(echo "${writers%% *}" | tr : ' ') can change $1; start the server manually"
}

# Root runs scripts and programs from the node's directory. Until that exists, another writer may create it, so it is checked again.
check_directory() {
  [ -n "$unchecked_directory" ] && is_root || return 0
  set -- "$unchecked_directory"
  [ ! -d "$1" ] || unchecked_directory=
  find_writers "$1" || { is_directory_shared=$is_group_writable; return 0; }
  [ "$writers" != newcomers ] || { [ -z "$unchecked_directory" ] && writers=everybody; } || return 0
  refuse_directory "$1" "$(echo "${writers%% *}" | tr : ' ')"
}

# DIR IDENTITY, after check_directory: the server's user may be a member of a group that find_writers trusts.
check_directory_group() {
  case ${2%%:*} in '' | 0 | "$own_user" | "${SUDO_UID-}") return 0 ;; esac
  [ -z "$is_directory_shared" ] || ! controls "$2" "$1" || refuse_directory "$1" "user ${2%%:*}"
}

refuse_directory() { refuse "$1 can be changed by $2, so root cannot use it; set executor.dir to /var/lib/natsctl/{node}"; } # DIR WHO

# PID STREAM FILE: true if root may open the file for the next server, although its user may not. The process must have this very
# file open for writing, and its user must have no say in the path. Linux has the inode in fdinfo since 5.14.
is_granted_output() {
  is_root && [ "$user" != 0 ] && ! controls "$identity" "$3" || return 1
  $root sh -c '[ -f "$1" ] && exec cat /proc/self/fdinfo/0 "$2" <"$1"' sh "$3" "/proc/$1/fdinfo/$2" | awk '
    $1 == "flags:" { writes = $2 ~ /[12]$/ }
    $1 == "mnt_id:" || $1 == "ino:" { same += seen[$0]++ }
    END { exit !(writes && same == 2) }'
}
