// SPDX-License-Identifier: Apache-2.0
// Validates the replica comparison against ground truth. `make test-long SUITE=replica-samples` creates a stream for each row on
// real servers, deletes a block of one replica, and looks into the stores for what is missing. It records
// that with the servers' samples in samples/VERSION.json.gz, which the unit tests read.
#include "base/environment.h"
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "cluster/io/poller.h"
#include "cluster/replica_comparison.h"
#include "net/nats_connection.h"
#include "platform/gunzip.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/server_process.h"

#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace truth {

namespace fs = std::filesystem;
using base::Json;

struct Row {
  std::string retention;
  std::string expiry;  // "none", or "due": the oldest message is about to expire
  std::string
      consumers;     // "none", "one", or "filtered": two with a backlog, and one that is up to date
  std::string load;  // "idle" or "loaded"
  std::string loss;  // "none", "start", "middle" or "end"
  std::string role;  // of the replica that has lost a block: "leader" or "follower"

  std::string name() const {
    return base::join({retention, expiry, consumers, load, loss, role}, "_");
  }

  static Row of(const std::string& name) {
    const auto words = base::split(name, '_');
    return {words.at(0), words.at(1), words.at(2), words.at(3), words.at(4), words.at(5)};
  }
};

std::vector<Row> all_rows() {
  std::vector<Row> rows = {{}};
  const auto vary = [&](std::string Row::* field, const std::vector<std::string>& values) {
    for (auto row : std::exchange(rows, {})) {
      for (const auto& value : values) {
        row.*field = value;
        rows.push_back(row);
      }
    }
  };
  vary(&Row::retention, {"limits", "interest", "workqueue"});
  vary(&Row::expiry, {"none", "due"});
  vary(&Row::consumers, {"none", "one", "filtered"});
  vary(&Row::load, {"idle", "loaded"});
  vary(&Row::loss, {"none", "start", "middle", "end"});
  vary(&Row::role, {"leader", "follower"});
  // An interest stream without consumers has nothing to lose.
  std::erase_if(rows, [](const Row& row) {
    return row.loss == "none" ? row.role == "leader"
                              : row.retention == "interest" && row.consumers == "none";
  });
  return rows;
}

// ---- recording

// The server C loses the blocks.
class Recorder {
 public:
  explicit Recorder(const support::Release& release) {
    std::vector<int> routes = {support::free_port()};
    for (const std::string name : {"A", "B", "C"}) {
      servers_.push_back(std::make_unique<support::ServerProcess>(
          support::ServerSettings{.release = release,
                                  .name = name,
                                  .clustered = true,
                                  .cluster_name = "truth",
                                  .routes = routes,
                                  .monitored = true,
                                  .arguments = {"-js", "-sd", stores_ / name},
                                  .cluster_port = servers_.empty() ? routes[0] : 0}));
      if (servers_.size() > 1) routes.push_back(servers_.back()->cluster_port());
    }
  }

  Json record() {
    connect();
    for_each_row([&](const Row& row) { fill(row); });
    wait_until_current();
    lose_blocks();
    wait_until_current();
    for_each_row([&](const Row& row) { choose_leader(row); });
    for_each_row([&](const Row& row) { let_expire(row); });
    const auto samples = take_samples_under_load();
    auto lacking = Json::object();
    for (const auto& row : rows_)
      lacking.set(row.name(), find_lacking(row));
    return Json::object({{"lacking", lacking}, {"samples", samples}});
  }

 private:
  static constexpr int kMessages = 36;  // in four blocks
  static constexpr int kAcknowledged = 2;

  void connect() {
    client_ = *net::NatsConnection::open(
        {.servers = {fmt::format("nats://127.0.0.1:{}", servers_[0]->port())},
         .name = "",
         .auth = {},
         .events = {}});
    for (const auto& server : servers_)
      poller_.add({.name = server->name(), .monitor = {"127.0.0.1", server->monitor_port()}});
  }

  // Concurrently, since most of it is waiting for elections.
  void for_each_row(const std::function<void(const Row&)>& work) {
    constexpr std::size_t kThreads = 16;
    std::vector<std::jthread> threads;
    for (std::size_t first = 0; first < kThreads; ++first) {
      threads.emplace_back([&, first] {
        for (auto i = first; i < rows_.size(); i += kThreads)
          work(rows_[i]);
      });
    }
  }

