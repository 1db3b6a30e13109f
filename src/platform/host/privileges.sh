# Functions that decide who accesses a file or runs a command: root, the server's user, or the owner of a path (I30). They precede
# host_script.sh, whose helpers they use. An IDENTITY has the format of read_identity in launch.sh.
#
# A mistake here cannot make root follow another user's path or install another user's file, since root.sh checks both again.

is_root() { [ "$self" = $worker ]; } # whether natsctl has root; the script itself never runs as root

# OPERATION WORD...: performs an operation of root.sh, as root if natsctl has root. exec_root replaces the shell.
exec_root() { exec $become_root sh -c "$root_script" natsctl-root "$@"; }
root() (exec_root "$@")

for_root() { echo "${1%:*}:$(capability_words "${1##*:}")"; } # IDENTITY -> the same in the format of root.sh

# IDENTITY COMMAND...: runs the command as that user, without natsctl's environment, directory and terminal. The identity "own" is the
# operator's. An empty identity is unknown, and root refuses to guess it (I34). Without root, there is no other user to become.
as_user() (
  identity=$1
  shift
  is_root || exec env -i "$@"
  case $identity in '') refuse "the server's user is unknown" ;; own) identity=$login ;; esac
  exec_root run "$(for_root "$identity")" "$@" )

# IDENTITY OPERATION WORD...: performs an operation of root.sh as that user
operate_as() (
  identity=$1
  shift
  is_root && [ "${identity%%:*}" != 0 ] || exec_root "$@"
  as_user "$identity" env PATH="$PATH" LC_ALL=C XDG_RUNTIME_DIR="/run/user/${identity%%:*}" sh -c "$root_script" natsctl "$@" )

# IDENTITY ENVIRONMENT COMMAND: runs a shell command of the operator, who is root or natsctl's user. ENVIRONMENT is a script.
run_operator_command() {
  is_root || set -- '' "$2" "$3"
  printf '%s\nexec sh -c %s\n' "$2" "$(quote "$3")" | root start "${1:+$(for_root "$1")}" ''
}

# -> a script that restores the environment that natsctl's user had at the start of the host script
login_environment() (
  [ -z "${natsctl_environment-}" ] || { echo "$natsctl_environment"; exit; }
  PATH=$login_path PWD=$login_directory LC_ALL=$login_locale
  [ -n "$LC_ALL" ] || unset LC_ALL
  describe_login )

# PID ENTRY COMMAND OPTION...: runs the command on that entry of /proc/PID. The user of the process controls the result.
peek() (
  is_root && exec_root proc "$@"
  path=/proc/$1/$2
  shift 2
  exec "$@" "$path" )

# PATH: sets `writers` to the other users who can redirect it, and `editors` to those who can modify the file; see root.sh. Sets
# `is_vacant` if anybody can create the path. Returns whether there are writers.
find_writers() {
  writers=$(root writers "$1" 2>/dev/null) || writers=' everybody//'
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
    other_writer=$(echo "$other_writer" | tr : ' ')
    return 0
  done
  return 1
}

