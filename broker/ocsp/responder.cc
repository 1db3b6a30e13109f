// SPDX-License-Identifier: Apache-2.0
#include "broker/ocsp/responder.h"

#include "base/base64.h"
#include "base/text.h"
#include "broker/log/log.h"
#include "broker/ocsp/http_get.h"

#include <fmt/format.h>

namespace broker {

namespace {

// Source: RFC 6960 A.1: the URL-encoded base64 of the request.
std::string url_encoded_base64(std::string_view bytes) {
  return base::url_encode(base::to_base64(bytes));
}

}  // namespace

base::Result<std::string> query_responders(const std::vector<std::string>& urls,
                                           const OcspSubject& subject,
                                           base::nanoseconds timeout) {
  const auto failed = [](const std::string& reason) {
    return base::Error(base::ErrorCode::io, reason);
  };
  if (urls.empty()) return failed("no available ocsp servers");

  constexpr int kMaxSuccessStatus = 299;
  const std::string encoded_request = url_encoded_base64(ocsp_request(subject));
  std::string reason;
  for (std::string url : urls) {
    while (url.ends_with('/'))
      url.pop_back();
    log::debug("Trying OCSP responder url [{}]", url);
    auto reply = http_get(url + "/" + encoded_request, timeout);
    if (reply && reply->status <= kMaxSuccessStatus) return std::move(reply->body);
    reason = reply ? fmt::format("non-ok http status on GET request (reqlen={}): {}",
                                 encoded_request.size(),
                                 reply->status)
                   : reply.error().what;
  }
  return failed("exhausted ocsp servers: " + reason);
}

}  // namespace broker
