// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"
#include "broker/s2/stream.h"

#include <string>
#include <string_view>
#include <vector>

// Negotiation of the compression between two servers. Modes have the names used in INFO and
// /routez. Pure functions. Source: nats-server server/server.go
// (validateAndNormalizeCompressionOption, selectCompressionMode, selectS2AutoModeBasedOnRTT)
namespace broker {

inline constexpr std::string_view kNotSupported = "not supported";  // servers before 2.10
inline constexpr std::string_view kCompressionOff = "off";
inline constexpr std::string_view kAcceptCompression = "accept";  // use the peer's mode
inline constexpr std::string_view kS2Auto = "s2_auto";            // depends on the round-trip time
inline constexpr std::string_view kS2Fast = "s2_fast";

struct ServerCompression {
  std::string mode = std::string(kAcceptCompression);
  // For s2_auto: the maximum round-trip time for each compression level, starting with
  // uncompressed.
  std::vector<base::nanoseconds> thresholds = {};

  bool operator==(const ServerCompression&) const = default;
};

// Returns the default compression settings for leaf node connections.
ServerCompression default_leaf_compression();

// Converts a `compression` config block to canonical mode names: "fast" becomes s2_fast, for
// example, and "on" becomes the mode passed as `on`. Error messages match nats-server's.
base::Result<ServerCompression> normalize_compression(const ServerCompression& given,
                                                      std::string_view on = kS2Fast);

// Returns whether a mode enables compression or accepts it from the peer.
bool is_compression_enabled(std::string_view mode);

// Returns the mode of a connection whose peer announces `peer_mode` in its INFO.
base::Result<std::string> choose_mode(std::string_view own, std::string_view peer_mode);

// Returns the mode that s2_auto selects for a round-trip time.
std::string mode_for(base::nanoseconds round_trip, const ServerCompression& compression);

// Combines choose_mode() and mode_for(): returns the mode of a connection with this round-trip
// time.
base::Result<std::string> negotiate_compression(const ServerCompression& own,
                                                std::string_view peer_mode,
                                                base::nanoseconds round_trip);

// Returns the mode to announce in INFO. `negotiated` is empty before the negotiation.
std::string advertised_mode(const ServerCompression& own, const std::string& negotiated);

// Returns whether a connection must be renegotiated when one server changes its mode to `mode`.
bool needs_renegotiation(std::string_view negotiated, std::string_view mode);

// Returns the encoder level for a compression mode. s2_fast, s2_better and s2_best share one level.
S2Level level_of(std::string_view mode);

}  // namespace broker
