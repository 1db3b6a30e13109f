// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/helm_values.h"

#include "base/base64.h"
#include "plan/image_reference.h"
#include "platform/gunzip.h"

#include <regex>

namespace platform {

namespace {

using base::Json;

// The values of an image, such as those below container.image.
struct ImageValues {
  std::string path;  // "container.image."
  Json values;
};

Json with_overrides(const Json& defaults, const Json& overrides) {
  if (!defaults.is_object() || !overrides.is_object()) return overrides;
  auto values = defaults;
  for (const auto& [key, value] : overrides.fields())
    values.set(key, with_overrides(defaults[key], value));
  return values;
}

// Returns whether the values specify this image. Ignores the registry, which may be set elsewhere.
bool selects_image(const Json& values, const std::string& image) {
  if (const auto full = values["fullImageName"].text(); !full.empty()) return full == image;
  const auto digest = values["digest"].text();
  const auto name =
      values["repository"].text() + (digest.empty() ? ":" + values["tag"].text() : "@" + digest);
  return image == name || image.ends_with("/" + name);
}

void find_image_values(const Json& values,
                       const std::string& path,
                       const std::string& image,
                       std::vector<ImageValues>& found) {
  if (selects_image(values, image)) found.push_back({path, values});
  for (const auto& [key, below] : values.fields()) {
    if (below.is_object()) find_image_values(below, path + key + ".", image, found);
  }
}

std::vector<ImageValues> find_image_values(const Json& release, const std::string& image) {
  const auto& defaults = release["chart"]["values"];
  const auto& own = release["config"];
  std::vector<ImageValues> found;
  find_image_values(own.is_null() ? defaults : with_overrides(defaults, own), "", image, found);
  return found;
}

// Helm treats a comma as a value separator and a leading dash as an option.
bool is_plain_value(const std::string& text) {
  constexpr std::size_t kMaxLength = 1000;
  static const std::regex plain(R"(\w[\w.:/@+-]*)");
  return text.size() <= kMaxLength && std::regex_match(text, plain);
}

}  // namespace

Json read_helm_release(Kubectl& kubectl, const StatefulSet& set) {
  const auto& meta = set.object["metadata"];
  const auto name = meta["annotations"][kHelmRelease].text();
  if (!is_object_name(name) ||
      meta["annotations"]["meta.helm.sh/release-namespace"] != meta["namespace"])
    return {};
  const auto secrets = kubectl.list("secret", "owner=helm,status=deployed,name=" + name);
  if (!secrets || secrets->items().size() != 1) return {};
  // The release is base64-encoded twice: by Helm and by Kubernetes.
  const auto stored = base::from_base64(secrets->items().front()["data"]["release"].text());
  const auto archive = stored ? base::from_base64(*stored) : stored;
  const auto text = gunzip(archive ? *archive : "", base::limits::kKubernetesReply);
  const auto release = Json::parse(text ? *text : "");
  return release ? *release : Json();
}

std::string official_chart_version(const Json& release) {
  const auto& chart = release["chart"]["metadata"];
  const auto version = chart["version"].text();
  const bool is_official =
      chart["name"].text() == "nats" && chart["home"].text().ends_with("github.com/nats-io/k8s");
  return is_official && is_plain_value(version) ? version : "";
}

bool sets_image(const Json& release, const std::string& image) {
  return !find_image_values(release, image).empty();
}

std::vector<std::string> values_for_image(const Json& release,
                                          const std::string& former_image,
                                          const std::string& image) {
  const auto found = find_image_values(release, former_image);
  if (found.size() != 1) return {};
  const auto& [path, values] = found.front();
  if (!is_plain_value(path + image)) return {};

  const auto name = plan::split_image(image);
  const bool has_full_name = !values["fullImageName"].text().empty();
  if (has_full_name || name.repository != plan::split_image(former_image).repository ||
      name.repository == image) {
    if (!has_full_name && official_chart_version(release).empty()) return {};
    return {path + "fullImageName=" + image};
  }
  if (name.tag.empty()) {
    if (!values.find("digest") && official_chart_version(release).empty()) return {};
    return {path + "digest=" + name.digest};
  }

  // Put any digest in `tag`. Setting `digest` would drop the tag and change the template again.
  std::vector<std::string> result = {path + "tag=" + image.substr(name.repository.size() + 1)};
  if (!values["digest"].text().empty()) result.push_back(path + "digest=");
  return result;
}

}  // namespace platform
