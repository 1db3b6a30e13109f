// SPDX-License-Identifier: Apache-2.0
#include "release/release_download.h"

#include "base/clock.h"
#include "base/digest.h"
#include "base/environment.h"
#include "base/files.h"
#include "base/ownership.h"
#include "base/process.h"
#include "base/shell.h"
#include "base/tar.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/units.h"
#include "base/workers.h"
#include "net/download.h"
#include "plan/values.h"
#include "platform/go_arch.h"
#include "platform/gunzip.h"
#include "platform/version_line.h"
#include "release/checksums.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <fstream>
#include <mutex>
#include <optional>
#include <ranges>
#include <regex>
#include <set>
#include <system_error>

#include <fmt/core.h>
#include <sys/utsname.h>
#include <unistd.h>

namespace release {

namespace fs = std::filesystem;

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr const char* kChecksums = "SHA256SUMS";
// Git's tag listing. Unlike the GitHub API, it is neither paginated nor rate-limited.
// Source: gitprotocol-http(5).
constexpr const char* kOfficialTags =
    "https://github.com/nats-io/nats-server.git/info/refs?service=git-upload-pack";
constexpr std::chrono::seconds kProgressInterval(5);

fs::path cache_directory() {
  const auto cache = base::environment_variable("XDG_CACHE_HOME");
  const auto home = fs::path(base::environment_variable("HOME"));
  return fs::absolute((cache.empty() ? home / ".cache" : fs::path(cache)) / "natsctl/releases");
}

// The cache has the checksums too, so they prove nothing about a file of another user.
Result<void> check_cache_owner(const fs::path& directory) {
  const auto checked = base::check_own_directory(directory, base::kWholeTree);
  if (checked) return {};
  return Error(checked.error().code,
               "the download cache ($XDG_CACHE_HOME) is not safe: " + checked.error().what);
}

// The names of a release's files, in the cache and on the download page.
struct ReleaseFiles {
  std::string tag;      // "v2.14.7"
  std::string archive;  // "nats-server-v2.14.7-linux-amd64.tar.gz"
  fs::path directory;   // the release's directory in the cache
  std::string binary;   // "nats-server-v2.14.7-linux-amd64/nats-server"

  ReleaseFiles(const std::string& version, const Platform& platform, fs::path cached)
      : tag("v" + version), directory(std::move(cached)) {
    const auto name = fmt::format("nats-server-{}-{}", tag, platform.text());
    archive = name + ".tar.gz";
    binary = name + "/nats-server";
  }

