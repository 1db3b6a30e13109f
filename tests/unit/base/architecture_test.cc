// SPDX-License-Identifier: Apache-2.0

// Checks the architecture: a directory includes only those that are listed before it and linked in
// CMake, and each third-party library is included only by its designated modules.
#include "tests/project_paths.h"

#include <filesystem>
#include <fstream>
#include <map>
#include <regex>
#include <set>
#include <sstream>
#include <string>

#include <doctest/doctest.h>

namespace fs = std::filesystem;

namespace {

using Names = std::vector<std::string>;

// The directories of each program, in dependency order.
const Names kNatsctl = {"base",     "nats",      "findings",   "rules",  "plan",   "playbook",
                        "net",      "platform",  "cluster",    "backup", "probe",  "parity",
                        "release",  "config",    "clients",    "canary", "gates",  "discover",
                        "checks",   "manifests", "actions",    "run",    "output", "web",
                        "commands", "rehearsal", "controller", "cli"};
const Names kBroker = {"base",
                       "nats",
                       "broker/log",
                       "broker/net",
                       "broker/ocsp",
                       "broker/websocket",
                       "broker/s2",
                       "broker/protocol",
                       "broker/subjects",
                       "broker/claims",
                       "broker/accounts",
                       "broker/dispatch",
                       "broker/sessions",
                       "broker/cluster",
                       "broker/gateway",
                       "broker/leaf",
                       "broker/server",
                       "broker/monitor",
                       "broker/system",
                       "broker/main"};

// Headers of a library, and the files that may include them.
struct LibraryUsers {
  std::string library;
  std::regex header;
  Names files;  // path prefixes, relative to the repository
};

const std::vector<LibraryUsers>& library_users() {
  static const std::vector<LibraryUsers> rows = {
      {"yaml-cpp", std::regex("yaml-cpp/.*"), {"src/base/yaml.cc", "src/base/yaml_syntax.cc"}},
      {"fmt, compiled", std::regex("fmt/format-inl\\.h"), {"src/base/fmt.cc"}},
      {"Boost.Locale",
       std::regex("boost/locale.*"),
       {"src/base/printable.cc", "src/base/text_file.cc", "broker/websocket/frames.cc"}},
      {"Boost.JSON", std::regex("boost/json.*"), {"src/base/json.cc"}},
      {"spdlog", std::regex("spdlog/.*"), {"src/base/log.cc", "broker/log/log.cc"}},
      {"OpenSSL",
       std::regex("openssl/.*"),
       {"src/base/digest.cc",
        "src/base/ed25519.cc",
        "src/config/store_key.cc",
        "src/net/certificate.cc",
        "src/net/certificate_authority.cc",
        "src/web/http_server.cc",
        "broker/net/tls_"}},
      {"libsodium",
       std::regex("sodium\\.h"),
       {"src/base/base64.cc", "src/base/box.cc", "src/config/store_key.cc"}},
      {"Boost.Process", std::regex("boost/process.*"), {"src/base/process.cc"}},
      {"Boost.Beast",
       std::regex("boost/beast.*"),
       {"broker/net/http_message.cc", "broker/ocsp/http_get.cc"}},
      {"cpp-httplib",
       std::regex("httplib.*"),
       {"src/net/http_client.cc", "src/web/http_server.cc"}},
      {"libnats", std::regex("nats/nats\\.h|nats\\.h"), {"src/net/nats_connection"}},
      {"CLI11", std::regex("CLI/.*"), {"src/cli/", "broker/main/flags.cc"}},
      {"zlib", std::regex("zlib\\.h"), {"broker/websocket/deflate.cc", "src/platform/gunzip.cc"}},
      {"bcrypt", std::regex("crypt\\.h"), {"broker/accounts/password.cc"}},
  };
  return rows;
}

std::string text_of(const fs::path& file) {
  std::ifstream in(file);
  std::ostringstream text;
  text << in.rdbuf();
  return text.str();
}

std::vector<fs::path> sources(const fs::path& below) {
  std::vector<fs::path> files;
  for (const auto& entry : fs::recursive_directory_iterator(below)) {
    const auto extension = entry.path().extension();
    if (entry.is_regular_file() && (extension == ".h" || extension == ".cc"))
      files.push_back(entry.path());
  }
  return files;
}

// Returns the includes of a file, as written: "base/text.h" or <vector>.
Names includes_of(const fs::path& file) {
  static const std::regex line("#include [\"<]([^\">]+)[\">]");
  Names names;
  const auto text = text_of(file);
  for (std::sregex_iterator at(text.begin(), text.end(), line), end; at != end; ++at)
    names.push_back((*at)[1]);
  return names;
}

fs::path path_of(const std::string& dir) {
  return fs::path(support::in_project()) / (dir.starts_with("broker/") ? "" : "src") / dir;
}

bool is_project_directory(const std::string& dir) {
  const auto known = [&](const Names& names) {
    return std::find(names.begin(), names.end(), dir) != names.end();
  };
  return known(kNatsctl) || known(kBroker);
}

// "broker/net" of "broker/net/mailbox.h", and "platform" of "platform/host/launch.h".
std::string directory_of(const std::string& include) {
  if (include.starts_with("broker/")) return fs::path(include).parent_path().string();
  return include.substr(0, include.find('/'));
}

// Returns the directories that a directory links in CMake, directly or transitively.
std::set<std::string> dependencies(const std::string& dir) {
  static std::map<std::string, std::set<std::string>> known;
  if (known.contains(dir)) return known.at(dir);
  auto text = text_of(path_of(dir) / "CMakeLists.txt");
  text = std::regex_replace(text, std::regex("#[^\n]*|\\S*/\\S*"), "");  // comments and paths
  std::set<std::string> found;
  static const std::regex word("[A-Za-z_0-9]+");
  for (std::sregex_iterator at(text.begin(), text.end(), word), end; at != end; ++at) {
    auto name = at->str();
    if (name.starts_with("broker_")) name = "broker/" + name.substr(7);
    if (name == dir || !is_project_directory(name) || !found.insert(name).second) continue;
    found.merge(dependencies(name));
  }
  return known[dir] = found;
}

void check_order(const Names& directories) {
  std::set<std::string> before;
  for (const auto& dir : directories) {
    const auto linked = dependencies(dir);
    for (const auto& file : sources(path_of(dir))) {
      for (const auto& include : includes_of(file)) {
        const auto included = directory_of(include);
        if (!is_project_directory(included) || included == dir) continue;
        if (include == "net/if.h") continue;  // of the system
        CAPTURE(file.string());
        CAPTURE(include);
        CHECK_MESSAGE(before.contains(included),
                      "this directory is listed later, or belongs to the other program");
        CHECK_MESSAGE(linked.contains(included), "CMake does not link what is included");
      }
    }
    before.insert(dir);
  }
}

}  // namespace

