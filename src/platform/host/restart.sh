# Functions that stop and start a server in a job: a process on the host that runs independently of natsctl (I27). They precede
# host_script.sh, whose helpers they use. The job is the host script again. It has the process name restart/PORT, by which every
# operator can find it. No file can have that name, so an untrusted user cannot give it to a setuid binary.
#
# NODE stands for the five words DIR PORT HOST PIDFILE UNIT.

read_clock() { IFS=. read -r now _ </proc/uptime; }

# PID SECONDS: pauses for at most that time, and not much longer than the process runs. tail saves many sleeps, but takes a zombie for a running
# process, so this is only for a child of systemd, which leaves none. BusyBox has no --pid.
pause_while_running() {
  start_ticks "$1" >/dev/null
  # shellcheck disable=SC2086
  set -- "$1" "$2" ${stat##*) }
  [ -n "$ticks" ] && read -r process_name 2>/dev/null <"/proc/$4/comm" && [ "$process_name" = systemd ] || { sleep 0.05; return; }
  timeout "$2" tail --pid="$1" -s 0.02 -f /dev/null 2>/dev/null
  case $? in 0 | 124) ;; *) sleep 0.05 ;; esac
}

# SECONDS PAUSE COMMAND...: repeats the command until it succeeds. PAUSE is a number of seconds, or "exit:PID".
within() {
  read_clock
  deadline=$((now + $1)) pause=$2
  shift 2
  until "$@"; do
    read_clock
    [ "$now" -le "$deadline" ] || return 1
    case $pause in exit:*) pause_while_running "${pause#*:}" $((deadline - now + 1)) ;; *) sleep "$pause" ;; esac
  done
}

# PID START: true if even its last thread has ended, so that its ports and files are free
has_exited() {
  start_ticks "$1" >/dev/null
  # shellcheck disable=SC2086
  set -- "$2" ${stat##*) }
  [ -z "$stat" ] || [ "${21-}" != "$1" ] || [ "$2 ${19}" = 'Z 1' ]
}

wait_for_job() { ! exists "$1/lock" || root inspect "$1/lock" unlocked; } # DIR

# OPERATION LOCK LOG TEXT VERB WORD...: runs the verb in a session of its own; see op_job. TEXT is shell code that precedes the script, and
# may contain secrets.
run_in_job() {
  operation=$1 lock=$2 log=$3 text=$4$newline$script
  shift 4
  # The job inherits this script's PATH and LC_ALL, which the operator's commands must not see.
  [ -n "${natsctl_environment-}" ] || { quote "$(login_environment)" && text=natsctl_environment=$quoted$newline$text; }
  with_input "$text" root "$operation" "$scope" "$lock" "$log" sh -c 'script=$(cat); eval "$script"' natsctl-job "job${scope:+,user}" '' "$@"
}

# LOCK VERB WORD...: runs the verb to its end, even if natsctl exits
run_detached() { lock=$1 && shift && run_in_job job "$lock" '' '' "$@"; }

# LOCK LOG TEXT VERB WORD...: starts the verb in the background, and prints its output until it closes stdout
start_detached() { printf %s "$(run_in_job detached_job "$@" 2>&1)"; }

# PREFIX...: sets `processes` to the PIDs whose names begin with one of them. A process can have any name.
find_processes() {
  processes=''
  set +f
  for process in /proc/[0-9]*; do
    read -r process_name 2>/dev/null <"$process/comm" || continue
    for prefix; do case $process_name in "$prefix"*) processes="$processes ${process#/proc/}" ;; esac; done
  done
  set -f
}

# PID: true if it runs a server, under any name. Other binaries are read only for processes that catch SIGUSR1, SIGUSR2 and SIGURG, as
# every Go program does. Without access to the process, its first argument stands in for its binary. natsctl's own test servers
# do not count; see test_processes.cc.
is_server_process() {
  read -r process_name 2>/dev/null <"/proc/$1/comm" || return 1
  case $process_name in nats-server* | nats-broker*) return 0 ;; natsctl-running | natsctl-target) return 1 ;; esac
  start_ticks "$1" >/dev/null
  # shellcheck disable=SC2086
  set -- "$1" ${stat##*) }
  is_number "${33-}" && [ $((${33} & 0x400a00)) = $((0x400a00)) ] || return 1
  find_program_of "$1" 2>/dev/null || reply=$(words_of "$1" '' 2>/dev/null | head -n 1)
  is_path "$reply" && is_server_binary "${reply% (deleted)}"
}

