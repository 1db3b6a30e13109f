// SPDX-License-Identifier: Apache-2.0
#include "base/descriptor.h"
#include "run/journal.h"
#include "run/run_state.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/kills.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>

#include <doctest/doctest.h>
#include <fcntl.h>
#include <unistd.h>

namespace {

// A pipe of 4 KiB for the stdout of natsctl. Nothing is read until the test asks for it.
class SmallPipe {
 public:
  SmallPipe() {
    std::array<int, 2> ends{};
    REQUIRE(::pipe2(ends.data(), O_CLOEXEC) == 0);
    reading_ = base::Descriptor(ends[0]);
    writing_ = base::Descriptor(ends[1]);
    REQUIRE(::fcntl(*reading_, F_SETPIPE_SZ, 4096) > 0);
    REQUIRE(::fcntl(*reading_, F_SETFL, O_NONBLOCK) == 0);
  }

  int descriptor() const { return *writing_; }

  // Returns all that has been written so far.
  const std::string& text() {
    std::array<char, 4096> buffer{};
    for (ssize_t size = 0; (size = ::read(*reading_, buffer.data(), buffer.size())) > 0;)
      text_.append(buffer.data(), static_cast<std::size_t>(size));
    return text_;
  }

  std::string text_until_exit(e2e::NatsctlProcess& natsctl) {
    const auto has_ended = [&] {
      text();
      return natsctl.ended();
    };
    support::eventually("natsctl ends", has_ended, std::chrono::minutes(2));
    return text();
  }

 private:
  base::Descriptor reading_;
  base::Descriptor writing_;
  std::string text_;
};

std::vector<run::Event> events_so_far(const e2e::Testbed& testbed) {
  auto events = run::load_journal(testbed.newest_run() / "journal.jsonl");
  return events ? *std::move(events) : std::vector<run::Event>();
}

void check_live_view(const std::string& screen, const e2e::TestbedOptions& options) {
  for (const auto& part : {"to " + options.to.version,
                           std::string("steps,"),
                           std::string("ROLLOUT"),
                           std::string("in progress"),
                           "B     " + options.from.version,
                           "(was " + options.from.version + ")"})
    CHECK_MESSAGE(screen.find(part) != std::string::npos, part);
}

}  // namespace

TEST_SUITE_BEGIN("outputs");

TEST_CASE("resume and journal --follow both show the live view") {
  const auto options = e2e::quick();
  e2e::Testbed testbed(options);
  testbed.up();
  e2e::pause_with_temp_node(testbed);
  ::setenv("TERM", "xterm", 1);  // NOLINT(concurrency-mt-unsafe)
  auto own = testbed.natsctl_on_terminal({"resume"});
  own.expect("resumed");
  own.signal(SIGSTOP);  // the run must not end before the other terminal has begun
  auto other = testbed.natsctl_on_terminal({"journal", "--follow"});
  other.expect("ROLLOUT");
  own.signal(SIGCONT);
  const auto have_finished = [&] {
    const bool is_shown = own.output().find("(was ") != std::string::npos;
    return other.output().find("(was ") != std::string::npos && is_shown;
  };
  support::eventually("both show the end", have_finished, std::chrono::minutes(2));
  CHECK(own.wait() == 0);
  CHECK(other.wait() == 0);
  check_live_view(own.output(), options);
  check_live_view(other.output(), options);
  CHECK(own.output().find("[interrupted]") == std::string::npos);
  CHECK(other.output().find("[interrupted]") != std::string::npos);
}

TEST_CASE("a blocked stdout does not delay the run, and receives every event later") {
  const auto options = e2e::quick();
  e2e::Testbed testbed(options);
  testbed.up();
  SmallPipe pipe;
  const auto running = testbed.start_natsctl(
      {"--output", "jsonl", "upgrade", "--yes", testbed.plan()}, pipe.descriptor());
  const auto has_stopped = [&] { return run::fold(events_so_far(testbed)).reason.has_value(); };
  support::eventually("the run stops", has_stopped, std::chrono::minutes(2));
  const auto events = events_so_far(testbed);
  CHECK(run::fold(events).succeeded());
  CHECK_FALSE(running->ended());
  std::string lines;
  for (const auto& event : events)
    lines += to_json(event).dump() + "\n";
  CHECK(pipe.text_until_exit(*running).ends_with(lines));
  CHECK(running->wait().exit_code == 0);
  CHECK(std::ranges::any_of(events, &run::Event::is<run::ClusterSampled>));
}

TEST_CASE("following a run ends when its natsctl is killed") {
  e2e::Testbed testbed(e2e::quick());
  testbed.up();
  const auto running = testbed.start_natsctl({"upgrade", "--yes", testbed.plan()});
  e2e::wait_for_step(testbed, *running, "C/add-temp-node");
  running->signal(SIGSTOP);
  SmallPipe pipe;
  const auto follower = testbed.start_natsctl({"journal", "--follow"}, pipe.descriptor());
  support::eventually("it follows",
                      [&] { return pipe.text().find("C/add-temp-node") != std::string::npos; });
  CHECK_FALSE(follower->ended());
  running->signal(SIGKILL);
  pipe.text_until_exit(*follower);
  CHECK(follower->wait().exit_code == 0);
}

TEST_SUITE_END();
