// SPDX-License-Identifier: Apache-2.0
#include "backup/restore_plan.h"

#include "backup/restored_state.h"
#include "tests/support/findings.h"
#include "tests/unit/backup/fixtures.h"

using namespace backup_fixtures;
using backup::Treatment;

namespace {

// The restore of a 2.15 backup into three empty servers, which a test changes first.
struct Restore {
  Restore() {
    for (const auto* name : {"A", "B", "C"}) {
      auto& sample = servers.nodes[name];
      sample.node = name;
      sample.varz = nats::Varz{.version = "2.15.4", .max_payload = 1000};
      sample.varz->cluster.name = "east";
      sample.varz->cluster.cluster_port = 6222;
      sample.varz->jetstream = *base::Json::parse(R"({"config":{}})");
    }
    jetstream->jsz.config.max_storage = 1000;
    jetstream->jsz.meta_cluster.emplace();
    jetstream->jsz.api.level = 9;
  }

  backup::OpenedStream& source() { return opened.streams.at(0); }

  void set_limits(const std::string& json) { account->info = *base::Json::parse(json); }

  backup::RestorePlan make_plan() {
    backup::Destination destination{.now = servers};
    for (auto& [name, sample] : destination.now.nodes)
      sample.jetstream = jetstream;
    destination.accounts.emplace(source().saved.id, found);
    return backup::plan_restore(
        opened, destination, changes, [&](const auto&) { return was_begun; });
  }

  support::Ids problems() { return support::problem_ids(make_plan().findings); }

  bool finds(const std::string& id) { return problems() == support::Ids{id}; }

  Treatment treatment() { return make_plan().streams.at(0).treatment; }

  Copy copy{kMessages};
  backup::OpenedBackup opened = copy.open();
  cluster::Snapshot servers;
  std::shared_ptr<cluster::JetStreamSample> jetstream =
      std::make_shared<cluster::JetStreamSample>();
  std::shared_ptr<backup::TargetAccount> account =
      std::make_shared<backup::TargetAccount>("", "SHOP", "SHOP", base::Json::object());
  backup::FoundAccount found = std::shared_ptr<const backup::TargetAccount>(account);
  backup::ConfigChanges changes{.replicas = 3};
  bool was_begun = false;
};

}  // namespace

