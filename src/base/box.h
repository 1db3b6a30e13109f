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

// Returns the public key of an Ed25519 private key, like ed25519_public_key(), but without
// initializing OpenSSL. Saves memory in a server that only derives its own ID.
std::string signing_public_key(std::string_view private_key);

// `nonce` must be kBoxNonceBytes long and must never be reused.
Result<std::string> seal_box(std::string_view message,
                             std::string_view nonce,
                             std::string_view recipient,
                             std::string_view private_key);

// Fails if the message was sealed by another sender or for another recipient, or was modified.
Result<std::string> open_box(std::string_view sealed,
                             std::string_view nonce,
                             std::string_view sender,
                             std::string_view private_key);

}  // namespace base
