# The verbs of HostExecutor as one POSIX shell script, preceded by the other parts that ../CMakeLists.txt lists. It is passed with each call
# as an argument of `sh -c`, so nothing needs to be installed on the host, and read-only verbs write nothing there. stdin belongs to the verb.
#
#   sh -c 'script=$1; shift; eval "$script"' natsctl SCRIPT PRIVILEGES DIR VERB WORD...
#
# It never runs as root: see enter.sh. PRIVILEGES is "own", "sudo", or "sudo-password", for which stdin begins with a line that has the
# password. The suffix ",user" selects the units of the user's own service manager (systemctl --user). DIR is the node's directory, or empty.
#
# The verb `all` performs several others in one call: its words are "COUNT VERB WORD..." for each of them, where COUNT includes the
# verb. It stops at the first failure. The line "natsctl-next" separates their responses.
#
# The response consists of lines "name value" after the line "natsctl-host"; earlier output comes from the login shell. Within a value,
# the byte 037 stands for a line end. Every verb can be repeated after an interruption at any point. Exit status: 0; with an error
# message on stderr: 1 (failed), 2 (not found), 3 (refused) or 4 (needs root).
set -fu
unit_properties='' known_unit=''
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
LC_ALL=C
export PATH LC_ALL
if is_root; then
  cd / || exit 1
  login=${natsctl_login-0:0::0}
else
  read_identity $$ || exit 1
  login=$identity
fi
own_user=${login%%:*} own_group=${login#*:}
own_group=${own_group%%:*}
scope='' manager=0 units=/etc/systemd/system # `manager` is the identity that controls units
use_user_units() {
  : "${XDG_RUNTIME_DIR:=/run/user/$own_user}"
  export XDG_RUNTIME_DIR
  scope=--user manager=$login
  units=$(eval "$(login_environment)" && echo "${XDG_CONFIG_HOME:-$HOME/.config}")/systemd/user
}
case $1 in *,user) use_user_units ;; esac
node_directory=$2 unchecked_directory=$2 view=''
! is_root || [ ! -d /proc/self/fd/8 ] || view=/proc/self/fd/8 unchecked_directory='' # see op_work
verb=$3
shift 3
echo natsctl-host

# With natsctl's own umask, the server's user might have no access to the created files.
umask 022

field() { # NAME VALUE: a line of the response, for a value that others control
  case $2 in *"$newline"*) set -- "$1" "$(printf %s "$2" | tr '\n' '\037')" ;; esac
  echo "$1 $2"
}
words_of() { tr '\n\0' '\037\n' <"/proc/$1/cmdline" | sed "s/^/$2/"; } # PID PREFIX -> a line for each argument, which is opaque

fail() { echo "$*" >&2; exit 1; }
refuse() { echo "$*" >&2; exit 3; }
gone() { echo "process $1 is no longer running" >&2; exit 2; }
needs_root() { echo "$*" >&2; exit 4; }

# shellcheck disable=SC2086
systemctl() { operation=$1 && shift && operate_as "$manager" systemctl "$operation" $scope "$@"; }
# shellcheck disable=SC2086
journal() { journal_unit=$1 && shift && streaming operate_as "$manager" journal "$journal_unit" $scope "$@" 2>/dev/null; } # UNIT OPTION...

check_visibility() { # See switch_to_worker in root.sh.
  ! is_root || [ -e /proc/1/stat ] || refuse "/proc is mounted with hidepid, which hides the server from natsctl's unprivileged worker;" \
    "to exempt only that worker, run \`sudo mount -o remount,hidepid=2,gid=$worker /proc\` on the host, and add gid=$worker to /etc/fstab"
}

not_inspectable() { # PID
  [ -n "$(start_ticks "$1")" ] && ! is_root && needs_root "the server runs as another user, or with different privileges"
  fail "process $1 cannot be inspected"
}

# PID -> its start time in ticks; nothing for a missing process or a zombie. The name, in parentheses, may contain any character.
# Called often, so it starts no other program, and also sets `ticks`.
start_ticks() {
  stat='' ticks=''
  is_number "$1" && { while read -r line; do stat=$line; done; } 2>/dev/null <"/proc/$1/stat"
  # shellcheck disable=SC2086
  set -- ${stat##*) }
  case ${1-Z} in Z | X) ;; *) ticks=${20} && echo "$ticks" ;; esac
}
alive() { [ -n "$1" ] && [ -n "$2" ] && start_ticks "$1" >/dev/null && [ "$ticks" = "$2" ]; }
# LABEL PID... -> "LABEL INODE" for the sockets of these processes, or "PID INODE" without a label. The name of an open file can imitate
# one, but has a slash.
sockets_in() {
  label=$1
  shift
  # If a descriptor is closed concurrently, ls fails but still lists the others.
  ask descriptors "$@" 2>/dev/null
  echo "$reply" | awk -v label="$label" '/^\/proc\/[0-9]+\/fd:$/ { split($0, at, "/") }
    !/\// && $NF ~ /^socket:/ { gsub(/[^0-9]/, "", $NF); print (label ? label : at[3]), $NF }'
}
sockets() { sockets_in "$2" "$1"; } # PID NAME -> a line of the response for each
find_program_of() { peek "$1" exe readlink; } # PID: sets `reply`
# [PREFIX]. The kernel lists the listeners first, and takes long for the connections, even if there are none.
listening() {
  awk -v prefix="${1-}" 'BEGIN {
    getline <"/proc/net/sockstat6"
    count = $3 == "0" ? 1 : 2
    for (i = 1; i <= count; i++)
      while ((getline <ARGV[i]) > 0 && ($4 == "0A" || $1 == "sl")) if ($4 == "0A") print prefix $2, $10 }' /proc/net/tcp /proc/net/tcp6
}

# PORT HOST: sets `inode` to that of the listening socket. HOST has the format of /proc/net/tcp. If it is empty or ends with "?", the only
# listener on that port at another address is accepted too.
find_listener() {
  inode=$(exec awk -v port="$1" -v host="${2-}" 'BEGIN {
    port = sprintf(":%04X", port)
    any = sub(/[?]$/, "", host) || host == ""
    getline <"/proc/net/sockstat6"
    count = $3 == "0" ? 1 : 2
    for (i = 1; i <= count; i++) while ((getline <ARGV[i]) > 0 && ($4 == "0A" || $1 == "sl")) {
      if (substr($2, length($2) - 4) != port) continue
      if (host != "" && index($2, host ":") == 1) exact = $10
      else if ($2 ~ /^0+:/) everywhere = $10
      else if (any) { other = $10; others++ }
    }
    print (exact != "" ? exact : everywhere != "" ? everywhere : others == 1 ? other : "") }' /proc/net/tcp /proc/net/tcp6)
  [ -n "$inode" ]
}

