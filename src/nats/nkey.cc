// SPDX-License-Identifier: Apache-2.0
#include "nats/nkey.h"

#include "base/base64.h"
#include "base/box.h"
#include "base/ed25519.h"
#include "base/text.h"

#include <cstdint>
#include <optional>

namespace nats {

namespace {

using base::Error;
using base::ErrorCode;

constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";  // RFC 4648
constexpr unsigned kSeedPrefix = 0x90;                                      // encodes to 'S'
constexpr std::size_t kSeedBytes = 2 + 32 + 2;                              // prefix, key, CRC
constexpr std::size_t kSeedLength = 58;
constexpr std::size_t kPublicKeyBytes = 1 + 32 + 2;  // prefix, key, CRC
constexpr std::size_t kPublicKeyLength = 56;

std::optional<std::string> from_base32(std::string_view text) {
  std::string bytes;
  unsigned buffer = 0;
  int bits = 0;
  for (const char letter : text) {
    const auto value = kAlphabet.find(letter);
    if (value == std::string_view::npos) return std::nullopt;
    buffer = (buffer << 5U | static_cast<unsigned>(value)) & 0xfffU;
    bits += 5;
    if (bits < 8) continue;
    bits -= 8;
    bytes += static_cast<char>(buffer >> static_cast<unsigned>(bits) & 0xffU);
  }
  return bytes;
}

std::string to_base32(std::string_view bytes) {
  std::string text;
  unsigned buffer = 0;
  int bits = 0;
  for (const char byte : bytes) {
    buffer = (buffer << 8U | static_cast<unsigned char>(byte)) & 0xfffU;
    bits += 8;
    while (bits >= 5) {
      bits -= 5;
      text += kAlphabet[buffer >> static_cast<unsigned>(bits) & 31U];
    }
  }
  if (bits > 0) text += kAlphabet[buffer << static_cast<unsigned>(5 - bits) & 31U];
  return text;
}

// CRC-16/XMODEM, little endian.
std::string crc16(std::string_view bytes) {
  unsigned crc = 0;
  for (const char byte : bytes) {
    crc ^= static_cast<unsigned>(static_cast<unsigned char>(byte)) << 8U;
    for (int bit = 0; bit < 8; ++bit)
      crc = ((crc & 0x8000U) != 0 ? crc << 1U ^ 0x1021U : crc << 1U) & 0xffffU;
  }
  return {static_cast<char>(crc & 0xffU), static_cast<char>(crc >> 8U)};
}

struct Seed {
  NkeyKind kind;
  std::string key;  // private key
};

// "SUPQ2…". Source: the README of nats-io/nkeys 0.5.1.
bool is_post_quantum_seed(std::string_view text) {
  constexpr std::size_t kLength = 61;
  return text.size() == kLength && text.starts_with('S') && text.substr(2).starts_with("PQ");
}

base::Result<Seed> read_seed(std::string_view seed) {
  if (is_post_quantum_seed(seed)) {
    return Error(ErrorCode::invalid,
                 "natsctl does not support post-quantum (ML-DSA) keys yet; give it a user with an "
                 "Ed25519 key, or omit the credentials and name a monitoring URL");
  }
  const auto bytes = from_base32(seed);
  if (!bytes || bytes->size() != kSeedBytes) {
    return Error(ErrorCode::invalid, "invalid nkey seed: expected 58 characters that start with S");
  }
  const auto raw = std::string_view(*bytes).substr(0, kSeedBytes - 2);
  if (crc16(raw) != bytes->substr(kSeedBytes - 2)) {
    return Error(ErrorCode::invalid, "invalid nkey seed: wrong checksum");
  }
  const auto first = static_cast<unsigned char>(raw[0]);
  const auto second = static_cast<unsigned char>(raw[1]);
  if ((first & 0xf8U) != kSeedPrefix) {
    return Error(ErrorCode::invalid, "invalid nkey seed: this is a public key");
  }
  const auto kind = static_cast<NkeyKind>(((first & 7U) << 5U | second >> 3U) & 0xffU);
  return Seed{kind, std::string(raw.substr(2))};
}

}  // namespace

base::Result<std::string> public_nkey(std::string_view seed) {
  const Seed read = TRY(read_seed(seed));
  if (read.kind == NkeyKind::curve) return nkey_text(read.kind, base::box_public_key(read.key));
  return nkey_text(read.kind, TRY(base::ed25519_public_key(read.key)));
}

base::Result<std::string> nkey_sign(std::string_view seed, std::string_view message) {
  return base::ed25519_signature(TRY(read_seed(seed)).key, message);
}

NkeyPair make_nkey(NkeyKind kind) {
  const auto prefix = static_cast<unsigned>(kind);
  std::string raw(1, static_cast<char>(kSeedPrefix | prefix >> 5U));
  raw += static_cast<char>((prefix & 31U) << 3U);
  const std::string key = base::random_bytes(32);
  raw += key;
  const bool curve = kind == NkeyKind::curve;
  return {to_base32(raw + crc16(raw)),
          nkey_text(kind, curve ? base::box_public_key(key) : base::signing_public_key(key))};
}

std::string base32(std::string_view bytes) {
  return to_base32(bytes);
}

std::string nkey_text(NkeyKind kind, std::string_view key) {
  const std::string raw = static_cast<char>(kind) + std::string(key);
  return to_base32(raw + crc16(raw));
}

namespace {

// Returns prefix and key, or nothing if the text is not a public key.
std::optional<std::string> decode_public_key(std::string_view text) {
  auto bytes = text.size() == kPublicKeyLength ? from_base32(text) : std::nullopt;
  if (!bytes || bytes->size() != kPublicKeyBytes) return std::nullopt;
  const auto crc = bytes->substr(kPublicKeyBytes - 2);
  bytes->resize(kPublicKeyBytes - 2);
  return crc16(*bytes) == crc ? bytes : std::nullopt;
}

}  // namespace

bool is_nkey(std::string_view text, NkeyKind kind) {
  const auto bytes = decode_public_key(text);
  return bytes && static_cast<unsigned char>(bytes->front()) == static_cast<unsigned char>(kind);
}

bool nkey_verifies(std::string_view public_key,
                   std::string_view message,
                   std::string_view signature) {
  const auto key = decode_public_key(public_key);
  const auto signed_by = base::from_base64(signature);
  return key && signed_by &&
         base::ed25519_verifies(std::string_view(*key).substr(1), message, *signed_by);
}

namespace {

constexpr std::string_view kSealVersion = "xkv1";

// The keys for a sealed message: the peer's public key and the local private key.
struct SealKeys {
  std::string peer_public_key;
  std::string private_key;
};

base::Result<SealKeys> seal_keys(std::string_view seed, std::string_view peer) {
  const auto key = is_nkey(peer, NkeyKind::curve) ? decode_public_key(peer) : std::nullopt;
  if (!key) return Error(ErrorCode::invalid, "not a valid public curve key");
  return SealKeys{key->substr(1), TRY(read_seed(seed)).key};
}

}  // namespace

base::Result<std::string> nkey_seal(std::string_view seed,
                                    std::string_view recipient,
                                    std::string_view message) {
  const SealKeys keys = TRY(seal_keys(seed, recipient));
  const std::string nonce = base::random_bytes(base::kBoxNonceBytes);
  return std::string(kSealVersion) + nonce +
         TRY(base::seal_box(message, nonce, keys.peer_public_key, keys.private_key));
}

base::Result<std::string> nkey_open(std::string_view seed,
                                    std::string_view sender,
                                    std::string_view sealed) {
  constexpr std::size_t kHeaderBytes = kSealVersion.size() + base::kBoxNonceBytes;
  if (sealed.size() <= kHeaderBytes)
    return Error(ErrorCode::invalid, "encrypted input is not valid");
  if (!sealed.starts_with(kSealVersion)) {
    return Error(ErrorCode::invalid, "encrypted input wrong version");
  }
  const SealKeys keys = TRY(seal_keys(seed, sender));
  return base::open_box(sealed.substr(kHeaderBytes),
                        sealed.substr(kSealVersion.size(), base::kBoxNonceBytes),
                        keys.peer_public_key,
                        keys.private_key);
}

base::Result<std::string> seed_in(std::string_view text) {
  for (const auto& line : base::split(text, '\n')) {
    const auto candidate = base::trim(line);
    if ((candidate.size() == kSeedLength && candidate.starts_with("S")) ||
        is_post_quantum_seed(candidate))
      return std::string(candidate);
  }
  return Error(ErrorCode::invalid, "no nkey seed found: expected 58 characters that start with S");
}

}  // namespace nats
