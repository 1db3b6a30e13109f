// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"
#include "net/nats_connection.h"
#include "rehearsal/load_subjects.h"

#include <cstdint>
#include <string>
#include <vector>

// What applications write to a stream, so that every feature in its config is used. Pure.
//
// Each message has a Nats-Msg-Id. A key of a bucket is created by compare-and-set. Every fourth write
// uses a later feature, if the stream allows one. Some schedules are due at once, and others never during the
// rehearsal, so that they must still be there at its end.
// Source: ADR-43 (TTL), ADR-49 (counters), ADR-50 (batches), ADR-51 (schedules).
namespace rehearsal {

struct Write {
  enum class Kind {
    message,    // is stored
    increment,  // of a counter, whose new value is stored
    expiring,   // is stored, and gone after `delay`
    batch,      // two messages are stored together, with this number and the next one
    scheduled,  // is stored under the subject of the next number, after `delay`
  };

  struct Message {
    std::string subject;
    std::string data;
    net::Headers headers = {};
    std::string reply_suffix = {};
  };

  Kind kind = Kind::message;
  std::vector<Message> messages = {};  // the last one is acknowledged
  base::nanoseconds delay{};
};

class LoadWrites {
 public:
  explicit LoadWrites(base::Json stream_config, const std::vector<std::string>& filters = {})
      : config_(std::move(stream_config)), subjects_(config_, filters) {}

  const LoadSubjects& subjects() const { return subjects_; }

  // Returns the write with this number. One of a later feature takes the next number, too. `size`: of
  // each message.
  Write write(std::uint64_t number, std::size_t size, base::WallTime now) const;

  // The same, but always of the kind `message` or `increment`.
  Write plain_write(std::uint64_t number, std::size_t size) const;

  // These return a write that the stream must reject directly after it has stored plain_write(number):
  // that message again, and another attempt to create its key. It is empty if the stream need not.
  Write duplicate(std::uint64_t number, std::size_t size) const;
  Write conflict(std::uint64_t number, std::size_t size) const;

 private:
  bool is_key(std::uint64_t number) const;
  bool keeps_last_message() const;

  base::Json config_;
  LoadSubjects subjects_;
};

}  // namespace rehearsal
