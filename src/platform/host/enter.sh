# The beginning of the host script, after the variables `root_script` and `record_script` and the functions of sudo.sh. If natsctl has
# root, this part starts the script again as the worker, so that nothing after it runs as root.
#
# The worker is an otherwise unused user ID without capabilities, and without access to any file of root. It cannot become root. Its
# parent is root.sh, to which it sends requests (channel.sh).
# This comes first, because an assignment would change a variable of the operator that has the same name.
natsctl_exports=$(export -p; printf natsctl_umask=; umask) natsctl_directory=$PWD
# The echo of dash would turn a backslash and an "n" in a name into a line end.
echo() { printf '%s\n' "$*"; }
newline='
'
while read -r name first self rest; do
  case $name in Uid:) own_user=$self ;; Gid:) own_group=$self ;; Groups:) own_groups="$own_group $first $self $rest"; break ;; esac
done </proc/self/status
self=$own_user
worker=65530
load_argument='script=$1; shift; eval "$script"'
# Leaves the rest of stdin to the script. dd is the first program that root's shell runs, so it fails if sudoers has noexec.
load_input='script=$(dd bs="$1" count=1 iflag=fullblock 2>/dev/null) || { echo "$0 cannot run programs" >&2; exit 1; }; shift; eval "$script"'

quote() { # TEXT: sets `quoted` to a shell word for it
  quoted='' unquoted=$1
  while case $unquoted in *\'*) ;; *) false ;; esac; do
    quoted=$quoted${unquoted%%\'*}\'\\\'\' unquoted=${unquoted#*\'}
  done
  quoted=\'$quoted$unquoted\'
}
# -> a script that restores the operator's environment
describe_login() { quote "$natsctl_directory"; printf '%s\ncd %s 2>/dev/null\n' "$natsctl_exports" "$quoted"; }

# `natsctl_login` is set once the script has passed through sudo.
case $1:${natsctl_login-} in sudo-password*:) [ "$self" = $worker ] || read_sudo_password ;; esac
# natsctl polls whether a process runs, which every user can see unless /proc has hidepid.
case $1:$3 in sudo*:runs) [ ! -e /proc/1/stat ] || { shift && set -- own "$@"; } ;; esac
# shellcheck disable=SC2154 # `script` is this text
case $self:$1 in
  0:*) exec sh -c "$load_argument" natsctl-root "$root_script" work "$2" sh -c "$load_argument" natsctl "$script" "$@" ;;
  $worker:sudo*)
    [ -z "${natsctl_login-}" ] || {
      natsctl_environment=''
      while IFS= read -r rest && [ "$rest" != natsctl-end ]; do natsctl_environment=$natsctl_environment$rest$newline; done
      quote "$natsctl_environment"
      script=natsctl_environment=$quoted$newline$script # for jobs
    } ;;
  $worker:*) ;;
  *:sudo*) # sudo logs its arguments, so the script and the operator's environment go through stdin.
    groups=''
    for first in $own_groups; do case ,$groups, in *,$first,*) ;; *) groups=${groups:+$groups,}$first ;; esac; done
    script=natsctl_login=$self:$own_group:$groups:0$newline$script
    { printf %s "$script"; describe_login; echo natsctl-end; exec cat; } 2>/dev/null | {
      export LC_ALL=C
      run_sudo "$load_input" natsctl-root ${#script} "$@"
    }
    exit ;;
esac
