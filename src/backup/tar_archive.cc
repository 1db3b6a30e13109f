// SPDX-License-Identifier: Apache-2.0
#include "backup/tar_archive.h"

#include "base/highway_hash.h"
#include "base/printable.h"
#include "base/tar.h"
#include "base/text.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cstring>
#include <numeric>
#include <set>

#include <fmt/core.h>

namespace backup {

namespace {

using base::Result;

constexpr std::uint64_t kTarBlock = 512;
constexpr std::size_t kMaxQuotedBytes = 200;
constexpr std::string_view kConsumerStateHeader = "\x16\x02";  // magic number and version

// The store derives the key of each checksum from a name.
base::HighwayHash store_hash(std::string_view name) {
  base::Sha256 key;
  key.add(name);
  return base::HighwayHash(key.bytes());
}

std::string checksum_of_config(const std::string& stream,
                               const std::string& consumer,
                               std::string_view config) {
  auto hash = store_hash(stream + "/" + consumer);
  hash.add(config);
  return fmt::format("{:016x}", std::byteswap(hash.finish()));
}

template <class Number>
Number load_number(std::string_view bytes, std::size_t at) {
  static_assert(std::endian::native == std::endian::little);
  Number number = 0;
  std::memcpy(&number, &bytes[at], sizeof number);
  return number;
}

struct TarHeader {
  std::string name;
  std::uint64_t size = 0;
  char type = '0';
};

// Source: POSIX.1-2017 pax, "ustar Interchange Format"
Result<TarHeader> parse_tar_header(std::string_view block) {
  const auto text = [&](std::size_t at, std::size_t size) {
    const auto field = block.substr(at, size);
    return std::string(field.substr(0, field.find('\0')));
  };
  const auto octal = [&](std::size_t at, std::size_t size) {
    return std::strtoull(text(at, size).c_str(), nullptr, 8);
  };
  const auto sum = [](std::string_view bytes) {
    return std::accumulate(
        bytes.begin(), bytes.end(), 0U, [](unsigned all, unsigned char one) { return all + one; });
  };
  const auto checksum = sum(block) - sum(block.substr(148, 8)) + sum("        ");
  if (octal(148, 8) != checksum || text(124, 12).find_first_not_of("01234567") != std::string::npos)
    return invalid_archive("its format is unknown");
  const auto prefix = text(345, 155);
  return TarHeader{.name = (prefix.empty() ? "" : prefix + "/") + text(0, 100),
                   .size = octal(124, 12),
                   .type = block[156]};
}

// Returns the name in an extended header, if any. Its records are "LENGTH KEY=VALUE\n".
Result<std::string> parse_pax_name(std::string_view records) {
  std::string name;
  while (!records.empty()) {
    std::size_t length = 0;
    std::from_chars(records.data(), records.data() + records.size(), length);
    const auto start = records.find(' ');
    if (length > records.size() || start == std::string_view::npos || start + 2 > length)
      return invalid_archive("an extended header is damaged");
    const auto record = records.substr(start + 1, length - start - 2);
    records.remove_prefix(length);
    if (record.starts_with("path=")) {
      name = record.substr(record.find('=') + 1);
    } else if (!record.starts_with("mtime=")) {
      return invalid_archive("an extended header has an unexpected field");
    }
  }
  return name;
}

// Source: nats-server server/store.go, encodeConsumerState
Result<void> read_consumer_state(ArchivedConsumer& consumer, std::string_view bytes) {
  if (bytes.empty()) return {};
  const auto damaged = [] { return invalid_archive("the state of a consumer is damaged"); };
  if (!bytes.starts_with(kConsumerStateHeader)) return damaged();
  auto at = kConsumerStateHeader.size();
  const auto read_byte = [&]() -> Result<char> {
    if (at == bytes.size()) return damaged();
    return bytes[at++];
  };
  for (auto* pair : {&consumer.ack_floor, &consumer.delivered}) {
    pair->consumer_seq = TRY(read_varint(read_byte));
    pair->stream_seq = TRY(read_varint(read_byte));
  }
  return {};
}

class TarScanner {
 public:
  TarScanner(ArchiveInput& input, const Scan& scan) : input_(input), scan_(scan) {}