find_socket_owner() { # INODE PID...: sets `found` to the PID of the process that has it open
  [ $# -gt 1 ] || return 1
  inode=$1
  shift
  # A server opens its listeners early, and may have thousands of other descriptors. A further slash would be part of a file's name.
  ask first_descriptors "$@" 2>/dev/null
  found=$(echo "$reply" | awk -F/ -v socket="socket:[$inode]" 'NF == 5 && split($5, link, " ") == 3 && link[3] == socket { print $3; exit }')
  is_number "$found" && return
  found=$newline$(sockets_in '' "$@")$newline
  case $found in *" $inode$newline"*) found=${found%%" $inode$newline"*} found=${found##*"$newline"} ;; *) found=''; false ;; esac
}

# UNIT: reads its properties, unless it is empty. Every verb that waits for a unit, or changes it, must call this again.
read_unit() {
  known_unit=$1 unit_properties=''
  # shellcheck disable=SC2086
  [ -z "$1" ] || ! call_as ask "$manager" systemctl show $scope -p "MainPID,LoadState,ActiveState,SubState,RestartUSec,ExecStart,User,Group,\
SupplementaryGroups,WorkingDirectory,FragmentPath,RootDirectory,RootImage,EnvironmentFiles" -- "$1" 2>/dev/null || unit_properties=$reply
}

property() { # NAME UNIT: sets `value`, which has a line for each time that systemd lists the property
  [ "$known_unit" = "$2" ] || read_unit "$2"
  value='' lines_left=$newline$unit_properties
  while case $lines_left in *"$newline$1="*) ;; *) false ;; esac; do
    lines_left=${lines_left#*"$newline$1="}
    value=${value:+$value$newline}${lines_left%%"$newline"*}
  done
}

group_ids() { for name in "$@"; do { getent group -- "$name" || echo "::$name"; } | cut -d: -f3; done; } # NAME...

find_main_pid() { property MainPID "$1"; found=$value; is_number "$found" && [ "$found" != 0 ] || { found=''; false; }; } # UNIT: sets `found`

# PID: sets `cgroup` to its systemd cgroup, and `unit` to that service. A user can name the cgroups that are delegated to it.
find_cgroup_unit() {
  unit='' cgroup=''
  while read -r line; do
    case $line in 0:*.service | *:name=systemd:*.service) [ -n "$cgroup" ] || cgroup=$line ;; esac
  done <"/proc/$1/cgroup"
  is_unit_name "${cgroup##*/}" && unit=${cgroup##*/}
}

# PID: prints the unit whose main process it is, and whether that belongs to the user's own service manager or to another user's
found_unit() (
  find_cgroup_unit "$1" || return 0
  case $cgroup in */user@*.service/*)
    uid=${cgroup#*/user@}
    uid=${uid%%.service/*}
    is_number "$uid" || return 0
    if [ "$uid" != "$own_user" ]; then
      echo "unit.$1 $unit"
      echo "other_user.$1 $(id -nu "$uid" 2>/dev/null || echo "$uid")"
      return
    fi
    use_user_units
    echo "user_unit.$1 yes" ;;
  esac
  known_unit='' # it may be of another service manager
  find_main_pid "$unit" && [ "$found" = "$1" ] && echo "unit.$1 $unit"
  : )

# PID: sets `unit` to the one whose main process it is
find_unit_of() { find_cgroup_unit "$1" && find_main_pid "$unit" && [ "$found" = "$1" ] || { unit=''; false; }; }

# PID: prints who runs the process, from sources that it cannot influence. Sets `runner` to its user, unless that is root or natsctl's
# own, and `is_service` if a unit starts it as a NATS server. Any main process of a unit could give itself that name.
describe_runner() {
  runner=unknown is_service=''
  if read_identity "$1" 2>/dev/null && is_genuine "$1"; then
    case $user in 0 | "$own_user") runner= ;; *) runner=$(id -nu "$user" 2>/dev/null) || runner=$user ;; esac
  fi
  field "user.$1" "$runner"
  units_found=$(found_unit "$1")
  [ -z "$units_found" ] || echo "$units_found"
  case $units_found in
    *"$newline"*) ;; # a user's own service manager starts what that user wants
    unit.*) find_started_program "${units_found#* }"; ! is_server_binary "$started" || { is_service=yes; echo "service.$1 yes"; } ;;
  esac
  temp_node_config "$1"
}

# PID, after read_identity: prints the config of a temporary node that natsctl has started. The arguments only say where to look for the
# record. That counts if nobody but root and natsctl's user can write there, or if the process has all of natsctl's privileges anyway.
temp_node_config() {
  record=$(words_of "$1" '' 2>/dev/null | sed -n '3s|^\(/.*\)/[^/]*[.]conf$|\1|p')
  [ -n "$record" ] && { [ -e "$record/temporary" ] || [ ! -x "$record" ]; } || return 0
  resolve "$record" 2>/dev/null && record=$reply/temporary || return 0
  { ! is_root && [ "$user" = "$own_user" ]; } || ! is_shared "$record" || return 0
  with_file "$record" test -f || return 0
  line=$(with_file "$record" cat)
  [ "${line% *}" != "$1 $(start_ticks "$1")" ] || field "temporary.$1" "${record%/*}/${line##* }.conf"
}

session_of() { sed 's/.*) //' "/proc/$1/stat" | cut -d' ' -f4; } # PID

has_one_child() { # PID; apart from those that log its output
  (set +f && exec cat /proc/[0-9]*/status) 2>/dev/null | awk -v shell="$1" '
    $1 == "Name:" { name = $2 }
    $1 == "PPid:" && $2 == shell && name !~ /^(tee|logger|cat|ts)$/ { children++ }
    END { exit children != 1 }'
}

# PID SCRIPT: true if the command line or the script of the shell starts a server in a loop
runs_loop() {
  case $2 in /*) at=$2 ;; *) peek "$1" cwd readlink 2>/dev/null; at=$reply/$2 ;; esac
  { tr '\0' '\n' <"/proc/$1/cmdline"; read_identity "$1" && read_as "$([ "$user" = 0 ] || echo "$identity")" "$at" 1000000 0; } 2>/dev/null | awk '
    !/^[ \t]*#/ { text = text " " $0 }
    END {
      count = split(text, loops, /[ \t;]done/)
      for (i = 1; i < count; i++)
        if (match(loops[i], /[ \t;(](while|until)[ \t]/) && substr(loops[i], RSTART) ~ /(nats-server|nats-broker|[.]conf)[" ;]/) exit 0
      exit 1
    }'
}

# PID: follows its parents as long as they are wrappers, such as scripts and sudo. Prints "process PID" and the unit for it and each
# wrapper, "loop PID" for a shell that would start it again, and "supervisor NAME" if the next parent is one.
find_supervisor() {
  child=$1
  waits=yes # the shells so far wait for nothing but the server
  while :; do
    echo "process $child"
    found_unit "$child"
    parent=$(awk '$1 == "PPid:" {print $2}' "/proc/$child/status")
    words=$(tr '\n\0' ' \n' 2>/dev/null <"/proc/$parent/cmdline") || return 0
    # Process 1 also adopts the orphans of other sessions, and does not supervise them.
    [ "$parent" != 1 ] || [ "$(session_of "$child")" = "$(session_of 1)" ] || return 0
    name=$(echo "$words" | sed 's/ .*//; s/.*\///; s/^-//; q')
    operand=$(echo "$words" | sed '1d; /^-/d; q')
    case $name in python*) name=${operand##*/} && name=${name#supervisor.} ;; esac
    case $name in
      supervisord | circusd | immortal | nomad | pebble | process-compose) echo "supervisor $name"; return ;;
      runsv) echo "supervisor runit"; return ;;
      s6-supervise) echo "supervisor s6"; return ;;
      supervise) echo "supervisor daemontools"; return ;;
      supervise-daemon) echo "supervisor OpenRC"; return ;;
      PM2) echo "supervisor pm2"; return ;;
      sh | ash | bash | dash | ksh | zsh)
        [ -n "$operand" ] || return 0 # an interactive shell
        has_one_child "$parent" || waits=
        [ -n "$waits" ] && runs_loop "$parent" "$operand" && echo "loop $parent" ;;
      su | sudo | runuser | timeout | tini | dumb-init) ;;
      *) return 0 ;;
    esac
    child=$parent
  done
}

