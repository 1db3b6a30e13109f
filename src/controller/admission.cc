// SPDX-License-Identifier: Apache-2.0
#include "controller/admission.h"

#include "base/first_few.h"
#include "base/text.h"
#include "net/http_client.h"

#include <fmt/format.h>

namespace controller {

namespace {

using base::Json;

constexpr int kForbidden = 403;
constexpr int kTooManyRequests = 429;  // which every evictor tries again

Json admitted() {
  return Json::object({{"allowed", true}});
}

Json denied(int code, const std::string& message) {
  return Json::object(
      {{"allowed", false}, {"status", Json::object({{"code", code}, {"message", message}})}});
}

Json review_eviction(const Json& request, const Workload& workload, const Admission& admission) {
  const bool is_dry_run =
      request["dryRun"].boolean() || !request["object"]["deleteOptions"]["dryRun"].items().empty();
  if (is_dry_run || !workload.why_not_served().empty()) return admitted();
  for (const auto& pod : workload.pods) {
    // The cluster does without any other Pod already.
    if (pod.name != request["name"].text() || !pod.ready || pod.terminating) continue;
    if (admission.evictions.request(pod.uid, admission.now)) break;
    const auto& status = workload.status;
    return denied(
        kTooManyRequests,
        fmt::format("NATS cannot do without {} yet. {}",
                    pod.name,
                    status.state == platform::ControllerState::current ? "natsctl prepares that."
                                                                       : status.text()));
  }
  return admitted();
}

// A Scale omits a count of zero. With that count, no server goes on without the data of the others.
Json review_count(const Json& request, const Workload& workload, const Admission& admission) {
  const auto count = request["object"]["spec"]["replicas"].integer();
  auto response = admitted();
  if (count == 0 || count >= request["oldObject"]["spec"]["replicas"].integer()) return response;
  std::vector<std::string> holders;
  std::vector<std::string> leaving;
  std::vector<std::string> warnings;
  for (const auto& pod : workload.pods) {
    if (platform::ordinal_of(pod.name) < count) continue;
    leaving.push_back(pod.name);
    const auto streams = admission.count_streams(pod);
    if (!streams)
      warnings.push_back(fmt::format("natsctl cannot see whether {} has streams", pod.name));
    if (streams && *streams > 0) holders.push_back(pod.name);
  }
  if (!warnings.empty()) response.set("warnings", warnings);
  if (holders.empty()) return response;
  return denied(
      kForbidden,
      fmt::format("The streams of {} would be lost. This moves them, and says when to lower the "
                  "replicas: natsctl replace {} --statefulset {} --namespace {}",
                  base::first_few(holders, 3),
                  base::join(leaving, ","),
                  workload.set.name,
                  request["namespace"].text()));
}

}  // namespace

Json answer_review(const Json& review, const Admission& admission) {
  const auto& request = review["request"];
  const bool is_eviction = request["subResource"].text() == "eviction";
  const auto name =
      is_eviction ? platform::stateful_set_of(request["name"].text()) : request["name"].text();
  auto response = admitted();
  for (const auto& workload : admission.workloads) {
    if (workload.set.name != name ||
        workload.set.object["metadata"]["namespace"] != request["namespace"])
      continue;
    response = is_eviction ? review_eviction(request, workload, admission)
                           : review_count(request, workload, admission);
  }
  response.set("uid", request["uid"]);
  return Json::object(
      {{"apiVersion", "admission.k8s.io/v1"}, {"kind", "AdmissionReview"}, {"response", response}});
}

base::Result<std::int64_t> count_streams_of(const platform::Pod& pod) {
  constexpr int kDefaultPort = 8222;
  constexpr std::size_t kMaxBytes = 64 * 1024;
  if (!pod.running) return base::Error(base::ErrorCode::not_found, "it does not run");
  net::HttpClient::Server server{
      .host = pod.address, .port = kDefaultPort, .max_response_bytes = kMaxBytes};
  const auto& spec = pod.object["spec"];
  for (const auto& port :
       platform::container_in(spec, platform::server_container(spec))["ports"].items()) {
    if (port["name"].text().starts_with("monitor"))
      server.port = static_cast<int>(port["containerPort"].integer());
  }
  const auto limit = std::chrono::seconds(1);
  const auto response = net::HttpClient(std::move(server))
                            .request({.path = "/jsz", .timeout = limit, .max_duration = limit});
  return TRY(Json::parse(response.body))["streams"].integer();
}

}  // namespace controller
