// SPDX-License-Identifier: Apache-2.0
#include "broker/s2/compression.h"

#include "base/text.h"

#include <algorithm>
#include <array>
#include <map>

namespace broker {

namespace {

constexpr std::string_view kUncompressed = "s2_uncompressed";
constexpr std::string_view kBetter = "s2_better";
constexpr std::string_view kBest = "s2_best";

constexpr std::size_t kMaxThresholds = 4;

const std::vector<base::nanoseconds>& default_thresholds() {
  using std::chrono::milliseconds;
  static const std::vector<base::nanoseconds> kDefault = {
      milliseconds(10), milliseconds(50), milliseconds(100)};
  return kDefault;
}

base::Error invalid_compression(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

// Formats thresholds as Go does: "[10ms 50ms]".
std::string format_thresholds(const std::vector<base::nanoseconds>& thresholds) {
  std::vector<std::string> texts;
  for (const base::nanoseconds threshold : thresholds)
    texts.push_back(base::format_go_duration(threshold));
  return "[" + base::join(texts, " ") + "]";
}

base::Result<std::vector<base::nanoseconds>> validate_thresholds(const ServerCompression& given) {
  std::vector<base::nanoseconds> valid;
  for (const base::nanoseconds each : given.thresholds) {
    const base::nanoseconds threshold = std::max(each, base::nanoseconds(0));
    const bool too_small = threshold.count() > 0 &&
                           std::any_of(valid.begin(), valid.end(), [&](base::nanoseconds before) {
                             return threshold < before;
                           });
    if (too_small) {
      return invalid_compression("RTT threshold values " + format_thresholds(given.thresholds) +
                                 " should be in ascending order");
    }
    valid.push_back(threshold);
  }

  while (!valid.empty() && valid.back().count() == 0)
    valid.pop_back();
  if (valid.size() > kMaxThresholds) {
    return invalid_compression(
        "compression mode \"" + given.mode +
        "\" should have no more than 4 RTT thresholds: " + format_thresholds(given.thresholds));
  }
  if (valid.empty()) {
    return invalid_compression("compression mode \"" + given.mode +
                               "\" requires at least one RTT threshold");
  }
  return valid;
}

}  // namespace

ServerCompression default_leaf_compression() {
  return {.mode = std::string(kS2Auto), .thresholds = default_thresholds()};
}

base::Result<ServerCompression> normalize_compression(const ServerCompression& given,
                                                      std::string_view on) {
  const std::map<std::string, std::string_view, std::less<>> names = {
      {"on", on},
      {"enabled", on},
      {"true", on},
      {"not supported", kNotSupported},
      {"not_supported", kNotSupported},
      {"disabled", kCompressionOff},
      {"off", kCompressionOff},
      {"false", kCompressionOff},
      {"accept", kAcceptCompression},
      {"auto", kS2Auto},
      {"s2_auto", kS2Auto},
      {"fast", kS2Fast},
      {"s2_fast", kS2Fast},
      {"better", kBetter},
      {"s2_better", kBetter},
      {"best", kBest},
      {"s2_best", kBest}};

  const auto name = names.find(base::lower(given.mode));
  if (name == names.end())
    return invalid_compression("unsupported compression mode \"" + given.mode + "\"");
  ServerCompression normalized{.mode = std::string(name->second)};
  if (normalized.mode != kS2Auto) return normalized;
  normalized.thresholds =
      given.thresholds.empty() ? default_thresholds() : TRY(validate_thresholds(given));
  return normalized;
}

bool is_compression_enabled(std::string_view mode) {
  return !mode.empty() && mode != kCompressionOff && mode != kNotSupported;
}

base::Result<std::string> choose_mode(std::string_view own, std::string_view peer_mode) {
  constexpr std::array kKnown = {kS2Auto, kUncompressed, kS2Fast, kBetter, kBest};
  if (peer_mode.empty() || peer_mode == kNotSupported) return std::string(kNotSupported);
  if (peer_mode == kCompressionOff) return std::string(kCompressionOff);
  if (peer_mode == kAcceptCompression) {
    return std::string(own == kAcceptCompression ? kCompressionOff : own);
  }
  if (!std::ranges::contains(kKnown, peer_mode)) {
    return invalid_compression("unsupported route compression mode \"" + std::string(peer_mode) +
                               "\"");
  }
  if (own != kAcceptCompression) return std::string(own);
  return std::string(peer_mode == kS2Auto ? kS2Fast : peer_mode);
}

std::string mode_for(base::nanoseconds round_trip, const ServerCompression& compression) {
  constexpr std::array kModes = {kUncompressed, kS2Fast, kBetter, kBest};
  const auto& thresholds = compression.thresholds;
  std::size_t at = 0;
  while (at < thresholds.size() && round_trip > thresholds[at])
    ++at;
  // Above all thresholds: the best mode, or the last one that has a threshold if there are fewer
  // than three.
  if (at == thresholds.size()) at = thresholds.size() >= 3 ? 3 : thresholds.size() - 1;
  return std::string(kModes[std::min(at, kModes.size() - 1)]);
}

base::Result<std::string> negotiate_compression(const ServerCompression& own,
                                                std::string_view peer_mode,
                                                base::nanoseconds round_trip) {
  if (!is_compression_enabled(own.mode)) {
    const bool unknown = peer_mode.empty() || own.mode == kNotSupported;
    return std::string(unknown ? kNotSupported : kCompressionOff);
  }
  std::string chosen = TRY(choose_mode(own.mode, peer_mode));
  return chosen == kS2Auto ? mode_for(round_trip, own) : chosen;
}

std::string advertised_mode(const ServerCompression& own, const std::string& negotiated) {
  if (own.mode == kNotSupported) return {};
  return negotiated.empty() || own.mode == kS2Auto ? own.mode : negotiated;
}

bool needs_renegotiation(std::string_view negotiated, std::string_view mode) {
  if (negotiated == kNotSupported || negotiated == mode) return false;
  return negotiated == kCompressionOff || mode == kCompressionOff || mode == kAcceptCompression;
}

S2Level level_of(std::string_view mode) {
  return mode == kUncompressed ? S2Level::uncompressed : S2Level::compressed;
}

}  // namespace broker
