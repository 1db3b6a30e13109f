// SPDX-License-Identifier: Apache-2.0
#include "run/journal.h"

#include "base/descriptor.h"
#include "base/digest.h"
#include "base/limits.h"
#include "base/reserve.h"
#include "base/text.h"
#include "run/journal_format.h"

#include <algorithm>
#include <array>
#include <cerrno>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

namespace run {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr std::size_t kHashDigits = 16;
constexpr std::string_view kHashKey = R"(,"hash":")";
constexpr std::size_t kHashSuffix = kHashKey.size() + kHashDigits + 2;  // the key, the digits, "}

// Estimates the journal space for changing one node: about thirty short lines, and a few long ones
// with the JetStream state. Each long line is assumed to be the size of the longest so far.
constexpr std::size_t kShortLineBytes = 64 * 1024;
constexpr std::size_t kLongLineCount = 6;

std::string hash_of(std::string_view line) {
  return base::sha256(line).substr(0, kHashDigits);
}

// Returns the line without its `hash`, which is the input of hash_of(); empty if the line does not
// end with a `hash`.
std::string without_hash(std::string_view line) {
  if (line.size() < kHashSuffix || !line.ends_with("\"}")) return {};
  const auto tail = line.substr(line.size() - kHashSuffix);
  if (!tail.starts_with(kHashKey)) return {};
  return std::string(line.substr(0, line.size() - kHashSuffix)) + "}";
}

std::string read_hash(std::string_view line) {
  return std::string(line.substr(line.size() - kHashDigits - 2, kHashDigits));
}

struct JournalLine {
  Event event;
  std::int64_t format = 0;
};

Result<JournalLine> parse_journal_line(std::string_view line, const JournalPosition& before) {
  const auto body = without_hash(line);
  if (body.empty() || hash_of(body) != read_hash(line)) {
    return Error(ErrorCode::invalid, "damaged line: hash mismatch");
  }
  auto json = TRY(base::Json::parse(body));
  if (json["prev_hash"].text() != before.hash) {
    return Error(ErrorCode::invalid, "damaged journal: prev_hash does not match the previous line");
  }

  const auto format = json.find("format") ? json["format"].integer() : before.format;
  if (format < 0) return Error(ErrorCode::invalid, "damaged line: negative format number");
  if (format > kJournalFormat) {
    return Error(ErrorCode::refused,
                 fmt::format("run {} was written by a newer natsctl, in journal format {}. This "
                             "natsctl reads formats up to {}; update it.",
                             json["run"].text(),
                             format,
                             kJournalFormat));
  }
  auto event = TRY(event_from_json(migrate_event(std::move(json), format)));
  if (event.seq != before.seq + 1) {
    return Error(ErrorCode::invalid,
                 fmt::format("unexpected event number {}; expected {}", event.seq, before.seq + 1));
  }
  return JournalLine{std::move(event), format};
}

// Returns the line of an event, without a line feed.
std::string journal_line(const Event& event, const JournalPosition& before) {
  auto json = to_json(event);
  if (before.format != kJournalFormat) json.set("format", kJournalFormat);
  json.set("prev_hash", before.hash);
  auto text = json.dump();
  const auto hash = hash_of(text);
  text.pop_back();
  return fmt::format("{}{}{}\"}}", text, kHashKey, hash);
}

// After a power failure, blocks that were never synced may read as zeros although later ones are
// intact. Returns whether the first line contains such zeros and all events in `text` are samples.
bool is_unsynced_end(std::string_view text) {
  constexpr std::string_view kEventKey = R"("event":")";
  if (text.find('\0') > text.find('\n')) return false;
  for (auto at = text.find(kEventKey); at != std::string_view::npos;
       at = text.find(kEventKey, at + 1)) {
    const auto rest = text.substr(at + kEventKey.size(), ClusterSampled::kName.size());
    if (!ClusterSampled::kName.starts_with(rest.substr(0, rest.find('\0')))) return false;
  }
  return true;
}

