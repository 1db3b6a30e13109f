// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/kubectl.h"

#include "base/lease_check.h"
#include "base/process.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/wait.h"
#include "platform/kubernetes/api_proxy.h"
#include "platform/kubernetes/pod.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// Long enough for an API server to be replaced.
constexpr base::nanoseconds kOutageTimeout = std::chrono::minutes(2);
constexpr base::nanoseconds kRetryInterval = std::chrono::seconds(1);
// Time for a new API server to load its authorization rules.
constexpr base::nanoseconds kAuthorizationStartTimeout = std::chrono::seconds(10);
constexpr base::nanoseconds kApiResponseTimeout = std::chrono::seconds(15);
constexpr const char* kJsonType = "application/json";
constexpr const char* kMergePatchType = "application/merge-patch+json";

enum HttpStatus {
  unauthorized = 401,
  forbidden = 403,
  not_found = 404,
  conflict = 409,
  too_many_requests = 429,
  server_error = 500
};

// Returns the API group of a resource that natsctl uses; empty for the core group.
std::string api_group_of(const std::string& resource) {
  if (resource == "leases") return "coordination.k8s.io";
  return resource == "statefulsets" || resource == "controllerrevisions" ? "apps" : "";
}

bool is_success(const net::HttpResponse& response) {
  return response.status / 100 == 2;
}

net::HttpRequest json_request(std::string method,
                              std::string path,
                              const Json& body,
                              std::string type = kJsonType) {
  return {.method = std::move(method),
          .path = std::move(path),
          .body = body.dump(),
          .type = std::move(type)};
}

std::string with_field_manager(const std::string& path) {
  return fmt::format("{}?fieldManager={}", path, kFieldManager);
}

}  // namespace

Error api_error(const net::HttpResponse& response) {
  using Failure = net::HttpResponse::Failure;
  if (response.failure == Failure::canceled) return {ErrorCode::canceled, "canceled"};
  if (response.failure != Failure::none)
    return {ErrorCode::timeout, "the Kubernetes API server is not responding"};

  const auto status = Json::parse(response.body);
  const auto text = status ? (*status)["message"].text() : std::string(base::trim(response.body));
  if (response.status == HttpStatus::not_found) return {ErrorCode::not_found, text};
  if (response.status == HttpStatus::conflict) return {ErrorCode::protocol, text};
  if (response.status == HttpStatus::unauthorized)
    return {ErrorCode::refused, "Kubernetes rejected kubectl's credentials; log in again"};
  if (response.status == HttpStatus::too_many_requests) return {ErrorCode::timeout, text};
  if (response.status < HttpStatus::server_error) return {ErrorCode::refused, text};

  // kubectl reports its own failures as plain text.
  const auto has = [&](const char* part) { return text.contains(part); };
  if (has("getting credentials")) {
    return {ErrorCode::refused,
            text + "; sign in with a kubectl command such as `kubectl version`, and try again"};
  }
  const bool is_permanent = has("no such host") || has("x509: ") || has("admission webhook");
  return {is_permanent ? ErrorCode::io : ErrorCode::timeout,
          status ? text : "the Kubernetes API server cannot be reached: " + text};
}

Kubectl::Kubectl(const plan::ExecutorSpec& spec)
    : scope_(spec.name_space.empty() ? "the kubectl context's namespace"
                                     : "namespace " + spec.name_space),
      proxy_(ApiProxy::of(spec)) {
  if (!spec.context.empty()) scope_ += fmt::format(" (context {})", spec.context);
}

std::string Kubectl::command_prefix(const plan::ExecutorSpec& spec) {
  return base::shell_line(ApiProxy::of(spec)->shown_command());
}

Result<std::vector<std::string>> Kubectl::command_line(const std::vector<std::string>& args) const {
  auto all = TRY(proxy_->command());
  all.insert(all.end(), args.begin(), args.end());
  return all;
}

