# The only function that runs sudo. It precedes enter.sh, and runbooks contain it; platform/sudo.h describes the mechanism.

unset sudo_password # It must not be exported.
sudo_password=
read_sudo_password() { IFS= read -r sudo_password; }

# SCRIPT WORD...: runs `sh -c` with these as root. It may replace the shell.
#
# sudo reads the password from a pipe with that one line, so a wrong password is not tried again. Root's shell then opens the real stdin,
# which a waiting shell holds, since sudo closes all other descriptors. With -k, sudo leaves no ticket. sudo-rs has no askpass before 0.2.11.
# Source: sudo(8); sudo-rs src/pam/converse.rs
run_sudo() {
  [ -n "$sudo_password" ] || exec sudo -n sh -c "$@"
  (
    exec 6<&0
    read -r holder _ </proc/self/stat
    sudo_script="exec </proc/$holder/fd/6; $1"
    shift
    printf '%s\n' "$sudo_password" | sudo -S -k -p '' sh -c "$sudo_script" "$@" 6<&-
    exit
  )
}
