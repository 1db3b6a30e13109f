// SPDX-License-Identifier: Apache-2.0
#include "run/run_store.h"

#include "base/digest.h"
#include "base/environment.h"
#include "base/ownership.h"
#include "base/searchable_directory.h"
#include "base/text.h"
#include "run/control_request.h"
#include "run/state_owner.h"

#include <algorithm>
#include <cstdlib>
#include <random>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace run {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Converts "2026-11-23T07:15:30.25Z" to "20261123-071530".
std::string format_timestamp(base::WallTime now) {
  std::string result;
  for (const char c : base::format_time(now).substr(0, 19)) {
    if (c == 'T') result += '-';
    if (c >= '0' && c <= '9') result += c;
  }
  return result;
}

// Converts a cluster name, which may contain any character, to a safe directory name.
std::string to_directory_name(const std::string& name) {
  std::string result;
  for (const char c : name) {
    const bool is_allowed =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (is_allowed) result += c;
    if (!is_allowed && !result.empty() && result.back() != '-') result += '-';
  }
  while (!result.empty() && result.back() == '-')
    result.pop_back();
  return result.empty() ? "cluster" : result.substr(0, 40);
}

// Makes run IDs unique across hosts, because node leases are identified by run.
std::string random_suffix() {
  std::random_device random;
  return fmt::format("{:06x}", random() & 0xffffff);
}

// A missing line or file counts as empty.
std::pair<std::string, std::string> read_two_lines(const fs::path& file) {
  const auto text = base::read_file(file);
  if (!text) return {};
  const auto lines = base::split(*text, '\n');
  return {lines[0], lines.size() > 1 ? lines[1] : ""};
}

}  // namespace

fs::path RunStore::default_directory() {
  const auto state = base::environment_variable("XDG_STATE_HOME");
  if (!state.empty()) return fs::path(state) / "natsctl";
  const auto home = base::environment_variable("HOME");
  return fs::path(home.empty() ? "/" : home) / ".local/state/natsctl";
}

Result<std::string> RunStore::add(const std::string& cluster, base::WallTime now) {
  TRY(base::create_own_directory(directory_ / "runs"));
  const auto all = runs();
  const auto is_taken = [&](const std::string& second) {
    return std::any_of(
        all.begin(), all.end(), [&](const auto& run) { return run.rfind(second, 0) == 0; });
  };
  while (is_taken(format_timestamp(now)))
    now += std::chrono::seconds(1);

  auto run =
      fmt::format("{}-{}-{}", format_timestamp(now), to_directory_name(cluster), random_suffix());
  TRY(create_run_directory(run));
  return run;
}

// A process that was killed may have left the directory, without a journal.
Result<std::string> RunStore::add_hop(const std::string& path) {
  std::error_code failure;
  int number = 2;
  while (fs::exists(journal_of(hop_id_of(path, number)), failure))
    ++number;
  auto run = hop_id_of(path, number);
  TRY(create_run_directory(run));
  return run;
}

Result<void> RunStore::create_run_directory(const std::string& run) const {
  TRY(base::create_own_directory(run_directory(run)));

  // Restrict access, because server arguments in the plan can contain passwords.
  std::error_code failure;
  fs::permissions(run_directory(run), fs::perms::owner_all, failure);
  if (failure)
    return Error(ErrorCode::io, run_directory(run).string() + ": chmod 700: " + failure.message());
  return {};
}

std::vector<std::string> RunStore::runs() const {
  std::vector<std::string> result;
  std::error_code failure;
  for (const auto& entry : fs::directory_iterator(directory_ / "runs", failure)) {
    if (entry.is_directory(failure)) result.push_back(entry.path().filename().string());
  }
  std::sort(result.begin(), result.end());
  return result;
}

std::vector<std::string> RunStore::paths() const {
  auto all = runs();
  std::erase_if(all, is_later_hop);
  return all;
}

Result<std::string> RunStore::find(const std::string& id) const {
  const auto all = paths();
  if (all.empty())
    return Error(ErrorCode::not_found, fmt::format("{}: no runs found", directory_.string()));
  if (id.empty()) return all.back();

  std::vector<std::string> matches;
  for (const auto& run : all) {
    if (run == path_id_of(id)) return run;
    if (run.contains(id)) matches.push_back(run);
  }
  if (matches.size() == 1) return matches.front();
  if (matches.empty())
    return Error(ErrorCode::not_found,
                 fmt::format("run '{}' not found; list all runs with: natsctl runs", id));
  return Error(
      ErrorCode::invalid,
      fmt::format(
          "the run ID '{}' is ambiguous: it matches both {} and {}", id, matches[0], matches[1]));
}

