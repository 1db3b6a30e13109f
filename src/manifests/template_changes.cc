// SPDX-License-Identifier: Apache-2.0
#include "manifests/template_changes.h"

#include "base/text.h"
#include "plan/image_reference.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>

#include <fmt/format.h>

namespace manifests {

namespace {

using base::Json;

struct Default {
  std::string_view parent;  // the key of the object or its list; empty for any
  std::string_view key;
  std::string_view value;  // as JSON; empty for any
};

constexpr auto kDefaults = std::to_array<Default>({
    {"", "creationTimestamp", ""},
    {"", "defaultMode", "420"},
    {"", "failureThreshold", "3"},
    {"", "initialDelaySeconds", "0"},
    {"", "periodSeconds", "10"},
    {"", "successThreshold", "1"},
    {"", "timeoutSeconds", "1"},
    {"", "terminationMessagePath", R"("/dev/termination-log")"},
    {"", "terminationMessagePolicy", R"("File")"},
    {"annotations", "kubectl.kubernetes.io/restartedAt", ""},  // it outlasts an apply
    {"fieldRef", "apiVersion", R"("v1")"},
    {"hostPath", "type", R"("")"},
    {"httpGet", "path", R"("/")"},
    {"httpGet", "scheme", R"("HTTP")"},
    {"ordinals", "start", "0"},
    {"persistentVolumeClaimRetentionPolicy", "whenDeleted", R"("Retain")"},
    {"persistentVolumeClaimRetentionPolicy", "whenScaled", R"("Retain")"},
    {"ports", "protocol", R"("TCP")"},
    {"resourceFieldRef", "divisor", R"("0")"},
    {"serviceAccountToken", "expirationSeconds", "3600"},
    {"spec", "dnsPolicy", R"("ClusterFirst")"},
    {"spec", "hostIPC", "false"},
    {"spec", "hostNetwork", "false"},
    {"spec", "hostPID", "false"},
    {"spec", "podManagementPolicy", R"("OrderedReady")"},
    {"spec", "restartPolicy", R"("Always")"},
    {"spec", "schedulerName", R"("default-scheduler")"},
    {"spec", "serviceAccount", ""},  // an alias of serviceAccountName
    {"spec", "terminationGracePeriodSeconds", "30"},
    {"spec", "volumeMode", R"("Filesystem")"},
    {"volumeClaimTemplates", "apiVersion", ""},
    {"volumeClaimTemplates", "kind", ""},
    {"volumeClaimTemplates", "status", ""},
    {"volumeMounts", "readOnly", "false"},
});

bool is_default(const std::string& parent, const Json& object, const Json::Field& field) {
  const auto& [key, value] = field;
  if (key == "imagePullPolicy") {
    const auto image = plan::split_image(object["image"].text());
    const bool is_latest = image.tag == "latest" || (image.tag.empty() && image.digest.empty());
    return value.text() == (is_latest ? "Always" : "IfNotPresent");
  }
  return std::ranges::any_of(kDefaults, [&](const Default& known) {
    return known.key == key && (known.parent.empty() || known.parent == parent) &&
           (known.value.empty() || known.value == value.dump());
  });
}

// An empty storageClassName differs from none, and so does a label without a value.
bool is_empty(const std::string& parent, const std::string& key, const Json& value) {
  if (value.is_text())
    return value.text().empty() && key != "storageClassName" && !parent.ends_with("abels");
  return value.is_null() || (value.is_object() && value.fields().empty() && key != "emptyDir") ||
         (value.is_array() && value.items().empty());
}

Json normalized(const Json& value, const std::string& parent) {
  if (value.is_array()) {
    auto list = Json::array();
    for (const auto& item : value.items())
      list.push(normalized(item, parent));
    return list;
  }
  if (!value.is_object()) return value;
  Json::Object fields;
  for (const auto& field : value.fields()) {
    auto kept = normalized(field.second, field.first);
    if (!is_default(parent, value, field) && !is_empty(parent, field.first, kept))
      fields.emplace_back(field.first, std::move(kept));
  }
  std::ranges::sort(fields, {}, &Json::Field::first);
  return Json(std::move(fields));
}

std::string scalar_text(const Json& value) {
  return value.is_null() ? "unset" : value.is_text() ? value.text() : value.dump();
}

std::string item_name(const Json& item) {
  return item["mountPath"].text(item["name"].text(item["metadata"]["name"].text()));
}

bool has_named_items(const Json& list) {
  return std::ranges::none_of(list.items(), [](const Json& one) { return item_name(one).empty(); });
}

class Comparison {
 public:
  std::vector<FieldChange> changes;

