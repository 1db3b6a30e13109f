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

// A generated message: its number, its size and text that both determine, so that a changed message
// is recognized. `size` is at least 32.
std::string make_message(std::uint64_t number, std::size_t size);

// Returns the number of a generated message; nothing if it was changed.
std::optional<std::uint64_t> number_of(std::string_view message);

// "17, 18, 20, …"
std::string numbers_text(const std::vector<std::uint64_t>& all);

// What a server confirmed about one stream and its consumers. Pure and not thread-safe.
class StreamLedger {
 public:
  // `copied`: the filters of the streams that mirror or source this one.
  explicit StreamLedger(base::Json config, std::vector<std::string> copied = {})
      : config_(std::move(config)), copied_(std::move(copied)) {}

  // The server confirmed that a message is stored.
  void stored(std::uint64_t sequence, std::uint64_t number, const std::string& subject);

  // A mirror has the messages of its origin, with the same sequences.
  void copy_messages(const StreamLedger& origin) { messages_ = origin.messages_; }

  // Must precede the functions below for that consumer.
  void add_consumer(const base::Json& config);
  void delivered(const std::string& consumer, std::uint64_t sequence);
  void acknowledged(const std::string& consumer, std::uint64_t sequence);  // acknowledgment sent
  void confirmed(const std::string& consumer, std::uint64_t sequence, base::WallTime time);

  // Forgets the repeated deliveries whose acknowledgment was confirmed in this period, and returns
  // their number.
  std::size_t forget_repeats(base::WallTime from, base::WallTime until);

  // Forgets each unbroken series of repeated deliveries whose acknowledgments were all confirmed within
  // a second, and returns their number. A leader that confirms before it replicates loses such a series.
  std::size_t forget_last_acknowledgments();

  std::uint64_t stored_count() const { return messages_.size(); }

  std::uint64_t confirmed_count() const;

  // Returns the stored messages that the stream must still contain, by sequence: not those that its
  // limits or its retention policy removed. `state` is the stream's state, as reported by the
  // server; `age` the time since the first message.
  std::map<std::uint64_t, std::uint64_t> expected(const base::Json& state,
                                                  std::chrono::nanoseconds age) const;

  // Returns one sentence for each kind of violation: repeated deliveries, and a position behind
  // what was confirmed. `infos`: responses of the server to CONSUMER.INFO, by consumer.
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
    std::vector<std::uint64_t> repeated = {};  // after their confirmation

    bool acknowledges() const { return config["ack_policy"].text() != "none"; }

    bool is_filtered() const;
    bool has_finished(std::uint64_t sequence) const;
    // Everything up to this sequence was delivered and confirmed.
    std::uint64_t floor() const;
  };

  bool may_be_removed(std::uint64_t sequence) const;

  base::Json config_;
  std::vector<std::string> copied_;
  std::map<std::uint64_t, Message> messages_;  // by sequence
  std::map<std::string, Consumer> consumers_;
};

}  // namespace rehearsal