# PID: find_pid_files for a server of root. Root only lists the files of root and the operator, outside the private directories of other
# users. Those of other users count if everybody can read them.
find_root_pid_files() {
  peek "$1" cwd readlink && is_path "$reply" || reply=/run
  server=$1
  set -- timeout 5 find /run/ "${reply%/}/" -xdev -mindepth 1 -maxdepth 2 -name "*$newline*" -prune -o \
    -type d ! -user 0 ! -user "$own_user" ! -perm -005 -prune -o -name '*.pid' -type f -size -2
  { as_user "$identity" env PATH="$PATH" "$@" \( -user 0 -o -user "$own_user" \) -print; "$@" -perm -004 -print; } | sort -u |
    while IFS= read -r file; do
      [ "$(with_file "$file" head -n 1 | tr -d ' \t')" != "$server" ] || ! resolve "$file" || echo "pid_file $reply"
    done
} 2>/dev/null

# PID -> "pid_file FILE" for the files in /run and near its working directory that contain only its PID. Its user searches them.
find_pid_files() {
  read_identity "$1" 2>/dev/null || return 0
  ! is_root || [ "$user" != 0 ] || { find_root_pid_files "$1"; return; }
  as_user "$identity" env PATH="$PATH" timeout 5 find /run/ "/proc/$1/cwd/" -xdev -maxdepth 2 -name '*.pid' -type f -size -2 \
    -exec sh -c 'for at; do line=; read -r line <"$at"; [ "$line" != "$0" ] || readlink -f "$at"; done' "$1" {} + 2>/dev/null |
    sed 's/^/pid_file /'
}

# PID -> "output STREAM ID FILE" for stdout (1) and stderr (2). ID is DEVICE:INODE, or "-" if it cannot be opened again: a pipe, a
# terminal, a removed file.
outputs() {
  for stream in 1 2; do
    peek "$1" fd/$stream readlink && name=$reply || continue
    peek "$1" fd/$stream stat -Lc '%f %h %d:%i'
    id=$reply
    case $id in
      8???' 0 '*) id=- ;;
      8???' '*) id=${id##* } ;;
      *) if [ "$name" = /dev/null ]; then id=${id##* }; else id=-; fi ;;
    esac
    field output "$stream $id $name"
  done
}

# DIR: sets `recorded` to the PID of the server that natsctl has recorded, `recorded_start` to its start, and `record` to the whole line
read_server() {
  locate "$1/server"
  if [ -r "$seen" ]; then read -r record <"$seen"; else exists "$1/server" && inspect "$1/server" head -n 1 && record=$reply; fi || return 1
  [ -n "$record" ] || return 1
  recorded=${record%% *} recorded_start=${record#* }
  recorded_start=${recorded_start%% *}
  is_number "$recorded"
}

find_user() { # PID: sets `user` to its effective user
  while read -r heading _ user _ && [ "$heading" != Uid: ]; do :; done 2>/dev/null <"/proc/$1/status" && is_number "$user"
} 2>/dev/null

# DIR PORT HOST PIDFILE UNIT: sets `found` to the PID of the node's server: from its unit, else from natsctl's record, else from its PID file
# if that process listens on the port, else from the port. It is empty if there is none.
find_server() {
  [ -n "$5" ] && { find_main_pid "$5"; return; }
  read_server "$1" && alive "$recorded" "$recorded_start" && { found=$recorded; return; }
  found=''
  find_listener "$2" "$3" || return
  [ -f "$4" ] && ! is_shared "$4" && find_socket_owner "$inode" "$(with_file "$4" head -c 20 | tr -cd 0-9)" && return
  # A host may have hundreds of processes, so those with the usual name come first.
  # shellcheck disable=SC2086
  { find_processes nats-server nats-broker && find_socket_owner "$inode" $processes; } ||
    { find_processes '' && find_socket_owner "$inode" $processes; }
}

find_existing() { # PATH: sets `at` to it, or to its nearest parent that exists and is visible
  at=$1
  until [ -e "$at" ] || [ -L "$at" ]; do
    case $at in ?*/*) at=${at%/*} ;; /*) at=/ ;; *) at=. ;; esac
  done
}

find_nearest() { # PATH: sets `nearest` to the same, even if only root can see it
  locate "$1"
  nearest=$1
  [ ! -e "$seen" ] || return 0
  find_existing "$1"
  if [ -x "$at" ]; then nearest=$at; else until exists "$nearest"; do nearest=$(dirname -- "$nearest"); done; fi
}

report_free_space() { inspect "$1" stat -fc '%a %S' && echo "free $((${reply% *} * ${reply#* } / 1024))"; } # PATH, in KiB

selected_releases() { for link in current previous; do at=$(with_file "$1/$link" readlink) && echo "${at##*/}"; done; } # DIR

select_release() { # DIR VERSION
  is_staged "$1/releases/$2" || fail "$1: release $2 is not staged"
  inspect "$1/current" readlink
  now=$reply
  [ "$now" != "releases/$2" ] || return 0
  { [ -z "$now" ] || root link "$1/previous" "$now"; } && root link "$1/current" "releases/$2" || exit 1
}

remove_path() { # PATH: a directory is emptied by its owner
  exists "$1" || [ -L "$1" ] || return 0
  ! is_root || find_writers "${1%/*}/" || ! find_writers "$1" || {
    owner=$(only_writer "$1" "$writers") && as_user "$owner" find "$1/" -mindepth 1 -delete; }
  root remove "$1"
}

# DIR: removes what an interrupted op_write has left there, which may be a secret
remove_drafts() {
  for draft in $(with_file "$1" ls -Aq 2>/dev/null | grep -x '[^ ]*[.][0-9][0-9]*[.]part'); do root remove "$1/$draft"; done
}

remove_if_empty() { inspect "$2" ls -Aq && [ -z "$reply" ] && operate_as "$1" remove "$2" || :; } 2>/dev/null # IDENTITY DIRECTORY

# IDENTITY FILE BYTES PART -> that part of the file, as that user. Without an identity, nobody else may be able to change the file or its
# path. Exit status 2 means that it is missing, 5 that it is not a regular file, and 6 that it is not readable.
read_as() {
  if [ -z "$1" ] && is_root; then
    (route='' && exists "$2") || return 2
    (route='' && inspect "$2" test -f) || return 5
    root inspect "$2" part "$3" "$4"
    return
  fi
  as_user "$1" sh -c 'at=$1
    [ -f "$1" ] && [ -r "$1" ] && exec dd if="$1" bs="$2" skip="$3" count=1
    until [ -e "$at" ]; do at=$(dirname -- "$at"); done
    if [ "$at" != "$1" ] && [ -x "$at" ]; then exit 2; elif [ -r "$1" ]; then exit 5; else exit 6; fi' sh "$2" "$3" "$4"
}

# ---- The verbs. The shell has no local variables, so the names of their arguments have a prefix.

# DIR PORT HOST PIDFILE UNIT MONITOR_PORT
verb_facts() {
  arg_dir=$1 arg_unit=$5
  at=$(exec uname -sm)
  printf '%s\n' "os ${at% *}" "arch ${at#* }" "login $own_user"
  [ "$2" = 0 ] || check_visibility
  [ -z "$arg_unit" ] || [ -n "$scope" ] || is_root || needs_root "only root can restart a systemd unit and replace its binary"
  find_nearest "$arg_dir"
  if is_root; then [ -k "$nearest" ] || root inspect "$nearest" test -w; else [ -w "$nearest" ]; fi || echo "locked yes"
  report_free_space "$nearest"
  listening 'listener '
  observe "$@" && echo "restarting yes"
  if [ -z "$arg_unit" ]; then
    inspect "$arg_dir/current" readlink && echo "active ${reply##*/}"
  elif exists "$arg_dir/current" && ! exists "$arg_dir/activating"; then
    find_named_program "$arg_dir" "$arg_unit" && find_staged_version "$arg_dir" "$named" && echo "active $staged_version"
  fi
  find_staged_files "$arg_dir"
  while [ -n "$staged" ]; do
    at=${staged%%"$newline"*} staged=${staged#*"$newline"}
    case $at in */nats-server) at=${at%/*}; echo "release ${at##*/}" ;; ?*) echo "partial yes" ;; esac
  done
  find_identity "$arg_dir" "$pid" "$arg_unit"
  echo "identity $identity"
  [ -n "$pid$arg_unit" ] || ! read_context "$arg_dir" || ! find_line 'reduced ' "$reply" || echo "reduced yes" # see stored_context.h
  start=
  [ -n "$pid" ] && start_ticks "$pid" >/dev/null && start=$ticks
  [ -n "$start" ] || return 0
  # A process that is exiting has lost its program.
  find_program_of "$pid" && running=$reply || { [ -n "$(words_of "$pid" '')" ] || return 0; not_inspectable "$pid"; }
  echo "pid $pid"
  echo "start $start"
  if [ -z "$arg_unit" ]; then
    read_server "$arg_dir" && echo "record $record"
  elif find_staged_version "$arg_dir" "/proc/$pid/exe"; then
    echo "record $pid $start $staged_version"
    case $running in *' (deleted)') running=$arg_dir/releases/$staged_version/nats-server ;; esac
  fi
  field program "${running% (deleted)}"
  words_of "$pid" 'argument '
  sockets "$pid" socket
  :
}

