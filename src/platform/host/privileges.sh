# Functions that decide who accesses a file or runs a command: root, the server's user, or the owner of a path (I30). They precede
# host_script.sh, whose helpers they use. An IDENTITY has the format of read_identity in launch.sh.
#
# A mistake here cannot make root follow another user's path or install another user's file, since root.sh checks both again.

for_root() { capability_words "${1##*:}"; words=${1%:*}:$words; } # IDENTITY: sets `words` to the same in the format of root.sh

# IDENTITY: sets `words` like for_root. The identity "own" is the operator's. An empty one is unknown, and root refuses to guess it (I34).
choose_user() {
  case $1 in '') echo "the server's user is unknown" >&2; return 3 ;; own) for_root "$login" ;; *) for_root "$1" ;; esac
}

# IDENTITY COMMAND...: runs the command as that user, without natsctl's environment, directory and terminal. Its output is opaque. Without
# root, there is no other user to become.
as_user() {
  if is_root; then
    choose_user "$1" && shift && root run "$words" "$@"
  elif shift && [ -n "$given" ]; then
    printf %s "$given" | env -i "$@"
  else
    env -i "$@"
  fi
}

# FUNCTION IDENTITY OPERATION WORD...: calls `root` or `ask`, so that this user performs the operation
call_as() {
  if is_root && [ "${2%%:*}" != 0 ]; then
    choose_user "$2" && caller=$1 && shift 2 && "$caller" as "$words" "$@"
  else
    caller=$1 && shift 2 && "$caller" "$@"
  fi
}
operate_as() { call_as root "$@"; } # IDENTITY OPERATION WORD...

# IDENTITY ENVIRONMENT COMMAND: runs a shell command of the operator, who is root or natsctl's user. ENVIRONMENT is a script.
run_operator_command() {
  words=''
  ! is_root || for_root "$1"
  quote "$3"
  with_input "$2${newline}exec sh -c $quoted$newline" root start command "$words" ''
}

# -> a script that restores the environment that natsctl's user had at the start of the host script
login_environment() (
  [ -z "${natsctl_environment-}" ] || { echo "$natsctl_environment"; exit; }
  describe_login )

# PID ENTRY COMMAND OPTION...: runs the command on that entry of /proc/PID, and sets `reply`. The kernel formats the output of stat. The user
# of the process chooses the names of its files, which are opaque.
peek() {
  is_number "$1" || return 1
  is_root && { ask proc "$@"; return; }
  reply=$(path=/proc/$1/$2 && shift 2 && exec "$@" "$path")
}

