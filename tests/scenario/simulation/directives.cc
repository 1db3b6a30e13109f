// SPDX-License-Identifier: Apache-2.0
#include "base/digest.h"
#include "base/files.h"
#include "base/text.h"
#include "tests/scenario/simulation/scenario.h"
#include "tests/support/findings.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace simulation {

namespace {

using Words = std::vector<std::string>;

Words tail(const Words& words, std::ptrdiff_t from) {
  return {words.begin() + from, words.end()};
}

fs::path binary_of(const std::string& version) {
  return fs::absolute("bin") / version / "nats-server";
}

void publish_release(const std::string& version, const std::string& defect) {
  for (const std::string cpu : {"amd64", "arm64"}) {
    const auto name = fmt::format("nats-server-v{}-linux-{}", version, cpu);
    Binary{version, defect}.write(fmt::format("mirror/v{}/{}/nats-server", version, name));
    const auto script = fmt::format(
        "cd mirror/v{0} && tar --mtime @0 -czf {1}.tar.gz {1} && sha256sum *.tar.gz >SHA256SUMS",
        version,
        name);
    REQUIRE(std::system(script.c_str()) == 0);  // base::run_command() is simulated
  }
}

// Leaves only the first line, with a later format number and a matching hash.
void change_format(const fs::path& journal) {
  auto line = base::split(base::read_or_empty(journal), '\n').front();
  line = base::replace_all(line.substr(0, line.rfind(",\"hash\"")), "\"format\":", "\"format\":9");
  const auto hash = base::sha256(line + "}").substr(0, 16);
  REQUIRE(base::write_file(journal, line + ",\"hash\":\"" + hash + "\"}\n"));
}

std::string config_of(const Words& names, std::size_t index, const Words& options) {
  Words routes;
  for (std::size_t i = 0; i < names.size(); ++i)
    routes.push_back(fmt::format("\"nats://127.0.0.1:{}\"", 6222 + i));
  return fmt::format(
      "server_name: {}\nlisten: 127.0.0.1:{}\n{}"
      "cluster {{ name: demo, listen: 127.0.0.1:{}, routes: [{}]{} }}\n{}include common.conf\n",
      names[index],
      4222 + index,
      std::ranges::contains(options, "unmonitored")
          ? ""
          : fmt::format("http: 127.0.0.1:{}\n", 8222 + index),
      6222 + index,
      base::join(routes, ", "),
      std::ranges::contains(options, "no-advertise") ? ", no_advertise: true" : "",
      std::ranges::contains(options, "jetstream")
          ? "jetstream { store_dir: /var/lib/nats/" + names[index] + " }\n"
          : "");
}

}  // namespace

std::string option(const Words& words, const std::string& key, const std::string& otherwise) {
  for (const auto& word : words) {
    if (word.starts_with(key + "=")) return word.substr(key.size() + 1);
  }
  return otherwise;
}

