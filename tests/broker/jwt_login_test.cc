// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/jwt_authentication.h"
#include "tests/support/jwt_issuer.h"

#include <doctest/doctest.h>

using namespace broker;

namespace {

using nats::NkeyKind;
using support::KeyPair;
using Fetch = OperatorAccounts::Fetch;

constexpr const char* kLimits =
    R"("limits":{"subs":-1,"data":-1,"payload":-1,"imports":-1,"exports":-1,"wildcards":true,"conn":-1,"leaf":-1})";

// A resolver that must block to fetch JWTs.
class Remote final : public AccountResolver {
 public:
  base::Result<std::string> load_cached(const std::string&) override {
    return base::Error(base::ErrorCode::timeout, "elsewhere");
  }

  base::Result<std::string> fetch(const std::string&) override {
    ++fetch_thread;
    if (token.empty()) return base::Error(base::ErrorCode::not_found, "nowhere");
    return token;
  }

  base::Result<void> store(const std::string&, const std::string&) override { return {}; }

  std::string token;
  int fetch_thread = 0;
};

// An operator, an account, a user and a clock.
class JwtLoginFixture {
 public:
  JwtLoginFixture() {
    accounts_at_ = std::make_shared<MemoryResolver>();
    trust(accounts_at_);
  }

  void trust(std::shared_ptr<AccountResolver> resolver, OperatorRules rules = {}) {
    rules.trusted_keys = {op.public_key()};
    trusted = std::make_unique<OperatorAccounts>(
        std::move(rules), table, std::move(resolver), [this] { return now; });
  }

  std::string account_jwt(const std::string& more = "", std::int64_t expires = 0) const {
    return signed_claims(acme.public_key(),
                         std::string(R"("type":"account","version":2,)") + kLimits + more,
                         op,
                         expires);
  }

  std::string user_jwt(const std::string& more = "", std::int64_t expires = 0) const {
    return signed_claims(ann.public_key(),
                         R"("type":"user","version":2,"subs":5,"data":-1,"payload":6)" + more,
                         acme,
                         expires);
  }

  void keep(const std::string& token) { REQUIRE(accounts_at_->store(acme.public_key(), token)); }

  JwtLogin enter(const std::string& jwt, Fetch fetch = Fetch::cached_only) {
    Credentials credentials;
    credentials.jwt = jwt;
    credentials.nonce = "nonce";
    credentials.signature = ann.sign("nonce");
    credentials.address = "127.0.0.1";
    return authenticate_jwt(*trusted, credentials, fetch);
  }

  const KeyPair op = KeyPair::named(NkeyKind::root, "op");
  const KeyPair acme = KeyPair::named(NkeyKind::account, "acme");
  const KeyPair ann = KeyPair::named(NkeyKind::user, "ann");
  AccountTable table;
  base::WallTime now{std::chrono::seconds(1000)};
  std::unique_ptr<OperatorAccounts> trusted;

 private:
  static std::string signed_claims(const std::string& subject,
                                   const std::string& nats,
                                   const KeyPair& signer,
                                   std::int64_t expires) {
    auto claims =
        base::Json::parse(R"({"sub":")" + subject + R"(","iat":900,"nats":{)" + nats + "}}");
    REQUIRE(claims);
    if (expires != 0) claims->set("exp", expires);
    return support::make_jwt(*std::move(claims), signer);
  }

  std::shared_ptr<MemoryResolver> accounts_at_;
};

}  // namespace

