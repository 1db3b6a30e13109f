// SPDX-License-Identifier: Apache-2.0
#include "nats/jwt.h"

#include "base/base64.h"
#include "base/text.h"

namespace nats {

base::Result<base::Json> decode_claims(const std::string& jwt) {
  const auto parts = base::split(jwt, '.');
  if (parts.size() != 3) return base::Error(base::ErrorCode::invalid, "not a valid JWT");
  return base::Json::parse(TRY(base::from_base64(parts[1])));
}

}  // namespace nats
