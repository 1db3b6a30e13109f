// SPDX-License-Identifier: Apache-2.0
#include "discover/ssh_names.h"

#include "base/environment.h"
#include "base/files.h"
#include "base/text.h"

#include <algorithm>
#include <iterator>
#include <sstream>
#include <vector>

#include <glob.h>

namespace discover {

namespace {

constexpr int kMaxIncludeDepth = 4;

plan::fs::path ssh_directory() {
  return plan::fs::path(base::environment_variable("HOME")) / ".ssh";
}

std::vector<std::string> included_files(const std::string& pattern) {
  const auto path = pattern.starts_with("~/") ? ssh_directory() / ".." / pattern.substr(2)
                                              : ssh_directory() / pattern;
  glob_t found{};
  std::vector<std::string> files;
  if (::glob(path.c_str(), 0, nullptr, &found) == 0)  // NOLINT(concurrency-mt-unsafe): no tilde
    files.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  return files;
}

// Source: ssh_config(5)
void read_aliases(const plan::fs::path& file,
                  std::map<std::string, std::string>& aliases,
                  int depth) {
  std::string alias;  // of the current block
  for (auto line : base::split(base::read_or_empty(file), '\n')) {
    std::ranges::replace_if(line, [](char c) { return c == '=' || c == '"'; }, ' ');
    std::istringstream in(line);
    const std::vector<std::string> words{std::istream_iterator<std::string>(in), {}};
    if (words.size() < 2) continue;

    const auto key = base::lower(words[0]);
    if (key == "host" || key == "match")
      alias = key == "host" && words[1].find_first_of("*?!") == std::string::npos ? words[1] : "";
    if (key == "hostname" && !alias.empty()) aliases.emplace(words[1], alias);
    for (std::size_t i = 1; key == "include" && depth < kMaxIncludeDepth && i < words.size(); ++i) {
      for (const auto& included : included_files(words[i]))
        read_aliases(included, aliases, depth + 1);
    }
  }
}

}  // namespace

SshNames::SshNames(const platform::Search& search) {
  if (!search.hosts.empty() && !search.hosts[0].starts_with("ssh://"))
    user_ = search.hosts[0].substr(0, search.hosts[0].rfind('@') + 1);
  read_aliases(
      search.ssh_config.empty() ? ssh_directory() / "config" : plan::fs::path(search.ssh_config),
      aliases_,
      0);
}

std::string SshNames::destination(const std::string& host) const {
  const auto alias = aliases_.find(host);
  return user_ + (alias == aliases_.end() ? host : alias->second);
}

}  // namespace discover
