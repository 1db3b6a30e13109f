// SPDX-License-Identifier: Apache-2.0
#include "nats/config_parser.h"

#include "base/files.h"
#include "base/limits.h"
#include "base/text_file.h"
#include "nats/config_lexer.h"

#include <algorithm>
#include <cstdlib>
#include <map>

namespace nats {
namespace {

namespace fs = std::filesystem;

namespace limits = base::limits;

// How much the parser has produced. Includes and variables can double that with each line.
struct Expansion {
  std::size_t values = 0;
  std::size_t bytes = 0;
  std::size_t includes = 0;
  std::size_t depth = 0;                    // the greatest so far
  std::optional<base::Error> refusal = {};  // reported without the chain of includes

  // Counts a copy of `value` at the nesting level `level`.
  void add_copy(const ConfigValue& value, std::size_t level) {
    ++values;
    bytes += value.as_text().size();
    depth = std::max(depth, level);
    for (const auto& item : value.items())
      add_copy(item, level + 1);
    for (const auto& field : value.fields()) {
      bytes += field.key.size();
      add_copy(field.value, level + 1);
    }
  }

  base::Result<void> check(const ConfigLexer& at) {
    for (const auto& [amount, limit] : {std::pair(values, &limits::kConfigValues),
                                        std::pair(bytes, &limits::kConfigText),
                                        std::pair(includes, &limits::kIncludes),
                                        std::pair(depth, &limits::kConfigDepth)}) {
      if (amount > limit->value) return refuse(at, *limit);
    }
    return {};
  }

  base::Error refuse(const ConfigLexer& at, const limits::Limit& limit) {
    return refusal.emplace(base::ErrorCode::invalid,
                           at.place().text() + ": the config exceeds " + limit.text());
  }
};

// A map that is being parsed. ConfigValue::set() would search all its keys for each new one.
class OpenMap {
 public:
  ConfigField* find(const std::string& key) {
    const auto at = index_.find(key);
    return at == index_.end() ? nullptr : &map_.fields()[at->second];
  }

  void set(ConfigField field) {
    if (auto* known = find(field.key)) {
      *known = std::move(field);
      return;
    }
    index_.emplace(field.key, map_.fields().size());
    map_.fields().push_back(std::move(field));
  }

  ConfigValue take() { return std::move(map_); }

 private:
  ConfigValue map_ = ConfigValue::map();
  std::map<std::string, std::size_t> index_;
};

class Parser {
 public:
  struct ParseContext {
    const Environment& environment;
    const ReadText& read_text;
    Expansion& expansion;
    std::size_t includes = 0;  // current include depth
    std::size_t nesting = 0;   // current depth of brackets, also counting the including files
    // environment variables being resolved, to detect cycles
    std::vector<std::string> variables = {};
  };

  Parser(std::string_view text, const fs::path& file, ParseContext context)
      : lexer_(text, std::make_shared<const std::string>(file.string())),
        directory_(file.parent_path()),
        context_(std::move(context)) {}

  base::Result<ConfigValue> read() {
    OpenMap top;
    maps_.push_back(&top);
    for (;;) {
      lexer_.skip_space_and_comments();
      const int c = lexer_.peek();
      if (c == ConfigLexer::kEnd) return top.take();
      // Ignore the outer braces of a JSON file.
      if (c == '{' || (c == '}' && braces_ > 0)) {
        braces_ += c == '{' ? 1 : -1;
        lexer_.next();
        continue;
      }
      TRY(field(top, ConfigLexer::In::top));
      TRY(end_of_top_value());
    }
  }

 private:
  base::Result<void> field(OpenMap& map, ConfigLexer::In where) {
    if (lexer_.peek() == '=' || lexer_.peek() == ':') {
      const int c = lexer_.peek();
      return lexer_.error("Unexpected key separator '" + printable(c) + "'" +
                          (where == ConfigLexer::In::map ? "." : ""));
    }

    ConfigLexer::Key key = TRY(lexer_.key(where));
    if (key.is_include) return include(map);
    lexer_.skip_space();
    // A file may end with a surplus brace. Source: nats-server conf/parse.go
    if (where == ConfigLexer::In::top && key.text == "}" && lexer_.peek() == ConfigLexer::kEnd)
      return {};
    keys_.push_back(std::move(key));

    const bool separated = lexer_.peek() == '=' || lexer_.peek() == ':';
    if (separated) lexer_.next();
    if (where == ConfigLexer::In::top) {
      lexer_.skip_blanks();
      if (ConfigLexer::is_line_end(lexer_.peek())) {
        lexer_.next();
        return lexer_.error("Expected value but found new line");
      }
    } else {
      lexer_.skip_space();
      if (lexer_.peek() == ',') return lexer_.error("Unexpected map value terminator \",\".");
      if (lexer_.peek() == '}') return {};  // the key replaces that of the enclosing map, see below
    }
    if (lexer_.peek() == ConfigLexer::kEnd && !separated) {
      if (where == ConfigLexer::In::map) return {};  // map() reports the missing '}'
      return base::Error(base::ErrorCode::invalid,
                         "config is invalid (" + lexer_.place().text() + ")");
    }

    ConfigValue read = TRY(value());
    // Like nats-server, a key without a value at the end of a map replaces the key of that map.
    const ConfigLexer::Key last = std::move(keys_.back());
    keys_.pop_back();
    read.set_place(last.place);
    map.set({last.text, std::move(read)});
    return {};
  }

