// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/protocol/parser.h"

#include <cstddef>
#include <string_view>

namespace broker {

// Sizes of the parts of a message.
struct PlainMessage {
  // Length of the control line including CRLF, or 0 if the line is incomplete or needs the general
  // parser.
  std::size_t line_bytes = 0;
  std::size_t head_bytes = 0;  // size of the line up to the subject and its space
  std::size_t body_bytes = 0;
};

// Fast path for control lines of messages in the usual format: upper case, single spaces, CRLF, and
// no queue groups from routes. Parses the line in one pass, since there may be a million messages
// per second; all other lines, valid or not, are left to the general parser.
//
//   PUB subject [reply] size                   HPUB subject [reply] header-size size
//   RMSG account subject [reply] size          HMSG account subject [reply] header-size size
//   LMSG subject [reply] size                  HMSG subject [reply] header-size size
//   RMSG subject [reply] size                  on a dedicated route
//
// Publishers often repeat a subject. If the line starts like that of `op`, the previous message,
// `op.same_subject` is set and only the rest is parsed.
//
// Sets all members of `op` except line, tail and body; `op` is undefined if the line has another
// format.
PlainMessage read_plain_message(Dialect dialect, std::string_view input, Operation& op);

// Removes the next message from `input` if it has the same subject as `op`, and neither reply nor
// headers. Otherwise, or if it is incomplete, returns false and changes nothing.
bool take_repeated_message(std::string_view& input, Operation& op, const ParserLimits& limits);

}  // namespace broker
