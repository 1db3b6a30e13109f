# Functions that record the attributes of a server process, and start another one with them (server_context.h). They precede
# host_script.sh, whose helpers they use.

# PID: sets `user`, `group`, `groups` and `capabilities`, and all four as `identity`: "101:102:102,110:0000000000000400". Anybody can
# give a process more privileges than its owner has, with a user namespace or with a program that is setuid or has capabilities. Those do
# not count, apart from the right to listen on low ports. `permitted` has the capabilities with them.
read_identity() {
  user=
  is_number "$1" || return 1
  while read -r heading first rest; do
    case $heading in
      Uid:) user=$first ;;
      Gid:) group=$first ;;
      Groups:) groups=$first; for first in $rest; do groups=$groups,$first; done ;;
      CapPrm:) permitted=$first capabilities=0 ;;
      CapAmb:) capabilities=$first; break ;;
    esac
  done <"/proc/$1/status"
  [ -n "$user" ] || return 1
  if [ "$user" = 0 ] || [ $((0x$permitted)) = 0 ]; then
    capabilities=$permitted
  elif [ "$(cat "/proc/$1/uid_map" 2>/dev/null)" = "$(cat /proc/self/uid_map 2>/dev/null)" ]; then
    capabilities=$(printf %016x $((0x$capabilities | 0x$permitted & 0x400)))
  else
    capabilities=0000000000000000
  fi
  identity=$user:$group:$groups:$capabilities
}

# PID -> the attributes that the process inherited from its parent, as lines "NAME VALUE"
attributes() {
  read_identity "$1" || return 1
  printf '%s\n' "user $user" "group $group" "groups $groups" "capabilities $capabilities"
  [ "$permitted" = "$capabilities" ] || echo "file-capabilities $permitted"
  awk '
    BEGIN {
      count = split("cpu time,cpu,file size,fsize,data size,data,stack size,stack,core file size,core,resident set,rss," \
        "processes,nproc,open files,nofile,locked memory,memlock,address space,as,file locks,locks,pending signals,sigpending," \
        "msgqueue size,msgqueue,nice priority,nice,realtime priority,rtprio,realtime timeout,rttime", words, ",")
      for (i = 1; i < count; i += 2) option[words[i]] = words[i + 1]
      count = split("Umask:,umask,CapBnd:,bounding,NoNewPrivs:,no-new-privileges,Cpus_allowed_list:,processors", words, ",")
      for (i = 1; i < count; i += 2) key[words[i]] = words[i + 1]
    }
    FILENAME ~ /status$/ && $1 in key { print key[$1], $2 }
    FILENAME ~ /limits$/ && FNR > 1 {
      name = substr($0, 5, 21)
      sub(/ +$/, "", name)
      split(substr($0, 27), at, " ")
      if (name in option) print "limit", option[name] "=" at[1] ":" at[2]
    }
    FILENAME ~ /oom_score_adj$/ { print "oom_score_adj", $1 }
    FILENAME ~ /cgroup$/ { print "cgroup", $0 }
    FILENAME ~ /stat$/ && NF > 40 && /\) / {
      sub(/.*\) /, "")
      print "nice", $17
      print "scheduler", $39, $38
    }' "/proc/$1/status" "/proc/$1/limits" "/proc/$1/oom_score_adj" "/proc/$1/cgroup" "/proc/$1/stat"
  echo "io $(exec ionice -p "$1" 2>/dev/null)"
  # Ignores the mount namespace: a private /tmp does not make a container, but another root directory does.
  stat -Lc 'namespace %d:%i' "/proc/$1/ns/net" "/proc/$1/ns/pid" "/proc/$1/ns/user" "/proc/$1/root/" 2>/dev/null || ! is_root ||
    for entry in ns/net ns/pid ns/user root/; do peek "$1" $entry stat -Lc 'namespace %d:%i' 2>/dev/null && echo "$reply"; done
  :
}

capability_words() { # 400: sets `words` to -all,+cap_10
  words=-all
  bit=0
  while [ $((0x$1 >> bit)) != 0 ]; do
    [ $((0x$1 >> bit & 1)) = 0 ] || words=$words,+cap_$bit
    bit=$((bit + 1))
  done
}

# LINE OWN: true for a line of /proc/PID/cgroup that names another login session of natsctl's user, which only root could join. It is
# equivalent to natsctl's own, unless processes are killed at logout.
is_equivalent_session() {
  case $1 in */session-*.scope) ;; *) return 1 ;; esac
  case $2 in *"$newline${1%/*}"/*) ! is_root && loginctl show-session -p KillUserProcesses 2>/dev/null | grep -q '=no$' ;; *) false ;; esac
}

# FUNCTION KIND ATTRIBUTES: calls `root` or `spawn` to start a process that has these attributes, and runs the input as a script. Without a
# user, it belongs to natsctl's. See op_start for KIND. Prints "lost NAME VALUE" for attributes that cannot be set.
launch() {
  starter=$1 session=$2 parent=$$
  shift 2
  ! is_root || parent=$PPID
  own=$newline$(given='' route='' && attributes "$parent")$newline
  available=${own#*"${newline}bounding "}
  available=${available%%"$newline"*}
  user='' group='' groups='' capabilities=0 bounding=$available differs='' rest=$1$newline
  set --
  while [ -n "$rest" ]; do
    line=${rest%%"$newline"*} rest=${rest#*"$newline"}
    case $line in
      '' | output\ *) continue ;;
      user\ *) user=${line#* } ;;
      group\ *) group=${line#* } ;;
      groups\ *) groups=${line#* } ;;
      capabilities\ *) capabilities=${line#* } ;;
      bounding\ *) bounding=${line#* } ;;
    esac
    case $own in *"$newline$line$newline"*) continue ;; esac
    case ${line%% *} in
      user | group | groups | capabilities) differs=yes ;;
      bounding) is_root || echo "lost $line" ;;
      *) is_equivalent_session "$line" "$own" || set -- "$@" "$line" ;;
    esac
  done
  if ! is_root; then
    [ -z "$differs" ] || echo "lost user $user:$group:$groups:$capabilities"
    [ "$session" != trial ] || session='command' # natsctl can end it
    "$starter" start "$session" '' '' "$@"
    return
  fi
  identity=${user:+$user:$group:$groups:$capabilities}
  # A program that root starts has the whole bounding set, and setpriv ignores the capabilities that are not available.
  [ "$user" != 0 ] || bounding=$capabilities
  [ $((0x$bounding & ~0x$available)) = 0 ] || echo "lost $([ "$user" = 0 ] && echo capabilities || echo bounding) $bounding"
  if [ "$bounding" = "$available" ]; then bounding=''; else capability_words "$bounding" && bounding=$words; fi
  for_root "${identity:-$login}"
  "$starter" start "$session" "$words" "$bounding" "$@"
}
