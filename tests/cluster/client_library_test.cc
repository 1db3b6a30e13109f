// SPDX-License-Identifier: Apache-2.0
#include "cluster/client_library.h"

#include <doctest/doctest.h>

namespace {

nats::ConnInfo client(const std::string& lang, const std::string& version) {
  nats::ConnInfo info;
  info.lang = lang;
  info.version = version;
  return info;
}

}  // namespace

TEST_SUITE("cluster: client libraries") {
  TEST_CASE("a client library supports lame duck notifications from a minimum version") {
    using cluster::LameDuckSupport;
    CHECK(cluster::lame_duck_support("go", "1.31.0") == LameDuckSupport::supported);
    CHECK(cluster::lame_duck_support("go", "1.10.0") == LameDuckSupport::unsupported);
    CHECK(cluster::lame_duck_support("C", "3.4.1") == LameDuckSupport::supported);
    CHECK(cluster::lame_duck_support("python3", "2.9.0") == LameDuckSupport::unsupported);
    CHECK(cluster::lame_duck_support("python3", "2.15.0") == LameDuckSupport::supported);
    CHECK(cluster::lame_duck_support("ruby", "2.4.0") == LameDuckSupport::unsupported);
    CHECK(cluster::lame_duck_support("haskell", "1.0.0") == LameDuckSupport::unknown);
    CHECK(cluster::lame_duck_support("go", "") == LameDuckSupport::unknown);
  }

  TEST_CASE("clients are counted by library and version, the most used first") {
    const auto libraries = cluster::count_libraries(
        {client("ruby", "2.4.0"), client("go", "1.31.0"), client("go", "1.31.0")});
    REQUIRE(libraries.size() == 2);
    CHECK(libraries[0].clients == 2);
    CHECK(libraries[0].name() == "go 1.31.0");
  }

  TEST_CASE("natsctl's handover connections are not counted as client libraries") {
    auto own = client("C", "3.4.1");
    own.name = "natsctl system";
    CHECK(cluster::count_libraries({own}).empty());
    CHECK(cluster::is_natsctl_client(own));
    own.name = "natsctl probe, plain";  // behaves like an ordinary client
    CHECK_FALSE(cluster::is_handover_client(own));
    CHECK(cluster::is_natsctl_client(own));
    own.name = "natsctl sub";  // started by a user
    CHECK_FALSE(cluster::is_natsctl_client(own));
  }
}
