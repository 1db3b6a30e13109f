# Functions that run a program as a server. They precede host_script.sh and every script that starts a server (server_context.h).
# They require a POSIX shell and awk, and other programs only if attributes differ.

# The echo of dash would turn a backslash and an "n" in a name into a line end.
echo() { printf '%s\n' "$*"; }
newline='
'

# PID: sets `user`, `group`, `groups` and `capabilities`, and all four as `identity`: "101:102:102,110:0000000000000400". Anybody can
# give a process more privileges than its owner has, with a user namespace or with a program that is setuid or has capabilities. Those do
# not count, apart from the right to listen on low ports. `permitted` has the capabilities with them.
read_identity() {
  user=
  while read -r key first rest; do
    case $key in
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
    FILENAME ~ /stat$/ && NF > 40 {
      sub(/.*\) /, "")
      print "nice", $17
      print "scheduler", $39, $38
    }' "/proc/$1/status" "/proc/$1/limits" "/proc/$1/oom_score_adj" "/proc/$1/cgroup" "/proc/$1/stat"
  echo "io $(ionice -p "$1" 2>/dev/null)"
  # Ignores the mount namespace: a private /tmp does not make a container, but another root directory does.
  stat -Lc 'namespace %d:%i' "/proc/$1/ns/net" "/proc/$1/ns/pid" "/proc/$1/ns/user" "/proc/$1/root/" 2>/dev/null
  :
}

capability_words() { # 400 -> -all,+cap_10
  words=-all
  bit=0
  while [ $((0x$1 >> bit)) != 0 ]; do
    [ $((0x$1 >> bit & 1)) = 0 ] || words=$words,+cap_$bit
    bit=$((bit + 1))
  done
  echo "$words"
}

# IDENTITY -> the options of setpriv that switch to it
identity_options() (
  IFS=:
  # shellcheck disable=SC2086
  set -- $1
  printf '%s' "--reuid $1 --regid $2"
  if [ -n "$3" ]; then printf '%s' " --groups $3"; else printf '%s' ' --clear-groups'; fi
  [ "$1" = 0 ] || { words=$(capability_words "$4") && printf '%s' " --inh-caps $words"; }
  [ "$1" = 0 ] || [ "$words" = -all ] || printf '%s' " --ambient-caps $words" )

# Moves this process to the control group in a line of /proc/PID/cgroup, and creates the group if it was removed after its last
# process exited. Another login session of the same user is equivalent, unless processes are killed at logout.
join_cgroup() {
  path=${1#*:}
  controller=${path%%:*}
  path=${path#*:}
  case $controller in
    '') at=/sys/fs/cgroup; [ -e "$at/cgroup.procs" ] || at=$at/unified ;;
    *) at=/sys/fs/cgroup/${controller#name=} ;;
  esac
  mkdir -p "$at$path" && echo $$ >"$at$path/cgroup.procs" && return
  at=$(sed -n "s/^${1%%:*}:[^:]*://p" "/proc/$$/cgroup")
  case $path in
    */session-*.scope) [ "${path%/*}" = "${at%/*}" ] && loginctl show-session -p KillUserProcesses | grep -q '=no$' ;;
    *) false ;;
  esac
}

# "NAME VALUE"...: applies the attributes to this shell where they differ. Those that can only be set for the next program are stored
# in `become`; start it with `exec $become PROGRAM`. Prints "lost NAME VALUE" for attributes that cannot be set.
take_attributes() {
  own=$newline$(attributes $$)$newline
  become='' switches='' user='' group='' groups='' capabilities=0
  available=${own#*"${newline}bounding "}
  available=${available%%"$newline"*}
  bounding=$available
  for line; do
    name=${line%% *} value=${line#* }
    case $name in
      user) user=$value ;;
      group) group=$value ;;
      groups) groups=$value ;;
      capabilities) capabilities=$value ;;
      bounding) bounding=$value ;;
    esac
    case $own in *"$newline$line$newline"*) continue ;; esac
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
      bounding) [ "$(id -u)" = 0 ] && switches=yes ;;
      user | group | groups | capabilities) switches=yes ;;
      *) false ;;
    esac >/dev/null 2>&1 || echo "lost $name $value"
  done
  if [ -n "$switches" ]; then
    if [ "$(id -u)" != 0 ] || ! command -v setpriv >/dev/null; then
      echo "lost user $user:$group:$groups:$capabilities"
    else
      # A program that root starts has the whole bounding set.
      if [ "$user" = 0 ]; then bounding=$capabilities; fi
      # setpriv ignores those that this process does not have.
      [ $((0x$bounding & ~0x$available)) = 0 ] || echo "lost $([ "$user" = 0 ] && echo capabilities || echo bounding) $bounding"
      become="$become $(identity_options "$user:$group:$groups:$capabilities") --bounding-set $(capability_words "$bounding")"
    fi
  fi
  [ -z "$become" ] || become="$(command -v setpriv)$become"
}