find_servers() { # sets `processes` to their PIDs
  find_processes ''
  # shellcheck disable=SC2086
  set -- $processes
  processes=''
  for process; do ! is_server_process "$process" || processes="$processes $process"; done
}

# NODE MONITOR_PORT PID: true if a job has not started the next server yet. PID is the node's server, if one is found. Sets `job`, and
# `stopped` to the process that it stops.
is_restarting() {
  find_processes "restart/$2"
  for job in $processes; do
    job=/proc/$job
    read -r name 2>/dev/null <"$job/comm" && [ "$name" = "restart/$2" ] && [ "$job/net/tcp" -ef /proc/net/tcp ] &&
      find_user "${job#/proc/}" && job_user=$user || continue
    # Anybody can give a process that name. In lame duck mode, only the monitoring port shows the server's user.
    [ "$job_user" = $worker ] || [ "$job_user" = "$own_user" ] ||
      { find_listener "$6" "$3" && grep -qsE " $job_user +0 $inode " /proc/net/tcp /proc/net/tcp6; } || continue
    { for _ in 1 2 3 4 5 6 7; do read -r _; done; read -r stopped && read -r job_directory; } <<END && is_number "$stopped" || continue
$(exec tr '\n\0' ' \n' 2>/dev/null <"$job/cmdline")
END
    if [ "$job_directory" = "$1" ]; then
      has_successor "$1" || is_in_start_post "$5" "${7:-$stopped}" || return 0
    elif [ "${7:-$stopped}" = "$stopped" ]; then
      return 0
    fi
  done
  return 1
}

has_successor() { # DIR: true if the recorded server runs, and is not the process `stopped`
  read_server "$1" && [ "$recorded" != "$stopped" ] && ! has_exited "$recorded" "$recorded_start"
}

# UNIT PID: true if the unit's next server is running, although `systemctl start` still waits for ExecStartPost
is_in_start_post() { [ -n "$1" ] && [ "$2" != "$stopped" ] && property SubState "$1" && [ "$value" = start-post ]; }

listeners_of() { # PID -> its lines of `listening`
  { sockets "$1" socket; listening; } | awk '$1 == "socket" { own[$2]; next } $2 in own'
}

# NODE MONITOR_PORT: like find_server, but also finds a server that is recovering its store, and so listens only on its monitoring port
find_any_server() {
  find_server "$@"
  [ -z "$found$5" ] && [ "$2" != 0 ] && find_listener "$6" "$3" && find_servers || return 0
  for found in $processes ''; do
    [ -z "$found" ] || [ "$(listeners_of "$found" | cut -d' ' -f2)" = "$inode" ] && break
  done
}

observe() { # NODE MONITOR_PORT: sets `pid` to the node's server, and returns whether it is being restarted
  read_unit "$5" && find_any_server "$@"
  pid=$found
  is_restarting "$1" "$2" "$3" "$4" "$5" "$6" "$pid" && return
  start_ticks "${pid:-0}" >/dev/null
  [ -n "$ticks" ] || { read_unit "$5" && find_any_server "$@"; pid=$found; } # A job may have ended just now.
  return 1
}

has_job_ended() { [ ! -e "$job/net/tcp" ] || has_successor "$1"; } # DIR, after is_restarting

# NODE MONITOR_PORT: waits a moment for a job. Prints "restarting yes", and "stopping yes" until the old server has exited. Without a job,
# prints the server and the error of the last job.
report_start() {
  while observe "$@"; do
    within 1 "exit:$stopped" has_job_ended "$1" && continue
    echo "restarting yes"
    start_ticks "$stopped" >/dev/null
    [ -z "$ticks" ] || echo "stopping yes"
    return
  done
  [ -z "$pid" ] || { start_ticks "$pid" >/dev/null; printf '%s\n' "pid $pid" "start $ticks"; }
  ! exists "$1/job.failed" || with_file "$1/job.failed" tail -n 5 | sed 's/^/failure /'
}