# PATH: for a refusal, sets `shared_parts` to the directories that other users can modify, such as "/usr/local (group staff)". Sets
# `chmod_command` to the command that changes this if only groups can, since anything else needs a closer look.
describe_shared_parts() {
  shared_parts='' chmod_command='sudo chmod g-w'
  while read -r line; do
    part=/${line#*/} names=''
    for entry in ${line%%/*}; do
      case $entry in user:*) database=passwd ;; *) database=group ;; esac
      case $entry in *:*) entry="${entry%:*} $({ getent $database -- "${entry#*:}" || echo "${entry#*:}"; } | cut -d: -f1)" ;; esac
      names=${names:+$names, }$entry
    done
    [ -n "$names" ] && shared_parts="${shared_parts:+$shared_parts, }$part ($names)" || continue
    case $part in *[!A-Za-z0-9/._-]*) part=$(quote "$part") ;; esac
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
  ls -ldLn -- "$@" | grep -q '^.....w....+'
}

owner_of() { if find_writers "$1"; then only_writer "$1" "$writers" || echo 0; else echo 0; fi; } # PATH -> who acts on it; root may refuse

is_visible() { [ -r "$1" ] || { find_existing "$1"; [ "$at" != "$1" ] && [ -x "$at" ]; }; } # PATH: readable, or known to be missing

# PATH: sets `seen` to a name of it that works even if the worker cannot enter the parents of the node's directory, such as /root
locate() {
  seen=$1
  case $view:$1/ in ?*:"${node_directory:-//}"/*) seen=$view${1#"$node_directory"} ;; esac
}

# PATH COMMAND OPTION...: runs a command of op_inspect on the path. If the worker has no access, root or the owner of the path does.
with_file() (
  path=$1 seen=$1
  shift
  case $* in 'readlink -'* | 'ls -'*R* | binaries) ;; *) locate "$path" ;; esac # These print the path.
  if ! is_root || is_visible "$seen"; then
    case $1 in binaries) exec sh -c "$root_script" natsctl inspect "$seen" "$@" ;; test) "$@" "$seen"; exit ;; esac
    exec "$@" "$seen"
  fi
  case $path/ in "${node_directory:-//}"/*) exec_root inspect "$path" "$@" ;; esac
  operate_as "$(owner_of "$path")" inspect "$path" "$@" )

exists() { locate "$1" && [ -e "$seen" ] || { is_root && with_file "$1" test -e 2>/dev/null; }; } # PATH

# DIR: only root or natsctl's user can have written the context, even if somebody else has just created DIR.
read_context() { root inspect "$1/context" cat 2>/dev/null | sed '/^environment$/,$d'; }

# PID, after read_identity: false for a program like sudo, which is root but has the environment of the user who has started it
is_genuine() { [ "$user" != 0 ] || ! is_root || case $(peek "$1" exe stat -Lc %A 2>/dev/null) in -??[sS]* | '') false ;; esac; }

# PID, after read_identity: true if natsctl is starting it, and it has not switched to its user yet
is_start_script() { [ "$user" = $worker ] || { [ "$user" = 0 ] && grep -qszxE 'natsctl-(root|start)' "/proc/$1/cmdline"; }; }

identity_of_user() { # NAME or ID, and further group IDs
  set -- "$(id -u -- "$1" || echo "$1")" "$(id -g -- "$1" || echo 65534)" "$(id -G -- "$1"; shift; echo "$@")"
  case $1 in *[!0-9]*) set -- 65534 65534 '' ;; esac # a dynamic user exists only while its unit runs
  echo "$1:$2:$(echo "$3" | tr -s ' \n' , | sed 's/^,//; s/,$//'):0"
} 2>/dev/null

# DIR UNIT -> the user of the unit's next server. Without User=, a wrapper may drop privileges, so a recorded context takes precedence.
# An empty answer from systemd means root only if systemd knows the unit.
unit_user() { property User "$2" | grep . || { ! exists "$1/context" && [ "$(property LoadState "$2")" = loaded ] && echo 0; }; }

# DIR PID UNIT: sets `identity` to that of the running server, else to that of its next start. It is empty if that is unknown.
find_identity() {
  [ -n "$2" ] && read_identity "$2" 2>/dev/null && is_genuine "$2" && ! is_start_script "$2" && return
  identity=
  if [ -n "$scope" ]; then
    identity=$login
  elif [ -n "$3" ] && user=$(unit_user "$1" "$3"); then
    # shellcheck disable=SC2046
    identity=$(identity_of_user "$user" $(group_ids $(property Group "$3") $(property SupplementaryGroups "$3")))
  elif [ -n "$1" ] && exists "$1/context"; then
    identity=$(read_context "$1" | awk '{ is[$1] = $2 }
      END { if ("user" in is) print is["user"] ":" is["group"] ":" is["groups"] ":" is["capabilities"] }')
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
