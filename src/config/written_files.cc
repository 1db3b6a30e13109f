// SPDX-License-Identifier: Apache-2.0
#include "config/written_files.h"

#include "base/text.h"

#include <algorithm>
#include <chrono>

namespace config {

namespace {

// Parses "1798804803.123456789".
base::Result<base::WallTime> parse_epoch_time(const std::string& text) {
  const auto nanoseconds = TRY(base::parse_int(base::replace_all(text, ".", "")));
  if (text.size() - text.find('.') != 10 || !text.contains('.'))
    return base::Error(base::ErrorCode::protocol, "stat prints no nanoseconds");
  return base::WallTime(base::nanoseconds(nanoseconds));
}

// Returns the latest modification or birth time of those `paths` that have the type `type`. The birth
// time reveals a copy that keeps the modification time of its original.
base::Result<base::WallTime> fetch_write_time(platform::Executor& executor,
                                              const std::string& option,
                                              const std::vector<std::string>& paths,
                                              char type) {
  base::Command command{.argv = {"stat", option, "%A %.9Y %.9W", "--"}};
  command.argv.append_range(paths);
  const auto result = TRY(executor.run(command));
  const auto lines = base::split(base::trim(result.output), '\n');
  const base::Error failure(base::ErrorCode::io, "stat has failed");
  if (!result.ok() || lines.size() != paths.size()) return failure;

  base::WallTime latest;
  for (const auto& line : lines) {
    const auto words = base::split(line, ' ');
    if (words.size() != 3) return failure;
    const auto modified = TRY(parse_epoch_time(words[1]));
    const auto born = TRY(parse_epoch_time(words[2]));
    if (line.starts_with(type)) latest = std::max({latest, modified, born});
  }
  return latest;
}

// Returns when the file, or a symlink in its path, was last written.
base::Result<base::WallTime> fetch_write_time(platform::Executor& executor,
                                              const plan::fs::path& file) {
  std::vector<std::string> paths;
  for (auto path = file; path.has_relative_path(); path = path.parent_path())
    paths.push_back(path.string());
  const auto of_links = TRY(fetch_write_time(executor, "-c", paths, 'l'));
  const auto of_file = TRY(fetch_write_time(executor, "-Lc", {file.string()}, '-'));
  return std::max(of_links, of_file);
}

}  // namespace

bool was_written_since_load(const ServerOnHost& server, const plan::fs::path& file) {
  const auto loaded = server.varz.config_load_time;
  const auto changed = server.executor.change_time(file);
  if (loaded == base::WallTime() || !changed || *changed <= loaded) return false;
  if (*changed == base::WallTime::max()) return true;

  // The change time also moves with chmod and chown.
  if (const auto written = fetch_write_time(server.executor, server.executor.path_on_host(file)))
    return *written > loaded;
  const bool may_be_rounded_up = std::chrono::floor<std::chrono::seconds>(*changed) == *changed;
  return !may_be_rounded_up || *changed - std::chrono::seconds(1) >= loaded;
}

}  // namespace config
