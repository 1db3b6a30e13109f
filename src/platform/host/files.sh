# Functions that change the config of a server (platform/config_files.h). They precede host_script.sh, whose helpers they use.

# CHANGE: creates its backup directory, and deletes all others but the last. A change named undo-* needs them.
begin_backup() {
  last=$(with_file "$store/last" cat 2>/dev/null)
  [ "$last" != "$1" ] || return 0
  for old in $(with_file "$store" ls -p | grep '/$'); do
    case $1:$old in undo-* | *:"$last/") ;; *) root remove "$store/${old%/}" ;; esac
  done
  root remove "$store/${1:?}" && root write "$store/$1/.kept" 600 '' && with_input "$1$newline" root write "$store/last" 600 ''
}

# UNIT -> the config that it passes to the server. For a wrapper such as sh, -c is followed by a command instead.
unit_config() (
  property ExecStart "$1"
  config=$(echo "$value" | sed -nE '1s/.* --?(c|config)[ =]([^ $]+) .*/\2/p')
  case $config in '') exit 1 ;; /*) ;; *) property WorkingDirectory "$1"; config=$value/$config ;; esac
  case $config in /*) ;; *) exit 1 ;; esac
  find_started_program "$1"
  { is_server_binary "$started" || ! with_file "$config" test -x; } && realpath -ms "$config" )

# CONFIG DEPTH WRITER -> the config and, if WRITER can rely on it, its includes. It is not read as the server's user, who could tamper
# with anything that is read on its behalf.
list_includes() (
  echo "$1"
  [ "$2" -gt 0 ] && is_reliable "$1" "$3" || exit 0
  with_file "$1" cat 2>/dev/null | sed -E 's,(^|[[:space:]])(#|//).*,,' |
    grep -oiE "(^|[{,;])[[:space:]]*include[[:space:]]+(\"[^\"]+|'[^']+|[^[:space:];}]+)" |
    sed -E "s/^[^iI]*.{7}[[:space:]]+[\"']?//" | while read -r name; do
    list_includes "$(realpath -ms "${1%/*}/$name")" $(($2 - 1)) "$3" </dev/null
  done )

# UNIT NAMES RESTORED WRITER -> the files that WRITER may replace. NAMES has a line for each destination that the operator has given,
# either absolute or relative to the unit's config. A rollback may write the named files of the change RESTORED.
named_files() {
  echo "$2" | grep '^/'
  [ -z "$3" ] || with_file "$store/$3/.kept" cat 2>/dev/null
  [ -n "$1" ] && config=$(unit_config "$1") || return 0
  list_includes "$config" 8 "$4"
  echo "$2" | grep '^[^/]' | while IFS= read -r name; do echo "${config%/*}/$name"; done
}

# ACTION, in for_each_file: see op_config
access_file() {
  draft=$store/new
  [ "${writer%%:*}" = 0 ] || draft=
  with_input "$text" as_writer config "$1" "$how" "$resolved" "${identity%:*:*}" "$draft" ${#text}
  set -- $?
  [ "$1" = 5 ] || return "$1"
  case $distrust in
    unnamed) refuse_unnamed ;;
    redirectable)
      describe_shared_parts "$file"
      remedy=${chmod_command:+run \`$chmod_command\` on the host}
      refuse "user ${writer%%:*} cannot write $file, and root does not, because others can redirect its path at $shared_parts;" \
        "${remedy:-check where the path leads, and make sure that only root can modify its directories}" ;;
    *) refuse "$file: Permission denied" ;;
  esac
}

refuse_unnamed() {
  refuse "the server's user cannot write $file, and root only writes where you, the systemd unit or the container engine say so;" \
    "if the path is correct, save the new file as DIR/rootfs$server_path and use --config DIR"
}

try_file() { access_file try; }
replace_file() { access_file replace; }
keep_file() {
  old=$(access_file read) || case $? in 2) return 0 ;; *) return 1 ;; esac
  [ "$old" != "$text" ] || return 0
  case $old in *[!A-Za-z0-9+/=]*) fail "$file: cannot read the file" ;; esac
  with_input "$old" root backup "$store/$change/$copy" || return
  [ -z "$is_named" ] || with_input "$file$newline" root append "$store/$change/.kept"
}

for_each_file() { # FUNCTION FILE...
  action=$1
  shift
  echo "$input" 2>/dev/null | for file; do
    read -r how mount copy server_path text
    server_path=$(echo "$server_path" | base64 -d) resolved=$file is_named='' named=''
    ! is_root || named=$(find_owner "$file"; named_files "$unit" "$names" "$restored" "$path_owner" </dev/null)
    case $newline$named$newline in *"$newline$file$newline"*) is_named=yes ;; esac
    choose_writer "$identity" "$file" "$named" </dev/null
    # The owner of the directory could not give a new file to the server's user.
    [ "$writer" = 0 ] || exists "$file" || [ "${identity%%:*}" = 0 ] || writer=$identity
    # Root in a container is not root on the host.
    [ "$mount" != read-only ] || ! is_root || [ -n "$is_named" ] || refuse_unnamed
    [ "$mount" != none ] || { inspect_as "$writer" "${file%/*}/" readlink -m || exit; resolved=${reply%/}/${file##*/}; }
    "$action" </dev/null || exit
  done || exit
}