# UNIT [drop-ins]: its properties, the groups and variables of its next start, and its running server. With "drop-ins", also those
# that replace its command.
verb_unit() {
  arg_unit=$1 arg_lists_drop_ins=${2-}
  (unset -f systemctl && command -v systemctl >/dev/null) || fail "systemd not found"
  limits=
  for limit in CPU FSIZE DATA STACK CORE RSS NOFILE AS NPROC MEMLOCK LOCKS SIGPENDING MSGQUEUE; do
    limits=$limits,Limit$limit,Limit${limit}Soft
  done
  systemctl show -p "LoadState,ActiveState,SubState,UnitFileState,DropInPaths,ExecStart,ExecStop,KillSignal,\
TimeoutStopUSec,NeedDaemonReload,User,Type,WorkingDirectory,DynamicUser,UMask,Nice,Environment$limits" -- "$arg_unit" |
    sed 's/^/property /'
  property User "$arg_unit" && user=$value && property Group "$arg_unit" && group=$value && property SupplementaryGroups "$arg_unit"
  echo "property UserId=$(id -u -- "$user" 2>/dev/null)"
  echo "property GroupId=$(if [ -n "$group" ]; then group_ids "$group"; else id -g -- "$user" 2>/dev/null; fi)"
  # shellcheck disable=SC2046,SC2086,SC2116
  echo "property GroupIds=$(echo $(id -G -- "$user" 2>/dev/null) $(group_ids $value))"
  systemctl show-environment | sed 's/=.*//; s/^/inherited /'
  property EnvironmentFiles "$arg_unit"
  [ -z "$value" ] || echo "$value" | while read -r line; do
    IFS= && set +f
    for at in ${line% (*}; do # The unit may contain wildcards.
      if text=$(unset IFS && set -f && with_file "$at" cat 2>/dev/null); then
        printf '%s\n' "$text" | sed 's/^/environment /'
      elif [ -e "$at" ] || [ "${line##*=}" = 'no)' ] || { [ -d "${at%/*}" ] && [ ! -x "${at%/*}" ]; }; then
        field unreadable "$at"
      fi
    done
  done
  find_main_pid "$arg_unit" && echo "pid $found" && echo "start $(start_ticks "$found")"
  [ -z "$scope" ] || [ -e "/var/lib/systemd/linger/$(id -un "$own_user")" ] || echo "ends_with_session yes"
  ! is_root || echo "root yes"
  [ -z "$arg_lists_drop_ins" ] || for at in $(systemctl show -p DropInPaths -- "$arg_unit" | sed 's/^DropInPaths=//'); do
    with_file "$at" grep '^[[:blank:]]*ExecStart[[:blank:]]*=' >/dev/null 2>&1 && field overriding "$at"
  done
  :
}

# DIR UNIT VERSION
verb_program() {
  describe_program "$@"
}

# DIR PORT HOST PIDFILE UNIT: another server that uses DIR, and the mount point of its file system if that runs no programs
verb_directory() {
  arg_dir=$1
  if read_context "$arg_dir"; then
    other=''
    find_line 'unit ' "$reply" && find_main_pid "$value" && other=$found
    read_server "$arg_dir" && alive "$recorded" "$recorded_start" && other=$recorded
    [ -z "$other" ] || { find_server "$@" && [ "$other" = "$found" ]; } || echo "other $other"
  fi
  find_existing "$arg_dir"
  at=$(findmnt -no OPTIONS,TARGET -T "$at" 2>/dev/null | tail -n 1)
  case ,${at%% *}, in *,noexec,*) field mount "/${at#* /}" ;; esac
}

# PORT HOST REQUEST -> the ID in what the listener of this host responds
verb_server_id() {
  arg_port=$1 arg_host=$2 arg_request=$3
  find_listener "$arg_port" "$arg_host"
  at=$(listening | awk -v inode="$inode" '$2 == inode { sub(/:.*/, "", $1); print $1 }')
  # shellcheck disable=SC2046,SC2183
  case $at in
    '') exit 0 ;;
    00000000 | 00000000000000000000000000000000) at=127.0.0.1 ;;
    ????????) at=$(printf %d.%d.%d.%d $(echo "$at" | sed 's/\(..\)\(..\)\(..\)\(..\)/0x\4 0x\3 0x\2 0x\1/')) ;;
    *) exit 0 ;;
  esac
  # shellcheck disable=SC2016
  if command -v bash >/dev/null; then
    timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf %s "$2" >&3 && grep -am 1 server_id <&3' "$at" "$arg_port" "$arg_request"
  else
    printf %s "$arg_request" | timeout 2 nc "$at" "$arg_port"
  fi 2>/dev/null | sed -n 's/.*"server_id": *"\([A-Za-z0-9]*\)".*/id \1/p'
}