# NODE MONITOR_PORT PID START SIGNAL SECONDS USER ATTRIBUTES KIND WORD...: starts a job that stops the process, unless PID is 0, and then
# starts a server of that user. Returns when the job has sent the signal. KIND and its words are one of these:
#
#   unit THEN              THEN is "start" or "reboot"
#   command STOP           stdin is a script that runs the operator's start command
#   process TTL NAME       stdin is a script that replaces itself with the server
#
# The script runs with the ATTRIBUTES of `launch`.
begin_job() {
  dir=$1 port=$2 host=$3 pid_file=$4 unit=$5 monitor_port=$6 old=$7 lock='' log='' text=''
  [ "$old" = 0 ] || alive "$7" "$8" || { echo "process $7 is no longer running" >&2; exit 2; }
  read_unit "$unit"
  if is_restarting "$@" && [ "$stopped" = "$old" ]; then
    [ "$old" = 0 ] || [ "$9" != INT ] || root signal INT "$old" || :
    return
  fi
  if [ -n "$unit" ]; then
    remember_program "$dir" "$unit"
  else
    is_staged "$dir/current" || fail "$dir has no active release; start the server manually"
    text=$(cat) lock=$dir/lock log=$dir/job.log
    case $text in *'# end') ;; *) fail "the start script was truncated in transit" ;; esac
  fi
  shift 7
  quote "$text"
  taken=$(run_in_job detached_job "$lock" "$log" "start_script=$quoted" job "$old" "$dir" "$port" "$host" "$pid_file" "$unit" "$monitor_port" "$@" 2>&1)
  [ "${taken##*[!a-z]}" = taken ] || fail "failed to launch the restart job: $taken$([ -z "$log" ] || with_file "$log" tail -n 3)"
}

# ---- in the job

run_job() { # PID NODE MONITOR_PORT START SIGNAL SECONDS USER ATTRIBUTES KIND WORD...
  old=$1 dir=$2 port=$3 host=$4 pid_file=$5 unit=$6 monitor_port=$7 old_start=$8 signal=$9
  seconds=${10} expected_user=${11} next_attributes=${12} kind=${13} stop='' node_directory=$2
  shift 13
  cd / && printf 'restart/%s' "$port" >"/proc/$$/task/$$/comm" || exit 1
  [ "$kind $signal" != 'command INT' ] || stop=$1
  [ "$old" = 0 ] || [ -n "$stop" ] || has_exited "$old" "$old_start" || root signal "$signal" "$old" || exit 1
  (echo taken) # natsctl may be gone, and then this gets SIGPIPE.
  [ "$kind" != unit ] || exec 2>/dev/null
  exec >&2
  [ "$kind" = unit ] || trap '[ $? = 0 ] || root link "$dir/job.failed" job.log' EXIT
  [ "$old" = 0 ] || end_server
  [ "$kind" != unit ] || { { [ "$1" = reboot ] && reboot_host "$unit"; } || start_unit "$unit"; return; }
  flock 9
  ! exists "$dir/job.failed" || root remove "$dir/job.failed"
  inspect "$dir/current" readlink && release=$reply || fail "$dir has no active release"
  if [ "$kind" = command ]; then start_by_command; else start_process "$@"; fi
}

end_server() {
  quote "$stop"
  [ -z "$stop" ] || aside run_operator_command "$login" "$(login_environment)" "timeout $seconds sh -c $quoted" ||
    has_exited "$old" "$old_start" || root signal INT "$old"
  until within "$seconds" "exit:$old" has_exited "$old" "$old_start"; do
    case $signal in KILL) fail "process $old did not exit" ;; INT) signal=KILL seconds=600 ;; *) signal=INT seconds=10 ;; esac
    root signal "$signal" "$old"
  done
  # A supervisor ignores a start until it has noticed the exit.
  [ "$kind" = process ] || within 10 0.02 test ! -e "/proc/$old"
}

has_server() { find_any_server "$dir" "$port" "$host" "$pid_file" '' "$monitor_port"; server=$found; [ -n "$server" ]; }
has_stopped() { read_unit "$1"; property ActiveState "$1"; [ "$value" != deactivating ]; } # UNIT

# UNIT: the pause lets natsctl see the exit of the server. The job stays until the shutdown ends it, since the restart is not over.
reboot_host() { systemctl stop -- "$1" && sleep 1 && systemctl reboot && sleep 600; }

start_unit() { # UNIT
  within 20 0.05 has_stopped "$1"
  # `start` would wait for RestartSec, and `restart` might stop a server that systemd has just started.
  property RestartUSec "$1" && delay=$value && property SubState "$1"
  case "=$delay =$value " in
    *[mu]s\ * | *=0\ *) how=start ;;
    *=auto-restart\ ) how=restart ;;
    *) how=start ;;
  esac
  start_error=$(systemctl $how -- "$1" 2>&1) && return
  # A failed unit may have hit its start limit. Any other is waiting for RestartSec again.
  read_unit "$1" && property ActiveState "$1" && [ "$value" = failed ] || fail "$start_error"
  systemctl reset-failed -- "$1" 2>/dev/null
  systemctl start -- "$1"
}

