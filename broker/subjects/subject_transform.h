// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// Rewrites subjects for imports and mappings:
//
//   "orders.*.*" to "by.$2.$1"                        orders.eu.17  becomes  by.17.eu
//   "orders.>"   to "all.>"                           orders.eu.17  becomes  all.eu.17
//   "orders.*"   to "orders.{{partition(3,1)}}.$1"    orders.eu     becomes  orders.2.eu
//
// A placeholder is a whole token: "$N" or "{{wildcard(N)}}" for the N-th "*" of the source, or one
// of the functions partition, split, splitFromLeft, splitFromRight, sliceFromLeft, sliceFromRight,
// left, right and random. Immutable; two transforms are equal if their source and destination are.
// Source: nats-server server/subject_transform.go; docs.nats.io/nats-concepts/subject_mapping
namespace broker {

class SubjectTransform {
 public:
  // `reversible`: the destination contains every "*" of the source unmodified, as reversed()
  // requires. Imports must be reversible.
  enum class Kind : std::uint8_t { any, reversible };

  // Creates a transform. Error messages match nats-server's, such as "invalid mapping destination:
  // wildcard index out of range in $2: [2]".
  static base::Result<SubjectTransform> make(std::string_view source,
                                             std::string_view destination,
                                             Kind kind);

  const std::string& source() const { return source_; }

  const std::string& destination() const { return destination_; }

  // Rewrites `subject`, which must match the source. Also accepts filters that the source covers.
  std::string apply(std::string_view subject) const;

  // Returns the transform from destination to source. Requires Kind::reversible.
  SubjectTransform reversed() const;

  bool operator==(const SubjectTransform& other) const {
    return source_ == other.source_ && destination_ == other.destination_;
  }

 private:
  enum class Function : std::uint8_t {
    text,  // a literal token
    wildcard,
    partition,
    split_from_left,
    split_from_right,
    slice_from_left,
    slice_from_right,
    split,
    left,
    right,
    random,
  };

  struct Token {
    Function function = Function::text;
    std::string text = {};             // as written; for split: the separator
    std::vector<std::size_t> of = {};  // positions of source tokens, from 0
    std::int64_t number = 0;  // buckets, position or length; for wildcards: the number, from 1
  };

  static base::Result<Token> read_token(const std::string& token);
  base::Result<void> read_destination(Kind kind);
  base::Result<void> resolve_wildcards(Token& token,
                                       const std::vector<std::size_t>& wildcards,
                                       const std::string& text) const;
  static void append(std::string& to,
                     const Token& token,
                     const std::vector<std::string_view>& subject);

  std::string source_;
  std::string destination_;
  std::vector<Token> tokens_;      // of the destination
  std::size_t source_tokens_ = 0;  // number of tokens
  bool has_rest_ = false;          // both end with ">"
};

// Replaces wildcards by placeholders: "orders.*.*" -> "orders.$1.$2".
std::string with_placeholders(std::string_view filter);

// Replaces placeholders by wildcards, which yields a filter for the destination's subjects:
// "by.$2.$1" -> "by.*.*".
std::string without_placeholders(std::string_view destination);

// Validates the destination of a mapping: no empty tokens, no whitespace, ">" only at the end, and
// known functions only. An empty destination is valid and drops the message.
base::Result<void> check_mapping_destination(std::string_view destination);

}  // namespace broker
