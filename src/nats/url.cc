// SPDX-License-Identifier: Apache-2.0
#include "nats/url.h"

#include "base/text.h"

namespace nats {
namespace {

base::Error address_error(std::string_view text, std::string_view reason) {
  return {base::ErrorCode::invalid, "address " + std::string(text) + ": " + std::string(reason)};
}

base::Result<std::string> decode_user_info(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out += text[i];
      continue;
    }
    const auto byte = base::url_escape_at(text.substr(i));
    if (!byte) {
      return base::Error(
          base::ErrorCode::invalid,
          "invalid URL escape \"" + std::string(text.substr(i, 3)) + "\" in the user or password");
    }
    out += *byte;
    i += 2;
  }
  return out;
}

// Escapes like Go's url.UserPassword.
std::string encode_user_info(std::string_view text) {
  return base::url_encode(text, "$&+,;=");
}

base::Result<int> parse_port(std::string_view text, std::string_view whole) {
  const auto port = base::parse_int(text);
  if (!port || *port < -1 || *port > 65535) return address_error(whole, "invalid port");
  return static_cast<int>(*port);
}

std::string format_url(const Url& url, const std::string& password) {
  std::string text = url.scheme + "://";
  if (url.has_user) {
    text += encode_user_info(url.user);
    if (url.has_password) text += ":" + password;
    text += "@";
  }
  const bool bracketed = url.host.contains(':');
  text += bracketed ? "[" + url.host + "]" : url.host;
  if (url.port != 0) text += ":" + std::to_string(url.port);
  return text + url.path;
}

}  // namespace

base::Result<HostPort> HostPort::parse(std::string_view text, int default_port) {
  const std::string_view whole = text;
  HostPort out;
  out.port = default_port;
  if (text.starts_with('[')) {
    const auto end = text.find(']');
    if (end == std::string_view::npos) return address_error(whole, "missing ']' in address");
    out.host = text.substr(1, end - 1);
    text.remove_prefix(end + 1);
    if (text.empty()) return out;
    if (!text.starts_with(':')) return address_error(whole, "missing port in address");
  } else {
    const auto colon = text.find(':');
    out.host = text.substr(0, colon);
    if (colon == std::string_view::npos) return out;
    text.remove_prefix(colon);
    if (text.find(':', 1) != std::string_view::npos) {
      return address_error(whole, "too many colons in address");
    }
  }

  const int port = TRY(parse_port(text.substr(1), whole));
  if (port > 0) out.port = port;
  return out;
}

std::string HostPort::text() const {
  const bool bracketed = host.contains(':');
  return (bracketed ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

base::Result<Url> Url::parse(std::string_view text) {
  Url url;
  std::string_view rest = base::trim(text);
  if (const auto mark = rest.find("://"); mark != std::string_view::npos) {
    url.scheme = base::lower(rest.substr(0, mark));
    rest.remove_prefix(mark + 3);
  }

  const auto end = rest.find_first_of("/?#");
  if (url.scheme.starts_with("ws") && end != std::string_view::npos && rest[end] == '/') {
    url.path = rest.substr(end, rest.find_first_of("?#", end) - end);
    while (url.path.ends_with('/'))
      url.path.pop_back();
  }
  rest = rest.substr(0, end);

  if (const auto at = rest.rfind('@'); at != std::string_view::npos) {
    const std::string_view user_info = rest.substr(0, at);
    const auto colon = user_info.find(':');
    url.has_user = true;
    url.user = TRY(decode_user_info(user_info.substr(0, colon)));
    if (colon != std::string_view::npos) {
      url.has_password = true;
      url.password = TRY(decode_user_info(user_info.substr(colon + 1)));
    }
    rest.remove_prefix(at + 1);
  }

  const HostPort address = TRY(HostPort::parse(rest));
  url.host = address.host;
  url.port = address.port;
  if (url.host.find_first_of(" \t<>\"\\^`{|}") != std::string::npos)
    return address_error(text, "invalid character in the host name");
  if (url.host.empty() && url.port == 0) return address_error(text, "missing host");
  return url;
}

std::string Url::text() const {
  return format_url(*this, encode_user_info(password));
}

std::string Url::redacted() const {
  return format_url(*this, "xxxxx");
}

}  // namespace nats
