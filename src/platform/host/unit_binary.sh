# Functions that switch a systemd unit's binary, and its package if it has one, to a different release. They precede host_script.sh,
# whose helpers they use. unit_binary.h describes the mechanism.

as_reader() { # FILE COMMAND...: runs the command, through sudo if the file cannot be read otherwise
  if [ -r "$1" ]; then shift; "$@"; else shift; $root "$@"; fi
}
size_of() { stat -Lc %s "$1" 2>/dev/null || $root stat -Lc %s "$1" 2>/dev/null; }
# openssl is five times as fast.
digest_of() { { openssl dgst -sha256 -r "$1" 2>/dev/null || as_reader "$1" sha256sum "$1"; } | sed 's/^\\//; s/ .*//'; }
resolve() { readlink -e "$1" || $root readlink -f "$1"; }

same() { # FILE FILE: true if both exist and have the same content. The second one is readable if the first one is.
  size=$(size_of "$2") && [ "$size" = "$(size_of "$1")" ] || return 1
  if command -v cmp >/dev/null; then as_reader "$1" cmp -s "$1" "$2"; else [ "$(digest_of "$1")" = "$(digest_of "$2")" ]; fi
}

# DIR FILE -> the staged release that has the content of the file. Nothing until natsctl has taken over the node.
staged_as() (
  current=$(readlink "$1/current") || exit 1
  for at in "$1/$current" "$1"/releases/*; do
    [ -e "$at/nats-server" ] && same "$2" "$at/nats-server" && { echo "${at##*/}"; exit 0; }
  done
  exit 1 )

is_script() { [ ! -p "$1" ] && [ "$(as_reader "$1" head -c 2 "$1" 2>/dev/null </dev/null | tr -d '\0')" = '#!' ]; } # PATH

