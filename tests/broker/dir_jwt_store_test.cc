// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/dir_jwt_store.h"

#include "base/files.h"
#include "tests/support/jwt_issuer.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

using namespace broker;

namespace {

using nats::NkeyKind;
using support::KeyPair;

std::string key_of(const std::string& name) {
  return KeyPair::named(NkeyKind::account, name).public_key();
}

std::string token_of(const std::string& name, std::int64_t issued, std::int64_t expires = 0) {
  base::Json claims = base::Json::object({{"sub", key_of(name)}, {"iat", issued}});
  if (expires != 0) claims.set("exp", expires);
  claims.set("nats", base::Json::object({{"type", "account"}, {"version", 2}}));
  return support::make_jwt(std::move(claims), KeyPair::named(NkeyKind::root, "op"));
}

base::WallTime unix_time(std::int64_t seconds) {
  return base::WallTime(std::chrono::seconds(seconds));
}

struct Fixture {
  std::unique_ptr<DirJwtStore> open(DirJwtStore::Settings settings) {
    settings.directory = dir / "jwt";
    auto store = DirJwtStore::open(std::move(settings), [this] { return now; });
    REQUIRE(store);
    return *std::move(store);
  }

  support::TempDir dir;
  base::WallTime now = unix_time(1000);
};

}  // namespace

TEST_SUITE("broker: JWT directory") {
  TEST_CASE_FIXTURE(Fixture, "saved JWTs survive a restart") {
    const std::string token = token_of("a", 1);
    {
      const auto store = open({});
      CHECK(*store->save(key_of("a"), token));
      CHECK_FALSE(*store->save(key_of("a"), token));  // unchanged
    }
    CHECK(*open({})->load(key_of("a")) == token);
    CHECK(*base::read_file(dir / "jwt" / (key_of("a") + ".jwt")) == token);
  }

  TEST_CASE_FIXTURE(Fixture, "a missing account is distinguished from an invalid key") {
    const auto store = open({});
    CHECK(store->load(key_of("a")).error().code == base::ErrorCode::not_found);
    CHECK(store->load("../../etc/passwd").error().what == "invalid public key");
    CHECK(store->save("x", "y").error().what == "invalid public key");
  }

  TEST_CASE_FIXTURE(Fixture, "an older JWT does not replace a newer one") {
    const auto store = open({});
    CHECK(*store->save_if_newer(key_of("a"), token_of("a", 5)));
    CHECK_FALSE(*store->save_if_newer(key_of("a"), token_of("a", 4)));
    CHECK(*store->save_if_newer(key_of("a"), token_of("a", 6)));
    CHECK(*store->load(key_of("a")) == token_of("a", 6));
    CHECK_FALSE(store->save_if_newer(key_of("a"), token_of("b", 7)));
  }

  TEST_CASE_FIXTURE(Fixture, "two directories with the same JWTs have the same digest") {
    const auto store = open({});
    const std::string empty = store->digest();
    REQUIRE(store->save(key_of("a"), token_of("a", 1)));
    const std::string one = store->digest();
    CHECK(one != empty);
    REQUIRE(store->save(key_of("b"), token_of("b", 1)));
    CHECK(store->digest() != one);
    CHECK(open({})->digest() == store->digest());
    CHECK(one.size() == 32);
  }

  TEST_CASE_FIXTURE(Fixture, "a full store rejects new JWTs, a cache evicts unused ones") {
    const auto full = open({.limit = 1});
    REQUIRE(full->save(key_of("a"), token_of("a", 1)));
    CHECK(full->save(key_of("b"), token_of("b", 1)).error().what == "jwt store is full");
    CHECK(*full->save(key_of("a"), token_of("a", 2)));
    const auto cache = open({.limit = 2, .evict = true});
    REQUIRE(cache->save(key_of("b"), token_of("b", 1)));
    REQUIRE(cache->load(key_of("a")));
    REQUIRE(cache->save(key_of("c"), token_of("c", 1)));
    CHECK(cache->load(key_of("a")));
    CHECK_FALSE(cache->load(key_of("b")));
    CHECK(cache->load(key_of("c")));
  }

  TEST_CASE_FIXTURE(Fixture, "deletion is rejected, renames or erases, as configured") {
    REQUIRE(open({})->save(key_of("a"), token_of("a", 1)));
    CHECK_FALSE(open({})->remove(key_of("a")));
    const auto renaming = open({.removal = DirJwtStore::Removal::rename});
    CHECK(*renaming->remove(key_of("a")));
    CHECK_FALSE(*renaming->remove(key_of("a")));
    CHECK_FALSE(renaming->load(key_of("a")));
    CHECK(std::filesystem::exists(dir / "jwt" / (key_of("a") + ".jwt.deleted")));
    const auto erasing = open({.removal = DirJwtStore::Removal::erase});
    REQUIRE(erasing->save(key_of("b"), token_of("b", 1)));
    CHECK(*erasing->remove(key_of("b")));
    CHECK(erasing->all().empty());
  }

  TEST_CASE_FIXTURE(Fixture, "a JWT is removed when it expires or is unused for its TTL") {
    const auto store = open({});
    REQUIRE(store->save(key_of("a"), token_of("a", 1, 1100)));
    REQUIRE(store->save(key_of("b"), token_of("b", 1)));
    now = unix_time(1200);
    CHECK(store->all().size() == 1);
    store->remove_expired();
    CHECK_FALSE(store->load(key_of("a")));
    CHECK(store->load(key_of("b")));
    const auto cache = open({.evict = true, .ttl = std::chrono::seconds(10)});
    now = unix_time(1205);
    REQUIRE(cache->load(key_of("b")));
    now = unix_time(1214);
    cache->remove_expired();
    CHECK(cache->load(key_of("b")));
    now = unix_time(1230);
    cache->remove_expired();
    CHECK_FALSE(cache->load(key_of("b")));
  }

  TEST_CASE_FIXTURE(Fixture, "a reload finds files that were changed externally") {
    const auto store = open({});
    REQUIRE(store->save(key_of("a"), token_of("a", 1)));
    CHECK(store->reload().empty());
    REQUIRE(base::write_file(dir / "jwt" / (key_of("b") + ".jwt"), token_of("b", 1)));
    CHECK(store->reload() == std::vector<std::string>{key_of("b")});
  }
}
