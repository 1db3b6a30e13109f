# The beginning of the host script, after the variables `root_script` and `record_script` and the functions of sudo.sh. If natsctl has
# root, this part starts the script again as the worker, so that nothing after it runs as root.
#
# The worker is an otherwise unused user ID without access to any file of root. Like an operator with sudo, it can become root, and does
# so only to run root.sh. The capabilities that allow this also keep other users from inspecting it.
while read -r key _ self _ && [ "$key" != Uid: ]; do :; done </proc/self/status
worker=65530
load_argument='script=$1; shift; eval "$script"'
# Leaves the rest of stdin to the script. dd is the first program that root's shell runs, so it fails if sudoers has noexec.
load_input='script=$(dd bs="$1" count=1 iflag=fullblock 2>/dev/null) || { echo "$0 cannot run programs" >&2; exit 1; }; shift; eval "$script"'

quote() { printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")"; }
describe_login() { export -p; printf 'cd %s 2>/dev/null\n' "$(quote "$PWD")"; } # -> a script that restores the operator's environment

case $1 in sudo-password*) [ "$self" = $worker ] || read_sudo_password ;; esac
# shellcheck disable=SC2154 # `script` is this text
case $self:$1 in
  0:*) exec sh -c "$root_script" natsctl-root work "$2" sh -c "$load_argument" natsctl "$script" "$@" ;;
  $worker:*) ;;
  *:sudo*) # sudo logs its arguments, so the scripts go through stdin.
    script="natsctl_login=$self:$(id -g):$(id -G | tr ' ' ,):0 natsctl_environment=$(quote "$(describe_login)")
$script"
    export LC_ALL=C
    { printf %s "$root_script$script"; cat; } 2>/dev/null |
      run_sudo sh -c "$load_input" natsctl-root ${#root_script} work "$2" sh -c "$load_input" natsctl ${#script} "$@"
    exit ;;
esac
