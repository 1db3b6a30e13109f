// SPDX-License-Identifier: Apache-2.0
#include "backup/message_archive.h"

#include <algorithm>

#include <fmt/core.h>

namespace backup {

namespace {

using base::Result;

struct MessageEntry {
  std::string_view name;  // valid until the next read
  std::uint64_t sequence = 0;
  std::uint64_t size = 0;  // of the headers and the payload
};

Result<MessageEntry> read_message_entry(ArchiveInput& input) {
  constexpr std::uint64_t kMaxSubjectBytes = 64 * 1024;
  constexpr std::uint64_t kMaxPartBytes = std::uint64_t{1} << 31U;
  const auto read_byte = [&]() -> Result<char> { return TRY(input.read_some(1)).front(); };
  const auto name_size = TRY(read_varint(read_byte));
  TRY(read_varint(read_byte));  // the time
  const auto sequence = TRY(read_varint(read_byte));
  const auto header_size = TRY(read_varint(read_byte));
  const auto payload_size = TRY(read_varint(read_byte));
  if (name_size > kMaxSubjectBytes || std::max(header_size, payload_size) > kMaxPartBytes)
    return invalid_archive("an entry is too large");
  return MessageEntry{TRY(input.read(name_size)), sequence, header_size + payload_size};
}

Result<base::Json> parse_entry(const std::string& text) {
  auto json = base::Json::parse(text);
  if (json && json->is_object() && has_plain_keys(*json)) return json;
  return invalid_archive("the state of the stream or of a consumer is damaged");
}

// Returns the number of consumers that follow.
Result<std::uint64_t> scan_state_entry(ArchiveInput& input, const Scan& scan) {
  const auto entry = TRY(read_message_entry(input));
  if (entry.name != "state.json") return invalid_archive("it does not start with a state");
  const auto state = TRY(parse_entry(TRY(read_small_entry(input, entry.size))));
  if (state["first_seq"].unsigned_integer() != scan.state.first_seq ||
      state["last_seq"].unsigned_integer() != scan.state.last_seq)
    return invalid_archive("its sequences are not those of stream " + scan.stream);
  return state["consumer_count"].unsigned_integer();
}

Result<void> scan_consumer_entry(ArchiveInput& input, ArchiveContents& contents) {
  constexpr std::string_view kPrefix = "consumers/";
  const auto entry = TRY(read_message_entry(input));
  if (!entry.name.starts_with(kPrefix)) return invalid_archive("a consumer is missing");
  const std::string name(entry.name.substr(kPrefix.size()));
  if (!is_valid_name(name) || contents.consumers.contains(name))
    return invalid_archive("a consumer has an invalid name");

  const auto offset = input.offset();
  const auto text = TRY(read_small_entry(input, entry.size));
  const auto json = TRY(parse_entry(text));
  auto& consumer = contents.consumers[name];
  consumer.ack_floor = parse_sequences(json["state"]["ack_floor"]);
  consumer.delivered = parse_sequences(json["state"]["delivered"]);
  return read_consumer_config(consumer, json["config"], text, offset);
}

}  // namespace

Result<ArchiveContents> scan_message_archive(ArchiveInput& input, const Scan& scan) {
  if (TRY(input.read(kMessageArchiveMagic.size())) != kMessageArchiveMagic)
    return invalid_archive("its format is unknown");
  ArchiveContents contents{.format = ArchiveFormat::messages, .last_seq = scan.state.last_seq};
  for (auto consumers = TRY(scan_state_entry(input, scan)); consumers > 0; --consumers)
    TRY(scan_consumer_entry(input, contents));

  for (std::uint64_t previous = 0;; ++contents.messages) {
    const auto entry = TRY(read_message_entry(input));
    if (entry.name.empty() && entry.sequence == 0 && entry.size == 0) return contents;
    if (entry.sequence <= previous || entry.sequence < scan.state.first_seq ||
        entry.sequence > scan.state.last_seq)
      return invalid_archive(fmt::format("message {} is out of order", entry.sequence));
    previous = entry.sequence;
    if (scan.on_subject) scan.on_subject(entry.name);
    contents.largest_message = std::max(contents.largest_message, entry.size);
    TRY(input.skip(entry.size));
  }
}

}  // namespace backup
