// SPDX-License-Identifier: Apache-2.0
#include "checks/resource_limits.h"

#include "base/first_few.h"
#include "checks/host_checks.h"
#include "checks/jetstream_checks.h"
#include "cluster/snapshot_summary.h"
#include "findings/not_checked.h"
#include "rules/behavior.h"

#include <algorithm>
#include <string>
#include <vector>

#include <fmt/core.h>

// The consequences of exceeded limits were observed with 2.9.10, 2.10.27 and 2.15.1, standalone and
// clustered.
namespace checks {

const findings::Kind kStorageLimit(
    {.id = "storage-limit",
     .severity = findings::Severity::error,
     .why = "After a restart, streams would be missing or would reject messages.",
     .explanation =
         "A server applies its JetStream limits when it starts. Without max_file_store, the limit "
         "is three quarters of the free disk space at that moment, so it shrinks as the disk fills "
         "up, even with JetStream's own data.\n\nA server or an account above its limit rejects "
         "every message, while all health checks pass. Only {recovers-beyond-limit} recover "
         "streams that reserve more "
         "than the limit with max_bytes. A standalone server does not start if "
         "the limits of its accounts exceed the server's limit.",
     .source = "nats-server server/jetstream.go (dynJetStreamConfig), server/stream.go "
               "(checkAllLimits), PR 8503"});

namespace {

const findings::Kind kStorageOvercommitted(
    {.id = "storage-overcommitted",
     .severity = findings::Severity::risk,
     .why = "After a restart, this server would be unable to create or update streams.",
     .explanation =
         "The streams' max_bytes reservations exceed the storage limit that will apply after a "
         "restart. Versions {recovers-beyond-limit} load the existing streams anyway. See `natsctl "
         "explain storage-limit`."});

const findings::Kind kMemoryLimit(
    {.id = "memory-limit",
     .severity = findings::Severity::note,
     .why = "The kernel kills a server that exceeds its cgroup memory limit.",
     .explanation = "The server's memory streams can grow beyond its cgroup memory limit. This is "
                    "true with or without the upgrade."});

const findings::Kind kOpenFilesLimit(
    {.id = "open-files-limit",
     .severity = findings::Severity::error,
     .why = "The server would be unable to take on clients from a restarting peer.",
     .explanation = "While one server is down, its clients are spread across the others, and each "
                    "connection needs a file descriptor. Raise the limit on the running process, "
                    "and also in the systemd unit (LimitNOFILE) so that it survives a restart."});

constexpr std::uint64_t kMinFreeAtStart = 16 * 1024 * 1024;  // for logs of Raft groups
// A recreated index has at most 1/100 of the size of the data.
constexpr std::uint64_t kMinDataPerIndexByte = 100;

bool recovers_streams_over_limit(const NextStart& next) {
  return next.release && rules::Behavior("recovers-beyond-limit").is_in(next.release->text());
}

bool excludes_own_storage(const NextStart& next) {
  return next.release && rules::Behavior("own-storage-is-free").is_in(next.release->text());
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

// A storage limit that takes effect at the next start.
struct StorageLimit {
  std::uint64_t bytes = 0;
  const char* key = "";  // key in the jetstream block
  std::string reason;    // "max_file_store is 1 GiB"
  std::uint64_t now = 0;
};

void check_limit(findings::Findings& found,
                 const NextStart& next,
                 const StorageLimit& limit,
                 const StorageUse& use) {
  const bool is_overcommitted = use.reserved > limit.bytes;
  const bool is_full = use.used > 0 && use.used >= limit.bytes;
  if (!is_overcommitted && !is_full) return;

  const auto required = std::max({limit.now, use.reserved, use.used / 3 * 4});
  const bool loses_streams = is_overcommitted && !recovers_streams_over_limit(next);
  const auto usage = is_full && !loses_streams ? "the streams already use " + bytes(use.used)
                                               : fmt::format("{} reserve {} with max_bytes",
                                                             base::first_few(use.reserving, 5),
                                                             bytes(use.reserved));
  const auto& kind = loses_streams || is_full ? kStorageLimit : kStorageOvercommitted;
  found.push_back(
      kind.at(next.node.name,
              fmt::format("{}, but {}.", limit.reason, usage),
              fmt::format("Set jetstream {{ {}: {} }} in the config.", limit.key, required)));
}

// Returns the free disk space at the next start, after the release has been staged.
std::uint64_t free_at_start(const NextStart& next) {
  const auto free = next.resources.free_bytes.value_or(0);
  return next.resources.shares_disk ? free - std::min(free, next.release_bytes) : free;
}

std::optional<StorageLimit> file_limit(const NextStart& next,
                                       const config::JetStreamOptions& options,
                                       const nats::Jsz& jsz) {
  StorageLimit limit{.key = "max_file_store", .reason = {}, .now = jsz.config.max_storage};
  if (options.limits.file) {
    limit.bytes = *options.limits.file;
    limit.now = 0;
    limit.reason = "max_file_store is " + bytes(limit.bytes);
    return limit;
  }

  if (!next.resources.free_bytes) return std::nullopt;
  const auto free = free_at_start(next) + (excludes_own_storage(next) ? jsz.storage : 0);
  limit.bytes = free / 4 * 3;
  limit.reason =
      fmt::format("Without max_file_store, the limit is three quarters of the free disk space ({})",
                  bytes(limit.bytes));
  return limit;
}

void check_store_disk(findings::Findings& found, const NextStart& next, const nats::Jsz& jsz) {
  if (!next.resources.free_bytes) {
    found.push_back(findings::kNotChecked.at(
        next.node.name, "Cannot determine the free disk space for the JetStream store."));
    return;
  }
  const auto required = kMinFreeAtStart + jsz.storage / kMinDataPerIndexByte;
  if (free_at_start(next) >= required) return;
  found.push_back(kDiskFull.at(next.node.name,
                               fmt::format("The disk holding the JetStream store has only {} free.",
                                           bytes(free_at_start(next))),
                               fmt::format("Make sure at least {} is free.", bytes(required))));
}

// Reports accounts above their limit. Their streams look healthy but reject every message.
void check_account_usage(findings::Findings& found, const NextStart& next, const nats::Jsz& jsz) {
  const auto accounts = next.config.jetstream_accounts();
  for (const auto& account : jsz.account_details) {
    if (!accounts || !accounts->contains(account.name)) continue;
    const auto check = [&](const char* key, const auto& limit, std::uint64_t used) {
      if (!limit || *limit == 0 || used <= *limit) return;
      found.push_back(kStorageLimit.at(
          next.node.name,
          fmt::format("The {} limit for account {} is {}, but its streams already use {}.",
                      key,
                      account.name,
                      bytes(*limit),
                      bytes(used)),
          fmt::format(
              "Set jetstream {{ {}: {} }} in that account, or delete messages.", key, 2 * used)));
    };
    check("max_file", accounts->at(account.name).file, account.storage);
    check("max_memory", accounts->at(account.name).memory, account.memory);
  }
}

// Account limits count as reserved too: a standalone server does not start if they exceed its own
// limits, which -t does not detect.
void check_account_reservations(findings::Findings& found,
                                const NextStart& next,
                                const nats::Jsz& jsz,
                                std::uint64_t file_limit) {
  const auto accounts = next.config.jetstream_accounts();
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
    if (use.reserved <= *limits.file || recovers_streams_over_limit(next)) continue;
    found.push_back(kStorageLimit.at(
        next.node.name,
        fmt::format(
            "The max_file limit for account {} is {}, but its streams reserve {} with max_bytes.",
            name,
            bytes(*limits.file),
            bytes(use.reserved)),
        fmt::format("Set jetstream {{ max_file: {} }} in that account.", use.reserved)));
  }

  const bool is_standalone = next.sample.varz->cluster.cluster_port == 0;
  if (!is_standalone || total <= file_limit) return;
  found.push_back(kStorageLimit.at(
      next.node.name,
      fmt::format("The account limits add up to {}, but the server's limit is {}.",
                  bytes(total),
                  bytes(file_limit)),
      fmt::format("Set jetstream {{ max_file_store: {} }} in the config.", total)));
}

void check_store_of(findings::Findings& found, const NextStart& next) {
  const auto options = next.config.jetstream();
  if (!options.enabled || !next.sample.jetstream) return;
  const auto& jsz = next.sample.jetstream->jsz;
  check_store_disk(found, next, jsz);
  check_account_usage(found, next, jsz);
  if (const auto limit = file_limit(next, options, jsz)) {
    check_limit(found, next, *limit, storage_use(jsz, "file"));
    check_account_reservations(found, next, jsz, limit->bytes);
  }

  // The default is three quarters of the host's memory. Use the running server's value for it.
  const auto memory = options.limits.memory.value_or(jsz.config.max_memory);
  const auto in_memory = storage_use(jsz, "memory");
  if (memory > 0)
    check_limit(found,
                next,
                {.bytes = memory,
                 .key = "max_memory_store",
                 .reason = "The JetStream memory limit is " + bytes(memory)},
                in_memory);
  if (next.resources.max_memory && in_memory.reserved > *next.resources.max_memory) {
    found.push_back(kMemoryLimit.at(
        next.node.name,
        fmt::format("Memory streams reserve {}, but the server's cgroup is limited to {}.",
                    bytes(in_memory.reserved),
                    bytes(*next.resources.max_memory)),
        "Raise the cgroup memory limit."));
  }

  if (next.resources.has_encrypted_streams && options.key.empty()) {
    found.push_back(
        kWrongStoreKey.at(next.node.name,
                          "The server's streams are encrypted, but its config has no key.",
                          "Restore jetstream.key in the config."));
  }
}

// Each server must have enough file descriptors for the clients of a server that is down.
void check_open_files(findings::Findings& found, const NextStart& next) {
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

  found.push_back(kOpenFilesLimit.at(
      next.node.name,
      fmt::format(
          "The server is limited to {} open files, but needs {} while another server restarts.",
          *next.resources.max_open_files,
          required),
      fmt::format(
          "Run prlimit --nofile={0} --pid PID, and set LimitNOFILE={0} in the systemd unit.",
          2 * required)));
}

}  // namespace

findings::Findings check_resource_limits(const NextStart& next) {
  findings::Findings found;
  check_store_of(found, next);
  check_open_files(found, next);
  return found;
}

}  // namespace checks
