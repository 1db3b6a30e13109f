# Functions that change the config of a server (platform/config_files.h). They precede host_script.sh, whose helpers they use.

# OPERATION HOW FILE SERVER DRAFT BYTES: tries, reads or replaces one file, with the privileges from choose_writer. SERVER is USER:GROUP.
# The new content is stdin. It is prepared in DRAFT, which for root is in a directory that only root can enter. A file is written in
# place if HOW is "write", or if a rename is not permitted or would change its owner. Exit status 2 means that there is nothing to read,
# and 5 that permission is denied.
#
# A container or a third user may control the directories. So the script verifies what it has opened, and follows no symlinks.
file_script='set -u
  operation=$1 how=$2 file=$3 server=$4 name=./${3##*/} new=${5:-./${3##*/}.natsctl-new} bytes=$6 self=$(id -u)
  refuse() { echo "$*" >&2; exit 3; }
  cd -P "${file%/*}/" 2>/dev/null || refuse "${file%/*} does not exist or is not accessible"
  [ "${PWD%/}" = "${file%/*}" ] || refuse "the path to $file contains a symlink that other users control"
  [ ! -L "$name" ] || refuse "$file is a symlink to $(readlink -m "$name")"
  if [ -e "$name" ]; then
    [ -f "$name" ] || refuse "$file is not a regular file"
    [ -r "$name" ] || exit 5
    command exec 3<"$name" && old=/proc/self/fd/3 && [ "$(readlink $old)" = "$file" ] || refuse "$file was modified concurrently"
    if ! { [ -w . ] && { [ "$self" = 0 ] || { [ -O $old ] && id -G | grep -qw "$(stat -Lc %g $old)"; }; }; }; then
      [ -w . ] && [ ! -k . ] && [ ! -w $old ] && [ "$self" = "${server%:*}" ] || how=write
    fi
  else
    old= how=rename
  fi
  if [ "$how" = write ]; then [ -w $old ]; else [ -w . ]; fi || exit 5
  case $operation in
    try) exit ;;
    read) [ -n "$old" ] || exit 2; exec base64 -w 0 <&3 ;;
  esac
  umask 077
  trap "" HUP PIPE
  text=$(cat) && [ ${#text} = "$bytes" ] || exit 1
  content() { printf %s "$text" | base64 -d; }
  [ -z "$old" ] || [ "$(sha256sum <&3)" != "$(content | sha256sum)" ] || exit 0
  if [ "$how" = write ]; then
    content 1<>$old && truncate -s "$(content | wc -c)" $old && sync $old || exit 1
    exit
  fi
  trap "rm -f \"\$new\" \"\$name.natsctl\"" EXIT
  rm -f "$new"
  if [ -n "$old" ]; then cp -aL $old "$new"; else touch "$new" && { [ "$self" != 0 ] || chown "$server" "$new"; }; fi &&
    mode=$(stat -c %a "$new") && chmod u+w "$new" && content >"$new" && chmod "$mode" "$new" &&
    mv -fT "$new" "$name.natsctl" && sync "$name.natsctl" && mv -fT "$name.natsctl" "$name" || exit 1'

# STORE CHANGE: creates the backup directory of a change, and deletes all others but the last. A change named undo-* needs them.
begin_backup='umask 077
  cd "$1" || exit 1
  last=$(cat last 2>/dev/null)
  [ "$last" != "$2" ] || exit 0
  for old in */; do
    case $2:$old in undo-* | *:"$last/") ;; *) rm -rf "./$old" ;; esac
  done
  rm -rf "./${2:?}" && mkdir "$2" && : >"$2/.kept" && echo "$2" >last'

