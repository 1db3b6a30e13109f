// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/template_sources.h"

#include "base/base64.h"
#include "base/clock.h"
#include "base/units.h"

#include <algorithm>

namespace platform {

namespace {

using base::Json;
using base::Result;

// A volume source that is readable through the API: {"name": …, "items": […]}.
struct Source {
  std::string kind;  // "configmap", "secret"; empty: other
  Json spec;

  std::string name() const { return spec["name"].text(spec["secretName"].text()); }
};

std::vector<Source> sources_of(const Json& volume) {
  std::vector<Source> result;
  const auto add = [&](const Json& from) {
    if (const auto* map = from.find("configMap")) result.push_back({"configmap", *map});
    if (const auto* secret = from.find("secret")) result.push_back({"secret", *secret});
  };
  add(volume);
  for (const auto& source : volume["projected"]["sources"].items())
    add(source);
  return result;
}

// Returns the key of the file that the source mounts as `path`.
std::string key_of(const Source& source, const std::string& path) {
  const auto& items = source.spec["items"].items();
  for (const auto& item : items) {
    if (item["path"].text() == path) return item["key"].text();
  }
  return items.empty() ? path : "";
}

std::vector<ConfigSource> variable_sources(const Json& container) {
  std::vector<ConfigSource> sources;
  for (const auto& variable : container["env"].items()) {
    if (const auto* key = variable["valueFrom"].find("secretKeyRef"))
      sources.push_back({"secret", (*key)["name"].text()});
    if (const auto* key = variable["valueFrom"].find("configMapKeyRef"))
      sources.push_back({"configmap", (*key)["name"].text()});
  }
  return sources;
}

// Skips a source that is missing or forbidden, because the config may not need its variables.
std::map<std::string, std::string> read_env_from(const GetSource& get, const Json& container) {
  std::map<std::string, std::string> variables;
  for (const auto& from : container["envFrom"].items()) {
    const bool is_secret = from.find("secretRef") != nullptr;
    const auto name = from[is_secret ? "secretRef" : "configMapRef"]["name"].text();
    const auto source = get({is_secret ? "secret" : "configmap", name});
    if (!source) continue;
    for (const auto& [key, value] : (*source)["data"].fields()) {
      if (const auto text = is_secret ? base::from_base64(value.text()) : value.text())
        variables[from["prefix"].text() + key] = *text;
    }
  }
  return variables;
}

struct SourceUse {
  Source source;
  Json mount = {};  // null if the source supplies variables
};

std::vector<SourceUse> uses_of_sources(const Json& spec) {
  const auto server = server_container(spec);
  const auto& container = container_in(spec, server);
  std::vector<SourceUse> uses;
  for (const auto& volume : spec["volumes"].items()) {
    for (const auto& mount : container["volumeMounts"].items()) {
      if (mount["name"] != volume["name"]) continue;
      for (const auto& source : sources_of(volume))
        uses.push_back({source, mount});
    }
  }
  const auto add = [&](const char* kind, const Json& reference) {
    if (!reference.is_null()) uses.push_back({{kind, reference}});
  };
  for (const auto& variable : container["env"].items()) {
    add("secret", variable["valueFrom"]["secretKeyRef"]);
    add("configmap", variable["valueFrom"]["configMapKeyRef"]);
  }
  for (const auto& from : container["envFrom"].items()) {
    add("secret", from["secretRef"]);
    add("configmap", from["configMapRef"]);
  }
  return uses;
}

// Returns where the key is mounted, or an empty string if it is not.
std::string path_of(const SourceUse& use, const std::string& key) {
  const auto& items = use.source.spec["items"].items();
  const auto item =
      std::ranges::find(items, key, [](const Json& one) { return one["key"].text(); });
  if (!items.empty() && item == items.end()) return {};
  const auto inside = items.empty() ? key : (*item)["path"].text();
  const plan::fs::path at = use.mount["mountPath"].text();
  if (const auto* sub_path = use.mount.find("subPath")) return sub_path->text() == inside ? at : "";
  return at / inside;
}

}  // namespace

std::vector<FileKey> keys_of_file(const StatefulSet& set,
                                  const plan::ExecutorSpec& spec,
                                  const plan::fs::path& path) {
  const auto file = path.lexically_normal();  // an include is relative to the config
  const auto& pods = set.object["spec"]["template"]["spec"];
  const auto* mount_point = find_mount(container_in(pods, spec.container), file);
  if (mount_point == nullptr) return {};
  const plan::fs::path at = (*mount_point)["mountPath"].text();
  plan::fs::path inside = (*mount_point)["subPath"].text();
  if (file != at) inside /= file.lexically_relative(at);

  std::vector<FileKey> keys;
  for (const auto& volume : pods["volumes"].items()) {
    if (volume["name"].text() != (*mount_point)["name"].text()) continue;
    for (const auto& source : sources_of(volume)) {
      const auto key = key_of(source, inside.string());
      if (!key.empty()) keys.push_back({{source.kind, source.name()}, key});
    }
  }
  return keys;
}

std::vector<SourceReference> find_source_references(const Json& spec) {
  std::vector<SourceReference> references;
  for (const auto& [source, mount] : uses_of_sources(spec)) {
    SourceReference reference{.source = {source.kind, source.name()},
                              .keys = {},
                              .is_optional = source.spec["optional"].boolean(),
                              .is_mounted = !mount.is_null()};
    if (const auto* key = source.spec.find("key")) reference.keys.push_back(key->text());
    for (const auto& item : source.spec["items"].items())
      reference.keys.push_back(item["key"].text());
    references.push_back(std::move(reference));
  }
  return references;
}

std::vector<ConfigSource> config_sources(const StatefulSet& set,
                                         const plan::ExecutorSpec& spec,
                                         const plan::fs::path& config) {
  auto sources =
      variable_sources(container_in(set.object["spec"]["template"]["spec"], spec.container));
  for (const auto& key : keys_of_file(set, spec, config))
    sources.push_back(key.source);
  return sources;
}

Result<std::vector<base::Json>> read_sources(Kubectl& kubectl,
                                             const StatefulSet& set,
                                             const std::string& container) {
  const auto& pods = set.object["spec"]["template"]["spec"];
  const auto& model = container_in(pods, container);
  auto sources = variable_sources(model);
  for (const auto& from : model["envFrom"].items()) {
    if (const auto* map = from.find("configMapRef"))
      sources.push_back({"configmap", (*map)["name"].text()});
    if (const auto* secret = from.find("secretRef"))
      sources.push_back({"secret", (*secret)["name"].text()});
  }

  for (const auto& volume : pods["volumes"].items()) {
    const auto of_volume = sources_of(volume);
    if (of_volume.empty() && !volume.find("emptyDir") && !volume.find("persistentVolumeClaim"))
      return base::Error(base::ErrorCode::not_found,
                         volume["name"].text() + ": cannot detect changes to this type of volume");
    for (const auto& source : of_volume)
      sources.push_back({source.kind, source.name()});
  }

  std::vector<base::Json> objects;
  for (const auto& [kind, name] : sources)
    objects.push_back(TRY(kubectl.get(kind, name, Age::recent)));
  return objects;
}

Result<std::vector<ServerSource>> read_server_sources(Kubectl& kubectl, const Json& spec) {
  std::vector<ServerSource> sources;
  for (const auto& use : uses_of_sources(spec)) {
    const auto name = (use.source.kind == "secret" ? "Secret " : "ConfigMap ") + use.source.name();
    auto source = std::ranges::find(sources, name, &ServerSource::name);
    if (source == sources.end()) {
      auto object = kubectl.get(use.source.kind, use.source.name(), Age::recent);
      if (!object && (object.error().code == base::ErrorCode::not_found ||
                      object.error().code == base::ErrorCode::refused))
        continue;
      source = sources.insert(source, {name, TRY(std::move(object))});
    }
    for (const auto& [key, value] : source->object["data"].fields()) {
      const auto text =
          use.source.kind == "secret" ? TRY(base::from_base64(value.text())) : value.text();
      if (!use.mount.is_null()) {
        if (const auto path = path_of(use, key); !path.empty()) source->files[path] = text;
      } else if (use.source.spec["key"].text(key) == key) {
        source->variables[key] = text;
      }
    }
  }
  return sources;
}

bool is_unchanged_since_creation(Kubectl& kubectl, const Json& source, const Pod& pod) {
  const auto created = base::parse_time(pod.object["metadata"]["creationTimestamp"].text());
  const auto changed = kubectl.change_time(source);
  return created && changed && *changed <= *created + std::chrono::seconds(1);  // 1s resolution
}

bool has_current_sources(Kubectl& kubectl,
                         const StatefulSet& set,
                         const Pod& pod,
                         const std::string& container) {
  if (!pod.running || pod.terminating || pod.revision != set.revision) return false;
  const auto sources = read_sources(kubectl, set, container);
  return sources && std::ranges::all_of(*sources, [&](const Json& source) {
           return is_unchanged_since_creation(kubectl, source, pod);
         });
}

// Any change to the Pod has that effect.
void request_file_sync(Kubectl& kubectl, const std::string& pod) {
  const auto annotations =
      Json::object({{"natsctl/files-synced", base::format_time(base::wall_now())}});
  static_cast<void>(kubectl.patch(
      "pod", pod, Json::object({{"metadata", Json::object({{"annotations", annotations}})}})));
}

bool differs_only_in_config(Kubectl& kubectl, const StatefulSet& set, const Pod& pod) {
  const auto without_checksums = [&](const std::string& revision) -> Result<base::Json> {
    auto pod_template =
        TRY(kubectl.get("controllerrevision", revision, Age::recent))["data"]["spec"]["template"];
    auto metadata = pod_template["metadata"].fields();
    auto annotations = pod_template["metadata"]["annotations"].fields();
    std::erase_if(annotations, [](const auto& field) { return field.first == "checksum/config"; });
    std::erase_if(metadata, [](const auto& field) { return field.first == "annotations"; });
    return base::Json(
        base::Json::Array{pod_template["spec"], base::Json(metadata), base::Json(annotations)});
  };
  if (!pod.is_serving() || pod.revision == set.revision || pod.image != set.image) return false;
  const auto own = without_checksums(pod.revision);
  const auto wanted = without_checksums(set.revision);
  return own && wanted && *own == *wanted;
}

Result<std::optional<MountedFile>> read_mounted_file(Kubectl& kubectl,
                                                     const StatefulSet& set,
                                                     const plan::ExecutorSpec& spec,
                                                     const plan::fs::path& file) {
  for (const auto& [source, key] : keys_of_file(set, spec, file)) {
    const auto object = TRY(kubectl.get(source.kind, source.name, Age::recent));
    const auto* data = object["data"].find(key);
    if (!data) continue;
    auto text = source.kind == "secret" ? TRY(base::from_base64(data->text())) : data->text();
    return std::optional(MountedFile{.text = std::move(text), .source = object});
  }
  return std::optional<MountedFile>();
}

Result<ServerContext> read_pod_context(Kubectl& kubectl, const base::Json& pod) {
  using base::Json;
  plan::ExecutorSpec spec;
  spec.pod = pod["metadata"]["name"].text("template");
  spec.container = server_container(pod["spec"]);
  const StatefulSet set{.object = Json::object({{"spec", Json::object({{"template", pod}})}})};
  return read_template_context(kubectl, set, spec);
}

Result<ServerContext> read_template_context(Kubectl& kubectl,
                                            const StatefulSet& set,
                                            const plan::ExecutorSpec& spec) {
  const auto get = [&](const ConfigSource& source) {
    return kubectl.get(source.kind, source.name, Age::recent);
  };
  return read_template_context(get, set, spec);
}

Result<ServerContext> read_template_context(const GetSource& get,
                                            const StatefulSet& set,
                                            const plan::ExecutorSpec& spec) {
  const auto& container = container_in(set.object["spec"]["template"]["spec"], spec.container);
  ServerContext context;
  context.directory = container["workingDir"].text();
  auto& result = context.environment;
  result = read_env_from(get, container);

  for (const auto& variable : container["env"].items()) {
    const auto& from = variable["valueFrom"];
    const auto field = from["fieldRef"]["fieldPath"].text();
    const auto name = variable["name"].text();
    if (from.is_null()) result[name] = expanded(variable["value"].text(), result);
    if (field == "metadata.name") result[name] = spec.pod;
    if (field == "metadata.namespace") result[name] = set.object["metadata"]["namespace"].text();
    for (const auto* kind : {"secretKeyRef", "configMapKeyRef"}) {
      const auto* key = from.find(kind);
      if (key == nullptr) continue;
      const bool secret = kind == std::string_view("secretKeyRef");
      const auto object = TRY(get({secret ? "secret" : "configmap", (*key)["name"].text()}));
      const auto text = object["data"][(*key)["key"].text()].text();
      result[name] = secret ? TRY(base::from_base64(text)) : text;
    }
  }

  for (const auto& argument : container["args"].texts())
    context.arguments.push_back(expanded(argument, result));
  return context;
}

}  // namespace platform
