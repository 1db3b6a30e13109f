// SPDX-License-Identifier: Apache-2.0

// The sub, pub and request commands: minimal clients, so that the tutorial needs no other tool.
#include "base/clock.h"
#include "base/text.h"
#include "base/values.h"
#include "cli/command.h"
#include "cli/option_values.h"
#include "commands/runbook.h"
#include "commands/session.h"
#include "net/simple_client.h"
#include "output/event_format.h"
#include "plan/nats_context.h"
#include "plan/values.h"

#include <algorithm>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

struct TrafficOptions {
  std::vector<std::string> servers;
  std::string subject;
  std::string data;
  int count = 0;
  std::string interval = "0s";
  std::string timeout = "2s";
  std::string plan;
  std::string account;
};

std::shared_ptr<TrafficOptions> add_client_options(CLI::App& app) {
  auto options = std::make_shared<TrafficOptions>();
  app.add_option("-s,--server",
                 options->servers,
                 "Comma-separated server URLs, such as nats://HOST:PORT; default: $NATS_URL, the "
                 "context's URLs, or 127.0.0.1:4222")
      ->allow_extra_args(false)  // the next argument is the subject, not another server
      ->envname("NATS_URL")
      ->type_name("URL");
  app.add_option("SUBJECT", options->subject, "Message subject")->required()->type_name("");
  return options;
}

net::ClientOptions connect_options(const Globals& globals, const TrafficOptions& options) {
  net::ClientOptions settings;
  auto servers = base::read_list(base::join(options.servers, ","));
  if (servers.empty() && !globals.auth.context.empty()) {
    // An unreadable context is reported when connecting.
    if (const auto context = plan::read_nats_context(globals.auth.context)) servers = context->urls;
  }
  if (servers.empty()) servers = {"nats://127.0.0.1:4222"};
  for (const auto& server : servers) {
    settings.servers.push_back(!server.contains("://") ? "nats://" + server
                                                       : plan::with_lowercase_scheme(server));
  }
  settings.auth = globals.auth;
  if (const auto timeout = base::parse_duration(options.timeout)) settings.timeout = *timeout;
  return settings;
}

// Replaces "{n}" in a text with the message number.
std::string expand_message_number(const std::string& text, int number) {
  const auto at = text.find("{n}");
  return at == std::string::npos
             ? text
             : text.substr(0, at) + std::to_string(number) + text.substr(at + 3);
}

int sub(const Globals& globals, const TrafficOptions& options) {
  base::Clock* const clock = &base::current_clock();
  net::SubscribeOptions subscription;
  subscription.max_messages = options.count;
  subscription.on_message = [&](const net::Message& message) {
    if (globals.output == output::Output::text) {
      print_line(fmt::format(
          "{}  {}  {}", output::time_of_day(clock->wall()), message.subject, message.data));
    } else {
      print_line(
          base::Json::object(
              {{"subject", message.subject}, {"reply", message.reply}, {"data", message.data}})
              .dump());
    }
  };
  subscription.on_status = [](const std::string& text) { print_error(text); };

  const auto result = net::subscribe(connect_options(globals, options),
                                     options.subject,

                                     subscription,
                                     globals.graceful());
  return result ? run::kSuccess : fail(result.error(), run::kInternalError);
}

int pub(const Globals& globals, const TrafficOptions& options) {
  const auto interval = base::parse_duration(options.interval);
  if (!interval) return fail(base::Error(interval.error()).in("--interval"), run::kUsageError);
  base::Clock* const clock = &base::current_clock();
  const auto settings = connect_options(globals, options);
  const int count = std::max(1, options.count);
  int number = 0;
  const auto next = [&]() -> std::optional<std::string> {
    if (number == count) return {};
    if (number > 0 && !clock->wait(*interval, globals.graceful())) return {};
    return expand_message_number(options.data, ++number);
  };
  if (auto sent = net::publish(settings, options.subject, next, globals.graceful()); !sent) {
    return fail(sent.error(), run::kInternalError);
  }
  return number == count ? run::kSuccess : run::kPaused;
}

int request(const Globals& globals, const TrafficOptions& options) {
  if (!options.plan.empty()) {
    return commands::send_stream_request(
        globals, {options.plan, options.account, options.subject, options.data});
  }
  if (const auto timeout = base::parse_duration(options.timeout); !timeout) {
    return fail(base::Error(timeout.error()).in("--timeout"), run::kUsageError);
  }
  const auto response =
      net::request(connect_options(globals, options), options.subject, options.data);
  if (!response) return fail(response.error(), run::kInternalError);
  print_line(*response);
  return run::kSuccess;
}

}  // namespace

Command sub_command() {
  return {
      "sub", "Subscribe to a subject and print its messages", [](CLI::App& app) -> Run {
        auto options = add_client_options(app);
        app.add_option("--count", options->count, "Exit after this many messages")->type_name("N");
        return [options](const Globals& globals) { return sub(globals, *options); };
      }};
}

Command pub_command() {
  return {"pub", "Publish messages", [](CLI::App& app) -> Run {
            auto options = add_client_options(app);
            app.add_option("DATA", options->data, "Payload; {n} is replaced by the sequence number")
                ->type_name("");
            app.add_option("--count", options->count, "Number of messages")->type_name("N");
            app.add_option("--interval", options->interval, "Interval between messages")
                ->type_name("DURATION");
            return [options](const Globals& globals) { return pub(globals, *options); };
          }};
}

Command request_command() {
  return {
      "request", "Send a request and print the response", [](CLI::App& app) -> Run {
        auto options = add_client_options(app);
        app.add_option("DATA", options->data, "Payload")->type_name("");
        app.add_option("--timeout", options->timeout, "Request timeout")->type_name("DURATION");
        auto* plan = app.add_option("--plan",
                                    options->plan,
                                    "Send a JetStream API request for a stream or consumer, using "
                                    "the servers and credentials from this plan file")
                         ->type_name("FILE");
        with_reader(plan, read_plan_argument);
        plan->needs(app.add_option("--account", options->account, "Account that owns the stream")
                        ->type_name("NAME")
                        ->needs(plan));
        return [options](const Globals& globals) { return request(globals, *options); };
      }};
}

}  // namespace cli
