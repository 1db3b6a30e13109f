// SPDX-License-Identifier: Apache-2.0

// fake_kubectl: the part of kubectl and Kubernetes that natsctl uses, for tests without a cluster.
// The cluster state is stored in the directory given as --kubeconfig; servers are local processes.
// Controllers and the kubelet run during each request.
#include "base/descriptor.h"
#include "base/text.h"
#include "tests/unit/platform/fake_kubectl/fake_api.h"

#include <array>
#include <csignal>
#include <iostream>
#include <map>
#include <optional>
#include <regex>

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace fake {

namespace {

using Words = std::vector<std::string>;

std::optional<ApiRequest> read_request(int socket) {
  static const std::regex content_length(R"(Content-Length: (\d+))");
  std::string text;
  std::array<char, 4096> buffer{};
  for (ssize_t count = 0; (count = ::read(socket, buffer.data(), buffer.size())) > 0;) {
    text.append(buffer.data(), static_cast<std::size_t>(count));
    const auto end = text.find("\r\n\r\n");
    if (end == std::string::npos) continue;
    const auto head = text.substr(0, end);
    auto body = text.substr(end + 4);
    std::smatch length;
    if (std::regex_search(head, length, content_length) && body.size() < std::stoul(length[1]))
      continue;
    const auto words = base::split(head, ' ');
    return ApiRequest{words.at(0), words.at(1), std::move(body)};
  }
  return std::nullopt;
}

ApiResponse respond_unless_failing(const std::string& directory,
                                   FakeCluster& cluster,
                                   const ApiRequest& request) {
  if (!cluster.setting("outage").empty()) return {500, "dial tcp: connect: connection refused"};
  const auto token = cluster.setting("token");
  if (token == "expired") ::unlink((directory + "/token").c_str());
  return token.empty() ? respond(cluster, request) : ApiResponse{401, "Unauthorized"};
}

int answer(const std::string& directory, int socket) {
  const auto request = read_request(socket);
  if (!request) return 1;
  FakeCluster cluster(directory);
  const auto response = respond_unless_failing(directory, cluster, *request);
  const auto text =
      fmt::format("HTTP/1.1 {} Fake\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{}",
                  response.status,
                  response.body.size(),
                  response.body);
  return ::write(socket, text.data(), text.size()) == std::ssize(text) ? 0 : 1;
}

// proxy --unix-socket PATH. Each request has its own process, so that no server is a child of this one.
int proxy(const std::string& directory, const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const base::Descriptor listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (::bind(*listener, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(*listener, SOMAXCONN) != 0)
    return 1;
  std::cout << "Starting to serve on " << path << std::endl;
  std::signal(SIGCHLD, SIG_IGN);
  for (;;) {
    const base::Descriptor client(::accept4(*listener, nullptr, nullptr, SOCK_CLOEXEC));
    if (::fork() != 0) continue;
    std::signal(SIGCHLD, SIG_DFL);
    return answer(directory, *client);
  }
}

// exec POD -c CONTAINER -- sh -c SCRIPT, with the Pod's nats-server in its PATH, or
// exec POD -c CONTAINER -- nats-server --signal ldm=1
int exec(const FakeCluster& cluster, const base::Json& pod, const Words& words) {
  if (words[words.size() - 2] == "-c") {
    const std::filesystem::path program = cluster.program_of(pod);
    const auto script = "PATH='" + program.parent_path().string() + "':$PATH; " + words.back();
    return ::execlp("sh", "sh", "-c", script.c_str(), nullptr);
  }
  const std::map<std::string, int> numbers = {
      {"ldm", SIGUSR2}, {"quit", SIGINT}, {"reload", SIGHUP}, {"reopen", SIGUSR1}};
  const auto number = numbers.find(words.back().substr(0, words.back().find('=')));
  if (number == numbers.end()) return 1;
  cluster.signal(pod, number->second);
  return 0;
}

int run(const std::string& directory, const Words& words) {
  const auto& verb = words.front();
  if (verb == "proxy") return proxy(directory, words.back());
  if (verb == "config") return 0;
  FakeCluster cluster(directory);
  if (verb == "end-all") {
    cluster.end_all();
    return 0;
  }
  const auto pod = cluster.find("pods", words.at(1));
  return pod && verb == "exec" ? exec(cluster, *pod, words) : 1;
}

}  // namespace

}  // namespace fake

int main(int count, char** arguments) {
  std::vector<std::string> words(arguments + 1, arguments + count);
  std::string directory;
  while (words.size() > 2 && words.front().starts_with("--")) {
    if (words.front() == "--kubeconfig") directory = words[1];
    words.erase(words.begin(), words.begin() + 2);
  }
  return fake::run(directory, words);
}
