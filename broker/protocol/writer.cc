// SPDX-License-Identifier: Apache-2.0
#include "broker/protocol/writer.h"

#include <charconv>
#include <cstring>

namespace broker {

namespace {

// Copies `text` and returns the end of the copy. Up to sixteen bytes, which covers most subjects
// and all sids and numbers, are copied inline as two overlapping words. A message has five such
// fields, and each variable-length memcpy would be a function call.
char* put(char* to, std::string_view text) {
  const std::size_t size = text.size();
  const char* const from = text.data();
  if (size > 16) {
    std::memcpy(to, from, size);
  } else if (size >= 8) {
    std::memcpy(to, from, 8);
    std::memcpy(to + size - 8, from + size - 8, 8);
  } else if (size >= 4) {
    std::memcpy(to, from, 4);
    std::memcpy(to + size - 4, from + size - 4, 4);
  } else {
    for (std::size_t i = 0; i < size; ++i)
      to[i] = from[i];
  }
  return to + size;
}

char* put(char* to, std::size_t number) {
  constexpr std::size_t kMaxDigits = 20;
  return std::to_chars(to, to + kMaxDigits, number).ptr;
}

char* put_with_space(char* to, std::string_view text) {
  to = put(to, text);
  *to = ' ';
  return to + 1;
}

// "[header-size ]size\r\nbody\r\n"
char* put_sized_body(char* to, const OutgoingMessage& message) {
  if (message.header_bytes > 0) {
    to = put(to, message.header_bytes);
    *to++ = ' ';
  }
  to = put(to, message.body.size());
  to = put(to, "\r\n");
  to = put(to, message.body);
  return put(to, "\r\n");
}

// Writes subject, reply and queue groups:
// "subject [reply] ", "subject + reply q1 q2 " or "subject | q1 q2 ".
char* put_subject_reply_queues(char* to, const OutgoingMessage& message, std::string_view queues) {
  to = put_with_space(to, message.subject);
  if (!queues.empty())
    to = put(to, message.reply.empty() ? std::string_view("| ") : std::string_view("+ "));
  if (!message.reply.empty()) to = put_with_space(to, message.reply);
  if (!queues.empty()) to = put_with_space(to, queues);
  return to;
}

// Writes the message from the subject on, in the format for servers.
char* put_for_server(char* to, const OutgoingMessage& message, std::string_view queues) {
  if (queues.empty() && !message.tail.empty())
    return put(put_with_space(to, message.subject), message.tail);
  return put_sized_body(put_subject_reply_queues(to, message, queues), message);
}

}  // namespace

char* write_msg(char* to, const OutgoingMessage& message, std::string_view sid) {
  to = put(to, message.header_bytes > 0 ? std::string_view("HMSG ") : std::string_view("MSG "));
  to = put_with_space(to, message.subject);
  to = put_with_space(to, sid);
  if (!message.tail.empty()) return put(to, message.tail);
  if (!message.reply.empty()) to = put_with_space(to, message.reply);
  return put_sized_body(to, message);
}

char* write_stripped_msg(char* to, const OutgoingMessage& message, std::string_view sid) {
  OutgoingMessage plain = message;
  plain.drop_headers();
  return write_msg(to, plain, sid);
}

char* write_rmsg(char* to,
                 const OutgoingMessage& message,
                 std::string_view account,
                 std::string_view queues) {
  to = put(to, message.header_bytes > 0 ? std::string_view("HMSG ") : std::string_view("RMSG "));
  if (!account.empty()) to = put_with_space(to, account);
  return put_for_server(to, message, queues);
}

char* write_lmsg(char* to, const OutgoingMessage& message, std::string_view queues) {
  to = put(to, message.header_bytes > 0 ? std::string_view("HMSG ") : std::string_view("LMSG "));
  return put_for_server(to, message, queues);
}

char* write_origin_lmsg(char* to,
                        const OutgoingMessage& message,
                        std::string_view origin,
                        std::string_view account,
                        std::string_view queues) {
  to = put(to, "LMSG ");
  to = put_with_space(to, origin);
  if (!account.empty()) to = put_with_space(to, account);
  to = put_subject_reply_queues(to, message, queues);
  if (message.header_bytes == 0) to = put(to, "0 ");
  return put_sized_body(to, message);
}

}  // namespace broker
