// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "checks/next_start.h"
#include "cluster/snapshot_summary.h"
#include "config/server_settings.h"
#include "nats/version.h"

#include <algorithm>

#include <fmt/core.h>

// Checks the JetStream limits that nats-server chooses at its next start. Without max_file_store,
// the limit is three quarters of the free disk space, so it shrinks as the disk fills up, even with
// JetStream's own data. The consequences were observed with 2.9.10, 2.10.27 and 2.15.1, standalone
// and clustered. Source: nats-server server/jetstream.go (dynJetStreamConfig), server/stream.go
// (checkAllLimits), PR 8503.
namespace checks {

namespace {

constexpr std::uint64_t kMinFreeAtStart = 16 * 1024 * 1024;  // for logs of Raft groups
// A recreated index has at most 1/100 of the size of the data.
constexpr std::uint64_t kMinDataPerIndexByte = 100;

// Since 2.12.5, streams are recovered even if they reserve more than the limit.
bool recovers_all(const NextStart& next) {
  return next.release && *next.release >= nats::Version{2, 12, 5};
}

// Since 2.14.6, space used by JetStream itself counts as free.
bool excludes_own_storage(const NextStart& next) {
  return next.release && *next.release >= nats::Version{2, 14, 6};
}

std::string bytes(std::uint64_t count) {
  return base::format_bytes(count);
}

// The storage used and reserved by a server's streams of one storage type.
struct StorageUse {
  std::uint64_t used = 0;
  std::uint64_t reserved = 0;               // by max_bytes
  std::vector<std::string> reserving = {};  // names of the streams with a reservation
};

StorageUse storage_use(const nats::Jsz& jsz, const std::string& storage) {
  StorageUse use{.used = storage == "file" ? jsz.storage : jsz.memory};
  for (const auto& account : jsz.account_details) {
    for (const auto& stream : account.stream_detail) {
      if (stream.config.storage != storage || stream.config.max_bytes <= 0) continue;
      use.reserved += static_cast<std::uint64_t>(stream.config.max_bytes);
      use.reserving.push_back(account.name + "/" + stream.name);
    }
  }
  return use;
}

// A storage limit of the next start.
struct Limit {
  std::uint64_t bytes = 0;
  const char* key = "";  // key in the jetstream block
  std::string reason;    // "max_file_store is 1 GiB"
  std::uint64_t now = 0;
};

void check_limit(std::vector<Finding>& findings,
                 const NextStart& next,
                 const Limit& limit,
                 const StorageUse& use) {
  const bool is_overcommitted = use.reserved > limit.bytes;
  const bool is_full = use.used > 0 && use.used >= limit.bytes;
  if (!is_overcommitted && !is_full) return;
  const auto required = std::max({limit.now, use.reserved, use.used / 3 * 4});
  const auto hint = fmt::format("set jetstream {{ {}: {} }} in its config", limit.key, required);
  if (is_overcommitted && !recovers_all(next)) {
    findings.push_back(
        {next.node.name,
         fmt::format(
             "the next start will not recover all streams: {}, but {} reserve {} with max_bytes",
             limit.reason,
             base::first_few(use.reserving, 5),
             bytes(use.reserved)),
         hint});
  } else if (is_full) {
    findings.push_back(
        {next.node.name,
         fmt::format(
             "its streams will reject messages after the next start: {}, but they already use {}",
             limit.reason,
             bytes(use.used)),
         hint});
  } else {
    findings.push_back({next.node.name,
                        fmt::format("streams cannot be created or updated there after the next "
                                    "start: {}, but {} reserve {} with max_bytes",
                                    limit.reason,
                                    base::first_few(use.reserving, 5),
                                    bytes(use.reserved)),
                        hint,
                        Severity::warning});
  }
}

// Returns the free disk space at the next start, after the release has been staged.
std::uint64_t free_at_start(const NextStart& next) {
  const auto free = next.resources.free_bytes.value_or(0);
  return next.resources.shares_disk ? free - std::min(free, next.release_bytes) : free;
}

std::optional<Limit> file_limit(const NextStart& next,
                                const config::JetStreamOptions& options,
                                const nats::Jsz& jsz,
                                const base::Json& running) {
  Limit limit{
      .key = "max_file_store", .reason = {}, .now = running["max_storage"].unsigned_integer()};
  if (options.max_file_store) {
    limit.bytes = *options.max_file_store;
    limit.now = 0;
    limit.reason = "max_file_store is " + bytes(limit.bytes);
    return limit;
  }
  if (!next.resources.free_bytes) return std::nullopt;
  auto free = free_at_start(next);
  limit.reason =
      fmt::format("without max_file_store, the limit is three quarters of the free disk space, {}",
                  bytes(free / 4 * 3));
  if (excludes_own_storage(next)) free += jsz.storage;
  limit.bytes = free / 4 * 3;
  return limit;
}

void check_disk(std::vector<Finding>& findings, const NextStart& next, const nats::Jsz& jsz) {
  if (!next.resources.free_bytes) {
    findings.push_back(
        {next.node.name, "free disk space of its JetStream store is unknown", {}, Severity::note});
    return;
  }
  const auto required = kMinFreeAtStart + jsz.storage / kMinDataPerIndexByte;
  if (free_at_start(next) >= required) return;
  findings.push_back(
      {next.node.name,
       fmt::format("{} free on the disk of its JetStream store, {} required for the index that is "
                   "written at startup; the server disables JetStream when the disk is full",
                   bytes(free_at_start(next)),
                   bytes(required)),
       "free disk space"});
}

// An account above its limit keeps its streams, which are healthy and reject every message.
void check_account_usage(std::vector<Finding>& findings,
                         const NextStart& next,
                         const nats::Jsz& jsz) {
  const auto accounts = config::jetstream_accounts(next.config);
  for (const auto& account : jsz.account_details) {
    if (!accounts || !accounts->contains(account.name)) continue;
    const auto check = [&](const char* key, const auto& limit, std::uint64_t used) {
      if (!limit || *limit == 0 || used <= *limit) return;
      findings.push_back(
          {next.node.name,
           fmt::format("the streams of account {} will reject messages after the next start: its "
                       "{} is {}, but they already use {}",
                       account.name,
                       key,
                       bytes(*limit),
                       bytes(used)),
           fmt::format("set accounts {{ {}: {{ jetstream: {{ {}: {} }} }} }}, or delete messages",
                       account.name,
                       key,
                       2 * used)});
    };
    check("max_file", accounts->at(account.name).file, account.storage);
    check("max_memory", accounts->at(account.name).memory, account.memory);
  }
}

// Account limits count as reserved too: a standalone server does not start if they exceed its own
// limits, which -t does not detect.
void check_accounts(std::vector<Finding>& findings,
                    const NextStart& next,
                    const nats::Jsz& jsz,
                    std::uint64_t file_limit) {
  const auto accounts = config::jetstream_accounts(next.config);
  if (!accounts) return;
  std::uint64_t total = 0;
  for (const auto& [name, limits] : *accounts) {
    if (!limits.file) continue;
    total += *limits.file;
    StorageUse use;
    for (const auto& account : jsz.account_details) {
      if (account.name != name) continue;
      for (const auto& stream : account.stream_detail) {
        if (stream.config.storage != "file" || stream.config.max_bytes <= 0) continue;
        const auto replicas = static_cast<std::uint64_t>(std::max(stream.config.num_replicas, 1));
        use.reserved += replicas * static_cast<std::uint64_t>(stream.config.max_bytes);
      }
    }
    if (use.reserved <= *limits.file || recovers_all(next)) continue;
    findings.push_back(
        {next.node.name,
         fmt::format("the next start will not recover all streams of account {}: its limit is {}, "
                     "but they reserve {} with max_bytes",
                     name,
                     bytes(*limits.file),
                     bytes(use.reserved)),
         fmt::format(
             "set accounts {{ {}: {{ jetstream: {{ max_file: {} }} }} }}", name, use.reserved)});
  }
  const bool is_standalone = next.sample.varz->cluster.cluster_port == 0;
  if (!is_standalone || total <= file_limit) return;
  findings.push_back(
      {next.node.name,
       fmt::format("the next start will fail: the file storage limits of its accounts add up to "
                   "{}, but the limit of JetStream is {}",
                   bytes(total),
                   bytes(file_limit)),
       fmt::format("set jetstream {{ max_file_store: {} }} in its config", total)});
}

void check_store_of(std::vector<Finding>& findings, const NextStart& next) {
  const auto options = config::jetstream_options(next.config);
  if (!options.enabled || !next.sample.jetstream) return;
  const auto& jsz = next.sample.jetstream->jsz;
  const auto& running = next.sample.varz->jetstream["config"];
  check_disk(findings, next, jsz);
  check_account_usage(findings, next, jsz);
  if (const auto limit = file_limit(next, options, jsz, running)) {
    check_limit(findings, next, *limit, storage_use(jsz, "file"));
    check_accounts(findings, next, jsz, limit->bytes);
  }
  // Three quarters of the host's memory, as determined by the running server too.
  const auto memory = options.max_memory_store.value_or(running["max_memory"].unsigned_integer());
  const auto in_memory = storage_use(jsz, "memory");
  if (memory > 0)
    check_limit(findings,
                next,
                {.bytes = memory,
                 .key = "max_memory_store",
                 .reason = "the memory limit of JetStream is " + bytes(memory)},
                in_memory);
  if (next.resources.max_memory && in_memory.reserved > *next.resources.max_memory) {
    findings.push_back(
        {next.node.name,
         fmt::format("its memory streams reserve {}, but its control group is limited to {}",
                     bytes(in_memory.reserved),
                     bytes(*next.resources.max_memory)),
         "raise the memory limit of the control group; the kernel kills a server that exceeds it",
         Severity::warning});
  }
  constexpr const char* kKey = "jetstream.key";
  if (next.resources.has_encrypted_streams && !options.encrypted) {
    const bool accepted = next.plan.policy.accepts_config_change(kKey);
    findings.push_back(
        {next.node.name,
         "the next start cannot read its streams: they are encrypted, but its config has no key",
         accepted ? ""
                  : "restore jetstream { key: … }, or accept the loss in the plan: "
                    "policy.accept_config_changes: [jetstream.key]",
         accepted ? Severity::warning : Severity::error});
  }
}

// Each server must have enough file descriptors for the clients of a server that is down.
void check_files(std::vector<Finding>& findings, const NextStart& next) {
  const auto members = next.plan.nodes_of_cluster(next.plan.cluster_of(next.node.name));
  if (members.size() < 2 || !next.resources.open_files || !next.resources.max_open_files) return;
  std::uint64_t clients = 0;
  for (const auto* member : members) {
    if (const auto* sample = next.now.find(member->name))
      clients += static_cast<std::uint64_t>(cluster::client_count(*sample));
  }
  const auto own = static_cast<std::uint64_t>(cluster::client_count(next.sample));
  const auto others = *next.resources.open_files - std::min(own, *next.resources.open_files);
  const auto required = others + std::max(own, clients / (members.size() - 1) + 1);
  if (required <= *next.resources.max_open_files) return;
  findings.push_back(
      {next.node.name,
       fmt::format("its limit of open files is {}, but it needs {} while another server restarts: "
                   "{} for clients, {} for everything else",
                   *next.resources.max_open_files,
                   required,
                   required - others,
                   others),
       fmt::format(
           "raise the limit first: prlimit --nofile={0} --pid PID, and LimitNOFILE={0} in its unit",
           2 * required)});
}

}  // namespace

std::vector<Finding> check_next_start(const NextStart& next) {
  std::vector<Finding> findings;
  if (!next.sample.varz) return findings;  // a separate finding
  check_store_of(findings, next);
  check_files(findings, next);
  return findings;
}

}  // namespace checks
