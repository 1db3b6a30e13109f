// SPDX-License-Identifier: Apache-2.0
#include "web/access.h"

#include "base/base64.h"
#include "base/box.h"
#include "base/digest.h"
#include "base/environment.h"
#include "base/host_name.h"
#include "base/text.h"

#include <utility>

#include <arpa/inet.h>
#include <fmt/format.h>

namespace web {

namespace {

constexpr std::size_t kMinTokenLength = 16;
constexpr std::size_t kRandomTokenBytes = 18;

bool is_ip_address(const std::string& host) {
  in6_addr parsed{};
  return ::inet_pton(AF_INET, host.c_str(), &parsed) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &parsed) == 1;
}

// A host name such as 127.example.org is not a loopback address.
bool is_loopback(const plan::Address& address) {
  return address.is_loopback() &&
         (is_ip_address(address.host) || base::lower(address.host) == "localhost");
}

bool is_number(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

// Parses "8080", "host", "[::1]", "::1", "host:8080" and ":8080". Host or port may remain empty.
base::Result<plan::Address> host_and_port(const std::string& text) {
  if (text.starts_with('[') && text.ends_with(']'))
    return plan::Address{text.substr(1, text.size() - 2), 0};
  const bool is_name = !is_number(text) && text.find_first_of(":/") == std::string::npos;
  if (is_name || is_ip_address(text)) return plan::Address{text, 0};
  return plan::parse_address(text);
}

base::Error invalid_option(std::string text) {
  return {base::ErrorCode::invalid, std::move(text)};
}

// Compares hashes so that timing reveals nothing about the token.
bool is_same_token(const std::string& given, const std::string& token) {
  return base::sha256(given) == base::sha256(token);
}

base::Result<Token> read_or_generate_token(const char* variable) {
  const auto given = base::environment_variable(variable);
  if (given.empty()) {
    const auto random = base::to_base64url(base::random_bytes(kRandomTokenBytes));
    return Token{random, random};
  }
  if (given.size() >= kMinTokenLength && base::url_encode(given) == given)
    return Token{given, std::string("$") + variable};
  return invalid_option(
      fmt::format("{}: expected at least {} characters (letters, digits or -._~); generate a token "
                  "with: openssl rand -hex 16",
                  variable,
                  kMinTokenLength));
}

bool is_read_request(const HttpRequest& request) {
  return request.method == "GET" || request.method == "HEAD";
}

std::string token_of(const HttpRequest& request) {
  constexpr std::string_view kScheme = "bearer ";
  const auto authorization = request.header("authorization");
  if (base::lower(authorization).starts_with(kScheme)) return authorization.substr(kScheme.size());
  return is_read_request(request) ? request.parameter("token") : "";
}

bool is_known_host(const std::string& header, const plan::Address& own) {
  const auto named = host_and_port(header);
  if (!named) return false;
  const auto host = base::lower(named->host);
  if (is_ip_address(host) || host == "localhost" || host == base::lower(own.host)) return true;
  return !is_loopback(own) && host == base::lower(base::host_name());
}

// Falls back to Origin, because browsers send Sec-Fetch-Site only to loopback or HTTPS addresses.
// Other clients send neither header.
bool is_from_other_site(const HttpRequest& request) {
  if (const auto site = request.header("sec-fetch-site"); !site.empty())
    return site != "same-origin";
  const auto origin = request.header("origin");
  const auto host = request.header("host");
  return !origin.empty() && origin != "http://" + host && origin != "https://" + host;
}

}  // namespace

bool looks_like_address(std::string_view word) {
  if (word.starts_with('-') || word.contains('/')) return false;
  if (is_number(word)) return word.size() <= 5;  // longer numbers are parts of run IDs
  const auto colon = word.rfind(':');
  if (colon != std::string_view::npos && is_number(word.substr(colon + 1))) return true;
  const auto address = host_and_port(std::string(word));
  return address && (is_ip_address(address->host) || address->host == "localhost");
}

base::Result<Access> Access::from(const Options& options) {
  auto address = host_and_port(options.address);
  if (!address) return std::move(address).error().in("--web");
  if (address->host.empty()) address->host = kDefaultHost;

  if (options.certificate.empty() != options.key.empty())
    return invalid_option("--web: TLS needs both --web-cert and --web-key");
  Access access{.address = *address, .has_tls = !options.key.empty()};
  if (!is_loopback(access.address) && !access.has_tls && !options.is_insecure) {
    return invalid_option(fmt::format(
        "--web {}: without TLS, others on the network could read the token and use it to abort a "
        "run; pass --web-cert and --web-key, or --web-insecure on a trusted network",
        options.address));
  }

  access.token = TRY(read_or_generate_token(kTokenVariable));
  access.read_token = TRY(read_or_generate_token(kReadTokenVariable));
  if (access.token.value == access.read_token.value) {
    return invalid_option(fmt::format(
        "{} and {} are identical, so read-only viewers could abort a run; use two different tokens",
        kReadTokenVariable,
        kTokenVariable));
  }
  const auto is_given = [](const Token& which) { return which.shown != which.value; };
  if (is_given(access.token) && !is_given(access.read_token)) access.read_token.shown.clear();
  return access;
}

std::optional<HttpResponse> Access::refusal(const HttpRequest& request) const {
  if (!has_tls && !is_known_host(request.header("host"), address)) {
    return HttpResponse{
        .status = 403,
        .body = "Unrecognized host name. Use the IP address, or pass the name to --web.\n"};
  }
  const bool may_control = role_of(request) == Role::controller;
  if (!may_control && !is_same_token(token_of(request), read_token.value)) {
    return HttpResponse{
        .status = 401,
        .body =
            "This page requires a token. Open the URL that natsctl printed, or wrote to a file.\n",
        .headers = {{"WWW-Authenticate", "Bearer"}}};
  }
  if (is_read_request(request)) return std::nullopt;
  if (!may_control) return HttpResponse{.status = 403, .body = "This token is read-only.\n"};
  if (is_from_other_site(request))
    return HttpResponse{.status = 403, .body = "Cross-site requests may not control the run.\n"};
  return std::nullopt;
}

Role Access::role_of(const HttpRequest& request) const {
  return is_same_token(token_of(request), token.value) ? Role::controller : Role::viewer;
}

std::string Access::url(Role role) const {
  const auto& shown = (role == Role::controller ? token : read_token).shown;
  if (shown.empty()) return {};
  auto reachable = address;
  if (address.host == "0.0.0.0" || address.host == "::") reachable.host = base::host_name();
  return fmt::format("{}://{}/?token={}", has_tls ? "https" : "http", reachable.text(), shown);
}

}  // namespace web
