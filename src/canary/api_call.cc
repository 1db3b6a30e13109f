// SPDX-License-Identifier: Apache-2.0
#include "canary/api_call.h"

#include "base/json.h"
#include "base/printable.h"
#include "base/units.h"
#include "cluster/client_library.h"
#include "nats/api_subject.h"

#include <algorithm>
#include <array>

namespace canary {

namespace {

// Errors that occur in normal operation. Source: nats-server server/errors.json.
constexpr int kNotFoundStatus = 404;
constexpr std::array kOrdinaryErrors = {10004, 10005, 10006, 10007, 10008, 10009,
                                        10023, 10041, 10118, 10119,  // no leader, or too few peers
                                        10013, 10043, 10057, 10065, 10099, 10100,
                                        10105, 10149,  // already exists, or was deleted
                                        10002, 10027, 10028, 10047};  // a limit is reached

constexpr std::array kConflicts = {10058, 10148};  // of a stream, and of a consumer

std::string sanitized(const std::string& text) {
  constexpr std::size_t kMaxLength = 120;
  return base::printable_line(text.substr(0, kMaxLength));
}

}  // namespace

std::optional<ApiCall> parse_api_advisory(const std::string& account, std::string_view advisory) {
  const auto parsed = base::Json::parse(advisory);
  if (!parsed) return std::nullopt;
  const auto& json = *parsed;
  const auto time = base::parse_time(json["timestamp"].text());
  const auto subject = nats::parse_api_subject(sanitized(json["subject"].text()));
  const auto& client = json["client"];
  const auto name = client["name"].text();
  const auto origin = client["kind"].text();
  if (!time || !subject || name == cluster::kRequestClientName ||
      (origin != "Client" && origin != "Leafnode"))
    return std::nullopt;

  ApiCall call{
      .kind = {account,
               sanitized(cluster::application_name({.ip = client["host"].text(), .name = name})),
               subject->operation,
               subject->stream},
      .server = json["server"].text(),
      .time = *time};

  const auto& text = json["response"].text();
  if (!text.contains(R"("err_code")")) return call;  // a successful response can be large
  const auto response = base::Json::parse(text);
  if (!response) return std::nullopt;
  const auto& error = (*response)["error"];
  call.error_code = static_cast<int>(error["err_code"].integer());
  call.error = sanitized(error["description"].text());
  call.is_conflict = std::ranges::contains(kConflicts, call.error_code);
  if (call.is_conflict) return call;
  if (error["code"].integer() == kNotFoundStatus ||
      std::ranges::contains(kOrdinaryErrors, call.error_code))
    return std::nullopt;
  return call;
}

}  // namespace canary