void Scenario::create_cluster(const Words& words) {
  const auto names = base::split(words.at(1), ',');
  const bool has_jetstream = std::ranges::contains(words, "jetstream");
  const Binary from{option(words, "from", "2.14.4")};
  const Binary to{option(words, "to", "2.14.5"), option(words, "defect")};
  first_version_ = from.version;
  from.write(binary_of(from.version));
  to.write(binary_of(to.version));
  auto plan = fmt::format(
      "apiVersion: natsctl/v1\nkind: ClusterPlan\ncluster: demo\n"
      "release: {{ version: {0}, binary: bin/{0}/nats-server }}\n"
      "temp_node: {{ use: {1}, name: T, client: 127.0.0.1:4444, route: 127.0.0.1:6444, executor: "
      "{{ dir: hosts/T }} }}\n"
      "policy: {{ gates: {{ stable_for: {2}, timeout: {3} }} }}\nnodes:\n",
      to.version,
      option(words, "temp", "auto"),
      option(words, "stable", "500ms"),
      option(words, "timeout", "10s"));

  for (std::size_t i = 0; i < names.size(); ++i) {
    world().write_file(names[i] + "/common.conf", base::read_or_empty("common.conf"));
    world().write_file(names[i] + "/nats.conf", config_of(names, i, words));
    plan += fmt::format(
        "  - {{ name: {0}, config: {0}/nats.conf, client: 127.0.0.1:{1}, route: 127.0.0.1:{2}, "
        "{3}executor: {{ dir: hosts/{0} }} }}\n",
        names[i],
        4222 + i,
        6222 + i,
        std::ranges::contains(words, "unmonitored")
            ? ""
            : fmt::format("monitor: 127.0.0.1:{}, ", 8222 + i));
  }
  if (std::ranges::contains(words, "defaults"))
    plan = base::replace_all(plan, "gates: { stable_for: 500ms, timeout: 10s }", "");
  world().write_file("plan.yaml", plan);
  world().clock.wait(1min, {});
  if (has_jetstream) world().jetstream.peers = names;
  for (const auto& name : names) {
    auto& host = world().hosts[name] = {.name = name,
                                        .config = fs::absolute(name + "/nats.conf"),
                                        .next_binary = binary_of(from.version)};
    REQUIRE(world().start(host));
    host.starts.clear();
  }
  world().clock.wait(9min, {});
  world().election_time = *base::parse_duration(option(words, "election", "0s"));
  world().unlisted_consumers = std::stoul(option(words, "groups", "0"));
  for (auto& [name, host] : world().hosts)  // as measured in cluster/io/take_sample.cc
    host.jsz_time = 35us * world().unlisted_consumers;
}

bool Scenario::change_file(const Words& words) {
  if (words.at(1).starts_with("*/")) {
    for (const auto& [name, host] : world().hosts) {
      auto line = words;
      line[1].replace(0, 1, name);
      if (!host.is_temporary) change_file(line);
    }
  } else if (words[0] == "write") {
    world().write_file(words.at(1), words.at(2) + "\n");
  } else if (words[0] == "append") {
    world().write_file(words.at(1), base::read_or_empty(words[1]) + words.at(2) + "\n");
  } else if (words[0] == "edit") {
    const auto text = base::read_or_empty(words.at(1));
    CHECK(text.find(words.at(2)) != std::string::npos);
    world().write_file(words[1], base::replace_all(text, words[2], words.at(3)));
  } else if (words[0] == "policy") {
    change_file({"edit", "plan.yaml", "policy: {", "policy: { " + words.at(1) + ","});
  } else if (words[0] == "remove") {
    CHECK(fs::remove_all(words.at(1)) > 0);
  } else if (words[0] == "release") {
    publish_release(words[1], option(words, "defect"));
    variables_.emplace_back("NATSCTL_RELEASE_MIRROR", "https://mirror.example");
  } else if (words[0] == "binary") {
    Binary{words.at(2), option(words, "defect")}.write(words[1]);
  } else {
    return false;
  }
  return true;
}