  base::Result<ConfigValue> value() {
    auto& expansion = context_.expansion;
    ++expansion.values;
    expansion.depth = std::max(expansion.depth, ++context_.nesting);
    TRY(expansion.check(lexer_));
    ConfigPlace place = lexer_.place();
    const int first = lexer_.peek();
    ConfigValue out;
    if (lexer_.peek() == '{') {
      out = TRY(map());
    } else if (lexer_.peek() == '[') {
      out = TRY(list());
    } else {
      ConfigLexer::Scalar scalar = TRY(lexer_.scalar());
      out = scalar.variable ? TRY(variable(*scalar.variable, place.line)) : std::move(scalar.value);
    }

    // The position of a delimited value is that of its first character after the delimiter; the
    // position of a map is its end.
    if (first == '{') {
      place = lexer_.place();
    } else if (std::string_view("\"'[(").contains(static_cast<char>(first))) {
      ++place.column;
    }
    out.set_place(place);
    --context_.nesting;
    return out;
  }

  base::Result<ConfigValue> map() {
    OpenMap out;
    maps_.push_back(&out);
    lexer_.next();
    for (;;) {
      lexer_.skip_space_and_comments();
      const int c = lexer_.peek();
      if (c == ConfigLexer::kEnd) return lexer_.error("Unexpected EOF processing map.");
      if (c == ']') return lexer_.error("Unexpected array end ']' processing map.");
      if (c != '}') {
        TRY(field(out, ConfigLexer::In::map));
        TRY(end_of_map_value());
        if (lexer_.peek() != '}') continue;
      }
      lexer_.next();
      maps_.pop_back();
      return out.take();
    }
  }

  base::Result<ConfigValue> list() {
    ConfigValue out = ConfigValue::list();
    lexer_.next();
    for (;;) {
      lexer_.skip_space_and_comments();
      if (lexer_.peek() == ',') return lexer_.error("Unexpected array value terminator ','.");
      if (lexer_.peek() == ConfigLexer::kEnd) return end_of_list_value().error();
      if (lexer_.peek() != ']') {
        out.items().push_back(TRY(value()));
        TRY(end_of_list_value());
        if (lexer_.peek() != ']') continue;
      }
      lexer_.next();
      return out;
    }
  }

  // Consumes one separator, but leaves a '}' to the caller.
  base::Result<void> end_of_map_value() {
    lexer_.skip_blanks();
    if (lexer_.at_comment()) lexer_.skip_comment();
    const int c = lexer_.peek();
    if (c == '}') return {};
    lexer_.next();
    if (c == ',' || c == ';' || ConfigLexer::is_line_end(c)) return {};
    return lexer_.error(
        "Expected a map value terminator \",\" or a map terminator \"}\", but got '" +
        printable(c) + "' instead.");
  }

  base::Result<void> end_of_list_value() {
    lexer_.skip_blanks();
    if (lexer_.at_comment()) lexer_.skip_comment();
    const int c = lexer_.peek();
    if (c == ']') return {};
    lexer_.next();
    if (c == ',' || ConfigLexer::is_line_end(c)) return {};
    return lexer_.error(
        "Expected an array value terminator \",\" or an array terminator \"]\", but got '" +
        printable(c) + "' instead.");
  }

  base::Result<void> end_of_top_value() {
    lexer_.skip_blanks();
    if (lexer_.at_comment()) lexer_.skip_comment();
    const bool is_in_braces = braces_ > 0;
    if (is_in_braces && lexer_.peek() == '}') return {};
    const int c = lexer_.next();
    if (ConfigLexer::is_line_end(c) || c == ';' || c == ',' || (!is_in_braces && c == '}'))
      return {};
    if (!is_in_braces && c == ConfigLexer::kEnd) return {};
    return lexer_.error(std::string("Expected a ") + (is_in_braces ? "block" : "top") +
                        "-level value to end with a new line, comment or EOF, but got '" +
                        printable(c) + "' instead.");
  }

