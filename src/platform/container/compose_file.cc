// SPDX-License-Identifier: Apache-2.0
#include "platform/container/compose_file.h"

#include "base/shell.h"
#include "base/text.h"
#include "base/yaml.h"

#include <algorithm>
#include <map>
#include <regex>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;
using base::Yaml;

constexpr int kMaxReferences = 8;  // max nesting of anchors, files or variables; stops cycles
constexpr std::string_view kYamlSpace = " \t\r\n";

// Returns the offset of the first character. Compose skips a UTF-8 byte order mark, and an edit
// keeps it. Source: compose-go, dotenv/godotenv.go.
std::size_t start_of(const std::string& text) {
  constexpr std::string_view kMark = "\xEF\xBB\xBF";
  return text.starts_with(kMark) ? kMark.size() : 0;
}

// Returns the value of a key, including keys merged in with `<<`.
Yaml merged_field(const Yaml& map, const std::string& name) {
  return base::YamlMap(map).optional(name);
}

// Returns the offset of the scalar that belongs to the key at `key`, or npos.
std::size_t scalar_offset(const std::string& text, const base::Place& key) {
  auto at = start_of(text);
  for (int line = 1; line < key.line; ++line)
    at = text.find('\n', at) + 1;
  at = text.find(':', at + static_cast<std::size_t>(key.column) - 1) + 1;

  for (int word = 0; word <= kMaxReferences; ++word) {
    at = text.find_first_not_of(kYamlSpace, at);
    if (at == std::string::npos) return at;
    if (text[at] == '"' || text[at] == '\'') return at + 1;
    const auto end = text.find_first_of(" \t\r\n,}", at);
    if (text[at] == '*') {
      at = text.rfind("&" + text.substr(at + 1, end - at - 1) + " ", at);
    } else if (text[at] == '&' || text[at] == '!') {
      at = end;
    } else {
      return at;
    }
  }
  return std::string::npos;
}

// Returns the last assignment of a variable in the text of an env file.
std::optional<ImageSource> find_assignment(const std::string& text, const std::string& name) {
  const std::regex assignment(R"(^\s*(export\s+)?)" + name + R"(\s*[=:]\s*["']?([^\s"']*))");
  std::optional<ImageSource> found;
  auto offset = start_of(text);
  for (const auto& line : base::split(text.substr(offset), '\n')) {
    if (std::smatch match; std::regex_search(line, match, assignment)) {
      found = {.value = match[2],
               .key = name,
               .offset = offset + static_cast<std::size_t>(match.position(2))};
    }
    offset += line.size() + 1;
  }
  return found;
}

ImageSource part_of(ImageSource whole, std::size_t begin, std::size_t size) {
  whole.value = whole.value.substr(begin, size);
  whole.offset += begin;
  return whole;
}

// Returns the part in which the tag or the digest begins, or the last part if there is neither.
ImageSource part_with_tag(const std::vector<ImageSource>& parts) {
  std::string image;
  for (const auto& part : parts)
    image += part.value;
  const auto separator = image.find_first_of(":@", image.rfind('/') + 1);
  const auto tag = separator == std::string::npos ? image.size() : separator + 1;
  std::size_t begin = 0;
  auto found = parts.begin();
  for (; std::next(found) != parts.end() && begin + found->value.size() <= tag; ++found)
    begin += found->value.size();
  auto source = *found;
  source.before = image.substr(0, begin);
  source.after = image.substr(begin + source.value.size());
  return source;
}

class ImageSearch {
 public:
  ImageSearch(const ComposeService& project, const ComposeInput& input)
      : project_(project), input_(input) {}

  Result<ImageSource> find(const std::string& service) {
    // The last file that names the image takes precedence.
    for (auto file = project_.files.rbegin(); file != project_.files.rend(); ++file) {
      const auto written = TRY(find_in_file(*file, service, 0));
      if (!written) continue;
      const auto parts = TRY(expand(*written, 0));
      if (!parts.empty()) return part_with_tag(parts);
    }
    return Error(ErrorCode::not_found, fmt::format("service {} has no image", service));
  }

