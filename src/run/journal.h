// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/files.h"
#include "base/result.h"
#include "run/event.h"

#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

// Write-ahead log of a run: an append-only file with one JSON event per line. Every line contains
// the hash of the previous line (`prev_hash`) and its own (`hash`): the first 16 hex digits of a SHA-256
// over the line without its `hash`.
//
//   {"seq":2,"time":"2026-11-23T07:15:30Z","run":"20261123-071530-demo-5c0f1e","event":"step_started",
//    "step":"A/lame-duck","node":"A","text":"","data":null,"prev_hash":"9f86d081884c7d65","hash":"60303ae22b998861"}
//
// Guarantees: append() returns after the line is synced to disk, so every later effect has a
// durable intent. A last line without a line feed was truncated by a crash and is dropped. Any
// other damage makes the whole journal invalid, and the error names the line: a damaged journal
// must not control a cluster.
//
// Errors: io if the disk is full or unavailable (no partial line remains), invalid if the file is
// damaged. Not thread-safe.
namespace run {

namespace fs = std::filesystem;

class Journal {
 public:
  // Creates a journal; ErrorCode::refused if the file exists.
  static base::Result<Journal> create(const fs::path& file,
                                      std::string run,
                                      const base::Clock& clock);

  // Opens an existing journal, reads its events and truncates an incomplete last line.
  static base::Result<Journal> reopen(const fs::path& file, const base::Clock& clock);

  // Sets the event's number, time and run, writes it and returns it as written. Refuses `waiting`
  // events if only the reserved disk space is left.
  base::Result<Event> append(Event event);

  // Reserves the disk space that the events of one node's change need, in case the disk fills up.
  base::Result<void> reserve();

  // Returns the events read from the file and those appended since.
  const std::vector<Event>& events() const { return events_; }

  const std::string& run() const { return run_; }

  fs::path directory() const { return path_.parent_path(); }

 private:
  Journal(fs::path path, base::AppendFile file, std::string run, const base::Clock& clock)
      : path_(std::move(path)), file_(std::move(file)), run_(std::move(run)), clock_(&clock) {}

  fs::path path_;
  base::AppendFile file_;
  std::string run_;
  const base::Clock* clock_;
  std::string last_hash_;
  std::size_t longest_line_ = 0;
  std::vector<Event> events_;
};

// Parsed journal: its events and the number of bytes that they occupy.
struct JournalText {
  std::vector<Event> events;
  std::string last_hash;
  std::size_t longest_line = 0;
  std::size_t bytes = 0;  // less than the size of the text if its last line is incomplete
};

// Parses a journal. Pure. `name` is the file name for errors: "journal.jsonl:7: the line was
// changed".
base::Result<JournalText> read_journal(std::string_view text, const std::string& name);
base::Result<std::vector<Event>> load_journal(const fs::path& file);

// A serialized event, including the line feed.
struct JournalLine {
  std::string text;
  std::string hash;
};

JournalLine journal_line(const Event& event, const std::string& prev);

}  // namespace run