# DIR PID UNIT KIND OPERATION CHANGE RESTORED NAMES FILE...: KIND is "process" or "container". See named_files for RESTORED and NAMES.
# stdin has a line "HOW MOUNT COPY PATH TEXT" for each file, and then the line "end". MOUNT is "none", "writable" or "read-only". PATH is
# where the server sees the file. It is in base64, and so is TEXT.
change_files() {
  dir=$1 store=$1/config unit=$3 kind=$4 operation=$5 change=$6 restored=$7 names=$8 input=$(cat)
  case $newline$input in *"${newline}end") ;; *) fail "the config files were truncated in transit" ;; esac
  trap '' HUP PIPE
  read_unit "$unit"
  find_identity "$1" "$2" "$3"
  if [ "$kind" = container ] && [ -z "$identity" ]; then
    if is_root; then identity=65534:65534::0; else identity=$login; fi
  fi
  [ -n "$identity" ] || refuse "the server is not running, and its user is unknown"
  shift 8
  for_each_file try_file "$@"
  [ "$operation" != try ] || return 0
  root directory "$store" 700 '' || exit 1
  [ "$operation" != keep ] || begin_backup "$change" || exit 1
  for_each_file "${operation}_file" "$@"
}

# FILE [BYTES]: replaces a Compose file with stdin, which is in base64. Without BYTES, only checks that this is possible.
replace_project_file() {
  choose_writer 65534:65534::0 "$1" "$1"
  inspect_as "$writer" "$1" readlink -e && file=$reply && inspect_as "$writer" "$file" test -w || fail "permission denied"
  describe_writer
  with_input "$(cat)" as_writer config "$([ -n "$2" ] && echo replace || echo try)" rename "$file" - '' "$2"
  case $? in 0) ;; 5) fail "permission denied" ;; *) exit 1 ;; esac
}

# DIRECTORY ENGINE OPTION... -> the identity of the user to whom root leaves the project's files, if there is one
compose_owner() (
  is_root || exit 0
  others=''
  for word; do case $word in /*) find_writers "$word"; others="$others $writers $editors" ;; esac; done
  case $others in *[!\ ]*) only_writer "$1" "$others" ;; esac )

# OVERRIDES DIRECTORY ENGINE OPTION...: runs Compose as the owner of the project's files. OVERRIDES is the file "-".
compose() (
  overrides=$1
  shift
  owner=$(compose_owner "$@" </dev/null)
  with_input "$overrides" operate_as "${owner:-0}" compose "$@" )

list_routes() { # PID PORTS -> the inodes of the connections to and from these ports in the network of the process
  cat "/proc/$1/net/tcp" "/proc/$1/net/tcp6" 2>/dev/null | awk -v ports="$2" '
    $4 == "01" && (index(ports, substr($2, length($2) - 4)) || index(ports, substr($3, length($3) - 4))) { print $10 }'
}

follow() { # DIR PID PORTS OPERATION...
  ! exists "$1/follows" || root remove "$1/follows"
  routes=$([ -z "$3" ] || list_routes "$2" "$3")
  [ -n "$routes" ] || return 0
  root write "$1/follows" 644 '' && start_detached '' '' '' watch-routes "$routes" "$@" >/dev/null
}

# ROUTES DIR PID PORTS OPERATION...: waits two seconds after a route has closed, since natsctl removes DIR/follows if it is still there.
watch_routes() {
  routes=$1 mark=$2/follows pid=$3 ports=$4
  shift 4
  exec >/dev/null 2>&1
  for _ in $(seq 120); do
    sleep 0.5
    exists "$mark" && [ -e "/proc/$pid" ] || break
    echo "$routes" | grep -qvxF -e "$(list_routes "$pid" "$ports")" || continue
    sleep 2
    ! exists "$mark" || root "$@"
    break
  done
  root remove "$mark"
}