# UNIT -> the config that it passes to the server. For a wrapper such as sh, -c is followed by a command instead.
unit_config() (
  config=$(property ExecStart "$1" | sed -nE '1s/.* --?(c|config)[ =]([^ $]+) .*/\2/p')
  case $config in '') exit 1 ;; /*) ;; *) config=$(property WorkingDirectory "$1")/$config ;; esac
  case $config in /*) ;; *) exit 1 ;; esac
  { is_server_binary "$(started_program "$1")" || ! $root test -x "$config"; } && realpath -ms "$config" )

# CONFIG DEPTH -> the config and, unless the server's user can edit it, its includes. Root reads them itself, because that user could
# tamper with anything that is read on its behalf.
list_includes() (
  echo "$1"
  [ "$2" -gt 0 ] && ! controls "$identity" "$1" || exit 0
  as_reader "$1" sed -E 's,(^|[[:space:]])(#|//).*,,' "$1" 2>/dev/null |
    grep -oiE "(^|[{,;])[[:space:]]*include[[:space:]]+(\"[^\"]+|'[^']+|[^[:space:];}]+)" |
    sed -E "s/^[^iI]*.{7}[[:space:]]+[\"']?//" | while read -r name; do
    list_includes "$(realpath -ms "${1%/*}/$name")" $(($2 - 1)) </dev/null
  done )

# UNIT NAMES RESTORED -> the files that root may write. NAMES has a line for each destination that the operator has given, either absolute
# or relative to the unit's config. A rollback may write what root has written in the change RESTORED.
named_files() {
  echo "$2" | grep '^/'
  [ -z "$3" ] || $root cat "$store/$3/.kept" 2>/dev/null
  [ -n "$1" ] && config=$(unit_config "$1") || return 0
  list_includes "$config" 8
  echo "$2" | grep '^[^/]' | while IFS= read -r name; do echo "${config%/*}/$name"; done
}

# OPERATION, in for_each_file: runs file_script
access_file() {
  draft=$store/new
  [ -z "$distrust" ] || draft=
  printf %s "$text" 2>/dev/null | $writer env PATH="$PATH" sh -c "$file_script" natsctl "$1" "$how" "$resolved" "${identity%:*:*}" "$draft" ${#text}
  set -- $?
  [ "$1" = 5 ] || return "$1"
  case $distrust in
    unnamed) refuse "the server's user cannot write $file, and root only writes where you or the systemd unit say so;" \
      "if the path is correct, save the new file as DIR/rootfs$file and use --config DIR" ;;
    redirectable) refuse "the server's user cannot write $file but can redirect its path, so root does not write it either;" \
      "check where the path leads, and make sure that only root can modify its directories" ;;
    *) refuse "$file: Permission denied" ;;
  esac
}

try_file() { access_file try; }
replace_file() { access_file replace; }
keep_file() {
  old=$(access_file read) || case $? in 2) return 0 ;; *) return 1 ;; esac
  [ "$old" != "$text" ] || return 0
  printf %s "$old" | $root sh -c 'umask 077; cd "$1" && base64 -d >.part && sync .part && mv -f .part "./$2" &&
    { [ -n "$3" ] || { printf "%s\n" "$4" >>.kept && sync .kept; }; } || exit 1' sh "$store/$change" "$copy" "$distrust" "$file"
}

for_each_file() { # FUNCTION FILE...
  action=$1
  shift
  echo "$input" 2>/dev/null | for file; do
    read -r how copy text
    resolved=$file
    if [ "$kind" = container ]; then
      writer=$root distrust=''
    elif ! choose_writer "$identity" "$file" "$named" || ! is_root || [ "${identity%%:*}" = 0 ] || ! find_writers "${file%/*}/"; then
      at=$($writer env PATH="$PATH" readlink -m -- "${file%/*}/") && resolved=${at%/}/${file##*/}
    fi </dev/null
    "$action" </dev/null || exit
  done || exit
}

# DIR PID UNIT KIND OPERATION CHANGE RESTORED NAMES FILE...: KIND is "process", or "container" if the container engine has named the
# files. See named_files for RESTORED and NAMES. stdin has a line "HOW COPY BASE64" for each file, and then the line "end".
change_files() {
  dir=$1 store=$1/config kind=$4 operation=$5 change=$6 input=$(cat)
  case $newline$input in *"${newline}end") ;; *) fail "the config files were truncated in transit" ;; esac
  trap '' HUP PIPE
  find_identity "$1" "$2" "$3"
  [ "$kind" != container ] || identity=${identity:-$own_user:$own_group::} # only the owner of new files
  [ -n "$identity" ] || refuse "the server is not running, and its user is unknown"
  named=$(named_files "$3" "$8" "$7")
  shift 8
  for_each_file try_file "$@"
  [ "$operation" != try ] || return 0
  make_directory "$root" "$dir" && $root install -d -m 700 "$store" || exit 1
  [ "$operation" != keep ] || $root sh -c "$begin_backup" sh "$store" "$change" || exit 1
  for_each_file "${operation}_file" "$@"
}

# PID PORTS -> the inodes of the connections to and from these ports in the network of the process
list_routes='cat "/proc/$1/net/tcp" "/proc/$1/net/tcp6" 2>/dev/null | awk -v ports="$2" "
  \$4 == \"01\" && (index(ports, substr(\$2, length(\$2) - 4)) || index(ports, substr(\$3, length(\$3) - 4))) { print \$10 }"'

# PID PORTS MARK ROUTES COMMAND...: waits two seconds after a route has closed, since natsctl removes MARK if it is still there.
follow_script='for _ in $(seq 120); do
    sleep 0.5
    [ -e "$3" ] && [ -e "/proc/$1" ] || break
    echo "$4" | grep -qvxF -e "$('$list_routes')" || continue
    sleep 2
    [ ! -e "$3" ] || (shift 4 && "$@")
    break
  done
  rm -f "$3"'

follow() { # DIR PID PORTS COMMAND...
  mark=$1/follows pid=$2 ports=$3
  $root rm -f "$mark"
  routes=$([ -z "$ports" ] || sh -c "$list_routes" sh "$pid" "$ports")
  [ -n "$routes" ] || return 0
  shift 3
  put "$root" "$mark" 644 </dev/null
  leave_session
  # shellcheck disable=SC2016
  $outside sh -c 'cd / && setsid "$@" </dev/null >/dev/null 2>&1 &' sh sh -c "$follow_script" natsctl-follow "$pid" "$ports" "$mark" "$routes" "$@"
}
