// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/files.h"
#include "base/result.h"
#include "run/event.h"
#include "run/event_clock.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

// The journal is a run's write-ahead log: an append-only file with one event per line (event.h).
// Each line also contains the previous line's hash (`prev_hash`) and its own (`hash`), which is the
// first 16 hex digits of the SHA-256 of the line without its `hash` field.
//
// A line's `format` number applies until the next line that has one: the first line, and the first
// that a later natsctl appends. Old events are migrated as they are read (journal_format.h), and the
// file is never rewritten.
//
// append() returns only after the line is on disk, so every change is durably logged before it is
// made. Cluster samples are not synced, because nothing depends on them.
//
// A crash can truncate the last line, and a power failure can leave holes in the trailing samples.
// Readers discard such a tail. Any other corruption invalidates the whole journal, because it can
// no longer be trusted to drive changes to a cluster.
//
// Functions fail with ErrorCode::io if the disk is full or unavailable (no partial line is left
// behind), with ErrorCode::invalid and the line number if the file is corrupt, and with
// ErrorCode::refused if a newer natsctl has written it in a newer format.
namespace run {

namespace fs = std::filesystem;

// The position just after the last journal line that was read or written.
struct JournalPosition {
  std::uint64_t seq = 0;    // sequence number of the last line
  std::string hash = {};    // hash of the last line
  std::int64_t format = 0;  // format of the last line
  std::size_t bytes = 0;
  std::size_t longest_line = 0;

  void advance(std::string_view line, std::int64_t its_format);  // `line` excludes the newline
};

// Reads a journal while another thread or process may be writing it. It never delays the writer.
class JournalReader {
 public:
  explicit JournalReader(fs::path file) : file_(std::move(file)) {}

  // Returns the events that were written since the last call.
  base::Result<std::vector<Event>> read();

  const JournalPosition& position() const { return position_; }

 private:
  fs::path file_;
  JournalPosition position_;
};

base::Result<std::vector<Event>> load_journal(const fs::path& file);

// Writes a journal. Any thread may call append_sample(). All other methods must be called from a
// single thread.
class Journal {
 public:
  // Creates a journal. Fails with ErrorCode::refused if the file exists.
  static base::Result<Journal> create(const fs::path& file,
                                      std::string run,
                                      const base::Clock& clock);

  // Opens an existing journal, reads its events, and truncates any incomplete tail.
  static base::Result<Journal> reopen(const fs::path& file, const base::Clock& clock);

  // Assigns the sequence number, time and run ID, writes the event, and returns it as written. If
  // the disk is full except for the space set aside by reserve(), StepWaiting events are rejected
  // to leave room for essential events.
  base::Result<Event> append(Event event);

  // Writes a cluster sample, and returns whether it was written. The sample is dropped if this
  // process has not written an event yet, if the run has stopped, or if writing it would use the
  // disk space set aside by reserve().
  bool append_sample(ClusterSampled sample, std::string text = {});

  // Reserves enough disk space for the journal entries needed to update one node, in case the disk
  // fills up.
  base::Result<void> reserve();

  // Returns all events in the journal, both loaded and newly appended, except for the periodic
  // cluster samples.
  const std::vector<Event>& events() const { return events_; }

  const std::string& run() const { return run_; }

  const fs::path& path() const { return path_; }

 private:
  Journal(fs::path path, base::AppendFile file, std::string run, const base::Clock& clock)
      : path_(std::move(path)), run_(std::move(run)), clock_(clock), file_(std::move(file)) {}

  base::Result<void> write(Event& event, base::AppendFile::Sync sync);

  fs::path path_;
  std::string run_;
  std::vector<Event> events_;
  // Guards the members below it.
  std::unique_ptr<std::mutex> mutex_ = std::make_unique<std::mutex>();
  EventClock clock_;
  base::AppendFile file_;
  JournalPosition position_;
  bool takes_samples_ = false;
};

}  // namespace run