  // Contains the digest of the unpacked binary.
  fs::path digest_file() const { return directory / (binary + ".sha256"); }
};

// Returns whether the version is safe to use in paths and URLs.
bool is_version(const std::string& version) {
  return !version.empty() && version.front() != '.' &&
         std::all_of(version.begin(), version.end(), [](unsigned char letter) {
           return std::isalnum(letter) != 0 ||
                  std::string_view(".-+_").contains(static_cast<char>(letter));
         });
}

// Returns the platforms of the archives in SHA256SUMS: "linux-amd64, linux-arm64".
std::string platforms_in(const Checksums& checksums, const std::string& tag) {
  const auto prefix = fmt::format("nats-server-{}-", tag);
  const std::string suffix = ".tar.gz";
  std::vector<std::string> platforms;
  for (const auto& [name, digest] : checksums) {
    if (name.starts_with(prefix) && name.ends_with(suffix))
      platforms.push_back(name.substr(prefix.size(), name.size() - prefix.size() - suffix.size()));
  }
  return base::join(platforms, ", ");
}

bool may_use_plain_http(const DownloadOptions& options) {
  return options.allows_plain_http || !options.sha256.empty();
}

bool lists_references(const std::string& text) {
  return text.contains(" refs/");
}

// A tag exists before the files of its release do. Only the newest tags of the last two series can
// be that recent.
void drop_unpublished(std::vector<nats::Version>& tags,
                      const std::string& base_url,
                      std::optional<base::nanoseconds> timeout) {
  const auto is_older = [&](const nats::Version& tag) { return tag.minor != tags.back().minor; };
  std::vector recent = {tags.back()};
  if (const auto older = std::ranges::find_last_if(tags, is_older)) recent.push_back(older.front());
  const auto statuses =
      base::map_concurrently(recent, recent.size(), [&](const nats::Version& tag) {
        const auto file =
            net::download({.url = fmt::format("{}/v{}/{}", base_url, tag.text(), kChecksums),
                           .max_bytes = base::limits::kChecksums.value,
                           .allows_plain_http = true,
                           .timeout = timeout});
        return file ? file->status : 0;
      });
  for (const auto& [tag, status] : std::views::zip(recent, statuses)) {
    if (status == 404 && tags.size() > 1) std::erase(tags, tag);
  }
}

// Returns the versions of all words like v2.14.7. In git's list of references, only tags count: a
// branch such as release/v2.14.8 exists weeks before its release.
std::vector<nats::Version> tags_in(const std::string& text) {
  const bool is_from_git = lists_references(text);
  const auto is_in_word = [](unsigned char letter) {
    return std::isalnum(letter) != 0 || letter == '.' || letter == '-' || letter == '+';
  };
  std::set<nats::Version> versions;
  for (auto at = text.begin(); at != text.end();) {
    const auto end = std::find_if_not(at, text.end(), is_in_word);
    const std::string_view before(text.begin(), at);
    if (*at == 'v' && (!is_from_git || before.ends_with(" refs/tags/"))) {
      const auto version = nats::Version::parse(std::string(at, end));
      if (version && version->suffix.empty()) versions.insert(*version);
    }
    at = std::find_if(end, text.end(), is_in_word);
  }
  return {versions.begin(), versions.end()};
}

Result<void> store(const fs::path& file,
                   const std::string& text,
                   base::FileMode mode = base::FileMode::shared) {
  auto stored = base::create_own_directory(file.parent_path());
  if (stored) stored = base::write_file(file, text, mode);
  if (stored) return {};
  TRY(check_cache_owner(file.parent_path()));
  return Error(
      ErrorCode::io,
      stored.error().what + "; free disk space, or set $XDG_CACHE_HOME to a different directory");
}

// Returns the binary in an official archive of any version and platform.
Result<base::TarFile> find_binary_in(const std::string& archive) {
  static const std::regex path("nats-server-v[0-9][0-9A-Za-z.+_-]*/nats-server");
  const auto tar = TRY(platform::gunzip(archive, base::limits::kArchive));
  auto binary =
      base::read_tar(tar, [](const std::string& name) { return std::regex_match(name, path); });
  if (binary && binary->link.empty()) return binary;
  return Error(ErrorCode::invalid,
               "this is not an official nats-server archive; unpack it, and specify the binary");
}

// Fetches one version for one platform into the cache.
class Fetch {
 public:
  Fetch(std::string version,
        const Platform& platform,
        std::string base_url,
        fs::path directory,
        const DownloadOptions& options)
      : version_(std::move(version)),
        platform_(platform),
        options_(options),
        files_(version_, platform, std::move(directory)),
        base_url_(std::move(base_url)) {}

  Result<ReleaseBinary> run() const {
    if (auto binary = cached_binary()) return *std::move(binary);
    if (const auto archive = cached_archive()) {
      if (auto binary = unpack(*archive)) return binary;
    }
    return download();
  }

 private:
  Error download_error(ErrorCode code, const std::string& reason) const {
    return {code,
            fmt::format("nats-server {} for {}: {}; alternatively, supply the archive (--binary, "
                        "release.binary), use a mirror ($NATSCTL_RELEASE_MIRROR, release.mirror), "
                        "or put {} and {} in {}",
                        version_,
                        platform_.text(),
                        reason,
                        files_.archive,
                        kChecksums,
                        files_.directory.string())};
  }

  bool is_wanted(const std::string& digest) const {
    return options_.sha256.empty() || digest == options_.sha256;
  }

