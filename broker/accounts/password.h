// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

// Password comparison. The only module that uses libcrypt.
namespace broker {

// Returns true if a configured password is a bcrypt hash, such as "$2a$11$...". All other passwords
// are treated as plaintext.
bool is_bcrypt(std::string_view configured);

// Compares plaintext in constant time. A bcrypt comparison takes tens of milliseconds or more,
// depending on its cost, unless its result is cached. Thread-safe.
bool password_matches(const std::string& configured, const std::string& given);

// Returns true if password_matches() would have to compute a bcrypt hash.
bool is_slow_to_compare(const std::string& configured, const std::string& given);

}  // namespace broker
