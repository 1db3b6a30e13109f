// SPDX-License-Identifier: Apache-2.0
#include "manifests/rendered.h"

#include "base/base64.h"
#include "base/text.h"
#include "base/yaml.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <fmt/format.h>

namespace manifests {

namespace {

using base::Json;

constexpr auto kKinds = std::to_array<std::string_view>({"StatefulSet",
                                                         "ConfigMap",
                                                         "Secret",
                                                         "Certificate",
                                                         "ExternalSecret",
                                                         "SealedSecret",
                                                         "List"});

// The API has only strings at and below these keys.
constexpr auto kTextKeys = std::to_array<std::string_view>({"annotations",
                                                            "args",
                                                            "command",
                                                            "data",
                                                            "key",
                                                            "labels",
                                                            "matchLabels",
                                                            "name",
                                                            "namespace",
                                                            "nodeSelector",
                                                            "path",
                                                            "secretName",
                                                            "stringData",
                                                            "subPath",
                                                            "value",
                                                            "values"});

// Kubernetes reads YAML 1.1, in which 0644 is octal.
Json to_typed_scalar(const std::string& text) {
  if (text == "true" || text == "false") return text == "true";
  constexpr int kOctal = 8;
  constexpr int kDecimal = 10;
  std::int64_t number = 0;
  const auto* end = std::to_address(text.end());
  const auto read =
      std::from_chars(text.data(), end, number, text.starts_with('0') ? kOctal : kDecimal);
  return read.ec == std::errc() && read.ptr == end ? Json(number) : Json(text);
}

Json to_object(const base::Yaml& yaml, bool is_text = false) {
  using Kind = base::Yaml::Kind;
  if (yaml.kind() == Kind::scalar)
    return is_text ? Json(yaml.unchecked_text()) : to_typed_scalar(yaml.unchecked_text());
  if (yaml.kind() == Kind::list) {
    Json::Array items;
    for (const auto& item : yaml.items())
      items.push_back(to_object(item, is_text));
    return items;
  }
  if (yaml.kind() != Kind::map) return {};
  Json::Object fields;
  for (const auto& [key, value] : yaml.fields())
    fields.emplace_back(key, to_object(value, is_text || std::ranges::contains(kTextKeys, key)));
  return Json(std::move(fields));
}

struct Document {
  int first_line = 0;  // the number of lines before it
  std::string text = {};
  std::string kind = {};  // empty if no line has just that key
  bool has_content = false;
};

// An umbrella chart's output can exceed the limit of a YAML file, mostly with definitions of custom
// resources. Splitting it first lets the reader skip those.
std::vector<Document> split_documents(const std::string& text) {
  std::vector<Document> documents(1);
  int number = 0;
  for (const auto& line : base::split(text, '\n')) {
    ++number;
    if (base::trim(line.substr(0, line.find(" #"))) == "---" && line.starts_with('-')) {
      documents.push_back({.first_line = number});
      continue;
    }
    auto& document = documents.back();
    document.text += line + "\n";
    const auto content = base::trim(line);
    document.has_content |= !content.empty() && !content.starts_with('#');
    if (line.starts_with("kind: ") && line.find_first_of("\"'#") == std::string::npos)
      document.kind = base::trim(content.substr(content.find(' ')));
  }
  return documents;
}

base::Result<void> add_object(Rendered& rendered, Json object) {
  const auto kind = object["kind"].text();
  if (kind == "List") {
    for (const auto& item : object["items"].items())
      TRY(add_object(rendered, item));
    return {};
  }
  if (!std::ranges::contains(kKinds, kind)) return {};
  if (kind == "Secret") {
    auto data = object["data"];
    for (const auto& [key, value] : data.fields()) {
      if (base::from_base64(base::replace_all(value.text(), "\n", ""))) continue;
      return base::Error(
          base::ErrorCode::invalid,
          fmt::format("Secret {}: data.{} is not base64; use stringData for plain text",
                      object["metadata"]["name"].text(),
                      key));
    }
    for (const auto& [key, value] : object["data"].fields())
      data.set(key, base::replace_all(value.text(), "\n", ""));
    for (const auto& [key, value] : object["stringData"].fields())
      data.set(key, base::to_base64(value.text()));
    object.set("data", std::move(data));
    object.set("stringData", {});
  }
  rendered.objects.push_back(std::move(object));
  return {};
}

}  // namespace

// As with `kubectl apply`, the last of several equal objects counts.
const Json* Rendered::find(const std::string& kind,
                           const std::string& name,
                           const std::string& name_space) const {
  const auto found = std::ranges::find_last_if(objects, [&](const Json& object) {
    const auto& meta = object["metadata"];
    return base::equals_ignoring_case(object["kind"].text(), kind) && meta["name"].text() == name &&
           (name_space.empty() || meta["namespace"].text(name_space) == name_space);
  });
  return found.empty() ? nullptr : &found.front();
}

std::vector<platform::StatefulSet> Rendered::servers() const {
  std::vector<platform::StatefulSet> sets;
  for (const auto& object : objects) {
    const auto container = platform::server_container(object["spec"]["template"]["spec"]);
    if (object["kind"].text() == "StatefulSet" && !container.empty())
      sets.push_back(platform::read_stateful_set(object, container));
  }
  return sets;
}

bool Rendered::generates_secret(const std::string& name) const {
  return std::ranges::any_of(objects, [&](const Json& object) {
    const auto kind = object["kind"].text();
    const auto own = object["metadata"]["name"].text();
    return (kind == "Certificate" && object["spec"]["secretName"].text() == name) ||
           (kind == "ExternalSecret" && object["spec"]["target"]["name"].text(own) == name) ||
           (kind == "SealedSecret" && own == name);
  });
}

bool looks_like_manifests(const std::string& text) {
  return text.contains("kind: StatefulSet\n") || text.contains(R"("kind": "StatefulSet")");
}

base::Result<Rendered> parse_manifests(const std::string& file, const std::string& text) {
  Rendered rendered;
  for (const auto& document : split_documents(text)) {
    if (!document.has_content ||
        (!document.kind.empty() && !std::ranges::contains(kKinds, document.kind)))
      continue;
    base::Problems problems;
    const auto parts = base::Yaml::read_all(file, document.text, problems);
    for (auto& problem : problems)
      problem.line += document.first_line;
    if (!problems.empty()) return base::Error(base::ErrorCode::invalid, problems.front().text());
    for (const auto& part : parts) {
      if (auto added = add_object(rendered, to_object(part)); !added)
        return std::move(added).error().in(file);
    }
  }
  return rendered;
}

}  // namespace manifests