# DIR PORT HOST PIDFILE UNIT VERSION: the package from which the node gets that release, if any
verb_offer() {
  arg_dir=$1 arg_unit=$5 arg_version=$6
  at=$arg_dir/releases/$arg_version
  if exists "$at/package.deb" && is_staged "$at"; then
    echo "package $(package_field "$at" Package)=$(package_field "$at" Version)"
  elif [ -n "$arg_unit" ]; then
    is_root && find_program "$arg_dir" "$arg_unit" && [ -n "$package" ] && at=$(apt_offer "$package" "$arg_version") && echo "package $at"
  elif ! is_staged "$at" && ! find_server "$@"; then
    at=$(apt_offer nats-server "$arg_version") && echo "package $at"
  fi
  :
}

# DIR UNIT VERSION PACKAGE=VERSION RUNNING IF_LOCKED: also keeps the package of the running release
verb_stage_package() {
  arg_dir=$1 arg_unit=$2 arg_version=$3 arg_package=$4 arg_running=$5 arg_if_locked=$6
  package=${arg_package%%=*} identity=65534:65534::0
  if [ -z "$arg_unit" ]; then
    listed=$(dpkg-query -L "$package" | grep -m 1 '^/.*bin/nats-server$') && original=$(dpkg-divert --truename "$listed") || exit 1
  else
    find_program "$arg_dir" "$arg_unit" && [ -n "$package" ] || fail "the binary of $arg_unit no longer belongs to a package"
    [ -n "$arg_running" ] && [ "$arg_if_locked" = wait ] && dpkg_is_locked && { echo "locked yes"; exit 0; }
    [ -z "$arg_running" ] || [ "$arg_running" = "$arg_version" ] || keep_package "$arg_dir/releases/$arg_running"
  fi
  at=$arg_dir/releases/$arg_version
  [ "$arg_running" = "$arg_version" ] || { exists "$at/package.deb" && is_staged "$at"; } || stage_package "$at" "$arg_unit" "$arg_package"
  echo "version $(version_line "$arg_dir/releases/$arg_version/nats-server")"
}

# FILE -> its current size, to resume an upload, and a stamp that changes with the file
verb_size() {
  arg_file=$1
  if inspect "$arg_file" stat -c '%s %d:%i:%z' 2>/dev/null; then echo "bytes ${reply%% *}"; field stamp "$reply"; else echo "bytes 0"; fi
}

