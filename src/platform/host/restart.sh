# Functions that stop and start a server in a job: a process on the host that runs independently of natsctl (I27). They precede
# host_script.sh, whose helpers they use. The job is that script again, from DIR/job.sh. It has the process name restart/PORT, by which
# every operator can find it. No file can have that name, so an untrusted user cannot give it to a setuid binary.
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
  [ "${21-}" != "$1" ] || [ "$2 ${19}" = 'Z 1' ]
}

# shellcheck disable=SC2016
send() { $admin sh -c 'kill -s "$0" "$1"' "$@"; } # SIGNAL PID; the host may lack the program kill

lock_node() { (umask 077 && : >>"$1/lock") && exec 9<"$1/lock" && flock 9; } # DIR: until the script ends
wait_for_job() { [ ! -e "$1/lock" ] || $root timeout 5 flock "$1/lock" true; } # DIR

update() { # FILE MODE OWNER TEXT: writes nothing if the file has that text, since the disk may be full
  [ "$(as_reader "$1" cat "$1" 2>/dev/null)" = "$4" ] || printf '%s\n' "$4" | (put "$root" "$1" "$2" "$3") || exit 1
}

# Sets `outside` to a prefix that leaves natsctl's login session or service if it can, because systemd may end all processes of these.
leave_session() {
  outside="$admin systemd-run $scope --scope --quiet --description=natsctl"
  { [ -d /run/systemd/system ] && { is_root || [ -n "$scope" ]; } && $outside true 2>/dev/null; } || outside=$admin
}

prepare_job() { # DIR: writes job.sh, which `outside` then runs
  # shellcheck disable=SC2016
  text=$(xargs -0 -s 131072 sh -c 'printf %s "$2"' <"/proc/$$/cmdline") || exit 1 # the default of BusyBox is too small
  update "$1/job.sh" 644 '' "$text"
  leave_session
}

# NODE MONITOR_PORT PID: true if a job has not started the next server yet. PID is the node's server, if one is found. Sets `job`, and
# `stopped` to the process that it stops.
is_restarting() {
  jobs=$(grep -lsx "restart/$2" /proc/[0-9]*/comm)
  for job in $jobs; do
    job=${job%/comm}
    { read -r _ && read -r job_script && read -r _ && read -r _ && read -r _ && read -r stopped; } <<END || continue
$(tr '\n\0' ' \n' 2>/dev/null <"$job/cmdline")
END
    [ "$job/net/tcp" -ef /proc/net/tcp ] && job_user=$(user_of "${job#/proc/}" 2>/dev/null) || continue
    # Anybody can give a process that name. In lame duck mode, only the monitoring port shows the server's user.
    [ "$job_user" = 0 ] || [ "$job_user" = "$own_user" ] ||
      grep -qsE " $job_user +0 $(listener "$6" "$3" | grep . || echo none) " /proc/net/tcp /proc/net/tcp6 || continue
    if [ "$job_script" = "$1/job.sh" ]; then
      has_successor "$1" || is_in_start_post "$5" "${7:-$stopped}" || return 0
    elif [ "${7:-$stopped}" = "$stopped" ]; then
      return 0
    fi
  done
  return 1
}

has_successor() { # DIR: true if the recorded server runs, and is not the process `stopped`
  [ -r "$1/server" ] && read -r next next_start _ <"$1/server" && [ "$next" != "$stopped" ] && ! has_exited "$next" "$next_start"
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
  [ ! -e "$1/job.failed" ] || $root tail -n 5 "$1/job.failed" | sed 's/^/failure /'
}

# NODE MONITOR_PORT PID START SIGNAL SECONDS USER KIND WORD...: starts a job that stops the process, unless PID is 0, and then starts a
# server of that user. Returns when the job has sent the signal. KIND and its words are one of these:
#
#   unit THEN              THEN is "start" or "reboot"
#   command STOP           stdin is a script that runs the operator's start command
#   process TTL NAME       stdin is a script that replaces itself with the server
begin_job() {
  dir=$1 port=$2 host=$3 pid_file=$4 unit=$5 monitor_port=$6 old=$7 log=/dev/null login=''
  [ "$old" = 0 ] || alive "$7" "$8" || { echo "process $7 is no longer running" >&2; exit 2; }
  if is_restarting "$@" && [ "$stopped" = "$old" ]; then
    [ "$old" = 0 ] || [ "$9" != INT ] || send INT "$old" || :
    return
  fi
  if [ -n "$unit" ]; then
    remember_program "$dir" "$unit"
  else
    [ -x "$dir/current/nats-server" ] || fail "$dir has no active release; start the server manually"
    text=$(cat)
    case $text in *'# end') ;; *) fail "the start script was truncated in transit" ;; esac
    # With sudo the job is root, but commands and new servers are those of natsctl's user.
    if [ -n "$root" ] && { [ "${12}" = command ] || [ "${11:-$own_user}" = "$own_user" ]; }; then
      login="$(command -v setpriv) --reuid $own_user --regid $own_group --init-groups" || fail "setpriv not found; install util-linux"
    fi
    update "$dir/start.sh" 600 "${login:+$own_user}" "$text"
    log=$dir/job.log
  fi
  prepare_job "$dir"
  shift 7
  # shellcheck disable=SC2016
  taken=$($outside env HOME="${HOME-}" PATH="$PATH" sh -c 'umask 077; setsid "$@" </dev/null 2>"$0" &' "$log" \
    sh "$dir/job.sh" "own${scope:+,user}" '' job "$old" "$dir" "$port" "$host" "$pid_file" "$unit" "$monitor_port" "$login" "$@")
  [ "${taken##*[!a-z]}" = taken ] || fail "failed to launch the restart job: $($root tail -n 3 "$log")"
}

