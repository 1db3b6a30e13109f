// SPDX-License-Identifier: Apache-2.0
#include "commands/web_page.h"

#include "base/clock.h"
#include "output/console.h"
#include "web/site.h"

#include <chrono>
#include <utility>

namespace commands {

std::optional<RunOptions> with_site(const Settings& settings, RunOptions options) {
  if (options.web.address.empty()) return options;
  auto site = web::Site::start(options.web, settings.store());
  if (!site) {
    output::print_error(site.error().what);
    return std::nullopt;
  }
  options.site = *std::move(site);
  return options;
}

void show_on_site(web::Site& site, const std::string& run) {
  site.show(run);
  // Print to stderr, because stdout may be JSON. The URL's token must not appear in the run's log.
  output::print_error("watch at " + site.url());
  if (const auto url = site.url(web::Role::viewer); !url.empty())
    output::print_error("read-only: " + url);
}

int serve_report(const Settings& settings,
                 const web::Options& options,
                 const std::string& run,
                 bool follows_latest) {
  const auto store = settings.store();
  const auto site = web::Site::start(options, store);
  if (!site) return output::fail(site.error(), run::kUsageError);
  show_on_site(**site, run);
  output::print_error("press Ctrl-C to stop serving the page; this does not affect the run");
  base::Clock* const clock = &base::current_clock();
  while (clock->wait(std::chrono::seconds(1), settings.graceful())) {
    if (!follows_latest) continue;
    if (const auto latest = store.find("")) (*site)->show(*latest);
  }
  return run::kSuccess;
}

}  // namespace commands
