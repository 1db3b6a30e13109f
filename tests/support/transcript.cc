// SPDX-License-Identifier: Apache-2.0
#include "tests/support/transcript.h"

#include "base/text.h"
#include "nats/version.h"
#include "tests/support/jwt_issuer.h"
#include "tests/support/ports.h"
#include "tests/support/temp_dir.h"
#include "tests/support/wire.h"

#include <csignal>
#include <fstream>
#include <regex>

namespace support {

namespace {

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
  return text;
}

// Replaces escapes such as "\r\n" with the bytes that they denote.
std::string unescaped(std::string_view text) {
  std::string bytes;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      bytes += text[i];
      continue;
    }
    switch (text[++i]) {
      case 'r':
        bytes += '\r';
        break;
      case 'n':
        bytes += '\n';
        break;
      case 't':
        bytes += '\t';
        break;
      case 'x':
        bytes += static_cast<char>(std::stoi(std::string(text.substr(i + 1, 2)), nullptr, 16));
        i += 2;
        break;
      default:
        bytes += text[i];
    }
  }
  return bytes;
}

// Returns true if `result` contains all fields of `expected`; see "INFO" in the header.
bool has_fields(const base::Json& result, const base::Json& expected) {
  if (expected.is_array() && result.is_array()) {
    const auto& mine = result.items();
    const auto& theirs = expected.items();
    return std::equal(mine.begin(), mine.end(), theirs.begin(), theirs.end(), has_fields);
  }
  if (!expected.is_object()) return expected.text() == "*" || result == expected;
  for (const auto& [name, value] : expected.fields()) {
    const base::Json* found = result.find(name);
    if (value.is_null() ? found != nullptr : found == nullptr || !has_fields(*found, value))
      return false;
  }
  return true;
}

bool matches(const std::string& result, const std::string& expected) {
  if (const auto at = expected.find(" <or> "); at != std::string::npos) {
    return matches(result, expected.substr(0, at)) || matches(result, expected.substr(at + 6));
  }
  if (expected.size() > 1 && expected.starts_with('/') && expected.ends_with('/')) {
    return std::regex_match(result, std::regex(expected.substr(1, expected.size() - 2)));
  }
  if (expected.starts_with("INFO {") && result.starts_with("INFO {")) {
    const auto fields = base::Json::parse(expected.substr(5));
    if (!fields) throw WireError("the transcript's own INFO: " + fields.error().what);
    const auto info = base::Json::parse(result.substr(5));
    return info && has_fields(*info, *fields);
  }
  if (expected.starts_with('{') && expected.size() > 1) {
    const auto fields = base::Json::parse(expected);
    if (!fields) throw WireError("the transcript's own JSON: " + fields.error().what);
    const auto json = base::Json::parse(result);
    return json && has_fields(*json, *fields);
  }
  return result == expected;
}

int signal_number(const std::string& name) {
  static const std::map<std::string, int> numbers = {
      {"INT", SIGINT}, {"TERM", SIGTERM}, {"HUP", SIGHUP}, {"USR1", SIGUSR1}, {"USR2", SIGUSR2}};
  return numbers.at(name);
}

// Removes a condition such as "[>=2.12] " from the start of a line; returns whether `release` meets
// it.
bool take_condition(std::string& line, const std::string& release) {
  static const std::regex form(R"(\[(>=|<)(\d+\.\d+)\]\s*(.*))");
  std::smatch parts;
  if (!std::regex_match(line, parts, form)) return true;
  const auto mine = nats::Version::parse(release);
  const auto bound = nats::Version::parse(parts[2].str() + ".0");
  const bool holds = mine && bound && (parts[1] == "<" ? *mine < *bound : !(*mine < *bound));
  line = parts[3].str();
  return holds;
}

// A server and its connections.
class TranscriptRunner {
 public:
  explicit TranscriptRunner(const Release& release) : release_(release) {}

  void define(const std::string& line) {
    if (!jwt_issuer_.define(line)) throw WireError("no line of a transcript: " + line);
  }

  void end_part() { connections_.clear(); }

  void new_server(const std::string& config) {
    connections_.clear();
    server_.reset();
    ServerSettings settings;
    settings.release = release_;
    settings.port = free_port();
    if (config.find("@cluster@") != std::string::npos) settings.cluster_port = free_port();
    listeners_ = {{"", settings.port}, {"@cluster", settings.cluster_port}};
    for (const std::string listener : {"@gateway", "@leaf"}) {
      if (config.find(listener + "@") != std::string::npos) listeners_[listener] = free_port();
    }
    listener_.reset();
    if (config.find("@remote@") != std::string::npos) listener_.emplace();
    dir_.emplace();
    places_ = {{"@client@", std::to_string(settings.port)},
               {"@remote@", std::to_string(listener_ ? listener_->port() : 0)},
               {"@directory@", dir_->path().string()}};
    for (const auto& [listener, port] : listeners_)
      if (!listener.empty()) places_[listener + "@"] = std::to_string(port);
    settings.config = filled(config);
    server_.emplace(std::move(settings));
  }

