// SPDX-License-Identifier: Apache-2.0
#include "run/journal_format.h"

#include <array>

namespace run {

namespace {

// Format 1 added the evidence and the response to `step_failed`. A failure without them is no
// evidence against the change, so a resumed run examines the servers again.
void migrate_to_format_1(base::Json& event) {
  if (event["event"].text() != "step_failed" || event["data"].find("response")) return;
  event.set("data",
            base::Json::object(
                {{"evidence", "none"}, {"progress", "incomplete"}, {"response", "pause"}}));
}

// Format 2 added the direction to the run records in `run_started`. record_from_json() reads both.
void migrate_to_format_2(base::Json&) {}

// Format 3 added the IDs of JWT accounts to the JetStream baselines. Without them, a resumed run
// finds its accounts by name (cluster::AccountNames::keep()).
void migrate_to_format_3(base::Json&) {}

// Format 4 added the state `unobserved`, broken links, and whether an ending lists all streams. It
// did not while a server was faulty.
void migrate_to_format_4(base::Json& event) {
  auto data = event["data"];
  if (data["faulty_servers"].items().empty()) return;
  data.set("jetstream_partial", true);
  event.set("data", std::move(data));
}

// Format 5 added the state before a stop to the run records in `run_started`.
void migrate_to_format_5(base::Json&) {}

// Format 6 added the events of a path and of disruptions, the measurements in samples, and the
// evidence `target-rejected`. Without them, each hop is a run of its own, and a rejected target pauses
// a resumed run instead of ending it.
void migrate_to_format_6(base::Json&) {}

// Each entry converts the format that is its index to the next one.
constexpr std::array kMigrations = {migrate_to_format_1,
                                    migrate_to_format_2,
                                    migrate_to_format_3,
                                    migrate_to_format_4,
                                    migrate_to_format_5,
                                    migrate_to_format_6};
static_assert(kMigrations.size() == kJournalFormat, "each format needs a migration");

}  // namespace

base::Json migrate_event(base::Json event, std::int64_t format) {
  for (auto from = static_cast<std::size_t>(format); from < kMigrations.size(); ++from)
    kMigrations.at(from)(event);
  return event;
}

}  // namespace run
