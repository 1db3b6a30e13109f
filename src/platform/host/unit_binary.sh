# Functions that switch a systemd unit's binary, and its package if it has one, to a different release. They precede host_script.sh,
# whose helpers they use. unit_binary.h describes the mechanism.

inspect_binary() { # FILE COMMAND OPTION...: like `inspect`, but FILE may also be the binary of a process
  case $1 in /proc/*/exe) ;; *) inspect "$@"; return ;; esac
  process=${1#/proc/}
  shift
  peek "${process%/exe}" exe "$@" && has_type_of "$@"
}
size_of() { inspect_binary "$1" stat -Lc %s 2>/dev/null; print_reply $?; }

find_digest() { # FILE: sets `reply`. openssl is five times as fast.
  locate "$1"
  { [ -f "$seen" ] && reply=$(exec openssl dgst -sha256 -r "$seen" 2>/dev/null) && has_type_of sha256sum; } || inspect_binary "$1" sha256sum
}
digest_of() { find_digest "$1"; print_reply $?; }

resolve() { # PATH: sets `reply` to it without symlinks
  reply=$(exec readlink -e -- "$1") && is_path "$reply" || inspect "$1" readlink -f
}
is_staged() { [ -x "$1/nats-server" ] || inspect "$1/nats-server" test -x; } # RELEASE_DIR

# RELEASE_DIR [SHA256]: see release/kept_binary.h. Remove that file before the binary is replaced, so that a crash leaves no wrong one.
record_checksum() {
  checksum=${2:-$(digest_of "$1/nats-server")}
  [ -z "$checksum" ] || with_input "sha256:$checksum$newline" root write "$1/sha256" 644 ''
}

find_staged_files() { # DIR: sets `staged` to a line for each binary and incomplete upload in its releases
  staged=''
  locate "$1/releases"
  if is_visible "$seen"; then
    set +f
    for at in "$seen"/*/nats-server "$seen"/*/upload-*.part; do [ ! -f "$at" ] || staged=$staged$1/releases${at#"$seen"}$newline; done
    set -f
  else
    staged=$(with_file "$1/releases" binaries 2>/dev/null | grep -E '/releases/[^/]+/(nats-server|upload-[^/]*)$' | sort)$newline
  fi
}

same() { # FILE FILE: true if both exist and have the same content
  locate "$2"
  if ! command -v cmp >/dev/null; then
    :
  elif [ -f "$1" ] && [ -r "$1" ] && [ -f "$seen" ] && [ -r "$seen" ]; then
    cmp -s "$1" "$seen"
    return
  elif is_root; then
    case $1:$2 in /proc/*/exe:"${node_directory:-//}"/*) process=${1#/proc/}; ask compare "${process%/exe}" "$2" 2>/dev/null; return ;; esac
  fi
  size=$(size_of "$2") && [ "$size" = "$(size_of "$1")" ] && size=$(digest_of "$2") && [ "$size" = "$(digest_of "$1")" ]
}

# DIR FILE: sets `staged_version` to the release that has the content of the file. Fails until natsctl has taken over the node.
find_staged_version() {
  inspect "$1/current" readlink && staged_version=${reply##*/} || return 1
  same "$2" "$1/releases/$staged_version/nats-server" && return
  current=$staged_version
  find_staged_files "$1"
  while [ -n "$staged" ]; do
    at=${staged%%"$newline"*} staged=${staged#*"$newline"}
    staged_version=${at%/nats-server} staged_version=${staged_version##*/}
    case $at in */nats-server) [ "$staged_version" != "$current" ] && same "$2" "$1/releases/$staged_version/nats-server" && return ;; esac
  done
  return 1
}

is_script() { [ ! -p "$1" ] && inspect "$1" head -c 2 2>/dev/null </dev/null && [ "$reply" = '#!' ]; } # PATH