  // Returns the services of all files that find() has read.
  std::vector<std::string> services() const {
    std::vector<std::string> names;
    for (const auto& [path, file] : files_) {
      for (const auto& document : file.documents) {
        const auto services = merged_field(document, "services");
        if (services.kind() != Yaml::Kind::map) continue;
        for (const auto& [name, definition] : services.fields()) {
          if (!std::ranges::contains(names, name)) names.push_back(name);
        }
      }
    }
    return names;
  }

 private:
  using Written = std::optional<ImageSource>;  // a value before variable interpolation

  struct File {
    std::string text;
    std::vector<Yaml> documents;
  };

  Result<const File*> load(const plan::fs::path& path) {
    if (const auto known = files_.find(path); known != files_.end()) return &known->second;
    const auto text = TRY(input_.read(path));
    problems_.clear();
    const auto documents = Yaml::read_all(path.string(), text, problems_);
    if (documents.empty()) return Error(ErrorCode::invalid, problems_.front().text());
    return &files_.emplace(path, File{text, documents}).first->second;
  }

  // A document overrides the ones before it in the same file.
  Result<Written> find_in_file(const plan::fs::path& path, const std::string& service, int depth) {
    if (depth > kMaxReferences) return Written();
    const auto& documents = TRY(load(path))->documents;
    for (auto document = documents.rbegin(); document != documents.rend(); ++document) {
      if (auto found = TRY(find_in_document(path, *document, service, depth))) return found;
    }
    return Written();
  }

  Result<Written> find_in_document(const plan::fs::path& path,
                                   const Yaml& document,
                                   const std::string& service,
                                   int depth) {
    const auto* file = TRY(load(path));
    const auto definition = merged_field(merged_field(document, "services"), service);
    if (const auto image = merged_field(definition, "image"); image.kind() == Yaml::Kind::scalar) {
      const auto value = image.text();
      const auto offset = scalar_offset(file->text, image.place());
      if (offset != std::string::npos && file->text.compare(offset, value.size(), value) == 0)
        return Written({.value = value, .key = "image", .file = path, .offset = offset});
      return Error(ErrorCode::invalid,
                   fmt::format("line {} of {} uses unsupported syntax",
                               image.place().line,
                               path.filename().string()));
    }

    const auto extends = merged_field(definition, "extends");
    if (!extends) return find_in_included_files(path, document, service, depth);
    if (extends.kind() == Yaml::Kind::scalar) return find_in_file(path, extends.text(), depth + 1);
    const auto other = merged_field(extends, "file");
    return find_in_file(other ? (path.parent_path() / other.text()).lexically_normal() : path,
                        merged_field(extends, "service").text(),
                        depth + 1);
  }

  Result<Written> find_in_included_files(const plan::fs::path& path,
                                         const Yaml& document,
                                         const std::string& service,
                                         int depth) {
    for (const auto& entry : merged_field(document, "include").items()) {
      auto names = (entry.kind() == Yaml::Kind::map ? merged_field(entry, "path") : entry).texts();
      std::reverse(names.begin(), names.end());
      for (const auto& name : names) {
        const auto included = (path.parent_path() / name).lexically_normal();
        if (auto found = TRY(find_in_file(included, service, depth + 1))) return found;
      }
    }
    return Written();
  }

  Result<Written> find_variable(const std::string& name) const {
    if (const auto value = input_.variable(name)) return Written({.value = *value, .key = name});
    const auto& named = project_.env_files;
    const auto files = named.empty() ? std::vector{project_.directory / ".env"} : named;
    for (auto file = files.rbegin(); file != files.rend(); ++file) {
      const auto text = input_.read(*file);
      if (!text && text.error().code != ErrorCode::not_found) return text.error();
      auto found = text ? find_assignment(*text, name) : std::nullopt;
      if (!found) continue;
      found->file = *file;
      return found;
    }
    return Written();
  }