# FILE
verb_digest() {
  arg_file=$1
  exists "$arg_file" && echo "sha256 $(digest_of "$arg_file")"
  exists "${arg_file%/*}/sha256" && field recorded "$(with_file "${arg_file%/*}/sha256" head -c 71)"
  exists "${arg_file%/*}/package.deb" && echo "packaged yes"
  :
}

# FILE AT SIZE: appends stdin if the size of FILE is AT. Fails if it is shorter than SIZE then, as after a lost connection.
verb_append() {
  arg_file=$1 arg_at=$2 arg_size=$3
  root directory "${arg_file%/*}" 755 '' || exit
  [ "$(size_of "$arg_file" || echo 0)" -eq "$arg_at" ] || fail "$arg_file: modified concurrently"
  streaming root append "$arg_file" || exit
  [ "$(size_of "$arg_file")" -ge "$arg_size" ] || fail "$arg_file: the upload is incomplete"
}

# PART FILE SHA256: verifies a complete upload, moves it to FILE, and records its checksum; idempotent
verb_commit() {
  arg_part=$1 arg_file=$2 arg_sha256=$3
  if ! exists "$arg_part"; then
    exists "$arg_file" && [ "$(digest_of "$arg_file")" = "$arg_sha256" ] || fail "$arg_part: file not found"
    record_checksum "${arg_file%/*}" "$arg_sha256"
    exit
  fi
  if [ "$(digest_of "$arg_part")" != "$arg_sha256" ]; then
    root remove "$arg_part"
    echo "differs yes"
    exit 0
  fi
  root remove "${arg_file%/*}/sha256" "${arg_file%/*}/package" "${arg_file%/*}/package.deb" && root move "$arg_part" "$arg_file" 755 &&
    record_checksum "${arg_file%/*}" "$arg_sha256"
}

# DIR COUNT KEPT...: deletes old releases except the newest COUNT, the named, the active and the previous ones
verb_sweep() {
  arg_dir=$1 arg_count=$2
  count=$arg_count
  shift 2
  selected=$(selected_releases "$arg_dir")
  with_file "$arg_dir/releases" ls -1t 2>/dev/null | while read -r old; do
    for at in $selected "$@"; do
      [ "$at" = "$old" ] && continue 2
    done
    count=$((count - 1))
    [ "$count" -ge 0 ] || root remove "$arg_dir/releases/${old:?}" </dev/null
  done
}

# PID START FILE DIR UNIT: copies the binary of a running process to FILE; idempotent
verb_keep() {
  arg_pid=$1 arg_start=$2 arg_file=$3 arg_dir=$4 arg_unit=$5
  alive "$arg_pid" "$arg_start" || fail "process $arg_pid is no longer running"
  same "/proc/$arg_pid/exe" "$arg_file" && { ! is_root || ! is_shared "$arg_file"; } && { record_checksum "${arg_file%/*}"; exit; }
  [ -z "$arg_unit" ] || ! find_program "$arg_dir" "$arg_unit" || may_roll_back "$arg_pid" ||
    refuse "the server runs $(find_program_of "$arg_pid"; echo "$reply"), which a rollback cannot install as $file; restart the unit"
  root remove "${arg_file%/*}/sha256" "${arg_file%/*}/package" "${arg_file%/*}/package.deb" 2>/dev/null
  root keep "$arg_pid" "$arg_file" && record_checksum "${arg_file%/*}"
}

# PID START: the context of the process, in the format of server_context.h
verb_context() {
  arg_pid=$1 arg_start=$2
  alive "$arg_pid" "$arg_start" && attributes "$arg_pid" || gone "$arg_pid"
  is_genuine "$arg_pid" || { [ -n "$(words_of "$arg_pid" '')" ] || gone "$arg_pid"; fail "process $arg_pid runs a setuid binary"; }
  if find_unit_of "$arg_pid"; then echo "unit $unit"; else outputs "$arg_pid"; fi
  words_of "$arg_pid" 'argument '
  peek "$arg_pid" cwd readlink || not_inspectable "$arg_pid"
  field directory "$reply"
  echo environment
  streaming root proc "$arg_pid" environ cat || exit 1
  alive "$arg_pid" "$arg_start" || gone "$arg_pid"
}

# after facts: "PID START", the same for that server, and the line "whole" unless that has failed
verb_found_context() {
  echo "$pid $start"
  if [ -n "$start" ] && (perform context "$pid" "$start") 2>/dev/null; then printf '\nwhole'; else printf '\nbroken'; fi
}

# IDENTITY FILE: runs the script on stdin, and responds with its output and exit status. The user gets a copy of FILE as descriptor 4.
verb_run() {
  arg_identity=$1 arg_file=$2
  if [ -z "$arg_file" ]; then
    streaming as_user "$arg_identity" sh -s
  else
    text=$(cat)
    set -- sh -c 'text=$(dd bs="$0" count=1 iflag=fullblock 2>/dev/null)
      copy=$(mktemp) && cat >"$copy" && chmod 700 "$copy" && exec 4<"$copy" </dev/null && rm "$copy" || { rm -f "$copy"; exit 126; }
      eval "$text"' ${#text}
    if is_root; then
      choose_user "$arg_identity" && with_input "$text" streaming root run_with "$arg_file" "$words" "$@"
    else
      { printf %s "$text"; cat "$arg_file"; } | env -i "$@"
    fi
  fi 2>&1
  printf '\nstatus %s\n' $?
}

# IDENTITY COMMAND...: exits with the status of the command
verb_execute() {
  arg_identity=$1
  shift
  streaming as_user "$arg_identity" env PATH="$PATH" LC_ALL=C "$@"
}

# -> the variables of natsctl's user, in the format of /proc/PID/environ
verb_environment() {
  { login_environment; echo 'exec env -0'; } | env -i sh
}

# FILE -> its timestamps, and those of each symlink in its path. Includes the ctime, because mv, cp -p and rsync -t preserve the mtime. A
# parent directory counts if its ctime differs from its mtime, as when it was moved into place.
verb_changed() {
  arg_file=$1
  export TZ=UTC0
  if ! with_file "$arg_file" stat -Lc "time %y${newline}time %z" 2>/dev/null; then
    { is_root || is_visible "$arg_file"; } && ! exists "$arg_file" && { echo "$arg_file: no such file" >&2; exit 2; }
    fail "$arg_file: Permission denied"
  fi
  while [ -n "$arg_file" ]; do
    inspect "$arg_file" test -L && inspect "$arg_file" stat -c %z && field time "$reply"
    inspect "$arg_file" stat -Lc '%y|%z' && [ "${reply%|*}" != "${reply#*|}" ] && field time "${reply#*|}"
    case $arg_file in */*) arg_file=${arg_file%/*} ;; *) arg_file= ;; esac
  done
}

# FILE: see check_own_config
verb_own_config() {
  arg_file=$1
  check_own_config "$arg_file"
}

# ATTRIBUTES: like `run`, for a process with these attributes
verb_try() {
  arg_attributes=$1
  streaming launch root trial "$arg_attributes" 2>&1
  printf '\nstatus %s\n' $?
}

# DIR PID START RELEASE
verb_record() {
  arg_dir=$1 arg_pid=$2 arg_start=$3 arg_release=$4
  alive "$arg_pid" "$arg_start" || fail "process $arg_pid is no longer running"
  with_input "$arg_pid $arg_start $arg_release$newline" root write "$arg_dir/server" 644 ''
}

# DIR UNIT VERSION: notes the release that the node runs, and changes nothing outside DIR
verb_select() {
  arg_dir=$1 arg_unit=$2 arg_version=$3
  [ -z "$arg_unit" ] || remember_program "$arg_dir" "$arg_unit"
  remove_drafts "$arg_dir"
  select_release "$arg_dir" "$arg_version"
}

# DIR UNIT VERSION PATIENCE
verb_activate() {
  arg_dir=$1 arg_unit=$2 arg_version=$3
  if [ -n "$arg_unit" ] && [ -z "$scope" ]; then # An interrupted dpkg would need a repair, so this keeps running if natsctl exits.
    [ "$0" = natsctl-job ] || { run_detached "$arg_dir/lock" activate "$@"; exit; }
    flock 9
  fi
  node_directory=$arg_dir
  [ -z "$arg_unit" ] || install_release "$@"
  select_release "$arg_dir" "$arg_version"
  # A runbook has saved these for a switch of releases that is now obsolete.
  ! exists "$arg_dir/environ" || root remove "$arg_dir/environ" "$arg_dir/arguments"
  [ -z "$arg_unit" ] || root remove "$arg_dir/activating"
}

# DIR VERSION COMMAND: activates the release with the operator's command
verb_install() {
  arg_dir=$1 arg_version=$2 arg_command=$3
  is_staged "$arg_dir/releases/$arg_version" || fail "$arg_dir: release $arg_version is not staged"
  quote "$arg_dir/releases/$arg_version/nats-server"
  aside run_operator_command "$login" "$(login_environment)${newline}export NATSCTL_BINARY=$quoted" "$arg_command" ||
    fail "the install command failed with exit status $?"
  select_release "$arg_dir" "$arg_version"
}

# UNIT: the unit file without drop-ins
verb_unit_file() {
  arg_unit=$1
  property FragmentPath "$arg_unit" && [ -n "$value" ] && send_file "$value" cat || fail "unit $arg_unit not found"
}

# UNIT: the file to edit manually, and natsctl's drop-in
verb_unit_files() {
  arg_unit=$1
  for at in SourcePath FragmentPath; do
    at=$(systemctl show -p "$at" -- "$arg_unit") && at=${at#*=} && [ -n "$at" ] && { echo "file $at"; break; }
  done
  at=$units/$arg_unit.d/50-natsctl.conf
  exists "$at" && echo "drop-in $at"
  :
}

# UNIT: stdin is the drop-in, or empty to remove it
verb_drop_in() {
  arg_unit=$1
  at=$units/$arg_unit.d/50-natsctl.conf text=$(cat)
  if [ -n "$text" ]; then with_input "$text$newline" operate_as "$manager" write "$at" 644 ''; else operate_as "$manager" remove "$at"; fi || exit
  systemctl daemon-reload
}

# SECONDS PROGRAM OPTION COMMAND WORD...: see op_engine
verb_engine() {
  streaming root engine "$@"
}

# PROGRAM -> what natsctl needs to know about the CLI of a container engine: the engine that it would use, which may be rootless
verb_engine_host() {
  arg_program=$1
  if [ "$arg_program" = docker ]; then
    at=${DOCKER_HOST:-$(root engine '' docker --log-level=error context inspect --format '{{.Endpoints.docker.Host}}' 2>/dev/null)}
  else
    at=${XDG_RUNTIME_DIR-}/podman/podman.sock
    at=${CONTAINER_HOST:-$(! with_file "$at" test -S 2>/dev/null || echo "unix://$at")}
  fi
  field address "$at"
  for at in "$arg_program" setsid timeout; do command -v "$at" >/dev/null || echo "missing $at"; done
  if is_root || [ -w /var/lib/natsctl ] || [ -w /var/lib ]; then at=/var/lib/natsctl; else at=${XDG_STATE_HOME:-$HOME/.local/state}/natsctl/nodes; fi
  field directory "$at"
}

# ID PID -> the TCP sockets in the network of a container, and "open INODE" for those of its processes, if they can be inspected
verb_container_ports() {
  arg_id=$1 arg_pid=$2
  grep -qF -e "$arg_id" "/proc/$arg_pid/cgroup" || exit 1
  cat "/proc/$arg_pid/net/tcp" "/proc/$arg_pid/net/tcp6" 2>/dev/null
  # shellcheck disable=SC2046
  sockets_in open $(set +f && grep -lsF -e "$arg_id" /proc/[0-9]*/cgroup | cut -d/ -f3)
}