  std::optional<ReleaseBinary> cached_binary() const {
    const auto recorded = base::read_file(files_.digest_file());
    const auto file = files_.directory / files_.binary;
    const auto digest = base::sha256_of_file(file);
    if (!recorded || !digest || base::trim(*recorded) != *digest || !is_wanted(*digest))
      return std::nullopt;
    return ReleaseBinary{file, *digest};
  }

  std::optional<std::string> cached_archive() const {
    const auto text =
        base::read_file_up_to(files_.directory / kChecksums, base::limits::kChecksums);
    auto checksums = parse_checksums(text ? *text : "");
    auto archive = base::read_file_up_to(files_.directory / files_.archive, base::limits::kArchive);
    if (!checksums || !archive || base::sha256(*archive) != (*checksums)[files_.archive])
      return std::nullopt;
    return *std::move(archive);
  }

  std::string url(const std::string& file) const {
    return fmt::format("{}/{}/{}", base_url_, files_.tag, file);
  }

  Result<std::string> get(const std::string& file, const base::limits::Limit& limit) const {
    base::Clock* const clock = &base::current_clock();
    auto last = clock->now();
    const auto progress = [&](std::uint64_t received, std::uint64_t total) {
      if (options_.on_progress && clock->now() - last >= kProgressInterval) {
        last = clock->now();
        options_.on_progress(fmt::format("{}: {}{}",
                                         file,
                                         base::format_bytes(received),
                                         total == 0 ? "" : " of " + base::format_bytes(total)));
      }
    };

    auto fetched = net::download({.url = url(file),
                                  .max_bytes = limit.value,
                                  .allows_plain_http = may_use_plain_http(options_),
                                  .on_progress = progress});
    if (!fetched && fetched.error().code == ErrorCode::refused) return fetched.error();
    if (!fetched && fetched.error().code == ErrorCode::canceled)
      return Error(ErrorCode::canceled, "the download of " + file + " was canceled");
    if (!fetched) {
      return download_error(
          ErrorCode::io,
          fmt::format("{} cannot be downloaded: {}; check the network and $https_proxy",
                      url(file),
                      fetched.error().what));
    }
    auto& response = *fetched;
    if (response.status == 404) {
      return download_error(ErrorCode::not_found,
                            url(file) + " does not exist (404); check the version number");
    }
    if (response.status != 200) {
      return download_error(ErrorCode::io,
                            fmt::format("{} returned status {}", url(file), response.status));
    }
    return std::move(response.body);
  }

  Result<std::string> digest_of_archive(const std::string& text) const {
    const auto checksums = parse_checksums(text);
    if (!checksums)
      return download_error(ErrorCode::protocol, url(kChecksums) + ": " + checksums.error().what);
    if (checksums->contains(files_.archive)) return checksums->at(files_.archive);
    const auto platforms = platforms_in(*checksums, files_.tag);
    return download_error(
        ErrorCode::not_found,
        fmt::format("{} lists no archive {}",
                    url(kChecksums),
                    platforms.empty() ? "of this version, but " + checksums->begin()->first
                                      : "for this platform, only for " + platforms));
  }

  Result<ReleaseBinary> download() const {
    if (options_.on_progress) {
      options_.on_progress(fmt::format(
          "downloading nats-server {} for {} from {}", version_, platform_.text(), url("")));
    }

    const auto checksums = TRY(get(kChecksums, base::limits::kChecksums));
    const auto expected = TRY(digest_of_archive(checksums));
    const auto archive = TRY(get(files_.archive, base::limits::kArchive));
    if (const auto digest = base::sha256(archive); digest != expected) {
      return download_error(ErrorCode::invalid,
                            fmt::format("the SHA-256 checksum of {} is {}, but {} lists {}, so the "
                                        "download was discarded; try again",
                                        url(files_.archive),
                                        digest,
                                        kChecksums,
                                        expected));
    }

    auto binary = TRY(unpack(archive));
    TRY(store(files_.directory / files_.archive, archive));
    TRY(store(files_.directory / kChecksums, checksums));
    return binary;
  }

