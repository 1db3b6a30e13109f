# Writes the man pages and completions of NATSCTL and BROKER into SHARE/natsctl and SHARE/nats-broker.
cmake_minimum_required(VERSION 4.4)
file(REMOVE_RECURSE ${SHARE})
set(bash bash-completion/completions/@)
set(zsh zsh/site-functions/_@)
set(fish fish/vendor_completions.d/@.fish)

function(write_completion program shell text)
  string(REPLACE @ ${program} file ${${shell}})
  file(WRITE ${SHARE}/${program}/${file} "${text}")
endfunction()

execute_process(COMMAND ${EMULATOR} ${NATSCTL} __man-pages ${SHARE}/natsctl/man/man1 COMMAND_ERROR_IS_FATAL ANY)
foreach(shell bash zsh fish)
  execute_process(COMMAND ${EMULATOR} ${NATSCTL} completion ${shell} OUTPUT_VARIABLE script COMMAND_ERROR_IS_FATAL ANY)
  write_completion(natsctl ${shell} "${script}")
endforeach()

# nats-broker has the help of nats-server, which names all options.
set(help "")
foreach(option --help --help_tls)
  execute_process(COMMAND ${EMULATOR} ${BROKER} ${option} OUTPUT_VARIABLE text ERROR_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
  string(APPEND help "${text}")
endforeach()

string(REGEX MATCHALL "--[a-z_]+" options "${help}")
list(REMOVE_DUPLICATES options)
list(JOIN options " " words)
write_completion(nats-broker bash "complete -o default -W '${words}' nats-broker\n")
write_completion(nats-broker zsh "#compdef nats-broker\nif [[ $PREFIX == -* ]]; then compadd -- ${words}; else _files; fi\n")
string(REPLACE "--" "-l " words "${words}")
write_completion(nats-broker fish "complete -c nats-broker ${words}\n")

string(REGEX REPLACE "\nUsage:[^\n]*\n" "" help "${help}")
string(REGEX REPLACE "\n +(-[^\n]*[^ \n]|-[a-z])  +([^\n]*)" "\n.TP\n\\\\fB\\1\\\\fR\n\\2" help "${help}")
string(REGEX REPLACE "\n +(-[^\n]*>) ([A-Z][^\n]*)" "\n.TP\n\\\\fB\\1\\\\fR\n\\2" help "${help}")
string(REGEX REPLACE "\n\n?([A-Z][A-Za-z ]*):\n" "\n.SS \\1\n" help "${help}")
string(REGEX REPLACE "\n +" "\n" help "${help}")
string(REPLACE "\n\n" "\n.PP\n" help "${help}")
string(REPLACE "-" "\\-" help "${help}")
string(STRIP "${help}" help)
file(WRITE ${SHARE}/nats-broker/man/man1/nats-broker.1
     ".TH nats\\-broker 1 \"\" \"nats\\-broker ${VERSION}\" \"natsctl manual\"\n.nh\n.ad l\n"
     ".SH NAME\nnats\\-broker \\- core NATS server that is compatible with nats\\-server\n"
     ".SH SYNOPSIS\nnats\\-broker [OPTIONS]\n.SH OPTIONS\n${help}\n.SH SEE ALSO\n.BR natsctl (1)\n")
file(TOUCH ${SHARE}/described)
