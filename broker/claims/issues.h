// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/claims/jwt.h"

#include <string>
#include <string_view>
#include <vector>

// Problems found in the claims of a correctly signed JWT. The messages match those that nats-server
// logs and sends in responses. Source: github.com/nats-io/jwt v2 validation.go, types.go
namespace broker {

struct Issue {
  enum class Kind : std::uint8_t {
    error,
    time,     // not yet valid, or expired
    warning,  // does not invalidate the claims
  };

  std::string text;
  Kind kind = Kind::error;
};

struct Issues {
  std::vector<Issue> list = {};

  void error(std::string text) { list.push_back({std::move(text), Issue::Kind::error}); }

  void warn(std::string text) { list.push_back({std::move(text), Issue::Kind::warning}); }

  // Returns true if the claims are invalid. `with_times`: issues of kind `time` count as well.
  bool block(bool with_times) const;

  // Returns the errors formatted like a Go slice: "[a b]".
  std::string errors_text() const;
};

// `now` is a Unix time in seconds.
void check_times(const Claims& claims, std::int64_t now, Issues& issues);

void check_subject(std::string_view subject, Issues& issues);

// Validates one entry in a permission list. If `queues` is true, a queue name may follow the
// subject.
void check_permitted(std::string_view subject, bool queues, Issues& issues);

}  // namespace broker