# PATH: sets `writers` to the other users who can redirect it, and `editors` to those who can modify the file; see root.sh. Sets
# `is_vacant` if anybody can create the path. Returns whether there are writers.
find_writers() {
  ask writers "$1" 2>/dev/null && writers=$reply || writers=' everybody//'
  editors=${writers#*/} writers=${writers%%/*} is_vacant=''
  case $editors in */missing-exposed) is_vacant=yes ;; */exposed) writers="$writers everybody" ;; esac
  editors=${editors%/*}
  [ -n "$writers" ]
}

# PATH: true if another user can change the file or its path. Sets `other_writer` to one of them: "user 101". Without root, natsctl's own
# group does not count, since a umask of 002 is common.
is_shared() {
  find_writers "$1"
  for other_writer in $writers $editors; do
    is_root || [ "$other_writer" != "group:$own_group" ] || continue
    case $other_writer in *:*) other_writer="${other_writer%:*} ${other_writer#*:}" ;; esac
    return 0
  done
  return 1
}

# PATH: for a refusal, sets `shared_parts` to the directories that other users can modify, such as "/usr/local (group staff)". Sets
# `chmod_command` to the command that changes this if only groups can, since anything else needs a closer look.
describe_shared_parts() {
  shared_parts='' chmod_command='sudo chmod g-w'
  case $1 in *"$newline"*) shared_parts="${1%/*} (everybody)" chmod_command=''; return ;; esac
  while read -r line; do
    part=/${line#*/} names=''
    case ${line%%/*} in *[!a-z0-9:\ ]*) continue ;; esac # the rest of a name with a line end
    for entry in ${line%%/*}; do
      case $entry in user:*) database=passwd ;; *) database=group ;; esac
      case $entry in *:*) entry="${entry%:*} $({ getent $database -- "${entry#*:}" || echo "${entry#*:}"; } | cut -d: -f1)" ;; esac
      names=${names:+$names, }$entry
    done
    [ -n "$names" ] && shared_parts="${shared_parts:+$shared_parts, }$part ($names)" || continue
    case $part in *[!A-Za-z0-9/._-]*) quote "$part"; part=$quoted ;; esac
    chmod_command="$chmod_command $part"
  done <<END
$(root writers "$1" parts 2>/dev/null | awk '!seen[$0]++')
END
  case $shared_parts in '' | *'(user '* | *'(everybody)'*) chmod_command= ;; esac
  shared_parts=${shared_parts:-${1%/*} (everybody)}
}

# FILE WRITER: true if the file may name paths for that identity to write, because no other user can edit it
is_reliable() { ! is_shared "$1" || { [ "$2" != 0 ] && [ "$(only_writer "$1" "$writers $editors")" = "$2" ]; }; }

# PATH WRITERS -> the identity of the only user among the writers. A group counts as the user for whom it was made, if nobody else has
# it: not another member, not the server, and not an ACL, whose mask looks like the group's permissions.
only_writer() (
  only=
  for writer in $2; do
    case $writer in
      user:*) uid=${writer#*:} ;;
      group:*)
        entry=$(getent group "${writer#*:}") && [ "${entry#*:*:}" = "$(id -g -- "${entry%%:*}"):" ] && uid=$(id -u -- "${entry%%:*}") || exit 1
        case ${identity-} in "$uid":*) ;; *[:,]"${writer#*:}"[:,]*) exit 1 ;; esac
        ! has_acl "$1" || exit 1 ;;
      *) exit 1 ;;
    esac
    [ "$uid" != 0 ] && [ "${only:=$uid}" = "$uid" ] || exit 1
  done 2>/dev/null
  identity_of_user "$only" )

has_acl() { # PATH: true if a visible part of it has one
  set -- "$1/"
  while [ -n "$1" ]; do set -- "${1%/*}" "$@"; done
  # shellcheck disable=SC2010
  ls -ldLnq -- "$@" | grep -q '^.....w....+'
}

# PATH: sets `path_owner` to who acts on it; root may refuse
find_owner() { find_writers "$1" && path_owner=$(only_writer "$1" "$writers") || path_owner=0; }

is_visible() { # PATH: readable, or known to be missing
  [ ! -r "$1" ] || return 0
  set -- "$1" "${at-}" # Callers of `inspect` keep paths in `at`.
  find_existing "$1"
  set -- "$1" "$2" "$at"
  at=$2
  [ "$3" != "$1" ] && [ -x "$3" ]
}

# PATH: sets `seen` to a name of it that works even if the worker cannot enter the parents of the node's directory, such as /root
locate() {
  seen=$1
  case $view:$1/ in ?*:"${node_directory:-//}"/*) seen=$view${1#"$node_directory"} ;; esac
}

# PATH COMMAND OPTION...: sets `path_owner` to who runs that command of op_inspect, or to nothing if the worker does, on the path `seen`
choose_reader() {
  seen=$1 path_owner=''
  case "$2 ${3-}" in 'readlink -'* | 'ls -'*R* | 'binaries ') ;; *) locate "$1" ;; esac # These print the path.
  ! is_root || is_visible "$seen" && return
  case $1/ in "${node_directory:-//}"/*) path_owner=0 ;; *) path_owner=$(find_owner "$1" && echo "$path_owner") ;; esac
}

inspect_seen() { # COMMAND OPTION...: may replace the shell
  case $1 in attributes | binaries | field | last) exec sh -c "$root_script" natsctl inspect "$seen" "$@" ;; *) exec "$@" "$seen" ;; esac
}

# IDENTITY PATH COMMAND OPTION...: runs a command of op_inspect as that user. Sets `reply` to its output, and fails unless that has the
# right type: the user can write anything to the output of its own process.
inspect_as() {
  call_as ask "$1" inspect "$2" "$3" ${4+"$4"} ${5+"$5"} && has_type_of "$3" ${4+"$4"} ${5+"$5"} || { reply=''; return 1; }
}

# PATH COMMAND OPTION...: the same as the worker. If that has no access, root or the owner of the path runs the command.
inspect() {
  reply=''
  case $1 in /*) ;; *) set -- "$PWD/$1" "$2" ${3+"$3"} ${4+"$4"} ;; esac
  choose_reader "$@"
  [ -z "$path_owner" ] || { inspect_as "$path_owner" "$@"; return; }
  shift
  case $1 in test) "$@" "$seen"; return ;; readlink) [ $# -gt 1 ] || [ -L "$seen" ] || return 1 ;; esac
  reply=$(inspect_seen "$@") && has_type_of "$@" || { reply=''; return 1; }
}

with_file() { inspect "$@"; print_reply $?; } # PATH COMMAND OPTION...: like `inspect`, but prints the output

send_file() { # PATH COMMAND OPTION...: the same for output that goes to natsctl as it is
  choose_reader "$@"
  if [ -n "$path_owner" ]; then streaming operate_as "$path_owner" inspect "$@"; else (shift && inspect_seen "$@"); fi
}

exists() { [ -n "$1" ] && { locate "$1" && [ -e "$seen" ] || { is_root && inspect "$1" test -e 2>/dev/null; }; }; } # PATH

# DIR: sets `reply` to the attributes of its context. Only root or natsctl's user can have written them, even if somebody else has just
# created DIR.
read_context() { reply='' && exists "$1/context" && ask inspect "$1/context" attributes 2>/dev/null; }

find_line() { # PREFIX TEXT: sets `value` to the rest of its first line with that prefix
  value=$newline$2
  case $value in *"$newline$1"*) value=${value#*"$newline$1"} value=${value%%"$newline"*} ;; *) value=''; false ;; esac
}

# PID, after read_identity: false for a program like sudo, which is root but has the environment of the user who has started it
is_genuine() { [ "$user" != 0 ] || ! is_root || { peek "$1" exe stat -Lc %A 2>/dev/null && case $reply in -??[sS]*) false ;; esac; }; }

# PID, after read_identity: true if natsctl is starting it, and it has not switched to its user yet
is_start_script() { [ "$user" = $worker ] || { [ "$user" = 0 ] && grep -qszxE 'natsctl-(root|start)' "/proc/$1/cmdline"; }; }

identity_of_user() { # NAME or ID, and further group IDs
  set -- "$(id -u -- "$1" || echo "$1")" "$(id -g -- "$1" || echo 65534)" "$(id -G -- "$1"; shift; echo "$@")"
  case $1 in *[!0-9]*) set -- 65534 65534 '' ;; esac # a dynamic user exists only while its unit runs
  echo "$1:$2:$(echo "$3" | tr -s ' \n' , | sed 's/^,//; s/,$//'):0"
} 2>/dev/null

# DIR UNIT: sets `user` to that of the unit's next server. Without User=, a wrapper may drop privileges, so a recorded context takes precedence.
# An empty answer from systemd means root only if systemd knows the unit.
find_unit_user() {
  property User "$2" && user=$value
  [ -n "$user" ] || { ! exists "$1/context" && property LoadState "$2" && [ "$value" = loaded ] && user=0; }
}

# DIR PID UNIT: sets `identity` to that of the running server, else to that of its next start. It is empty if that is unknown.
find_identity() {
  [ -n "$2" ] && read_identity "$2" 2>/dev/null && is_genuine "$2" && ! is_start_script "$2" && return
  identity='' user=''
  if [ -n "$scope" ]; then
    identity=$login
  elif [ -n "$3" ] && find_unit_user "$1" "$3"; then
    property Group "$3" && groups=$value && property SupplementaryGroups "$3"
    # shellcheck disable=SC2046,SC2086
    identity=$(identity_of_user "$user" $(group_ids $groups $value))
  elif [ -n "$1" ] && read_context "$1" && find_line 'user ' "$reply"; then
    identity=$value
    for name in group groups capabilities; do find_line "$name " "$reply"; identity=$identity:$value; done
  fi
}

# IDENTITY PATH NAMED: the rule for every write to a server's files. NAMED has a line for each path that the operator or a reliable file
# has named. Such a path is written by root, or by its owner if that is another user. Any other path is written as the server's user.
# Sets `writer` to that identity, and returns whether natsctl keeps its privileges. If not, `distrust` is "unnamed" or "redirectable".
choose_writer() {
  writer=0 distrust=''
  is_root || return 0
  find_writers "$2" && distrust=redirectable
  case $2 in *"$newline"*) false ;; *) case $newline$3$newline in *"$newline$2$newline"*) ;; *) [ "${1%%:*}" = 0 ] ;; esac ;; esac ||
    { writer=$1 distrust=${distrust:-unnamed}; return 1; }
  [ -n "$distrust" ] || return 0
  writer=$(only_writer "$2" "$writers") && [ "${writer%%:*}" != "${1%%:*}" ] || writer=$1
  return 1
}

describe_writer() { [ "${writer%%:*}" = 0 ] || echo "writer $writer"; } # after choose_writer; for the commands of a runbook
as_writer() { operate_as "$writer" "$@"; } # OPERATION WORD..., after choose_writer

# CONFIG: a server without a known predecessor runs as natsctl's user. Fails if that would give root to whoever can edit the config.
check_own_config() {
  ! is_root || ! is_shared "$1" || refuse "the server's user is unknown, and $other_writer can change $1; start the server manually"
}

# natsctl trusts what it finds in the node's directory. Until that exists, somebody else may create it, so it is checked again.
check_directory() {
  [ -n "$unchecked_directory" ] && is_root || return 0
  ! is_shared "$node_directory" ||
    refuse "$node_directory can be changed by $other_writer, so root cannot use it; set executor.dir to /var/lib/natsctl/{node}"
  [ -n "$is_vacant" ] || unchecked_directory=
}