  Result<ReleaseBinary> unpack(const std::string& archive) const {
    const auto binary = find_binary_in(archive);
    if (!binary || binary->name != files_.binary) {
      return download_error(ErrorCode::protocol,
                            url(files_.archive) + " does not contain " + files_.binary +
                                (binary ? "" : ": " + binary.error().what));
    }

    const auto digest = base::sha256(binary->text);
    if (!is_wanted(digest)) {
      return Error(ErrorCode::invalid,
                   fmt::format("the binary in {} was discarded because its SHA-256 checksum is {}, "
                               "not {}; check the mirror and release.sha256",
                               url(files_.archive),
                               digest,
                               options_.sha256));
    }

    const auto file = files_.directory / files_.binary;
    TRY(store(file, binary->text, base::FileMode::executable));
    if (auto checked = check_version(file); !checked) {
      std::error_code ignored;
      fs::remove(file, ignored);
      fs::remove(file.parent_path(), ignored);
      return std::move(checked).error();
    }
    TRY(store(files_.digest_file(), digest + "\n"));
    return ReleaseBinary{file, digest};
  }

  // A binary for a different platform cannot run here, so its version is checked on the node.
  Result<void> check_version(const fs::path& file) const {
    if (platform_ != this_platform()) return {};
    const auto result = TRY(base::run_command({{file.string(), "-v"}, std::chrono::seconds(10)}));
    if (platform::parse_version_output(result.output) == version_) return {};
    return download_error(ErrorCode::invalid,
                          fmt::format("`{} -v` reports an unexpected version: '{}'",
                                      file.string(),
                                      base::trim(result.output).substr(0, 100)));
  }

  const std::string version_;
  const Platform platform_;
  const DownloadOptions& options_;
  const ReleaseFiles files_;
  const std::string base_url_;
};

}  // namespace

Result<std::string> base_url_of(const DownloadOptions& options) {
  const bool uses_variable = options.mirror.empty();
  const auto mirror =
      uses_variable ? base::environment_variable("NATSCTL_RELEASE_MIRROR") : options.mirror;
  if (mirror.empty()) return std::string(kOfficialReleases);
  auto url = plan::read_mirror_url(mirror);
  if (!url)
    return std::move(url).error().in(uses_variable ? "$NATSCTL_RELEASE_MIRROR" : "the mirror");
  while (url->ends_with('/'))
    url->pop_back();
  return url;
}

Platform this_platform() {
  utsname system{};
  ::uname(&system);
  return {base::lower(system.sysname), platform::go_arch(system.machine)};
}

Result<SuppliedBinary> open_supplied_binary(const fs::path& file, const std::string& sha256) {
  const auto invalid = [&](const std::string& what) {
    return Error(ErrorCode::invalid, file.string() + ": " + what);
  };
  constexpr const char* kRemedy = "; specify a nats-server binary, or an official .tar.gz archive";
  std::array<char, 4> start{};
  if (!std::ifstream(file, std::ios::binary).read(start.data(), start.size())) {
    const bool is_readable = ::access(file.c_str(), R_OK) == 0;
    return invalid((is_readable ? "not a binary" : std::generic_category().message(errno)) +
                   kRemedy);
  }

  const std::string_view magic(start.data(), start.size());
  if (!magic.starts_with("\x1f\x8b")) {  // Source: RFC 1952
    // nats-server is also released as .zip, .deb and .rpm.
    if (magic == "PK\3\4" || magic == "!<ar" || magic == "\xed\xab\xee\xdb")
      return invalid(std::string("not a Linux binary") + kRemedy);
    if (::access(file.c_str(), X_OK) != 0)
      return invalid("not executable; run chmod +x " + base::shell_word(file.string()));
    return SuppliedBinary{fs::absolute(file), sha256};
  }

  const auto archive = TRY(base::read_file_up_to(file, base::limits::kArchive));
  const auto binary = find_binary_in(archive);
  if (!binary) return invalid(binary.error().what);
  const auto digest = base::sha256(binary->text);
  if (!sha256.empty() && sha256 != digest && sha256 != base::sha256(archive))
    return invalid("release.sha256 is neither the checksum of this archive nor that of its binary");

  // nats-server-v2.14.7-linux-amd64/nats-server
  auto version = binary->name.substr(std::string_view("nats-server-v").size());
  const auto os = version.rfind("-linux-");
  if (os == std::string::npos)
    return invalid("not built for Linux; specify the archive for the servers' platform");
  version.erase(os);
  const auto unpacked = cache_directory() / "archives" / digest / "nats-server";
  TRY(check_cache_owner(unpacked.parent_path()));
  if (const auto cached = base::sha256_of_file(unpacked); !cached || *cached != digest)
    TRY(store(unpacked, binary->text, base::FileMode::executable));
  return SuppliedBinary{unpacked, digest, version};
}

