// SPDX-License-Identifier: Apache-2.0
#include "commands/stored_target.h"

#include "base/files.h"
#include "commands/run_variables.h"

#include <fmt/format.h>

namespace commands {

namespace {

using base::Json;
using TextsByName = std::map<std::string, std::string>;

run::fs::path target_file(const run::RunStore& store, const std::string& run) {
  return store.run_directory(run) / "target.json";
}

Json texts_to_json(const TextsByName& texts) {
  return Json(Json::Object(texts.begin(), texts.end()));
}

TextsByName texts_from_json(const Json& json) {
  TextsByName texts;
  for (const auto& [name, value] : json.fields())
    texts[name] = value.text();
  return texts;
}

StoredTarget target_from_json(const Json& json) {
  StoredTarget target{.directory = json["directory"].text(),
                      .fingerprints = texts_from_json(json["fingerprints"])};
  for (const auto& [node, place] : json["places"].fields()) {
    target.places[node] = {.name = place["name"].text(),
                           .settings = texts_from_json(place["settings"]),
                           .identity = place["identity"].text(),
                           .boot = place["boot"].text()};
  }
  for (const auto& [name, value] : json["variables"].fields())
    target.variables[name] = value.is_text() ? std::optional(value.text()) : std::nullopt;
  if (const auto& contexts = json["contexts"]; contexts.is_object()) {
    target.contexts = {.variables = texts_from_json(contexts["variables"]),
                       .kube_context = contexts["kube_context"].text(),
                       .kube_server = contexts["kube_server"].text()};
  }
  if (json["writers"].is_object()) target.writers.emplace();
  for (const auto& [path, writers] : json["writers"].fields()) {
    for (const auto& writer : writers.items())
      (*target.writers)[path].insert(writer.text());
  }
  return target;
}

}  // namespace

Json to_json(const StoredTarget& target) {
  auto places = Json::object();
  for (const auto& [node, place] : target.places) {
    places.set(node,
               Json::object({{"name", place.name},
                             {"settings", texts_to_json(place.settings)},
                             {"identity", place.identity},
                             {"boot", place.boot}}));
  }
  auto variables = Json::object();
  for (const auto& [name, value] : target.variables)
    variables.set(name, value ? Json(*value) : Json());

  auto json = Json::object({{"format", kTargetFormat},
                            {"places", places},
                            {"directory", target.directory},
                            {"variables", variables},
                            {"fingerprints", texts_to_json(target.fingerprints)}});
  if (const auto& contexts = target.contexts) {
    json.set("contexts",
             Json::object({{"variables", texts_to_json(contexts->variables)},
                           {"kube_context", contexts->kube_context},
                           {"kube_server", contexts->kube_server}}));
  }
  if (target.writers) {
    auto writers = Json::object();
    for (const auto& [path, of_path] : *target.writers)
      writers.set(path, Json::Array(of_path.begin(), of_path.end()));
    json.set("writers", writers);
  }
  return json;
}

base::Result<void> write_target(const run::RunStore& store,
                                const std::string& run,
                                const StoredTarget& target) {
  return base::write_file(
      target_file(store, run), to_json(target).dump_pretty() + "\n", base::FileMode::secret);
}

base::Result<std::optional<StoredTarget>> read_target(const run::RunStore& store,
                                                      const std::string& run) {
  const auto file = target_file(store, run);
  const auto text = base::read_file(file);
  if (!text && text.error().code == base::ErrorCode::not_found)
    return std::optional<StoredTarget>();
  if (!text) return text.error();
  const auto json = Json::parse(*text);
  const auto format = json ? (*json)["format"].integer() : 0;
  if (format >= 1 && format <= kTargetFormat) {
    auto target = target_from_json(*json);
    forget_secret_values(target);  // format 1 kept a token in a URL's query or path
    if (sets_only_selectors(target)) return std::optional(std::move(target));
  }
  if (format > kTargetFormat) {
    return base::Error(
        base::ErrorCode::refused,
        fmt::format("{} has format {}, from a newer natsctl; use that version for this run",
                    file.string(),
                    format));
  }
  return base::Error(base::ErrorCode::invalid,
                     file.string() +
                         " is damaged, so the run's cluster is unknown; repeat the "
                         "run's original command, which takes the run over");
}

}  // namespace commands