TEST_SUITE("architecture") {
  TEST_CASE("every directory of natsctl includes only directories listed before it") {
    check_order(kNatsctl);
  }

  TEST_CASE("every directory of nats-broker includes only directories listed before it") {
    check_order(kBroker);
  }

  TEST_CASE("only the catalog hard-codes nats-server versions for comparisons") {
    const std::regex release(R"(\{2, \d+, \d+\}|\.major = 2)");
    for (const auto& file : sources(fs::path(support::in_project()) / "src")) {
      if (file.parent_path().filename() != "rules")
        CHECK_MESSAGE(!std::regex_search(text_of(file), release), file.string());
    }
  }

  TEST_CASE("only the playbook and operations modules branch on the kind of operation") {
    for (const auto& file : sources(path_of(""))) {
      const auto directory = file.parent_path().filename();
      const auto text = text_of(file);
      CAPTURE(file.string());
      for (const std::string word : {"is_reload(", "is_repair(", "is_replacement("})
        CHECK_MESSAGE(text.find(word) == std::string::npos, word);
      if (directory == "playbook" || directory == "operations") continue;
      for (const std::string word : {"OperationKind",
                                     "steps.operation",
                                     "== playbook::kReload)",
                                     "== playbook::kRepair)",
                                     "== playbook::kReplace)"})
        CHECK_MESSAGE(text.find(word) == std::string::npos, word);
    }
  }

  TEST_CASE("the core of the runner knows no particular provision") {
    const std::regex provision("temp_node|TempNode|scaled|scaling|_replicas|keep_online");
    for (const std::string name : {"approval",
                                   "deadline",
                                   "execution",
                                   "failure_policy",
                                   "incident",
                                   "incident_handler",
                                   "next_steps",
                                   "recovery",
                                   "runner",
                                   "step_runner"}) {
      for (const auto* extension : {".h", ".cc"}) {
        const auto text = text_of(path_of("run") / (name + extension));
        REQUIRE_MESSAGE(!text.empty(), name);
        CHECK_MESSAGE(!std::regex_search(text, provision), name, extension);
      }
    }
  }

  TEST_CASE("only actions::Disruptions sends step-downs and disconnects") {
    const std::regex request(R"re(STEPDOWN|[".](KICK|LDM)")re");
    std::set<std::string> senders;
    for (const auto& file : sources(path_of(""))) {
      // The test of the target has its own throwaway servers.
      if (file.parent_path().filename() != "parity" && std::regex_search(text_of(file), request))
        senders.insert(fs::relative(file, path_of("")).string());
    }
    CHECK(senders == std::set<std::string>{"actions/common/disruptions.cc",
                                           "actions/common/manual_commands.cc",  // prints them
                                           "net/changing_requests.cc"});         // recognizes them
  }

  TEST_CASE("the analysis of a cluster does no I/O") {
    for (const auto& file : sources(path_of("cluster"))) {
      if (file.parent_path().filename() == "io") continue;
      for (const auto& include : includes_of(file)) {
        for (const auto* forbidden :
             {"cluster/io/", "net/", "base/wait.h", "base/files.h", "base/process.h"})
          CHECK_MESSAGE(!include.starts_with(forbidden), file.string() << " includes " << include);
      }
    }
  }

  TEST_CASE("every source directory is listed") {
    for (const auto* top : {"src", "broker"}) {
      for (const auto& entry : fs::directory_iterator(fs::path(support::in_project()) / top)) {
        if (!entry.is_directory()) continue;
        const auto name = entry.path().filename().string();
        CAPTURE(name);
        CHECK(is_project_directory(std::string(top) == "src" ? name : "broker/" + name));
      }
    }
  }

  TEST_CASE("a third-party library is included only by its designated modules") {
    for (const auto* top : {"src", "broker"}) {
      for (const auto& file : sources(fs::path(support::in_project()) / top)) {
        const auto path = fs::relative(file, support::in_project()).string();
        for (const auto& include : includes_of(file)) {
          for (const auto& users : library_users()) {
            if (!std::regex_match(include, users.header)) continue;
            const bool is_allowed = std::any_of(
                users.files.begin(), users.files.end(), [&](const std::string& allowed) {
                  return path.starts_with(allowed);
                });
            CAPTURE(path);
            CHECK_MESSAGE(is_allowed,
                          users.library << " is included outside of its designated modules");
          }
        }
      }
    }
  }

  TEST_CASE("no header exposes a third-party library") {
    for (const auto* top : {"src", "broker"}) {
      for (const auto& file : sources(fs::path(support::in_project()) / top)) {
        if (file.extension() != ".h" || file.string().find("broker/net/") != std::string::npos)
          continue;
        for (const auto& include : includes_of(file)) {
          for (const auto& users : library_users()) {
            CAPTURE(file.string());
            CHECK_FALSE(std::regex_match(include, users.header));
          }
        }
      }
    }
  }

  TEST_CASE("every header starts with #pragma once") {
    for (const auto* top : {"src", "broker", "tests"}) {
      for (const auto& file : sources(fs::path(support::in_project()) / top)) {
        if (file.extension() != ".h") continue;
        CAPTURE(file.string());
        CHECK(text_of(file).starts_with("// SPDX-License-Identifier: Apache-2.0\n#pragma once\n"));
      }
    }
  }

  TEST_CASE("no test title has a semicolon, at which CMake would split it") {
    static const std::regex title(R"re(TEST_CASE\(\s*"[^"]*;)re");
    for (const auto& file : sources(fs::path(support::in_project()) / "tests")) {
      CAPTURE(file.string());
      CHECK_FALSE(std::regex_search(text_of(file), title));
    }
  }
}
