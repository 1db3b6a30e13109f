// SPDX-License-Identifier: Apache-2.0
#include "broker/net/http_message.h"

#include "base/text.h"

#include <algorithm>

#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>

namespace broker {

namespace http = boost::beast::http;

namespace {

// Source: Go net/http (DefaultMaxHeaderBytes)
constexpr std::uint32_t kMaxHeadBytes = 1024 * 1024;

using Headers = std::vector<std::pair<std::string, std::string>>;

// Parses the head of a message. Returns an Error if it is malformed or incomplete.
template <bool is_request>
base::Result<http::message<is_request, http::empty_body>> parse_head(std::string_view text) {
  http::parser<is_request, http::empty_body> parser;
  parser.header_limit(kMaxHeadBytes);
  parser.body_limit(boost::none);
  boost::system::error_code error;
  parser.put(boost::asio::buffer(text), error);
  if (!parser.is_header_done())
    return base::Error(base::ErrorCode::invalid, "malformed HTTP message: " + error.message());
  return parser.release();
}

Headers headers_of(const http::fields& fields) {
  Headers headers;
  for (const auto& field : fields)
    headers.emplace_back(base::lower(field.name_string()), field.value());
  return headers;
}

// Reduces an absolute URL to path and query: "/a?b".
std::string_view path_and_query(std::string_view target) {
  const auto scheme = target.substr(0, target.find('?')).find("://");
  if (scheme == std::string_view::npos) return target;
  const auto slash = target.find('/', scheme + 3);
  return slash == std::string_view::npos ? "/" : target.substr(slash);
}

// Decodes "a%20b+c" to "a b c"; invalid escapes are kept.
std::string percent_decoded(std::string_view text) {
  std::string result;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (const auto byte = base::url_escape_at(text.substr(i))) {
      result += *byte;
      i += 2;
    } else {
      result += text[i] == '+' ? ' ' : text[i];
    }
  }
  return result;
}

}  // namespace

base::Result<HttpRequest> HttpRequest::parse(std::string_view head) {
  const auto message = TRY(parse_head<true>(head));
  HttpRequest request;
  request.method = message.method_string();
  const std::string_view target = path_and_query(message.target());
  const auto question = target.find('?');
  request.path = target.substr(0, question);
  if (question != std::string_view::npos) request.query = target.substr(question + 1);
  request.is_1_0 = message.version() == 10;
  request.headers = headers_of(message);
  return request;
}

base::Result<HttpResponse> HttpResponse::parse(std::string_view head) {
  const auto message = TRY(parse_head<false>(head));
  HttpResponse response;
  response.status = static_cast<int>(message.result_int());
  response.reason = message.reason();
  response.headers = headers_of(message);
  return response;
}

std::string HttpHead::header(std::string_view name) const {
  for (const auto& [header_name, value] : headers) {
    if (header_name == name) return value;
  }
  return {};
}

std::vector<std::string> HttpHead::list(std::string_view name) const {
  std::vector<std::string> pieces;
  for (const auto& [header_name, value] : headers) {
    if (header_name != name) continue;
    for (const std::string& piece : base::split(value, ','))
      pieces.emplace_back(base::trim(piece));
  }
  return pieces;
}

bool HttpHead::lists(std::string_view name, std::string_view word) const {
  const auto pieces = list(name);
  return std::any_of(pieces.begin(), pieces.end(), [&](const std::string& piece) {
    return base::equals_ignoring_case(piece, word);
  });
}

std::vector<std::pair<std::string, std::string>> HttpRequest::cookies() const {
  std::vector<std::pair<std::string, std::string>> found;
  for (const auto& [name, value] : headers) {
    if (name != "cookie") continue;
    for (const std::string& piece : base::split(value, ';')) {
      const std::string_view cookie = base::trim(piece);
      const auto equals = cookie.find('=');
      if (equals == std::string_view::npos) continue;
      std::string_view cookie_value = cookie.substr(equals + 1);
      if (cookie_value.size() > 1 && cookie_value.starts_with('"') && cookie_value.ends_with('"')) {
        cookie_value = cookie_value.substr(1, cookie_value.size() - 2);
      }
      found.emplace_back(cookie.substr(0, equals), cookie_value);
    }
  }
  return found;
}

std::map<std::string, std::string> HttpRequest::parameters() const {
  std::map<std::string, std::string> found;
  if (query.empty()) return found;
  for (const std::string& piece : base::split(query, '&')) {
    const auto equals = piece.find('=');
    const bool has_value = equals != std::string::npos;
    found.try_emplace(percent_decoded(piece.substr(0, equals)),
                      has_value ? percent_decoded(piece.substr(equals + 1)) : std::string());
  }
  return found;
}

bool HttpRequest::has_body() const {
  const std::string length = header("content-length");
  return (!length.empty() && length != "0") || !header("transfer-encoding").empty();
}

std::size_t end_of_head(std::string_view bytes) {
  const auto strict = bytes.find("\r\n\r\n");
  return strict == std::string_view::npos ? strict : strict + 4;
}

}  // namespace broker