# ---- in the job

run_job() { # PID NODE MONITOR_PORT LOGIN START SIGNAL SECONDS USER KIND WORD...
  old=$1 dir=$2 port=$3 host=$4 pid_file=$5 unit=$6 monitor_port=$7 login=$8 old_start=$9
  signal=${10} seconds=${11} expected_user=${12} kind=${13} stop=''
  shift 13
  cd / && printf 'restart/%s' "$port" >/proc/self/comm || exit 1
  [ "$kind $signal" != 'command INT' ] || stop=$1
  [ "$old" = 0 ] || [ -n "$stop" ] || has_exited "$old" "$old_start" || kill -s "$signal" "$old" || exit 1
  (echo taken) # natsctl may be gone, and then this gets SIGPIPE.
  exec >&2
  [ "$kind" = unit ] || trap '[ $? = 0 ] || ln -f "$dir/job.log" "$dir/job.failed"' EXIT
  [ "$old" = 0 ] || end_server
  [ "$kind" != unit ] || { { [ "$1" = reboot ] && reboot_host "$unit"; } || start_unit "$unit"; return; }
  lock_node "$dir"
  rm -f "$dir/job.failed"
  release=$(readlink "$dir/current") || fail "$dir has no active release"
  if [ "$kind" = command ]; then start_by_command; else start_process "$@"; fi
}

end_server() {
  [ -z "$stop" ] || $login timeout "$seconds" sh -c "$stop" || has_exited "$old" "$old_start" || kill -s INT "$old"
  until within "$seconds" 0.05 has_exited "$old" "$old_start"; do
    case $signal in KILL) fail "process $old did not exit" ;; INT) signal=KILL seconds=600 ;; *) signal=INT seconds=10 ;; esac
    kill -s "$signal" "$old"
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
  # shellcheck disable=SC2086
  $admin systemctl $how -- "$1" 2>/dev/null || { $admin systemctl reset-failed -- "$1" 2>/dev/null; $admin systemctl start -- "$1"; }
}

# In place, which also works on a full disk.
record_server() { printf '%s\n' "$server $(start_ticks "$server") ${release##*/}" 1<>"$dir/server"; }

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
  $login env -i sh "$dir/start.sh" 9<&- &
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
  [ ! -L "$dir/server.log" ] || rm -f "$dir/server.log"
  (umask 077 && : >>"$dir/server.log")
  $login setsid env -i sh "$dir/start.sh" >>"$dir/server.log" 2>&1 9<&- &
  server=$!
  server_start=$(start_ticks "$server")
  [ "$1" = 0 ] || echo "$server ${server_start:-0} $2" >"$dir/temporary" # see temp_node_config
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

has_news() { has_exited "$server" "$server_start" || [ ! -e "$dir/silent" ]; }

# TTL NAME: starts lame duck mode unless natsctl keeps removing DIR/silent. When the server has exited, removes the secrets of the
# temporary node of that name, as config::remove_temp_config() does.
watch_server() {
  printf 'watchdog/%s' "$port" >/proc/self/comm
  trap '' TERM HUP # At a shutdown or a logout, the server gets these, too.
  until has_exited "$server" "$server_start"; do
    [ -d "$dir" ] || kill -s USR2 "$server" # Its login is lost, so no natsctl can use or identify it.
    touch "$dir/silent" || sleep 1
    within "$1" 0.3 has_news || kill -s USR2 "$server"
  done
  rm -rf -- "$dir/temporary" "$dir/silent" "$dir/start.sh" "$dir/context" "$dir/$2.conf" "$dir/$2.pem" "$dir/accounts"
}
