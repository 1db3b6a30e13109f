// SPDX-License-Identifier: Apache-2.0
#include "tests/support/scripted_server.h"

#include "base/json.h"
#include "tests/support/eventually.h"

#include <condition_variable>
#include <mutex>
#include <thread>

#include <fmt/format.h>
#include <httplib.h>

namespace support {

struct ScriptedServer::State {
  void handle(const httplib::Request& request, httplib::Response& response) {
    std::unique_lock lock(mutex);
    const int status = statuses.front();
    if (statuses.size() > 1) statuses.erase(statuses.begin());
    requests.push_back(
        {request.target, request.get_header_value("Authorization"), request.body, status});
    if (status == kHang) ending.wait(lock, [this] { return is_ending; });
    response.status = status == kHang ? 503 : status;
    response.set_content(body, "application/json");
  }

  std::mutex mutex;
  std::condition_variable ending;
  bool is_ending = false;
  std::vector<int> statuses = {200};
  std::string body;
  std::vector<Request> requests;
  std::string url;
  std::unique_ptr<httplib::Server> server;
  std::jthread thread;
};

ScriptedServer::ScriptedServer(const std::optional<Certificate>& certificate)
    : state_(std::make_unique<State>()) {
  if (certificate) {
    state_->server =
        std::make_unique<httplib::SSLServer>(certificate->cert.c_str(), certificate->key.c_str());
  } else {
    state_->server = std::make_unique<httplib::Server>();
  }
  auto& server = *state_->server;
  const auto handle = [this](const httplib::Request& request, httplib::Response& response) {
    state_->handle(request, response);
  };
  server.Get(".*", handle).Post(".*", handle);
  state_->url = fmt::format(
      "{}://localhost:{}", certificate ? "https" : "http", server.bind_to_any_port("127.0.0.1"));
  state_->thread = std::jthread([&server] { server.listen_after_bind(); });
  // stop() has no effect on a server that is not running yet.
  eventually("the scripted server runs", [&server] { return server.is_running(); });
}

ScriptedServer::~ScriptedServer() {
  {
    const std::lock_guard lock(state_->mutex);
    state_->is_ending = true;
  }
  state_->ending.notify_all();
  state_->server->stop();
  state_->thread.join();
}

void ScriptedServer::respond(std::vector<int> statuses, std::string body) {
  const std::lock_guard lock(state_->mutex);
  state_->statuses = std::move(statuses);
  state_->body = std::move(body);
}

std::string ScriptedServer::url() const {
  return state_->url;
}

std::vector<ScriptedServer::Request> ScriptedServer::requests() const {
  const std::lock_guard lock(state_->mutex);
  return state_->requests;
}

std::vector<std::string> ScriptedServer::accepted(const std::string& field) const {
  std::vector<std::string> values;
  for (const auto& request : requests()) {
    const auto json = base::Json::parse(request.body);
    if (request.status == 200) values.push_back(json ? (*json)[field].text() : "not JSON");
  }
  return values;
}

}  // namespace support
