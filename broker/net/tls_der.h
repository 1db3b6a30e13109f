// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include <openssl/crypto.h>

namespace broker {

// Encodes an OpenSSL object as DER with its i2d_ function; returns an empty string on failure.
template <class Object>
std::string der_of(int (*encode)(const Object*, unsigned char**), const Object* object) {
  unsigned char* bytes = nullptr;
  const int size = encode(object, &bytes);
  if (size <= 0) return {};
  std::string der(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
  OPENSSL_free(bytes);
  return der;
}

}  // namespace broker
