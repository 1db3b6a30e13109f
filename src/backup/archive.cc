// SPDX-License-Identifier: Apache-2.0
#include "backup/archive.h"

#include "backup/message_archive.h"
#include "backup/tar_archive.h"

#include <algorithm>
#include <limits>

namespace backup {

using base::Result;

base::Error invalid_archive(const std::string& cause) {
  return {base::ErrorCode::protocol, "the archive is invalid: " + cause};
}

bool is_valid_name(std::string_view name) {
  constexpr std::size_t kMaxNameBytes = 255;
  const auto is_forbidden = [](char letter) {
    return static_cast<unsigned char>(letter) <= ' ' || std::string_view(".*>/\\").contains(letter);
  };
  return !name.empty() && name.size() <= kMaxNameBytes && std::ranges::none_of(name, is_forbidden);
}

nats::StreamState parse_state(const base::Json& state) {
  return {.messages = state["messages"].unsigned_integer(),
          .bytes = state["bytes"].unsigned_integer(),
          .first_seq = state["first_seq"].unsigned_integer(),
          .last_seq = state["last_seq"].unsigned_integer(),
          .num_subjects = state["num_subjects"].unsigned_integer(),
          .first_ts = state["first_ts"].text(),
          .last_ts = state["last_ts"].text()};
}

nats::SequencePair parse_sequences(const base::Json& pair) {
  return {.consumer_seq = pair["consumer_seq"].unsigned_integer(),
          .stream_seq = pair["stream_seq"].unsigned_integer()};
}

Result<std::string> read_small_entry(ArchiveInput& input, std::uint64_t size) {
  constexpr std::uint64_t kMaxBytes = 32 * 1024 * 1024;  // a consumer with 500,000 pending acks
  if (size > kMaxBytes) return invalid_archive("an entry is too large");
  return std::string(TRY(input.read(size)));
}

bool has_plain_keys(const base::Json& config) {
  return std::ranges::all_of(config.fields(), [](const base::Json::Field& field) {
    const auto& [key, value] = field;
    if (key == "Created" || key == "Name") return true;  // the store adds these
    return key.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos &&
           ((key != "republish" && key != "config") || has_plain_keys(value));
  });
}

Result<void> read_consumer_config(ArchivedConsumer& consumer,
                                  const base::Json& config,
                                  std::string_view text,
                                  std::uint64_t offset) {
  constexpr std::string_view kKey = R"("num_replicas":)";
  if (!config.is_object() || !has_plain_keys(config))
    return invalid_archive("the config of a consumer is damaged");
  consumer.is_durable = !config["durable_name"].text().empty();
  consumer.expires = config["inactive_threshold"].integer() > 0;
  consumer.replicas = static_cast<int>(config["num_replicas"].integer());
  consumer.deliver_subject = config["deliver_subject"].text();
  consumer.inherit_replicas.clear();
  const auto count = std::to_string(consumer.replicas);
  const auto at = text.find(std::string(kKey) + count);
  if (consumer.replicas > 0 && count.size() == 1 && at != std::string_view::npos)
    consumer.inherit_replicas.push_back({.offset = offset + at + kKey.size(), .bytes = "0"});
  return {};
}

Result<ArchiveContents> scan_archive(ArchiveInput& input, const Scan& scan) {
  // No name in a tar archive starts like the magic bytes.
  const bool has_magic = TRY(input.peek()) == kMessageArchiveMagic.front();
  auto contents =
      TRY(has_magic ? scan_message_archive(input, scan) : scan_tar_archive(input, scan));
  if (!TRY(input.is_at_end())) return invalid_archive("data follows its end");
  contents.checksum = input.checksum();
  return contents;
}

ReadChunk read_with_patches(ArchiveInput& input, std::vector<Patch> patches) {
  return [&input,
          all = std::move(patches),
          frames = std::string()]() mutable -> Result<std::span<char>> {
    if (TRY(input.is_at_end())) return std::span<char>();
    const auto start = input.offset();
    std::string plain(TRY(input.read_some(std::numeric_limits<std::uint64_t>::max())));
    for (const auto& [offset, bytes] : all) {
      const auto end = std::min(offset + bytes.size(), start + plain.size());
      for (auto at = std::max(offset, start); at < end; ++at)
        plain[at - start] = bytes[at - offset];
    }
    frames = std::string(start == 0 ? kS2Identifier : "") + to_s2_frames(plain);
    return std::span<char>(frames);
  };
}

}  // namespace backup