  void compare(const std::string& path, const Json& current, const Json& next, bool is_hidden) {
    if (current == next) return;
    if (current.is_object() || next.is_object())
      return compare_objects(path, current, next, is_hidden);
    const bool is_list = current.is_array() || next.is_array();
    if (is_list && has_named_items(current) && has_named_items(next))
      return compare_items(path, current, next);
    if (is_list || is_hidden) return add_without_values(path, current, next);
    const bool is_quantity = path.contains("resources.") || path.ends_with("sizeLimit");
    if (scalar_text(current) == scalar_text(next) ||
        (is_quantity && parse_quantity(current) && parse_quantity(current) == parse_quantity(next)))
      return;
    changes.push_back({path, scalar_text(current) + " → " + scalar_text(next)});
  }

 private:
  void add_without_values(const std::string& path, const Json& current, const Json& next) {
    changes.push_back({path, current.is_null() ? "added" : next.is_null() ? "removed" : "changed"});
  }

  void compare_objects(const std::string& path,
                       const Json& current,
                       const Json& next,
                       bool is_hidden) {
    if (current.fields().empty() && next.fields().empty())
      return add_without_values(path, current, next);
    std::set<std::string> keys;
    for (const auto* object : {&current, &next}) {
      for (const auto& field : object->fields())
        keys.insert(field.first);
    }
    for (const auto& key : keys)
      compare(path + (path.empty() ? "" : ".") + key,
              current[key],
              next[key],
              is_hidden || is_free_text(key));
  }

  void compare_items(const std::string& path, const Json& current, const Json& next) {
    const auto before = changes.size();
    const auto find = [](const Json& list, const Json& item) {
      const auto found = std::ranges::find(list.items(), item_name(item), item_name);
      return found == list.items().end() ? nullptr : &*found;
    };
    const auto path_of = [&](const Json& item) {
      return fmt::format("{}[{}]", path, item_name(item));
    };
    for (const auto& item : current.items()) {
      if (const auto* same = find(next, item))
        compare(path_of(item), item, *same, false);
      else
        add_without_values(path_of(item), item, {});
    }
    for (const auto& item : next.items()) {
      if (find(current, item) == nullptr) add_without_values(path_of(item), {}, item);
    }
    if (changes.size() == before &&
        !std::ranges::equal(current.items(), next.items(), {}, item_name, item_name))
      changes.push_back({path, "reordered"});
  }
};

}  // namespace

Json normalized_spec(const Json& stateful_set) {
  return normalized(stateful_set["spec"], "spec");
}

bool is_free_text(const std::string& key) {
  return key == "value" || key == "args" || key == "command" || key == "annotations" ||
         key == "volumeAttributes";
}

std::optional<double> parse_quantity(const Json& quantity) {
  constexpr std::string_view kPrefixes = "kMGTPE";
  constexpr double kDecimal = 1000;
  constexpr double kBinary = 1024;
  const auto text = scalar_text(quantity);
  const auto end = std::min(text.find_first_not_of("0123456789."), text.size());
  const auto number = base::parse_float(text.substr(0, end));
  const auto suffix = text.substr(end);
  if (!number) return std::nullopt;
  if (suffix.empty()) return *number;
  if (suffix == "m") return *number / kDecimal;
  const auto power = kPrefixes.find(suffix == "Ki" ? 'k' : suffix.front());
  const bool is_binary = suffix.substr(1) == "i";
  if (power == std::string_view::npos || (suffix.size() > 1 && !is_binary)) return std::nullopt;
  return *number * std::pow(is_binary ? kBinary : kDecimal, static_cast<double>(power + 1));
}

std::vector<FieldChange> compare_fields(const Json& current, const Json& next) {
  Comparison comparison;
  comparison.compare({}, current, next, false);
  return std::move(comparison.changes);
}

}  // namespace manifests
