// SPDX-License-Identifier: Apache-2.0
#include "platform/store_identity.h"

#include "tests/support/temp_dir.h"

#include <algorithm>

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <unistd.h>

namespace {

bool have_common_identity(const platform::Identities& some, const platform::Identities& others) {
  return std::ranges::find_first_of(some, others) != some.end();
}

platform::Identities identify_local_store(const platform::Store& store) {
  const auto result = base::run_command(platform::store_identity_command(::getpid(), store));
  REQUIRE(result);
  return platform::read_store_identities(result->output);
}

platform::Identities identify_pod_store(const std::string& volume,
                                        const std::string& mount = "",
                                        const std::string& node = "worker-1") {
  const auto pod = base::Json::parse(fmt::format(
      R"({{"spec": {{"nodeName": "{}", "volumes": [{{"name": "js", {}}}]}}}})", node, volume));
  const auto container = base::Json::parse(
      fmt::format(R"({{"volumeMounts": [{{"name": "js", "mountPath": "/data"{}}}]}})", mount));
  return platform::identify_in_pod(*pod, *container, "/data/jetstream");
}

}  // namespace

TEST_SUITE("store identity") {
  TEST_CASE("a directory is recognized through a symlink, also before it exists") {
    const support::TempDir dir;
    std::filesystem::create_directories(dir / "one store");
    std::filesystem::create_directories(dir / "other");
    std::filesystem::create_directory_symlink(dir / "one store", dir / "link");
    const auto one = identify_local_store({dir / "one store"});
    CHECK(have_common_identity(one, identify_local_store({dir / "link"})));
    CHECK(have_common_identity(one, identify_local_store({dir / "link", false})));
    CHECK_FALSE(have_common_identity(one, identify_local_store({dir / "other"})));

    const auto future = identify_local_store({dir / "one store/a/jetstream", false});
    CHECK(have_common_identity(future, identify_local_store({dir / "link/a/jetstream", false})));
    CHECK_FALSE(
        have_common_identity(future, identify_local_store({dir / "link/b/jetstream", false})));
    CHECK(identify_local_store({dir / "missing"}).empty());
  }

  TEST_CASE("containers share a store only with the same engine, volume and directory") {
    const auto mounts = *base::Json::parse(R"([
        {"Type": "volume", "Source": "/volumes/js", "Destination": "/data"},
        {"Type": "bind", "Source": "/volumes/js/a", "Destination": "/store"},
        {"Type": "volume", "Source": "/volumes/own", "Destination": "/data/own"}])");
    const auto identify = [&](const char* directory, const char* engine = "h1") {
      return platform::identify_in_container(mounts, engine, directory);
    };
    CHECK(have_common_identity(identify("/data/a/jetstream"), identify("/store/jetstream")));
    CHECK_FALSE(have_common_identity(identify("/data/a"), identify("/data/b")));
    CHECK_FALSE(have_common_identity(identify("/data/a"), identify("/data/a", "h2")));
    CHECK(identify("/data/own/jetstream").at(0).ends_with("/volumes/own/jetstream/"));
    CHECK(identify("/database").empty());
  }

  TEST_CASE("Pods share a store through a claim, an NFS export, or a directory of one node") {
    const std::string claim = R"("persistentVolumeClaim": {"claimName": "js"})";
    const std::string nfs = R"("nfs": {"server": "files", "path": "/js"})";
    const std::string host = R"("hostPath": {"path": "/js"})";
    for (const auto& volume : {claim, nfs, host}) {
      const auto store = identify_pod_store(volume);
      CHECK(have_common_identity(store, identify_pod_store(volume)));
      CHECK(have_common_identity(store, identify_pod_store(volume, "", "worker-2")) ==
            (volume != host));
      CHECK_FALSE(have_common_identity(store, identify_pod_store(volume, R"(, "subPath": "a")")));
      CHECK(identify_pod_store(volume, R"x(, "subPathExpr": "$(POD_NAME)")x").empty());
    }
    CHECK_FALSE(have_common_identity(
        identify_pod_store(claim),
        identify_pod_store(R"("persistentVolumeClaim": {"claimName": "js-nats-1"})")));
    CHECK(identify_pod_store(R"("emptyDir": {})").empty());
  }
}
