// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"
#include "net/nats_connection.h"
#include "probe/load_subjects.h"

#include <cstdint>
#include <string>
#include <vector>

// Generates test writes that exercise every feature enabled in a stream's config. No I/O.
//
// Messages carry a Nats-Msg-Id, and KV keys are created with compare-and-set. Every fourth write
// uses a TTL, a batch or a message schedule, if the stream allows one. Some scheduled messages are
// due within seconds; others are due after the test and must still exist when it ends.
// Source: ADR-43 (TTL), ADR-49 (counters), ADR-50 (batches), ADR-51 (schedules).
namespace probe {

struct Write {
  enum class Kind {
    message,    // a regular message
    increment,  // a counter increment; the stream stores the new value
    expiring,   // a message that expires after `delay`
    batch,      // two consecutively numbered messages that are stored together
    scheduled,  // published after `delay`, on the subject for the next message number
  };

  struct Message {
    std::string subject;
    std::string data;
    net::Headers headers = {};
    std::string reply_suffix = {};
  };

  Kind kind = Kind::message;
  std::vector<Message> messages = {};  // only the last message is acked
  base::nanoseconds delay{};
};

class LoadWrites {
 public:
  explicit LoadWrites(base::Json stream_config, const std::vector<std::string>& filters = {})
      : config_(std::move(stream_config)), subjects_(config_, filters) {}

  const LoadSubjects& subjects() const { return subjects_; }

  // Generates the test write for message `number`, with a payload of `size` bytes per message.
  // Batches and scheduled writes produce a second message, so the caller must skip `number + 1`
  // after them.
  Write write(std::uint64_t number, std::size_t size, base::WallTime now) const;

  // Generates a regular publish for message `number`, or an increment if the stream is a counter.
  // Unlike write(), never uses TTLs, batches or schedules.
  Write plain_write(std::uint64_t number, std::size_t size) const;

  // These methods generate a write that the stream must reject right after storing
  // plain_write(number). duplicate() repeats the same message, and conflict() tries to create the
  // same KV key again. The result is empty if the stream config does not guarantee a rejection.
  Write duplicate(std::uint64_t number, std::size_t size) const;
  Write conflict(std::uint64_t number, std::size_t size) const;

 private:
  bool is_key(std::uint64_t number) const;
  bool keeps_last_message() const;

  base::Json config_;
  LoadSubjects subjects_;
};

}  // namespace probe
