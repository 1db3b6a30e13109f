// SPDX-License-Identifier: Apache-2.0
#include "broker/net/proxy_header.h"

#include "base/text.h"
#include "broker/net/socket_address.h"

#include <cstring>
#include <type_traits>

#include <fmt/format.h>
#include <netinet/in.h>

namespace broker {

namespace {

using Kind = ProxyHeader::Kind;

constexpr std::string_view kV1Signature = "PROXY ";
constexpr std::size_t kMaxV1Bytes = 107;  // including CRLF
constexpr std::string_view kV2Signature("\r\n\r\n\0\r\nQUIT\n", 12);
// Size of the fixed part of a v2 header, which includes the length of the variable part.
constexpr std::size_t kV2HeaderBytes = 16;

constexpr char kInvalid[] = "invalid PROXY protocol header";
constexpr char kUnsupported[] = "unsupported PROXY protocol feature";

ProxyHeader invalid_header(std::string error) {
  return {.kind = Kind::invalid, .error = std::move(error)};
}

std::optional<Address> read_address(const std::string& text, std::uint16_t port) {
  const auto found = SocketAddress::find(text, port, SocketAddress::Names::numeric_only);
  return found.empty() ? std::nullopt : std::optional(found.front().to_address());
}

bool is_port(const std::string& text) {
  const auto port = base::parse_int(text);
  return port && *port >= 0 && *port <= 65535;
}

// Parses what follows "PROXY ": "TCP4 192.0.2.7 192.0.2.1 50000 4222".
ProxyHeader parse_v1_fields(std::string_view line, std::size_t bytes) {
  auto words = base::split(line, ' ');
  std::erase(words, "");
  if (!words.empty() && words[0] == "UNKNOWN") return {Kind::complete, bytes};
  if (words.size() != 5) return invalid_header(fmt::format("{}: invalid v1 format", kInvalid));

  const std::string& from = words[1];
  const std::string& to = words[2];
  if (!read_address(from, 0) || !read_address(to, 0))
    return invalid_header(fmt::format("{}: invalid address", kInvalid));
  if (!is_port(words[3])) return invalid_header(fmt::format("invalid source port: {}", words[3]));
  if (!is_port(words[4])) return invalid_header(fmt::format("invalid dest port: {}", words[4]));

  const auto is_ipv6 = [](const std::string& address) { return address.contains(':'); };
  if (words[0] == "TCP4") {
    if (is_ipv6(from) || is_ipv6(to))
      return invalid_header(fmt::format("{}: TCP4 with IPv6 address", kInvalid));
  } else if (words[0] == "TCP6") {
    if (!is_ipv6(from) || !is_ipv6(to))
      return invalid_header(fmt::format("{}: TCP6 with IPv4 address", kInvalid));
  } else {
    return invalid_header(fmt::format("{}: invalid protocol {}", kInvalid, words[0]));
  }

  const auto port = static_cast<std::uint16_t>(*base::parse_int(words[3]));
  return {Kind::complete, bytes, read_address(from, port)};
}

ProxyHeader parse_v1(std::string_view input) {
  const auto end = input.substr(0, kMaxV1Bytes).find("\r\n");
  if (end != std::string_view::npos)
    return parse_v1_fields(input.substr(kV1Signature.size(), end - kV1Signature.size()), end + 2);
  if (input.size() < kMaxV1Bytes) return {Kind::incomplete};
  return invalid_header(fmt::format("{}: v1 line too long", kInvalid));
}

std::uint16_t read_uint16(std::string_view bytes, std::size_t at) {
  std::uint16_t number = 0;
  std::memcpy(&number, bytes.data() + at, sizeof number);
  return ntohs(number);
}

// Layout: source address, destination address, source port, destination port.
template <class Family>
ProxyHeader parse_v2_addresses(std::string_view data, std::size_t bytes) {
  constexpr bool kIsIpv6 = std::is_same_v<Family, sockaddr_in6>;
  constexpr std::size_t kLength = kIsIpv6 ? sizeof(in6_addr) : sizeof(in_addr);
  if (data.size() < 2 * kLength + 4)
    return invalid_header(
        fmt::format("IPv{} address data too short: {} bytes", kIsIpv6 ? 6 : 4, data.size()));

  SocketAddress from;
  auto& address = reinterpret_cast<Family&>(from.storage);
  if constexpr (kIsIpv6) {
    address.sin6_family = AF_INET6;
    std::memcpy(&address.sin6_addr, data.data(), kLength);
    std::memcpy(&address.sin6_port, data.data() + 2 * kLength, 2);
  } else {
    address.sin_family = AF_INET;
    std::memcpy(&address.sin_addr, data.data(), kLength);
    std::memcpy(&address.sin_port, data.data() + 2 * kLength, 2);
  }
  return {Kind::complete, bytes, from.to_address()};
}

ProxyHeader parse_v2(std::string_view input) {
  if (input.size() < kV2HeaderBytes) return {Kind::incomplete};
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(input[at]); };
  const unsigned version = byte(12) & 0xF0U;
  const unsigned command = byte(12) & 0x0FU;
  const unsigned family = byte(13) & 0xF0U;
  const unsigned protocol = byte(13) & 0x0FU;
  const std::size_t bytes = kV2HeaderBytes + read_uint16(input, 14);

  if (version != 0x20)
    return invalid_header(fmt::format("{}: invalid version 0x{:02x}", kInvalid, version));
  if (command > 1)
    return invalid_header(fmt::format("unknown PROXY protocol command: 0x{:02x}", command));
  const bool is_proxied = command == 1;
  if (is_proxied && protocol != 1)
    return invalid_header(fmt::format("{}: only STREAM protocol supported", kUnsupported));
  if (is_proxied && family > 0x20)
    return invalid_header(
        fmt::format("{}: unsupported address family 0x{:02x}", kUnsupported, family));

  if (input.size() < bytes) return {Kind::incomplete};
  if (!is_proxied || family == 0) return {Kind::complete, bytes};
  const std::string_view data = input.substr(kV2HeaderBytes, bytes - kV2HeaderBytes);
  return family == 0x10 ? parse_v2_addresses<sockaddr_in>(data, bytes)
                        : parse_v2_addresses<sockaddr_in6>(data, bytes);
}

// Whether `input`, which may be incomplete, starts with `with`.
bool matches_prefix(std::string_view input, std::string_view with) {
  return input.substr(0, with.size()) == with.substr(0, input.size());
}

}  // namespace

ProxyHeader read_proxy_header(std::string_view input) {
  if (matches_prefix(input, kV1Signature))
    return input.size() < kV1Signature.size() ? ProxyHeader{Kind::incomplete} : parse_v1(input);
  if (matches_prefix(input, kV2Signature)) return parse_v2(input);
  // Input that matches only the first six bytes of the v2 signature is a corrupt v2 header.
  const bool looks_like_v2 = input.substr(0, kV1Signature.size()) == kV2Signature.substr(0, 6);
  return looks_like_v2 ? invalid_header(fmt::format("{}: invalid signature", kInvalid))
                       : ProxyHeader{};
}

}  // namespace broker
