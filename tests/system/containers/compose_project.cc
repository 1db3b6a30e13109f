// SPDX-License-Identifier: Apache-2.0
#include "tests/system/containers/compose_project.h"

#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "cluster/io/http_monitoring_client.h"
#include "cluster/io/take_sample.h"
#include "cluster/snapshot_summary.h"
#include "tests/project_paths.h"
#include "tests/skip.h"
#include "tests/support/eventually.h"

#include <utility>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace containers {

namespace {

int published_port(const std::string& name, int port) {
  return 10'000 + 10 * (name.front() - 'a') + port;
}

base::CommandResult find_compose() {
  auto found = base::run_command(
      {{support::in_project("tests/system/containers/get-compose")}, std::chrono::minutes(5)});
  REQUIRE(found);
  found->output = std::string(base::trim(found->output));
  return *found;
}

void wait_for_mesh() {
  for (const std::string name : {"a", "b", "c"}) {
    support::eventually(name + " has routes to the others", [&] {
      cluster::HttpMonitoringClient server({"127.0.0.1", published_port(name, 8222)});
      cluster::SampleHistory history;
      const auto sample = cluster::take_sample(server, name, history, base::current_clock());
      return cluster::route_peers(sample).size() == 2;
    });
  }
}

}  // namespace

bool has_compose() {
  const auto found = find_compose();
  if (!found.ok()) support::skip(found.output);
  return found.ok();
}

ComposeProject::ComposeProject() {
  const auto plugins = natsctl.dir() / ".docker/cli-plugins";
  std::filesystem::create_directories(plugins);
  std::filesystem::copy_file(find_compose().output, plugins / "docker-compose");
}

ComposeProject::ComposeProject(const Files& files, const std::vector<std::string>& options)
    : ComposeProject() {
  for (const auto* release : {&support::old_server(), &support::new_server()})
    engine.load(engine.archive_of(*release, image_of(*release)));
  for (const auto& [name, text] : files)
    natsctl.dir().file(name, text);
  natsctl.become_ordinary_user(engine.socket());
  options_.insert(options_.end(), options.begin(), options.end());
  compose({"up", "-d"});
  wait_for_mesh();
}

std::string ComposeProject::server(const std::string& name, const std::string& arguments) {
  return fmt::format(
      "    command: -n {0} -m 8222 --cluster_name shop --cluster nats://0.0.0.0:6222 "
      "--routes nats://a:6222,nats://b:6222,nats://c:6222 {1}\n"
      "    ports: ['127.0.0.1:{2}:4222', '127.0.0.1:{3}:8222']\n"
      "    volumes: [/data]\n"
      "    restart: always\n",
      name,
      arguments,
      published_port(name, 4222),
      published_port(name, 8222));
}

void ComposeProject::compose(const std::vector<std::string>& arguments) {
  auto words = options_;
  words.insert(words.end(), arguments.begin(), arguments.end());
  const auto result = natsctl.run_other(words);
  REQUIRE_MESSAGE(result.exit_code == 0, result.text);
}

std::string ComposeProject::write_plan(const support::Release& release) {
  auto file = (natsctl.dir() / ("plan-" + release.version + ".yaml")).string();
  const auto found =
      natsctl.run({"discover", "--compose", "shop", "--to", release.version, "-o", file});
  REQUIRE_MESSAGE(found.exit_code == 0, found.text);
  const auto text = *base::read_file(file);
  REQUIRE(base::write_file(
      file,
      text.substr(0, text.find("\npolicy:")) + "\npolicy: { gates: { stable_for: 500ms } }\n"));
  return file;
}

void ComposeProject::check_is_settled_on(const support::Release& release) {
  const auto before = images();
  CHECK(before.size() == 3);
  CHECK(engine.notes().empty());
  CHECK(count_running() == 3);
  for (const auto& [id, image] : before)
    CHECK(image == image_of(release));
  compose({"up", "-d"});
  CHECK(images() == before);
  wait_for_mesh();  // without a temporary node
}

std::map<std::string, std::string> ComposeProject::images() {
  std::map<std::string, std::string> result;
  const auto listed = engine.get("/containers/json?all=1");
  for (const auto& container : listed.items())
    result[container["Id"].text()] = container["Image"].text();
  return result;
}

std::size_t ComposeProject::count_running() {
  return engine.get("/containers/json").items().size();
}

std::string ComposeProject::text_of(const std::string& file) const {
  return *base::read_file(natsctl.dir() / file);
}

}  // namespace containers
