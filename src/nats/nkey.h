// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>

// NKeys: Ed25519 and X25519 keys, encoded as base32 of a type prefix, the 32-byte key and a CRC.
//
//   SUAAAAICAMCAKBQHBAEQUCYMBUHA6EARCIJRIFIWC4MBSGQ3DQOR4H776Y   seed of a user (secret)
//   UAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3RLKK     its public key
//
// Source: github.com/nats-io/nkeys, crc16.go and strkey.go.
namespace nats {

// Derives the public key from a seed. Error messages never contain the seed.
base::Result<std::string> public_nkey(std::string_view seed);

// A key pair.
struct NkeyPair {
  std::string seed = {};
  std::string public_key = {};
};

// Returns the 64-byte signature of `message`.
base::Result<std::string> nkey_sign(std::string_view seed, std::string_view message);

// Encodes bytes as base32 (RFC 4648) without padding, the encoding of keys and JWT IDs.
std::string base32(std::string_view bytes);

// Returns the first seed in `text`, which may be a bare seed or the contents of a credentials file.
base::Result<std::string> seed_in(std::string_view text);

// The key type, which is the prefix byte that determines the first letter of the encoded key.
enum class NkeyKind : std::uint8_t {
  account = 0x00,  // A
  server = 0x68,   // N
  root = 0x70,     // O: operator
  user = 0xa0,     // U
  curve = 0xb8,    // X: for encryption only
};

// Generates a random key pair.
NkeyPair make_nkey(NkeyKind kind);

// Encodes a 32-byte public key as a 56-character string.
std::string nkey_text(NkeyKind kind, std::string_view key);

// Returns whether `text` is a public key of the given kind. Checks the alphabet, prefix and
// checksum.
bool is_nkey(std::string_view text, NkeyKind kind);

// Returns whether `signature` is valid for `message` and the public key. The signature may be in
// standard or URL-safe base64.
bool nkey_verifies(std::string_view public_key,
                   std::string_view message,
                   std::string_view signature);

// nkey_seal() encrypts `message` with the sender's seed and the recipient's public key; nkey_open()
// decrypts the result. Both keys must be curve keys (xkeys). A sealed message consists of "xkv1", a
// nonce and the NaCl box ciphertext (base/box.h).
// Source: github.com/nats-io/nkeys, xkeys.go
base::Result<std::string> nkey_seal(std::string_view seed,
                                    std::string_view recipient,
                                    std::string_view message);
base::Result<std::string> nkey_open(std::string_view seed,
                                    std::string_view sender,
                                    std::string_view sealed);

}  // namespace nats