has_server_name() { case ${1##*/} in nats-server* | nats-broker*) ;; *) false ;; esac; } # PATH

# PATH: it is not run, since a script would start a server. Under another name, it must have the server's usage text, which a program that
# only embeds the server lacks. platform/server_binary.h does the same for the files that natsctl has read.
is_server_binary() {
  has_server_name "$1" ||
    { is_path "$1" && inspect "$1" test -f && inspect "$1" grep -qE '^Usage: nats-server \[options\]$'; } 2>/dev/null </dev/null || return 1
  ! is_script "$1"
}

find_started_program() { # UNIT: sets `started` to the program of its ExecStart=
  property ExecStart "$1"
  started=${value%%"$newline"*}
  case $started in '{ path='*' ; argv[]='*) started=${started#*=} started=${started%%' ; argv[]='*} ;; *) started='' ;; esac
  case $started in /* | '') ;; *) started=$(command -v -- "$started") ;; esac
}

# DIR UNIT: sets `named` to the path of the server binary that the next start of the unit runs. Behind a wrapper, that is the one that the
# wrapper has started last, and `is_wrapped` is set.
find_named_program() {
  find_started_program "$2"
  if is_server_binary "$started"; then named=$started is_wrapped=''; else is_wrapped=yes && named=$(wrapped_program "$1" "$2") && is_path "$named"; fi
}

wrapped_program() ( # DIR UNIT, after find_started_program
  find_main_pid "$2" || { with_file "$1/program" cat 2>/dev/null; exit; }
  # The first argument still has the name that the wrapper uses, even if the file was renamed or a link was changed.
  named=$(words_of "$found" '' | head -n 1)
  case $named in /*) ;; *) find_program_of "$found" && named=$reply || exit 1 ;; esac
  named=${named% (deleted)}
  # A process can claim any name, and must not make root replace another program.
  [ "$named" = "$started" ] || is_server_binary "$named" || fail "$2 runs $named, which is not a NATS server"
  [ "$(with_file "$named" head -c 4 | tr -cd ELF)" = ELF ] || { ! exists "$named" && [ "$named" = "$(with_file "$1/program" cat 2>/dev/null || echo "$started")" ]; } ||
    fail "$named is not a binary"
  echo "$named" )

# UNIT WRITER -> the server binaries that the unit names: in ExecStart=, in AssertFileIsExecutable=, or in a wrapper script that
# WRITER can rely on. A wrapper such as env or sh is not one of them, even if the process claims its name.
unit_binaries() (
  find_started_program "$1"
  if is_server_binary "$started" || ! exists "$started"; then echo "$started"; exit; fi
  is_script "$started" || ! inspect "$started" grep -qE 'nats-(server|broker)' || echo "$started"
  systemctl cat -- "$1" 2>/dev/null | sed -n 's/^AssertFileIsExecutable=//p'
  property ExecStart "$1"
  echo "$value" | split_words | while read -r word; do
    echo "$word"
    case $word in /*) ! is_script "$word" || ! is_reliable "$word" "$2" || with_file "$word" cat | sed '/^[[:space:]]*#/d' ;; esac
  done | split_words | grep -E '^(/.*/)?[[:alnum:]][^/]*$' | while read -r word; do
    case $word in /*) ;; *) word=$(command -v "$word") || continue ;; esac
    has_server_name "$word" || { inspect "$word" test -x 2>/dev/null </dev/null && is_server_binary "$word"; } || continue
    echo "$word"
    find_writers "$word" || { resolve "$word" && echo "$reply"; }
  done )

split_words() { tr -s " \t\"';=" '\n' | sort -u; }

# DIR UNIT: sets `file` to the unit's program, `identity` to that of its server, and the variables of choose_writer and find_package
find_program() {
  read_unit "$2"
  find_named_program "$1" "$2" && resolve "$named" && file=$reply || return 1
  find_main_pid "$2"
  find_identity "$1" "$found" "$2"
  [ -n "$identity" ] || return 1
  package='' listed=$file original=$file
  binaries=''
  if is_root && [ -z "$is_wrapped" ]; then
    binaries=$named
  elif is_root; then
    find_owner "$named"
    binaries=$(unit_binaries "$2" "$path_owner")
  fi
  ! choose_writer "$identity" "$named" "$binaries" || find_package "$file" || :
}

# After find_program: true if the unit names a binary, but the server runs a different one. Replacing that would have no effect.
starts_other_binary() {
  found=$(echo "$binaries" | while read -r at; do [ -z "$at" ] || ! with_file "$at" test -f || ! with_file "$at" test -x || is_script "$at" || { resolve "$at" && echo "$reply"; }; done 2>/dev/null)
  [ -n "$found" ] && ! echo "$found" | grep -qxF -e "$file"
}

remember_program() { # DIR UNIT: for the time when the server is stopped
  find_named_program "$1" "$2" || return 0
  inspect "$1/program" cat 2>/dev/null && [ "$reply" = "$named" ] || with_input "$named$newline" root write "$1/program" 644 '' || exit 1
}

# BINARY, after find_program: true if it may take the place of the unit's binary, because nobody else can have modified it
may_install() {
  is_root || return 0
  inspect_binary "$1" stat -Lc '%u %g %a' || return 1
  set -- "${reply% *}" $((0${reply##* } & 022))
  [ "$2" != 0 ] || case ${1% *} in 0 | "$own_user" | "${writer%%:*}") return 0 ;; esac
  inspect "$file" stat -Lc '%u %g %a' && [ "$1 $2" = "${reply% *} $((0${reply##* } & 022))" ]
}

# PID, after find_program: true if a rollback may install the binary of that process. It might run any program of root instead.
may_roll_back() {
  find_program_of "$1" && at=${reply% (deleted)} && { [ "$at" = "$file" ] || is_server_binary "$at"; } && may_install "/proc/$1/exe"
}

version_line() { # BINARY -> opaque. root.sh limits the output itself.
  if is_root; then set -- "$(as_user "$identity" "$1" -v 2>&1)"; else set -- "$(env -i "$1" -v 2>&1 </dev/null | head -c 1000)"; fi
  [ ${#1} -le 1000 ] || set -- "$(printf %.1000s "$1")"
  echo "${1%%"$newline"*}"
}

installed_release() { # DIR, after find_program
  find_staged_version "$1" "$file" || { staged_version=$(version_line "$file") && staged_version=${staged_version##*: v}; }
  ! is_version "$staged_version" || echo "$staged_version"
}

# ---- links to a versioned directory or file

with_version() ( # TEXT OLD NEW -> the text with the new version wherever it has the old one
  text=$1 result=''
  while case $text in *"$2"*) ;; *) false ;; esac; do
    result=$result${text%%"$2"*}$3 text=${text#*"$2"}
  done
  echo "$result$text" )

# VERSION, after find_program: true if the target of a link on the way to the program names that version. Sets `link`, its `link_target`,
# and `below`, the rest of the path.
find_versioned_link() {
  below=$named/ link='' links=0
  while [ -n "$below" ]; do
    link=$link/${below%%/*} below=${below#*/}
    link=${link%/}
    [ -n "$link" ] && with_file "$link" test -L || continue
    [ $((links += 1)) -le 40 ] && link_target=$(with_file "$link" readlink) || return 1
    case /$link_target/ in *[!0-9]"$1"[!0-9]*) return 0 ;; esac
    case $link_target in /*) link='' ;; *) link=${link%/*} ;; esac
    below=$link_target/$below
  done
  return 1
}

# Whatever else is reached through the link, such as a config or data, would be lost to the server if the link moved.
has_only_program() { # DIRECTORY
  with_file "$1/" ls -AR1p | program=${file##*/} awk '
    function end_directory() { if (is_empty) others++; is_empty = 0 }
    /^\/.*:$/ { end_directory(); is_empty = 1; next }
    $0 == "" { next }
    { is_empty = 0 }
    $0 == ENVIRON["program"] { programs++; next }
    !/\/$/ && tolower($0) !~ /^(license|readme|changelog)/ { others++ }
    END { end_directory(); exit others || programs != 1 }'
}