record_server() { start_ticks "$server" >/dev/null; with_input "$server $ticks ${release##*/}$newline" root overwrite "$dir/server"; }

# True if a server that started after this job may yet open the client port. Without monitoring, it has no port while it recovers its store.
may_be_starting() {
  job_start=$(start_ticks $$)
  find_processes ''
  for found in $processes; do
    start_ticks "$found" >/dev/null
    [ "${ticks:-0}" -ge "$job_start" ] && [ "/proc/$found/net/tcp" -ef /proc/net/tcp ] && is_server_process "$found" || continue
    [ -z "$expected_user" ] || { find_user "$found" && [ "$user" = "$expected_user" ]; } || continue
    case $(listeners_of "$found") in '' | *":$(printf %04X "$monitor_port") "*) return 0 ;; esac
  done
  has_server
}

# The command may wait until the server is ready. It is never killed, because that could kill the server too.
run_start_command() {
  with_input "$start_script" launch spawn command "$next_attributes"
  starter=$spawned
  starter_start=$(start_ticks "$starter")
  until within 10 0.05 has_exited "$starter" "${starter_start:-0}"; do
    ! has_server || return 0
  done
  reap "$starter"
}

start_by_command() {
  # The supervisor may have started the server by itself.
  has_server || run_start_command || within 1 0.2 has_server || may_be_starting || fail "the start command failed"
  until within 10 0.1 has_server; do
    may_be_starting || fail "no server is running on port $port after the start command"
  done
  find_user "$server"
  [ "${expected_user:-$user}" = "$user" ] ||
    fail "the start command runs the server as user $user, expected user $expected_user; switch to that user in the command"
  record_server || :
}

has_left_script() {
  has_exited "$server" "$server_start" || ! read -r name <"/proc/$server/comm" ||
    case $name in restart/* | sh | env | setsid | setpriv) false ;; esac
}

is_settled() { has_exited "$server" "$server_start" || find_listener "$port" "$host"; }

start_process() { # TTL NAME
  stopped=$old
  ! has_successor "$dir" || return 0
  ! has_server || fail "port $port is in use by process $server, which was started outside this run"
  # The server's user opens the log itself.
  inspect "$dir/server.log" stat -c %F:%u 2>/dev/null
  case $reply in regular*" file:${expected_user:-$own_user}") ;; *) root write "$dir/server.log" 600 "${expected_user:-$own_user}" ;; esac
  with_input "$start_script" launch spawn server "$next_attributes" >/dev/null 2>&1
  server=$spawned
  start_ticks "$server" >/dev/null
  server_start=$ticks
  [ "$1" = 0 ] || with_input "$server ${server_start:-0} $2$newline" root write "$dir/temporary" 644 '' # see temp_node_config
  within 5 0.02 has_left_script
  has_exited "$server" "${server_start:=0}" || record_server
  # Other operators find the server only by its port.
  within 120 0.2 is_settled
  ! has_exited "$server" "$server_start"
  has_started=$?
  [ "$1" = 0 ] || watch_server "$@"
  [ "$has_started" != 0 ] || return 0
  reap "$server"
  status=$?
  [ "$status" -gt 128 ] && status=SIG$(kill -l "$status") || status="exit code $status"
  fail "the server exited immediately ($status)"
}

has_news() { has_exited "$server" "$server_start" || ! exists "$dir/silent"; }

# TTL NAME: starts lame duck mode unless natsctl keeps removing DIR/silent. When the server has exited, removes the secrets of the
# temporary node of that name, as config::remove_temp_config() does.
watch_server() {
  printf 'watchdog/%s' "$port" >"/proc/$$/task/$$/comm"
  view= # DIR itself may be removed.
  trap '' TERM HUP # At a shutdown or a logout, the server gets these, too.
  until has_exited "$server" "$server_start"; do
    exists "$dir" || root signal USR2 "$server" # Its credentials are lost, so no natsctl can use or identify it.
    root append "$dir/silent" || sleep 1
    within "$1" 1 has_news || root signal USR2 "$server"
  done
  root remove "$dir/temporary" "$dir/silent" "$dir/context" "$dir/$2.conf" "$dir/$2.pem"
  remove_path "$dir/accounts"
}
