// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "web/http_server.h"
#include "web/options.h"

#include <optional>
#include <string>
#include <string_view>

// Access control for the web page.
namespace web {

inline constexpr const char* kTokenVariable = "NATSCTL_WEB_TOKEN";
inline constexpr const char* kReadTokenVariable = "NATSCTL_WEB_READ_TOKEN";
inline constexpr const char* kDefaultHost = "127.0.0.1";

// Returns whether the argument after --web is a listen address rather than a plan, URL or run ID.
// True for a port, an IP address, "localhost", and anything with a port but no slash.
bool looks_like_address(std::string_view word);

enum class Role { controller, viewer };

struct Token {
  std::string value = {};  // from the environment, or randomly generated
  std::string shown = {};  // printable form: the random value, "$VARIABLE", or empty if hidden
};

struct Access {
  plan::Address address = {};  // port 0 selects a free port
  bool has_tls = false;
  Token token = {};
  Token read_token = {};  // for read-only viewers and Prometheus

  // Builds the access settings from the options and the environment. Fails with ErrorCode::invalid
  // if the configuration is insecure.
  static base::Result<Access> from(const Options& options);

  // Returns an error response if the request is not allowed, or nullopt if it is.
  //
  // - Every request needs a token, either as a bearer token or in the `token` query parameter.
  //   Cookies are not used, because browsers attach them to cross-site requests.
  // - Without TLS, the Host header must not be a name that an attacker could control (DNS
  //   rebinding).
  // - Methods other than GET and HEAD require the control token as a bearer token, and must not be
  //   cross-site.
  std::optional<HttpResponse> refusal(const HttpRequest& request) const;

  // Returns the role of an authorized request.
  Role role_of(const HttpRequest& request) const;

  // Returns the URL to open in a browser, including the token for `role`. A token read from an
  // environment variable is replaced by the variable's name.
  // Returns an empty string for Role::viewer if the environment supplies the control token but not
  // the read-only token. In that setup the output is probably logged, which would leak the
  // generated read-only token.
  std::string url(Role role = Role::controller) const;
};

}  // namespace web
