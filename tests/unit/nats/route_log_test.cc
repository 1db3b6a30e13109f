// SPDX-License-Identifier: Apache-2.0
#include "nats/route_log.h"

#include <doctest/doctest.h>

TEST_SUITE("nats: route log") {
  const std::string kRouteLogPrefix =
      "[7] 2027/01/02 08:19:08.935362 [ERR] 127.0.0.1:6222 - rid:4 - ";

  TEST_CASE("a rejected certificate or password is quoted") {
    for (const std::string message :
         {"Route Error 'Authorization Violation'",
          "TLS route handshake error: remote error: tls: handshake failure",
          "TLS route handshake error: x509: certificate signed by unknown authority"})
      CHECK(nats::find_route_rejection(kRouteLogPrefix + message + "\n") == message);
  }

  TEST_CASE("network errors, port scans and text from clients are not rejections") {
    for (const auto* cause : {"EOF",
                              "read tcp 10.0.0.1:1->10.0.0.2:6222: i/o timeout",
                              "tls: first record does not look like a TLS handshake"})
      CHECK(nats::find_route_rejection(kRouteLogPrefix + "TLS route handshake error: " + cause)
                .empty());
    CHECK(nats::find_route_rejection(
              "[ERR] 10.0.0.1:1 - cid:5 - \" - rid:4 - Route Error 'Authorization Violation'")
              .empty());
  }

  TEST_CASE("only routes that the peer has closed are counted") {
    std::string log;
    for (const auto* reason :
         {"Read Error", "Write Error", "Duplicate Route", "TLS Handshake Failure"})
      log += kRouteLogPrefix + "Router connection closed: " + reason + "\n";
    CHECK(nats::count_routes_closed_by_peer(log) == 2);
  }
}