  void act(const std::string& line) {
    static const std::regex form(
        R"((\w+)(@cluster|@gateway|@leaf|@remote)?(>\||>|<\*|<!|<log|<) ?(.*))");
    std::smatch parts;
    if (!std::regex_match(line, parts, form)) throw WireError("no line of a transcript: " + line);
    if (!server_) new_server("");
    const std::string name = parts[1];
    const std::string verb = parts[3];
    if (name == "server") return signal_server(verb, filled(parts[4]));
    Wire& wire = connection(name, parts[2], verb.starts_with('>'));
    // Expanded after INFO, which contains the nonce.
    const std::string text = filled(parts[4], nonces_[name]);
    if (verb == ">") return wire.send(text);
    if (verb == ">|") {
      wire.send_raw(unescaped(text));
      return;
    }
    if (verb == "<!") {
      if (const auto more = receive(wire, text))
        throw WireError("expected the end, got '" + *more + "'");
      return;
    }
    remember_nonce(name, expect(wire, text, verb == "<*"));
  }

 private:
  // Expands the names of ports, keys and JWTs.
  std::string filled(std::string text, const std::string& nonce = {}) const {
    for (const auto& [name, place] : places_)
      text = replaced(std::move(text), name, place);
    return jwt_issuer_.filled(text, nonce);
  }

  void remember_nonce(const std::string& name, const std::string& line) {
    if (!line.starts_with("INFO ")) return;
    const auto info = base::Json::parse(line.substr(5));
    if (info && info->find("nonce") != nullptr) nonces_[name] = (*info)["nonce"].text();
  }

  Wire meet(const std::string& place) {
    return place == "@remote" ? listener_.value().accept() : Wire(listeners_.at(place));
  }

  Wire& connection(const std::string& name, const std::string& place, bool speaks_first) {
    const auto known = connections_.find(name);
    if (known != connections_.end()) return known->second;
    Wire& wire = connections_.emplace(name, meet(place)).first->second;
    if (speaks_first && place != "@remote") nonces_[name] = wire.info()["nonce"].text();
    return wire;
  }

  static std::optional<std::string> receive(Wire& wire, const std::string& expected) {
    while (true) {
      auto result = wire.next();
      if (result != "PING" || expected == "PING") return result;
      wire.send("PONG");
    }
  }

  // Returns the received line.
  static std::string expect(Wire& wire, const std::string& expected, bool skip) {
    std::string last;
    while (true) {
      const auto result = receive(wire, expected);
      if (!result)
        throw WireError("expected '" + expected + "', but the server has closed; before: '" + last +
                        "'");
      if (matches(*result, expected)) return *result;
      if (!skip) throw WireError("expected '" + expected + "', got '" + *result + "'");
      last = *result;
    }
  }

  void signal_server(const std::string& verb, const std::string& text) {
    if (verb == ">") return server_->signal(signal_number(text));
    if (verb == "<log") return server_->wait_for_log(text);
    const int code = server_->wait_for_exit(std::chrono::seconds(45));
    if ("exit " + std::to_string(code) != text)
      throw WireError("expected '" + text + "', got exit " + std::to_string(code));
  }

  const Release& release_;
  std::optional<ServerProcess> server_;
  std::map<std::string, Wire> connections_;
  std::map<std::string, std::string> places_;
  std::optional<WireListener> listener_;  // the test's listener, for the server to connect to
  std::map<std::string, int> listeners_;  // from "@cluster" to its port; "" is the client port
  std::optional<TempDir> dir_;            // the server's directory
  std::map<std::string, std::string> nonces_;
  JwtIssuer jwt_issuer_;
};

struct TranscriptPart {
  struct Line {
    int number;
    std::string text;
  };

  std::string title;
  std::vector<std::string> definitions;
  std::string config;
  std::vector<Line> lines;
};

// Scenes are separated by blank lines.
std::vector<TranscriptPart> read_parts(const std::filesystem::path& file,
                                       const std::string& release) {
  std::vector<TranscriptPart> sections(1);
  bool holds = true;
  std::ifstream input(file);
  int number = 0;
  for (std::string line; std::getline(input, line);) {
    ++number;
    TranscriptPart& section = sections.back();
    if (line.empty()) {
      if (!holds) sections.pop_back();
      sections.emplace_back();
      holds = true;
    } else if (line.starts_with('#')) {
      if (section.title.empty()) section.title = line.substr(1);
    } else if (const bool here = take_condition(line, release); line.empty()) {
      holds = here;
    } else if (here && line.starts_with("conf|")) {
      section.config += line.substr(5) + "\n";
    } else if (here && (line.starts_with("key|") || line.starts_with("jwt"))) {
      section.definitions.push_back(line);
    } else if (here) {
      section.lines.push_back({number, line});
    }
  }
  if (!holds) sections.pop_back();
  return sections;
}

}  // namespace

std::vector<std::string> play(const std::filesystem::path& transcript, const Release& release) {
  std::vector<std::string> failures;
  TranscriptRunner runner(release);
  for (const TranscriptPart& section : read_parts(transcript, release.version)) {
    std::string where = transcript.filename();
    try {
      for (const std::string& line : section.definitions)
        runner.define(line);
      if (!section.config.empty()) runner.new_server(section.config);
      for (const auto& [number, text] : section.lines) {
        where = transcript.filename().string() + ":" + std::to_string(number);
        runner.act(text);
      }
    } catch (const std::exception& error) {
      failures.push_back(where + ":" + section.title + ": " + error.what());
    }
    runner.end_part();
  }
  return failures;
}

}  // namespace support
