# The types of text that another user controls (I30): the output of their processes, /proc, file names, and files. Each function that
# brings such text into the script checks it here first, or documents it as opaque. Opaque text may only be compared, filtered through
# stdin, or passed to natsctl. It must never reach arithmetic, eval, a pattern, or the position of an option. Globbing is off.

is_number() { case $1 in '' | *[!0-9]* | ????????????????????*) false ;; esac; }
is_line() { case $1 in '' | *"$newline"*) false ;; *) [ ${#1} -le 4096 ] ;; esac; }
is_path() { case $1 in /*) is_line "$1" ;; *) false ;; esac; }
is_digest() { case $1 in *[!0-9a-f]*) false ;; *) [ ${#1} = 64 ] ;; esac; }
is_unit_name() { case $1 in '' | -* | *[!A-Za-z0-9:_.@\\-]*) false ;; *) [ ${#1} -le 255 ] ;; esac; } # Source: systemd.unit(5)
is_version() { case $1 in [!0-9]* | '' | *[!A-Za-z0-9.+-]*) false ;; *) [ ${#1} -le 64 ] ;; esac; }

# FORMAT TEXT: true if stat can have printed the text. Each directive is a number, apart from the times, the mode and the types.
is_stat_output() {
  [ ${#2} -le 256 ] || return 1
  case $1 in *%[AFTyz]*) case $2 in *[!A-Za-z0-9\ :\|.+/\(\)_"$newline"-]*) return 1 ;; *) return 0 ;; esac ;; esac
  format_left=$1 text_left=$2
  while digits=${text_left%%[!0-9]*} && is_number "$digits"; do
    format_left=${format_left#%?} text_left=${text_left#"$digits"}
    separator=${format_left%%[%]*}
    [ -n "$format_left" ] || { [ -z "$text_left" ]; return; }
    case $text_left in "$separator"*) format_left=${format_left#"$separator"} text_left=${text_left#"$separator"} ;; *) break ;; esac
  done
  return 1
}

# COMMAND OPTION...: true if `reply` has the type of the output of that command of op_inspect. The contents and lists of files are opaque.
has_type_of() {
  case $1 in
    readlink) if [ $# = 1 ]; then is_line "$reply"; else is_path "$reply"; fi ;;
    stat) is_stat_output "$3" "$reply" ;;
    sha256sum) is_line "$reply" && reply=${reply#\\} && reply=${reply%% *} && is_digest "$reply" ;;
    test | grep) reply='' ;;
  esac
}
