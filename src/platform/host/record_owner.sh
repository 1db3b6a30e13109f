# Functions that choose the user who accesses a server's run record or history with record.sh. They precede host_script.sh, whose helpers they use.

# PORT ADDRESS -> "ADDRESS USER" of the listener. It replaces the shell.
listening_user() {
  exec awk -v port="$1" -v address="$2" 'BEGIN {
    port = sprintf(":%04X", port)
    for (i = 1; i < ARGC && !exact; i++) while ((getline <ARGV[i]) > 0 && ($4 == "0A" || $1 == "sl")) { # Listeners come first.
      if (substr($2, length($2) - 4) != port) continue
      if ($2 == address port) { exact = address " " $8; break }
      else if ($2 ~ /^0+:/) everywhere = everywhere ? everywhere : "any " $8
      else if (address == "any") other = others++ ? "" : "any " $8
    }
    print (exact ? exact : everywhere ? everywhere : other) }' /proc/net/tcp /proc/net/tcp6
}

has_record() { [ -n "$(sh -c "$record_script" natsctl find "$1" "$name" "$address" '' "$1")" ]; } # USER

# OWNER PORT ADDRESS MONITOR_PORT DIR CONFIG: sets `name`, `address`, and `user` to who controls the server, or to nothing
find_process_record() {
  name=$document-$2 user=$1 address=${3:-any} group=''
  is_root || user=$self
  found=$(listening_user "$2" "$address")
  if [ -n "$found" ]; then address=${found% *}; else found=$(listening_user "$4" "$address"); fi
  user=${user:-${found#* }}
  [ -n "$user" ] || for user in $(read_context "$5" && find_line 'user ' "$reply" && echo "$value") $(with_file "$6" stat -Lc %u 2>/dev/null) ''; do
    [ "${user:-0}" = 0 ] || ! has_record "$user" || break
  done
  record_owner=$user
}

# OWNER NAME SOCKET: the same for a container, which the users of the engine's socket control. Also sets their `group`.
find_container_record() {
  record_owner=${1:-$(with_file "$3" stat -Lc '%u %A %g')} && [ -n "$record_owner" ] || exit 1
  engine=$(resolve "$3" && echo "$reply" | cksum) # Two engines of a host may use the same names.
  name=$document-container-$2-${engine%% *} user=${record_owner%% *} address=${record_owner%% *} group=''
  case $record_owner in '0 '?????w*) group=${record_owner##* } ;; esac
  # An access list or a mode may admit further users, whose records then count only for themselves.
  is_root || case " $(id -G) " in *" ${group:--} "*) user=$self ;; *) user=$self group='' ;; esac
}

# USER REVISION [last]: runs record.sh as that user. With "last", that may replace the shell.
access_record() {
  last=${3-}
  set -- sh -c "$record_script" natsctl "$2" "$1" "$name" "$address" "$group" $worker
  if is_root && [ "$6$group" != $worker ]; then
    streaming as_user "$6:${group:-65534}::0" env PATH="$PATH" "$@"
  elif [ -n "$given" ]; then
    printf %s "$given" | "$@"
  else
    ${last:+exec} "$@"
  fi
}

# REVISION. The worker keeps the record of root, and of a server whose user is unknown. Once that user is known, the next write hands the
# record over. What the user has written before is out of date.
share_record() {
  is_root || { access_record "$user" "$1" last; return; }
  [ "${user:-0}" != 0 ] || { access_record $worker "$1" last; return; }
  has_record $worker || { access_record "$user" "$1"; return; }
  [ "$1" != read ] || { access_record $worker read; return; }
  input=$(cat)
  with_input "$input" access_record $worker "$1" || return
  with_input "$input" access_record "$user" any || return 0
  with_input "${newline}natsctl-end" access_record $worker "$(printf %s "${input%?natsctl-end}" | sha256sum | cut -d' ' -f1)" 2>/dev/null || :
}

# DOCUMENT KIND REVISION WORD...: DOCUMENT begins the name of the directory. The first line of the output says who controls the server, and
# is empty while that is unknown.
access_document() {
  document=$1 arg_kind=$2 arg_revision=$3
  shift 3
  "find_${arg_kind}_record" "$@" </dev/null
  echo "$record_owner"
  share_record "$arg_revision"
}
