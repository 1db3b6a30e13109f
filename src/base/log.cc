// SPDX-License-Identifier: Apache-2.0
#include "base/log.h"

#include "base/files.h"
#include "base/printable.h"

#include <algorithm>
#include <array>
#include <memory>

#include <spdlog/logger.h>
#include <spdlog/sinks/dist_sink.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <sys/stat.h>

namespace base::log {

namespace {

constexpr std::size_t kMaxLogFileBytes = 5 << 20;

struct Log {
  Log() {
    console->set_pattern("%H:%M:%S.%e %l %v");
    console->set_level(spdlog::level::warn);
    logger.flush_on(spdlog::level::debug);
    logger.set_error_handler([](const std::string&) {});  // ignore errors such as a full disk
  }

  spdlog::sink_ptr console = std::make_shared<spdlog::sinks::stderr_sink_mt>();
  std::shared_ptr<spdlog::sinks::dist_sink_mt> files =
      std::make_shared<spdlog::sinks::dist_sink_mt>();
  spdlog::logger logger{"natsctl", {console, files}};
};

Log& the_log() {
  static Log instance;
  return instance;
}

spdlog::level::level_enum to_spdlog(Level level) {
  constexpr std::array kLevels = {
      spdlog::level::debug, spdlog::level::info, spdlog::level::warn, spdlog::level::err};
  return kLevels.at(static_cast<std::size_t>(level));
}

}  // namespace

void set_level(Level level) {
  the_log().console->set_level(to_spdlog(level));
  the_log().logger.set_level(to_spdlog(std::min(level, Level::info)));
}

bool is_enabled(Level level) {
  return the_log().logger.should_log(to_spdlog(level));
}

Result<void> copy_to_file(const std::filesystem::path& file) {
  TRY(AppendFile::open(file));  // spdlog would create it world-readable
  try {
    spdlog::file_event_handlers handlers;
    handlers.after_open = [](const std::string&, std::FILE* opened) {
      ::fchmod(::fileno(opened), S_IRUSR | S_IWUSR);
    };
    auto sink = std::make_shared<spdlog::sinks::rotating_file_sink_st>(
        file.string(), kMaxLogFileBytes, 1, false, handlers);
    sink->set_pattern("%Y-%m-%dT%H:%M:%S.%f%z [%P] %l %v");
    the_log().files->set_sinks({std::move(sink)});
  } catch (const spdlog::spdlog_ex& failure) {
    return Error(ErrorCode::io, failure.what());
  }
  return {};
}

void write(Level level, std::string_view text) {
  if (is_enabled(level)) the_log().logger.log(to_spdlog(level), printable_line(text));
}

}  // namespace base::log
