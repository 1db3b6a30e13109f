// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/limits.h"
#include "base/result.h"
#include "base/units.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace net {

struct DownloadRequest {
  std::string url = {};
  std::size_t max_bytes = 0;
  bool allows_plain_http = false;  // allow unencrypted HTTP to non-loopback hosts
  // Progress callback. Receives the number of bytes downloaded and the total size (0 if unknown).
  std::function<void(std::uint64_t received, std::uint64_t total)> on_progress =
      [](std::uint64_t, std::uint64_t) {};
  // The download fails if it receives less than 1 KiB per second for this long.
  base::nanoseconds stall_time = std::chrono::seconds(base::limits::kDownloadStall.value);
  std::optional<base::nanoseconds> timeout = {};  // for everything, with redirects and retries
};

struct Download {
  int status = 0;
  std::string body = {};
};

// Downloads a file from the Internet or an internal mirror. Follows redirects, except from https to
// http. Verifies certificates against the system trust store or $SSL_CERT_FILE. Honors
// $https_proxy, $http_proxy, $all_proxy and $no_proxy as curl does, for HTTP and SOCKS 5 proxies. Fails
// if it stalls, or at limits::kDownloadTime. Can be canceled through the thread's WaitContext. Thread-safe.
//
// Tries again up to three times after a 429 or 503 whose Retry-After is at most a minute.
// Returns ErrorCode::refused only if the URL uses plain HTTP and the request does not allow that.
base::Result<Download> download(const DownloadRequest& request);

// Returns whether `url` is a valid http or https URL, as post_json() requires.
bool is_http_url(const std::string& url);

// Posts a JSON document and returns the HTTP status. Uses the same trust store and proxy as
// download(), but does not follow redirects. Credentials in the URL are sent using basic
// authentication. The URL may be a secret, so it never appears in logs or errors (invariant I21).
// Thread-safe.
base::Result<int> post_json(const std::string& url,
                            const std::string& json,
                            base::nanoseconds timeout);

}  // namespace net
