# Functions that stop and start a server in a job: a process on the host that runs independently of natsctl (I27). They precede
# host_script.sh, whose helpers they use. The job is the host script again. It has the process name restart/PORT, by which every
# operator can find it. No file can have that name, so an untrusted user cannot give it to a setuid binary.
#
# NODE stands for the five words DIR PORT HOST PIDFILE UNIT.

read_clock() { IFS=. read -r now _ </proc/uptime; }

within() { # SECONDS PAUSE COMMAND...: repeats the command until it succeeds
  read_clock
  deadline=$((now + $1)) pause=$2
  shift 2
  until "$@"; do
    read_clock
    [ "$now" -le "$deadline" ] || return 1
    sleep "$pause"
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

# LOCK LOG VERB WORD...: replaces this shell with the verb, in a session of its own; see op_job. stdin is the script.
exec_job() {
  lock=$1 log=$2
  shift 2
  exec_root job "$scope" "$lock" "$log" sh -c 'script=$(cat); eval "$script"' natsctl-job "job${scope:+,user}" '' "$@"
}

# LOCK VERB WORD...: runs the verb to its end, even if natsctl exits
run_detached() {
  lock=$1
  shift
  printf %s "$script" | exec_job "$lock" '' "$@"
}

# LOCK LOG TEXT VERB WORD...: starts the verb in the background, and prints its output until it closes stdout. TEXT is shell code that
# precedes the script, and may contain secrets.
start_detached() {
  lock=$1 log=$2 text=$3$newline$script
  shift 3
  printf %s "$(printf %s "$text" 2>&- | exec_job "$lock" "$log" "$@" 2>&1 &)"
}

# NODE MONITOR_PORT PID: true if a job has not started the next server yet. PID is the node's server, if one is found. Sets `job`, and
# `stopped` to the process that it stops.
is_restarting() {
  jobs=$(grep -lsx "restart/$2" /proc/[0-9]*/comm)
  for job in $jobs; do
    job=${job%/comm}
    { read -r stopped && read -r job_directory; } <<END || continue
$(tr '\n\0' ' \n' 2>/dev/null <"$job/cmdline" | tail -n +8)
END
    [ "$job/net/tcp" -ef /proc/net/tcp ] && job_user=$(user_of "${job#/proc/}" 2>/dev/null) || continue
    # Anybody can give a process that name. In lame duck mode, only the monitoring port shows the server's user.
    [ "$job_user" = $worker ] || [ "$job_user" = "$own_user" ] ||
      grep -qsE " $job_user +0 $(listener "$6" "$3" | grep . || echo none) " /proc/net/tcp /proc/net/tcp6 || continue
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
is_in_start_post() { [ -n "$1" ] && [ "$2" != "$stopped" ] && [ "$(property SubState "$1")" = start-post ]; }

server_pids() { grep -lsE '^nats-(server|broker)' /proc/[0-9]*/comm | cut -d/ -f3; }

listeners_of() { # PID -> its lines of `listening`
  { sockets "$1" socket; listening; } | awk '$1 == "socket" { own[$2]; next } $2 in own'
}

# NODE MONITOR_PORT: like find_server, but also finds a server that is recovering its store, and so listens only on its monitoring port
find_any_server() {
  found=$(find_server "$@")
  [ -z "$found$5" ] && [ "$2" != 0 ] && inode=$(listener "$6" "$3") && [ -n "$inode" ] || { echo "$found"; return; }
  for found in $(server_pids); do
    [ "$(listeners_of "$found" | cut -d' ' -f2)" != "$inode" ] || { echo "$found"; return; }
  done
}

observe() { # NODE MONITOR_PORT: sets `pid` to the node's server, and returns whether it is being restarted
  pid=$(find_any_server "$@")
  is_restarting "$1" "$2" "$3" "$4" "$5" "$6" "$pid" && return
  start_ticks "${pid:-0}" >/dev/null
  [ -n "$ticks" ] || pid=$(find_any_server "$@") # A job may have ended just now.
  return 1
}

has_job_ended() { [ ! -e "$job/net/tcp" ] || has_successor "$1"; } # DIR, after is_restarting

# NODE MONITOR_PORT: waits a moment for a job. Prints "restarting yes", and "stopping yes" until the old server has exited. Without a job,
# prints the server and the error of the last job.
report_start() {
  while observe "$@"; do
    within 1 0.05 has_job_ended "$1" && continue
    echo "restarting yes"
    [ -z "$(start_ticks "$stopped")" ] || echo "stopping yes"
    return
  done
  [ -z "$pid" ] || printf '%s\n' "pid $pid" "start $(start_ticks "$pid")"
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
  taken=$(start_detached "$lock" "$log" "start_script=$(quote "$text")" job "$old" "$dir" "$port" "$host" "$pid_file" "$unit" "$monitor_port" "$@")
  [ "${taken##*[!a-z]}" = taken ] || fail "failed to launch the restart job: $taken$([ -z "$log" ] || with_file "$log" tail -n 3)"
}

# ---- in the job

run_job() { # PID NODE MONITOR_PORT START SIGNAL SECONDS USER ATTRIBUTES KIND WORD...
  old=$1 dir=$2 port=$3 host=$4 pid_file=$5 unit=$6 monitor_port=$7 old_start=$8 signal=$9
  seconds=${10} expected_user=${11} next_attributes=${12} kind=${13} stop='' node_directory=$2
  shift 13
  cd / && printf 'restart/%s' "$port" >/proc/self/comm || exit 1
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
  release=$(with_file "$dir/current" readlink) || fail "$dir has no active release"
  if [ "$kind" = command ]; then start_by_command; else start_process "$@"; fi
}

end_server() {
  [ -z "$stop" ] || run_operator_command "$login" "$(login_environment)" "timeout $seconds sh -c $(quote "$stop")" ||
    has_exited "$old" "$old_start" || root signal INT "$old"
  until within "$seconds" 0.05 has_exited "$old" "$old_start"; do
    case $signal in KILL) fail "process $old did not exit" ;; INT) signal=KILL seconds=600 ;; *) signal=INT seconds=10 ;; esac
    root signal "$signal" "$old"
  done
  # A supervisor ignores a start until it has noticed the exit.
  [ "$kind" = process ] || within 10 0.02 test ! -e "/proc/$old"
}