  std::optional<Json> try_request(const std::string& subject, const std::string& payload) {
    const auto response = client_->request(subject, payload, std::chrono::seconds(3));
    const auto json = Json::parse(response ? response->data : "");
    return json && !json->find("error") ? std::optional(*json) : std::nullopt;
  }

  Json request(const std::string& subject, const Json& payload = {}) {
    std::optional<Json> response;
    support::eventually(
        subject,
        [&] {
          return (response = try_request(subject, payload.is_null() ? "" : payload.dump()))
              .has_value();
        },
        std::chrono::minutes(2));
    return *response;
  }

  void acknowledge_next(const Row& row, const std::string& consumer) {
    const auto message =
        client_->request(fmt::format("$JS.API.CONSUMER.MSG.NEXT.{}.{}", row.name(), consumer),
                         "",
                         std::chrono::seconds(3));
    if (message && !message->reply.empty())
      static_cast<void>(client_->publish(message->reply, "+ACK"));
  }

  static std::string mark(int number) { return fmt::format("<message {}>", number); }

  // A small max_bytes gives blocks of 32,000 bytes.
  void fill(const Row& row) {
    const auto name = row.name();
    request("$JS.API.STREAM.CREATE." + name,
            Json::object({{"name", name},
                          {"subjects", Json::Array{name + ".*"}},
                          {"retention", row.retention},
                          {"max_bytes", 127'000},
                          {"num_replicas", 3}}));
    std::vector<std::string> consumers;
    if (row.consumers == "one") consumers = {"all"};
    if (row.consumers == "filtered") consumers = {"a", "b", "live"};
    for (const auto& consumer : consumers) {
      auto config = Json::object({{"durable_name", consumer}, {"ack_policy", "explicit"}});
      if (consumer != "all") config.set("filter_subject", name + "." + consumer);
      request(fmt::format("$JS.API.CONSUMER.DURABLE.CREATE.{}.{}", name, consumer),
              Json::object({{"stream_name", name}, {"config", config}}));
    }
    for (int i = 1; i <= kMessages; ++i) {
      if (i == kMessages / 2 && row.consumers == "filtered") publish_live(row);
      request(name + (i % 2 == 1 ? ".a" : ".b"), mark(i) + std::string(2900, 'x'));
    }
    if (row.consumers == "one") acknowledge_next(row, "all");
    if (row.consumers == "filtered") acknowledge_next(row, "a");
  }

  void publish_live(const Row& row) {
    if (try_request(row.name() + ".live", "") && row.consumers == "filtered")
      acknowledge_next(row, "live");
  }

  void wait_until_current() {
    const auto are_current = [&] {
      const auto now = poller_.fetch();
      const auto groups = cluster::raft_groups(now);
      return groups.size() >= rows_.size() && std::ranges::all_of(groups, [](const auto& group) {
               const auto* leader = group.second.leader();
               return leader && group.second.replicas.size() == 3 &&
                      std::ranges::all_of(leader->replicas(),
                                          [](auto& peer) { return peer.current && peer.lag == 0; });
             });
    };
    support::eventually("all replicas are current", are_current, std::chrono::minutes(3));
  }

  fs::path messages_of(const Row& row, std::size_t server) const {
    return stores_ / servers_[server]->name() / "jetstream/$G/streams" / row.name() / "msgs";
  }

  void lose_blocks() {
    auto& server = *servers_[2];
    server.stop();
    for (const auto& row : rows_) {
      if (row.loss == "none") continue;
      const auto block = messages_of(row, 2) / (row.loss == "start"    ? "1.blk"
                                                : row.loss == "middle" ? "3.blk"
                                                                       : "4.blk");
      const auto content = base::read_or_empty(block);
      for (int i = kAcknowledged + 1; i <= kMessages; ++i) {
        if (content.find(mark(i)) != std::string::npos) deleted_[row.name()].push_back(mark(i));
      }
      REQUIRE_MESSAGE(deleted_[row.name()].size() > 1, block.string());
      fs::remove(block);
      fs::remove(messages_of(row, 2) / "index.db");
    }
    server.start();
  }

  void choose_leader(const Row& row) {
    const auto has_its_role = [&] {
      const auto info = try_request("$JS.API.STREAM.INFO." + row.name(), "");
      const auto leader = info ? (*info)["cluster"]["leader"].text() : "";
      if (leader.empty()) return false;
      if ((leader == "C") == (row.role == "leader")) return true;
      try_request("$JS.API.STREAM.LEADER.STEPDOWN." + row.name(), "");
      return false;
    };
    support::eventually(row.name() + " has its leader", has_its_role, std::chrono::minutes(3));
  }

  // The servers must not expire a message before their stores were searched.
  void let_expire(const Row& row) {
    if (row.expiry == "none") return;
    const auto info = request("$JS.API.STREAM.INFO." + row.name());
    auto config = info["config"];
    config.set("max_age", std::int64_t{base::nanoseconds(kMaxAge).count()});
    request("$JS.API.STREAM.UPDATE." + row.name(), config);
  }

  Json take_samples_under_load() {
    std::atomic<int> rounds = 0;
    const std::jthread load([&](const std::stop_token& stop) {
      for (; !stop.stop_requested(); ++rounds) {
        for_each_row([&](const Row& row) {
          if (row.load == "loaded") publish_live(row);
        });
      }
    });
    auto samples = Json::array();
    for (int poll = 0; poll < 2; ++poll) {
      const int next = rounds + 2;
      support::eventually(
          "each loaded stream has a new message",
          [&] { return rounds >= next; },
          std::chrono::minutes(2));
      for (const auto& [node, sample] : poller_.fetch().nodes) {
        REQUIRE(sample.jetstream);
        samples.push(Json::object(
            {{"node", node},
             {"requested", std::int64_t{sample.jetstream->requested.time_since_epoch().count()}},
             {"taken", std::int64_t{sample.jetstream->taken.time_since_epoch().count()}},
             {"jsz", sample.jetstream->jsz.to_json()}}));
      }
    }
    return samples;
  }

  // Returns the servers that lack a deleted message which another one has. The servers may have restored
  // it on C, or dropped it everywhere.
  Json find_lacking(const Row& row) {
    std::vector<std::string> stores(3);
    for (std::size_t server = 0; server < stores.size(); ++server) {
      for (const auto& file : fs::directory_iterator(messages_of(row, server)))
        stores[server] += base::read_or_empty(file.path());
    }
    std::set<std::string> lacking;
    for (const auto& text : deleted_[row.name()]) {
      const auto has_it = [&](const std::string& store) {
        return store.find(text) != std::string::npos;
      };
      for (std::size_t server = 0; server < stores.size(); ++server) {
        if (!has_it(stores[server]) && std::ranges::any_of(stores, has_it))
          lacking.insert(servers_[server]->name());
      }
    }
    return std::vector(lacking.begin(), lacking.end());
  }

 public:
  static constexpr auto kMaxAge = std::chrono::minutes(30);

 private:
  const std::vector<Row> rows_ = all_rows();
  support::TempDir stores_;
  std::vector<std::unique_ptr<support::ServerProcess>> servers_;
  std::unique_ptr<net::NatsConnection> client_;
  base::Clock* const clock_ = &base::current_clock();
  cluster::Poller poller_{*clock_};
  std::map<std::string, std::vector<std::string>> deleted_;  // by row
};

// ---- the recorded rows

struct Answer {
  std::string release;
  Row row;
  std::vector<std::string> lacking;  // the truth
  cluster::ReplicaComparison compared;
};

// Expiry depends on the clock in a sample, so moving that clock makes the oldest messages due.
cluster::Snapshot snapshot_in(const Json& recording) {
  cluster::Snapshot now;
  for (const auto& recorded : recording["samples"].items()) {
    const auto time = [&](const char* key) {
      return base::Time(base::Time::duration(recorded[key].integer()));
    };
    cluster::JetStreamSample sample{
        time("requested"), time("taken"), *nats::Jsz::from_json(recorded["jsz"])};
    sample.jsz.now += Recorder::kMaxAge;
    auto& node = now.nodes[recorded["node"].text()];
    node.jetstream_before = std::exchange(
        node.jetstream, std::make_shared<const cluster::JetStreamSample>(std::move(sample)));
  }
  return now;
}

std::vector<Answer> recorded_answers() {
  std::vector<Answer> answers;
  const fs::directory_iterator directory(support::in_project("tests/unit/cluster/samples"));
  for (const auto& file : std::set<fs::path>(begin(directory), end(directory))) {
    const auto recording =
        *Json::parse(*platform::gunzip(*base::read_file(file), base::limits::kAnyFile));
    const auto now = snapshot_in(recording);
    const auto groups = cluster::raft_groups(now);
    for (const auto& [name, lacking] : recording["lacking"].fields()) {
      answers.push_back({file.stem().stem(),
                         Row::of(name),
                         lacking.texts(),
                         cluster::compare_replicas(now, groups, groups.at("$G/" + name))});
    }
  }
  return answers;
}

// Returns a table with a line for all rows that differ only in the place of the loss.
std::string describe_unknown(const std::vector<Answer>& answers) {
  std::map<std::string, std::set<std::string>> losses;
  for (const auto& [release, row, lacking, compared] : answers) {
    if (compared.verdict() != cluster::Verdict::unknown) continue;
    losses[fmt::format("| {} | {} | {} | {} |", row.retention, row.expiry, row.consumers, row.load)]
        .insert(row.loss == "none" ? "none" : row.loss + " of a " + row.role);
  }
  std::string table = "| Retention | Expiry | Consumers | Load | Loss |\n|---|---|---|---|---|\n";
  for (const auto& [streams, places] : losses)
    table += fmt::format("{} {} |\n", streams, fmt::join(places, ", "));
  return table;
}

TEST_SUITE("cluster: replica comparison accuracy") {
  TEST_CASE("the comparison has no false positives and never reports a damaged replica as equal") {
    const auto answers = recorded_answers();
    REQUIRE(answers.size() >= all_rows().size());
    std::size_t damaged = 0;
    std::size_t unknown = 0;
    for (const auto& [release, row, lacking, compared] : answers) {
      const auto name = release + " " + row.name();
      const auto verdict = compared.verdict();
      CHECK_MESSAGE((verdict != cluster::Verdict::different || !lacking.empty()), name);
      for (const auto& node : lacking)
        CHECK_MESSAGE(compared.replicas.at(node) != cluster::Verdict::equal, name);
      if (row.load == "idle" && row.expiry == "none")
        CHECK_MESSAGE(verdict != cluster::Verdict::unknown, name);
      damaged += lacking.empty() ? 0 : 1;
      unknown += verdict == cluster::Verdict::unknown ? 1 : 0;
    }
    MESSAGE(answers.size() << " rows, " << damaged << " damaged, " << unknown << " unknown");
    CHECK(damaged > answers.size() / 2);
  }

  TEST_CASE("the README lists the rows that the comparison cannot decide") {
    const auto file = support::in_project("tests/unit/cluster/README.md");
    auto page = *base::read_file(file);
    const std::string begin = "<!-- unknown -->\n";
    const auto from = page.find(begin) + begin.size();
    const auto length = page.find("<!-- end of unknown -->") - from;
    const auto table = describe_unknown(recorded_answers());
    if (base::environment_variable("DOCS_UPDATE").empty()) {
      CHECK_MESSAGE(page.substr(from, length) == table,
                    "tests/unit/cluster/README.md is outdated; run make generate");
    } else {
      REQUIRE(base::write_file(file, page.replace(from, length, table)));
    }
  }

  TEST_CASE("replica samples are recorded from real servers" * doctest::skip()) {
    for (const auto& release : {support::Release::real("2.10"), support::Release::real("newest")}) {
      const auto file =
          support::in_project("tests/unit/cluster/samples/" + release.version + ".json");
      REQUIRE(base::write_file(file, Recorder(release).record().dump()));
      REQUIRE(base::run_command({{"gzip", "-9nf", file}})->ok());
    }
  }
}

}  // namespace truth
