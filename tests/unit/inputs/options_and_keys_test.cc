// SPDX-License-Identifier: Apache-2.0

// Gives each option and its plan key the same texts, and expects the same result or the same error.
#include "base/json.h"
#include "base/text.h"
#include "cli/command.h"
#include "cli/option_values.h"
#include "plan/plan_reader.h"
#include "plan/values.h"
#include "tests/support/environment.h"
#include "tests/support/temp_dir.h"

#include <CLI/CLI.hpp>
#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

namespace fs = std::filesystem;
using Words = std::vector<std::string>;

struct Options {
  commands::PlanSource source;
  std::string deadline;
  std::uint64_t size = 0;
  std::string error;

  explicit Options(Words words) {
    CLI::App app;
    auto& command = *app.add_subcommand("upgrade");
    cli::add_plan_options(command, source);
    command.add_option("--deadline", deadline)->type_name("DURATION");
    command.add_option("--data", size)->type_name("SIZE");
    cli::add_readers_by_type(app);
    words.insert(words.begin(), "upgrade");
    words = cli::with_joined_lists(app, std::move(words));
    std::ranges::reverse(words);
    try {
      app.parse(words);
    } catch (const CLI::ParseError& wrong) {
      error = wrong.what();
    }
  }
};

std::string shown(const Words& words) {
  return base::join(words, "|");
}

std::string shown(const fs::path& path) {
  return fs::absolute(path).lexically_normal();
}

std::string shown(const std::string& text) {
  return text;
}

std::string shown(std::uint64_t number) {
  return std::to_string(number);
}

std::string shown(bool flag) {
  return flag ? "true" : "false";
}

std::string shown(base::nanoseconds duration) {
  return base::format_duration(duration);
}

template <class T>
std::string shown(const base::Result<T>& result) {
  return result ? shown(*result) : "error: " + result.error().what;
}

struct Pair {
  std::string option;
  std::string key;
  Words valid;
  Words invalid;
  std::function<std::string(const Options&)> of_option;
  std::function<std::string(const plan::PlanFile&)> of_key;
};

// `o` is the Options, `s` its search, `p` the Plan and `d` its Discovery.
#define VALUES(of_option, of_key)                         \
  [](const Options& o) {                                  \
    [[maybe_unused]] const auto& s = o.source.search;     \
    return shown(of_option);                              \
  },                                                      \
      [](const plan::PlanFile& file) {                    \
        [[maybe_unused]] const auto& p = file.plan;       \
        [[maybe_unused]] const auto& d = *file.discovery; \
        return shown(of_key);                             \
      }

std::vector<Pair> discovery_pairs() {
  const Words lists = {"a", "a,b", "a, b", " a ,, b,"};
  const Words paths = {"a", "./a/../b", "/a b", "~/a", "$HOME/a", "./~"};
  const Words bad_paths = {"~bob/a", "https://h/a"};
  const Words flags = {"true", "False", "yes", "no", "on", "OFF", "1", "0"};
  const Words names = {"a", " a "};
  return {
      {"--ssh", "discover.ssh", lists, {"a,-b"}, VALUES(s.hosts, d.hosts)},
      {"--container", "discover.containers", lists, {"a,-b"}, VALUES(s.containers, d.containers)},
      {"--ssh-config",
       "discover.ssh_config",
       paths,
       bad_paths,
       VALUES(fs::path(s.ssh_config), d.ssh_config)},
      {"--socket",
       "discover.socket",
       {"a", "/a"},
       {"~/a", "unix:///a"},
       VALUES(s.socket, d.socket)},
      {"--kubeconfig",
       "discover.kubeconfig",
       paths,
       bad_paths,
       VALUES(s.kubernetes.kubeconfig, d.kubeconfig)},
      {"--sudo", "discover.sudo", flags, {"maybe", "2"}, VALUES(s.sudo, d.sudo)},
      {"--podman", "discover.podman", flags, {"maybe"}, VALUES(s.podman, d.podman)},
      {"--compose", "discover.compose", names, {"-a"}, VALUES(s.project, d.project)},
      {"--statefulset",
       "discover.statefulset",
       names,
       {"-a"},
       VALUES(s.stateful_set, d.stateful_set)},
      {"--namespace",
       "discover.namespace",
       names,
       {"-a"},
       VALUES(s.kubernetes.name_space, d.name_space)},
      {"--kube-context",
       "discover.kube_context",
       names,
       {"-a"},
       VALUES(s.kubernetes.context, d.kube_context)},
      {"--binary",
       "release.binary",
       paths,
       bad_paths,
       VALUES(fs::path(o.source.binary), p.release.binary)}};
}

std::vector<Pair> other_pairs() {
  return {
      {"--to",
       "release.version",
       {"2.14.7", "v2.14.7", "2.10", "V2.14", "Latest", "2.15.0-RC.1"},
       {"2", "2.14.x", "newest"},
       VALUES(o.source.to, p.release.version)},
      {"--via",
       "release.via",
       {"2.12", "2.11.17, v2.12", "none"},
       {"2.12,none"},
       VALUES(plan::read_versions(o.source.via), *p.release.via)},
      {"--image",
       "release.image",
       {"nats:2.14.7"},
       {"-a"},
       VALUES(o.source.image, p.release.image)},
      {"--playbook",
       "policy.playbook",
       {"restart", "~/a", "a.yaml"},
       {"~bob/a"},
       VALUES(plan::resolve_playbook(o.source.playbook, fs::current_path()), p.policy.playbook)},
      {"--keep-online",
       "policy.jetstream.keep_online",
       {"all", "none", "A", "A, APP/*"},
       {},
       VALUES(plan::read_streams(base::join(o.source.keep_online, ",")),
              *p.policy.jetstream.keep_online)},
      // These have no key, but share their kind of value with one.
      {"--deadline",
       "policy.gates.timeout",
       {"90s", "1m 30s", "1.5h", "30 s"},
       {"30", "-5s", "soon"},
       VALUES(base::parse_duration(o.deadline), p.policy.gates.timeout)},
      {"--data",
       "policy.jetstream.verify_rate",
       {"512", "1k", "200MB", "1.5 GiB"},
       {"1.5", "-1", "1,5G", "1X", "99999999E"},
       VALUES(o.size, p.policy.jetstream.verify_rate)}};
}

