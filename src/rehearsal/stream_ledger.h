// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace rehearsal {

// Formats the first few numbers, as in "17, 18, 20, …".
std::string numbers_text(const std::vector<std::uint64_t>& all);

// Records the publishes and acks that the servers confirmed for one stream and its consumers. No
// I/O. Not thread-safe.
class StreamLedger {
 public:
  // Creates an empty ledger for the stream with the given config. `copied` lists the subject
  // filters of the streams that mirror or source this stream.
  explicit StreamLedger(base::Json config, std::vector<std::string> copied = {})
      : config_(std::move(config)), copied_(std::move(copied)) {}

  // Records that the stream acked test message `number` and stored it at `sequence`.
  void stored(std::uint64_t sequence, std::uint64_t number, const std::string& subject);

  // Returns the sequences that the stream acked for two different messages, so one of them is lost.
  const std::vector<std::uint64_t>& reused_sequences() const { return reused_; }

  // Replaces this ledger's messages with those of `origin`. Used for a mirror, which must hold the
  // same messages at the same sequence numbers as its origin stream.
  void copy_messages(const StreamLedger& origin) { messages_ = origin.messages_; }

  // Registers a consumer. Call this before recording its deliveries or acks.
  void add_consumer(const base::Json& config);
  void delivered(const std::string& consumer, std::uint64_t sequence);
  void acknowledged(const std::string& consumer, std::uint64_t sequence);  // the ack was sent
  void confirmed(const std::string& consumer, std::uint64_t sequence, base::WallTime time);

  // Removes redeliveries from the ledger if the message's ack was confirmed between `from` and
  // `until`, so that they are not reported as violations. Returns the number removed.
  std::size_t forget_repeats(base::WallTime from, base::WallTime until);

  // Removes the redeliveries that a leader change can explain, and returns the number removed.
  // Older servers confirm acks before replicating them, so a new leader may redeliver the most
  // recently acked messages. A contiguous range of redeliveries qualifies if all of its acks were
  // confirmed within one second.
  std::size_t forget_last_acknowledgments();

  std::uint64_t stored_count() const { return messages_.size(); }

  std::uint64_t confirmed_count() const;

  // Returns the messages that the stream must still contain, keyed by sequence. Excludes messages
  // removed by limits or the retention policy. `state` is the stream state reported by the server,
  // and `age` is the time since the first message.
  std::map<std::uint64_t, std::uint64_t> expected(const base::Json& state,
                                                  std::chrono::nanoseconds age) const;

  // Describes consumer violations, one sentence each: redeliveries of acked messages, or an ack
  // floor behind the confirmed acks. `infos` holds the CONSUMER.INFO responses by consumer name.
  std::vector<std::string> consumer_violations(
      const std::map<std::string, base::Json>& infos) const;

 private:
  struct Message {
    std::uint64_t number = 0;
    std::string subject;
  };

  enum class Delivery : std::uint8_t { delivered, acknowledged, confirmed };

  struct Consumer {
    base::Json config;
    std::map<std::uint64_t, Delivery> deliveries = {};  // by stream sequence
    std::map<std::uint64_t, base::WallTime> first_confirmed = {};
    std::vector<std::uint64_t> repeated = {};  // redelivered after a confirmed ack

    bool acknowledges() const { return config["ack_policy"].text() != "none"; }

    bool is_filtered() const;
    bool has_finished(std::uint64_t sequence) const;
    // Returns the sequence up to which every delivery has a confirmed ack.
    std::uint64_t floor() const;
  };

  bool may_be_removed(std::uint64_t sequence) const;

  base::Json config_;
  std::vector<std::string> copied_;
  std::map<std::uint64_t, Message> messages_;  // by sequence
  std::vector<std::uint64_t> reused_;
  std::map<std::string, Consumer> consumers_;
};

}  // namespace rehearsal