is_server_binary() { # PATH; it is not run, since a script would start a server
  case ${1##*/} in nats-server* | nats-broker*) ;; *) return 1 ;; esac
  ! is_script "$1"
}

started_program() { property ExecStart "$1" | sed -n '1s/^{ path=\(.*\) ; argv\[\]=.*/\1/p'; } # UNIT

# DIR UNIT -> the path of the server binary that the next start of the unit runs. Behind a wrapper, that is the one that the wrapper
# has started last.
named_program() (
  started=$(started_program "$2")
  case $started in /* | '') ;; *) started=$(command -v "$started") ;; esac
  if is_server_binary "$started"; then
    echo "$started"
  elif pid=$(main_pid "$2"); then
    # The first argument still has the name that the wrapper uses, even if the file was renamed or a link was changed.
    named=$(words_of "$pid" '' | head -n 1)
    case $named in /*) ;; *) named=$(program "$pid") || exit 1 ;; esac
    named=${named% (deleted)}
    # A process can claim any name, and must not make root replace another program.
    [ "$named" = "$started" ] || is_server_binary "$named" || fail "$2 runs $named, whose name does not begin with nats-server"
    [ "$(as_reader "$named" head -c 4 "$named" | tr -cd ELF)" = ELF ] || { ! $root test -e "$named" && [ "$named" = "$(cat "$1/program" 2>/dev/null || echo "$started")" ]; } ||
      fail "$named is not a binary"
    echo "$named"
  else
    cat "$1/program" 2>/dev/null
  fi )

program_of() ( named=$(named_program "$1" "$2") && resolve "$named" ) # DIR UNIT -> the same without symbolic links

# UNIT IDENTITY -> the server binaries that the unit names: in ExecStart=, in AssertFileIsExecutable=, or in a wrapper script that the
# server's user cannot edit. A wrapper such as env or sh is not one of them, even if the process claims its name.
unit_binaries() (
  started=$(started_program "$1")
  case $started in /* | '') ;; *) started=$(command -v "$started") ;; esac
  if is_server_binary "$started" || ! $root test -e "$started"; then echo "$started"; exit; fi
  is_script "$started" || ! as_reader "$started" grep -qE 'nats-(server|broker)' "$started" || echo "$started"
  systemctl cat -- "$1" 2>/dev/null | sed -n 's/^AssertFileIsExecutable=//p'
  property ExecStart "$1" | split_words | while read -r word; do
    echo "$word"
    case $word in /*) ! is_script "$word" || controls "$2" "$word" || as_reader "$word" sed '/^[[:space:]]*#/d' "$word" ;; esac
  done | split_words | grep -E '^(/.*/)?nats-(server|broker)[^/]*$' | while read -r word; do
    case $word in /*) ;; *) word=$(command -v "$word") || continue ;; esac
    echo "$word"
    controls "$2" "$word" path || resolve "$word"
  done )

split_words() { tr -s " \t\"';=" '\n' | sort -u; }

# DIR UNIT: sets `file` to the unit's program, `identity` to that of its server, and the variables of choose_writer and find_package
find_program() {
  named=$(named_program "$1" "$2") && file=$(resolve "$named") || return 1
  find_identity "$1" "$(main_pid "$2")" "$2"
  [ -n "$identity" ] || return 1
  package='' listed=$file original=$file
  ! choose_writer "$identity" "$named" "$(unit_binaries "$2" "$identity")" || find_package "$file" || :
}

remember_program() { # DIR UNIT: for the time when the server is stopped
  at=$(named_program "$1" "$2") || return 0
  [ "$at" = "$(cat "$1/program" 2>/dev/null)" ] || echo "$at" | (put "$root" "$1/program" 644) || exit 1
}

version_line() { as_server "$identity" "$1" -v 2>&1 </dev/null | head -n 1; } # BINARY
installed_release() { staged_as "$1" "$file" || version_line "$file" | sed -n 's/.*: v//p'; } # DIR, after find_program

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
    [ -n "$link" ] && $writer test -L "$link" || continue
    [ $((links += 1)) -le 40 ] && link_target=$($writer readlink "$link") || return 1
    case /$link_target/ in *[!0-9]"$1"[!0-9]*) return 0 ;; esac
    case $link_target in /*) link='' ;; *) link=${link%/*} ;; esac
    below=$link_target/$below
  done
  return 1
}

# Whatever else is reached through the link, such as a config or data, would be lost to the server if the link moved.
has_only_program() { # DIRECTORY
  others=$($writer find "$1/" \( ! -type d -o -empty \) ! -samefile "$file" ! -iname 'LICENSE*' ! -iname 'README*' ! -iname 'CHANGELOG*') &&
    [ -z "$others" ]
}

may_create() { # PATH
  until $writer test -e "$1"; do set -- "$(dirname "$1")"; done
  $writer test -w "$1"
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
  [ -n "$distrust" ] || (choose_writer "$identity" "$next_file" "$next_file") || return 1
  next_file=$($writer readlink -m "$next_file") && [ "$next_file" = "$(with_version "$file" "$1" "$2")" ] &&
    $writer test -w "${link%/*}/" && may_create "${next_file%/*}/"
}

make_directory_like() { # MODEL DIRECTORY
  ! $writer test -d "$2/" || return 0
  make_directory_like "${1%/*}" "${2%/*}" && $writer install -d -m "$($writer stat -c %a "$1")" "$2" || exit 1
  $writer chown --reference="$1" "$2" 2>/dev/null || :
}

# FILE, after can_move_link: the old release stays where it is, and one rename of the link selects the new one
install_beside() {
  make_directory_like "${file%/*}" "${next_file%/*}"
  same "$next_file" "$1" || replace "$next_file" "$1" "$file"
  $writer ln -sfn "$next_target" "$link.natsctl-new" && $writer mv -fT "$link.natsctl-new" "$link" && $writer sync "${link%/*}/" || exit 1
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
    owner=$(dpkg-query -S "$at" 2>/dev/null | sed '/diversion /d; s/[:,].*//')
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

# PACKAGE=VERSION WORK: gets WORK/package.deb from apt's cache or its sources, and unpacks it to WORK/files
download() (
  $root rm -rf "$2" && make_directory "$root" "$2" && cd "$2" || exit 1
  for at in "/var/cache/apt/archives/$(echo "$1" | sed 's/=/_/; s/:/%3a/')"_*.deb; do
    if [ -e "$at" ]; then $root cp "$at" .; else $root apt-get -qq -o APT::Sandbox::User= download "$1" >&2; fi || exit 1
  done
  $root mv ./*.deb package.deb && $root chmod 644 package.deb && $root dpkg-deb -x package.deb files )

server_in() { $root find "$1/files" -type f -perm -100 -name "${listed##*/}" | head -n 1; } # WORK

# UNIT WORK: true if the unit would still find its program after the installation. A package may move it, and update its own unit.
unit_survives() {
  [ -e "$2/files$listed" ] || [ -e "$2/files/usr$listed" ] && return
  case $(property FragmentPath "$1") in /lib/* | /usr/lib/*) ;; *) return 1 ;; esac
  [ "$original" = "$listed" ] && [ "$(systemctl cat "$1" | grep -c '^ExecStart=')" = 1 ] && [ -n "$(find "$2/files" -name "$1")" ]
}

# RELEASE_DIR UNIT PACKAGE=VERSION: stages the binary of the package, and the package itself for the activation
stage_package() {
  [ ! -e "$1/nats-server" ] || [ "$(cat "$1/package" 2>/dev/null)" != "$3" ] || return 0
  work=$1/download
  if download "$3" "$work"; then
    binary=$(server_in "$work")
  elif [ "$3" = "$package=$(installed_version "$package")" ]; then
    binary=$original
  else
    $root rm -rf "$work"
    fail "apt cannot download $3; run apt-get update, or use --binary"
  fi
  [ -n "$binary" ] || fail "$3 does not contain ${listed##*/}"
  $root rm -f "$1/nats-server" "$1/package.deb"
  if [ -e "$work/package.deb" ] && { [ -z "$2" ] || unit_survives "$2" "$work"; }; then
    $root sync "$work/package.deb" && $root mv -f "$work/package.deb" "$1/" || exit 1
  fi
  (echo "$3" | put "$root" "$1/package" 644 && copy_binary "$binary" "$1/nats-server") || exit 1
  $root rm -rf "$work"
}

