// SPDX-License-Identifier: Apache-2.0
#include "run/cluster_sampler.h"

#include "base/text.h"
#include "cluster/link_watch.h"

#include <algorithm>
#include <chrono>

namespace run {

namespace {

constexpr base::milliseconds kComparisonInterval{250};  // how often a gate polls
constexpr base::milliseconds kMinSampleInterval{2000};
constexpr base::milliseconds kSampleIntervalPerServer{100};
constexpr std::size_t kMaxLinks = 3;  // per sample

bool have_same_states(const cluster::ServerStatuses& one, const cluster::ServerStatuses& other) {
  return std::ranges::equal(one, other, [](const auto& left, const auto& right) {
    return left.second.health == right.second.health && left.second.version == right.second.version;
  });
}

std::string summarize_changes(std::vector<std::string> news) {
  constexpr std::size_t kMaxLines = 3;
  if (const auto count = news.size(); count > kMaxLines) {
    news.resize(kMaxLines - 1);
    news.push_back("and " + base::count_of(count - news.size(), "more similar change"));
  }
  return base::join(news, "\n");
}

Measurements measure(const cluster::FlowTracker& flows) {
  const auto delays = flows.consumer_delays();
  return {flows.outages(),
          delays.longest_of,
          std::chrono::duration_cast<base::milliseconds>(delays.longest)};
}

}  // namespace

ClusterSampler::ClusterSampler(Journal& journal,
                               base::Clock& clock,
                               cluster::FlowTracker& flows,
                               std::function<cluster::Snapshot()> latest,
                               std::function<std::optional<probe::Gaps>()> take_gaps)
    : thread_(
          [&journal, &clock, &flows, latest = std::move(latest), take_gaps = std::move(take_gaps)](
              const std::stop_token& stop) {
            cluster::ServerStatuses written;
            cluster::LinkWatch links;
            std::vector<std::string> written_links;
            Measurements written_measurements;
            auto due = clock.now();
            while (clock.wait(kComparisonInterval, stop)) {
              const auto now = latest();
              auto servers = cluster::server_statuses(now);
              flows.observe(now, clock.now());
              auto news = summarize_changes(flows.take_news());
              auto broken = links.observe(now);
              broken.resize(std::min(broken.size(), kMaxLinks));
              if (clock.now() < due && have_same_states(servers, written) && news.empty() &&
                  broken == written_links)
                continue;
              const auto measured = measure(flows);
              ClusterSampled sample{servers, take_gaps(), broken};
              if (measured != written_measurements) sample.measured = measured;
              if (!journal.append_sample(std::move(sample), std::move(news))) continue;
              written_measurements = measured;
              written_links = std::move(broken);
              due = clock.now() +
                    std::max(kMinSampleInterval, kSampleIntervalPerServer * std::ssize(servers));
              written = std::move(servers);
            }
          }) {}

}  // namespace run