Result<std::string> Kubectl::send(const net::HttpRequest& request) {
  const auto& clock =
      base::wait_context().clock ? *base::wait_context().clock : base::current_clock();
  const auto key = request.method + " " + request.path;
  auto limited = request;
  limited.timeout = kApiResponseTimeout;

  // Retry denials until this time, because they may come from an API server that is still starting.
  auto denials_end = clock.now();
  std::unique_lock lock(mutex_);
  if (allowed_requests_.contains(key)) denials_end += kAuthorizationStartTimeout;
  const bool has_responded = !allowed_requests_.empty();
  lock.unlock();

  net::HttpResponse response;
  const auto is_final = [&]() -> Result<bool> {
    if (request.method != "GET") TRY(base::confirm_lease());
    response = TRY(proxy_->request(limited));
    // Even a first request is repeated if it is throttled, or waits for the operator to sign in.
    const bool is_delayed = response.status == HttpStatus::too_many_requests ||
                            (response.status == 0 && proxy_->is_signing_in());
    if (is_success(response) || (!has_responded && !is_delayed)) return true;
    if (response.status == HttpStatus::forbidden) return clock.now() >= denials_end;
    denials_end = clock.now() + kAuthorizationStartTimeout;
    return api_error(response).code != ErrorCode::timeout;
  };
  TRY(base::wait_until({"waiting for the Kubernetes API server", kOutageTimeout, kRetryInterval},
                       is_final));

  if (!is_success(response)) return api_error(response);
  lock.lock();
  allowed_requests_.insert(key);
  return std::move(response.body);
}

Result<Json> Kubectl::send_json(const net::HttpRequest& request, Age age) {
  auto body = age == Age::recent ? proxy_->recent(request.path) : std::nullopt;
  if (!body) body = TRY(send(request));
  auto json = Json::parse(*body);
  if (!json) return std::move(json).error().in("the response to " + request.path);
  return json;
}

Result<std::string> Kubectl::name_space() {
  return TRY(proxy_->location()).name_space;
}

Result<std::string> Kubectl::path_of(const std::string& kind, const std::string& name) {
  const auto resource = base::lower(kind) + "s";
  const auto group = api_group_of(resource);
  if (resource == "nodes") return "/api/v1/nodes/" + base::url_encode(name);
  if (resource == "selfsubjectreviews") return "/apis/authentication.k8s.io/v1/" + resource;
  const auto own_namespace = TRY(name_space());
  return fmt::format("{}/v1/namespaces/{}/{}{}",
                     group.empty() ? "/api" : "/apis/" + group,
                     base::url_encode(own_namespace),
                     resource,
                     name.empty() ? "" : "/" + base::url_encode(name));
}

Result<Json> Kubectl::get(const std::string& kind, const std::string& name, Age age) {
  auto path = TRY(path_of(kind, name));
  return send_json({.path = std::move(path)}, age);
}

Result<std::optional<Json>> Kubectl::find_owned(const std::string& kind,
                                                const std::string& name,
                                                const std::string& stateful_set) {
  auto object = get(kind, name);
  if (!object && object.error().code == ErrorCode::not_found) return std::optional<Json>();
  if (!object) return object.error();
  if (belongs_to(*object, stateful_set)) return std::optional(*std::move(object));
  return Error(ErrorCode::invalid,
               fmt::format("{} {} does not belong to StatefulSet {}; natsctl will not modify it, "
                           "so its owner must remove it",
                           kind,
                           name,
                           stateful_set));
}

Result<Json> Kubectl::list(const std::string& kind, const std::string& selector) {
  auto path = TRY(path_of(kind));
  if (!selector.empty()) path += "?labelSelector=" + base::url_encode(selector);
  const auto all = TRY(send_json({.path = std::move(path)}));
  auto items = Json::array();
  for (auto item : all["items"].items()) {
    item.set("kind", kind);  // list items have no kind, but remove() needs it
    items.push(std::move(item));
  }
  const std::lock_guard lock(mutex_);
  list_versions_[kind] = all["metadata"]["resourceVersion"].text();
  return items;
}