void Scenario::affect_server(Host& host, const Words& words) {
  const auto& event = words.at(1);
  if (event == "crashes") {
    world().crash(host);
  } else if (event == "panics") {
    world().crash(host);
    host.exits.back() = {host.exits.back().process, "exit code 2", "panic: index out of range"};
  } else if (event == "is-supervised") {
    host.is_supervised = true;
  } else if (event == "crash-loops") {
    host.is_supervised = true;
    host.time_to_crash = *base::parse_duration(words.at(2));
    host.crashing_version =
        option(words, "version", host.server ? host.server->binary.version : "");
    if (host.server && host.server->binary.version == host.crashing_version) world().crash(host);
  } else if (event == "cannot-start") {
    host.unstartable_version = words.at(2);
  } else if (event == "is-isolated") {
    host.is_isolated = host.has_crashed = true;
    host.down_since = world().clock.now();
    world().elect_leaders();
  } else if (event == "loses-route") {
    host.cut_off_from = words.at(2);
  } else if (event == "forgets-route") {
    world().closed_routes.insert(std::minmax(host.name, words.at(2)));
  } else if (event == "disables-jetstream") {
    if (host.server) host.server->has_disabled_jetstream = true;
    host.down_since = world().clock.now();
    world().elect_leaders();
  } else if (event == "restarts") {
    world().stop_by_hand(host);
    if (!host.server) CHECK(world().start(host));
  } else if (event == "crashes-on-reload") {
    host.crashes_on_reload = true;
  } else if (event == "enters-lame-duck-mode") {
    host.exits.push_back({host.server->process.id, {}});
    world().signal(host, platform::Signal::lame_duck);
  } else if (event == "stalls") {
    host.stalled_until = world().clock.now() + *base::parse_duration(words.at(2));
  } else if (event == "is-slow") {
    host.delay = *base::parse_duration(words.at(2));
  } else if (event == "recovers-store-in") {
    host.recovery_time = *base::parse_duration(words.at(2));
  } else if (event == "catches-up-in") {
    host.catch_up_time = *base::parse_duration(words.at(2));
  } else if (event == "answers-jsz-in") {
    host.jsz_time = *base::parse_duration(words.at(2));
  } else if (event == "authenticates-in") {
    host.auth_time = *base::parse_duration(words.at(2));
  } else if (event == "falls-behind") {
    if (!host.server) return;
    host.server->lag = {world().clock.now(), *base::parse_duration(words.at(2))};
    for (const auto& stream : world().jetstream.streams)
      host.server->frozen_at[stream.name] = stream.last;
  } else if (event == "limits-open-files") {
    host.max_open_files = std::stoul(words.at(2));
  } else if (event == "restarts-gracefully") {
    if (!host.accepts_clients() || host.is_restarting) return;
    host.exits.push_back({host.server->process.id, {}});
    host.is_restarting = true;
    world().signal(host, platform::Signal::lame_duck);
  } else if (event == "reloads") {
    world().signal(host, platform::Signal::reload);
    world().clock.wait(1s, {});
  } else if (event == "leaves-plan") {
    host.is_in_plan = false;
    change_file({"edit", "plan.yaml", "  - { name: " + host.name, "#"});
  } else if (event == "defers-snapshots") {
    host.defers_snapshots = true;
  } else if (event == "rejects") {
    host.rejects_requests = true;
  } else if (event == "is-unreachable" || event == "is-reachable") {
    host.is_unreachable = event == "is-unreachable";
  } else if (event == "recovers") {
    host.rejects_requests = host.is_unreachable = host.is_isolated = false;
    host.stalled_until = {};
    host.cut_off_from.clear();
    host.crashing_version = host.unstartable_version = "";
    if (host.server && host.server->has_disabled_jetstream) world().stop_by_hand(host);
    if (!host.server && !host.is_temporary) CHECK(world().start(host));
    world().elect_leaders();
  } else if (event == "restarts-with") {  // by hand, so the selected release stays
    world().stop_by_hand(host);
    const auto selected = std::exchange(host.next_binary, binary_of(words.at(2)));
    Binary{words[2]}.write(host.next_binary);
    CHECK(world().start(host));
    host.server->process.release.clear();
    host.next_binary = selected;
  } else {
    FAIL_CHECK("unknown event " << event);
  }
}

