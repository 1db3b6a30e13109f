// SPDX-License-Identifier: Apache-2.0

// fake_kubectl: the part of kubectl and Kubernetes that natsctl uses, for tests without a cluster.
// The cluster state is stored in the directory given as --kubeconfig; servers are local processes.
// Controllers and the kubelet run during each invocation.
#include "base/digest.h"
#include "base/files.h"
#include "base/json.h"
#include "base/proc.h"
#include "base/process.h"
#include "base/text.h"
#include "tests/fake_kubectl/fake_cluster.h"

#include <csignal>
#include <iostream>
#include <iterator>
#include <map>

#include <fmt/core.h>
#include <unistd.h>

namespace fake {

namespace {

using base::Json;

[[noreturn]] void refuse(const std::string& reason, const std::string& what) {
  std::cerr << "Error from server (" << reason << "): " << what << "\n";
  std::exit(1);
}

std::string kind_of(std::string word) {
  word = base::lower(word);
  return word.ends_with("s") ? word : word + "s";
}

Json found(FakeCluster& cluster, const std::string& kind, const std::string& name) {
  auto object = cluster.find(kind, name);
  if (!object) refuse("NotFound", fmt::format("{} \"{}\" not found", kind, name));
  return *object;
}

void check_unchanged(const Json& now, const Json& seen) {
  for (const auto* key : {"uid", "resourceVersion"}) {
    const auto expected = seen["metadata"][key].text();
    if (!expected.empty() && expected != now["metadata"][key].text())
      refuse("Conflict", "the object has been modified");
  }
}

void print_json(const Json& object) {
  std::cout << object.dump() << "\n";
}

std::string option(const std::vector<std::string>& words, const std::string& name) {
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    if (words[i] == name) return words[i + 1];
  }
  return {};
}

Json input() {
  const std::string text{std::istreambuf_iterator<char>(std::cin), {}};
  return *Json::parse(text);
}

void get(FakeCluster& cluster, const std::vector<std::string>& words) {
  const auto kind = kind_of(words[1]);
  if (words[2] != "-o") return print_json(found(cluster, kind, words[2]));
  auto items = Json::array();
  const auto expected = base::split(option(words, "-l"), ',');
  for (const auto& object : cluster.all(kind)) {
    const bool fits = std::all_of(expected.begin(), expected.end(), [&](const std::string& label) {
      const auto at = label.find('=');
      return object["metadata"]["labels"][label.substr(0, at)].text() == label.substr(at + 1);
    });
    if (fits || option(words, "-l").empty()) items.push(object);
  }
  print_json(Json::object({{"kind", "List"}, {"items", items}}));
}

void create(FakeCluster& cluster) {
  auto object = input();
  const auto kind = kind_of(object["kind"].text());
  if (kind == "selfsubjectrulesreviews") {
    const auto any = Json(std::vector<std::string>{"*"});
    const auto rule = Json::object({{"verbs", any}, {"apiGroups", any}, {"resources", any}});
    object.set("status", Json::object({{"resourceRules", Json(Json::Array{rule})}}));
    return print_json(object);
  }
  const auto name = object["metadata"]["name"].text();
  if (cluster.find(kind, name)) refuse("AlreadyExists", name);
  print_json(cluster.write(kind, object));
}

void replace(FakeCluster& cluster) {
  auto object = input();
  const auto kind = kind_of(object["kind"].text());
  const auto now = found(cluster, kind, object["metadata"]["name"].text());
  check_unchanged(now, object);
  auto meta = object["metadata"];
  meta.set("uid", now["metadata"]["uid"]);
  object.set("metadata", meta);
  print_json(cluster.write(kind, object));
}

void patch(FakeCluster& cluster, const std::vector<std::string>& words) {
  const auto kind = kind_of(words[1]);
  const auto now = found(cluster, kind, words[2]);
  const auto change = *Json::parse(option(words, "-p"));
  check_unchanged(now, change);
  const auto changed = cluster.write(kind, merged(now, change));
  cluster.work();
  print_json(changed);
}

// /api/v1/namespaces/NAMESPACE/pods/NAME
void remove(FakeCluster& cluster, const std::vector<std::string>& words) {
  const auto path = base::split(option(words, "--raw"), '/');
  const auto kind = path[path.size() - 2];
  const auto options = input();
  const auto now = found(cluster, kind, path.back());
  check_unchanged(now, Json::object({{"metadata", options["preconditions"]}}));
  if (kind == "pods") {
    cluster.end_pod(now, options["gracePeriodSeconds"]);
  } else {
    cluster.erase(kind, path.back());
  }
  cluster.work();
}

void logs(FakeCluster& cluster, const std::vector<std::string>& words) {
  const auto text = cluster.log_of(found(cluster, "pods", words[1]));
  auto lines = base::split(text, '\n');
  std::size_t max_lines = lines.size();
  for (const auto& word : words) {
    if (word.starts_with("--tail=")) max_lines = std::stoul(word.substr(7)) + 1;
  }
  for (auto i = lines.size() - std::min(max_lines, lines.size()); i < lines.size(); ++i)
    std::cout << lines[i] << "\n";
}

// exec POD -c CONTAINER -- sh -c SCRIPT, with the Pod's nats-server in its PATH.
void run_script(FakeCluster& cluster, const std::vector<std::string>& words) {
  const std::filesystem::path program = cluster.program_of(found(cluster, "pods", words[1]));
  const auto script = "PATH='" + program.parent_path().string() + "':$PATH; " + words.back();
  ::execlp("sh", "sh", "-c", script.c_str(), nullptr);
  refuse("InternalError", "sh");
}

// exec POD -c CONTAINER -- nats-server --signal ldm=1
void signal_server(FakeCluster& cluster, const std::vector<std::string>& words) {
  const auto reported = words.back().substr(0, words.back().find('='));
  const std::map<std::string, int> numbers = {
      {"ldm", SIGUSR2}, {"quit", SIGINT}, {"reload", SIGHUP}, {"reopen", SIGUSR1}};
  cluster.signal(found(cluster, "pods", words[1]), numbers.at(reported));
}

}  // namespace

void serve(FakeCluster& cluster, const std::vector<std::string>& words) {
  cluster.work();
  const auto& verb = words.front();
  if (verb == "get") return get(cluster, words);
  if (verb == "create") return create(cluster);
  if (verb == "replace") return replace(cluster);
  if (verb == "patch") return patch(cluster, words);
  if (verb == "delete") return remove(cluster, words);
  if (verb == "logs") return logs(cluster, words);
  if (verb == "exec" && words[words.size() - 2] == "-c") return run_script(cluster, words);
  if (verb == "exec") return signal_server(cluster, words);
  if (verb == "end-all") return cluster.end_all();
  refuse("BadRequest", verb);
}

}  // namespace fake

int main(int count, char** arguments) {
  std::vector<std::string> words(arguments + 1, arguments + count);
  std::string dir;
  while (words.size() > 2 && words.front().starts_with("--")) {
    if (words.front() == "--kubeconfig") dir = words[1];
    words.erase(words.begin(), words.begin() + 2);
  }
  fake::FakeCluster cluster(dir);
  fake::serve(cluster, words);
  return 0;
}
