// SPDX-License-Identifier: Apache-2.0
#include "config/store_key.h"

#include "config/read_config.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <vector>

#include <openssl/evp.h>
#include <sodium.h>

namespace config {

namespace {

using Bytes = std::vector<unsigned char>;

constexpr int kSeedBytes = 32;
constexpr int kTagBytes = 16;
constexpr int kAesNonceBytes = 16;
constexpr int kChaChaNonceBytes = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;

using DerivedKey = std::array<unsigned char, crypto_auth_hmacsha256_BYTES>;

DerivedKey derive_key(const Bytes& key, const Bytes& context) {
  DerivedKey derived{};
  crypto_auth_hmacsha256_state state;
  crypto_auth_hmacsha256_init(&state, key.data(), key.size());
  crypto_auth_hmacsha256_update(&state, context.data(), context.size());
  crypto_auth_hmacsha256_final(&state, derived.data());
  return derived;
}

bool opens_with_chacha(const DerivedKey& key, const Bytes& sealed) {
  std::array<unsigned char, kSeedBytes> seed{};
  return sealed.size() == kChaChaNonceBytes + kSeedBytes + kTagBytes &&
         crypto_aead_xchacha20poly1305_ietf_decrypt(seed.data(),
                                                    nullptr,
                                                    nullptr,
                                                    sealed.data() + kChaChaNonceBytes,
                                                    kSeedBytes + kTagBytes,
                                                    nullptr,
                                                    0,
                                                    sealed.data(),
                                                    key.data()) == 0;
}

bool opens_with_aes(const DerivedKey& key, Bytes sealed) {
  if (sealed.size() != kAesNonceBytes + kSeedBytes + kTagBytes) return false;
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owner(EVP_CIPHER_CTX_new(),
                                                                              EVP_CIPHER_CTX_free);
  auto* cipher = owner.get();
  auto* seed = sealed.data() + kAesNonceBytes;
  int length = 0;
  return EVP_DecryptInit_ex(cipher, EVP_aes_256_gcm(), nullptr, nullptr, nullptr) == 1 &&
         EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_IVLEN, kAesNonceBytes, nullptr) == 1 &&
         EVP_DecryptInit_ex(cipher, nullptr, nullptr, key.data(), sealed.data()) == 1 &&
         EVP_DecryptUpdate(cipher, seed, &length, seed, kSeedBytes) == 1 &&
         EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, kTagBytes, seed + kSeedBytes) == 1 &&
         EVP_DecryptFinal_ex(cipher, seed, &length) == 1;
}

// Returns the key derivation context of each key file, by its directory in the store.
std::map<std::string, std::string> key_file_contexts(const cluster::Sample& sample) {
  std::map<std::string, std::string> contexts;
  for (const auto& account : sample.jetstream->jsz.account_details) {
    const auto& name = account.id.empty() ? account.name : account.id;
    for (const auto& stream : account.stream_detail) {
      if (contexts.empty() && stream.config.storage != "memory")
        contexts[name + "/streams/" + stream.name] = name + stream.name;
    }
  }
  if (sample.varz->cluster.cluster_port > 0)
    contexts[sample.varz->system_account + "/_js_/_meta_"] = "_meta__meta_";
  return contexts;
}

}  // namespace

bool decrypts_key_file(const std::string& key,
                       const std::string& context,
                       const std::string& sealed) {
  const auto derived = derive_key({key.begin(), key.end()}, {context.begin(), context.end()});
  const Bytes bytes(sealed.begin(), sealed.end());
  return !key.empty() && (opens_with_chacha(derived, bytes) || opens_with_aes(derived, bytes));
}

base::Result<StoreAccess> find_store_access(platform::HostAccess& host,
                                            const plan::Node& node,
                                            const cluster::Sample& sample,
                                            const ServerConfig& config) {
  auto access = StoreAccess::unencrypted;
  if (!sample.varz || !sample.jetstream) return access;
  const auto options = config.jetstream();
  // A changed store directory is reported separately.
  const auto store = absolute_path(node, sample.jetstream->jsz.config.store_dir).lexically_normal();
  if (!options.enabled ||
      (store != options.store_dir && store != plan::fs::path(options.store_dir) / "jetstream"))
    return access;

  for (const auto& [directory, context] : key_file_contexts(sample)) {
    const auto sealed = host.read_file(store / directory / "meta.key");
    if (!sealed && sealed.error().code == base::ErrorCode::not_found) continue;
    if (!sealed) return sealed.error();
    access = std::max(access,
                      decrypts_key_file(options.key, context, *sealed) ? StoreAccess::key
                      : decrypts_key_file(options.previous_key, context, *sealed)
                          ? StoreAccess::previous_key
                          : StoreAccess::none);
  }
  return access;
}

}  // namespace config