has_server() { server=$(find_any_server "$dir" "$port" "$host" "$pid_file" '' "$monitor_port") && [ -n "$server" ]; }
has_stopped() { [ "$(property ActiveState "$1")" != deactivating ]; } # UNIT

# UNIT: the pause lets natsctl see the exit of the server. The job stays until the shutdown ends it, since the restart is not over.
reboot_host() { systemctl stop -- "$1" && sleep 1 && systemctl reboot && sleep 600; }

start_unit() { # UNIT
  within 20 0.05 has_stopped "$1"
  # `start` would wait for RestartSec, and `restart` might stop a server that systemd has just started.
  case $(systemctl show -p SubState,RestartUSec -- "$1" | sort | tr '\n' ' ') in
    *[mu]s\ * | *=0\ *) how=start ;;
    *=auto-restart\ ) how=restart ;;
    *) how=start ;;
  esac
  start_error=$(systemctl $how -- "$1" 2>&1) && return
  # A failed unit may have hit its start limit. Any other is waiting for RestartSec again.
  [ "$(property ActiveState "$1")" = failed ] || fail "$start_error"
  systemctl reset-failed -- "$1" 2>/dev/null
  systemctl start -- "$1"
}

record_server() { echo "$server $(start_ticks "$server") ${release##*/}" | root overwrite "$dir/server"; }

