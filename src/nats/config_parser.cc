// SPDX-License-Identifier: Apache-2.0
#include "nats/config_parser.h"

#include "base/contains.h"
#include "base/files.h"
#include "nats/config_lexer.h"

#include <cstdlib>

namespace nats {
namespace {

namespace fs = std::filesystem;

constexpr int kMaxIncludeDepth = 32;   // prevents a stack overflow by recursive includes
constexpr int kMaxNestingDepth = 200;  // prevents a stack overflow by nested brackets

class Parser {
 public:
  struct ParseContext {
    const Environment& environment;
    const ReadText& read_text;
    int includes = 0;  // current include depth
    // environment variables being resolved, to detect cycles
    std::vector<std::string> variables = {};
  };

  Parser(std::string_view text, const fs::path& file, ParseContext context)
      : lexer_(text, std::make_shared<const std::string>(file.string())),
        directory_(file.parent_path()),
        context_(std::move(context)) {}

  base::Result<ConfigValue> read() {
    ConfigValue top = ConfigValue::map();
    maps_.push_back(&top);
    for (;;) {
      lexer_.skip_space_and_comments();
      const int c = lexer_.peek();
      if (c == ConfigLexer::kEnd) return top;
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
  base::Result<void> field(ConfigValue& map, ConfigLexer::In where) {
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
    map.set(last.text, std::move(read));
    return {};
  }

  base::Result<ConfigValue> value() {
    if (++nesting_ > kMaxNestingDepth) return lexer_.error("Nested too deeply.");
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
    } else if (std::string_view("\"'[(").find(static_cast<char>(first)) != std::string_view::npos) {
      ++place.column;
    }
    out.set_place(place);
    --nesting_;
    return out;
  }

  base::Result<ConfigValue> map() {
    ConfigValue out = ConfigValue::map();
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
      return out;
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

  base::Result<void> include(ConfigValue& into) {
    const std::string name = TRY(lexer_.include_path());
    // Like Go's filepath.Join, this removes ".." without following symlinks.
    const fs::path path = (directory_ / fs::path(name).relative_path()).lexically_normal();
    const auto wrap = [&](const std::string& reason) {
      return base::Error(base::ErrorCode::invalid,
                         "error parsing include file '" + name + "', " + reason);
    };

    if (context_.includes >= kMaxIncludeDepth) return wrap("included too deeply");
    const auto text = context_.read_text(path);
    if (!text && text.error().code != base::ErrorCode::not_found) return wrap(text.error().what);
    if (!text) return wrap("open " + path.string() + ": no such file or directory");

    auto included =
        Parser(*text, path, {context_.environment, context_.read_text, context_.includes + 1})
            .read();
    if (!included) return wrap(included.error().what);
    for (ConfigField& field : included->fields()) {
      into.set(field.key, std::move(field.value)).used_as_variable = field.used_as_variable;
    }
    return {};
  }

  base::Result<ConfigValue> variable(const std::string& name, int line) {
    if (name.starts_with("2a$")) return ConfigValue::text("$" + name);  // a bcrypt hash
    for (auto map = maps_.rbegin(); map != maps_.rend(); ++map) {
      for (ConfigField& field : (*map)->fields()) {
        if (field.key != name) continue;
        field.used_as_variable = true;
        return field.value;
      }
    }

    const std::string what =
        "variable reference for '" + name + "' on line " + std::to_string(line);
    const auto& pending_variables = context_.variables;
    if (base::contains(pending_variables, name)) {
      return base::Error(base::ErrorCode::invalid, "variable reference cycle for '" + name + "'");
    }
    if (const auto found = context_.environment(name)) {
      ParseContext nested{
          context_.environment, context_.read_text, context_.includes, pending_variables};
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
  std::vector<ConfigValue*> maps_;      // from the outermost to the current one
  std::vector<ConfigLexer::Key> keys_;  // keys of the values being parsed, and keys without a value
  int nesting_ = 0;
  int braces_ = 0;  // depth of ignored outer braces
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
  std::set<std::string> files{file.string()};
  const ReadText read_include = [&](const fs::path& included) {
    files.insert(included.string());
    return read(included);
  };
  auto config = TRY(Parser(text, file, {environment, read_include}).read());
  config.set_files(std::move(files));
  return config;
}

base::Result<ConfigValue> read_config(const fs::path& file, const Environment& environment) {
  std::error_code ignored;
  if (!fs::exists(file, ignored)) {
    return base::Error(base::ErrorCode::not_found,
                       "open " + file.string() + ": no such file or directory");
  }
  const std::string text = TRY(base::read_file(file));
  return parse_config(text, file, environment);
}

}  // namespace nats