TEST_SUITE("broker: logins by JWT") {
  TEST_CASE("a user JWT determines identity, account and limits") {
    JwtLoginFixture fixture;
    fixture.keep(fixture.account_jwt());
    const auto login = fixture.enter(fixture.user_jwt(R"(,"pub":{"allow":["a"]})", 2000));
    REQUIRE(login.identity);
    const Identity& ann = *login.identity;
    CHECK(ann.user == fixture.ann.public_key());
    CHECK(ann.account->name() == fixture.acme.public_key());
    CHECK(ann.permissions->may_publish("a"));
    CHECK_FALSE(ann.permissions->may_publish("b"));
    CHECK(ann.grant->max_subscriptions == 5);
    CHECK(ann.grant->max_payload == 6);
    CHECK(ann.grant->until == base::WallTime(std::chrono::seconds(2000)));
  }

  TEST_CASE("an authorization expires with its JWT or its time range, whichever ends first") {
    JwtLoginFixture fixture;
    fixture.keep(fixture.account_jwt());
    const std::string hours =
        R"(,"times":[{"start":"00:00:00","end":"00:20:00"}],"times_location":"UTC")";
    CHECK(fixture.enter(fixture.user_jwt(hours, 5000)).identity->grant->until ==
          base::WallTime(std::chrono::seconds(1200)));
    CHECK(fixture.enter(fixture.user_jwt(hours, 1100)).identity->grant->until ==
          base::WallTime(std::chrono::seconds(1100)));
    fixture.now = base::WallTime(std::chrono::seconds(1300));
    const auto late = fixture.enter(fixture.user_jwt(hours, 5000));
    CHECK_FALSE(late.identity);
    CHECK(late.logs_as_error);
  }

  TEST_CASE("an expired account is fetched again at a limited rate") {
    JwtLoginFixture fixture;
    fixture.keep(fixture.account_jwt("", 1100));
    CHECK(fixture.enter(fixture.user_jwt()).identity);
    fixture.now = base::WallTime(std::chrono::seconds(1200));
    CHECK_FALSE(fixture.enter(fixture.user_jwt()).identity);
    fixture.keep(fixture.account_jwt("", 1300));
    CHECK(fixture.enter(fixture.user_jwt()).identity);
  }

  TEST_CASE("a remote account is fetched once, and only where blocking is allowed") {
    JwtLoginFixture fixture;
    const auto remote = std::make_shared<Remote>();
    remote->token = fixture.account_jwt();
    fixture.trust(remote);
    const auto hurried = fixture.enter(fixture.user_jwt());
    CHECK_FALSE(hurried.identity);
    CHECK(hurried.needs_fetch);
    CHECK(remote->fetch_thread == 0);
    CHECK(fixture.enter(fixture.user_jwt(), Fetch::allow_blocking).identity);
    CHECK(fixture.enter(fixture.user_jwt()).identity);
    CHECK(remote->fetch_thread == 1);
  }

  TEST_CASE("a failed fetch creates no account") {
    JwtLoginFixture fixture;
    const auto remote = std::make_shared<Remote>();
    fixture.trust(remote);
    const auto login = fixture.enter(fixture.user_jwt(), Fetch::allow_blocking);
    CHECK_FALSE(login.identity);
    CHECK_FALSE(login.needs_fetch);
    CHECK(fixture.table.find(fixture.acme.public_key()) == nullptr);
    remote->token = support::make_jwt(base::Json::object({{"sub", fixture.acme.public_key()}}),
                                      KeyPair::named(NkeyKind::root, "stranger"));
    CHECK_FALSE(fixture.enter(fixture.user_jwt(), Fetch::allow_blocking).identity);
    CHECK(fixture.table.find(fixture.acme.public_key()) == nullptr);
  }

  TEST_CASE("the count of rejections for unpinned accounts survives a reload") {
    JwtLoginFixture fixture;
    fixture.trusted->count_pinned_account_failure();
    const auto before = std::move(fixture.trusted);
    fixture.trust(std::make_shared<MemoryResolver>());
    fixture.trusted->inherit_counters(*before);
    CHECK(fixture.trusted->pinned_account_failures() == 1);
  }

  TEST_CASE("an account's auth callout applies to all but its auth users") {
    const auto enter = [](const std::string& service) {
      JwtLoginFixture fixture;
      fixture.keep(
          fixture.account_jwt(R"(,"authorization":{"auth_users":[")" + service + R"("]})"));
      return fixture.enter(fixture.user_jwt());
    };
    const auto looked_up = enter(KeyPair::named(NkeyKind::user, "service").public_key());
    REQUIRE(looked_up.identity);
    CHECK(needs_auth_callout(*looked_up.identity));
    const auto itself = enter(JwtLoginFixture().ann.public_key());
    REQUIRE(itself.identity);
    CHECK_FALSE(needs_auth_callout(*itself.identity));
    // Reserved for servers.
    CHECK_FALSE(itself.identity->permissions->may_publish("$SYS.REQ.USER.AUTH"));
    CHECK(itself.identity->permissions->may_publish("orders"));
  }

  TEST_CASE("updated account claims are reported once and change user permissions") {
    JwtLoginFixture fixture;
    fixture.keep(fixture.account_jwt());
    int reported = 0;
    fixture.trusted->set_change_listener([&](Account&) { ++reported; });
    const auto login = fixture.enter(fixture.user_jwt());
    REQUIRE(login.identity);
    CHECK(reported == 1);
    Account& account = *login.identity->account;
    REQUIRE(fixture.trusted->update(account, fixture.account_jwt()));
    CHECK(reported == 1);
    const std::string revoked = R"(,"revocations":{")" + fixture.ann.public_key() + R"(":950})";
    REQUIRE(fixture.trusted->update(account, fixture.account_jwt(revoked)));
    CHECK(reported == 2);
    CHECK(claim_status(*login.identity, *account.claims()) == ClaimStatus::revoked);
    CHECK_FALSE(fixture.trusted->update(account, "x.y.z"));
    fixture.trusted->retire(account);
    CHECK_FALSE(fixture.enter(fixture.user_jwt()).identity);
  }
}
