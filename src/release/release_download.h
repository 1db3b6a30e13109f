// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"
#include "nats/version.h"

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

// Downloads official nats-server releases and keeps them in the user's cache directory, which has
// the same layout as the download page:
//
//   ~/.cache/natsctl/releases/v2.14.7/SHA256SUMS
//   ~/.cache/natsctl/releases/v2.14.7/nats-server-v2.14.7-linux-amd64.tar.gz
//   ~/.cache/natsctl/releases/v2.14.7/nats-server-v2.14.7-linux-amd64/nats-server
//
// The archive and SHA256SUMS can also be placed there manually. Each mirror has its own directory
// under releases/mirrors. Several natsctl processes can use the cache at the same time.
//
// Source: nats-server's .goreleaser.yml.
namespace release {

constexpr const char* kOfficialReleases =
    "https://github.com/nats-io/nats-server/releases/download";

// An operating system and CPU architecture, spelled as in the names of nats-server release
// archives.
struct Platform {
  std::string os = {};    // operating system, such as "linux"
  std::string arch = {};  // CPU architecture, such as "amd64", "arm64" or "arm7"

  std::string text() const { return os + "-" + arch; }

  auto operator<=>(const Platform&) const = default;
};

// Returns the operating system and CPU architecture of the local host.
Platform this_platform();

struct DownloadOptions {
  // Base URL of a mirror with the same layout as kOfficialReleases. Defaults to
  // $NATSCTL_RELEASE_MIRROR, then to kOfficialReleases.
  std::string mirror = {};
  // Called with a progress message before a download starts and every few seconds while it runs.
  std::function<void(const std::string&)> on_progress = nullptr;
  std::string sha256 = {};         // expected checksum of the binary; empty: not pinned
  bool allows_plain_http = false;  // allow non-loopback HTTP without a pinned checksum
};

struct ReleaseBinary {
  std::filesystem::path file;  // absolute path of the executable; stays in the cache
  std::string sha256;          // checksum of the executable, in lowercase hex
};

// Returns the nats-server binary for a version ("2.14.7") and platform, downloading it if the
// cached copy is missing or corrupt. The archive is verified against the release's SHA256SUMS, and
// the binary against DownloadOptions::sha256. Only then is the binary stored and, if it is built
// for this platform, run to confirm its version. See net::download() for redirects, certificates
// and proxies.
//
// A failure leaves nothing in the cache, and the error includes the URL and a remedy. Error codes:
// not_found if the release or archive does not exist, invalid for a checksum or version mismatch,
// canceled if the WaitContext is canceled, refused for disallowed plain HTTP, and io otherwise.
//
// Thread-safe. Concurrent calls are serialized.
base::Result<ReleaseBinary> fetch_release(const std::string& version,
                                          const Platform& platform,
                                          const DownloadOptions& options = {});

// A binary that the operator has supplied.
struct SuppliedBinary {
  std::filesystem::path file;  // absolute path of the executable
  std::string sha256 = {};     // the checksum that it must have; empty: not pinned
  std::string version = {};    // as named in the archive; empty if there was none
};

// Returns the binary for `file`, which is either that binary or an official archive. An archive is
// unpacked into the cache. `sha256` pins either the binary or the archive, and may be empty. Runs
// nothing. The error names the file and a remedy; its code is ErrorCode::invalid unless the cache
// cannot be written.
base::Result<SuppliedBinary> open_supplied_binary(const std::filesystem::path& file,
                                                  const std::string& sha256 = {});

// Returns the stable releases available from the mirror, oldest first. The mirror's base URL must
// serve text containing names like v2.14.7, such as a directory index. Fails with ErrorCode::io
// otherwise, or after `timeout`.
base::Result<std::vector<nats::Version>> list_releases(
    const DownloadOptions& options = {}, std::optional<base::nanoseconds> timeout = {});

// Resolves "latest" to the newest version, and a minor version such as "2.12" to its latest patch
// release. A full version is returned as is, without network access. Fails with ErrorCode::invalid
// for any other input, and with ErrorCode::not_found for a minor version that has no releases.
base::Result<std::string> resolve_version(const std::string& name,
                                          const DownloadOptions& options = {});

// Returns the base URL of the mirror that applies, without a trailing slash. It has no password.
base::Result<std::string> base_url_of(const DownloadOptions& options);

// Returns the cache directory for a version.
base::Result<std::filesystem::path> cache_directory_of(const std::string& version,
                                                       const DownloadOptions& options);

// Returns the cache path for the binary extracted from an image. Each host has its own cache
// entries, so that a container runtime that reports a false image ID cannot affect other hosts.
// `host` is the ssh destination, or empty for the local host.
base::Result<std::filesystem::path> cached_binary_of_image(const std::string& host,
                                                           const std::string& image_id);

}  // namespace release
