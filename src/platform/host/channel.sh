# The worker's end of the channel to root.sh, which describes the protocol under "Serving the worker". Without root, the same functions
# run root.sh as natsctl's user.

is_root() { [ "$self" = $worker ]; } # whether natsctl has root; the script itself never runs as root

# The key is an unexported variable, so subshells have it, and the programs that they run do not.
unset key wire given reply
key='' given='' route='' reply='' spawned=''
! is_root || read -r key <&7 || exit 1

# These prefixes apply to the operation that COMMAND performs. By default, it has no input, and its output passes through the worker.
with_input() { given=$1; shift; "$@"; set -- $?; given=''; return "$1"; } # TEXT COMMAND...
streaming() { route=stream; "$@"; set -- $?; route=''; return "$1"; }     # COMMAND...: it has natsctl's own stdin and stdout
aside() { route=aside; "$@"; set -- $?; route=''; return "$1"; }          # COMMAND...: its output goes to natsctl's stderr, or a job's log

read_reply() { # `read` takes a system call for each byte.
  [ "$wire_length" -le 8192 ] || { reply=$(exec dd bs=$((wire_length + 1)) count=1 iflag=fullblock <&7 2>/dev/null); return; }
  IFS= read -r reply <&7 || return
  while [ ${#reply} -lt "$wire_length" ]; do IFS= read -r wire <&7 && reply=$reply$newline$wire || return; done
}

# OUTPUT OPERATION WORD...: sets `reply`, and returns the exit status. Subshells take turns.
send_request() {
  wire=$key\ $1\ ${#given}
  shift
  for wire_word; do wire=$wire\ ${#wire_word}; done
  read -r _ <&5 && printf '%s\n' "$wire" "$given" "$@" "$key" >&6 && read -r wire_status wire_length <&7 &&
    is_number "$wire_status" && is_number "$wire_length" && read_reply && echo >&6 ||
    fail "the root script has exited"
  return "$wire_status"
}

run_own_operation() { # OPERATION WORD..., without root
  if [ -n "$given" ]; then
    printf %s "$given" 2>/dev/null | sh -c "$root_script" natsctl-root "$@"
  elif [ "$route" = stream ]; then
    sh -c "$root_script" natsctl-root "$@"
  else
    sh -c "$root_script" natsctl-root "$@" </dev/null
  fi
}

# OPERATION WORD...: performs an operation of root.sh, and sets `reply` to its output
ask() {
  is_root || { reply=$(exec sh -c "$root_script" natsctl-root "$@" </dev/null); return; }
  if [ /proc/self/fd/2 -ef /dev/null ]; then send_request quiet "$@"; else send_request reply "$@"; fi
}

# OPERATION WORD...: performs an operation of root.sh, and prints its output. Text that passes through the worker loses NUL bytes.
root() {
  if ! is_root; then
    if [ "$route" = aside ]; then run_own_operation "$@" >&2; else run_own_operation "$@"; fi
    return
  fi
  if [ /proc/self/fd/2 -ef /dev/null ] && [ "$route" != aside ]; then
    send_request "${route:+$route,}quiet" "$@"
  elif [ /proc/self/fd/2 -ef /proc/self/fd/1 ]; then
    send_request "${route:+$route,}merged" "$@"
  elif [ -n "$route" ]; then
    send_request "$route" "$@"
  elif [ /proc/self/fd/1 -ef /dev/null ]; then
    send_request errors "$@"
    print_reply $? >&2
    return
  else
    send_request reply "$@"
  fi
  print_reply $?
}

print_reply() { [ -z "$reply" ] || echo "$reply"; return "$1"; } # STATUS

# OPERATION WORD...: starts it in the background, and sets `spawned` to its PID. Its output goes to a job's log, unless stderr is /dev/null.
spawn() {
  if ! is_root; then
    printf %s "$given" 2>/dev/null | (exec sh -c "$root_script" natsctl-root "$@") >&2 &
    spawned=$!
  elif [ /proc/self/fd/2 -ef /dev/null ]; then
    send_request spawn,quiet "$@" && spawned=$reply
  else
    send_request spawn "$@" && spawned=$reply
  fi
}

reap() { if is_root; then send_request reap "$1"; else wait "$1" 2>/dev/null; fi; } # PID, from spawn: returns its exit status
