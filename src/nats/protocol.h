// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <cstdint>

// Default settings and constants of nats-server.
// Source: nats-server server/const.go and server/opts.go (setBaselineOptions); identical in 2.9 to
// 2.15 unless noted.
namespace nats {

inline constexpr int kDefaultClientPort = 4222;
inline constexpr int kDefaultLeafPort = 7422;
inline constexpr int kRandomPort = -1;  // selects any free port

inline constexpr char kDefaultHost[] = "0.0.0.0";
inline constexpr char kGlobalAccount[] = "$G";    // account of clients without an explicit account
inline constexpr char kSystemAccount[] = "$SYS";  // account for communication between servers

inline constexpr std::int64_t kMaxPayloadBytes = 1024 * 1024;
// The server logs a warning if max_payload exceeds this value.
inline constexpr std::int64_t kMaxPayloadWarnBytes = 8 * 1024 * 1024;
inline constexpr std::int64_t kMaxPendingBytes = 64 * 1024 * 1024;  // per connection
inline constexpr std::int64_t kMaxControlLineBytes =
    4096;  // for clients; 16 times as much for 2.10+ routes
inline constexpr int kMaxConnections = 64 * 1024;
inline constexpr int kMaxPingsOut = 2;  // unanswered pings before "Stale Connection"

inline constexpr base::nanoseconds kPingInterval = std::chrono::minutes(2);
inline constexpr base::nanoseconds kRoutePingInterval =
    std::chrono::seconds(30);  // 2.10+: upper limit
inline constexpr base::nanoseconds kGatewayPingInterval = std::chrono::seconds(15);  // upper limit
inline constexpr base::nanoseconds kFirstPing =
    std::chrono::seconds(2);  // after CONNECT, to measure the RTT
inline constexpr base::nanoseconds kFirstRoutePing = std::chrono::seconds(1);
inline constexpr base::nanoseconds kWriteDeadline = std::chrono::seconds(10);
inline constexpr base::nanoseconds kAuthTimeout = std::chrono::seconds(2);

inline constexpr base::nanoseconds kLameDuckDuration = std::chrono::minutes(2);
inline constexpr base::nanoseconds kMinLameDuckDuration = std::chrono::seconds(30);
inline constexpr base::nanoseconds kLameDuckGracePeriod = std::chrono::seconds(10);

inline constexpr base::nanoseconds kRouteConnectDelay =
    std::chrono::seconds(1);  // between two attempts
inline constexpr base::nanoseconds kRouteConnectMaxJitter = std::chrono::milliseconds(100);
inline constexpr base::nanoseconds kMaxConnectBackoff = std::chrono::seconds(30);
inline constexpr base::nanoseconds kRouteDialTimeout = std::chrono::seconds(1);
inline constexpr base::nanoseconds kLeafReconnectDelay = std::chrono::seconds(1);
inline constexpr base::nanoseconds kLeafFirstInfoTimeout = std::chrono::seconds(1);
inline constexpr base::nanoseconds kGatewayFirstDial =
    std::chrono::seconds(1);  // startup delay that lets the cluster form first
// How long replies that cross a gateway are routed back explicitly while interest in a new
// subscription propagates. Limits both the subscription's age and the lifetime of the reply subject
// mapping.
inline constexpr base::nanoseconds kGatewayReplyTime = std::chrono::seconds(2);
inline constexpr int kConnectErrorReports = 3600;  // log every Nth failed attempt
inline constexpr int kReconnectErrorReports = 1;

inline constexpr int kClientProtocol = 1;  // "proto" in INFO to clients: supports asynchronous INFO
inline constexpr int kServerProtocol = 3;  // "proto" to servers: supports message tracing (2.11)

}  // namespace nats