std::string Kubectl::list_version(const std::string& kind) {
  const std::lock_guard lock(mutex_);
  return list_versions_[kind];
}

// The first event is all that the caller needs, so it cancels the request.
Result<void> Kubectl::wait_for_change(const std::string& kind,
                                      const std::string& selector,
                                      const std::string& version,
                                      std::chrono::seconds timeout) {
  const auto path = TRY(path_of(kind));
  std::stop_source changed;
  const std::stop_callback on_cancel(base::wait_context().stop, [&] { changed.request_stop(); });
  const base::WaitScope scope({.stop = changed.get_token()});
  const auto response = TRY(proxy_->request(
      {.path = fmt::format("{}?watch=true&labelSelector={}&resourceVersion={}&timeoutSeconds={}",
                           path,
                           base::url_encode(selector),
                           version,
                           timeout.count()),
       .timeout = timeout + kApiResponseTimeout,
       .on_progress = [&](std::size_t, std::size_t) { changed.request_stop(); }}));
  if (is_success(response) || response.failure == net::HttpResponse::Failure::canceled) return {};
  return api_error(response);
}

Result<Json> Kubectl::create(const Json& object) {
  const auto path = TRY(path_of(object["kind"].text()));
  return send_json(json_request("POST", with_field_manager(path), object));
}

Result<Json> Kubectl::try_create(const Json& object) {
  const auto path = TRY(path_of(object["kind"].text()));
  return send_json(json_request("POST", with_field_manager(path) + "&dryRun=All", object));
}

Result<Json> Kubectl::replace(const Json& object) {
  const auto path = TRY(path_of(object["kind"].text(), object["metadata"]["name"].text()));
  return send_json(json_request("PUT", with_field_manager(path), object));
}

Result<Json> Kubectl::patch(const std::string& kind,
                            const std::string& name,
                            const Json& change,
                            Merge merge) {
  const auto path = TRY(path_of(kind, name));
  return send_json(json_request(
      "PATCH",
      with_field_manager(path),
      change,
      merge == Merge::strategic ? "application/strategic-merge-patch+json" : kMergePatchType));
}

Result<Json> Kubectl::try_patch(const std::string& kind,
                                const std::string& name,
                                const Json& change) {
  const auto path = with_field_manager(TRY(path_of(kind, name))) + "&dryRun=All";
  return send_json(json_request("PATCH", path, change, kMergePatchType));
}

Result<void> Kubectl::remove_if(const Json& object,
                                const Json& preconditions,
                                std::optional<std::chrono::seconds> grace) {
  auto options = Json::object(
      {{"apiVersion", "v1"}, {"kind", "DeleteOptions"}, {"preconditions", preconditions}});
  if (grace) options.set("gracePeriodSeconds", std::int64_t{grace->count()});
  const auto path = TRY(path_of(object["kind"].text(), object["metadata"]["name"].text()));
  const auto removed = send(json_request("DELETE", path, options));
  if (removed || removed.error().code == ErrorCode::not_found) return {};
  return removed.error();
}

Result<void> Kubectl::remove(const Json& object, std::optional<std::chrono::seconds> grace) {
  auto removed =
      remove_if(object, Json::object({{"uid", object["metadata"]["uid"].text()}}), grace);
  const bool is_replaced = !removed && removed.error().code == ErrorCode::protocol;
  return is_replaced ? Result<void>() : removed;
}

Result<void> Kubectl::remove_unchanged(const Json& object, std::chrono::seconds grace) {
  const auto& meta = object["metadata"];
  return remove_if(object,
                   Json::object({{"uid", meta["uid"].text()},
                                 {"resourceVersion", meta["resourceVersion"].text()}}),
                   grace);
}

