// SPDX-License-Identifier: Apache-2.0
#include "plan/codec.h"

#include "base/printable.h"
#include "base/text.h"
#include "base/values.h"

#include <algorithm>

#include <fmt/format.h>

namespace plan {

namespace {

base::Json schema_of(const char* type) {
  return base::Json::object({{"type", type}});
}

// The inverse of Source::text(). Doubles a trailing newline, because the YAML reader drops one.
base::Json escaped_text(const std::string& text) {
  return escape_variables(text.ends_with('\n') ? text + '\n' : text);
}

// Returns the path relative to `directory` if it is inside, otherwise unchanged.
std::string written_path(const fs::path& path, const fs::path& directory) {
  const auto relative = path.lexically_relative(directory);
  if (directory.empty() || relative.empty() || *relative.begin() == "..") return path.string();
  return (starts_at_home(relative) ? "." / relative : relative).string();
}

void read_address_map(Address& address, const base::Yaml& yaml, Source& source) {
  base::YamlMap map(yaml);
  if (const auto host = map.optional("host")) address.host = source.text(host);
  if (const auto port = map.optional("port"))
    address.port = static_cast<int>(source.expanded(port).number_between(1, 65535));
  map.finish();
}

}  // namespace

Codec<std::string> text_value(const TextReader& reader) {
  return {schema_of("string"),
          [reader](std::string& value, const base::Yaml& yaml, Source& source) {
            value = source.text(yaml);
            if (reader) read_scalar(value, source.expanded(yaml), reader);
          },
          [](const std::string& value, const fs::path&) { return escaped_text(value); }};
}

Codec<std::string> argument_value() {
  auto codec = text_value(read_argument);
  codec.schema.set("pattern", "^[^-]");
  return codec;
}

bool is_node_name(std::string_view text) {
  constexpr std::string_view kPunctuation = "_.:@+-";
  return !text.empty() && text.front() != '.' && text.front() != '-' &&
         base::printable(text) == text && std::ranges::all_of(text, [&](unsigned char c) {
           return std::isalnum(c) != 0 || c >= 0x80 ||
                  std::ranges::contains(kPunctuation, static_cast<char>(c));
         });
}

Codec<std::string> name_value() {
  auto codec = text_value();
  codec.schema.set("pattern", R"(^(?![.-])([\w.:@+-]|[^\x00-\x7f])+$)");
  codec.read = [](std::string& value, const base::Yaml& written, Source& source) {
    const auto yaml = source.expanded(written);
    value = yaml.text();
    if (yaml.kind() != base::Yaml::Kind::scalar) return;
    if (const auto argument = read_argument(value); !argument) {
      yaml.add_problem(argument.error().what);
    } else if (!is_node_name(value)) {
      yaml.add_problem(fmt::format("invalid node name '{}'", value),
                       "use letters, digits and _.:@+-, and do not start with '.' or '-'");
    } else if (value == "cluster") {
      yaml.add_problem("the node name 'cluster' is reserved",
                       "natsctl uses this name for cluster-wide steps");
    }
  };
  return codec;
}

Codec<std::vector<std::string>> texts_value() {
  using Texts = std::vector<std::string>;
  return {base::Json::object({{"type", "array"}, {"items", schema_of("string")}}),
          [](Texts& value, const base::Yaml& yaml, Source& source) {
            value.clear();
            if (yaml.kind() == base::Yaml::Kind::scalar) {
              value.push_back(source.text(yaml));
              return;
            }
            for (const auto& item : yaml.items())
              value.push_back(source.text(item));
          },
          [](const Texts& value, const fs::path&) {
            auto list = base::Json::array();
            for (const auto& text : value)
              list.push(escaped_text(text));
            return list;
          }};
}

Codec<std::vector<std::string>> list_value(const TextReader& read_item) {
  auto codec = texts_value();
  codec.read = [read_item](
                   std::vector<std::string>& value, const base::Yaml& yaml, Source& source) {
    value.clear();
    for (const auto& item : source.list(yaml)) {
      value.push_back(item.text());
      if (read_item) read_scalar(value.back(), item, read_item);
    }
  };
  return codec;
}

Codec<fs::path> path_value(PathOn host) {
  return {
      schema_of("string"),
      [host](fs::path& value, const base::Yaml& yaml, Source& source) {
        read_scalar(
            value, source.expanded(yaml), [&](const std::string& text) -> base::Result<fs::path> {
              return (source.directory / TRY(read_path(text, host, source.variables.environment)))
                  .lexically_normal();
            });
      },
      [](const fs::path& value, const fs::path& directory) {
        return escaped_text(written_path(value, directory));
      }};
}

Codec<Address> address_value() {
  const auto port = base::Json::object({{"type", "integer"}, {"minimum", 1}, {"maximum", 65535}});
  const auto map = base::Json::object(
      {{"type", "object"},
       {"properties", base::Json::object({{"host", schema_of("string")}, {"port", port}})},
       {"additionalProperties", false}});
  return {base::Json::object({{"anyOf", base::Json::Array{schema_of("string"), port, map}}}),
          [](Address& value, const base::Yaml& yaml, Source& source) {
            if (yaml.kind() == base::Yaml::Kind::map) return read_address_map(value, yaml, source);
            auto address = value;
            read_scalar(address, source.expanded(yaml), parse_address);
            value = {address.host.empty() ? value.host : address.host, address.port};
          },
          [](const Address& value, const fs::path&) { return escaped_text(value.text()); }};
}

Codec<base::nanoseconds> duration_value() {
  auto schema = schema_of("string");
  schema.set("pattern", "^(0|([0-9]+(\\.[0-9]+)? *(ns|us|µs|ms|s|m|h) *)+)$");
  return {schema,
          [](base::nanoseconds& value, const base::Yaml& yaml, Source& source) {
            read_scalar(value, source.expanded(yaml), base::read_duration);
          },
          [](const base::nanoseconds& value, const fs::path&) {
            return base::Json(base::format_duration(value));
          }};
}

Codec<std::uint64_t> size_value() {
  return {base::Json::object({{"type", base::Json::Array{"string", "integer"}}}),
          [](std::uint64_t& value, const base::Yaml& yaml, Source& source) {
            read_scalar(value, source.expanded(yaml), base::read_size);
            if (value == 0) yaml.add_problem("must be greater than 0");
          },
          [](const std::uint64_t& value, const fs::path&) { return base::Json(value); }};
}

Codec<int> number_value(int min, int max) {
  return {base::Json::object({{"type", "integer"}, {"minimum", min}, {"maximum", max}}),
          [min, max](int& value, const base::Yaml& yaml, Source& source) {
            value = static_cast<int>(source.expanded(yaml).number_between(min, max));
          },
          [](const int& value, const fs::path&) { return base::Json(value); }};
}

Codec<bool> flag_value() {
  return {schema_of("boolean"),
          [](bool& value, const base::Yaml& yaml, Source& source) {
            value = source.expanded(yaml).flag();
          },
          [](const bool& value, const fs::path&) { return base::Json(value); }};
}

base::Json with_other_forms(base::Json schema) {
  const auto type = schema["type"].text();
  const bool has_maps = schema["items"].find("properties") != nullptr;
  if (type == "object" || type == "array") {
    schema.set("type",
               type == "array" && !has_maps ? base::Json::Array{type, "string", "null"}
                                            : base::Json::Array{type, "null"});
    return schema;
  }
  if (type == "boolean") return base::Json::object({{"type", base::Json::Array{type, "string"}}});
  if (type != "integer" && schema.find("pattern") == nullptr && schema.find("enum") == nullptr)
    return schema;
  const auto variable = base::Json::object({{"type", "string"}, {"pattern", R"(\$\{)"}});
  return base::Json::object({{"anyOf", base::Json::Array{std::move(schema), variable}}});
}

void add_choice_problem(const base::Yaml& yaml,
                        const std::string& text,
                        const std::vector<std::string>& names) {
  if (yaml.kind() != base::Yaml::Kind::scalar) return;
  const auto suggestion = base::nearest(text, names);
  yaml.add_problem(
      fmt::format("invalid value '{}'; expected one of {}", text, base::join(names, ", ")),
      suggestion.empty() ? "" : fmt::format("did you mean '{}'?", suggestion));
}

}  // namespace plan
