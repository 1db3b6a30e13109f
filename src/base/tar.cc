// SPDX-License-Identifier: Apache-2.0
#include "base/tar.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <numeric>
#include <string_view>

#include <fmt/core.h>

namespace base {

namespace {

constexpr std::size_t kBlock = 512;

// Position of a field in the header.
struct Field {
  std::size_t at;
  std::size_t size;
};

constexpr Field kName{0, 100};
constexpr Field kMode{100, 8};
constexpr Field kUser{108, 8};
constexpr Field kGroup{116, 8};
constexpr Field kSize{124, 12};
constexpr Field kModified{136, 12};
constexpr Field kChecksum{148, 8};
constexpr Field kType{156, 1};
constexpr Field kLink{157, 100};
constexpr Field kMagic{257, 8};
constexpr char kIsLink = '2';
constexpr std::uint64_t kMaxId = 07777777;

std::string read_text_field(std::string_view block, const Field& field) {
  const auto text = block.substr(field.at, field.size);
  return std::string(text.substr(0, text.find('\0')));
}

// Parses an octal number. The binary format for huge sizes is not needed, so it is not supported.
std::uint64_t read_octal_field(std::string_view block, const Field& field) {
  return std::strtoull(read_text_field(block, field).c_str(), nullptr, 8);
}

std::size_t padded(std::size_t size) {
  return (size + kBlock - 1) / kBlock * kBlock;
}

// A record begins with its own length, including the digits of that number.
std::string pax_record(std::string_view key, const std::string& value) {
  const auto rest = fmt::format(" {}={}\n", key, value);
  auto length = rest.size();
  while (length != rest.size() + std::to_string(length).size())
    length = rest.size() + std::to_string(length).size();
  return std::to_string(length) + rest;
}

// Returns the value of a record in an extended header, or an empty string.
std::string find_pax_value(std::string_view records, std::string_view key) {
  const auto start = fmt::format(" {}=", key);
  const auto at = records.find(start);
  if (at == std::string_view::npos) return {};
  const auto value = records.substr(at + start.size());
  return std::string(value.substr(0, value.find('\n')));
}

// `records` are those of the extended header before the entry.
TarFile read_entry(std::string_view header, std::string text, std::string_view records) {
  const auto id = [&](const Field& field, std::string_view key) -> std::uint64_t {
    const auto large = find_pax_value(records, key);
    return large.empty() ? read_octal_field(header, field)
                         : std::strtoull(large.c_str(), nullptr, 10);
  };
  auto link = find_pax_value(records, "linkpath");
  if (link.empty()) link = read_text_field(header, kLink);
  return {.name = read_text_field(header, kName),
          .text = std::move(text),
          .link = header[kType.at] == kIsLink ? link : std::string(),
          .mode = read_octal_field(header, kMode) & 07777,
          .user = id(kUser, "uid"),
          .group = id(kGroup, "gid"),
          .modified = read_octal_field(header, kModified)};
}

std::string write_entry(const TarFile& file, char type) {
  std::string header(kBlock, '\0');
  const auto set = [&](const Field& field, const std::string& value) {
    value.copy(header.data() + field.at, field.size);
  };
  const auto set_number = [&](const Field& field, std::uint64_t value) {
    set(field, fmt::format("{:0{}o}", value, field.size - 1));
  };
  set(kName, file.name);
  set_number(kMode, file.mode);
  set_number(kUser, std::min(file.user, kMaxId));
  set_number(kGroup, std::min(file.group, kMaxId));
  set_number(kSize, file.text.size());
  set_number(kModified, file.modified);
  set(kType, {type});
  set(kLink, file.link);
  set(kMagic, std::string("ustar") + '\0' + "00");
  set(kChecksum, std::string(kChecksum.size, ' '));
  const auto add = [](unsigned sum, unsigned char byte) { return sum + byte; };
  set_number(kChecksum, std::accumulate(header.begin(), header.end(), 0U, add));
  return header + file.text + std::string(padded(file.text.size()) - file.text.size(), '\0');
}

}  // namespace

Result<TarFile> read_tar(const std::string& archive,
                         const std::function<bool(const std::string&)>& matches) {
  std::string_view records;
  for (std::size_t at = 0; at + kBlock <= archive.size();) {
    const auto header = std::string_view(archive).substr(at, kBlock);
    const auto size = static_cast<std::size_t>(read_octal_field(header, kSize));
    const char type = header[kType.at];
    at += kBlock;
    if (size > archive.size() - at) break;

    // These types are extended headers for the next entry.
    const bool is_extension = type == 'x' || type == 'g' || type == 'L';
    if (!is_extension && header.front() == '\0') break;  // end of the archive
    if (!is_extension && (!matches || matches(read_text_field(header, kName)))) {
      if (type != '0' && type != '\0' && type != kIsLink) break;
      return read_entry(header, archive.substr(at, size), records);
    }
    records = std::string_view(archive).substr(at, type == 'x' ? size : 0);
    at += padded(size);
  }
  return Error(ErrorCode::protocol, "no such file in the archive");
}

std::string tar_entry(const TarFile& file) {
  std::string records;
  if (file.name.size() >= kName.size) records += pax_record("path", file.name);
  if (file.link.size() >= kLink.size) records += pax_record("linkpath", file.link);
  if (file.user > kMaxId) records += pax_record("uid", std::to_string(file.user));
  if (file.group > kMaxId) records += pax_record("gid", std::to_string(file.group));
  const auto extension = records.empty() ? "" : write_entry({"pax", records}, 'x');
  return extension + write_entry(file, file.link.empty() ? '0' : kIsLink);
}

std::string end_of_tar() {
  std::string blocks(2 * kBlock, '\0');
  return blocks;
}

}  // namespace base
