// SPDX-License-Identifier: Apache-2.0
#include "run/journal.h"

#include "base/text.h"
#include "tests/support/fake_clock.h"
#include "tests/support/temp_dir.h"

#include <csignal>
#include <thread>

#include <doctest/doctest.h>
#include <sys/resource.h>

// Simulates a full disk by limiting the size of files that this process writes.
class FullDisk {
 public:
  explicit FullDisk(std::size_t bytes) {
    std::signal(SIGXFSZ, SIG_IGN);
    getrlimit(RLIMIT_FSIZE, &before_);
    rlimit small = before_;
    small.rlim_cur = bytes;
    setrlimit(RLIMIT_FSIZE, &small);
  }

  ~FullDisk() { setrlimit(RLIMIT_FSIZE, &before_); }

  FullDisk(const FullDisk&) = delete;
  FullDisk& operator=(const FullDisk&) = delete;

 private:
  rlimit before_{};
};

// A journal in a temporary directory, with functions to damage its file.
class JournalFixture {
 public:
  JournalFixture() : file_(dir_ / "journal.jsonl") {}

  run::Journal create() { return *run::Journal::create(file_, "20260101-demo", clock_); }

  base::Result<run::Journal> reopen() { return run::Journal::reopen(file_, clock_); }

  // Writes a journal with that many events: "step 1", "step 2" ...
  void write(int events) {
    auto journal = create();
    for (int number = 1; number <= events; ++number) {
      REQUIRE(journal.append(
          {.step = "step " + std::to_string(number), .data = run::StepStarted{true}}));
    }
  }

  std::string text() { return *base::read_file(file_); }

  void replace(const std::string& text) { REQUIRE(base::write_file(file_, text)); }

  void change(const std::string& from, const std::string& to) {
    auto now = text();
    now.replace(now.find(from), from.size(), to);
    replace(now);
  }

  void remove_line(int number) {
    auto lines = base::split(text(), '\n');
    lines.erase(lines.begin() + number - 1);
    replace(base::join(lines, "\n"));
  }

  std::string refusal() {
    const auto loaded = run::load_journal(file_);
    return loaded ? "" : loaded.error().what;
  }

  std::size_t count() { return run::load_journal(file_)->size(); }

 protected:
  support::TempDir dir_;
  std::filesystem::path file_;
  support::FakeClock clock_;
};

TEST_SUITE_BEGIN("run: journal");

TEST_CASE_FIXTURE(JournalFixture, "durations stay correct when the system clock is set back") {
  using std::chrono::seconds;

  struct AdjustedClock : support::FakeClock {
    base::WallTime wall() const override { return FakeClock::wall() + offset; }

    seconds offset{};
  } clock;

  const auto append = [](run::Journal& journal) {
    return journal.append({.data = run::StepStarted{true}})->time;
  };
  auto journal = *run::Journal::create(file_, "20260101-demo", clock);
  const auto first = append(journal);
  CHECK(first == clock.wall());
  clock.offset = seconds(-3600);
  clock.advance(seconds(5));
  CHECK(append(journal) - first == seconds(5));

  auto resumed = *run::Journal::reopen(file_, clock);
  clock.advance(seconds(2));
  CHECK(append(resumed) - first == seconds(7));
  clock.offset = seconds(3600);  // as after a suspend, in which the monotonic clock stands still
  CHECK(append(resumed) == clock.wall());
}

TEST_CASE_FIXTURE(JournalFixture, "appended events are read back in order") {
  write(3);
  const auto events = *run::load_journal(file_);
  REQUIRE(events.size() == 3);
  CHECK(events[0].seq == 1);
  CHECK(events[2].seq == 3);
  CHECK(events[2].run == "20260101-demo");
  CHECK(events[2].step == "step 3");
  CHECK(events[2].as<run::StepStarted>()->changes);
  CHECK(events[2].time == clock_.wall());
}

TEST_CASE_FIXTURE(JournalFixture, "a reopened journal continues its sequence") {
  write(2);
  {
    auto journal = *reopen();
    CHECK(journal.events().size() == 2);
    REQUIRE(journal.append({}));
  }
  CHECK(count() == 3);
  CHECK(run::load_journal(file_)->back().seq == 3);
}

TEST_CASE_FIXTURE(JournalFixture,
                  "a last line truncated at any byte is dropped, and the journal continues") {
  write(3);
  const auto whole = text();
  const auto second_ends = whole.find('\n', whole.find('\n') + 1) + 1;
  for (auto cut = second_ends; cut < whole.size(); ++cut) {
    CAPTURE(cut);
    replace(whole.substr(0, cut));
    auto journal = reopen();
    REQUIRE(journal);
    REQUIRE(journal->events().size() == 2);
    REQUIRE(journal->append({}));
    REQUIRE(count() == 3);
  }
}

