// SPDX-License-Identifier: Apache-2.0
#include "broker/main/program.h"

#include "base/text.h"
#include "broker/main/flags.h"
#include "broker/main/signal_command.h"
#include "broker/main/usage.h"
#include "broker/monitor/monitor.h"
#include "broker/server/options_reader.h"
#include "broker/server/server.h"
#include "broker/server/signals.h"
#include "broker/system/system.h"

#include <cstdio>

namespace broker {
namespace {

constexpr int kFailed = 1;

int fail(const std::string& what) {
  const std::string line = "nats-server: " + what + "\n";
  std::fwrite(line.data(), 1, line.size(), stderr);  // the line may contain a null character
  return kFailed;
}

// Formats the errors of a config file like nats-server: one per line, followed by an empty line.
std::string format_report(const ConfigReport& report) {
  return base::join(report.errors_and_warnings(), "\n") + (report.is_unreadable ? "" : "\n");
}

int test_config(const CommandLine& line) {
  if (line.config_file.empty()) {
    return fail("must specify [-c, --config] option to check configuration file syntax");
  }
  Options options;
  const ConfigReport report = read_options(line.config_file, options);
  if (!report.errors_and_warnings().empty()) return fail(format_report(report));
  std::fprintf(stderr, "nats-server: configuration file %s is valid\n", line.config_file.c_str());
  return 0;
}

// Reads the config file, then applies the flags. If `prints_errors` is set, warnings are written to
// stderr, as in nats-server.
base::Result<ReadOptions> load_options(const CommandLine& line,
                                       const std::string& version,
                                       bool prints_errors) {
  ReadOptions read;
  read.options.version = version;
  if (!line.config_file.empty()) {
    ConfigReport report = read_options(line.config_file, read.options);
    if (!report.errors.empty()) {
      return base::Error(
          base::ErrorCode::invalid,
          prints_errors ? format_report(report) : base::join(report.errors_and_warnings(), "\n"));
    }
    for (const std::string& warning : report.warnings) {
      if (prints_errors) std::fprintf(stderr, "%s\n", warning.c_str());
    }
    read.notices = std::move(report.notices);
  }

  TRY(apply_flags(line, read.options));
  for (const std::string& flag : unsupported_flags(line)) {
    read.notices.push_back(flag + " has no effect in this broker");
  }
  return read;
}

int serve(const CommandLine& line, const std::string& version) {
  auto read = load_options(line, version, true);
  if (!read) return fail(read.error().what);
  if (const auto good = validate(read->options); !good) return fail(good.error().what);
  if (const auto logging = log::configure(read->options.log); !logging) {
    std::fprintf(stderr, "%s\n", logging.error().what.c_str());
    return kFailed;
  }

  Server server(read->options, [&line, &version] { return load_options(line, version, false); });
  // Created before the server's threads, so that they inherit the blocked signals.
  Signals signals([&server](int number) { server.on_signal(number); });

  const auto fatal = [](const base::Error& error) {
    log::fatal("{}", error.what);
    return kFailed;
  };
  if (const auto prepared = server.prepare(); !prepared) return fail(prepared.error().what);
  if (const auto announced = server.announce(read->notices); !announced) {
    return fatal(announced.error());
  }

  const auto monitor_state = observe(server);
  std::unique_ptr<System> system;
  if (read->options.has_system_account()) {
    system = std::make_unique<System>(server, monitor_state);
    server.before_lame_duck([&system] { system->publish_lame_duck(); });
  }

  std::unique_ptr<Monitor> monitor;
  if (read->options.http_port != 0 || read->options.https_port != 0) {
    auto opened = Monitor::open(server, monitor_state);
    if (!opened) return fatal(opened.error());
    monitor = *std::move(opened);
    server.set_monitor_urls({monitor->url()});
  }

  server.before_stopping([&monitor, &system] {
    monitor.reset();
    if (system != nullptr) system->stop();
  });
  if (const auto listening = server.listen(); !listening) {
    server.abort_start();
    return fatal(listening.error());
  }
  return server.run();
}

}  // namespace

int run_program(const char* version, const std::vector<std::string>& arguments) {
  const auto line = read_command_line(arguments);
  if (!line) {
    if (line.error().code == base::ErrorCode::refused) return fail(line.error().what);
    std::fprintf(stderr, "%s\n", line.error().what.c_str());
    std::fputs(kUsage, stdout);
    return 0;
  }

  switch (line->action) {
    case CommandLine::Action::show_version:
      std::printf("nats-server: v%s\n", version);
      return 0;
    case CommandLine::Action::show_usage:
      std::fputs(kUsage, stdout);
      return 0;
    case CommandLine::Action::show_tls_help:
      std::fputs(kTlsHelp, stdout);
      return 0;
    case CommandLine::Action::send_signal: {
      const auto sent = send_signal_command(line->signal);
      return sent ? 0 : fail(sent.error().what);
    }
    case CommandLine::Action::test_config:
      return test_config(*line);
    case CommandLine::Action::serve:
      return serve(*line, version);
  }
  return kFailed;
}

}  // namespace broker
