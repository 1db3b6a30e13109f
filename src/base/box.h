// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <cstddef>
#include <string>
#include <string_view>

// NaCl `box`: authenticated public-key encryption with 32-byte Curve25519 keys. Implemented with
// libsodium.
namespace base {

inline constexpr std::size_t kBoxNonceBytes = 24;

// Returns cryptographically secure random bytes, suitable for keys and nonces.
std::string random_bytes(std::size_t count);

std::string box_public_key(std::string_view private_key);

// Returns the public key for an Ed25519 private key. Unlike ed25519_public_key(), this does not
// initialize OpenSSL, which saves memory in a server that needs Ed25519 only to generate its server
// ID.
std::string signing_public_key(std::string_view private_key);

// Encrypts `message` for the public key `recipient`. `nonce` must be kBoxNonceBytes long and must
// never be reused.
Result<std::string> seal_box(std::string_view message,
                             std::string_view nonce,
                             std::string_view recipient,
                             std::string_view private_key);

// Decrypts the output of seal_box(). Fails if the sender or recipient key does not match, or if the
// message was modified.
Result<std::string> open_box(std::string_view sealed,
                             std::string_view nonce,
                             std::string_view sender,
                             std::string_view private_key);

}  // namespace base