Result<std::vector<nats::Version>> list_releases(const DownloadOptions& options,
                                                 std::optional<base::nanoseconds> timeout) {
  const auto started = base::current_clock().now();
  const auto base_url = TRY(base_url_of(options));
  const auto url = base_url == kOfficialReleases ? kOfficialTags : base_url + "/";
  if (options.on_progress)
    options.on_progress("looking up the releases at " + url.substr(0, url.find(".git/")));
  const auto list = net::download({.url = url,
                                   .max_bytes = base::limits::kReleaseList.value,
                                   .allows_plain_http = true,
                                   .timeout = timeout});
  if (!list) {
    const bool is_canceled = list.error().code == ErrorCode::canceled;
    return Error(is_canceled ? ErrorCode::canceled : ErrorCode::io,
                 "cannot download the list of releases: " + list.error().what);
  }
  auto versions = list->status == 200 ? tags_in(list->body) : std::vector<nats::Version>();
  if (versions.empty())
    return Error(ErrorCode::io, fmt::format("{} lists no releases (status {})", url, list->status));
  if (timeout) *timeout -= base::current_clock().now() - started;
  if (lists_references(list->body)) drop_unpublished(versions, base_url, timeout);
  return versions;
}

Result<std::string> resolve_version(const std::string& name, const DownloadOptions& options) {
  const auto wanted = TRY(plan::read_version(name));
  if (nats::Version::parse(wanted)) return wanted;
  const auto series = nats::Version::parse(wanted + ".0");

  auto listed = list_releases(options);
  if (!listed && listed.error().code == ErrorCode::io)
    return Error(ErrorCode::io, listed.error().what + "; to skip this, name the full version");
  const auto available = TRY(std::move(listed));
  const auto last = std::find_if(available.rbegin(), available.rend(), [&](const auto& version) {
    return !series || (version.major == series->major && version.minor == series->minor);
  });
  if (last != available.rend()) return last->text();
  return Error(
      ErrorCode::not_found,
      fmt::format("there is no release {}.x; the newest is {}", wanted, available.back().text()));
}

Result<fs::path> cache_directory_of(const std::string& version, const DownloadOptions& options) {
  constexpr std::size_t kNameLength = 32;
  if (!is_version(version))
    return Error(ErrorCode::invalid, fmt::format("invalid version '{}'", version));
  const auto base_url = TRY(base_url_of(options));
  if (base_url == kOfficialReleases) return cache_directory() / ("v" + version);
  auto name = base::sha256(base_url).substr(0, kNameLength);
  // Cache unencrypted downloads separately, so that accepting the risk once does not carry over to
  // later commands.
  if (base_url.starts_with("http://") && may_use_plain_http(options)) name += "-unencrypted";
  return cache_directory() / "mirrors" / name / ("v" + version);
}

Result<ReleaseBinary> fetch_release(const std::string& version,
                                    const Platform& platform,
                                    const DownloadOptions& options) {
  const auto directory = TRY(cache_directory_of(version, options));
  TRY(check_cache_owner(directory));
  static std::mutex mutex;  // threads would otherwise download the same archive twice
  const std::lock_guard guard(mutex);
  return Fetch(version, platform, TRY(base_url_of(options)), directory, options).run();
}

Result<fs::path> cached_binary_of_image(const std::string& host, const std::string& image_id) {
  const auto directory = cache_directory() / "images" / base::sha256(host + "\n" + image_id);
  TRY(check_cache_owner(directory));
  TRY(base::create_own_directory(directory));
  return directory / "nats-server";
}

}  // namespace release
