// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/kubectl.h"

#include "base/process.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/wait.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// while an API server is being replaced
constexpr base::nanoseconds kOutageTimeout = std::chrono::minutes(2);
constexpr base::nanoseconds kRetryInterval = std::chrono::seconds(1);
// until its authorization rules are loaded
constexpr base::nanoseconds kAuthorizationStartTimeout = std::chrono::minutes(1);

std::vector<std::string> base_command(const plan::ExecutorSpec& spec) {
  std::vector<std::string> command_line = {spec.kubectl.empty() ? "kubectl" : spec.kubectl};
  const auto add = [&](const char* flag, const std::string& value) {
    if (!value.empty()) command_line.insert(command_line.end(), {flag, value});
  };
  add("--kubeconfig", spec.kubeconfig.string());
  add("--context", spec.context);
  add("--namespace", spec.name_space);
  return command_line;
}

// Returns the API path of an object. Supports only the namespaced kinds that natsctl deletes.
std::string path_of(const Json& object) {
  const auto version = object["apiVersion"].text();
  auto kind = base::lower(object["kind"].text()) + "s";
  return fmt::format("{}/{}/namespaces/{}/{}/{}",
                     version.find('/') == std::string::npos ? "/api" : "/apis",
                     version,
                     object["metadata"]["namespace"].text(),
                     kind,
                     object["metadata"]["name"].text());
}

bool has_any(const std::string& text, const std::vector<std::string>& fragments) {
  return std::any_of(fragments.begin(), fragments.end(), [&](const std::string& part) {
    return text.find(part) != std::string::npos;
  });
}

}  // namespace

bool is_unavailable(const std::string& errors) {
  return has_any(errors,
                 {"was refused",
                  "connection refused",
                  "Unable to connect to the server",
                  "connection reset by peer",
                  "unexpected EOF",
                  "http2: ",
                  "i/o timeout",
                  "TLS handshake timeout",
                  "Client.Timeout",
                  "context deadline exceeded",
                  "(ServiceUnavailable)",
                  "(Timeout)",
                  "(ServerTimeout)",
                  "(TooManyRequests)",
                  "apiserver not ready",
                  "etcdserver: "}) &&
         errors.find("no such host") == std::string::npos &&
         errors.find("x509: ") == std::string::npos;
}

Error kubectl_error(const std::string& errors) {
  const auto text = std::string(base::trim(errors));
  const auto code = [&] {
    if (has_any(text, {"(NotFound)", "not found in pod"})) return ErrorCode::not_found;
    if (has_any(text, {"(Conflict)", "(AlreadyExists)"})) return ErrorCode::protocol;
    if (is_unavailable(text)) return ErrorCode::timeout;
    if (has_any(text, {"Error from server", "must be logged in", "error: context "}))
      return ErrorCode::refused;
    return ErrorCode::io;
  }();
  if (text.find("(Forbidden)") != std::string::npos)
    return {code, text + "; examples/statefulset/rbac.yml grants the required permissions"};
  return {code, text};
}

Kubectl::Kubectl(const plan::ExecutorSpec& spec)
    : base_command_(base_command(spec)),
      scope_(spec.name_space.empty() ? "the namespace of kubectl's context"
                                     : "namespace " + spec.name_space) {
  if (!spec.context.empty()) scope_ += fmt::format(" (context {})", spec.context);
}

std::string Kubectl::command_prefix(const plan::ExecutorSpec& spec) {
  return base::shell_line(base_command(spec));
}

std::vector<std::string> Kubectl::command_line(const std::vector<std::string>& args) const {
  auto all = base_command_;
  all.insert(all.end(), args.begin(), args.end());
  return all;
}

bool Kubectl::may_be_starting(const std::string& request, const std::string& errors) const {
  if (errors.find("(Forbidden)") == std::string::npos) return false;
  return succeeded_requests_.contains(request) ||
         (last_outage_ &&
          std::chrono::steady_clock::now() - *last_outage_ < kAuthorizationStartTimeout);
}

Result<std::string> Kubectl::run(const std::vector<std::string>& args,
                                 const std::string& input,
                                 base::nanoseconds timeout) {
  base::Command command{.argv = command_line(args), .timeout = timeout};
  command.input = input;
  command.separate_stderr = true;
  command.progress = "waiting for kubectl " + args.front();

  const auto request = args.front() + " " + (args.size() > 1 ? args[1] : "");
  Result<base::CommandResult> result = base::CommandResult();
  const auto is_final = [&] {
    result = base::run_command(command);
    const bool is_down = result ? !result->ok() && is_unavailable(result->errors)
                                : result.error().code == ErrorCode::timeout;
    if (is_down) last_outage_ = std::chrono::steady_clock::now();
    const bool is_starting = result && !result->ok() && may_be_starting(request, result->errors);
    return (!is_down && !is_starting) || succeeded_requests_.empty();
  };
  TRY(base::wait_until({"waiting for the Kubernetes API server", kOutageTimeout, kRetryInterval},
                       is_final));
  if (!result && result.error().code == ErrorCode::not_found) {
    return Error(
        ErrorCode::not_found,
        fmt::format(
            "{} not found; install kubectl (Debian: kubernetes-client), or set executor.kubectl",
            base_command_.front()));
  }
  if (!result) return std::move(result).error();
  if (!result->ok()) return kubectl_error(result->errors);
  succeeded_requests_.insert(request);
  return std::move(result->output);
}