  Result<ArchiveContents> run() && {
    while (TRY(input_.peek()) != '\0') {
      const auto header = TRY(read_header());
      TRY(scan_entry(header));
      TRY(skip_padding(header));
    }
    contents_.end_of_entries = input_.cut_point();
    if (TRY(input_.read(2 * kTarBlock)) != base::end_of_tar())
      return invalid_archive("its format is unknown");
    if (!has_config_) return invalid_archive("it contains no stream");
    for (const auto& [name, files] : consumer_files_) {
      if (!files.contains("meta.inf") || !files.contains("meta.sum"))
        return invalid_archive("consumer " + name + " has no config");
    }
    contents_.last_seq = std::max(contents_.last_seq, scan_.state.last_seq);
    return std::move(contents_);
  }

 private:
  Result<void> skip_padding(const TarHeader& header) {
    return input_.skip((kTarBlock - header.size % kTarBlock) % kTarBlock);
  }

  Result<TarHeader> read_header() {
    auto header = TRY(parse_tar_header(TRY(input_.read(kTarBlock))));
    if (header.type != 'x') return header;
    const auto name = TRY(parse_pax_name(TRY(read_small_entry(input_, header.size))));
    TRY(skip_padding(header));
    header = TRY(parse_tar_header(TRY(input_.read(kTarBlock))));
    if (!name.empty()) header.name = name;
    return header;
  }

  Result<void> scan_entry(const TarHeader& header) {
    const auto path = base::split(header.name, '/');
    const auto unexpected = [&]() -> Result<void> {
      return invalid_archive("it has the unexpected entry " +
                             base::quoted(base::shortened(header.name, kMaxQuotedBytes)));
    };
    if (header.type != '0' || path.back().empty() || path.back().starts_with('.'))
      return unexpected();
    if (header.name == "errors.txt") {
      const auto reason = TRY(input_.read(std::min<std::uint64_t>(header.size, kMaxQuotedBytes)));
      return base::Error(base::ErrorCode::protocol,
                         "the server reports: " + base::printable_line(reason));
    }
    if (header.name == "meta.inf") return scan_config(header.size);
    const bool is_of_messages = path.size() == 2 && path[0] == "msgs";
    if (is_of_messages && path[1].ends_with(".blk"))
      return scan_block(path[1].substr(0, path[1].find('.')), header.size);
    if (path.size() == 3 && path[0] == "obs" && is_valid_name(path[1]))
      return scan_consumer_file(path[1], path[2], header.size);
    return is_of_messages || header.name == "meta.sum" ? input_.skip(header.size) : unexpected();
  }

  Result<void> scan_config(std::uint64_t size) {
    const auto config = base::Json::parse(TRY(read_small_entry(input_, size)));
    if (!config || (*config)["name"].text() != scan_.stream)
      return invalid_archive("it does not contain stream " + scan_.stream);
    has_config_ = true;
    return {};
  }

  Result<void> scan_block(const std::string& index, std::uint64_t size) {
    const auto hash = store_hash(scan_.stream + "-" + index);
    for (const auto end = input_.offset() + size; input_.offset() < end;)
      TRY(scan_record(hash, end - input_.offset()));
    return {};
  }

