// SPDX-License-Identifier: Apache-2.0
#include "checks/expiry.h"

#include "base/files.h"
#include "net/certificate.h"
#include "tests/support/certificates.h"
#include "tests/support/fake_cluster.h"

#include <doctest/doctest.h>

namespace {

using Use = checks::Credential::Use;
using std::chrono::days;
using std::chrono::hours;
using std::chrono::minutes;

// A has one credential, and a route to B.
struct ExpiryFixture {
  cluster::Snapshot now = support::FakeCluster({"A", "B"}, "C").snapshot({});
  checks::Credential credential{"A", Use::routes, "route certificate n.pem"};
  checks::Restarts restarts = {{"A", "2.15.1"}, {"B", "2.15.1"}};

  // Returns the ID of the finding, if there is one.
  std::string id_with(base::nanoseconds left, base::nanoseconds lifetime = days(365)) {
    const base::WallTime time{days(20'000)};
    now.nodes.at("A").varz.value().now = time;
    credential.not_after = time + left;
    credential.not_before = credential.not_after - lifetime;
    const auto found = checks::report_expiry({credential}, now, restarts);
    return found.empty() ? "" : found.front().id;
  }
};

}  // namespace

TEST_SUITE("checks: expiry") {
  TEST_CASE_FIXTURE(ExpiryFixture, "the notice is 30 days, or a third of a shorter lifetime") {
    CHECK(id_with(days(31)) == "");
    CHECK(id_with(days(29)) == "expires-soon");
    CHECK(id_with(hours(9), hours(24)) == "");
    CHECK(id_with(hours(7), hours(24)) == "expires-soon");
  }

  TEST_CASE_FIXTURE(ExpiryFixture,
                    "a route certificate that does not outlast a restart blocks it") {
    CHECK(id_with(minutes(11)) == "expires-soon");
    CHECK(id_with(minutes(9)) == "credential-expired");
    CHECK(id_with(minutes(9), minutes(15)) == "");
    CHECK(id_with(days(366)) == "credential-expired");  // not valid yet
    restarts.clear();
    CHECK(id_with(-days(1)) == "certificate-invalid");
  }

  TEST_CASE_FIXTURE(ExpiryFixture,
                    "a renewed certificate that is not loaded blocks only the peers") {
    credential.is_next = false;
    CHECK(id_with(-days(1)) == "credential-expired");
    restarts.erase("B");
    CHECK(id_with(-days(1)) == "expires-soon");
  }

  TEST_CASE_FIXTURE(ExpiryFixture, "an expired JWT blocks only a server that would not start") {
    credential.use = Use::account;
    CHECK(id_with(-days(1)) == "expires-soon");
    credential.use = Use::system_account;
    CHECK(id_with(-days(1)) == "credential-expired");
    credential.use = Use::operator_jwt;
    CHECK(id_with(-days(1)) == "expires-soon");
    restarts["A"] = "2.15.4";
    CHECK(id_with(-days(1)) == "credential-expired");
  }

  TEST_CASE("of a CA file, only the latest issuer of the certificate counts") {
    const support::Authority authority;
    const support::Authority stranger;
    const auto pem = base::read_or_empty(authority.issue("routes", "n1").cert);
    const auto renewed = base::read_or_empty(authority.file());
    for (const auto* one : {&authority, &stranger})
      one->shorten({one->file(), one->key_file()}, std::chrono::seconds(-1));
    const auto expired = base::read_or_empty(authority.file());

    CHECK(net::chain_in(pem, "").size() == 1);
    CHECK(net::chain_in(pem, expired).at(1).not_after < base::wall_now());
    const auto chain = net::chain_in(pem, base::read_or_empty(stranger.file()) + expired + renewed);
    REQUIRE(chain.size() == 2);
    CHECK(chain.at(0).common_name == "n1");
    CHECK(chain.at(1).not_after > base::wall_now());
  }
}