  // Splits a text into its literal parts and the values of its variables. No part is empty.
  Result<std::vector<ImageSource>> expand(ImageSource rest, int depth) const {
    // $NAME, ${NAME}, ${NAME:-default} or ${NAME:?error}; the colons are optional.
    static const std::regex reference(R"(\$(?:(\w+)|\{(\w+)(?:(:?-)([^${}]*)|:?\?[^${}]*)?\}))");
    std::vector<ImageSource> parts;
    std::smatch match;
    while (depth <= kMaxReferences && std::regex_search(rest.value, match, reference)) {
      const auto offset_of = [&](std::size_t group) {
        return static_cast<std::size_t>(match.position(group));
      };
      if (offset_of(0) > 0) parts.push_back(part_of(rest, 0, offset_of(0)));
      const auto name = match[1].str() + match[2].str();
      auto value = TRY(find_variable(name));
      if (match[3].matched && (!value || (value->value.empty() && match[3] == ":-")))
        value = part_of(rest, offset_of(4), match.str(4).size());
      if (!value) return Error(ErrorCode::not_found, fmt::format("{} is not set", name));
      for (auto& part : TRY(expand(*value, depth + 1)))
        parts.push_back(std::move(part));
      rest = part_of(rest, offset_of(0) + match.str().size(), std::string::npos);
    }
    if (!rest.value.empty()) parts.push_back(std::move(rest));

    for (const auto& part : parts) {
      if (part.value.contains('$'))
        return Error(ErrorCode::invalid, "the image name uses nested variables");
    }
    return parts;
  }

  const ComposeService& project_;
  const ComposeInput& input_;
  base::Problems problems_;  // ignored: Compose reports errors in its own files
  std::map<plan::fs::path, File> files_;
};

std::string escape_for_sed(const std::string& text) {
  return std::regex_replace(text, std::regex(R"([.*^$\[\]\\|&])"), R"(\$&)");
}

}  // namespace

Result<ImageSource> find_image_source(const ComposeService& service, const ComposeInput& input) {
  ImageSearch search(service, input);
  auto source = TRY(search.find(service.service));
  for (const auto& name : search.services()) {
    const auto other = search.find(name);
    if (other && other->file == source.file && other->offset == source.offset &&
        other->key == source.key)
      source.services.emplace_back(name, other->image());
  }
  return source;
}

Result<std::string> value_for_image(const ImageSource& source, const std::string& image) {
  if (source.file.empty())
    return Error(ErrorCode::refused, source.key + " is set in the environment");
  for (const auto& [service, own_image] : source.services) {
    if (repository_of(own_image) == repository_of(source.image())) continue;
    return Error(ErrorCode::refused,
                 fmt::format("{} also sets the image of service {}", source.key, service));
  }

  // Podman reports "nats" as "docker.io/library/nats". The file keeps its own spelling.
  const auto respelled = repository_of(source.image()) + image.substr(repository_of(image).size());
  const auto& wanted = is_same_image(respelled, image) ? respelled : image;
  const auto fixed = source.before.size() + source.after.size();
  if (wanted.size() > fixed && wanted.starts_with(source.before) && wanted.ends_with(source.after))
    return wanted.substr(source.before.size(), wanted.size() - fixed);
  return Error(
      ErrorCode::refused,
      fmt::format(
          "the new image name does not match the pattern {}…{}", source.before, source.after));
}

std::string with_value(std::string text, const ImageSource& source, const std::string& value) {
  text.replace(source.offset, source.value.size(), value);
  return text;
}

std::string edit_command(const std::string& text,
                         const ImageSource& source,
                         const std::string& value) {
  const auto preceding = text.substr(0, source.offset);
  const auto line = std::count(preceding.begin(), preceding.end(), '\n') + 1;
  // Match the preceding text too if it contains the value, as in `nats: { image: nats }`.
  const auto left = preceding.substr(preceding.rfind('\n') + 1);
  const auto anchor = !left.contains(source.value) ? "" : left;
  const auto script = fmt::format(
      "{}s|{}|{}|", line, escape_for_sed(anchor + source.value), escape_for_sed(anchor + value));
  return base::shell_line({"sed", "-i", script, source.file.string()});
}

}  // namespace platform
