# shellcheck shell=sh
# Stops a container's server and starts its replacement. Runs in its own session, independently of natsctl (I27).
# container_restart.cc sets the variables, and defines `start_service`, which starts the container through Compose if that adds files or
# runs hooks. It runs within the host script, whose functions it uses. The arguments are those of `compose`, if that recreates the
# container. The script prints "taken" when the server has its signal, and is silent from then on.
: "${program:?}" "${address:?}" "${name:?}" "${old?}" "${old_pid?}" "${signal?}" "${stop_signal?}" "${seconds:?}" "${next?}" "${policy?}"
: "${unit?}" "${has_run?}" "${spawned?}"
trap '' HUP PIPE
if [ "$program" = podman ]; then address=--url=$address; else address=--host=$address; fi

engine() { root engine '' "$program" "$address" "$@"; }
inspect_old() { engine inspect --type container --format "$1" "$old" 2>/dev/null; }

process() { inspect_old '{{.State.Pid}}'; }

# Podman restarts a container whose process exits after a signal, but not one that it stops itself. Its stop sends the container's own
# stop signal. A server ignores SIGTERM once it is in lame duck mode.
# Source: nats-server server/signal.go; observed with Podman 4.3.
stop_through_podman() {
  if [ "$signal" = USR2 ] && [ "$stop_signal" != SIGUSR2 ]; then
    engine kill --signal USR2 "$old" || return
    sleep 0.3
  fi
  spawn engine '' "$program" "$address" stop -t "$seconds" "$old" >/dev/null 2>&1
  while [ -n "$(start_ticks "$spawned")" ] && [ "$(inspect_old '{{.State.Status}}')" = running ]; do sleep 0.05; done
}

send_signal() {
  [ -z "$stop_signal" ] || stop_through_podman
  engine kill --signal "$signal" "$old" || [ "$(process)" != "$old_pid" ]
}

# An engine that does not respond may be restarting, while the server runs on.
has_exited() {
  if pid=$(process); then [ "$pid" != "$old_pid" ]; else engine ps --quiet && [ "$(process)" != "$old_pid" ]; fi
}

# `wait` alone would miss an exit after which the engine has started the container again.
wait_for_exit() {
  deadline=$(($(date +%s) + seconds))
  until has_exited || [ "$(date +%s)" -gt "$deadline" ]; do
    root engine 1 "$program" "$address" wait "$old" || sleep 0.1
  done
}

# Podman does not respond while the server keeps exiting. natsctl checks the server's health, so this is not a failure here.
start() { root engine 15 "$program" "$address" start "$1" || [ $? = 124 ]; }

# The previous container has the server's volumes, so it must not start after a reboot. Podman before 5.1 cannot change a policy.
swap() {
  engine update --restart "$policy" "$next" 2>/dev/null
  if engine rename "$old" "$name.natsctl-previous" && engine rename "$next" "$name" && start "$next"; then
    engine update --restart no "$old" 2>/dev/null
    return 0
  fi
  { engine rename "$next" "$name.natsctl-new"; engine rename "$old" "$name"; start "$old"; } 2>/dev/null
  return 1
}

# Without Compose, only the old container has its files. A new one would run with the default config of its image.
start_old() { [ -n "$has_run" ] && start "$old"; }

start_or_fall_back() {
  start_service && return
  start_old 2>/dev/null
  return 1
}

# A Compose that fails may have removed the old container, and not have renamed the new one.
recreate() {
  compose "$@" >&2 && { start_or_fall_back; return; }
  { start_old || { engine rename "$(printf %.12s "$old")_$name" "$name"; start_service; }; } 2>/dev/null
  return 1
}

# `start` does nothing until systemd has noticed the exit. Restart= may then be faster than this script.
start_unit() {
  tries=0
  while [ "$(systemctl show --property ActiveState,InvocationID -- "$unit")" = "$unit_state" ]; do
    [ $((tries += 1)) -lt 100 ] || { systemctl restart -- "$unit"; return; }
    sleep 0.1
  done
  systemctl reset-failed -- "$unit" 2>/dev/null
  systemctl start -- "$unit"
}

# Podman ignores a stop between a crash and the restart that its policy asks for. Observed with Podman 4.3.
stop_old() {
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    engine stop -t 2 "$old" 2>/dev/null
    [ "$program" = podman ] || return 0
    stopped=$(inspect_old '{{.RestartCount}} {{.State.Status}}')
    case $stopped in '' | '0 '*) return 0 ;; esac
    sleep 1
    [ "$(inspect_old '{{.RestartCount}} {{.State.Status}}')" != "${stopped% *} exited" ] || return 0
  done
}

start_next() {
  [ -z "$unit" ] || { start_unit; return; }
  # The time may be over, or the restart policy may have started the old release again.
  stop_old
  if [ -n "$next" ]; then
    swap
  elif [ $# -gt 0 ]; then
    recreate "$@"
  else
    start_or_fall_back
  fi
}

# A volume keeps the labels of its first creator, so only one script proceeds.
note=$name.natsctl-restart
runner="$(cat /proc/sys/kernel/random/boot_id) $$ $(cut -d' ' -f22 /proc/$$/stat)"
engine volume create --label "natsctl.container=$name" --label "natsctl.note=$runner" "$note" >/dev/null
owner=$(engine volume inspect --format '{{index .Labels "natsctl.note"}}' "$note") || exit
[ "$owner" = "$runner" ] || { echo taken; exit; }
trap 'engine volume rm "$note" >/dev/null' EXIT

unit_state=none
[ -z "$unit" ] || [ -z "$signal" ] || unit_state=$(systemctl show --property ActiveState,InvocationID -- "$unit") || exit
[ -z "$signal" ] || send_signal || exit
echo taken
exec >/dev/null 2>&1

[ -z "$signal" ] || wait_for_exit
errors=$(start_next "$@" 2>&1 >/dev/null) && exit
# Podman reads a label as a line of CSV.
cause=$(printf '%s\n' "${errors:-no error message}" | grep -v '^Error: failed to start containers' | tail -n 1 | tr -d ',"')
engine volume create --label "natsctl.container=$name" --label "natsctl.note=$cause" "$name.natsctl-failure"