keep_package() { # RELEASE_DIR: adds the package that contains its binary, if that is still available
  [ ! -e "$1/package.deb" ] || return 0
  for version in $(package_versions "$package" "${1##*/}"); do
    download "$package=$version" "$1/download" 2>/dev/null && same "$(server_in "$1/download")" "$1/nats-server" &&
      $root sync "$1/download/package.deb" && $root mv -f "$1/download/package.deb" "$1/" && break
  done
  $root rm -rf "$1/download"
}

needs_installation() { # RELEASE_DIR
  [ -n "$package" ] && [ -e "$1/package.deb" ] || return 1
  [ "$(installed_version "$package")" != "$(dpkg-deb -f "$1/package.deb" Version)" ] || ! same "$original" "$1/nats-server"
}

# DIR RELEASE_DIR. With SYSTEMD_OFFLINE, systemctl ignores the restart in the scripts of the package. Unlike policy-rc.d, that leaves
# nothing behind after a crash. dpkg drops a hold and file capabilities, so they are noted in DIR for finish_installation.
install_package() {
  ! is_held "$package" || $root touch "$1/held" || exit 1
  [ -e "$1/attributes" ] || $root cp --attributes-only --preserve=all "$listed" "$1/attributes"
  said=$($root env SYSTEMD_OFFLINE=1 DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 PATH="$PATH" \
    dpkg --force-confdef --force-confold -i "$2/package.deb" 2>&1 </dev/null)
  status=$?
  $root env systemctl daemon-reload
  [ $status = 0 ] || echo "$said" | tail -n 4 >&2
  return $status
}

finish_installation() { # DIR PROGRAM
  [ ! -e "$1/attributes" ] || { $writer cp --attributes-only --preserve=xattr "$1/attributes" "$2" 2>/dev/null; $root rm -f "$1/attributes"; }
  [ ! -e "$1/held" ] || { echo "$package hold" | $root dpkg --set-selections && $root rm -f "$1/held"; }
  :
}

