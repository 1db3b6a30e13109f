# Functions that change the config of a server (platform/config_files.h). They precede host_script.sh, whose helpers they use.

# STORE OPERATION CHANGE SERVER TRUST:FILE...: a separate script, because it may need sudo. stdin has a line "HOW COPY BASE64" for each
# file, and then the line "end". TRUST is "all", "paths" if the server has not chosen that path, or "none". SERVER is USER:GROUP.
#
# Others may control the directories. So the script enters each one, verifies where it is, and follows no further symlinks. New
# files are prepared in STORE, which only natsctl's user can enter. A change named undo-* deletes no older copies, since it needs them.
change_script='set -u
  store=$1 operation=$2 change=$3 server=$4
  shift 4
  refuse() { echo "$*" >&2; exit 3; }
  enter() {
    trust=${1%%:*}
    set -- "${1#*:}"
    cd -P "${1%/*}/" 2>/dev/null || refuse "${1%/*} does not exist or is not accessible"
    name=./${1##*/} here=$(pwd -P)
    [ ! -L "$name" ] || refuse "$1 is a symlink to $(readlink -m "$name")"
    [ -f "$name" ] || [ ! -e "$name" ] || refuse "$1 is not a regular file"
    [ -w . ] && { [ ! -e "$name" ] || [ -O "$name" ] || [ "$(id -u)" = 0 ]; } || refuse "$1: Permission denied"
    [ ! -e "$name" ] || [ "$(id -u)" = 0 ] || id -G | grep -qw "$(stat -c %g "$name")" ||
      refuse "$1 belongs to the group $(stat -c %G "$name"), which only root or a group member can preserve; change it with chgrp"
    [ "$trust" = all ] || { [ "$trust" = paths ] && [ "${here%/}" = "${1%/*}" ]; } && return
    [ "$trust" = none ] || refuse "the path to $1 contains a symlink that other users control"
    stat -c %u . "$name" 2>/dev/null | grep -qx "${server%:*}" ||
      refuse "refusing to write $1: the server user can influence the path but does not own the file"
  }
  for file; do enter "$file"; done
  [ "$operation" != try ] || exit 0
  umask 077
  trap "" HUP PIPE
  work=$store/work
  rm -rf "$work" && mkdir -p "$work" && cat >"$work/input" && [ "$(tail -n 1 "$work/input")" = end ] || exit 1
  trap "rm -rf \"\$work\"" EXIT
  if [ "$operation" = keep ] && [ "$(cat "$store/last" 2>/dev/null)" != "$change" ]; then
    for old in "$store"/*/; do
      case $change:$old in undo-* | *:"$work/" | *:"$store/$(cat "$store/last" 2>/dev/null)/") ;; *) rm -rf "$old" ;; esac
    done
    rm -rf "${store:?}/$change" && mkdir "$store/$change" && : >"$store/$change/.kept" && echo "$change" >"$store/last" || exit 1
  fi
  number=0
  for file; do
    sed -n "$((number += 1))p" "$work/input" >"$work/line"
    copy=$(cut -d" " -f2 "$work/line") new=$work/new
    cut -d" " -f3 "$work/line" | base64 -d >"$work/text" && rm -f "$new" || exit 1
    enter "$file"
    if [ -e "$name" ]; then
      cp -a "$name" "$new" && [ -f "$new" ] && [ ! -L "$new" ] || exit 1
      [ "$(sha256sum <"$new")" != "$(sha256sum <"$work/text")" ] || continue
      [ "$operation" != keep ] || { sync "$new" && mv -f "$new" "$store/$change/$copy"; } || exit 1
    else
      : >"$new" && { [ "$(id -u)" != 0 ] || chown "$server" "$new"; } || exit 1
    fi
    [ "$operation" = replace ] || continue
    if [ "$(cut -d" " -f1 "$work/line")" = write ]; then
      cat "$work/text" >"$name" || exit 1
      continue
    fi
    mode=$(stat -c %a "$new") && chmod u+w "$new" && cat "$work/text" >"$new" && chmod "$mode" "$new" &&
      mv -fT "$new" "$name.natsctl" && sync "$name.natsctl" && mv -fT "$name.natsctl" "$name" || { rm -f "$name.natsctl"; exit 1; }
  done'

# DIR PID UNIT CONFIG OPERATION CHANGE SOURCE... -- FILE...: CONFIG is empty for a container, whose engine has named the files. The
# sources are the config and its includes. Whoever can edit one of them chooses the paths of all files but the config itself.
change_files() {
  dir=$1 config=$4 operation=$5 change=$6 config_trust=none
  find_identity "$1" "$2" "$3"
  if [ -z "$config" ]; then
    config_trust=paths identity=${identity:-$own_user:$own_group::} # only the owner of new files
  elif [ -z "$identity" ]; then
    refuse "the server is not running, and its user is unknown"
  elif [ "${identity%%:*}" = 0 ] || [ "${identity%%:*}" = "$own_user" ]; then
    config_trust=all
  elif [ -n "$3" ]; then
    case "$(property ExecStart "$3") " in *" -c"[\ =]"$config "* | *"-config"[\ =]"$config "*) config_trust=paths ;; esac
  fi
  other_trust=$config_trust
  shift 6
  while [ "$1" != -- ]; do
    if [ "$other_trust" = paths ] && controls "$identity" "$1"; then other_trust=none; fi
    shift
  done
  shift
  for file; do
    shift
    if [ "$file" = "$config" ]; then trust=$config_trust; else trust=$other_trust; fi
    # A container may have changed a link with the user ID of root.
    [ -z "$config" ] || find_writers "${file%/*}/" || { at=$($root readlink -m "${file%/*}/") && file=${at%/}/${file##*/}; }
    set -- "$@" "$trust:$file"
  done
  [ "$operation" = try ] || make_directory "$root" "$dir" || exit 1
  $root sh -c "$change_script" natsctl "$dir/config" "$operation" "$change" "${identity%:*:*}" "$@"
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