  // A record has its length (4 bytes), sequence (8), time (8), subject length (2), subject, header
  // length (4, optional), headers, payload and checksum (8). The checksum omits the lengths.
  // Source: nats-server server/filestore.go, writeMsgRecord
  Result<void> scan_record(base::HighwayHash hash, std::uint64_t room) {
    constexpr std::size_t kHeadBytes = 22;
    constexpr std::uint32_t kHasHeaders = 1U << 31U;
    constexpr std::uint64_t kErased = std::uint64_t{1} << 63U;
    constexpr std::uint64_t kTombstone = std::uint64_t{1} << 62U;
    const auto head = TRY(input_.read(kHeadBytes));
    const auto flagged_size = load_number<std::uint32_t>(head, 0);
    const auto sequence = load_number<std::uint64_t>(head, 4);
    const std::size_t subject_size = load_number<std::uint16_t>(head, 20);
    const std::uint64_t size = flagged_size & ~kHasHeaders;
    const std::uint64_t length_size = (flagged_size & kHasHeaders) != 0 ? 4 : 0;
    const auto overhead = kHeadBytes + subject_size + length_size + sizeof(std::uint64_t);
    if (size < overhead || size > room)
      return invalid_archive(fmt::format("the message after {} is damaged", contents_.last_seq));

    if ((sequence & kTombstone) != 0) return input_.skip(size - kHeadBytes);
    const bool is_live = (sequence & kErased) == 0 && sequence > contents_.last_seq;
    contents_.last_seq = std::max(contents_.last_seq, sequence & ~kErased);
    if (!is_live) return input_.skip(size - kHeadBytes);
    if (sequence >= scan_.state.first_seq && sequence <= scan_.state.last_seq) ++contents_.messages;

    hash.add(head.substr(4, 16));
    const auto subject = TRY(input_.read(subject_size));
    if (scan_.on_subject) scan_.on_subject(subject);
    if (!scan_.checks_messages) return input_.skip(size - kHeadBytes - subject_size);
    hash.add(subject);
    TRY(input_.skip(length_size));
    for (const auto end = input_.offset() + size - overhead; input_.offset() < end;)
      hash.add(TRY(input_.read_some(end - input_.offset())));
    if (load_number<std::uint64_t>(TRY(input_.read(sizeof(std::uint64_t))), 0) == hash.finish())
      return {};
    return invalid_archive(fmt::format("message {} has a wrong checksum", sequence));
  }

  Result<void> scan_consumer_file(const std::string& name,
                                  const std::string& file,
                                  std::uint64_t size) {
    const auto offset = input_.offset();
    auto text = TRY(read_small_entry(input_, size));
    auto& consumer = contents_.consumers[name];
    consumer_files_[name].insert(file);
    if (file == "o.dat") return read_consumer_state(consumer, text);
    if (file == "meta.sum") {
      if (!consumer.inherit_replicas.empty() && patched_checksum_.size() == size)
        consumer.inherit_replicas.push_back({offset, patched_checksum_});
      return {};
    }
    const auto config = base::Json::parse(text);
    if (file != "meta.inf" || !config) return invalid_archive("consumer " + name + " is damaged");
    TRY(read_consumer_config(consumer, *config, text, offset));
    for (const auto& patch : consumer.inherit_replicas)
      text.replace(patch.offset - offset, patch.bytes.size(), patch.bytes);
    patched_checksum_ = checksum_of_config(scan_.stream, name, text);
    return {};
  }

  ArchiveInput& input_;
  const Scan& scan_;
  ArchiveContents contents_;
  bool has_config_ = false;
  std::map<std::string, std::set<std::string>> consumer_files_;
  std::string patched_checksum_;  // of the latest consumer config, with its patch
};

}  // namespace

Result<ArchiveContents> scan_tar_archive(ArchiveInput& input, const Scan& scan) {
  return TarScanner(input, scan).run();
}

std::string consumer_config_entries(const std::string& stream, const base::Json& info) {
  const auto name = info["name"].text();
  auto config = base::Json::object({{"Created", info["created"]}, {"Name", name}});
  config.merge(info["config"]);
  const auto text = config.dump();
  return base::tar_entry({.name = "obs/" + name + "/meta.inf", .text = text}) +
         base::tar_entry(
             {.name = "obs/" + name + "/meta.sum", .text = checksum_of_config(stream, name, text)});
}

std::string consumer_state_entry(const std::string& consumer, const nats::SequencePair& ack_floor) {
  std::string sequences;
  for (auto value : {ack_floor.consumer_seq, ack_floor.stream_seq}) {
    for (; value >= 0x80; value >>= 7U)
      sequences += static_cast<char>(value | 0x80U);
    sequences += static_cast<char>(value);
  }
  // The ack floor, the same as the last delivery, and no pending or redelivered messages.
  const auto state =
      std::string(kConsumerStateHeader) + sequences + sequences + std::string(2, '\0');
  return base::tar_entry({.name = "obs/" + consumer + "/o.dat", .text = state});
}

}  // namespace backup