# True if a server that started after this job may yet open the client port. Without monitoring, it has no port while it recovers its store.
may_be_starting() {
  for found in $(server_pids); do
    start_ticks "$found" >/dev/null
    [ "${ticks:-0}" -ge "$(start_ticks $$)" ] && [ "/proc/$found/net/tcp" -ef /proc/net/tcp ] || continue
    [ -z "$expected_user" ] || [ "$(user_of "$found")" = "$expected_user" ] || continue
    case $(listeners_of "$found") in '' | *":$(printf %04X "$monitor_port") "*) return 0 ;; esac
  done
  has_server
}

# The command may wait until the server is ready. It is never killed, because that could kill the server too.
run_start_command() {
  printf %s "$start_script" | launch "$next_attributes" &
  starter=$!
  starter_start=$(start_ticks "$starter")
  until within 10 0.05 has_exited "$starter" "${starter_start:-0}"; do
    ! has_server || return 0
  done
  wait "$starter"
}

start_by_command() {
  # The supervisor may have started the server by itself.
  has_server || run_start_command || within 1 0.2 has_server || may_be_starting || fail "the start command failed"
  until within 10 0.1 has_server; do
    may_be_starting || fail "no server is running on port $port after the start command"
  done
  user=$(user_of "$server")
  [ "${expected_user:-$user}" = "$user" ] ||
    fail "the start command runs the server as user $user, expected user $expected_user; switch to that user in the command"
  record_server || :
}

has_left_script() {
  has_exited "$server" "$server_start" || ! read -r name <"/proc/$server/comm" ||
    case $name in restart/* | sh | env | setsid | setpriv) false ;; esac
}

is_settled() { has_exited "$server" "$server_start" || [ -n "$(listener "$port" "$host")" ]; }

start_process() { # TTL NAME
  stopped=$old
  ! has_successor "$dir" || return 0
  ! has_server || fail "port $port is in use by process $server, which was started outside this run"
  # The server's user opens the log itself.
  [ "$(with_file "$dir/server.log" stat -c %F:%u 2>/dev/null | sed 's/ empty//')" = "regular file:${expected_user:-$own_user}" ] ||
    root write "$dir/server.log" 600 "${expected_user:-$own_user}" </dev/null
  printf %s "$start_script" | become_root="setsid $become_root" launch "$next_attributes" >/dev/null 2>&1 &
  server=$!
  server_start=$(start_ticks "$server")
  [ "$1" = 0 ] || echo "$server ${server_start:-0} $2" | root write "$dir/temporary" 644 '' # see temp_node_config
  within 5 0.02 has_left_script
  has_exited "$server" "${server_start:=0}" || record_server
  # Other operators find the server only by its port.
  within 120 0.2 is_settled
  ! has_exited "$server" "$server_start"
  has_started=$?
  [ "$1" = 0 ] || watch_server "$@"
  [ "$has_started" != 0 ] || return 0
  wait "$server" 2>/dev/null
  status=$?
  [ "$status" -gt 128 ] && status=SIG$(kill -l "$status") || status="exit code $status"
  fail "the server exited immediately ($status)"
}

has_news() { has_exited "$server" "$server_start" || ! exists "$dir/silent"; }

# TTL NAME: starts lame duck mode unless natsctl keeps removing DIR/silent. When the server has exited, removes the secrets of the
# temporary node of that name, as config::remove_temp_config() does.
watch_server() {
  printf 'watchdog/%s' "$port" >/proc/self/comm
  view= # DIR itself may be removed.
  trap '' TERM HUP # At a shutdown or a logout, the server gets these, too.
  until has_exited "$server" "$server_start"; do
    exists "$dir" || root signal USR2 "$server" # Its credentials are lost, so no natsctl can use or identify it.
    root append "$dir/silent" </dev/null || sleep 1
    within "$1" 0.3 has_news || root signal USR2 "$server"
  done
  root remove "$dir/temporary" "$dir/silent" "$dir/context" "$dir/$2.conf" "$dir/$2.pem"
  remove_path "$dir/accounts"
}
