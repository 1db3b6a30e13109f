# Functions that start a server with the context of its predecessor. They precede host_script.sh and every script that starts a
# server (server_context.h). Require a POSIX shell and awk; other programs only if attributes differ.

# PID -> the attributes that the process inherited from its parent, as lines "NAME VALUE"
attributes() {
  awk '
    BEGIN {
      count = split("cpu time,cpu,file size,fsize,data size,data,stack size,stack,core file size,core,resident set,rss," \
        "processes,nproc,open files,nofile,locked memory,memlock,address space,as,file locks,locks,pending signals,sigpending," \
        "msgqueue size,msgqueue,nice priority,nice,realtime priority,rtprio,realtime timeout,rttime", words, ",")
      for (i = 1; i < count; i += 2) option[words[i]] = words[i + 1]
      split("Uid:,user,Gid:,group,Umask:,umask,CapPrm:,capabilities,CapBnd:,bounding,NoNewPrivs:,no-new-privileges,Cpus_allowed_list:,processors",
        words, ",")
      for (i = 1; i < 14; i += 2) key[words[i]] = words[i + 1]
    }
    FILENAME ~ /status$/ {
      if ($1 in key) print key[$1], ($1 ~ /id:$/ ? $3 : $2)
      if ($1 == "Groups:") { $1 = ""; gsub(/^ +| +$/, ""); gsub(/ +/, ","); print "groups", $0 }
    }
    FILENAME ~ /limits$/ && FNR > 1 {
      name = substr($0, 5, 21)
      sub(/ +$/, "", name)
      split(substr($0, 27), at, " ")
      if (name in option) print "limit", option[name] "=" at[1] ":" at[2]
    }
    FILENAME ~ /oom_score_adj$/ { print "oom_score_adj", $1 }
    FILENAME ~ /cgroup$/ { print "cgroup", $0 }
    FILENAME ~ /stat$/ {
      sub(/.*\) /, "")
      print "nice", $17
      print "scheduler", $39, $38
    }' "/proc/$1/status" "/proc/$1/limits" "/proc/$1/oom_score_adj" "/proc/$1/cgroup" "/proc/$1/stat"
  echo "io $(ionice -p "$1" 2>/dev/null)"
  # Ignores the mount namespace: a private /tmp does not make a container, but another root directory does.
  stat -Lc 'namespace %d:%i' "/proc/$1/ns/net" "/proc/$1/ns/pid" "/proc/$1/ns/user" "/proc/$1/root/" 2>/dev/null
}

capability_words() { # 400 -> -all,+cap_10
  words=-all
  bit=0
  while [ "$bit" -le "$(cat /proc/sys/kernel/cap_last_cap)" ]; do
    [ $((0x$1 >> bit & 1)) = 0 ] || words=$words,+cap_$bit
    bit=$((bit + 1))
  done
  echo "$words"
}

# STREAM DEVICE:INODE FILE -> lets this process append its stdout (1) or stderr (2) to the file, if it is still the same one
append_output() {
  [ -f "$3" ] || [ -c "$3" ] || return 0
  { command exec 3>>"$3"; } 2>/dev/null || return 0
  if [ "$(stat -Lc %d:%i "/proc/$$/fd/3")" = "$2" ]; then
    if [ "$1" = 1 ]; then exec >&3; else exec 2>&3; fi
  fi
  exec 3>&-
}

# Moves this process to the control group in a line of /proc/PID/cgroup, and creates the group if it was removed after its last
# process exited. Another login session of the same user is equivalent, unless processes are killed at logout.
join_cgroup() {
  path=${1#*:}
  controller=${path%%:*}
  path=${path#*:}
  case $controller in
    '') at=/sys/fs/cgroup; [ -e $at/cgroup.procs ] || at=$at/unified ;;
    *) at=/sys/fs/cgroup/${controller#name=} ;;
  esac
  mkdir -p "$at$path" && echo $$ >"$at$path/cgroup.procs" && return
  at=$(sed -n "s/^${1%%:*}:[^:]*://p" "/proc/$$/cgroup")
  case $path in
    */session-*.scope) [ "${path%/*}" = "${at%/*}" ] && loginctl show-session -p KillUserProcesses | grep -q '=no$' ;;
    *) false ;;
  esac
}

# Applies the attributes on stdin to this shell where they differ. Attributes that can only be set for the next program are stored
# in `become`; start it with `exec $become PROGRAM`. Prints "lost NAME VALUE" for attributes that cannot be set.
take_attributes() {
  own=$(attributes $$)
  become=
  identity=same
  user='' group='' groups='' capabilities=0
  available=$(echo "$own" | sed -n 's/^bounding //p')
  bounding=$available
  while read -r name value; do
    case $name in
      user) user=$value ;;
      group) group=$value ;;
      groups) groups=$value ;;
      capabilities) capabilities=$value ;;
      bounding) bounding=$value ;;
    esac
    case "
$own
" in *"
$name${value:+ $value}
"* | *"
$name $value
"*) continue ;; esac
    case $name in
      limit) prlimit --pid $$ "--$value" ;;
      umask) umask "$value" ;;
      nice) renice "$value" -p $$ ;;
      scheduler)
        case ${value% *} in 0) policy=o ;; 1) policy=f ;; 2) policy=r ;; 3) policy=b ;; 5) policy=i ;; *) false ;; esac &&
          chrt "-$policy" -p "${value#* }" $$ ;;
      io)
        case $value in idle*) class=3 ;; best*) class=2 ;; real*) class=1 ;; *) class=0 ;; esac
        ionice -c "$class" -n "${value##* }" -p $$ || ionice -c "$class" -p $$ ;;
      processors) taskset -pc "$value" $$ ;;
      oom_score_adj) echo "$value" >"/proc/$$/oom_score_adj" ;;
      cgroup) join_cgroup "$value" ;;
      no-new-privileges) [ "$value" = 0 ] || become="$become --no-new-privs" ;;
      output)
        file=${value#* }
        [ "${file%% *}" != - ] && [ -w "${file#* }" ] && [ "$(stat -Lc %d:%i "${file#* }")" = "${file%% *}" ] ;;
      bounding) [ "$(id -u)" = 0 ] && identity=other ;;
      user | group | groups | capabilities) identity=other ;;
      *) false ;;
    esac >/dev/null 2>&1 || echo "lost $name $value"
  done
  if [ $identity = other ]; then
    if [ "$(id -u)" != 0 ] || ! command -v setpriv >/dev/null; then
      echo "lost user $user:$group:$groups:$capabilities"
    else
      # A program that root starts has the whole bounding set.
      if [ "$user" = 0 ]; then bounding=$capabilities; fi
      # setpriv ignores those that this process lacks.
      [ $((0x$bounding & ~0x$available)) = 0 ] || echo "lost $([ "$user" = 0 ] && echo capabilities || echo bounding) $bounding"
      become="$become --reuid $user --regid $group --bounding-set $(capability_words "$bounding")"
      if [ -n "$groups" ]; then become="$become --groups $groups"; else become="$become --clear-groups"; fi
      words=$(capability_words "$capabilities")
      [ "$user" = 0 ] || [ "$words" = -all ] || become="$become --inh-caps $words --ambient-caps $words"
    fi
  fi
  [ -z "$become" ] || become="$(command -v setpriv)$become"
}
