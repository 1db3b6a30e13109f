// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

// Maps the cipher suites and curves of a tls block to OpenSSL's names.
// Source: nats-server server/ciphersuites.go; OpenSSL ciphers(1)
namespace broker {

// Whether the name is valid in a tls block: "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "CurveP256".
bool is_cipher_suite(const std::string& name);
bool is_curve(const std::string& name);

// Converts `names`, or nats-server's defaults if none are given, to an OpenSSL list. The result may
// be empty, because it omits TLS 1.3 suites (always enabled) and suites that OpenSSL has removed.
std::string openssl_ciphers(const std::vector<std::string>& names);
std::string openssl_groups(const std::vector<std::string>& names);

// Converts a standard cipher suite name to nats-server's name. The names differ for only two
// suites.
std::string suite_name(std::string standard);

}  // namespace broker