may_create() { # PATH
  until exists "$1"; do set -- "$(dirname -- "$1")"; done
  inspect_as "$writer" "$1" test -w
}

# OLD NEW, after find_program: true if the release NEW can be installed beside the program, which is release OLD. Sets `link`, its
# `next_target`, and the program `next_file` to which it then leads.
can_move_link() {
  [ -z "$package" ] && [ -n "$1" ] && [ "$1" != "$2" ] && [ "$named" != "$file" ] || return 1
  case $file in *"$1"*) find_versioned_link "$1" ;; *) false ;; esac || return 1
  [ -z "$below" ] || has_only_program "$link" || return 1
  next_target=$(with_version "$link_target" "$1" "$2")
  case $next_target in /*) next_file=$next_target ;; *) next_file=${link%/*}/$next_target ;; esac
  next_file=$next_file/$below
  next_file=${next_file%/}
  [ -n "$distrust" ] || ! find_writers "$next_file" || return 1
  next_file=$(with_file "$next_file" readlink -m) && [ "$next_file" = "$(with_version "$file" "$1" "$2")" ] &&
    may_create "${link%/*}/" && may_create "${next_file%/*}/"
}

make_directory_like() { # MODEL DIRECTORY
  ! exists "$2/" || return 0
  make_directory_like "${1%/*}" "${2%/*}" && inspect "$1" stat -c '%a %u:%g' && as_writer directory "$2" "${reply% *}" "${reply#* }" || exit 1
}

# FILE, after can_move_link: the old release stays where it is, and one rename of the link selects the new one
install_beside() {
  make_directory_like "${file%/*}" "${next_file%/*}"
  { same "$next_file" "$1" || as_writer install "$1" "$next_file" "$file"; } && as_writer link "$link" "$next_target" || exit 1
  file=$next_file
}

# ---- dpkg and apt

# PROGRAM: true if a Debian package owns it. Sets `package`, the program's path in it (`listed`), and the place where dpkg puts that
# file (`original`). The two differ if it is diverted.
find_package() {
  package='' listed=$1 original=$1
  command -v dpkg-query >/dev/null || return 1
  for at in "$1" "${1#/usr}"; do # /sbin may be a link to /usr/sbin
    [ "$at" = "$1" ] || [ "$at" -ef "$1" ] || continue
    case $at in *[][*?\\]*) continue ;; esac # dpkg would take it for a pattern
    owner=$(exec dpkg-query -S "$at" 2>/dev/null) || continue
    owner=$(echo "$owner" | sed '/diversion /d; s/[:,].*//')
    [ -n "$owner" ] || continue
    case $(dpkg-divert --listpackage "$at") in '' | LOCAL) ;; *) return 1 ;; esac
    package=$owner listed=$at original=$(dpkg-divert --truename "$at")
    return
  done
  return 1
}

