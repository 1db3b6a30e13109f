// SPDX-License-Identifier: Apache-2.0
#include "platform/server_binary.h"

#include "net/transport.h"
#include "platform/host/host_response.h"
#include "platform/host/script_call.h"
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"

#include <algorithm>

#include <doctest/doctest.h>

TEST_SUITE("platform: server binaries") {
  TEST_CASE("a server is recognized under any file name, and no other program is") {
    const support::TempDir dir;
    auto release = support::Release::real("2.10");
    std::filesystem::copy_file(release.binary, dir / "gnatsd");
    release.binary = dir / "gnatsd";
    CHECK(platform::is_local_server_binary(release.binary));
    CHECK_FALSE(platform::is_local_server_binary("/bin/sh"));
    CHECK_FALSE(
        platform::is_local_server_binary(dir.file("help", "\nUsage: nats-server [options]\n")));

    const support::ServerProcess server({.release = release});
    auto tested = release;
    tested.binary = dir / "natsctl-target";
    std::filesystem::copy_file(release.binary, tested.binary);
    const support::ServerProcess test_server({.release = tested});
    const auto response = platform::run_host_script(*net::local_transport(), {}, {"servers"});
    REQUIRE_MESSAGE(response, (response ? "" : response.error().what));
    const auto found = platform::read_servers(*response);
    CHECK(std::ranges::contains(found, release.binary, &platform::DiscoveredProcess::binary));
    CHECK_FALSE(std::ranges::contains(found, tested.binary, &platform::DiscoveredProcess::binary));
  }
}