# PROGRAM FILE [MODEL]: one rename gives the program the content of the file. It keeps its owner, mode, capabilities and SELinux label, or
# gets those of the model.
replace() {
  new=$1.natsctl-new model=${3:-$1}
  $writer rm -f "$new" && $writer install -m 755 "$2" "$new" &&
    { ! $writer test -e "$model" || $writer cp --attributes-only --preserve=all --no-preserve=timestamps "$model" "$new"; } &&
    $writer sync "$new" && $writer mv -f "$new" "$1" && $writer sync "${1%/*}" || { $writer rm -f "$new"; exit 1; }
}

# With --rename, dpkg-divert would leave the unit without a program for a moment.
divert() {
  $root rm -f "$listed.distrib" && { [ ! -e "$listed" ] || $root ln "$listed" "$listed.distrib"; } &&
    $root dpkg-divert --quiet --local --no-rename --divert "$listed.distrib" --add "$listed" || exit 1
}

undivert() {
  replace "$listed" "$original"
  $root dpkg-divert --quiet --local --no-rename --remove "$listed" && $root rm -f "$original" || exit 1
}

# DIR UNIT VERSION PATIENCE: makes the unit's program that release. If PATIENCE is "wait" and dpkg is busy, prints "locked yes" and
# exits. DIR/activating exists while the change is incomplete.
install_release() {
  release=$1/releases/$3
  [ -x "$release/nats-server" ] || fail "$1: release $3 is not staged"
  find_program "$1" "$2" || fail "cannot determine which binary $2 runs"
  installs=
  needs_installation "$release" && installs=yes
  [ -n "$installs" ] && [ "$4" = wait ] && dpkg_is_locked && { echo "locked yes"; exit 0; }
  $root touch "$1/activating" || exit 1
  if [ -n "$installs" ]; then
    # A server must be able to return to its earlier release, so that gets the kept binary if dpkg fails.
    install_package "$1" "$release" || [ "$release" -ef "$1/current" ] || [ "$release" -ef "$1/previous" ] ||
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
    replace "$file" "$release/nats-server"
  fi
  finish_installation "$1" "$file"
}

# DIR UNIT VERSION: prints what unit_binary.h needs. VERSION is the planned release, or empty.
describe_program() {
  find_program "$1" "$2" || { ! main_pid "$2" >/dev/null; return; }
  field program "$file"
  [ -z "$distrust" ] || $writer test -w "${file%/*}/" || field "$distrust" "$named"
  # Nobody may write to an immutable file, and only root's test shows that.
  $root test -w "${file%/*}/" && { ! is_root || ! $root test -e "$file" || $root test -w "$file"; } || echo "protected yes"
  [ -z "$(property RootDirectory "$2")$(property RootImage "$2")" ] || echo "own_root yes"
  is_root && echo "root yes"
  echo "free $($root df -Pk "${file%/*}/" | awk 'NR == 2 {print $4}')"
  echo "bytes $(size_of "$file")"
  if pid=$(main_pid "$2"); then
    echo "installed $(version_line "$file")"
    echo "running $(version_line "/proc/$pid/exe")"
  fi
  grep -lE '^nats-(server|broker)' /proc/[0-9]*/comm 2>/dev/null | cut -d/ -f3 | while read -r other; do
    unit=$(unit_of "$other" 2>/dev/null)
    [ -z "$unit" ] || [ "$unit" = "$2" ] || [ "$(program_of /dev/null "$unit")" != "$file" ] || echo "shared $unit"
  done
  if [ -n "$package" ]; then
    echo "package $package"
    echo "package_version $(installed_version "$package")"
    [ "$original" = "$listed" ] || { field diverted "$listed"; field original "$original"; }
    is_held "$package" && echo "held yes"
  elif command -v rpm >/dev/null && at=$(rpm -qf --qf 'rpm %{NAME}\npackage_version %{VERSION}\n' "$file" 2>/dev/null); then
    echo "$at"
  fi
  at=$(staged_as "$1" "$file") && echo "release $at"
  [ -n "$3" ] && [ "$named" != "$file" ] && can_move_link "$(installed_release "$1")" "$3" && field link "$link" && field next_program "$next_file"
  :
}
