// SPDX-License-Identifier: Apache-2.0
#include "commands/stored_target.h"

#include "base/files.h"
#include "commands/run_variables.h"
#include "tests/project_paths.h"
#include "tests/support/environment.h"
#include "tests/support/temp_dir.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace {

bool stores_value(const std::string& name, const std::string& value) {
  const support::ScopedVariable variable(name, value);
  commands::StoredTarget target;
  commands::capture_selectors(target);
  return target.variables.contains(name) && target.variables.at(name) == value;
}

struct TargetFile {
  base::Result<std::optional<commands::StoredTarget>> read(const std::string& text) const {
    dir.file("runs/1/target.json", text);
    return commands::read_target(run::RunStore(dir.path()), "1");
  }

  support::TempDir dir;
};

}  // namespace

TEST_SUITE("commands: the stored target") {
  TEST_CASE("an address is stored only if no part of it can be a token") {
    for (const auto* address : {"consul:8500",
                                "https://consul.example.org:8501/",
                                "nats://[::1]:4222, tls://n2:4222",
                                "unix:///run/user/1000/docker.sock",
                                "ssh://ann@h1:22/run/podman/podman.sock",
                                ""})
      CHECK_MESSAGE(stores_value("CONSUL_HTTP_ADDR", address), address);
    for (const auto* address : {"https://consul:8501?token=s",
                                "consul:8500/?token=s",
                                "https://consul/#s",
                                "https://proxy/s/consul",
                                "https://consul;token=s",
                                "nats://n1,nats://s@n2",
                                "nats://ann:s,s@n1",
                                "ssh://ann:s@h1",
                                "unix:///run/consul.sock?token=s"})
      CHECK_MESSAGE(!stores_value("CONSUL_HTTP_ADDR", address), address);
  }

  TEST_CASE("a name or a path is stored, unless it is a URL") {
    CHECK(stores_value("HELM_KUBECONTEXT", "admin@prod"));
    CHECK(stores_value("KUBECONFIG", "/home/ann@corp/prod.yaml"));
    CHECK(!stores_value("ANSIBLE_INVENTORY", "https://cmdb/hosts?token=s"));
  }

  TEST_CASE_FIXTURE(TargetFile, "a target reads back as it was written") {
    const commands::StoredTarget target{.directory = "/srv/ops",
                                        .variables = {{"AWS_PROFILE", "staging"}},
                                        .writers = {{{"/srv/ops", {"group 100", "user 1001"}}}}};
    const auto found = read(to_json(target).dump());
    CHECK((found && *found == target));
  }

  TEST_CASE_FIXTURE(TargetFile, "a target that sets any other variable is refused") {
    CHECK(!read(R"({"format": 2, "variables": {"PATH": "/tmp"}})"));
    CHECK(!read(R"({"format": 1, "contexts": {"variables": {"LD_PRELOAD": "/tmp/a.so"}}})"));
  }

  TEST_CASE_FIXTURE(TargetFile, "format 1 opens, and its token becomes a fingerprint") {
    const auto found = read(base::read_or_empty(
        support::in_project("tests/unit/formats/released/5b76a173/target.json")));
    REQUIRE((found && *found));
    const auto& target = **found;
    CHECK(target.places.contains("n1"));
    CHECK(target.variables.at("AWS_PROFILE") == "staging");
    CHECK(!target.writers);
    CHECK(!to_json(target).dump().contains("sesame"));

    const auto is_changed = [&] {
      return std::ranges::contains(
          commands::check_fingerprints(target), "CONSUL_HTTP_ADDR", &findings::Finding::subject);
    };
    CHECK(is_changed());
    const support::ScopedVariable same("CONSUL_HTTP_ADDR", "http://127.0.0.1:1/?token=sesame");
    CHECK(!is_changed());
  }
}
