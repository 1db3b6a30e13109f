// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "plan/source.h"
#include "plan/values.h"

#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace plan {

// Reads and writes one type of plan value, and describes it in the JSON Schema. `read` expands
// variables and `write` escapes them, so text reported by a server is never interpreted as a
// variable (invariant I30).
template <class V>
struct Codec {
  base::Json schema;  // JSON Schema of the value
  std::function<void(V&, const base::Yaml&, Source&)> read;
  // Serializes the value. Returns null if the key should be omitted from the plan file.
  std::function<base::Json(const V&, const fs::path& directory)> write;
};

using TextReader = std::function<base::Result<std::string>(std::string_view)>;  // see values.h

// Returns a codec for a text that `reader` checks and normalizes, if it is set.
Codec<std::string> text_value(const TextReader& reader = nullptr);
Codec<std::string> argument_value();  // a command argument; must not start with '-'
// Returns a codec for a list, which may also be written as for an option: "a, b".
Codec<std::vector<std::string>> list_value(const TextReader& read_item = nullptr);
// Returns a codec for a list whose items may contain commas. A scalar is a single item.
Codec<std::vector<std::string>> texts_value();
// Returns a codec for a file path. Reading makes the path absolute. Writing makes it relative again
// if it is inside the plan's directory.
Codec<fs::path> path_value(PathOn host = PathOn::this_machine);
Codec<Address> address_value();  // "host:port", {host: …, port: …}, or only the port
Codec<base::nanoseconds> duration_value();
Codec<std::uint64_t> size_value();  // bytes, more than 0
Codec<int> number_value(int min, int max);
Codec<bool> flag_value();

// Returns a codec for a node name. Only names that are safe to use in step IDs, file names and logs
// are accepted.
Codec<std::string> name_value();
bool is_node_name(std::string_view text);

// Reads an expanded scalar with `reader`. If that fails, reports the error and keeps `value`.
template <class V, class Reader>
void read_scalar(V& value, const base::Yaml& scalar, const Reader& reader) {
  const auto text = scalar.text();
  if (scalar.kind() != base::Yaml::Kind::scalar) return;
  auto result = reader(text);
  if (result) {
    value = *std::move(result);
  } else {
    scalar.add_problem(result.error().what);
  }
}

// Returns the JSON Schema with the other forms that the reader accepts: a variable for a scalar, a
// text for a list, and no value for a list or a map.
base::Json with_other_forms(base::Json schema);

void add_choice_problem(const base::Yaml& yaml,
                        const std::string& text,
                        const std::vector<std::string>& names);

// Returns a codec for an enum that is written as one of `words`.
template <class E>
Codec<E> choice_value(const std::vector<std::pair<std::string, E>>& words) {
  std::vector<std::string> names;
  for (const auto& [name, value] : words)
    names.push_back(name);
  return {base::Json::object({{"enum", base::Json(names)}}),
          [words, names](E& value, const base::Yaml& yaml, Source& source) {
            const auto scalar = source.expanded(yaml);
            const auto text = scalar.text();
            for (const auto& [name, candidate] : words) {
              if (name == text) value = candidate;
            }
            if (std::find(names.begin(), names.end(), text) == names.end())
              add_choice_problem(scalar, text, names);
          },
          [words](const E& value, const fs::path&) -> base::Json {
            for (const auto& [name, candidate] : words) {
              if (candidate == value) return name;
            }
            return nullptr;
          }};
}

}  // namespace plan