fs::path RunStore::lock_of(const std::string& cluster) const {
  return directory_ / "locks" / base::sha256(cluster).substr(0, 16);
}

Result<StateLock> RunStore::lock(const std::string& cluster, const LockHolder& holder) const {
  TRY(base::create_searchable_directory(directory_));  // it may hold the nodes' binaries
  TRY(base::create_own_directory(lock_of(cluster).parent_path()));
  TRY(check_state_owner(*this));  // another user may have added to it since natsctl started
  auto lock = StateLock::take(lock_of(cluster), holder);
  if (lock || lock.error().code != ErrorCode::refused) return lock;
  return Error(ErrorCode::refused, "this cluster's lock is held by " + lock.error().what);
}

Result<StateLock> RunStore::lock_path(const std::string& run, const std::string& holder) const {
  auto lock = StateLock::take(path_directory(run) / "lock", {holder, path_id_of(run)});
  if (lock || lock.error().code != ErrorCode::refused) {
    clear_request(run);
    return lock;
  }
  return Error(ErrorCode::refused,
               fmt::format("run {} is being executed by {}", path_id_of(run), lock.error().what));
}

std::vector<LockHolder> RunStore::holders() const {
  std::vector<LockHolder> found;
  std::error_code failure;
  for (const auto& entry : fs::directory_iterator(directory_ / "locks", failure)) {
    if (auto holder = StateLock::holder_of(entry.path())) found.push_back(*std::move(holder));
  }
  return found;
}

std::optional<LockHolder> RunStore::holder_of_cluster(const std::string& cluster) const {
  return StateLock::holder_of(lock_of(cluster));
}

std::optional<LockHolder> RunStore::holder_of_run(const std::string& run) const {
  const auto all = holders();
  const auto found = std::ranges::find(all, run, &LockHolder::run);
  return found == all.end() ? std::nullopt : std::optional(*found);
}

std::optional<LockHolder> RunStore::holder_of_path(const std::string& run) const {
  if (auto holder = StateLock::holder_of(path_directory(run) / "lock")) return holder;
  // An earlier natsctl, or one that cannot create the file, holds only the cluster's lock.
  for (auto& holder : holders()) {
    if (path_id_of(holder.run) == path_id_of(run)) return std::move(holder);
  }
  return std::nullopt;
}

std::vector<std::string> RunStore::active_runs() const {
  std::set<std::string> active;
  for (const auto& holder : holders()) {
    if (!holder.run.empty()) active.insert(path_id_of(holder.run));
  }
  for (const auto& run : paths()) {  // between two hops, no cluster is locked
    if (StateLock::holder_of(path_directory(run) / "lock")) active.insert(run);
  }
  return {active.begin(), active.end()};
}

bool RunStore::is_active(const std::string& run) const {
  return holder_of_path(run).has_value();
}

Result<void> RunStore::write_request(const std::string& run,
                                     ControlRequest request,
                                     const std::string& by) const {
  return base::write_file(
      path_directory(run) / "request", name_of(request) + "\n" + by, base::FileMode::secret);
}

Result<void> RunStore::write_approval(const std::string& run,
                                      std::uint64_t question,
                                      const std::string& by) const {
  return base::write_file(
      run_directory(run) / "approval", fmt::format("{}\n{}", question, by), base::FileMode::secret);
}

std::optional<RequestReceived> RunStore::pending_request(const std::string& run) const {
  const auto [name, by] = read_two_lines(path_directory(run) / "request");
  const auto request = parse_control_request(name);
  if (!request) return std::nullopt;
  return RequestReceived{.request = *request, .from_elsewhere = true, .by = by};
}

std::optional<ApprovalGiven> RunStore::pending_approval(const std::string& run,
                                                        std::uint64_t question) const {
  const auto [answered, by] = read_two_lines(run_directory(run) / "approval");
  if (answered != std::to_string(question)) return std::nullopt;
  return ApprovalGiven{by};
}

void RunStore::clear_request(const std::string& run) const {
  std::error_code failure;
  fs::remove(path_directory(run) / "request", failure);
  fs::remove(run_directory(run) / "approval", failure);
}

}  // namespace run
