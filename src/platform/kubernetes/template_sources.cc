// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/template_sources.h"

#include "base/base64.h"
#include "base/files.h"

namespace platform {

namespace {

using base::Json;
using base::Result;

// A volume source that is readable through the API: {"name": …, "items": […]}.
struct Source {
  std::string kind;  // "configmap", "secret"; empty: other
  Json spec;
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

}  // namespace

Result<std::optional<MountedFile>> read_mounted_file(Kubectl& kubectl,
                                                     const StatefulSet& set,
                                                     const plan::ExecutorSpec& spec,
                                                     const plan::fs::path& file) {
  const auto& pods = set.object["spec"]["template"]["spec"];
  const Json* mount_point = nullptr;
  for (const auto& mount : container_in(pods, spec.container)["volumeMounts"].items()) {
    const plan::fs::path at = mount["mountPath"].text();
    const bool contains_file = file == at || base::is_below(file, at);
    const bool is_more_specific =
        mount_point == nullptr || at.string().size() > (*mount_point)["mountPath"].text().size();
    if (contains_file && is_more_specific) mount_point = &mount;
  }
  if (mount_point == nullptr) return std::optional<MountedFile>();
  const plan::fs::path at = (*mount_point)["mountPath"].text();
  plan::fs::path inside = (*mount_point)["subPath"].text();
  if (file != at) inside /= file.lexically_relative(at);
  for (const auto& volume : pods["volumes"].items()) {
    if (volume["name"].text() != (*mount_point)["name"].text()) continue;
    for (const auto& source : sources_of(volume)) {
      const auto key = key_of(source, inside.string());
      if (key.empty()) continue;
      const bool secret = source.kind == "secret";
      const auto name = source.spec["name"].text(source.spec["secretName"].text());
      const auto object = TRY(kubectl.get(source.kind, name));
      const auto* data = object["data"].find(key);
      if (!data) continue;
      auto text = secret ? TRY(base::from_base64(data->text())) : data->text();
      return std::optional(MountedFile{.text = std::move(text), .source = object});
    }
  }
  return std::optional<MountedFile>();
}

Result<ServerContext> read_template_context(Kubectl& kubectl,
                                            const StatefulSet& set,
                                            const plan::ExecutorSpec& spec) {
  const auto& container = container_in(set.object["spec"]["template"]["spec"], spec.container);
  ServerContext context;
  context.directory = container["workingDir"].text();
  auto& result = context.environment;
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
      const auto object = TRY(kubectl.get(secret ? "secret" : "configmap", (*key)["name"].text()));
      const auto text = object["data"][(*key)["key"].text()].text();
      result[name] = secret ? TRY(base::from_base64(text)) : text;
    }
  }
  for (const auto& argument : container["args"].texts())
    context.arguments.push_back(expanded(argument, result));
  return context;
}

}  // namespace platform
