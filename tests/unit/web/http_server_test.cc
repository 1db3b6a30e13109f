// SPDX-License-Identifier: Apache-2.0
#include "web/http_server.h"

#include "net/http_client.h"

#include <doctest/doctest.h>

TEST_CASE("a request body is accepted only up to the size limit") {
  constexpr std::size_t kLimit = 100'000;
  const auto server = web::HttpServer::start(
      {.address = {"127.0.0.1", 0}, .max_body_bytes = kLimit},
      [](const web::HttpRequest& request) { return web::HttpResponse{.body = request.body}; });
  REQUIRE(server);
  const auto echo = [&](const std::string& body) {
    net::HttpClient client(
        {.host = "127.0.0.1", .port = (*server)->port(), .max_response_bytes = 2 * kLimit});
    return client.request({.method = "POST", .path = "/", .body = body, .type = "text/plain"}).body;
  };
  for (const auto& body : {std::string(), std::string("a\r\n\r\nb"), std::string(kLimit, 'x')})
    CHECK(echo(body) == body);
  CHECK(echo(std::string(kLimit + 1, 'x')).find("xxx") == std::string::npos);
}
