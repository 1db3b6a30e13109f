// SPDX-License-Identifier: Apache-2.0
#include "commands/kubeconfig_copy.h"

#include "base/environment.h"
#include "base/files.h"
#include "base/text.h"
#include "tests/support/environment.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

namespace {

constexpr const char* kPinnedContext = R"({"current-context": "staging",
  "contexts": [{"name": "staging", "context": {"cluster": "one", "namespace": "shop"}}],
  "clusters": [{"name": "one", "cluster": {"server": "https://staging"}}]})";

// The operator has since selected prod, and redefined staging.
constexpr const char* kChangedKubeconfig = R"({"current-context": "prod",
  "contexts": [{"name": "staging", "context": {"cluster": "one", "namespace": "other"}},
               {"name": "prod", "context": {"cluster": "two"}}],
  "clusters": [{"name": "one", "cluster": {"server": "https://prod"}},
               {"name": "two", "cluster": {"certificate-authority": "ca.pem"}}],
  "users": [{"name": "ann", "user": {"token": "first", "client-key": "/keys/ann"}},
            {"name": "local", "user": {"exec": {"command": "./login"}}},
            {"name": "cloud", "user": {"exec": {"command": "aws"}}}]})";

// The files are JSON already, so this kubectl only prints its last argument.
struct Kubeconfigs {
  Kubeconfigs() {
    REQUIRE(base::write_file(dir / "kubectl",
                             "#!/bin/sh\nfor file; do :; done; cat \"$file\"\n",
                             base::FileMode::executable));
    dir.file("kube/own", kChangedKubeconfig);
  }

  void pin(const std::string& files) {
    copy.emplace(files, dir.path(), *base::Json::parse(kPinnedContext));
  }

  std::string variable() {
    const auto value = copy->update();
    REQUIRE_MESSAGE(value, value.error().what);
    return *value;
  }

  static base::Json read(const std::string& file) {
    const auto json = base::Json::parse(base::read_or_empty(file));
    REQUIRE(json);
    return *json;
  }

  support::TempDir dir;
  support::ScopedVariable path{"PATH",
                               dir.path().string() + ":" + base::environment_variable("PATH")};
  support::ScopedVariable runtime{"XDG_RUNTIME_DIR", dir.path()};
  std::optional<commands::KubeconfigCopy> copy;
};

}  // namespace

TEST_SUITE("commands: the kubeconfig of the operator's commands") {
  TEST_CASE_FIXTURE(Kubeconfigs, "one file stays one file, with the run's context and all others") {
    pin("kube/own");
    const auto config = read(variable());
    CHECK(config["current-context"].text() == "staging");
    const auto& contexts = config["contexts"].items();
    REQUIRE(contexts.size() == 2);
    CHECK(contexts[0]["context"]["namespace"].text() == "shop");
    CHECK(contexts[1]["name"].text() == "prod");
    CHECK(!config.dump().contains("https://prod"));
    CHECK(base::read_or_empty(dir / "kube/own") == kChangedKubeconfig);
  }

  TEST_CASE_FIXTURE(Kubeconfigs, "the paths in a copy lead to the same files") {
    pin("kube/own");
    const auto config = read(variable());
    CHECK(config["clusters"].items().at(1)["cluster"]["certificate-authority"].text() ==
          (dir / "kube/ca.pem").string());
    const auto& users = config["users"].items();
    CHECK(users.at(0)["user"]["client-key"].text() == "/keys/ann");
    CHECK(users.at(1)["user"]["exec"]["command"].text() == (dir / "kube/./login").string());
    CHECK(users.at(2)["user"]["exec"]["command"].text() == "aws");
  }

  TEST_CASE_FIXTURE(Kubeconfigs, "a list keeps its entries, and the first file has the context") {
    pin(":missing:kube/own");
    const auto files = base::split(variable(), ':');
    REQUIRE(files.size() == 3);
    CHECK(files[0].empty());
    CHECK(read(files[1])["current-context"].text() == "staging");
    CHECK(read(files[2])["users"].items().size() == 3);
  }

  TEST_CASE_FIXTURE(Kubeconfigs, "a login reaches later commands, whichever file it writes") {
    pin("kube/own");
    dir.file(variable(), base::replace_all(base::read_or_empty(variable()), "first", "second"));
    CHECK(base::read_or_empty(variable()).contains("second"));
    dir.file("kube/own", base::replace_all(kChangedKubeconfig, "first", "third"));
    CHECK(base::read_or_empty(variable()).contains("third"));
  }

  TEST_CASE_FIXTURE(Kubeconfigs, "a copy is private, and exists only while it may be needed") {
    pin("kube/own");
    CHECK(!base::fs::exists(dir / "natsctl"));
    CHECK(base::fs::status(variable()).permissions() ==
          (base::fs::perms::owner_read | base::fs::perms::owner_write));
    base::fs::remove_all(dir / "natsctl");  // as at a logout
    CHECK(read(variable())["current-context"].text() == "staging");
    copy.reset();
    CHECK(base::fs::is_empty(dir / "natsctl"));
  }

  TEST_CASE_FIXTURE(Kubeconfigs, "a damaged file is an error that does not quote it") {
    dir.file("kube/own", "token: [sesame");
    pin("kube/own");
    const auto value = copy->update();
    CHECK((!value && !value.error().what.contains("sesame")));
  }
}
