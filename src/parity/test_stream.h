// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "parity/exercise.h"
#include "probe/jetstream_requests.h"
#include "probe/load_writes.h"

#include <string>
#include <vector>

// The streams and consumers of an operation. Methods that return text describe a result for the
// transcript.
namespace parity {

// Parses a JSON literal of an operation, in which ' stands for ". Returns null if it is invalid.
base::Json json(const std::string& text);

// Sends a request to the JetStream API. A status or an invalid response becomes an `error`.
base::Json call_api(Client& client, const probe::ApiRequest& request);

// Describes a response by its error code, or else by the values of these fields.
std::string show_response(const base::Json& response,
                          std::initializer_list<const char*> fields = {});

class TestStream {
 public:
  // Creates a stream whose name is the exercise's ID followed by `suffix`. Unless `config` says
  // otherwise, it listens on NAME.>, and is stored as the layout says. `owner` defaults to the sender.
  explicit TestStream(Exercise& test,
                      const base::Json& config = {},
                      const std::string& suffix = {},
                      Client* owner = nullptr);

  Exercise& test() const { return test_; }

  const std::string& name() const { return name_; }

  const base::Json& config() const { return config_; }

  // Returns a subject of the stream. All methods take the part that follows its prefix.
  std::string subject(std::string_view suffix) const { return prefix_ + std::string(suffix); }

  std::string publish(const std::string& suffix,
                      std::string_view data,
                      const net::Headers& headers = {});
  std::string write(const probe::Write& write);

  // Publishes numbered messages to the subjects in turn, without waiting in between.
  std::vector<std::string> fill(std::size_t count,
                                const std::vector<std::string>& suffixes = {"a"});

  std::string election_subject() const {
    return "$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED." + name_;
  }

  // Sends STREAM.<verb>.NAME.
  base::Json call(const std::string& verb, const base::Json& payload = {});
  std::string update(const base::Json& changes);

  // Waits until the state has the `expected` fields: `messages`, `first` or `last`.
  std::string state(const std::string& expected = "{}");

  std::string get(const base::Json& query);
  std::vector<std::string> contents();  // every stored message

  // Repeats a direct get while nobody answers, because a new stream subscribes to them later.
  Message direct_get(const std::string& query, const std::string& last_of_suffix = {});

 private:
  Exercise& test_;
  Client& client_;
  const std::string name_;
  std::string prefix_;
  base::Json config_;
  std::uint64_t last_number_ = 0;
  bool is_deleted_ = false;
};

// A consumer that the exercise's receiver reads.
class TestConsumer {
 public:
  // Unless `config` says otherwise, creates the durable pull consumer "C" with explicit acks. An empty
  // `durable_name` makes it ephemeral. Filters are suffixes, and any `deliver_subject` makes it a push
  // consumer.
  explicit TestConsumer(TestStream& stream, const base::Json& config = {});

  const std::string& name() const { return name_; }

  const base::Json& config() const { return config_; }

  // The subject and the queue of its deliveries.
  const std::string& address() const { return address_; }

  const Client::Queue& queue() const { return queue_; }

  void pull(const std::string& options);
  Messages next(std::size_t count);   // waits for messages, including status messages
  Messages fetch(std::size_t count);  // also pulls, if it is a pull consumer
  Message fetch();

  // Sends an ack of any kind, and waits for the server to confirm it.
  void ack(const Message& message, std::string_view kind = "+ACK");
  void ack(const Messages& messages);  // waits only for the last one

  std::string election_subject() const {
    return "$JS.EVENT.ADVISORY.CONSUMER.LEADER_ELECTED." + stream_.name() + "." + name_;
  }

  // Sends CONSUMER.<verb>.STREAM.NAME.
  base::Json call(const std::string& verb, const base::Json& payload = {});
  std::string update(const base::Json& changes);

  // Waits until the state has the `expected` fields: `delivered`, `floor`, `unacked` or `pending`.
  std::string state(const std::string& expected);

 private:
  TestStream& stream_;
  Client& client_;
  base::Json config_;
  std::string name_;
  std::string address_;
  Client::Queue queue_;
  bool is_deleted_ = false;
};

}  // namespace parity
