// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "nats/version.h"

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

// Downloads official nats-server releases and keeps them in the user's cache directory, which has
// the same layout as the download page:
//
//   ~/.cache/natsctl/releases/v2.14.7/SHA256SUMS
//   ~/.cache/natsctl/releases/v2.14.7/nats-server-v2.14.7-linux-amd64.tar.gz
//   ~/.cache/natsctl/releases/v2.14.7/nats-server-v2.14.7-linux-amd64/nats-server
//
// The two files of the project can also be placed there by hand. Each mirror has a directory of its
// own below releases/mirrors. Several natsctl processes can use the cache at the same time.
//
// Source: nats-server's .goreleaser.yml.
namespace release {

constexpr const char* kOfficialReleases =
    "https://github.com/nats-io/nats-server/releases/download";

// An operating system and an architecture, as in Facts and in the names of release archives.
struct Platform {
  std::string os = {};    // "linux"
  std::string arch = {};  // "amd64", "arm64", "arm7"

  std::string text() const { return os + "-" + arch; }

  auto operator<=>(const Platform&) const = default;
};

// The platform of this host.
Platform this_platform();

struct DownloadOptions {
  // Base URL of a mirror with the layout of kOfficialReleases. Empty: $NATSCTL_RELEASE_MIRROR, else
  // kOfficialReleases.
  std::string mirror = {};
  // Receives a message before a download and every few seconds during it.
  std::function<void(const std::string&)> on_progress = nullptr;
  std::string sha256 = {};         // of the binary; empty: not pinned
  bool allows_plain_http = false;  // outside the loopback, although the binary is not pinned
};

struct ReleaseBinary {
  std::filesystem::path file;  // absolute path of the executable; stays in the cache
  std::string sha256;          // lower-case hex
};

// Returns the nats-server binary of a version ("2.14.7") for a platform. Downloads it if it is not
// in the cache or is damaged there. The archive is verified with the SHA256SUMS of the release, and
// the binary with DownloadOptions::sha256. Only then is it stored, and asked for its version if it is
// for this host. See net::download() for redirects, certificates and proxies.
//
// Errors contain the URL and a remedy, and leave nothing in the cache: not_found if the release or
// its archive for the platform does not exist, invalid for a wrong checksum or version, canceled
// through the WaitContext, refused for plain HTTP that is not allowed, io for everything else.
//
// Thread-safe. Concurrent calls wait for each other.
base::Result<ReleaseBinary> fetch_release(const std::string& version,
                                          const Platform& platform,
                                          const DownloadOptions& options = {});

// Returns the final releases that the mirror offers, oldest first. A mirror must list them at its
// base URL, in any text format that has names like v2.14.7, as the index of a directory does.
// ErrorCode::io if there is no such list.
base::Result<std::vector<nats::Version>> list_releases(const DownloadOptions& options = {});

// Returns the version that `name` stands for: the newest release for "latest", the last patch release
// for "2.12", and the version itself for "2.12.15", which needs no list. ErrorCode::invalid for another
// name, ErrorCode::not_found for a series without releases.
base::Result<std::string> resolve_version(const std::string& name,
                                          const DownloadOptions& options = {});

// Returns the directory of a version in the cache.
base::Result<std::filesystem::path> cache_directory_of(const std::string& version,
                                                       const DownloadOptions& options);

// Returns where the cache keeps the binary from the image with this ID. An engine can report any ID,
// so each host has its own entries. `host` is the ssh destination, and empty for this host.
std::filesystem::path cached_binary_of_image(const std::string& host, const std::string& image_id);

}  // namespace release
