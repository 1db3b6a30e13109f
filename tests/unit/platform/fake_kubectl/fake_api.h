// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/unit/platform/fake_kubectl/fake_cluster.h"

#include <string>

// The requests to the Kubernetes API that natsctl makes.
namespace fake {

struct ApiRequest {
  std::string method;
  std::string target;  // path and query
  std::string body;
};

struct ApiResponse {
  int status = 200;
  std::string body = {};
};

ApiResponse respond(FakeCluster& cluster, const ApiRequest& request);

}  // namespace fake
