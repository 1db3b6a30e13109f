// SPDX-License-Identifier: Apache-2.0

// Backs up a busy cluster, destroys it, restores it, and compares it with what its clients did.
// BACKUP_SEED chooses a different workload.
#include "backup/backup_layout.h"
#include "base/environment.h"
#include "base/text.h"
#include "tests/support/operator_setup.h"
#include "tests/system/backup/kill_when.h"
#include "tests/system/backup/workload.h"
#include "tests/system/e2e/testbed.h"

#include <doctest/doctest.h>

namespace {

using support::Release;

enum class Accounts { in_config, of_operator };

const std::vector<std::string> kAccounts = {"red", "blue"};

e2e::TestbedOptions cluster_options(const Release& from, const Release& to, std::string users) {
  e2e::TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = from;
  options.to = to;
  options.jetstream = true;
  options.gate_timeout = "60s";
  options.users = std::move(users);
  return options;
}

class LostCluster {
 public:
  LostCluster(const Release& from, const Release& to, Accounts accounts)
      : has_operator_(accounts == Accounts::of_operator),
        testbed_(cluster_options(from, to, has_operator_ ? operator_.config : kUsers)) {
    for (const auto& account : kAccounts)
      testbed_.file("creds/" + account + ".creds", operator_.creds_of(account));
  }

  void run(const std::vector<std::string>& restore_options = {}) {
    const auto variable = base::environment_variable("BACKUP_SEED");
    auto seed = variable.empty() ? 1U : static_cast<unsigned>(std::stoul(variable));
    CAPTURE(seed);
    testbed_.up();
    std::map<std::string, backup_test::Workload> workloads;
    for (const auto& account : kAccounts)
      workloads.try_emplace(account, settings_of(account), seed++);

    for (auto& [account, workload] : workloads)
      workload.start();
    natsctl({"backup", testbed_.before(), "--dir", testbed_.path("backups")});
    for (auto& [account, workload] : workloads)
      workload.stop();

    natsctl({"down", testbed_.before()});
    std::filesystem::remove_all(testbed_.path("jetstream"));
    natsctl({"up", testbed_.plan()});
    const auto root = backup::find_backups(testbed_.path("backups")).at(0);
    std::vector<std::string> restore = {"restore", "--yes", testbed_.plan(), "--from", root};
    restore.append_range(restore_options);
    CHECK(natsctl(restore).has("restored and verified 10 streams and 12 consumers"));
    CHECK_FALSE(testbed_.answers("C"));  // the temporary node

    const auto manifest = backup::read_manifest(root);
    REQUIRE(manifest);
    for (const auto& [account, workload] : workloads) {
      CAPTURE(account);
      auto saved = manifest->streams;
      std::erase_if(saved, [&](const auto& stream) { return stream.id.account != account; });
      backup_test::AccountClient client(settings_of(account));
      workload.check(client, saved);
    }
    CHECK(natsctl(restore).has("nothing was restored"));
  }

  base::Json config_of(const std::string& stream) {
    return backup_test::AccountClient(settings_of("red")).info(stream)["config"];
  }

 private:
  static constexpr const char* kUsers =
      "accounts { red { jetstream: enabled, users: [ { user: red, password: secret } ] }\n"
      "           blue { jetstream: enabled, users: [ { user: blue, password: secret } ] } }";

  net::ConnectSettings settings_of(const std::string& account) const {
    net::ConnectSettings settings;
    settings.servers = base::split(testbed_.urls(), ',');
    if (has_operator_) {
      settings.auth.creds = testbed_.path("creds/" + account + ".creds");
    } else {
      settings.auth.user = account;
      settings.generated.password = "secret";
    }
    return settings;
  }

  e2e::CommandOutput natsctl(std::vector<std::string> words) const {
    if (has_operator_) words.insert(words.end(), {"--creds", testbed_.path("creds")});
    auto result = testbed_.natsctl(words);
    REQUIRE_MESSAGE(result.exit_code == 0, result.text);
    return result;
  }

  const support::OperatorSetup operator_;
  const bool has_operator_;
  e2e::Testbed testbed_;
};

// Returns the last installed release of each series from 2.10 on.
std::vector<Release> last_of_each_series() {
  std::vector<Release> releases;
  const auto series = [](const Release& release) {
    return base::split(release.version, '.').at(1);
  };
  for (const auto& release : Release::installed()) {
    if (!releases.empty() && series(releases.back()) == series(release)) releases.pop_back();
    if (series(release) != "9") releases.push_back(release);
  }
  return releases;
}

}  // namespace

TEST_SUITE("backup: lost cluster") {
  TEST_CASE("a busy cluster with several accounts is restored on a newer series") {
    LostCluster(Release::real("2.10"), Release::real("newest"), Accounts::in_config).run();
  }

  TEST_CASE("a busy cluster in operator mode is restored with fewer replicas") {
    LostCluster cluster(Release::real("newest"), Release::real("newest"), Accounts::of_operator);
    cluster.run({"--replicas", "2"});
    CHECK(cluster.config_of("ORDERS")["num_replicas"].integer() == 2);
  }

  TEST_CASE("slow: a restore into a cluster that was killed finishes when it is repeated") {
    for (const auto* series : {"2.10", "newest"}) {
      CAPTURE(series);
      e2e::Testbed testbed(cluster_options(Release::real(series), Release::real(series), ""));
      testbed.up();
      net::ConnectSettings settings;
      settings.servers = base::split(testbed.urls(), ',');
      backup_test::AccountClient client(settings);
      const std::map<std::string, int> streams = {{"ONE", 1}, {"THREE", 3}};
      for (const auto& [name, replicas] : streams) {
        client.add_stream(name, fmt::format(R"({{"num_replicas":{}}})", replicas));
        client.fill(name, 300, 100'000);
      }
      const auto backups = testbed.path("backups");
      REQUIRE(testbed.natsctl({"backup", testbed.plan(), "--dir", backups}).exit_code == 0);
      for (const auto& [name, replicas] : streams)
        REQUIRE(client.api("STREAM.DELETE." + name)["success"].boolean());

      const std::vector<std::string> restore = {
          "restore", "--yes", testbed.plan(), "--from", backup::find_backups(backups).at(0)};
      backup_test::kill_when(*testbed.start_natsctl(restore), [&] {
        return client.api("STREAM.NAMES")["streams"].items().size() == streams.size();
      });
      const auto repeated = testbed.natsctl(restore);
      REQUIRE_MESSAGE(repeated.exit_code == 0, repeated.text);
      for (const auto& [name, replicas] : streams)
        CHECK(client.publish(name + ".next", "") == 301);
    }
  }

  TEST_CASE("slow: a busy cluster is restored on each series, and on the next") {
    const auto releases = last_of_each_series();
    REQUIRE(releases.size() >= 2);
    for (std::size_t at = 0; at < releases.size(); ++at) {
      CAPTURE(releases[at].version);
      for (const auto accounts : {Accounts::in_config, Accounts::of_operator}) {
        CAPTURE(accounts);
        LostCluster(releases[at], releases[at], accounts).run();
        if (at + 1 < releases.size()) LostCluster(releases[at], releases[at + 1], accounts).run();
      }
    }
  }
}
