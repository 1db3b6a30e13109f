# shellcheck shell=sh
# Stores a server's run record or history in a directory of /var/tmp; see host_record_store.h. It never runs as root: record_owner.sh chooses a user.
#
#   sh -c SCRIPT natsctl REVISION USER NAME ADDRESS GROUP WORKER
#
# A directory counts if it belongs to USER, to GROUP, or to WORKER, who stands in for root. With the REVISION "read", the output is the
# text, and with "find" the directories of USER. Otherwise stdin is the new text, followed by the line "natsctl-end". The revision "any"
# discards the previous text. Exit status: 0, 1 (failed), 4 (needs root), 5 (the record has another revision) or 6 (try again).
set -fu
export LC_ALL=C
umask 007
revision=$1 user=$2 name=$3 address=$4 group=$5 worker=$6

fail() { echo "$*" >&2; exit 1; }

# FIND_ARGUMENT... -> those of the directories that belong to somebody who controls the server. It replaces the shell.
trusted() { exec find "$@" -type d ! -perm -002 \( -user "$worker" -o -user "$user" ${group:+-o -group "$group"} \) 2>/dev/null; }

find_directories() { # [FIND_TEST...]: sets `directories`
  [ "$address" = any ] && pattern='*' || pattern=$address
  directories=$(trusted /var/tmp/ -maxdepth 1 \( -name "$name@$pattern.*" -o -name "$name@any.*" \) ! -name '*[!A-Za-z0-9@._-]*' "$@")
  case $directories in /var/tmp/*/var/tmp/*) directories=$(echo "$directories" | sort) ;; esac
}

# Replaces the file `record` of the working directory with stdin.
write_record() {
  text=$(cat)
  case $text in *natsctl-end) text=${text%?natsctl-end} ;; *) fail "the run record was truncated in transit" ;; esac
  if [ -z "$text" ]; then
    rm -f record record.new || exit 1
  elif { printf %s "$text" 2>/dev/null >record.new || printf %s "$text" | cat >record.new; } && sync record.new; then # cat names the cause.
    # systemd-tmpfiles deletes files in /var/tmp after 30 days, unless they have the sticky bit.
    case $name in natsctl.history-*) chmod +t record.new ;; esac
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
    find_directories
    [ "$directories" = "$1" ] || exit 6
    [ -z "$revision" ] || exit 5
  fi
  write_record
}

cd / || exit 1
case $revision in
  find) find_directories -user "$user"; printf %s "$directories"; exit ;;
  any) worker=$user revision=''; find_directories; for directory in $directories; do rm -rf "$directory"; done ;;
esac
find_directories -user "$worker"
for directory in $directories ''; do break; done
[ -n "$directory" ] || { find_directories; for directory in $directories; do [ ! -e "$directory/record" ] || break; done; }
if [ -z "$directory" ]; then
  case $revision in read) exit 0 ;; ?*) exit 5 ;; esac
  directory=$(mktemp -d "/var/tmp/$name@$address.XXXXXX") || exit 1
  [ -z "$group" ] || { chgrp "$group" "$directory" && chmod 2770 "$directory"; } || exit 1
fi
access "$directory"
