// SPDX-License-Identifier: Apache-2.0
#include "controller/pod_monitoring.h"

#include "net/http_client.h"

namespace controller {

base::Result<base::Json> fetch_endpoint(const platform::Pod& pod,
                                        const std::string& path,
                                        std::size_t max_bytes) {
  constexpr int kDefaultPort = 8222;
  if (!pod.running) return base::Error(base::ErrorCode::not_found, "the Pod is not running");

  net::HttpClient::Server server{
      .host = pod.address, .port = kDefaultPort, .max_response_bytes = max_bytes};
  const auto& spec = pod.object["spec"];
  const auto container = platform::server_container(spec);
  for (const auto& port : platform::container_in(spec, container)["ports"].items()) {
    if (port["name"].text().starts_with("monitor"))
      server.port = static_cast<int>(port["containerPort"].integer());
  }

  const auto limit = std::chrono::seconds(3);
  const net::HttpRequest request{.path = path, .timeout = limit, .max_duration = limit};
  auto response = net::HttpClient(server).request(request);
  if (response.status == 400) {  // Go's answer to plain HTTP on a port with TLS
    server.tls.emplace();
    server.trusts_any_certificate = true;
    response = net::HttpClient(server).request(request);
  }
  if (response.status != 200)
    return base::Error(base::ErrorCode::io, "the request for " + path + " failed");
  return base::Json::parse(response.body);
}

}  // namespace controller
