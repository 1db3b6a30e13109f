// SPDX-License-Identifier: Apache-2.0
#include "base/tar.h"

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
constexpr Field kSize{124, 12};
constexpr Field kChecksum{148, 8};
constexpr Field kType{156, 1};
constexpr Field kLink{157, 100};
constexpr char kIsLink = '2';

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

}  // namespace

Result<TarFile> read_tar(const std::string& archive,
                         const std::function<bool(const std::string&)>& matches) {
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
      return TarFile{.name = read_text_field(header, kName),
                     .text = archive.substr(at, size),
                     .link = type == kIsLink ? read_text_field(header, kLink) : std::string()};
    }
    at += padded(size);
  }
  return Error(ErrorCode::protocol, "no such file in the archive");
}

std::string tar_entry(const std::string& path, const std::string& text) {
  std::string header(kBlock, '\0');
  const auto set = [&](const Field& field, const std::string& value) {
    value.copy(header.data() + field.at, field.size);
  };
  set(kName, path);
  set(kMode, "0000644");
  set(kSize, fmt::format("{:011o}", text.size()));
  set(kType, "0");
  set(kChecksum, std::string(kChecksum.size, ' '));
  const auto add = [](unsigned sum, unsigned char byte) { return sum + byte; };
  set(kChecksum, fmt::format("{:07o}", std::accumulate(header.begin(), header.end(), 0U, add)));
  return header + text + std::string((kBlock - text.size() % kBlock) % kBlock, '\0');
}

std::string end_of_tar() {
  std::string blocks(2 * kBlock, '\0');
  return blocks;
}

}  // namespace base
