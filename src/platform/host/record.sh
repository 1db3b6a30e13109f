# shellcheck shell=sh
# Stores a server's run record on its host; see host_record_store.h. The script receives its own source so that it can re-execute itself
# as a different user:
#
#   sh -c 'eval "$1"' natsctl SCRIPT process REVISION OWNER PORT ADDRESS MONITOR_PORT DIR CONFIG
#   sh -c 'eval "$1"' natsctl SCRIPT container REVISION OWNER NAME SOCKET
#
# The response starts with the line "natsctl-record OWNER". OWNER says who controls the server, and is empty while that is unknown. With
# the REVISION "read", the text follows. Otherwise stdin is the new text, followed by the line "natsctl-end". Exit status: 0, 1 (failed),
# 4 (needs root), 5 (the record has another revision) or 6 (try again).
set -fu
export LC_ALL=C
umask 007
script=$1
shift
while read -r key _ self _ && [ "$key" != Uid: ]; do :; done <"/proc/$$/status"
user='' group='' socket=''

fail() { echo "$*" >&2; exit 1; }

# FIND_ARGUMENT... -> those of the directories that belong to somebody who controls the server
trusted() { find "$@" -type d ! -perm -002 \( -user 0 -o -user "$user" ${group:+-o -group "$group"} \) 2>/dev/null; }

directories() { # [FIND_TEST...]
  [ "$address" = any ] && pattern='*' || pattern=$address
  trusted /var/tmp/ -maxdepth 1 \( -name "$name@$pattern.*" -o -name "$name@any.*" \) ! -name '*[!A-Za-z0-9@._-]*' "$@" | sort
}

as_user() { # COMMAND...
  setsid setpriv --reuid "$user" --regid 65534 --clear-groups env -i PATH="$PATH" "$@"
}

# PORT ADDRESS -> "ADDRESS USER" of the listener
listener() {
  awk -v port="$(printf ':%04X' "$1")" -v address="$2" 'BEGIN {
    for (i = 1; i < ARGC && !exact; i++) while ((getline <ARGV[i]) > 0 && ($4 == "0A" || $1 == "sl")) { # Listeners come first.
      if (substr($2, length($2) - 4) != port) continue
      if ($2 == address port) { exact = address " " $8; break }
      else if ($2 ~ /^0+:/) everywhere = everywhere ? everywhere : "any " $8
      else if (address == "any") other = others++ ? "" : "any " $8
    }
    print (exact ? exact : everywhere ? everywhere : other) }' /proc/net/tcp /proc/net/tcp6
}

# Replaces the file `record` of the working directory with stdin.
write_record() {
  text=$(cat)
  case $text in *natsctl-end) text=${text%?natsctl-end} ;; *) fail "the run record was truncated in transit" ;; esac
  if [ -z "$text" ]; then
    rm -f record record.new || exit 1
  elif printf %s "$text" | cat >record.new && sync record.new; then
    mv -f record.new record || exit 1
  else # On a full disk, a lease can still be renewed within the blocks that it has.
    rm -f record.new
    [ -e record ] && [ ${#text} -le $((($(stat -c %s record) + 1023) / 1024 * 1024)) ] || exit 1
    { printf %s "$text" 1<>record && truncate -s ${#text} record && sync record; } || exit 1
  fi
  sync . ..
}

enter() { # DIRECTORY: makes it the working directory, and locks it
  if ! cd -P "$1" 2>/dev/null; then
    [ -e "$1" ] || exit 6
    echo "$1: only root can read this server's run record" >&2
    exit 4
  fi
  # The directory may have been removed since it was found, and then anybody can use its name.
  [ "${PWD##*/}" = "${1##*/}" ] && [ .. -ef /var/tmp ] && [ -n "$(trusted . -maxdepth 0)" ] || exit 6
  command -v flock >/dev/null || fail "flock not found; install util-linux"
  exec 9<.
  flock 9 || exit 1
  [ . -ef "$1" ] && [ ! -L "$1" ] || exit 6
}

access() { # DIRECTORY
  enter "$1"
  if [ "$revision" = read ]; then
    [ ! -e record ] || cat record
    return
  fi
  trap '[ -e record ] || { rm -f record.new; rmdir "$PWD" 2>/dev/null; }' EXIT
  if [ -e record ]; then
    [ "$(sha256sum <record)" = "$revision  -" ] || exit 5
  else
    # Of two writers who have each made a directory, at least one sees that of the other.
    [ "$(directories)" = "$1" ] || exit 6
    [ -z "$revision" ] || exit 5
  fi
  write_record
}

cd / || exit 1
revision=$2
case $1 in
  as-user) name=$3 address=$4 user=$self ;;
  container)
    socket=${3:-$(stat -Lc '%u %A %g' "$5")} || exit 1
    engine=$(readlink -f "$5" | cksum) # Two engines of a host may use the same names.
    name=natsctl-container-$4-${engine%% *} user=${socket%% *} address=${socket%% *}
    case $socket in '0 '?????w*) group=${socket##* } ;; esac
    # An access list or a mode may admit further users, whose records then count only for themselves.
    case " $self $(id -G) " in ' 0 '* | *" ${group:--} "*) ;; *) user=$self group='' ;; esac ;;
  process)
    name=natsctl-$4 user=$3 address=${5:-any}
    [ "$self" = 0 ] || user=$self
    found=$(listener "$4" "$address")
    if [ -n "$found" ]; then address=${found% *}; else found=$(listener "$6" "$address"); fi
    user=${user:-${found#* }}
    [ -n "$user" ] || for user in $(sed -n '/^user [0-9]*$/ { s/user //p; q; }' "$7/context" 2>/dev/null) $(stat -Lc %u "$8" 2>/dev/null) ''; do
      [ "${user:-0}" = 0 ] || [ -z "$(directories ! -user 0)" ] || break
    done ;;
esac
[ "$1" = as-user ] || echo "natsctl-record ${socket:-$user}"
user=${user:-0}

# Root keeps a directory for itself only while it cannot tell the server's user. What that user has written before is out of date.
for directory in $(directories -user 0) ''; do break; done
if [ "$self" = 0 ] && [ "$user" != 0 ] && [ -n "$directory" ]; then
  [ "$revision" != read ] || { user=0; access "$directory"; exit; }
  # shellcheck disable=SC2046
  [ ! -e "$directory/record" ] || as_user rm -rf $(directories ! -user 0)
  owner=$user
  (user=0 enter "$directory" && find . -depth -exec chown "$owner" {} +) || exit
fi
if [ "$self" = 0 ] && [ "$user" != 0 ]; then
  # shellcheck disable=SC2016
  as_user sh -c 'eval "$1"' natsctl "$script" as-user "$revision" "$name" "$address"
  exit
fi

[ -n "$directory" ] || for directory in $(directories); do [ ! -e "$directory/record" ] || break; done
if [ -z "$directory" ]; then
  case $revision in read) exit 0 ;; ?*) exit 5 ;; esac
  directory=$(mktemp -d "/var/tmp/$name@$address.XXXXXX") || exit 1
  [ -z "$group" ] || { chgrp "$group" "$directory" && chmod 2770 "$directory"; } || exit 1
fi
access "$directory"
