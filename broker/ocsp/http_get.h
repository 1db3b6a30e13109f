// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"
#include "broker/net/tls_context.h"

#include <memory>
#include <string>

namespace broker {

struct HttpReply {
  int status = 0;
  std::string status_text = {};  // "404 Not Found"
  std::string body = {};
};

// Fetches "http://host[:port]/path" or "https://...". Blocks for at most `timeout`. Redirects are
// returned, not followed. If `tls` is null, the system's CAs are trusted.
base::Result<HttpReply> http_get(const std::string& url,
                                 base::nanoseconds timeout,
                                 std::shared_ptr<const TlsContext> tls = {});

}  // namespace broker
