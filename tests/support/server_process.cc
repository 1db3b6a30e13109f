// SPDX-License-Identifier: Apache-2.0
#include "tests/support/server_process.h"

#include "nats/version.h"
#include "tests/project_paths.h"
#include "tests/skip.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/wire.h"

#include <csignal>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <thread>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace support {

namespace fs = std::filesystem;

namespace {

fs::path servers_directory() {
  if (const char* given = std::getenv("NATS_SERVERS")) return given;
  if (const char* cache = std::getenv("XDG_CACHE_HOME"); cache != nullptr && *cache != '\0')
    return fs::path(cache) / "natsctl/nats-servers";
  const char* home = std::getenv("HOME");
  return fs::path(home != nullptr ? home : "/") / ".cache/natsctl/nats-servers";
}

std::string url(int port) {
  return "nats://127.0.0.1:" + std::to_string(port);
}

// Runs between fork and exec; only async-signal-safe calls are allowed.
[[noreturn]] void exec_program(char* const* arguments,
                               char* const* environment,
                               int log,
                               pid_t parent) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(127);
  ::dup2(log, STDOUT_FILENO);
  ::dup2(log, STDERR_FILENO);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::execve(arguments[0], arguments, environment);
  ::_exit(127);
}

}  // namespace

Release Release::broker() {
  return {BROKER_VERSION, fs::path(in_build("releases")) / BROKER_VERSION / "nats-broker", true};
}

Release Release::broker_next() {
  return {BROKER_NEXT_VERSION,
          fs::path(in_build("releases")) / BROKER_NEXT_VERSION / "nats-broker",
          true};
}

std::vector<Release> Release::installed() {
  std::map<nats::Version, Release> by_version;
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator(servers_directory(), ignored)) {
    const auto version = nats::Version::parse(entry.path().filename().string());
    const auto binary = entry.path() / "nats-server";
    if (version && fs::exists(binary)) by_version[*version] = {version->text(), binary, false};
  }
  std::vector<Release> releases;
  for (const auto& [version, release] : by_version)
    releases.push_back(release);
  return releases;
}

Release Release::real(const std::string& line) {
  // As in get-nats-servers.
  const std::string newest = "2.15.";
  const std::vector<std::string> required = {"2.9.10", "2.10.27"};
  const auto series = line == "newest" ? newest : line + ".";
  const auto is_of_series = [&](const std::string& version) {
    return (version + ".").starts_with(series);
  };
  auto releases = installed();
  std::erase_if(releases, [&](const Release& release) { return !is_of_series(release.version); });
  if (releases.empty() && std::ranges::none_of(required, is_of_series))
    skip_rest("nats-server " + series + "x is missing");
  if (releases.empty()) {
    throw std::runtime_error("no nats-server " + line + " in " + servers_directory().string() +
                             ": run tests/support/get-nats-servers");
  }
  const auto pinned = std::ranges::find_first_of(releases, required, {}, &Release::version);
  return pinned == releases.end() ? releases.back() : *pinned;
}

ServerProcess::ServerProcess(ServerSettings settings) : settings_(std::move(settings)) {
  if (settings_.port == 0) settings_.port = free_port();
  if (settings_.clustered && settings_.cluster_port == 0) settings_.cluster_port = free_port();
  if (settings_.monitored && settings_.monitor_port == 0) settings_.monitor_port = free_port();
  if (!settings_.config.empty()) dir_.file(settings_.name + ".conf", settings_.config);
  start();
}

ServerProcess::~ServerProcess() {
  if (pid_ > 0 && !exit_code_) kill();
}

std::vector<std::string> ServerProcess::command() const {
  std::vector<std::string> words = {settings_.release.binary,
                                    "-a",
                                    "127.0.0.1",
                                    "-p",
                                    std::to_string(settings_.port),
                                    "-n",
                                    settings_.name};
  const auto add = [&](std::initializer_list<std::string> more) {
    words.insert(words.end(), more);
  };
  if (!settings_.config.empty()) add({"-c", config_file()});
  if (settings_.clustered) add({"-cluster", url(settings_.cluster_port)});
  if (!settings_.cluster_name.empty()) add({"-cluster_name", settings_.cluster_name});
  if (settings_.monitored) add({"-m", std::to_string(settings_.monitor_port)});
  std::string routes;
  for (const int port : settings_.routes)
    routes += (routes.empty() ? "" : ",") + url(port);
  if (!routes.empty()) add({"-routes", routes});
  words.insert(words.end(), settings_.arguments.begin(), settings_.arguments.end());
  return words;
}

