// SPDX-License-Identifier: Apache-2.0

// Linked into the static programs only. It makes the glibc and the OpenSSL of Debian, which they
// contain, work on any Linux.
#include <array>

#include <nss.h>
#include <openssl/crypto.h>
#include <unistd.h>

namespace {

// A static program must not load the modules of the host, which were built for other libraries.
// /etc/nsswitch.conf and openssl.cnf may name such modules.
[[gnu::constructor]] void use_only_built_in_modules() {
  ::__nss_configure_lookup("hosts", "files dns");
  ::__nss_configure_lookup("services", "files");
  ::__nss_configure_lookup("passwd", "files");
  ::OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
}

}  // namespace

// The linker puts these in place of OpenSSL's functions, which return paths that only Debian has.
// $SSL_CERT_FILE and $SSL_CERT_DIR still take precedence.
extern "C" const char* __wrap_X509_get_default_cert_file() {
  static constexpr std::array kBundles = {
      "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Alpine, Arch
      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // RHEL, Fedora
      "/etc/pki/tls/certs/ca-bundle.crt",                   // Amazon Linux
      "/etc/ssl/ca-bundle.pem",                             // SUSE
      "/etc/ssl/cert.pem",                                  // Alpine
  };
  for (const auto* bundle : kBundles) {
    if (::access(bundle, R_OK) == 0) return bundle;
  }
  return kBundles.front();
}

extern "C" const char* __wrap_X509_get_default_cert_dir() {
  return "/etc/ssl/certs";
}
