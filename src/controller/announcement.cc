// SPDX-License-Identifier: Apache-2.0
#include "controller/announcement.h"

#include "base/clock.h"
#include "base/printable.h"
#include "net/download.h"
#include "output/console.h"
#include "output/notification.h"

#include <fmt/format.h>

namespace controller {

namespace {

constexpr auto kNotifyTimeout = std::chrono::seconds(5);

}  // namespace

void log_line(const std::string& stateful_set, const std::string& text) {
  const auto now = std::chrono::floor<std::chrono::seconds>(base::wall_now());
  output::print_line(
      fmt::format("{} {}: {}", base::format_time(now), stateful_set, base::printable_line(text)));
}

void announce_event(platform::Kubectl& kubectl,
                    const std::string& notify_url,
                    const platform::StatefulSet& set,
                    const platform::Event& event) {
  const auto text = event.reason + ". " + event.message;
  log_line(set.name, text);
  platform::add_event(kubectl, set, event);

  if (notify_url.empty()) return;
  const auto name_space = set.object["metadata"]["namespace"].text();
  const auto json = base::Json::object(
      {{"text", output::for_chat(fmt::format("{}/{}: {}", name_space, set.name, text))},
       {"event", event.reason},
       {"namespace", name_space},
       {"statefulset", set.name}});
  const auto posted = net::post_json(notify_url, json.dump(), kNotifyTimeout);
  if (!posted || *posted / 100 != 2)
    log_line(set.name,
             "the notification was not delivered: " +
                 (posted ? fmt::format("HTTP status {}", *posted) : posted.error().what));
}

}  // namespace controller
