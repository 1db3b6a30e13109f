// SPDX-License-Identifier: Apache-2.0
#include "backup/transfers.h"

#include "base/text.h"
#include "base/wait.h"
#include "base/workers.h"
#include "cluster/io/jetstream_api.h"

#include <algorithm>
#include <atomic>
#include <map>

#include <fmt/core.h>

namespace backup {

namespace {

using base::Result;

constexpr std::uint64_t kSmallTransferBytes = 1024 * 1024;
constexpr std::size_t kSmallTransfers = 16;
constexpr std::size_t kLargeTransfers = 3;

struct Round {
  std::vector<const Transfer*> small;
  std::vector<const Transfer*> large;
};

class TransferRunner {
 public:
  TransferRunner(const std::string& activity, const std::vector<Transfer>& transfers)
      : activity_(activity), count_(transfers.size()) {
    for (const auto& transfer : transfers) {
      total_bytes_ += transfer.bytes;
      auto& round = rounds_[transfer.round];
      (transfer.bytes <= kSmallTransferBytes ? round.small : round.large).push_back(&transfer);
    }
  }

  Result<void> run(const std::function<Result<void>()>& meanwhile) {
    const base::Workers coordinator(1, 1, [&](std::size_t) {
      for (const auto& [number, round] : rounds_)
        run_round(round);
    });
    base::Wait wait{.interval = base::milliseconds(10)};
    const auto waited = base::wait_until(wait, [&]() -> Result<bool> {
      wait.progress = describe_progress();
      if (meanwhile) TRY(meanwhile());
      return coordinator.done() == 1;
    });
    is_stopped_ = !waited;
    if (!waited) return waited.error();
    return base::check_canceled();
  }

 private:
  void run_round(const Round& round) {
    const auto small_threads = std::min(kSmallTransfers, cluster::max_concurrent_accounts());
    const base::Workers small(
        round.small.size(), small_threads, [&](std::size_t at) { run_one(*round.small[at]); });
    const base::Workers large(
        round.large.size(), kLargeTransfers, [&](std::size_t at) { run_one(*round.large[at]); });
  }

  void run_one(const Transfer& transfer) {
    std::uint64_t counted = 0;
    const OnProgress on_progress = [&](std::uint64_t bytes) -> Result<void> {
      const auto reached = std::clamp(bytes, counted, transfer.bytes);
      done_bytes_ += reached - std::exchange(counted, reached);
      if (is_stopped_) return base::Error(base::ErrorCode::canceled, "canceled");
      return base::check_canceled();
    };
    if (!on_progress(0)) return;
    transfer.run(on_progress);
    done_bytes_ += transfer.bytes - counted;
    ++done_;
  }

  std::string describe_progress() const {
    return fmt::format("{}: {} of {}, {} of {}",
                       activity_,
                       done_.load(),
                       base::count_of(count_, "stream"),
                       base::format_bytes(done_bytes_),
                       base::format_bytes(total_bytes_));
  }

  const std::string& activity_;
  const std::size_t count_;
  std::map<int, Round> rounds_;
  std::uint64_t total_bytes_ = 0;
  std::atomic<std::size_t> done_ = 0;
  std::atomic<std::uint64_t> done_bytes_ = 0;
  std::atomic<bool> is_stopped_ = false;
};

}  // namespace

Result<void> run_transfers(const std::string& activity,
                           const std::vector<Transfer>& transfers,
                           const std::function<Result<void>()>& meanwhile) {
  return TransferRunner(activity, transfers).run(meanwhile);
}

}  // namespace backup
