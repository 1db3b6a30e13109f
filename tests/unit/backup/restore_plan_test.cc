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
    return backup::plan_restore(opened, destination, changes, [&](const auto&) { return earlier; });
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
  std::optional<backup::EarlierAttempt> earlier;
};

// An upload has begun a minute ago, and left the first three messages on every server.
struct Interrupted : Restore {
  Interrupted() {
    // By the servers' clocks.
    const auto began = *base::parse_time(source().saved.state.last_ts) + std::chrono::hours(1);
    earlier = backup::EarlierAttempt{jetstream->taken - std::chrono::minutes(1)};
    jetstream->jsz.now = began + std::chrono::minutes(1);
    jetstream->jsz.meta_cluster->cluster_size = 3;
    jetstream->jsz.account_details = {
        {.name = "SHOP",
         .id = "SHOP",
         .stream_detail = {{.name = "ORDERS",
                            .created = base::format_time(began),
                            .state = source().saved.state,
                            .consumer_detail = {{.name = "READER", .delivered = {1, 1}}}}}}};
    replica().state.last_seq = 3;
    account->streams["ORDERS"].state = replica().state;
  }

  nats::StreamDetail& replica() { return jetstream->jsz.account_details[0].stream_detail[0]; }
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

  TEST_CASE_FIXTURE(Restore, "a stream whose upload was confirmed is only verified") {
    auto& state = account->streams["ORDERS"].state = source().saved.state;
    earlier.emplace();
    CHECK(treatment() == Treatment::verify);
    state = nats::StreamState();
    CHECK(treatment() == Treatment::keep);
    CHECK(finds("stream-exists"));
  }

  TEST_CASE_FIXTURE(Interrupted, "the unused leftover of an upload is replaced") {
    SUBCASE("with the first messages") {}
    SUBCASE("with all messages") {
      replica().state = source().saved.state;
    }
    SUBCASE("empty") {
      replica().state = {};
    }
    SUBCASE("on no server") {
      jetstream->jsz.account_details.clear();
    }
    SUBCASE("unpacked from a tar archive") {
      source().saved.format = backup::ArchiveFormat::tar;
      replica().state = source().saved.state;
      replica().created = "2020-01-01T00:00:00Z";
    }
    CHECK(treatment() == Treatment::recreate);
    CHECK(problems().empty());
  }

  TEST_CASE_FIXTURE(Interrupted, "a stream that may have other data is never replaced") {
    SUBCASE("the upload was made elsewhere") {
      earlier.reset();
    }
    SUBCASE("an older backup was restored since") {
      replica().created = base::format_time(jetstream->jsz.now);
    }
    SUBCASE("an application has created it since") {
      replica() = {.name = "ORDERS", .created = base::format_time(jetstream->jsz.now)};
    }
    SUBCASE("a new message") {
      replica().state.last_ts = "2099-01-01T00:00:00Z";
    }
    SUBCASE("new messages up to the backup's last sequence") {
      replica().state = source().saved.state;
      replica().state.last_ts = "2099-01-01T00:00:00Z";
      account->streams["ORDERS"].state = replica().state;
    }
    SUBCASE("new messages that were removed again") {
      replica().state = {.last_seq = 3};
    }
    SUBCASE("a new consumer") {
      replica().consumer_detail[0].name = "OTHER";
    }
    SUBCASE("a new delivery") {
      replica().consumer_detail[0].delivered = {2, 3};
    }
    SUBCASE("other messages than those of a tar archive") {
      source().saved.format = backup::ArchiveFormat::tar;
      replica().state = source().saved.state;
      replica().state.first_ts = replica().state.last_ts = replica().created =
          "2020-01-01T00:00:00Z";
    }
    SUBCASE("a server is down") {
      servers.nodes.erase("C");
    }
    CHECK(treatment() == Treatment::keep);
    CHECK(finds("stream-exists"));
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
