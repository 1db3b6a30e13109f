// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/bench_cluster.h"
#include "tests/bench/flow.h"
#include "tests/bench/scenario.h"
#include "tests/bench/tls.h"
#include "tests/support/temp_dir.h"

#include <stdexcept>

namespace bench {

namespace {

// Returns whether a server of this release starts with the config; false if it exits immediately.
bool accepts(const support::Release& release, const std::string& config) {
  support::ServerSettings settings;
  settings.release = release;
  settings.config = config;
  settings.may_fail = true;
  support::ServerProcess server(settings);
  for (int tries = 0; tries < 400; ++tries) {
    if (server.log().find("Server is ready") != std::string::npos) return true;
    try {
      server.wait_for_exit(std::chrono::milliseconds(50));
      return false;
    } catch (const std::runtime_error&) {
      continue;  // still running
    }
  }
  return false;
}

class EncryptedOneToOne final : public Trial {
 public:
  EncryptedOneToOne(const support::Release& release,
                    const std::string& config,
                    const Effort& effort)
      : cluster_(release, BenchCluster::Servers::one, config), effort_(effort) {
    constexpr std::size_t kPayload = 128;
    subscribe(sink_, "bench.x");
    const auto frame = pub_frame("bench.x", std::string(kPayload, 'x'));
    constexpr std::size_t kBlockBytes = 64 * 1024;
    flow_.sources.push_back(
        {&source_, render(kBlockBytes / frame.size(), kBlockBytes, [&](auto) { return frame; })});
    flow_.sinks.push_back(&sink_);
    flow_.sink_bytes = msg_bytes("bench.x", "1", kPayload);
  }

  Numbers round() override { return flow_.run(effort_.round, cluster_.pids()); }

 private:
  BenchCluster cluster_;
  Effort effort_;
  Peer source_ = tls_client(cluster_.port());
  Peer sink_ = tls_client(cluster_.port());
  Flow flow_;
};

class EncryptedConnects final : public Trial {
 public:
  EncryptedConnects(const support::Release& release,
                    const std::string& config,
                    const Effort& effort)
      : cluster_(release, BenchCluster::Servers::one, config), effort_(effort) {}

  Numbers round() override {
    const auto end = std::chrono::steady_clock::now() + effort_.round;
    std::size_t count = 0;
    const Measurement measurement(cluster_.pids());
    for (; std::chrono::steady_clock::now() < end; ++count)
      tls_client(cluster_.port());
    return measurement.take(static_cast<double>(count));
  }

 private:
  BenchCluster cluster_;
  Effort effort_;
};

template <class TrialType>
Scenario encrypted(const std::string& name, const std::string& title, std::vector<Goal> goals) {
  return {name,
          title,
          std::move(goals),
          [](const auto& release, const auto& effort) -> std::unique_ptr<Trial> {
            const support::TempDir dir;  // must exist until the servers have read it
            const std::string config = tls_config(dir.path());
            if (!accepts(release, config)) return nullptr;
            return std::make_unique<TrialType>(release, config, effort);
          }};
}

}  // namespace

void add_encrypted(std::vector<Scenario>& list) {
  list.push_back(
      encrypted<EncryptedOneToOne>("tls-one-to-one", "1 to 1 over TLS, 128 B", flow_goals()));
  list.push_back(
      encrypted<EncryptedConnects>("tls-connect",
                                   "TLS connects, one after another",
                                   {{Quantity::server_cpu, Goal::Kind::ratio_at_most, 1},
                                    {Quantity::throughput, Goal::Kind::ratio_at_least, 1}}));
}

}  // namespace bench