std::string result_of_option(const Pair& pair, const std::string& text) {
  const Options options({pair.option + "=" + text});
  if (options.error.empty()) return pair.of_option(options);
  return "error: " + options.error.substr(pair.option.size() + 2);
}

std::string result_of_key(const Pair& pair, const std::string& text) {
  const auto names = base::split(pair.key, '.');
  base::Json value = text;
  for (auto name = names.rbegin(); name != names.rend(); ++name)
    value = base::Json::object({{*name, value}});
  auto discovery = names.front() == "discover" ? value["discover"] : base::Json::object();
  if (discovery.find("statefulset") == nullptr) discovery.set("statefulset", "nats");
  value.set("discover", discovery);
  value.set("apiVersion", "natsctl/v1");
  value.set("kind", "ClusterPlan");
  REQUIRE(base::write_file("plan.yaml", value.dump()));

  base::Problems problems;
  const auto file = plan::read_plan_file("plan.yaml", plan::NamedFiles::unchecked, problems);
  return file ? pair.of_key(*file) : "error: " + problems.front().what.substr(pair.key.size() + 2);
}

// Options start at the working directory, and keys at the plan's.
struct InPlanDirectory {
  support::TempDir dir;
  fs::path before = fs::current_path();
  support::ScopedVariable home{"HOME", "/home/ann"};

  InPlanDirectory() { fs::current_path(dir.path()); }

  ~InPlanDirectory() {
    std::error_code ignored;
    fs::current_path(before, ignored);
  }
};

void compare(const Pair& pair, const std::string& text, bool is_valid) {
  CAPTURE(pair.key);
  CAPTURE(text);
  const auto expected = result_of_option(pair, text);
  CHECK_MESSAGE(expected.starts_with("error: ") != is_valid, expected);
  CHECK(result_of_key(pair, text) == expected);
  const support::ScopedVariable variable("VALUE", text);
  CHECK(result_of_key(pair, "${VALUE}") == expected);
}

}  // namespace

TEST_SUITE("inputs: options and keys") {
  TEST_CASE_FIXTURE(InPlanDirectory, "an option, its key and a variable in that key agree") {
    for (const auto& pairs : {discovery_pairs(), other_pairs()}) {
      for (const auto& pair : pairs) {
        for (const auto& text : pair.valid)
          compare(pair, text, true);
        for (const auto& text : pair.invalid)
          compare(pair, text, false);
      }
    }
  }

  TEST_CASE("every option that selects a cluster or a release is compared") {
    CLI::App app;
    commands::PlanSource source;
    cli::add_plan_options(app, source);
    Words compared = {"--help", "CLUSTER"};
    for (const auto& pairs : {discovery_pairs(), other_pairs()}) {
      for (const auto& pair : pairs)
        compared.push_back(pair.option);
    }
    for (const auto* option : app.get_options())
      CHECK_MESSAGE(std::ranges::count(compared, option->get_name()) == 1, option->get_name());
  }

  TEST_CASE_FIXTURE(InPlanDirectory, "a list that the shell has split is one list") {
    for (const auto& words : std::vector<Words>{{"--ssh", "h1,", "h2"},
                                                {"--ssh=h1,", "h2"},
                                                {"--ssh", "h1", ",", "h2"},
                                                {"--ssh", "h1", "--ssh", "h2"}}) {
      const Options options(words);
      CHECK(options.source.search.hosts == Words{"h1", "h2"});
      CHECK(options.source.locations.empty());
    }
    for (const auto& cluster : {dir.file("plan.yaml", "").string(), std::string("nats://h1")})
      CHECK(Options({"--keep-online", "A,", cluster}).source.locations == Words{cluster});
    CHECK(Options({"--ssh", ","}).error == "--ssh: the list is empty");
  }

  TEST_CASE_FIXTURE(InPlanDirectory, "the plan may be standard input, or in the home directory") {
    CHECK(Options({"-"}).source.is_pipe());
    CHECK(Options({"~/plan.yaml"}).source.locations == Words{"/home/ann/plan.yaml"});
  }

  TEST_CASE("the scheme of a URL may have any case, and a URL has no credentials") {
    CHECK(shown(plan::read_server_url(" NATS://H1:4222")) == "nats://H1:4222");
    CHECK(shown(plan::read_mirror_url("HTTPS://h1/A")) == "https://h1/A");
    for (const auto* url : {"nats://ann:s3cret@h1", "s3cret@h1", "ftp://h1/s3cret"}) {
      for (const auto& error :
           {shown(plan::read_server_url(url)), shown(plan::read_mirror_url(url))}) {
        CHECK(error.starts_with("error: "));
        CHECK(!error.contains("s3cret"));
      }
    }
  }
}