installed_version() { dpkg-query -W -f '${db:Status-Status} ${Version}\n' "$1" 2>/dev/null | sed -n 's/^installed //p'; } # PACKAGE
is_held() { [ "$(dpkg-query -W -f '${db:Status-Want}' "$1")" = hold ]; } # PACKAGE
dpkg_is_locked() { inode=$(stat -c %i /var/lib/dpkg/lock-frontend 2>/dev/null) && grep -q ":$inode " /proc/locks; }

# PACKAGE RELEASE -> the versions of the package for that release, the newest first. Nothing if a pin would make apt return to another
# one. Source: apt_preferences(5).
package_versions() {
  apt-cache policy "$1" 2>/dev/null | awk -v wanted="$2" '
    { sub(/[*][*][*]/, "") }
    NF == 2 && $1 !~ /:$/ && $2 ~ /^-?[0-9]+$/ {
      upstream = $1
      sub(/^[0-9]+:/, "", upstream)
      sub(/[-+].*/, "", upstream)
      if (upstream != wanted) pinned = pinned || $2 >= 1000
      else if ($2 > 0) found = found $1 "\n"
    }
    END { if (!pinned) printf "%s", found }'
}

# PACKAGE RELEASE -> PACKAGE=VERSION if the package is installed, and apt can change it to the release without touching another one
apt_offer() (
  installed=$(installed_version "$1")
  versions=$(package_versions "$1" "$2")
  [ -n "$installed" ] && [ -n "$versions" ] || exit 1
  version=$(echo "$versions" | grep -Fx "$installed" || echo "$versions" | head -n 1)
  changes=$(apt-get -s --no-install-recommends --allow-downgrades --allow-change-held-packages install "$1=$version" 2>/dev/null) || exit 1
  echo "$changes" | awk -v own="$1" '$1 ~ /^(Inst|Conf|Remv|Purg)$/ && $2 != own { exit 1 }' && echo "$1=$version" )

