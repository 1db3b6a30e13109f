// SPDX-License-Identifier: Apache-2.0
#include "commands/web_page.h"

#include "base/clock.h"
#include "base/environment.h"
#include "output/console.h"
#include "web/site.h"

#include <chrono>
#include <utility>

#include <unistd.h>

namespace commands {

namespace {

// Some CI services give a job a terminal, and log it.
bool is_stderr_private() {
  return ::isatty(::fileno(output::console().errors())) == 1 &&
         base::environment_variable("CI").empty();
}

}  // namespace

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
  if (!site.show(run)) return;
  // Print to stderr, because stdout may be JSON. The URL's token must not appear in the run's log.
  if (site.has_token_in_url() && !is_stderr_private()) {
    const auto file = site.write_urls();
    return output::print_error(file ? "watch at the first URL in " + file->string() +
                                          "; the second is read-only"
                                    : "cannot store the page's URL: " + file.error().what);
  }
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
