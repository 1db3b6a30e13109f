// SPDX-License-Identifier: Apache-2.0
#include "tests/system/containers/engine_lab.h"

#include "base/process.h"
#include "platform/container/container_names.h"
#include "tests/project_paths.h"
#include "tests/support/setup.h"

#include <cstdlib>
#include <stdexcept>

#include <fcntl.h>
#include <fmt/core.h>
#include <sched.h>
#include <unistd.h>

namespace containers {

namespace {

constexpr int kClientPort = 4222;
const std::string kName = "nats-a";

// `engine sweep` finds the test's PID in it.
std::string new_engine_id() {
  static int count = 0;
  const auto id = fmt::format("natsctl-engine-{}", ::getpid());
  return ++count == 1 ? id : id + '-' + static_cast<char>('a' + count % 26);
}

template <class T>
T value(base::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().what);
  if constexpr (!std::is_void_v<T>) return *std::move(result);
}

}  // namespace

EngineLab::EngineLab(std::string type, EngineAccess access, const std::string& network)
    : type_(std::move(type)),
      access_(access),
      id_(new_engine_id()),
      network_(network.empty() ? id_ : network),
      own_network_(::open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC)) {
  const support::Setup setup;
  try {
    script({"up", type_});
  } catch (...) {
    script({"down"});
    throw;
  }
  const auto entrance = "/run/netns/" + network_;
  const int descriptor = ::open(entrance.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0 || ::setns(descriptor, CLONE_NEWNET) != 0)
    throw std::runtime_error(entrance + " cannot be entered");
  ::close(descriptor);
  engine_ = platform::make_engine({.type = type_, .socket = socket()});
  if (access_ == EngineAccess::ssh) script({"ssh"});
}

EngineLab::~EngineLab() {
  ::setns(own_network_, CLONE_NEWNET);
  ::close(own_network_);
  try {
    script({"down"});
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
  }
}

std::string EngineLab::script(const std::vector<std::string>& words) const {
  base::Command command{{support::in_project("tests/system/containers/engine")},
                        std::chrono::minutes(2)};
  command.argv.insert(command.argv.end(), words.begin(), words.end());
  command.environment = {
      {"ENGINE_ID", id_}, {"ENGINE_DIR", "/tmp/" + id_}, {"ENGINE_NET", network_}};
  const auto outcome = base::run_command(command);
  if (!outcome) throw std::runtime_error(outcome.error().what);
  if (!outcome->ok()) throw std::runtime_error("engine " + words.front() + ": " + outcome->output);
  return outcome->output;
}

void EngineLab::init_swarm() const {
  script({"swarm"});
}

std::filesystem::path EngineLab::socket() const {
  return "/tmp/" + id_ + "/socket";
}

plan::ExecutorSpec EngineLab::container(const std::string& name,
                                        const std::filesystem::path& dir) const {
  plan::ExecutorSpec spec{.type = type_, .dir = dir, .container = name, .socket = socket()};
  if (access_ == EngineAccess::ssh) {
    spec.host = "dock";
    spec.ssh_config = "/tmp/" + id_ + "/ssh/config";
  }
  return spec;
}

std::filesystem::path EngineLab::archive_of(const support::Release& release,
                                            const std::string& name,
                                            const std::vector<std::string>& directories) const {
  auto file = dir_ / (name + ".tar");
  std::vector<std::string> words = {"image", release.binary.string(), name, file.string()};
  words.insert(words.end(), directories.begin(), directories.end());
  script(words);
  return file;
}

void EngineLab::load(const std::filesystem::path& archive) {
  platform::EngineRequest request{.method = "POST", .path = "/images/load"};
  request.type = "application/x-tar";
  request.file = archive;
  value(engine_->request(request));
}

base::Json EngineLab::get(const std::string& path) {
  return value(engine_->get(path));
}

base::Json EngineLab::post(const std::string& path, const base::Json& body) {
  return value(engine_->post(path, body));
}

void EngineLab::remove(const std::string& container) {
  value(engine_->remove("/containers/" + container + "?force=1"));
}

void EngineLab::put_file(const std::string& container,
                         const std::filesystem::path& file,
                         const std::string& text) {
  const auto name = file.filename().string();
  dir_.file(name, text);
  const auto archive =
      value(base::run_command({{"tar", "-C", dir_.path().string(), "--mtime=@0", "-c", name}}));
  value(engine_->request(
      {.method = "PUT",
       .path = "/containers/" + container + "/archive?path=" + file.parent_path().string(),
       .body = archive.output,
       .type = "application/x-tar"}));
}

base::Json EngineLab::inspect(const std::string& container) {
  return get("/containers/" + container + "/json");
}

std::vector<std::string> EngineLab::notes() {
  std::vector<std::string> names;
  const auto listed = get("/volumes");
  for (const auto& volume : listed["Volumes"].items()) {
    if (volume["Name"].text().find(".natsctl-") != std::string::npos)
      names.push_back(volume["Name"].text());
  }
  return names;
}

void EngineLab::restart() const {
  script({"restart"});
}

void EngineLab::reboot() const {
  script({"reboot"});
}

std::string image_of(const support::Release& release) {
  return "natsctl-lab:" + release.version;
}

ContainerHost::ContainerHost(EngineLab& lab,
                             const std::string& policy,
                             const std::string& stop_signal)
    : engine(lab) {
  node.name = "A";
  node.client = {"127.0.0.1", kClientPort};
  node.executor = lab.container(kName, temp_dir / "A");
  // Created outside natsctl and not started yet.
  lab.post(
      "/containers/create?name=" + kName,
      base::Json::object(
          {{"Image", image_of(support::old_server())},
           {"Cmd", base::Json(args())},
           {"StopSignal", stop_signal},
           {"HostConfig",
            base::Json::object({{"NetworkMode", "host"},
                                {"RestartPolicy", base::Json::object({{"Name", policy}})}})}}));
  again();
}

ContainerHost::~ContainerHost() {
  for (const auto& name :
       {kName, platform::new_container_name(kName), platform::previous_container_name(kName)})
    engine.remove(name);
  static_cast<void>(executor->forget());
}

void ContainerHost::start_foreign() {
  engine.post("/containers/" + kName + "/start");
  until_listening();
}

void ContainerHost::stop_foreign() {
  engine.post("/containers/" + kName + "/stop");
}

plan::Release ContainerHost::to_stage(const support::Release& release) const {
  plan::Release expected{.version = release.version, .binary = {}, .sha256 = {}};
  expected.image = image_of(release);
  return expected;
}

plan::Release ContainerHost::with_wrong_digest(plan::Release release) const {
  release.image_id.assign(64, '0');
  return release;
}

}  // namespace containers
