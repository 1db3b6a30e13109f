// SPDX-License-Identifier: Apache-2.0
// Only src/platform and src/plan may ask which platform a node has. All other code uses the node's
// executor, runbook and traits.
#include "base/files.h"
#include "base/text.h"
#include "tests/project_paths.h"

#include <filesystem>
#include <regex>
#include <set>
#include <string>

#include <doctest/doctest.h>

namespace {

bool asks_for_platform(const std::string& line) {
  static const std::regex question(
      // the predicates of plan::ExecutorSpec
      R"re((\.|->)(is_container|is_remote|is_pod|is_temporary_pod|runs_image|has_own_files|is_plain_process)\(\))re"
      // its fields that only some platforms have
      R"re(|\b(executor|spec)_?(\.|->)(type|service|user_unit|start|stop|hold|container|pod|copy_from)\b(?!\())re"
      // the values of executor.type
      R"re(|[=!]= "(ssh|docker|podman|kubernetes)")re"
      R"re(|#include "platform/(\w+/|platform_table))re");
  if (base::trim(line).starts_with("//")) return false;
  // Texts may name the keys of a plan.
  static const std::regex sentence(R"re("[^"]* [^"]*")re");
  return std::regex_search(line, question) &&
         std::regex_search(std::regex_replace(line, sentence, ""), question);
}

}  // namespace

TEST_SUITE("platform: boundary") {
  TEST_CASE("platform-specific source lines are recognized") {
    CHECK(asks_for_platform("  if (node->executor.is_pod())"));
    CHECK(asks_for_platform("  return node.executor.service.empty();"));
    CHECK(asks_for_platform(R"(  if (type == "podman"))"));
    CHECK(asks_for_platform(R"(#include "platform/kubernetes/pod.h")"));
    CHECK_FALSE(asks_for_platform("  TRY(executor->start(spec));"));
    CHECK_FALSE(asks_for_platform("  return node.executor.dir;"));
    CHECK_FALSE(asks_for_platform(R"(  fail("Correct executor.service.");)"));
  }

  TEST_CASE("only platform code branches on the platform of a node") {
    namespace fs = std::filesystem;
    const auto sources = fs::path(support::in_project()) / "src";
    int files = 0;
    for (const auto& entry : fs::recursive_directory_iterator(sources)) {
      const auto file = entry.path().lexically_relative(sources);
      if (file.extension() != ".h" && file.extension() != ".cc") continue;
      // Manifests exist only on Kubernetes, so that library has no platform to ask for.
      if (*file.begin() == "platform" || *file.begin() == "plan" || *file.begin() == "manifests")
        continue;
      ++files;
      const auto text = base::read_file(entry.path());
      REQUIRE(text);
      for (const auto& line : base::split(*text, '\n')) {
        // It exists for one platform, and so has nothing to ask.
        if (*file.begin() == "controller" && line.starts_with("#include \"platform/kubernetes/"))
          continue;
        if (asks_for_platform(line)) FAIL_CHECK(file.string() << ": " << line);
      }
    }
    CHECK(files > 0);
  }

  // natsctl's user may be root there, and only the host script drops that privilege (I30).
  TEST_CASE("commands reach a host only through the host script") {
    namespace fs = std::filesystem;
    const auto sources = fs::path(support::in_project()) / "src";
    const std::regex direct_call(R"re([tT]ransport\w*(\([^()]*\))?(\.|->)run\()re");
    std::set<std::string> callers;
    for (const auto& entry : fs::recursive_directory_iterator(sources)) {
      if (entry.path().extension() != ".cc") continue;
      const auto text = base::read_or_empty(entry.path());
      if (text.find("ransport") != std::string::npos && std::regex_search(text, direct_call))
        callers.insert(entry.path().lexically_relative(sources).string());
    }
    // sudo.cc only checks the password, and ssh_target.cc reads fixed files of root.
    CHECK(callers == std::set<std::string>{
                         "net/ssh_target.cc", "platform/host/script_call.cc", "platform/sudo.cc"});
  }
}