void ServerProcess::start(Release release) {
  settings_.release = std::move(release);
  start();
}

void ServerProcess::start() {
  if (!fs::exists(settings_.release.binary)) {
    throw std::runtime_error(settings_.release.binary.string() + " is not there: build it first");
  }
  std::vector<std::string> words = command();
  std::vector<char*> arguments;
  for (auto& word : words)
    arguments.push_back(word.data());
  arguments.push_back(nullptr);
  std::vector<char*> environment;
  std::string processors = "GOMAXPROCS=" + std::to_string(settings_.processors);
  if (settings_.processors > 0) environment.push_back(processors.data());
  for (char** each = environ; *each != nullptr; ++each)
    environment.push_back(*each);
  environment.push_back(nullptr);
  const int log = ::open(
      (dir_ / (settings_.name + ".log")).c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  const pid_t parent = ::getpid();
  exit_code_.reset();
  pid_ = ::fork();
  if (pid_ == 0) exec_program(arguments.data(), environment.data(), log, parent);
  ::close(log);
  if (pid_ < 0) throw std::runtime_error("cannot fork");
  if (!settings_.may_fail) wait_until_ready();
}

void ServerProcess::wait_until_ready() {
  // A server counts a connection for a moment after it is closed, so servers with a connection
  // limit are not probed.
  const bool takes_few = settings_.config.find("max_connections") != std::string::npos;
  const auto answers = [&](int port) {
    if (takes_few) return log().find("Server is ready") != std::string::npos;
    try {
      // Waits until the server has removed the connection, so that tests start without any.
      Wire wire(port);
      if (!wire.next()) return false;
      wire.finish();
      return wire.closed();
    } catch (const WireError&) {
      return false;
    }
  };
  const auto listens = [](int port) {
    try {
      Wire wire(port);
      return true;
    } catch (const WireError&) {
      return false;
    }
  };
  const auto ready = [&] {
    int status = 0;
    if (::waitpid(pid_, &status, WNOHANG) == pid_) {
      exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
      throw std::runtime_error(settings_.name + " has ended with " + std::to_string(*exit_code_) +
                               ":\n" + log());
    }
    return answers(settings_.port) &&
           (settings_.cluster_port == 0 || listens(settings_.cluster_port)) &&
           (settings_.monitor_port == 0 || listens(settings_.monitor_port));
  };
  try {
    eventually(settings_.name + " answers on its ports", ready);
  } catch (const std::runtime_error&) {
    // The destructor does not run if the constructor throws.
    if (!exit_code_) kill();
    throw;
  }
}

std::string ServerProcess::log() const {
  std::ostringstream text;
  text << std::ifstream(dir_ / (settings_.name + ".log")).rdbuf();
  return text.str();
}

void ServerProcess::wait_for_log(const std::string& text, int times) const {
  eventually("'" + text + "' in the log of " + settings_.name, [&] {
    const std::string all = log();
    int found = 0;
    for (auto at = all.find(text); at != std::string::npos; at = all.find(text, at + 1))
      ++found;
    return found >= times;
  });
}

void ServerProcess::signal(int number) const {
  if (pid_ > 0 && !exit_code_) ::kill(pid_, number);
}

int ServerProcess::wait_for_exit(std::chrono::milliseconds timeout) {
  eventually(
      settings_.name + " ends",
      [&] {
        int status = 0;
        if (!exit_code_ && ::waitpid(pid_, &status, WNOHANG) == pid_) {
          exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        }
        return exit_code_.has_value();
      },
      timeout);
  return *exit_code_;
}

void ServerProcess::kill() {
  signal(SIGKILL);
  if (pid_ > 0 && !exit_code_) {
    int status = 0;
    ::waitpid(pid_, &status, 0);
    exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  }
}

int ServerProcess::stop() {
  signal(SIGINT);
  return wait_for_exit();
}

}  // namespace support