# FILE -> the content of a Compose file
verb_project_file() {
  arg_file=$1
  send_file "$arg_file" cat
}

# see replace_project_file
verb_replace_project_file() {
  replace_project_file "$@"
}

# DIRECTORY ENGINE OPTION...: stdin is the overrides
verb_compose() {
  compose "$(cat)" "$@"
}

# DIRECTORY ENGINE OPTION... -> the user who runs Compose, for the commands of a runbook
verb_compose_owner() {
  writer=$(compose_owner "$@") || fail "the project's files belong to several users"
  [ -z "$writer" ] || describe_writer
}

# WORD...: starts the script on stdin with these words, and responds with its output; see container/restart.sh
verb_restart_container() {
  text=$(cat)
  case $text in *'# end') ;; *) fail "the restart script was truncated in transit" ;; esac
  quote "$text"
  start_detached '' '' "restart_script=$quoted" container-job "$@"
}

verb_container_job() {
  cd / && eval "$restart_script"
}

# KIND REVISION WORD...: see record_owner.sh and record.sh
verb_run_record() { access_document natsctl "$@"; }
verb_history() { access_document natsctl.history "$@"; }

# run-parts omits the hooks that are not executable, and leftovers such as *.dpkg-old.
has_reboot_hook() {
  for at in /etc/kernel/postinst.d /usr/share/kernel/postinst.d; do
    for hook in $(run-parts --test "$at" 2>/dev/null); do ! grep -qs reboot-required "$hook" || return 0; done
  done
  false
}

# -> "yes", "no", or why the host cannot say. A missing flag means "no" only if something would create it: zypper, or a kernel hook of
# unattended-upgrades, update-notifier-common or reboot-notifier.
reboot_request() {
  if [ -e /run/reboot-required ] || [ -e /run/reboot-needed ] || [ -e /run/ostree/staged-deployment ]; then
    echo yes
  elif command -v needs-restarting >/dev/null; then
    root package needs-reboot >/dev/null 2>&1
    case $? in 0) echo no ;; 1) echo yes ;; *) echo failed ;; esac
  elif command -v zypper >/dev/null; then
    echo no
  elif command -v dnf >/dev/null || command -v yum >/dev/null; then
    echo no-tool
  elif has_reboot_hook; then
    echo no
  elif command -v dpkg >/dev/null; then
    echo no-hook
  fi
}

# UNIT STORE: what machine.h needs to know
verb_boot() {
  arg_unit=$1 arg_store=$2
  echo "id $(cat /proc/sys/kernel/random/boot_id)"
  echo "requested $(reboot_request)"
  [ -z "$arg_unit" ] || systemctl show -p UnitFileState,WantedBy,RequiredBy -- "$arg_unit" | sed 's/=/ /'
  [ -z "$arg_store" ] || { field store "$(with_file "$arg_store" readlink -m)"; echo "file_system $(with_file "$arg_store" stat -fc %T 2>/dev/null)"; }
}

# DIR UNIT -> the version of the program that the unit runs next
verb_installed() {
  arg_dir=$1 arg_unit=$2
  find_program "$arg_dir" "$arg_unit" && echo "version $(installed_release "$arg_dir")"
  :
}

# COMMAND: keeps running if natsctl exits, since an interrupted dpkg would need a repair. The next such command waits for it.
verb_maintain() {
  arg_command=$1
  [ "$0" = natsctl-job ] || { run_detached '' maintain "$@"; exit; }
  if [ -z "$scope" ] && is_root; then # root's own environment, which sudo may have reset
    set -- 0:0::0 "$(unset LC_ALL && natsctl_exports=$(export -p) && describe_login)"
  else
    set -- "$login" "$(login_environment; echo 'umask "$natsctl_umask"')"
  fi
  quote "$arg_command"
  # The output goes to a file, since a daemon that the command starts would keep a pipe open.
  run_operator_command "$@" 'at=$(mktemp) && exec 4>"$at" 5<"$at" && rm "$at" || exit 1
    (cd && DEBIAN_FRONTEND=${DEBIAN_FRONTEND-noninteractive} exec flock -o . sh -c '"$quoted"') >&4 2>&1 5<&-
    echo "status $?"
    tail -n 15 <&5 | tail -c 100000 | sed "s/^/output /"'
}

# UNIT: keeps it from starting. The drop-in asserts that it does not exist.
verb_retire() {
  arg_unit=$1
  at=$units/$arg_unit.d/90-natsctl-retired.conf
  exists "$at" || with_input "$(printf '%s\n' "# natsctl replace has retired this server. Its unit was $(systemctl is-enabled -- "$arg_unit")." \
    '[Unit]' "AssertPathExists=!$at" '[Service]' Restart=no)$newline" operate_as "$manager" write "$at" 644 '' || exit 1
  systemctl disable -- "$arg_unit" 2>/dev/null
  systemctl daemon-reload
}

# UNIT: undoes that
verb_reinstate() {
  arg_unit=$1
  at=$units/$arg_unit.d/90-natsctl-retired.conf
  ! with_file "$at" cat 2>/dev/null | grep -q 'was enabled\.' || systemctl enable -- "$arg_unit" 2>/dev/null || exit 1
  operate_as "$manager" remove "$at" && { remove_if_empty "$manager" "${at%/*}"; systemctl daemon-reload; }
}

# see begin_job
verb_restart() {
  begin_job "$@"
}

# DIR PORT HOST PIDFILE UNIT ...: see begin_job; responds like `started`
verb_start() {
  arg_unit=$5
  if [ -n "$arg_unit" ]; then start_unit "$arg_unit"; else begin_job "$@"; fi && report_start "$@"
}

# see report_start
verb_started() {
  report_start "$@"
}

# see run_job
verb_job() {
  run_job "$@"
}

# DIR PORT HOST PIDFILE UNIT MONITOR_PORT PID START NAME COMMAND: the operator's command, if any, replaces the signal
verb_signal() {
  arg_pid=$7 arg_start=$8 arg_name=$9 arg_command=${10}
  alive "$arg_pid" "$arg_start" || { echo "gone yes"; exit 0; }
  if [ -n "${arg_command}" ] && ! is_restarting "$@"; then # During a restart, it might stop the next server.
    aside run_operator_command "$login" "$(login_environment)" "$arg_command" || fail "the stop command failed with exit status $?"
  else
    root signal "$arg_name" "$arg_pid" || { ! alive "$arg_pid" "$arg_start" && echo "gone yes"; }
  fi
}

# PID START [BOOT_ID]
verb_runs() {
  arg_pid=$1 arg_start=$2 arg_boot=${3-}
  { [ -z "$arg_boot" ] || grep -qxF -e "$arg_boot" /proc/sys/kernel/random/boot_id; } && alive "$arg_pid" "$arg_start" && echo "runs yes"
  :
}

