// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/platform/fake_kubectl/fake_api.h"

#include "base/text.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

namespace fake {

namespace {

using base::Json;

ApiResponse with_object(const Json& object) {
  return {.body = object.dump()};
}

ApiResponse failure(int status, const std::string& message) {
  return {status, Json::object({{"kind", "Status"}, {"message", message}}).dump()};
}

bool is_unchanged(const Json& now, const Json& expected) {
  return std::ranges::all_of(std::vector{"uid", "resourceVersion"}, [&](const char* key) {
    return expected[key].is_null() || expected[key] == now["metadata"][key];
  });
}

std::string parameter(const std::string& target, const std::string& name) {
  const auto at = target.find(name + "=");
  if (at == std::string::npos) return {};
  std::string value;
  for (auto i = at + name.size() + 1; i < target.size() && target[i] != '&'; ++i) {
    const auto escaped = base::url_escape_at(target.substr(i));
    value += escaped.value_or(target[i]);
    if (escaped) i += 2;
  }
  return value;
}

ApiResponse list(FakeCluster& cluster, const std::string& kind, const std::string& selector) {
  auto items = Json::array();
  for (const auto& object : cluster.all(kind)) {
    const auto has_label = [&](const std::string& label) {
      const auto at = label.find('=');
      return object["metadata"]["labels"][label.substr(0, at)].text() == label.substr(at + 1);
    };
    if (selector.empty() || std::ranges::all_of(base::split(selector, ','), has_label))
      items.push(object);
  }
  return with_object(Json::object({{"items", items}}));
}

ApiResponse create(FakeCluster& cluster, const std::string& kind, const Json& object) {
  const auto name = object["metadata"]["name"].text();
  if (cluster.find(kind, name)) return failure(409, name + " already exists");
  if (object["metadata"]["labels"].find("natsctl/trial")) {
    const auto quota = cluster.setting("max-pods");
    if (!quota.empty() && cluster.all(kind).size() >= std::stoul(quota))
      return failure(403, name + " is forbidden: exceeded quota: pods");
    const auto memory = cluster.setting("only-memory");
    const auto& limits = object["spec"]["containers"].items().front()["resources"]["limits"];
    if (!memory.empty() && limits["memory"].text() != memory)
      return failure(403, name + " is forbidden: minimum memory usage per Container is " + memory);
  }
  return with_object(cluster.write(kind, object));
}

ApiResponse review_access(FakeCluster& cluster, const Json& review) {
  const auto& asked = review["spec"]["resourceAttributes"];
  const auto part = asked["subresource"].text();
  const bool is_allowed = cluster.allows(
      asked["verb"].text(), asked["resource"].text() + (part.empty() ? "" : "/" + part));
  return with_object(Json::object({{"status", Json::object({{"allowed", is_allowed}})}}));
}

ApiResponse change(FakeCluster& cluster,
                   const std::string& method,
                   const std::string& kind,
                   const Json& now,
                   const Json& body) {
  if (!is_unchanged(now, body[method == "DELETE" ? "preconditions" : "metadata"]))
    return failure(409, "the object has been modified");
  auto result = now;
  if (method == "PATCH") {
    result = cluster.write(kind, merged(now, body));
  } else if (method == "PUT") {
    const auto identity = Json::object({{"uid", now["metadata"]["uid"]}});
    result = cluster.write(kind, merged(body, Json::object({{"metadata", identity}})));
  } else if (kind == "pods") {
    cluster.end_pod(now, body["gracePeriodSeconds"]);
  } else {
    cluster.erase(kind, now["metadata"]["name"].text());
  }
  cluster.work();
  return with_object(result);
}

}  // namespace

// The path is GROUP/namespaces/NAMESPACE/KIND[/NAME[/log]].
ApiResponse respond(FakeCluster& cluster, const ApiRequest& request) {
  const auto& [method, target, text] = request;
  const auto parsed = Json::parse(text);
  const auto body = parsed ? *parsed : Json();
  if (target == "/version") return {.body = cluster.setting("version")};
  if (target.ends_with("/selfsubjectaccessreviews")) return review_access(cluster, body);
  if (target.contains("/selfsubjectreviews")) return failure(404, "as before Kubernetes 1.28");
  cluster.work();
  const auto path = target.substr(0, target.find('?'));
  const auto parts = base::split(path.substr(path.find("namespaces/")), '/');
  const auto& kind = parts.at(2);
  if (const auto label = cluster.setting("required-label"); method == "POST" && kind == "pods" &&
                                                            !label.empty() &&
                                                            !body["metadata"]["labels"].find(label))
    return failure(400, "admission webhook \"policy\" denied the request: missing label " + label);
  if (parameter(target, "dryRun") == "All") {
    const auto injection = Json::parse(cluster.setting("injection"));
    return with_object(injection ? merged(body, *injection) : body);
  }
  if (method == "POST") return create(cluster, kind, body);
  if (parts.size() == 3) return list(cluster, kind, parameter(target, "labelSelector"));
  const auto& name = parts[3];
  if (method == "GET" && !cluster.allows("get", kind + " " + name))
    return failure(403, fmt::format("{} \"{}\" is forbidden", kind, name));
  const auto now = cluster.find(kind, name);
  if (!now) return failure(404, fmt::format("{} \"{}\" not found", kind, name));
  if (parameter(target, "follow") == "true") {
    const bool has_ended = !cluster.is_running(*now) && cluster.allows("get", "pods/log");
    return has_ended ? ApiResponse{.body = ""} : failure(504, "the log has not ended");
  }
  if (parts.size() > 4)
    return {.body = cluster.log_of(*now, std::stoul(parameter(target, "tailLines")))};
  return method == "GET" ? with_object(*now) : change(cluster, method, kind, *now, body);
}

}  // namespace fake
