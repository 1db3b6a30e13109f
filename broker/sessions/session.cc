// SPDX-License-Identifier: Apache-2.0
#include "broker/sessions/session.h"

#include "base/base64.h"
#include "base/box.h"
#include "base/text.h"
#include "base/units.h"
#include "broker/log/log.h"
#include "broker/protocol/lines.h"
#include "broker/protocol/secrets.h"
#include "broker/protocol/writer.h"

#include <fmt/format.h>

namespace broker {

namespace {

// Above this many pending bytes, the connection is flushed before the iteration ends: a batch of
// small messages can fan out to a large output for a client with many subscriptions.
constexpr std::size_t kFlushThreshold = 1024 * 1024;

// Min and max stall of a fast producer. Source: nats-server server/client.go
// (stallClientMinDuration, ...Max)
constexpr std::chrono::milliseconds kMinStall{2};
constexpr std::uint32_t kMaxStallJitter = 3;

// Max time for the operations of one connection while others on the same worker wait. The remaining
// operations are processed in the next iteration.
constexpr std::chrono::milliseconds kTimeSlice{10};

std::string_view default_id_prefix(ConnectionHandle::Kind kind) {
  switch (kind) {
    case ConnectionHandle::Kind::route:
      return "rid";
    case ConnectionHandle::Kind::leaf:
      return "lid";
    case ConnectionHandle::Kind::gateway:
      return "gid";
    default:
      return "cid";
  }
}

// Returns the prefix of TLS log lines. Source: nats-server server/client.go (doTLSHandshake)
std::string_view tls_name(ConnectionHandle::Kind kind) {
  switch (kind) {
    case ConnectionHandle::Kind::route:
      return "TLS route";
    case ConnectionHandle::Kind::leaf:
      return "TLS leafnode";
    case ConnectionHandle::Kind::gateway:
      return "TLS gateway";
    default:
      return "TLS";
  }
}

Dialect dialect_of(ConnectionHandle::Kind kind) {
  switch (kind) {
    case ConnectionHandle::Kind::client:
      return Dialect::client;
    case ConnectionHandle::Kind::leaf:
      return Dialect::leaf;
    default:
      return Dialect::route;
  }
}

// Returns "127.0.0.1:5222 - cid:9", or with X-Forwarded-For "10.0.0.7/127.0.0.1:5222 - wid:9".
std::string make_label(const PendingConnection& link,
                       ConnectionHandle::Kind kind,
                       std::string_view id_prefix,
                       std::uint64_t id) {
  std::string from = link.forwarded_for;
  if (from.contains(':')) from = "[" + from + "]";
  if (!from.empty()) from += "/";
  if (id_prefix.empty()) id_prefix = default_id_prefix(kind);
  return fmt::format("{}{} - {}:{}", from, to_string(link.remote), id_prefix, id);
}

std::uint64_t& slow_consumer_counter(Counters& counters, ConnectionHandle::Kind kind) {
  switch (kind) {
    case ConnectionHandle::Kind::route:
      return counters.slow_routes;
    case ConnectionHandle::Kind::leaf:
      return counters.slow_leafs;
    case ConnectionHandle::Kind::gateway:
      return counters.slow_gateways;
    default:
      return counters.slow_clients;
  }
}

}  // namespace

Session::Session(SessionParams params)
    : state_{.id = params.id, .remote = params.link.remote},
      worker_(params.worker),
      destination_(std::make_shared<ConnectionHandle>(
          params.kind,
          worker_.index(),
          params.id,
          make_label(params.link, params.kind, params.id_prefix, params.id),
          worker_.all().size())),
      parser_(dialect_of(params.kind), params.limits.parser),
      connection_(worker_.loop(), std::move(params.link), params.limits.write_deadline, *this),
      keepalive_(worker_.loop(), params.limits.keepalive, *this),
      stall_timer_(worker_.loop()),
      traced_(log::trace_on()) {
  destination_->endpoint = this;
  destination_->max_pending = params.limits.max_pending;
  connection_.set_write_timeout(params.limits.write_timeout);
  destination_->trace = traced_;
  if (const TlsPeer* peer = connection_.tls_peer()) {
    state_.tls_version = peer->version;
    state_.tls_cipher = peer->cipher;
  }
  state_.start = std::chrono::system_clock::now();
  state_.last_activity = state_.start;
}

Session::~Session() {
  destination_->open = false;
  destination_->endpoint = nullptr;
}

void Session::begin() {
  connection_.start();
}

SessionState Session::snapshot() const {
  SessionState state = state_;
  state.traffic = traffic_;
  state.pending_bytes =
      destination_->pending.load() - reported_pending_ + connection_.pending_bytes();
  state.rtt = keepalive_.rtt();
  if (const TlsPeer* peer = connection_.tls_peer(); peer != nullptr && !closed_)
    state.certificates = peer->certificates;
  return state;
}

bool Session::is_pinned(const std::vector<std::string>& pins) const {
  const TlsPeer* peer = connection_.tls_peer();
  return pins.empty() || (peer != nullptr && peer->is_pinned(pins));
}

Chunk& Session::allocate_output(std::size_t bytes) {
  if (!closed_ && connection_.pending_bytes() > kFlushThreshold) {
    worker_.outbox().flush();
    connection_.flush();
    const std::size_t pending = connection_.pending_bytes();
    const std::size_t max_pending = destination_->max_pending.load(std::memory_order_relaxed);
    if (!closed_ && destination_->exceeds_pending_limit(pending)) close_slow_consumer();
    if (!closed_ && pending > max_pending / 4 * 3) worker_.outbox().report_congestion();
  }
  if (closed_) {
    worker_.discard().clear();
    return worker_.discard();
  }
  tail_ = &connection_.tail(bytes);
  return *tail_;
}

void Session::deliver(Chunk chunk) {
  if (closed_) return;
  tail_ = nullptr;
  traffic_.count_out(chunk.messages(), chunk.payload_bytes());
  worker_.counters().total.count_out(chunk.messages(), chunk.payload_bytes());
  connection_.push(std::move(chunk));
  report_pending();
  if (destination_->exceeds_pending_limit(connection_.pending_bytes())) close_slow_consumer();
}

void Session::on_pending_limit() {
  close_slow_consumer();
}

void Session::count_received(std::size_t bytes) {
  traffic_.count_in(bytes);
  worker_.counters().total.count_in(bytes);
}

void Session::write(std::string_view text) {
  if (text.empty()) return;
  allocate_output(text.size()).append(text);
}

void Session::send_line(std::string_view line) {
  if (traced()) trace_out(line.substr(0, line.find('\r')));
  write(line);
}

void Session::on_parse_error(ParseError error) {
  switch (error) {
    case ParseError::connect_expected:
      return close(CloseReason::authentication_violation, "Authorization Violation");
    case ParseError::control_line:
      return close(CloseReason::max_control_line_exceeded, "maximum control line exceeded");
    case ParseError::payload:
      return close(CloseReason::max_payload_exceeded, "Maximum Payload Violation");
    case ParseError::unknown_operation:
      return close(CloseReason::protocol_violation, "Unknown Protocol Operation");
    default:
      log::error("{} - invalid arguments", label());
      return close(CloseReason::protocol_violation);
  }
}

void Session::write_err(std::string_view text) {
  if (traced_) trace_out(fmt::format("-ERR {}", text));
  write(err_line(text));
}

void Session::set_limits(const SessionLimits& limits) {
  parser_.set_limits(limits.parser);
  connection_.set_write_deadline(limits.write_deadline);
  connection_.set_write_timeout(limits.write_timeout);
  keepalive_.set(limits.keepalive);
  destination_->max_pending = limits.max_pending;
}

// Publishes the number of pending bytes to other workers. Skips the atomic operation if it is
// unchanged, as in most iterations.
void Session::report_pending() {
  const std::size_t now = connection_.pending_bytes();
  if (now == reported_pending_) return;
  destination_->pending.fetch_add(now - reported_pending_, std::memory_order_relaxed);
  reported_pending_ = now;
}

void Session::on_written(std::size_t) {
  tail_ = nullptr;
  report_pending();
}

std::size_t Session::on_bytes(std::string_view bytes) {
  is_changing_transport_ = false;
  keepalive_.on_traffic();
  state_.last_activity = std::chrono::system_clock::now();

  std::string_view input = bytes;
  if (expects_preamble_) [[unlikely]] {
    const auto consumed = on_preamble(bytes);
    if (!consumed || closed_) return 0;
    expects_preamble_ = false;
    input.remove_prefix(*consumed);
  }
  if (expects_first_bytes_ && !input.empty()) [[unlikely]] {
    expects_first_bytes_ = false;
    on_first_bytes(input);
    if (closed_ || is_changing_transport_) return bytes.size() - input.size();
  }

  Operation operation;
  bool has_time = true;
  while (has_time && !closed_ && !parsing_paused_ && !is_changing_transport_) {
    const Parsed parsed = parser_.next(input, operation);
    if (parsed == Parsed::incomplete) break;
    if (parsed == Parsed::error) {
      on_parse_error(parser_.error());
      break;
    }
    if (traced_) trace_in(operation);
    on_operation(operation);
    if (worker_.needs_time_check()) [[unlikely]]
      has_time = std::chrono::system_clock::now() - state_.last_activity < kTimeSlice;
  }

  if (!closed_ && !is_changing_transport_) on_batch_end();
  if (!has_time && !closed_ && !is_changing_transport_) pause_reading({});
  return bytes.size() - input.size();
}

void Session::secure(TlsStart start) {
  is_changing_transport_ = true;
  if (destination_->kind == ConnectionHandle::Kind::client) {
    log::debug("{} - Starting TLS client connection handshake", label());
  } else {
    log::debug("{} - Starting {} {} handshake",
               label(),
               tls_name(destination_->kind),
               start.dialed ? "client" : "server");
  }
  connection_.start_tls(std::move(start));
}

void Session::change_transport(Connection::Layer layer) {
  is_changing_transport_ = true;
  connection_.change_transport(std::move(layer));
}

void Session::on_secured() {
  is_changing_transport_ = false;
  const TlsPeer& peer = *connection_.tls_peer();
  state_.tls_version = peer.version;
  state_.tls_cipher = peer.cipher;
  log::debug("{} - TLS handshake complete, version TLS {}, cipher suite {}",
             label(),
             peer.version,
             peer.cipher);
  on_tls();
}

void Session::close_tls_timeout() {
  log::error("{} - TLS handshake timeout", label());
  close(CloseReason::tls_handshake_error);
}

void Session::stall_reads() {
  pause_reading(kMinStall + std::chrono::milliseconds(worker_.random()() % (kMaxStallJitter + 1)));
}

void Session::pause_reading(base::nanoseconds duration) {
  if (stall_timer_.is_running()) return;
  connection_.pause_reading();
  stall_timer_.start(duration, [this] { resume_reading(); });
}

void Session::pause_parsing() {
  parsing_paused_ = true;
  connection_.pause_reading();
}

void Session::resume() {
  parsing_paused_ = false;
  resume_reading();
}

void Session::resume_reading() {
  if (!parsing_paused_ && !stall_timer_.is_running() && !closed_) connection_.resume_reading();
}

void Session::on_error(ConnectionError error) {
  switch (error) {
    case ConnectionError::end_of_stream:
      return close(CloseReason::client_closed);
    case ConnectionError::read_failed:
      if (const std::string& reason = connection_.failure(); !reason.empty()) {
        log::error("{} - read error: {}", label(), reason);
      }
      return close(CloseReason::read_error);
    case ConnectionError::write_failed:
      return close(CloseReason::write_error);
    case ConnectionError::tls_handshake:
      log::error("{} - {} handshake error: {}",
                 label(),
                 tls_name(destination_->kind),
                 connection_.failure());
      return close(CloseReason::tls_handshake_error);
    case ConnectionError::write_deadline:
      on_write_timeout();
      return close(CloseReason::slow_consumer_write_deadline);
  }
}

void Session::close(CloseReason reason, std::string_view err) {
  if (closed_) return;
  if (!err.empty()) write_err(err);
  closed_ = true;
  tail_ = nullptr;
  state_ = snapshot();
  state_.stop = std::chrono::system_clock::now();
  state_.reason = reason;
  destination_->open = false;
  destination_->endpoint = nullptr;
  keepalive_.stop();
  stall_timer_.stop();
  on_close(reason);

  const bool slow = is_slow(reason);
  if (!slow) connection_.set_close_message(websocket_close_status(reason), to_string(reason));
  if (slow) connection_.close();
  connection_.close_when_written([this] { worker_.release(*this); });
}

void Session::send_ping() {
  if (traced_) trace_out("PING");
  write(kPing);
}

void Session::close_stale() {
  ++worker_.counters().stale_connections;
  log::debug("{} - Stale Client Connection - Closing", label());
  close(CloseReason::stale_connection, "Stale Connection");
}

void Session::trace_out(std::string_view line) {
  log::trace("{} - ->> [{}]", label(), without_secrets(line));
}

void Session::trace_in(const Operation& operation) {
  log::trace("{} - <<- [{}]", label(), without_secrets(operation.line));
  // Source: nats-server server/client.go (traceMsgInternal)
  const Workers::TraceLimits& limits = worker_.all().trace_limits();
  std::string_view payload = operation.body;
  if (limits.headers_only)
    payload = payload.substr(0, std::max<std::size_t>(operation.header_bytes, 2) - 2);
  if (payload.empty()) return;
  const std::size_t max_bytes = limits.max_bytes;
  const bool is_truncated = max_bytes > 0 && payload.size() > max_bytes;
  std::string text = base::quoted(is_truncated ? payload.substr(0, max_bytes) : payload);
  if (is_truncated) text.insert(text.size() - 1, "...");
  log::trace("{} - <<- MSG_PAYLOAD: [{}]", label(), text);
}

// OCSP responders are queried on a background thread, since they may be slow.
void Session::check_revocation(PeerStatus& status, const PeerStatusRules& rules, Task then) {
  pause_parsing();
  worker_.all().fetch_thread().submit([&status,
                                       rules,
                                       then = std::move(then),
                                       chain = connection_.tls_peer()->chain,
                                       to = destination_,
                                       &worker = worker_] {
    worker.post([to, then, is_valid = status.is_good(chain, rules)](Worker&) {
      if (to->endpoint == nullptr) return;  // closed in the meantime
      auto& session = static_cast<Session&>(*to->endpoint);
      if (!is_valid) {
        log::error("{} - TLS handshake error: client not OCSP valid", session.label());
        return session.close(CloseReason::tls_handshake_error);
      }
      then();
      if (!session.is_closed() && session.is_parsing_paused()) session.resume();
    });
  });
}

// ---- slow consumers

void Session::on_write_timeout() {
  ++slow_consumer_counter(worker_.counters(), destination_->kind);
  log::info(
      "{} - Slow Consumer Detected: WriteDeadline of {} exceeded with {} chunks of {} total bytes.",
      label(),
      base::format_duration(connection_.write_deadline()),
      connection_.pending_chunks(),
      connection_.pending_bytes());
}

void Session::close_slow_consumer() {
  if (closed_) return;
  ++slow_consumer_counter(worker_.counters(), destination_->kind);
  log::info("{} - Slow Consumer Detected: MaxPending of {} Exceeded",
            label(),
            destination_->max_pending.load());
  close(CloseReason::slow_consumer_pending_bytes);
}

ParserLimits server_parser_limits(std::size_t max_control_line) {
  ParserLimits limits;
  // RMSG and LMSG lines may list many queue groups. Source: nats-server 2.10 server/const.go
  limits.max_control_line = 16 * max_control_line;
  // Payloads from servers are not limited by max_payload. This limit only rejects invalid lengths.
  limits.max_payload = 1024 * 1024 * 1024;
  return limits;
}

std::string make_nonce() {
  return base::to_base64url(base::random_bytes(11));
}

}  // namespace broker