download() { root remove "$2" 2>/dev/null; root download "$@"; } # PACKAGE=VERSION WORK
server_in() { with_file "$1/files" binaries | awk -F/ -v name="${listed##*/}" '$NF == name { print; exit }'; } # WORK
package_field() { with_file "$1/package.deb" field "$2"; } # RELEASE_DIR NAME

# UNIT WORK: true if the unit would still find its program after the installation. A package may move it, and update its own unit.
unit_survives() {
  exists "$2/files$listed" || exists "$2/files/usr$listed" && return
  property FragmentPath "$1"
  case $value in /lib/* | /usr/lib/*) ;; *) return 1 ;; esac
  [ "$original" = "$listed" ] && [ "$(systemctl cat -- "$1" | grep -c '^ExecStart=')" = 1 ] && with_file "$2/files" ls -R | grep -qxF -e "$1"
}

# RELEASE_DIR UNIT PACKAGE=VERSION: stages the binary of the package, and the package itself for the activation
stage_package() {
  ! is_staged "$1" || [ "$(with_file "$1/package" cat 2>/dev/null)" != "$3" ] || return 0
  work=$1/download
  if download "$3" "$work"; then
    binary=$(server_in "$work")
  elif [ "$3" = "$package=$(installed_version "$package")" ]; then
    binary=$original
  else
    root remove "$work"
    fail "apt cannot download $3; run apt-get update, or use --binary"
  fi
  [ -n "$binary" ] || fail "$3 does not contain ${listed##*/}"
  root remove "$1/sha256" "$1/nats-server" "$1/package.deb" || exit 1
  if exists "$work/package.deb" && { [ -z "$2" ] || unit_survives "$2" "$work"; }; then
    root move "$work/package.deb" "$1/package.deb" 644 || exit 1
  fi
  with_input "$3$newline" root write "$1/package" 644 '' && root install "$binary" "$1/nats-server" "$1/nats-server" || exit 1
  record_checksum "$1" || exit 1
  root remove "$work"
}

keep_package() { # RELEASE_DIR: adds the package that contains its binary, if that is still available
  ! exists "$1/package.deb" || return 0
  for version in $(package_versions "$package" "${1##*/}"); do
    download "$package=$version" "$1/download" 2>/dev/null && same "$(server_in "$1/download")" "$1/nats-server" &&
      root move "$1/download/package.deb" "$1/package.deb" 644 && break
  done
  root remove "$1/download"
}

needs_installation() { # RELEASE_DIR
  [ -n "$package" ] && exists "$1/package.deb" || return 1
  [ "$(installed_version "$package")" != "$(package_field "$1" Version)" ] || ! same "$original" "$1/nats-server"
}

# DIR RELEASE_DIR. dpkg drops a hold and file capabilities, so they are noted in DIR for finish_installation.
install_package() {
  ! is_held "$package" || root append "$1/held" || exit 1
  exists "$1/attributes" || ! exists "$listed" || root install "$listed" "$1/attributes" "$listed"
  said=$(root package install "$2/package.deb" 2>&1 </dev/null)
  status=$?
  root systemctl daemon-reload
  [ $status = 0 ] || echo "$said" | tail -n 4 >&2
  return $status
}

finish_installation() { # DIR PROGRAM
  ! exists "$1/attributes" || { as_writer install "$2" "$2" "$1/attributes"; root remove "$1/attributes"; }
  ! exists "$1/held" || { root package hold "$package" && root remove "$1/held"; }
  :
}

divert() { { ! exists "$listed" || root install "$listed" "$listed.distrib" "$listed"; } && root package divert "$listed" || exit 1; }
undivert() { root install "$original" "$listed" "$listed" && root package undivert "$listed" && root remove "$original" || exit 1; }

