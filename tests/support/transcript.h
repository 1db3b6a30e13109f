// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/server_process.h"

#include <filesystem>
#include <string>
#include <vector>

// A transcript is a recorded conversation with a server:
//
//   # UNSUB with a count stops delivery after that many messages.
//   alice> CONNECT {"verbose":false}
//   alice> SUB limited 7
//   alice> PING
//   alice< PONG
//
// A paragraph is a scene: its first comment is its title, and its connections are closed at its
// end. `#` starts a comment. All other lines have one of these forms:
//
//   conf| max_payload: 8          starts a new server at the beginning of the scene, with these
//                                 lines as its config file; @client@, @cluster@, @gateway@ and
//                                 @leaf@ are replaced with its ports, @remote@ with a port of the
//                                 test, @directory@ with an empty directory
//   key| op operator              define a key and a JWT, and names for them; see
//   jwt| acme by op {...}         tests/support/jwt_issuer.h; also valid in the following scenes
//   [>=2.12]                      restricts the scene (alone on a line) or the line (before it) to
//   [<2.12] alice< ...            these releases; nats-broker counts as the version it reports
//   alice> SUB a 1                alice sends a line; connects (and reads INFO) before the first
//   alice>| PUB a 2\r\nh          alice sends exactly these bytes; \r \n \t \\ \xHH
//   peer@cluster> CONNECT {...}   likewise, on the cluster port; also @gateway, @leaf
//   peer@remote> INFO {...}       peer accepts the server's connection to the test's port, and
//                                 sends a line
//   alice< MSG a 1 2              the next line alice receives; alternatives are separated by <or>
//   alice< /MSG a \d+ 2/          ... matches this expression
//   alice< INFO {"port":4222}     ... is an INFO with these fields: "*" is any value, null means
//                                 absent
//   alice< {"server":{}}          ... is JSON with these fields
//   alice<* RS+ $G a              alice receives this line, possibly after others
//   alice<! closed                the server closes the connection without sending more
//   server> USR2                  sends a signal to the server
//   server< exit 0                the server exits with this code
//   server<log text               the server's log contains this text
//
// A PING of the server is answered implicitly unless the transcript expects it. Transcripts must
// pass with real servers, whose behavior nats-broker has to match.
namespace support {

// Plays all scenes. Returns one message, with a line number, for each scene that failed.
std::vector<std::string> play(const std::filesystem::path& transcript, const Release& release);

}  // namespace support