bool Scenario::holds(const Words& words) {
  const auto& hosts = world().hosts;
  if (words.at(0) == "not") return !holds(tail(words, 1));
  if (words[0] == "exit") return last_.exit_code == std::stoi(words.at(1));
  if (words[0] == "within") return last_.duration <= *base::parse_duration(words.at(1));
  if (words[0] == "output")
    return base::replace_all(last_.output, "'", "`").find(words.at(1)) != std::string::npos;
  if (words[0] == "finding")
    return support::finds(last_.output, words.at(1), words.size() > 2 ? words[2] : "");
  if (words[0] == "file")
    return fs::exists(words.at(1)) &&
           (words.size() == 2 || base::read_or_empty(words[1]).find(words[2]) != std::string::npos);
  if (words[0] == "journal")
    return std::ranges::any_of(
        journals_, [&](const auto& one) { return holds({"file", one.first, words.at(1)}); });
  if (words[0] == "untouched") {
    return std::ranges::all_of(hosts, [](const auto& one) {
      const Host& host = one.second;
      return host.is_temporary ? !host.server : host.starts.empty() && host.reloads == 0;
    });
  }
  if (words[0] == "evictable") {
    follow_journals();
    return controller_view_.is_ready_for_eviction;
  }
  if (words[0] == "log")
    return std::ranges::any_of(journals_, [&](const auto& one) {
      return holds({"file", one.first.parent_path() / "natsctl.log", words.at(1)});
    });
  if (words[0] == "peers") return base::join(world().jetstream.peers, ",") == words.at(1);
  if (words[0] == "stream") {
    const auto& stream =
        *std::ranges::find(world().jetstream.streams, words.at(1), &support::FakeStream::name);
    if (const auto count = option(words, "replicas"); !count.empty())
      return stream.replicas == std::stoi(count);
    if (const auto leader = option(words, "leader"); !leader.empty())
      return stream.leader == leader;
    return stream.ends_at.empty() &&
           std::ranges::is_permutation(stream.copies, base::split(option(words, "on"), ','));
  }
  return std::ranges::all_of(base::split(words[0], ','), [&](const std::string& name) {
    const auto& host = hosts.at(name);
    if (words.at(1) == "down") return !host.server;
    if (words[1] == "runs") return host.is_in_cluster() && host.server->varz.version == words.at(2);
    if (words[1] == "started") return host.starts == tail(words, 2);
    if (words[1] == "unrestarted") return host.is_up() && host.starts.empty();
    if (words[1] == "reloaded") return host.reloads > 0;
    if (words[1] == "serves") {
      const auto count = std::ranges::count(world().clients, name, &Client::host);
      return count >= std::stoi(words.at(2)) && count <= std::stoi(words.back());
    }
    if (words[1] == "snapshotted") return !world().needs_meta_snapshot(host);
    if (words[1] == "unlocked") return host.record.text.empty();
    if (words[1] == "loaded")
      return host.is_up() && host.server->config.text().find(words.at(2)) != std::string::npos;
    throw std::invalid_argument("unknown expectation " + words[1]);
  });
}

void Scenario::execute(const Words& words) {
  const auto& verb = words.at(0);
  if (verb == "$") {
    run_command(tail(words, 1));
  } else if (verb == "copy") {
    run_suggestion(words.at(1));
  } else if (verb == "listen") {
    world().foreign_ports.push_back(std::stoi(words.at(1)));
  } else if (verb == "expect") {
    CHECK_MESSAGE(holds(tail(words, 1)), last_.output);
  } else if (verb == "cluster") {
    create_cluster(words);
  } else if (verb == "at") {
    triggers_.emplace(words.at(1).substr(0, words[1].size() - 1), tail(words, 2));
  } else if (verb == "after") {
    world().clock.after(*base::parse_duration(words.at(1).substr(0, words[1].size() - 1)),
                        [this, words] { execute(tail(words, 2)); });
  } else if (verb == "wait") {
    world().clock.wait(*base::parse_duration(words.at(1)), {});
  } else if (verb == "answer") {
    simulation_.replies.push_back(words.at(1));
  } else if (verb == "export") {
    variables_.emplace_back(words.at(1).c_str(), words.at(2));
  } else if (verb == "reformat-journals") {
    for (const auto& [file, reader] : journals_)
      change_format(file);
  } else if (verb == "ctrl-c") {
    interrupt_->request_stop();
  } else if (verb == "kill") {
    kill_natsctl();
  } else if (!change_workload(words) && !change_file(words)) {
    REQUIRE_MESSAGE(world().hosts.contains(verb), "this is neither a directive nor a server");
    affect_server(world().hosts.at(verb), words);
  }
}

}  // namespace simulation