# DIR UNIT VERSION PATIENCE: makes the unit's program that release. If PATIENCE is "wait" and dpkg is busy, prints "locked yes" and
# exits. DIR/activating exists while the change is incomplete.
install_release() {
  release=$1/releases/$3
  is_staged "$release" || fail "$1: release $3 is not staged"
  find_program "$1" "$2" || fail "cannot determine which binary $2 runs"
  may_install "$release/nats-server" || refuse "another user can modify $release/nats-server, so it cannot replace $file; remove it"
  installs=
  needs_installation "$release" && installs=yes
  [ -n "$installs" ] && [ "$4" = wait ] && dpkg_is_locked && { echo "locked yes"; exit 0; }
  root append "$1/activating" || exit 1
  if [ -n "$installs" ]; then
    # A server must be able to return to its earlier release, so that gets the kept binary if dpkg fails.
    install_package "$1" "$release" || selected_releases "$1" | grep -qxF "$3" ||
      fail "dpkg could not install $package"
    find_program "$1" "$2" || fail "cannot determine which binary $2 runs"
  fi
  if [ "$original" != "$listed" ] && same "$original" "$release/nats-server"; then
    undivert
  elif same "$file" "$release/nats-server"; then
    :
  elif can_move_link "$(installed_release "$1")" "$3"; then
    install_beside "$release/nats-server"
  else
    [ -z "$package" ] || [ "$original" != "$listed" ] || divert
    as_writer install "$release/nats-server" "$file" "$file" || exit 1
  fi
  finish_installation "$1" "$file"
}

# After find_program: true if the writer, who is not root, can give a new file the capabilities and the group that the server needs
keeps_attributes() {
  [ -z "$(getcap "$file" 2>/dev/null)" ] || return 1
  [ "${writer%%:*}" != "${identity%%:*}" ] || return 0
  case $(with_file "$file" stat -c %A) in *x | '') return 0 ;; esac
  inspect "$file" stat -c %g && case :${writer#*:} in *[:,]"$reply"[:,]*) ;; *) false ;; esac
}

# DIR UNIT VERSION: prints what unit_binary.h needs. VERSION is the planned release, or empty.
describe_program() {
  find_program "$1" "$2" || { ! find_main_pid "$2"; return; }
  field program "$file"
  describe_writer
  if [ -n "$distrust" ]; then
    if ! inspect_as "$writer" "${file%/*}/" test -w 2>/dev/null; then
      case $distrust in
        redirectable) describe_shared_parts "$named"; field redirectable "$shared_parts"; field chmod "$chmod_command" ;;
        *) field unnamed "$named" ;;
      esac
    fi
    ! starts_other_binary || field unnamed "$named"
    keeps_attributes || echo "unpreserved yes"
  else # Nobody may write to an immutable file, and only root's test shows that.
    root inspect "${file%/*}/" test -w && { ! is_root || ! exists "$file" || root inspect "$file" test -w; } || echo "protected yes"
  fi
  for name in RootDirectory RootImage; do property $name "$2"; [ -z "$value" ] || { echo "own_root yes"; break; }; done
  is_root && echo "root yes"
  report_free_space "${file%/*}/"
  inspect "$file" stat -Lc %s 2>/dev/null
  echo "bytes $reply"
  find_main_pid "$2"
  pid=$found
  if [ -n "$pid" ]; then
    field installed "$(version_line "$file")"
    field running "$(version_line "/proc/$pid/exe")"
    may_roll_back "$pid" || { find_program_of "$pid"; field foreign "$reply"; }
  fi
  find_servers
  for other in $processes; do
    [ "$other" = "$pid" ] || (find_unit_of "$other" 2>/dev/null && [ "$unit" != "$2" ] && find_named_program /dev/null "$unit" &&
      resolve "$named" && [ "$reply" = "$file" ] && echo "shared $unit")
  done
  if [ -n "$package" ]; then
    echo "package $package"
    echo "package_version $(installed_version "$package")"
    [ "$original" = "$listed" ] || { field diverted "$listed"; field original "$original"; }
    is_held "$package" && echo "held yes"
  elif command -v rpm >/dev/null && case $file in *%*) false ;; esac && # rpm expands macros in its operands.
    at=$(rpm -qf --qf 'rpm %{NAME}\npackage_version %{VERSION}\n' -- "$file" 2>/dev/null); then
    echo "$at"
  fi
  find_staged_version "$1" "$file" && echo "release $staged_version"
  [ -n "$3" ] && [ "$named" != "$file" ] && can_move_link "$(installed_release "$1")" "$3" && field link "$link" && field next_program "$next_file"
  :
}