TEST_SUITE("restore plan") {
  TEST_CASE_FIXTURE(Restore, "an empty cluster with room takes the stream") {
    CHECK(make_plan().findings.empty());
    CHECK(treatment() == Treatment::create);
    CHECK(make_plan().streams.at(0).replicas() == 3);
    CHECK(make_plan().streams.at(0).patches().size() == 1);
    changes = {};
    CHECK(make_plan().streams.at(0).patches().empty());
  }

  TEST_CASE_FIXTURE(Restore, "a missing account is an error") {
    found = base::Error(base::ErrorCode::not_found, "no such account");
    CHECK(finds("account-unavailable"));
  }

  TEST_CASE_FIXTURE(Restore, "one older server is enough to refuse a backup") {
    servers.nodes["C"].varz->version = "2.14.11";
    CHECK(finds("backup-incompatible"));
    source().saved.format = backup::ArchiveFormat::tar;
    CHECK(finds("backup-newer"));
    source().saved.version = "2.14.20";
    CHECK(problems().empty());
    source().config.set("metadata", base::Json::object({{"_nats.req.level", "10"}}));
    CHECK(finds("backup-incompatible"));
  }

  TEST_CASE_FIXTURE(Restore, "subjects must not overlap with those of another stream") {
    account->streams["OTHER"].subjects = {"ORDERS", "other.>"};
    CHECK(problems().empty());
    account->streams["OTHER"].subjects = {"*.new"};
    CHECK(finds("subjects-overlap"));
  }

  TEST_CASE_FIXTURE(Restore, "the stream must fit the limits of its account") {
    source().saved.state.bytes = 100;
    for (const auto* enough : {R"({"limits":{"max_storage":300,"max_streams":1}})",
                               R"({"tiers":{"R3":{"limits":{"max_storage":100}}}})"}) {
      set_limits(enough);
      CHECK_MESSAGE(problems().empty(), enough);
    }
    for (const auto* exceeded : {R"({"storage":1,"limits":{"max_storage":300}})",
                                 R"({"limits":{"max_storage":0}})",
                                 R"({"streams":1,"limits":{"max_streams":1}})",
                                 R"({"limits":{"max_bytes_required":true}})",
                                 R"({"tiers":{"R1":{"limits":{}}}})"}) {
      set_limits(exceeded);
      CHECK_MESSAGE(finds("restore-exceeds-limit"), exceeded);
    }
  }

  TEST_CASE_FIXTURE(Restore, "the messages must fit max_payload") {
    servers.nodes["B"].varz->max_payload = 3;
    CHECK(finds("restore-exceeds-limit"));
  }

  TEST_CASE_FIXTURE(Restore, "each replica needs a server with its tags and with room") {
    source().config.set("placement", *base::Json::parse(R"({"tags":["SSD"]})"));
    servers.nodes["A"].varz->tags = {"ssd"};
    CHECK(finds("restore-unplaceable"));
    changes = {.replicas = 1};
    CHECK(problems().empty());
    changes = {.replicas = 3, .drops_placement = true};
    CHECK(problems().empty());
    source().config.set("max_bytes", 1001);
    CHECK(finds("restore-unplaceable"));
  }

  TEST_CASE_FIXTURE(Restore, "messages that have expired since the backup are mentioned") {
    source().saved.state.first_ts = "2020-01-01T00:00:00Z";
    source().config.set("max_age", 1'000'000'000);
    CHECK(support::finds(make_plan().findings, "messages-expired"));
    CHECK(backup::check_uploaded_state(source(), {.last_seq = 5}, base::wall_now()));
  }

  TEST_CASE_FIXTURE(Restore,
                    "an existing stream is kept, and is a risk unless it continues the backup") {
    auto& state = account->streams["ORDERS"].state;
    CHECK(finds("stream-exists"));
    state = source().saved.state;
    state->last_seq = 9;
    CHECK(problems().empty());
    CHECK(treatment() == Treatment::keep);
    state->first_ts = "2099-01-01T00:00:00Z";
    CHECK(finds("stream-exists"));
    CHECK(treatment() == Treatment::keep);
  }

  TEST_CASE_FIXTURE(Restore,
                    "only this machine's unfinished copy without new messages is replaced") {
    auto& state = account->streams["ORDERS"].state = source().saved.state;
    was_begun = true;
    CHECK(treatment() == Treatment::verify);
    state->last_seq = 3;
    CHECK(treatment() == Treatment::recreate);
    SUBCASE("begun elsewhere") {
      was_begun = false;
    }
    SUBCASE("with a new message") {
      state->last_ts = "2099-01-01T00:00:00Z";
    }
    SUBCASE("empty, but not hollow") {
      state = nats::StreamState();
    }
    CHECK(treatment() == Treatment::keep);
    CHECK(finds("stream-exists"));
  }

  TEST_CASE_FIXTURE(Restore, "a hollow stream is replaced only after an interrupted restore") {
    account->streams["ORDERS"].is_hollow = true;
    CHECK(treatment() == Treatment::keep);
    was_begun = true;
    CHECK(treatment() == Treatment::recreate);
    CHECK(problems().empty());
  }

  TEST_CASE_FIXTURE(Restore,
                    "a stream is hollow if no server can have a message or consumer of it") {
    for (auto& [name, sample] : servers.nodes)
      sample.jetstream = jetstream;
    auto& jsz = jetstream->jsz;
    jsz.meta_cluster->cluster_size = 3;
    jsz.account_details = {{.name = "SHOP", .id = "SHOP", .stream_detail = {{.name = "ORDERS"}}}};
    auto& replica = jsz.account_details[0].stream_detail[0];
    CHECK(backup::is_hollow(servers, source().saved.id));
    SUBCASE("a message") {
      replica.state.last_seq = 1;
    }
    SUBCASE("a consumer") {
      replica.consumer_detail.emplace_back();
    }
    SUBCASE("a server that is down") {
      servers.nodes.erase("C");
    }
    CHECK_FALSE(backup::is_hollow(servers, source().saved.id));
  }

  TEST_CASE_FIXTURE(Restore,
                    "a restored stream must have the messages and ack floors of the backup") {
    const auto now = base::wall_now();
    CHECK(backup::check_uploaded_state(source(), {.messages = 4, .last_seq = 5}, now));
    CHECK_FALSE(backup::check_uploaded_state(source(), {.messages = 3, .last_seq = 5}, now));
    CHECK_FALSE(backup::check_uploaded_state(source(), {.messages = 4, .last_seq = 4}, now));
    CHECK(backup::check_ack_floors(source(), "READER", {{1, 1}, {3, 4}}));
    CHECK_FALSE(backup::check_ack_floors(source(), "READER", {{1, 1}, {0, 0}}));
    CHECK_FALSE(backup::check_ack_floors(source(), "READER", {}));
  }
}