// Not retried, because an unreachable kubelet looks like an API server error.
Result<std::string> Kubectl::logs(const std::string& pod,
                                  const std::string& container,
                                  int lines,
                                  Instance instance) {
  const auto path = TRY(path_of("pod", pod));
  auto response =
      TRY(proxy_->request({.path = fmt::format("{}/log?container={}&tailLines={}&previous={}",
                                               path,
                                               container,
                                               lines,
                                               instance == Instance::previous),
                           .timeout = kApiResponseTimeout}));
  if (!is_success(response)) return api_error(response);
  return std::move(response.body);
}

// The kubelet writes its own errors to the body, so that must be empty.
// Source: kubernetes staging/src/k8s.io/cri-client/pkg/logs/logs.go, ReadLogs
bool Kubectl::has_log_ended(const std::string& pod, const std::string& container) {
  constexpr auto kTimeout = std::chrono::seconds(2);
  const auto path = path_of("pod", pod);
  if (!path) return false;
  const auto response = proxy_->request(
      {.path = fmt::format("{}/log?container={}&tailLines=0&follow=true", *path, container),
       .timeout = kTimeout,
       .max_duration = kTimeout});
  return response && response->failure == net::HttpResponse::Failure::none &&
         is_success(*response) && response->body.empty();
}

Result<std::string> Kubectl::exec(const std::string& pod,
                                  const std::string& container,
                                  const std::vector<std::string>& command,
                                  base::nanoseconds timeout) const {
  auto words = TRY(command_line({"exec", pod, "-c", container, "--"}));
  base::Command process{.argv = std::move(words),
                        .timeout = timeout,
                        .separate_stderr = true,
                        .progress = "waiting for a command in Pod " + pod};
  process.argv.insert(process.argv.end(), command.begin(), command.end());
  auto result = TRY(base::run_command(process));
  if (!result.ok()) return Error(ErrorCode::io, std::string(base::trim(result.errors)));
  return std::move(result.output);
}

Result<base::WallTime> Kubectl::change_time(const Json& object) {
  // Before 1.25, the managedFields timestamp is not updated when a manager changes a value again.
  // Source: kubernetes PR 110058.
  constexpr int kMinMinorVersion = 25;
  const auto minor = TRY(send_json({.path = "/version"}, Age::recent))["minor"].text();  // or "28+"
  if (TRY(base::parse_int(minor.substr(0, minor.find('+')))) < kMinMinorVersion)
    return Error(ErrorCode::io, "Kubernetes before 1.25 does not record the time of each change");

  std::string latest;  // RFC 3339 in UTC sorts by time
  for (const auto& entry : object["metadata"]["managedFields"].items()) {
    if (entry["fieldsV1"].find("f:data")) latest = std::max(latest, entry["time"].text());
  }
  if (latest.empty())
    return Error(
        ErrorCode::io,
        object["metadata"]["name"].text() +
            ": the time of the last change is unknown because the object has no managedFields");
  return TRY(base::parse_time(latest)) + std::chrono::seconds(1);  // round up the truncated time
}

Result<bool> Kubectl::is_allowed(const Permission& permission) {
  const auto parts = base::split(permission.resource, '/');
  const auto own_namespace = TRY(name_space());
  const auto attributes = Json::object({{"namespace", own_namespace},
                                        {"verb", permission.verb},
                                        {"group", api_group_of(parts.front())},
                                        {"resource", parts.front()},
                                        {"subresource", parts.size() > 1 ? parts.back() : ""},
                                        {"name", permission.name}});
  const auto review = Json::object({{"apiVersion", "authorization.k8s.io/v1"},
                                    {"kind", "SelfSubjectAccessReview"},
                                    {"spec", Json::object({{"resourceAttributes", attributes}})}});
  const auto response = TRY(send_json(
      json_request("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", review)));
  return response["status"]["allowed"].boolean();
}

}  // namespace platform
