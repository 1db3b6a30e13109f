// SPDX-License-Identifier: Apache-2.0

// Sends the same random operations to nats-broker and nats-server. Responses and deliveries must be
// equal, however often a packet repeats a line.
#include "base/text.h"
#include "tests/support/environment.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <fstream>
#include <random>

#include <doctest/doctest.h>
#include <fmt/format.h>

using support::Release;
using support::ServerProcess;
using support::Wire;

namespace {

// The users' permissions, before and after each reload.
constexpr std::array kRules = {
    R"({ user: denied, password: p, permissions { publish { deny: ["secret.>"] }, subscribe { deny: "secret.>" } } }
       { user: listed, password: p, permissions { publish: ["ok", "ok.*"], subscribe: ["ok", "in.>"] } }
       { user: answers, password: p, permissions { subscribe: "requests", allow_responses: { max: 2 } } }
       { user: free, password: p })",
    R"({ user: denied, password: p, permissions { publish { deny: "ok.>" }, subscribe { deny: "in.>" } } }
       { user: listed, password: p, permissions { publish: "secret.*", subscribe: ["ok", "other"] } }
       { user: answers, password: p, permissions { publish: "ok", subscribe: "requests" } }
       { user: free, password: p, permissions { publish { allow: "other", deny: "in.a" } } })"};

constexpr std::array kUsers = {"denied", "listed", "answers", "free"};

std::string config_with(std::string_view rules) {
  return fmt::format(
      "server_name: A\naccounts {{ A {{ users [ {{ user: root, password: p }}\n{} ] }} }}\n",
      rules);
}

// The clients of one server: one for each user, and a listener that receives most of their
// messages.
class Side {
 public:
  explicit Side(const Release& release)
      : server_({.release = release, .config = config_with(kRules[0])}), root_(client("root")) {
    for (const char* user : kUsers)
      users_.push_back(client(user));
    users_[2].send("SUB requests 9");
    received_by(users_[2]);
    root_.send_bytes("SUB ok 1\r\nSUB secret.> 2\r\nSUB in.> 3\r\nSUB _GR_.> 4\r\n");
  }

  // Returns the responses to the user, and the messages that the listener receives.
  std::pair<std::string, std::string> send_as(std::size_t user, const std::string& bytes) {
    users_[user].send_bytes(bytes);
    const std::string answers = received_by(users_[user]);
    return {answers, received_by(root_)};
  }

  // Sends a request that a user may respond to.
  void request(const std::string& reply) {
    root_.send_bytes("PUB requests " + reply + " 0\r\n\r\n");
    received_by(root_);
  }

  // Returns what the users receive after a reload with new permissions.
  std::string reload(std::string_view rules) {
    std::ofstream(server_.config_file()) << config_with(rules);
    server_.signal(SIGHUP);
    server_.wait_for_log("Reloaded server configuration", ++reloads_);
    std::string reported;
    for (Wire& user : users_) {
      reported += received_by(user) + "--\n";
    }
    return reported;
  }

 private:
  Wire client(const std::string& user) {
    return Wire::client(
        server_.port(),
        fmt::format(R"({{"verbose":false,"pedantic":false,"headers":true,"no_responders":true,)"
                    R"("user":"{}","pass":"p"}})",
                    user));
  }

  // Returns all available lines, sorted, because a client with several subscriptions receives a
  // message in any order.
  static std::string received_by(Wire& wire) {
    std::vector<std::string> lines;
    wire.send("PING");
    for (std::string line = wire.line(); line != "PONG"; line = wire.line()) {
      if (line == "PING") {
        wire.send("PONG");
      } else if (!line.starts_with("INFO ")) {
        lines.push_back(std::move(line));
      }
    }
    std::sort(lines.begin(), lines.end());
    return base::join(lines, "\n") + "\n";
  }

  ServerProcess server_;
  Wire root_;
  std::vector<Wire> users_;
  int reloads_ = 0;
};

// Generates operations. More than half of them repeat the previous one with another payload.
class Packets {
 public:
  explicit Packets(unsigned seed) : random_(seed) {}

  std::size_t below(std::size_t end) { return random_() % end; }

  // Returns the reply subject of a new request.
  std::string next_reply() { return reply_ = "in." + std::to_string(number_++); }

  std::string next() {
    std::string packet;
    std::string head;
    bool headers = false;
    for (std::size_t left = 1 + below(12); left > 0; --left) {
      if (below(8) == 0) {
        const std::size_t sid = below(kSubjects.size());
        packet += below(3) == 0 ? fmt::format("UNSUB {}\r\n", sid)
                                : fmt::format("SUB {} {}\r\n", kSubjects[sid], sid);
      }
      if (head.empty() || below(5) < 2) {
        headers = below(4) == 0;
        head = fmt::format("{} {} {}",
                           headers ? "HPUB" : "PUB",
                           below(4) == 0 ? reply_ : one_of(kSubjects),
                           one_of(kReplies));
      } else if (below(4) == 0) {
        head = head.substr(0, head.find(' ', 5) + 1) + one_of(kReplies);
      }
      const std::string payload = std::to_string(number_++);
      packet +=
          headers
              ? fmt::format("{}12 {}\r\nNATS/1.0\r\n\r\n{}\r\n", head, 12 + payload.size(), payload)
              : fmt::format("{}{}\r\n{}\r\n", head, payload.size(), payload);
    }
    return packet;
  }

 private:
  static constexpr std::array kSubjects = {
      "ok", "ok.a", "secret.x", "secret.y", "in.a", "other", "_GR_.a.b.c", "ok"};
  static constexpr std::array kReplies = {
      "", "", "", "", "other ", "in.a ", "_R_.a ", "$JS.ACK.a ", "_GR_.a.b.c "};

  template <std::size_t Count>
  std::string one_of(const std::array<const char*, Count>& choices) {
    return choices[below(Count)];
  }

  std::mt19937 random_;
  std::string reply_ = "in.0";
  int number_ = 0;
};

}  // namespace

TEST_SUITE("protocol: repeated messages") {
  TEST_CASE("random packets are answered and delivered as nats-server does, also after reloads") {
    const unsigned seed = support::number_from("NATSCTL_TEST_SEED", 16);
    const unsigned rounds = support::number_from("NATSCTL_TEST_ROUNDS", 1500);
    CAPTURE(seed);
    Packets packets(seed);
    Side ours(Release::broker());
    Side real(Release::real("2.10"));
    for (unsigned round = 1; round <= rounds; ++round) {
      CAPTURE(round);
      if (packets.below(10) == 0) {
        const std::string reply = packets.next_reply();
        ours.request(reply);
        real.request(reply);
      }
      const std::size_t user = packets.below(kUsers.size());
      const std::string packet = packets.next();
      CAPTURE(std::string(kUsers[user]));
      CAPTURE(packet);
      const auto [answered, delivered] = ours.send_as(user, packet);
      const auto [should_answer, should_deliver] = real.send_as(user, packet);
      REQUIRE(answered == should_answer);
      REQUIRE(delivered == should_deliver);
      if (round % 300 != 0) continue;
      const char* const rules = kRules[round / 300 % kRules.size()];
      REQUIRE(ours.reload(rules) == real.reload(rules));
    }
  }
}