TEST_CASE_FIXTURE(JournalFixture, "a modified line is rejected with its number") {
  write(3);
  change("step 2", "step 9");
  CHECK(refusal().find("journal.jsonl:2: damaged line") != std::string::npos);
  CHECK_FALSE(reopen());
}

TEST_CASE_FIXTURE(JournalFixture, "a missing line is rejected with the number of the next one") {
  write(4);
  remove_line(2);
  CHECK(refusal().find("journal.jsonl:2: damaged journal") != std::string::npos);
}

TEST_CASE_FIXTURE(JournalFixture, "a line that natsctl did not write is rejected") {
  write(1);
  replace(text() + "hello\n");
  CHECK(refusal().find("journal.jsonl:2:") != std::string::npos);
}

TEST_CASE_FIXTURE(JournalFixture, "an existing journal is never overwritten") {
  write(1);
  CHECK_FALSE(run::Journal::create(file_, "another", clock_));
}

TEST_CASE_FIXTURE(JournalFixture,
                  "a full disk leaves no partial line, and appending can continue later") {
  auto journal = create();
  REQUIRE(journal.append({}));
  const auto before = text();
  {
    const FullDisk full(before.size() + 10);
    CHECK_FALSE(journal.append({}));
  }
  CHECK(text() == before);
  REQUIRE(journal.append({}));
  CHECK(count() == 2);
}

TEST_CASE_FIXTURE(JournalFixture,
                  "a reader gets each event once, and only when its line is complete") {
  write(2);
  const auto whole = text();
  replace(whole.substr(0, whole.size() - 5));
  run::JournalReader reader(file_);
  CHECK(reader.read()->size() == 1);
  CHECK(reader.read()->empty());
  replace(whole);
  const auto rest = *reader.read();
  REQUIRE(rest.size() == 1);
  CHECK(rest[0].step == "step 2");
}

TEST_CASE_FIXTURE(JournalFixture, "samples are written only while this process executes the run") {
  auto journal = create();
  CHECK_FALSE(journal.append_sample({}));
  REQUIRE(journal.append({}));
  CHECK(journal.append_sample({}));
  CHECK_FALSE(reopen()->append_sample({}));
  REQUIRE(journal.append({.data = run::RunPaused{}}));
  CHECK_FALSE(journal.append_sample({}));
  CHECK(count() == 3);
  CHECK(reopen()->events().size() == 2);
}

TEST_CASE_FIXTURE(JournalFixture, "samples of another thread keep the hash chain intact") {
  constexpr std::size_t kEach = 50;
  auto journal = create();
  REQUIRE(journal.append({}));
  {
    const std::jthread sampler([&] {
      for (std::size_t number = 0; number < kEach; ++number)
        journal.append_sample({});
    });
    for (std::size_t number = 0; number < kEach; ++number)
      REQUIRE(journal.append({.data = run::StepSkipped{}}));
  }
  REQUIRE(refusal() == "");
  CHECK(count() == 1 + 2 * kEach);
}

TEST_CASE_FIXTURE(
    JournalFixture,
    "corrupt trailing samples are dropped, but corruption before an intent is an error") {
  auto journal = create();
  REQUIRE(journal.append({}));
  const auto synced = text().size();
  REQUIRE(journal.append_sample({}));
  REQUIRE(journal.append_sample({}));
  SUBCASE("only samples follow") {
    replace(text().replace(synced, 40, 40, '\0'));
    REQUIRE(reopen());
    CHECK(text().size() == synced);
  }
  SUBCASE("an intent follows") {
    REQUIRE(journal.append({.data = run::StepStarted{true}}));
    replace(text().replace(synced, 40, 40, '\0'));
    CHECK(refusal().find("journal.jsonl:2:") != std::string::npos);
  }
}

TEST_CASE_FIXTURE(JournalFixture, "a sample of 100 servers is small, and is read back") {
  run::ClusterSampled sample;
  for (int number = 0; number < 100; ++number) {
    sample.servers["nats-" + std::to_string(number)] = {
        .health = cluster::Health::healthy,
        .version = "2.10.27",
        .clients = 12'000,
        .routes = 99,
        .in_msgs = 4'000'000'000,
        .out_msgs = 9'000'000'000,
        .uptime = std::chrono::hours(1000),
        .leadership = cluster::Leadership{number == 0, 40, 7}};
  }
  auto journal = create();
  REQUIRE(journal.append({}));
  const auto before = text().size();
  REQUIRE(journal.append_sample(sample));
  CHECK(text().size() - before < 10 * 1024);
  CHECK(run::load_journal(file_)->back().as<run::ClusterSampled>()->servers == sample.servers);
}

TEST_SUITE_END();