# DIR LINES: the end of the file to which the last server wrote its stderr
verb_log() {
  arg_dir=$1 arg_lines=$2
  line=''
  read_context "$arg_dir" && find_line 'output 2 ' "$reply" && case $value in [0-9]*\ /*) line=${value#* } ;; esac
  find_identity "$arg_dir" '' ''
  # The user could not open that file if server.log is newer.
  { [ -n "$line" ] && streaming as_user "$identity" sh -c '[ -f "$1" ] && ! [ "$2" -nt "$1" ] && tail -c 1000000 -- "$1" | tail -n "$0"' \
    "$arg_lines" "$line" "$arg_dir/server.log" || send_file "$arg_dir/server.log" last "$arg_lines"; } 2>/dev/null </dev/null || :
}

# UNIT LINES: the server's output, or that of systemd and ExecStop if there is none
verb_log_unit() {
  arg_unit=$1 arg_lines=$2
  # shellcheck disable=SC2086
  if [ -n "$(operate_as "$manager" journal "$arg_unit" $scope -t nats-server -t nats-broker -n 1 -o short -q 2>/dev/null | head -c 1)" ]; then
    journal "$arg_unit" -t nats-server -t nats-broker -n "$arg_lines" -o cat -q
  else
    journal "$arg_unit" -n "$arg_lines" -o cat -q || :
  fi
}

# UNIT LINES FORMAT: the end of its journal, with the messages of systemd and a line between boots
verb_journal() {
  arg_unit=$1 arg_lines=$2 arg_format=$3
  journal "$arg_unit" -n "$arg_lines" -o "$arg_format" || :
}

# DIR: when the kernel, process 1 and this script have started, the time, and the recorded server
verb_uptime() {
  arg_dir=$1
  grep '^btime ' /proc/stat
  printf '%s\n' "init $(start_ticks 1)" "script $(start_ticks $$)" "now $(date +%s)"
  read_server "$arg_dir" && inspect "$arg_dir/server" stat -c %Y && printf '%s\n' "recorded $reply" "pid $recorded" "start $recorded_start"
  :
}

# DIR PORT HOST PIDFILE UNIT IDENTITY FILE BYTES PART: a line with the identity that reads, and that part of the file
verb_read() {
  arg_dir=$1 arg_unit=$5 arg_identity=$6 arg_file=$7 arg_bytes=$8 arg_part=$9
  identity=$arg_identity file=$arg_file is_own=
  case $file in */../*) ;; "${arg_dir:-//}"/*) ! is_root || find_writers "$file" || is_own=yes ;; esac
  if [ -n "$is_own" ] || ! is_root; then
    identity=
  elif [ -z "$identity" ]; then
    find_server "$@"
    find_identity "$arg_dir" "$found" "$arg_unit"
    if [ -z "$identity" ] && is_shared "$file"; then
      case $other_writer in user*) identity=$(identity_of_user "${other_writer#* }") ;; *) identity=65534:65534::0 ;; esac
    fi
  fi
  echo "identity $identity"
  streaming read_as "$identity" "$file" "$arg_bytes" "$arg_part"
  case $? in
    0) ;;
    2) echo "$file: file not found" >&2; exit 2 ;;
    5) fail "$file: not a regular file" ;;
    6) [ -n "$identity" ] || fail "$file: Permission denied"; fail "$file: user ${identity%%:*} does not have read permission" ;;
    *) exit 1 ;;
  esac
}

# FILE MODE OWNER: OWNER is a user ID, or empty for natsctl's user
verb_write() {
  arg_file=$1 arg_mode=$2 arg_owner=$3
  streaming root write "$arg_file" "$arg_mode" "${arg_owner:-$own_user}"
}

# see change_files
verb_change_files() {
  change_files "$@"
}

# see follow
verb_follow() {
  follow "$@"
}

# see watch_routes
verb_watch_routes() {
  watch_routes "$@"
}

# DIR DATA USER GROUP: for a server of that user, which is natsctl's own if it is empty
verb_prepare() {
  arg_dir=$1 arg_data=$2 arg_user=$3 arg_group=$4
  # With root, DIR belongs to root, and each secret in it to its reader.
  if is_root; then root directory "$arg_data" 700 "${arg_user:-$own_user}:${arg_group:-$own_group}"; else chmod 700 "$arg_dir"; fi
}

# DIR: waits until the watchdog of a server that has exited has removed its files
verb_settle() {
  arg_dir=$1
  wait_for_job "$arg_dir" || :
}

# FILE
verb_remove() {
  arg_file=$1
  remove_path "$arg_file"
}

# DIR
verb_forget() {
  arg_dir=$1
  wait_for_job "$arg_dir"
  exists "$arg_dir" || return 0
  remove_drafts "$arg_dir"
  set --
  for name in job.failed current previous releases server context server.log program activating held attributes job.log lock silent temporary; do
    set -- "$@" "$arg_dir/$name"
  done
  root remove "$@" && remove_if_empty 0 "$arg_dir"
}

# PID
verb_supervisor() {
  arg_pid=$1
  find_supervisor "$arg_pid"
  find_pid_files "$arg_pid"
}

# PID PROGRAM: also says whether natsctl may run that binary with its own privileges
verb_unit_of() {
  arg_pid=$1 arg_program=$2
  read_identity "$arg_pid" && ! is_shared "$arg_program" && { [ "$user" = "$own_user" ] || is_server_binary "$arg_program"; } && echo "trusted yes"
  sed 's/^/cgroup /' "/proc/$arg_pid/cgroup" 2>/dev/null
  describe_runner "$arg_pid"
}

# all NATS servers on this host
verb_servers() {
  check_visibility
  echo "home ${HOME-}"
  is_root || { find_existing /var/lib/natsctl && [ -w "$at" ]; } || echo "unprivileged yes"
  listening 'listener '
  find_servers
  for pid in $processes; do
    [ -n "$(start_ticks "$pid")" ] || continue
    echo "server $pid"
    words_of "$pid" "argument.$pid "
    describe_runner "$pid"
    find_program_of "$pid" || [ "${runner:+other}$is_service" = other ] || [ -z "$(start_ticks "$pid")" ] || not_inspectable "$pid"
    field "program.$pid" "${reply% (deleted)}"
    peek "$pid" cwd readlink
    field "directory.$pid" "$reply"
    sockets "$pid" "socket.$pid"
  done
  :
}

perform() { # VERB WORD...
  handler=verb_$1
  while case $handler in *-*) ;; *) false ;; esac; do handler=${handler%%-*}_${handler#*-}; done
  command -v "$handler" >/dev/null || fail "unknown verb '$1'"
  shift
  known_unit=''
  check_directory
  "$handler" "$@"
}

[ "$verb" = all ] || { perform "$verb" "$@"; exit; }
check_directory
while [ $# -gt 0 ]; do
  length=$1 call=perform word=0
  shift
  while [ $((word += 1)) -le "$length" ]; do call="$call \"\${$word}\""; done
  case $1 in
    facts) eval "$call" </dev/null ;; # found-context needs its variables
    write | append) (eval "$call") ;;
    *) (eval "$call") </dev/null ;;
  esac || exit
  shift "$length"
  [ $# = 0 ] || printf '\nnatsctl-next\n'
done
