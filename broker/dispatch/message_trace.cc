// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/message_trace.h"

#include "base/text.h"
#include "broker/protocol/headers.h"

#include <charconv>
#include <chrono>
#include <functional>
#include <map>

namespace broker {

namespace {

using base::Json;

constexpr std::string_view kTraceOnly = "Nats-Trace-Only";
constexpr std::string_view kTraceparent = "traceparent";

constexpr char kNoRemoteEvents[] =
    "Message delivered but remote does not support message tracing so no trace event generated "
    "from there";
constexpr char kRemoteUnsupported[] =
    "Not delivered because remote does not support message tracing";

void for_each_header(std::string_view headers,
                     const std::function<void(std::string_view, std::string_view)>& callback) {
  std::size_t at = headers.find("\r\n");  // after "NATS/1.0"
  while (at != std::string_view::npos) {
    headers.remove_prefix(at + 2);
    at = headers.find("\r\n");
    const std::string_view line = headers.substr(0, at);
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos) continue;
    const std::string_view value = base::trim(line.substr(colon + 1));
    if (colon > 0 && !value.empty()) callback(line.substr(0, colon), value);
  }
}

// Returns whether the lowest bit of the last field of a traceparent is set: "00-…-…-01".
bool is_sampled(std::string_view traceparent) {
  const auto parts = base::split(traceparent, '-');
  if (parts.size() != 4 || parts[3].size() != 2) return false;
  unsigned flags = 0;
  const char* const end = parts[3].data() + parts[3].size();
  return std::from_chars(parts[3].data(), end, flags, 16).ptr == end && (flags & 1U) != 0;
}

bool has_sampled_parent(std::string_view headers) {
  bool sampled = false;
  for_each_header(headers, [&](std::string_view name, std::string_view value) {
    sampled = sampled || (base::lower(std::string(name)) == kTraceparent && is_sampled(value));
  });
  return sampled;
}

bool is_true(std::string_view value) {
  const std::string word = base::lower(std::string(value));
  return word == "1" || word == "true" || word == "on";
}

// Returns nats-server's number for the kind of connection.
int connection_kind_code(const ConnectionHandle& connection) {
  switch (connection.kind) {
    case ConnectionHandle::Kind::route:
      return 1;
    case ConnectionHandle::Kind::gateway:
      return 2;
    case ConnectionHandle::Kind::leaf:
      return 4;
    default:
      return 0;
  }
}

void set_connection_fields(Json& event, const ConnectionHandle& connection) {
  event.set("kind", connection_kind_code(connection));
  event.set("cid", connection.id);
  if (connection.name != nullptr && !connection.name->empty()) event.set("name", *connection.name);
}

}  // namespace

std::optional<TraceOptions> parse_trace_options(std::string_view headers,
                                                const TraceRules& account,
                                                std::uint64_t random_percent) {
  const std::string_view to = find_header(headers, kTraceDestHeader);
  if (to == kTraceDisabled) return std::nullopt;
  if (!to.empty()) return TraceOptions{std::string(to), is_true(find_header(headers, kTraceOnly))};
  if (account.subject.empty() || !has_sampled_parent(headers)) return std::nullopt;
  if (random_percent >= static_cast<std::uint64_t>(account.percent)) return TraceOptions{};
  return TraceOptions{account.subject};
}

void disable_trace(OutgoingMessage& message, MessageBody& body) {
  set_header(message, kTraceDestHeader, kTraceDisabled, body);
}

MessageTrace::MessageTrace(TraceOptions options,
                           const ConnectionHandle& by,
                           std::string_view account,
                           const OutgoingMessage& message)
    : options_(std::move(options)), account_(account), request_(Json::object()) {
  const std::string_view headers = message.body.substr(0, message.header_bytes);
  if (by.kind != ConnectionHandle::Kind::client) hop_ = find_header(headers, kTraceHopHeader);

  std::map<std::string, std::vector<std::string>> values_by_name;
  for_each_header(headers, [&](std::string_view name, std::string_view value) {
    values_by_name[std::string(name)].emplace_back(value);
  });
  Json header_values = Json::object();
  for (const auto& [name, values] : values_by_name)
    header_values.set(name, values);
  request_.set("header", std::move(header_values));
  request_.set("msgsize", static_cast<std::int64_t>(message.body.size()));

  Json& event = add("in");
  set_connection_fields(event, by);
  event.set("acc", account_);
  event.set("subj", message.subject);
}

Json& MessageTrace::add(std::string_view type) {
  const auto now = std::chrono::system_clock::now();
  events_.push_back(Json::object({{"type", type}, {"ts", base::format_time(now)}}));
  return events_.back();
}

void MessageTrace::refused(std::string reason) {
  events_.front().set("error", std::move(reason));
}

void MessageTrace::mapped(std::string_view to) {
  add("sm").set("to", to);
}

void MessageTrace::exported(const std::string& account, std::string_view to) {
  Json& event = add("se");
  event.set("acc", account);
  event.set("to", to);
}

void MessageTrace::service_imported(const std::string& account,
                                    std::string_view from,
                                    std::string_view to) {
  Json& event = add("si");
  event.set("acc", account);
  event.set("from", from);
  event.set("to", to);
}

void MessageTrace::delivered(const Subscription& subscription,
                             const std::string& account,
                             std::string_view reason) {
  Json& event = add("eg");
  set_connection_fields(event, *subscription.to);
  if (account != account_) event.set("acc", account);
  event.set("sub", subscription.subject);
  if (!subscription.queue.empty()) event.set("queue", subscription.queue);
  if (!reason.empty()) event.set("error", reason);
}

bool MessageTrace::forwarded(const ConnectionHandle& to,
                             OutgoingMessage& message,
                             MessageBody& body) {
  const std::string number = std::to_string(++hops_);
  const std::string hop = hop_.empty() ? number : hop_ + "." + number;
  Json& event = add("eg");
  set_connection_fields(event, to);
  event.set("hop", hop);
  const bool is_supported = to.supports_tracing.load(std::memory_order_relaxed);
  if (!is_supported) event.set("error", only() ? kRemoteUnsupported : kNoRemoteEvents);
  set_header(message, kTraceHopHeader, hop, body);
  return is_supported || !only();
}

Json MessageTrace::report() const {
  Json report = Json::object({{"request", request_}});
  if (hops_ > 0) report.set("hops", hops_);
  report.set("events", events_);
  return report;
}

}  // namespace broker