Result<Json> Kubectl::run_json(const std::vector<std::string>& args, const std::string& input) {
  const auto text = TRY(run(args, input));
  auto json = Json::parse(text);
  if (!json) return std::move(json).error().in("kubectl " + args.front());
  return json;
}

Result<Json> Kubectl::get(const std::string& kind, const std::string& name) {
  return run_json({"get", kind, name, "-o", "json"});
}

// kubectl hides managedFields from 1.21 on, except in raw responses.
Result<base::WallTime> Kubectl::change_time(const Json& object) {
  // Before 1.25, the time stays when a manager changes a value again. Source: kubernetes PR 110058.
  constexpr int kMinMinorVersion = 25;
  const std::string minor(TRY(run_json({"get", "--raw", "/version"}))["minor"].text());  // or "28+"
  if (TRY(base::parse_int(minor.substr(0, minor.find('+')))) < kMinMinorVersion)
    return Error(ErrorCode::io, "Kubernetes before 1.25 does not record the time of each change");
  const auto path = fmt::format("/api/v1/namespaces/{}/{}s/{}",
                                object["metadata"]["namespace"].text(),
                                base::lower(object["kind"].text()),
                                object["metadata"]["name"].text());
  const auto raw = TRY(run_json({"get", "--raw", path}));
  std::string latest;  // RFC 3339 in UTC sorts by time
  for (const auto& entry : raw["metadata"]["managedFields"].items()) {
    if (entry["fieldsV1"].find("f:data"))
      latest = std::max(latest, std::string(entry["time"].text()));
  }
  if (latest.empty()) return Error(ErrorCode::io, path + ": has no managedFields");
  return TRY(base::parse_time(latest)) + std::chrono::seconds(1);  // it has whole seconds
}

Result<Json> Kubectl::list(const std::string& kind, const std::string& selector) {
  std::vector<std::string> args = {"get", kind, "-o", "json"};
  if (!selector.empty()) args.insert(args.end(), {"-l", selector});
  return run_json(args);
}

Result<Json> Kubectl::create(const Json& object) {
  return run_json({"create", "-o", "json", "-f", "-"}, object.dump());
}

Result<Json> Kubectl::permissions_in(const std::string& name_space) {
  const auto review = Json::object({{"apiVersion", "authorization.k8s.io/v1"},
                                    {"kind", "SelfSubjectRulesReview"},
                                    {"spec", Json::object({{"namespace", name_space}})}});
  const auto response = TRY(create(review));
  return response["status"];
}

Result<Json> Kubectl::replace(const Json& object) {
  return run_json({"replace", "-o", "json", "-f", "-"}, object.dump());
}

Result<Json> Kubectl::patch(const std::string& kind,
                            const std::string& name,
                            const Json& change,
                            const std::string& patch_type) {
  return run_json({"patch", kind, name, "--type", patch_type, "-o", "json", "-p", change.dump()});
}

Result<void> Kubectl::remove_if(const Json& object,
                                const Json& preconditions,
                                std::optional<std::chrono::seconds> grace) {
  auto options = Json::object(
      {{"apiVersion", "v1"}, {"kind", "DeleteOptions"}, {"preconditions", preconditions}});
  if (grace) options.set("gracePeriodSeconds", std::int64_t{grace->count()});
  const auto removed = run({"delete", "--raw", path_of(object), "-f", "-"}, options.dump());
  if (removed || removed.error().code == ErrorCode::not_found) return {};
  return removed.error();
}

Result<void> Kubectl::remove(const Json& object, std::optional<std::chrono::seconds> grace) {
  auto removed =
      remove_if(object, Json::object({{"uid", object["metadata"]["uid"].text()}}), grace);
  const bool is_replaced = !removed && removed.error().code == ErrorCode::protocol;
  return is_replaced ? Result<void>() : removed;
}

Result<void> Kubectl::remove_unchanged(const Json& object) {
  const auto& meta = object["metadata"];
  return remove_if(object,
                   Json::object({{"uid", meta["uid"].text()},
                                 {"resourceVersion", meta["resourceVersion"].text()}}),
                   std::nullopt);
}

}  // namespace platform
