// SPDX-License-Identifier: Apache-2.0
#include "broker/main/usage.h"

namespace broker {

const char* const kUsage = R"(
Usage: nats-server [options]

Server:
    -a, --addr, --net <host>         Listen on this address (default: 0.0.0.0)
    -p, --port <port>                Port for clients; -1 selects a free one (default: 4222)
    -n, --name, --server_name <name> Name of this server (default: its id)
    -P, --pid <file>                 Write the process id to a file
    -m, --http_port <port>           Serve monitoring over HTTP
    -c, --config <file>              Read options from a configuration file
    -t                               Test the configuration file and exit
    -sl, --signal <sig>[=<pid>]      Send a signal to a running server: ldm, stop, quit, term,
                                     reopen or reload; <pid> may be a number or a pid file
        --client_advertise <addr>    Address advertised to clients instead of the listen address
        --ports_file_dir <dir>       Write <program>_<pid>.ports, which lists every listener

Logging:
    -l, --log <file>                 Log to a file instead of stderr
    -s, --syslog                     Log to syslog instead of stderr
    -r, --remote_syslog <url>        Log to a remote syslog: udp://host:port
    -T, --logtime                    Add a timestamp to each line (default: true)
        --logtime_utc                Log the time in UTC
    -D, --debug                      Enable debug output
    -V, --trace                      Trace the protocol
    -VV                              Trace the system account as well
    -DV, -DVV                        Debug and trace
        --log_size_limit <bytes>     Rotate the log file at this size

Authorization:
        --user <user>                User name required of clients
        --pass <password>            Password required of clients
        --auth <token>               Token required of clients

Cluster:
        --cluster <url>              Listen for routes: nats://[user:pass@]host:port
        --cluster_listen <url>       Same as --cluster
        --cluster_name <name>        Name of the cluster (default: generated)
        --routes <url>,<url>         Other servers to connect to
        --cluster_advertise <addr>   Address advertised to other servers
        --no_advertise               Do not advertise client URLs
        --connect_retries <number>   Connection attempts for discovered routes

Common:
    -h, --help                       Show this help
    -v, --version                    Show the version
        --help_tls                   Show the TLS options

JetStream and profiling flags of nats-server are accepted, but this core NATS server
has neither.
)";

const char* const kTlsHelp = R"(
TLS for clients:
        --tls                        Require TLS; =false overrides the configuration file
        --tlscert <file>             Certificate of this server
        --tlskey <file>              Private key of this server
        --tlsverify                  Require client certificates
        --tlscacert <file>           CA certificates to verify clients

A tls block in the configuration file has more options, such as verify_and_map and
handshake_first. One in the cluster block applies to routes, which always verify each other.
A reload reads the certificates again and keeps existing connections.
)";

}  // namespace broker
