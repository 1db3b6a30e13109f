// SPDX-License-Identifier: Apache-2.0
#include "nats/nkey.h"

#include "base/base64.h"

#include <doctest/doctest.h>

// Seeds and keys as the nkeys library of NATS pairs them.
TEST_SUITE("nats: nkey") {
  TEST_CASE("a post-quantum seed is recognized, and refused with a remedy") {
    const auto seed = "SUPQ2" + std::string(56, 'A');
    REQUIRE(nats::seed_in("-----BEGIN USER NKEY SEED-----\n" + seed + "\n"));
    const auto key = nats::public_nkey(seed);
    REQUIRE_FALSE(key);
    CHECK(key.error().what.contains("ML-DSA"));
    CHECK(key.error().what.contains("Ed25519"));
  }

  TEST_CASE("a seed has one public key, of the seed's kind") {
    CHECK(*nats::public_nkey("SUAAAAICAMCAKBQHBAEQUCYMBUHA6EARCIJRIFIWC4MBSGQ3DQOR4H776Y") ==
          "UAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3RLKK");
    CHECK(*nats::public_nkey("SAAACAIBAEAQCAIBAEAQCAIBAEAQCAIBAEAQCAIBAEAQCAIBAEAQCAKM5I") ==
          "ACFIRY65OQE7DFP5KLNS2PF2LVZMUZYJX4OZIEQ36N2IQANUB5XVYYOU");
  }

  TEST_CASE("an invalid seed is rejected and never shown") {
    for (const std::string wrong : {"",
                                    "SUAAA",
                                    "UAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3RLKK",
                                    "SUAAAAICAMCAKBQHBAEQUCYMBUHA6EARCIJRIFIWC4MBSGQ3DQOR4H776A",
                                    "SUAAAAICAMCAKBQHBAEQUCYMBUHA6EARCIJRIFIWC4MBSGQ3DQOR4H776!"}) {
      CAPTURE(wrong);
      const auto key = nats::public_nkey(wrong);
      REQUIRE_FALSE(key);
      CHECK((wrong.empty() || key.error().what.find(wrong) == std::string::npos));
    }
  }

  TEST_CASE("a seed is found alone in a file and between the dashes of a credentials file") {
    const std::string seed = "SUAAAAICAMCAKBQHBAEQUCYMBUHA6EARCIJRIFIWC4MBSGQ3DQOR4H776Y";
    CHECK(*nats::seed_in(seed + "\n") == seed);
    CHECK(*nats::seed_in("-----BEGIN USER NKEY SEED-----\n" + seed +
                         "\n------END USER NKEY SEED------\n") == seed);
    CHECK_FALSE(nats::seed_in("a password\n"));
  }

  TEST_CASE("a user's public key has the right kind, length and checksum") {
    const auto is_user = [](const std::string& text) {
      return nats::is_nkey(text, nats::NkeyKind::user);
    };
    CHECK(is_user("UAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3RLKK"));
    CHECK_FALSE(is_user("UAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3RLKA"));
    CHECK_FALSE(is_user("UAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3RLK"));
    CHECK_FALSE(is_user("SUAAAAICAMCAKBQHBAEQUCYMBUHA6EARCIJRIFIWC4MBSGQ3DQOR4H776Y"));
    CHECK_FALSE(is_user(""));
    CHECK_FALSE(is_user("ACFIRY65OQE7DFP5KLNS2PF2LVZMUZYJX4OZIEQ36N2IQANUB5XVYYOU"));
    CHECK(nats::is_nkey("ACFIRY65OQE7DFP5KLNS2PF2LVZMUZYJX4OZIEQ36N2IQANUB5XVYYOU",
                        nats::NkeyKind::account));
  }

  TEST_CASE("a signature made with a seed is verified by its public key") {
    constexpr const char* kSeed = "SUAAAAICAMCAKBQHBAEQUCYMBUHA6EARCIJRIFIWC4MBSGQ3DQOR4H776Y";
    const auto signature = nats::nkey_sign(kSeed, "nonce");
    REQUIRE(signature);
    CHECK(signature->size() == 64);
    const auto key = nats::public_nkey(kSeed);
    REQUIRE(key);
    CHECK(nats::nkey_verifies(*key, "nonce", base::to_base64url(*signature)));
    CHECK_FALSE(nats::nkey_verifies(*key, "other", base::to_base64url(*signature)));
    CHECK_FALSE(nats::nkey_sign(*key, "nonce"));
  }

  TEST_CASE("the first letter of an encoded key shows its kind") {
    const std::string bytes(32, '\7');
    for (const auto& [kind, letter] : {std::pair{nats::NkeyKind::server, 'N'},
                                       std::pair{nats::NkeyKind::root, 'O'},
                                       std::pair{nats::NkeyKind::account, 'A'},
                                       std::pair{nats::NkeyKind::user, 'U'}}) {
      const auto text = nats::nkey_text(kind, bytes);
      CHECK(text.size() == 56);
      CHECK(text[0] == letter);
      CHECK(nats::is_nkey(text, kind));
    }
  }

  // Signed with OpenSSL by the seed above.
  TEST_CASE("a signature by another key is rejected") {
    const std::string key = "UAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3RLKK";
    const std::string nonce = "EIw2qTyijJ9g6BU";
    const std::string good =
        "fs2ItV3olteheDe9l0IJ3aJSDkLAAauycj7TwzTUilllUZqcmEW6VsoDzQoZF2gZl7EtqnnY9D0iwhwOpmulCQ";
    CHECK(nats::nkey_verifies(key, nonce, good));
    CHECK(nats::nkey_verifies(key,
                              nonce,
                              "fs2ItV3olteheDe9l0IJ3aJSDkLAAauycj7TwzTUilllUZqcmEW6VsoDzQoZF2gZ"
                              "l7EtqnnY9D0iwhwOpmulCQ=="));
    CHECK_FALSE(nats::nkey_verifies(key, "EIw2qTyijJ9g6BV", good));
    CHECK_FALSE(nats::nkey_verifies(key, nonce, "AAAA"));
    CHECK_FALSE(nats::nkey_verifies(key, nonce, ""));
    CHECK_FALSE(nats::nkey_verifies("", nonce, good));
  }

  TEST_CASE("a new key has its kind, matches its seed and is unique") {
    for (const auto kind : {nats::NkeyKind::server, nats::NkeyKind::curve}) {
      const nats::NkeyPair pair = nats::make_nkey(kind);
      CHECK(nats::is_nkey(pair.public_key, kind));
      CHECK(*nats::public_nkey(pair.seed) == pair.public_key);
      CHECK(nats::make_nkey(kind).public_key != pair.public_key);
    }
  }

  TEST_CASE("a sealed message opens only for its recipient and only unmodified") {
    const auto ann = nats::make_nkey(nats::NkeyKind::curve);
    const auto bob = nats::make_nkey(nats::NkeyKind::curve);
    const auto eve = nats::make_nkey(nats::NkeyKind::curve);
    const auto sealed = nats::nkey_seal(ann.seed, bob.public_key, "hello");
    REQUIRE(sealed);
    CHECK(sealed->starts_with("xkv1"));
    CHECK(*nats::nkey_open(bob.seed, ann.public_key, *sealed) == "hello");
    CHECK_FALSE(nats::nkey_open(eve.seed, ann.public_key, *sealed));
    CHECK_FALSE(nats::nkey_open(bob.seed, eve.public_key, *sealed));
    CHECK_FALSE(nats::nkey_open(bob.seed, ann.public_key, sealed->substr(0, 40)));
    CHECK_FALSE(nats::nkey_open(bob.seed, ann.public_key, ""));
    CHECK_FALSE(nats::nkey_seal(ann.seed, "no key", "hello"));
  }
}
