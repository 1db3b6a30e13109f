// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/js_clients.h"

#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"

#include <algorithm>
#include <stdexcept>

#include <fmt/format.h>
#include <unistd.h>

namespace e2e {

namespace fs = std::filesystem;

bool has_node_js() {
  const auto found = base::run_command({.argv = {"sh", "-c", "command -v node && command -v npm"}});
  return found && found->ok();
}

fs::path js_directory() {
  const fs::path from = support::in_project("tests/system/e2e/js");
  const fs::path to = support::in_build("rehearsal-js");
  fs::create_directories(to);
  // Serializes the installation between parallel test processes.
  const auto lock = [&] {
    for (;;) {
      if (auto taken = base::FileLock::take(to / "lock")) return *std::move(taken);
      ::usleep(100'000);
    }
  }();
  // Another test may be reading a script, so an unchanged one is left alone.
  for (const auto& file : fs::directory_iterator(from)) {
    const auto copy = to / file.path().filename();
    if (file.is_regular_file() && base::read_or_empty(file) != base::read_or_empty(copy))
      fs::copy_file(file, copy, fs::copy_options::overwrite_existing);
  }
  const auto expected = *base::read_file(to / "package-lock.json");
  const auto have = base::read_file(to / "installed");
  if (have && *have == expected) return to;
  const auto done =
      base::run_command({.argv = {"npm", "ci", "--no-audit", "--no-fund", "--prefix", to.string()},
                         .timeout = std::chrono::seconds(100)});
  if (!done) throw std::runtime_error(done.error().what);
  if (!done->ok()) throw std::runtime_error("npm ci: " + done->output);
  if (auto noted = base::write_file(to / "installed", expected); !noted)
    throw std::runtime_error(noted.error().what);
  return to;
}

JsClients::JsClients(const std::string& urls,
                     int count,
                     const std::string& user,
                     const std::string& password)
    : JsClients("clients.mjs", urls, fmt::format("{} {} {}", count, user, password)) {}

JsClients::JsClients(const std::string& script,
                     const std::string& urls,
                     const std::string& arguments) {
  const auto dir = js_directory();
  out_ = dir / fmt::format("clients-{}.out", ::getpid());
  std::string servers = urls;
  for (auto at = servers.find("nats://"); at != std::string::npos; at = servers.find("nats://"))
    servers.erase(at, 7);
  const auto command = fmt::format("cd '{}' && exec node {} {} {} > '{}' 2>&1",
                                   dir.string(),
                                   script,
                                   servers,
                                   arguments,
                                   out_.string());
  input_ = ::popen(command.c_str(), "we");
  if (input_ == nullptr) throw std::runtime_error("cannot start node");
  support::eventually("the JavaScript clients are ready",
                      [&] { return this->count("ready") == 1; });
}

JsClients::~JsClients() {
  if (input_ != nullptr) ::pclose(input_);
  std::error_code failure;
  fs::remove(out_, failure);
}

std::string JsClients::result() const {
  const auto text = base::read_file(out_);
  return text ? *text : "";
}

int JsClients::count(const std::string& event) const {
  const auto expected = fmt::format("{{\"event\":\"{}\"", event);
  const auto lines = base::split(result(), '\n');
  return static_cast<int>(std::count_if(lines.begin(), lines.end(), [&](const std::string& line) {
    return line.starts_with(expected);
  }));
}

base::Json JsClients::finish() {
  ::pclose(input_);
  input_ = nullptr;
  for (const auto& line : base::split(result(), '\n')) {
    if (!line.starts_with("{\"event\":\"total\"")) continue;
    if (auto json = base::Json::parse(line)) return *std::move(json);
  }
  throw std::runtime_error("the JavaScript clients printed no total: " + result());
}

}  // namespace e2e