Result<std::string> read_file_from_offset(const fs::path& file, std::size_t offset) {
  if (offset == 0) return base::read_file(file);
  const base::Descriptor open_file(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  std::string text;
  std::array<char, 16 * 1024> buffer{};
  for (;;) {
    const auto size = open_file ? ::pread(*open_file,
                                          buffer.data(),
                                          buffer.size(),
                                          static_cast<off_t>(offset + text.size()))
                                : -1;
    if (size == 0) return text;
    if (size < 0)
      return Error(ErrorCode::io,
                   fmt::format("{}: cannot read file: {}", file.string(), base::reason_of(errno)));
    text.append(buffer.data(), static_cast<std::size_t>(size));
  }
}

Result<void> reserve_for_node(const fs::path& file, const JournalPosition& position) {
  return base::reserve_space(file, kShortLineBytes + kLongLineCount * position.longest_line);
}

}  // namespace

void JournalPosition::advance(std::string_view line, std::int64_t its_format) {
  format = its_format;
  ++seq;
  hash = read_hash(line);
  bytes += line.size() + 1;
  longest_line = std::max(longest_line, line.size());
}

Result<std::vector<Event>> JournalReader::read() {
  const auto text = TRY(read_file_from_offset(file_, position_.bytes));
  std::vector<Event> events;
  std::string_view rest = text;
  for (auto end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
    const auto line = rest.substr(0, end);
    auto parsed = parse_journal_line(line, position_);
    if (!parsed && is_unsynced_end(rest)) break;
    if (!parsed && parsed.error().code == ErrorCode::refused) return parsed.error();
    if (!parsed)
      return std::move(parsed).error().in(fmt::format("{}:{}", file_.string(), position_.seq + 1));
    events.push_back(std::move(parsed->event));
    position_.advance(line, parsed->format);
    rest.remove_prefix(end + 1);
  }
  return events;
}

Result<std::vector<Event>> load_journal(const fs::path& file) {
  return JournalReader(file).read();
}

Result<Journal> Journal::create(const fs::path& file, std::string run, const base::Clock& clock) {
  std::error_code failure;
  if (fs::exists(file, failure)) {
    return Error(ErrorCode::refused, fmt::format("{}: journal already exists", file.string()));
  }
  Journal journal(file, TRY(base::AppendFile::open(file)), std::move(run), clock);
  TRY(journal.reserve());
  return journal;
}

Result<Journal> Journal::reopen(const fs::path& file, const base::Clock& clock) {
  JournalReader reader(file);
  auto events = TRY(reader.read());
  if (events.empty()) {
    return Error(ErrorCode::invalid, fmt::format("{}: the journal is empty", file.string()));
  }

  // Truncation also frees the reserved space, so a complete journal is left alone.
  std::error_code failure;
  if (const auto bytes = reader.position().bytes; bytes < fs::file_size(file, failure))
    fs::resize_file(file, bytes, failure);
  if (failure) {
    return Error(
        ErrorCode::io,
        fmt::format(
            "{}: cannot remove the truncated last line: {}", file.string(), failure.message()));
  }

  Journal journal(file, TRY(base::AppendFile::open(file)), events.front().run, clock);
  journal.position_ = reader.position();
  journal.clock_.advance_to(events.back().time);
  std::erase_if(events, [](const Event& event) { return event.is<ClusterSampled>(); });
  journal.events_ = std::move(events);
  return journal;
}

Result<void> Journal::reserve() {
  const std::lock_guard lock(*mutex_);
  return reserve_for_node(path_, position_);
}

Result<Event> Journal::append(Event event) {
  const std::lock_guard lock(*mutex_);
  if (event.is<StepWaiting>()) TRY(reserve_for_node(path_, position_));
  TRY(write(event, base::AppendFile::Sync::yes));
  takes_samples_ = event.ending() == nullptr;
  events_.push_back(event);
  return event;
}

bool Journal::append_sample(ClusterSampled sample, std::string text) {
  const std::lock_guard lock(*mutex_);
  Event event{.text = std::move(text), .data = std::move(sample)};
  // Samples must leave room for the events, or a long run could not read its own journal.
  const bool has_room = position_.bytes < base::limits::kAnyFile.value / 2;
  return takes_samples_ && has_room && reserve_for_node(path_, position_) &&
         write(event, base::AppendFile::Sync::no);
}

Result<void> Journal::write(Event& event, base::AppendFile::Sync sync) {
  event.seq = position_.seq + 1;
  event.run = run_;
  event.time = clock_.now();
  const auto line = journal_line(event, position_);
  TRY(file_.append(line + "\n", sync));
  position_.advance(line, kJournalFormat);
  return {};
}

}  // namespace run
