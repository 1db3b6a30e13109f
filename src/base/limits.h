// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

// The limits on natsctl's inputs. docs/reference/limits.md is generated from kAll.
namespace base::limits {

struct Limit {
  enum class Unit { bytes, count, seconds };

  std::size_t value;
  Unit unit;
  std::string_view subject;  // completes "the limit for …"

  std::string amount() const;  // "1 MiB", "10,000", "30s"
  std::string text() const;    // "the limit of 1 MiB for a plan, playbook or Compose file"
};

inline constexpr std::size_t kKiB = 1024;
inline constexpr std::size_t kMiB = 1024 * kKiB;

using Unit = Limit::Unit;

inline constexpr Limit kYamlFile{kMiB, Unit::bytes, "a plan, playbook or Compose file"};
inline constexpr Limit kYamlDepth{64, Unit::count, "the levels of nesting in YAML"};
inline constexpr Limit kYamlValues{
    200'000, Unit::count, "the values in a YAML file, with aliases and defaults expanded"};
inline constexpr Limit kYamlText{
    16 * kMiB, Unit::bytes, "the text in a YAML file, with aliases and variables expanded"};
inline constexpr Limit kNodes{1000, Unit::count, "the nodes of a plan"};

inline constexpr Limit kConfigText{
    64 * kMiB, Unit::bytes, "a server config, with includes and variables expanded"};
inline constexpr Limit kConfigValues{
    500'000, Unit::count, "the values in a server config, with includes and variables expanded"};
inline constexpr Limit kConfigDepth{200, Unit::count, "the levels of nesting in a server config"};
inline constexpr Limit kIncludes{10'000, Unit::count, "the includes of a server config"};
inline constexpr Limit kIncludeDepth{32, Unit::count, "the levels of includes in a server config"};
inline constexpr Limit kConfigFiles{1000, Unit::count, "the files in a --config directory"};

inline constexpr Limit kCredentials{
    4 * kMiB, Unit::bytes, "a secret, credentials, PEM or nats CLI context file"};
inline constexpr Limit kSnapshot{128 * kMiB, Unit::bytes, "a cluster snapshot"};
inline constexpr Limit kArchive{256 * kMiB, Unit::bytes, "a release archive, packed or unpacked"};
inline constexpr Limit kRemoteFile{256 * kMiB, Unit::bytes, "a file read through ssh or sudo"};
inline constexpr Limit kAnyFile{512 * kMiB, Unit::bytes, "a journal, binary or other file"};
inline constexpr Limit kPipeTime{120, Unit::seconds, "reading a pipe or standard input"};

inline constexpr Limit kMonitoringReply{
    32 * kMiB, Unit::bytes, "a monitoring reply other than /jsz"};
inline constexpr Limit kJszReply{512 * kMiB, Unit::bytes, "one page of /jsz"};
inline constexpr Limit kSystemReply{64 * kMiB, Unit::bytes, "a reply through the system account"};
inline constexpr Limit kKubernetesReply{64 * kMiB, Unit::bytes, "a reply of the Kubernetes API"};
inline constexpr Limit kEngineReply{256 * kMiB, Unit::bytes, "a reply of Docker or Podman"};
inline constexpr Limit kWebhookReply{kMiB, Unit::bytes, "the reply to a notification"};
inline constexpr Limit kCommandOutput{
    kMiB, Unit::bytes, "the output of a command; the rest is dropped"};

inline constexpr Limit kChecksums{kMiB, Unit::bytes, "a SHA256SUMS file"};
inline constexpr Limit kReleaseList{32 * kMiB, Unit::bytes, "the list of releases"};
inline constexpr Limit kDownloadStall{
    20, Unit::seconds, "a download that receives less than 1 KiB per second"};
inline constexpr Limit kDownloadTime{900, Unit::seconds, "a whole download"};

inline constexpr std::array kAll = {
    kYamlFile,     kYamlDepth,   kYamlValues,      kYamlText,     kNodes,        kConfigText,
    kConfigValues, kConfigDepth, kIncludes,        kIncludeDepth, kConfigFiles,  kCredentials,
    kSnapshot,     kArchive,     kRemoteFile,      kAnyFile,      kPipeTime,     kMonitoringReply,
    kJszReply,     kSystemReply, kKubernetesReply, kEngineReply,  kWebhookReply, kCommandOutput,
    kChecksums,    kReleaseList, kDownloadStall,   kDownloadTime};

}  // namespace base::limits
