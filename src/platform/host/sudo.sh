# The only function that runs sudo. It precedes enter.sh; platform/sudo.h describes the mechanism.

unset sudo_password # It must not be exported.
sudo_password=
read_sudo_password() { IFS= read -r sudo_password; }

# COMMAND...: stdin belongs to the command, so sudo gets the password from its askpass program, to which it passes the prompt. That is
# cat, and the prompt names a pipe. It holds one line, so a wrong password is not tried again. With -k, sudo leaves no ticket.
# It may replace the shell.
run_sudo() {
  [ -n "$sudo_password" ] || exec sudo -n "$@"
  { printf '%s\n' "$sudo_password" | {
    read -r holder _ </proc/self/stat
    exec 7<&0 <&6 6<&-
    SUDO_ASKPASS=/bin/cat sudo -A -k -p "/proc/$holder/fd/7" "$@"
    exit # The shell must stay, since cat may not open the descriptors of sudo.
  }; } 6<&0
}
