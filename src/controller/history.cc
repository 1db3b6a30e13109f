// SPDX-License-Identifier: Apache-2.0
#include "controller/history.h"

namespace controller {

namespace {

using base::Json;
using State = platform::ControllerState;

Json to_array(const std::set<std::string>& names) {
  return std::vector(names.begin(), names.end());
}

std::set<std::string> to_set(const Json& json) {
  const auto names = json.texts();
  return {names.begin(), names.end()};
}

std::optional<base::WallTime> to_time(const Json& json) {
  const auto time = base::parse_time(json.text());
  return time ? std::optional(*time) : std::nullopt;
}

}  // namespace

std::string History::text() const {
  auto json = Json::object({{"format", kFormat}, {"variables", variables}});
  if (!last_good_revision.empty()) json.set("last_good_revision", last_good_revision);
  if (stop)
    json.set("stop",
             Json::object({{"state", name_of(stop->state)},
                           {"reason", stop->reason},
                           {"desired", stop->desired}}));
  if (baseline)
    json.set("baseline",
             Json::object({{"inputs", baseline->inputs.to_json()},
                           {"config_loaded", base::format_time(baseline->config_loaded)},
                           {"applications", to_array(baseline->applications)}}));
  if (lockout) {
    auto applications = Json::object();
    for (const auto& [application, pods] : lockout->applications)
      applications.set(application, to_array(pods));
    json.set("lockout",
             Json::object({{"inputs", lockout->inputs.to_json()}, {"applications", applications}}));
  }
  auto by_pod = Json::object();
  for (const auto& [pod, server] : servers)
    by_pod.set(pod,
               Json::object({{"container", server.container},
                             {"variables", server.variables},
                             {"certificates", server.certificates},
                             {"expiry", server.expiry ? base::format_time(*server.expiry) : ""}}));
  json.set("servers", std::move(by_pod));
  return json.dump();
}

History History::read(const std::string& text) {
  const auto parsed = Json::parse(text);
  if (!parsed) return {};
  const auto& json = *parsed;
  if (json["format"].integer() > kFormat) return {.has_newer_format = true};
  History history{.variables = json["variables"].text(),
                  .last_good_revision = json["last_good_revision"].text()};
  if (const auto* stop = json.find("stop"))
    history.stop = {
        (*stop)["state"].text() == name_of(State::refused) ? State::refused : State::failed,
        (*stop)["reason"].text(),
        (*stop)["desired"].text()};
  if (const auto* baseline = json.find("baseline"))
    history.baseline = {Inputs::from_json((*baseline)["inputs"]),
                        to_time((*baseline)["config_loaded"]).value_or(base::WallTime()),
                        to_set((*baseline)["applications"])};
  if (const auto* lockout = json.find("lockout")) {
    history.lockout = {Inputs::from_json((*lockout)["inputs"])};
    for (const auto& [application, pods] : (*lockout)["applications"].fields())
      history.lockout->applications[application] = to_set(pods);
  }
  for (const auto& [pod, server] : json["servers"].fields())
    history.servers[pod] = {server["container"].text(),
                            server["variables"].text(),
                            server["certificates"].text(),
                            to_time(server["expiry"])};
  return history;
}

}  // namespace controller
