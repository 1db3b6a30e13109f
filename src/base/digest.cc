// SPDX-License-Identifier: Apache-2.0
#include "base/digest.h"

#include "base/files.h"
#include "base/sha256.h"

#include <array>
#include <bit>
#include <ctime>
#include <map>
#include <mutex>

#include <fmt/format.h>
#define OPENSSL_SUPPRESS_DEPRECATED  // see Sha256
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <sys/stat.h>

namespace base {

// Uses the deprecated low-level API: the new API of OpenSSL 3 initializes the whole library, which
// costs an idle broker 2 MiB for the digest that it derives its name from.
Sha256::Sha256() {
  static_assert(sizeof state_ == sizeof(SHA256_CTX));
  SHA256_Init(reinterpret_cast<SHA256_CTX*>(state_.data()));
}

void Sha256::add(std::string_view bytes) {
  SHA256_Update(reinterpret_cast<SHA256_CTX*>(state_.data()), bytes.data(), bytes.size());
}

std::array<unsigned char, SHA256_DIGEST_LENGTH> Sha256::bytes() const {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  auto state = std::bit_cast<SHA256_CTX>(state_);
  SHA256_Final(digest.data(), &state);
  return digest;
}

std::string Sha256::hex() const {
  const auto digest = bytes();
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

std::string sha256(std::string_view bytes) {
  Sha256 digest;
  digest.add(bytes);
  return digest.hex();
}

// Binaries are verified before each use, which takes about 100 ms, so digests are cached. The
// kernel's change time has only millisecond resolution, so a file that has just changed is not
// cached.
Result<std::string> sha256_of_file(const std::filesystem::path& file) {
  const auto stamp_of_file = [&] {
    struct stat status{};
    if (::stat(file.c_str(), &status) != 0 || status.st_ctim.tv_sec + 2 > std::time(nullptr))
      return std::string();
    return fmt::format("{} {} {} {}.{}",
                       status.st_dev,
                       status.st_ino,
                       status.st_size,
                       status.st_ctim.tv_sec,
                       status.st_ctim.tv_nsec);
  };

  static std::mutex mutex;
  static std::map<std::string, std::string> digests;  // by stamp
  const std::lock_guard lock(mutex);
  const auto stamp = stamp_of_file();
  if (const auto known = digests.find(stamp); known != digests.end()) return known->second;

  auto digest = sha256(TRY(read_file(file)));
  if (!stamp.empty() && stamp == stamp_of_file()) digests[stamp] = digest;
  return digest;
}

std::string sha512_256(std::string_view bytes) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  EVP_Digest(bytes.data(),
             bytes.size(),
             reinterpret_cast<unsigned char*>(digest.data()),
             nullptr,
             EVP_sha512_256(),
             nullptr);
  return digest;
}

std::string sha1(std::string_view bytes) {
  std::string digest(SHA_DIGEST_LENGTH, '\0');
  SHA1(reinterpret_cast<const unsigned char*>(bytes.data()),
       bytes.size(),
       reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

}  // namespace base