  base::Result<void> include(OpenMap& into) {
    const std::string name = TRY(lexer_.include_path());
    // Like Go's filepath.Join, this removes ".." without following symlinks.
    const fs::path path = (directory_ / fs::path(name).relative_path()).lexically_normal();
    const auto wrap = [&](const std::string& reason) {
      return base::Error(base::ErrorCode::invalid,
                         "error parsing include file '" + name + "', " + reason);
    };

    auto& expansion = context_.expansion;
    if (context_.includes >= limits::kIncludeDepth.value)
      return expansion.refuse(lexer_, limits::kIncludeDepth);
    const auto text = context_.read_text(path);
    if (!text && text.error().code != base::ErrorCode::not_found) return wrap(text.error().what);
    if (!text) return wrap("open " + path.string() + ": no such file or directory");

    ++expansion.includes;
    expansion.bytes += text->size();
    TRY(expansion.check(lexer_));

    auto nested = context_;
    ++nested.includes;
    auto included = Parser(*text, path, std::move(nested)).read();
    if (!included) return wrap(included.error().what);
    for (ConfigField& field : included->fields())
      into.set(std::move(field));
    return {};
  }

  base::Result<ConfigValue> variable(const std::string& name, int line) {
    if (name.starts_with("2a$")) return ConfigValue::text("$" + name);  // a bcrypt hash
    for (auto map = maps_.rbegin(); map != maps_.rend(); ++map) {
      auto* field = (*map)->find(name);
      if (field == nullptr) continue;
      field->used_as_variable = true;
      context_.expansion.add_copy(field->value, context_.nesting);
      TRY(context_.expansion.check(lexer_));
      return field->value;
    }

    const std::string what =
        "variable reference for '" + name + "' on line " + std::to_string(line);
    const auto& pending_variables = context_.variables;
    if (std::ranges::contains(pending_variables, name)) {
      return base::Error(base::ErrorCode::invalid, "variable reference cycle for '" + name + "'");
    }
    if (const auto found = context_.environment(name)) {
      context_.expansion.bytes += found->size();
      auto nested = context_;
      nested.variables.push_back(name);
      const std::string assignment = name + "=" + *found;
      auto parsed = Parser(assignment, {}, std::move(nested)).read();
      if (!parsed) return std::move(parsed).error().in(what + " could not be parsed");
      if (const ConfigValue* read = parsed->find(name)) return *read;
    }
    return base::Error(base::ErrorCode::invalid, what + " can not be found");
  }

  ConfigLexer lexer_;
  fs::path directory_;
  ParseContext context_;
  std::vector<OpenMap*> maps_;          // from the outermost to the current one
  std::vector<ConfigLexer::Key> keys_;  // keys of the values being parsed, and keys without a value
  int braces_ = 0;                      // depth of ignored outer braces
};

}  // namespace

Environment process_environment() {
  return [](const std::string& name) -> std::optional<std::string> {
    const char* value = std::getenv(name.c_str());  // NOLINT(concurrency-mt-unsafe): nobody sets it
    if (value == nullptr) return std::nullopt;
    return value;
  };
}

base::Result<ConfigValue> parse_config(std::string_view text,
                                       const fs::path& file,
                                       const Environment& environment,
                                       const ReadText& read) {
  if (text.size() > limits::kConfigText.value)
    return base::oversized_file_error(file, limits::kConfigText);

  // A file may be on a remote host, so it is read once even if it is included often.
  std::map<fs::path, base::Result<std::string>> included;
  const ReadText read_once = [&](const fs::path& path) {
    if (!included.contains(path)) {
      auto content = read(path);
      if (content && content->size() > limits::kConfigText.value)
        content = base::oversized_file_error(path, limits::kConfigText);
      included.emplace(path, std::move(content));
    }
    return included.at(path);
  };
  Expansion expansion{.bytes = text.size()};
  auto config = Parser(text, file, {environment, read_once, expansion}).read();
  if (expansion.refusal) {
    const bool names_file = expansion.refusal->what.starts_with(file.string() + ":");
    return names_file ? *expansion.refusal : std::move(*expansion.refusal).in(file.string());
  }
  if (!config) return config;

  std::set<std::string> files{file.string()};
  for (const auto& [path, content] : included)
    files.insert(path.string());
  config->set_files(std::move(files));
  return config;
}

base::Result<ConfigValue> read_config(const fs::path& file, const Environment& environment) {
  std::error_code ignored;
  if (!fs::exists(file, ignored)) {
    return base::Error(base::ErrorCode::not_found,
                       "open " + file.string() + ": no such file or directory");
  }
  const std::string text = TRY(base::read_file_up_to(file, limits::kConfigText));
  return parse_config(text, file, environment);
}

}  // namespace nats
