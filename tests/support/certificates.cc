// SPDX-License-Identifier: Apache-2.0
#include "tests/support/certificates.h"

#include <cstdio>
#include <memory>
#include <random>
#include <stdexcept>

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace support {

namespace {

constexpr long kDay = 24 * 60 * 60;

struct Free {
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }

  void operator()(X509* certificate) const { X509_free(certificate); }

  void operator()(std::FILE* file) const { std::fclose(file); }
};

using Key = std::unique_ptr<EVP_PKEY, Free>;
using X509Ptr = std::unique_ptr<X509, Free>;
using File = std::unique_ptr<std::FILE, Free>;

void must(bool done, const char* what) {
  if (!done) throw std::runtime_error(std::string("cannot make a certificate: ") + what);
}

void extend(X509* x509, X509* issuer, int kind, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, x509, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str());
  must(extension != nullptr, value.c_str());
  X509_add_ext(x509, extension, -1);
  X509_EXTENSION_free(extension);
}

X509Ptr blank(EVP_PKEY* key, const std::string& common_name) {
  X509Ptr x509(X509_new());
  X509_set_version(x509.get(), X509_VERSION_3);
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(x509.get()), std::random_device{}());
  X509_gmtime_adj(X509_getm_notBefore(x509.get()), -kDay);
  X509_gmtime_adj(X509_getm_notAfter(x509.get()), kDay);
  X509_set_pubkey(x509.get(), key);
  X509_NAME* name = X509_get_subject_name(x509.get());
  const auto add = [name](const char* field, const std::string& value) {
    X509_NAME_add_entry_by_txt(name,
                               field,
                               MBSTRING_UTF8,
                               reinterpret_cast<const unsigned char*>(value.data()),
                               static_cast<int>(value.size()),
                               -1,
                               0);
  };
  add("OU", "tests");
  add("CN", common_name);
  return x509;
}

void save(const std::filesystem::path& path, X509* x509, EVP_PKEY* key) {
  const File cert(std::fopen((path.string() + ".pem").c_str(), "w"));
  const File secret(std::fopen((path.string() + ".key").c_str(), "w"));
  must(cert && PEM_write_X509(cert.get(), x509) == 1, "write");
  must(
      secret && PEM_write_PrivateKey(secret.get(), key, nullptr, nullptr, 0, nullptr, nullptr) == 1,
      "write");
}

template <class T, class Read>
T* read(const std::filesystem::path& path, Read&& reader) {
  const File file(std::fopen(path.c_str(), "r"));
  must(file != nullptr, path.c_str());
  return reader(file.get());
}

X509Ptr read_certificate(const std::filesystem::path& path) {
  return X509Ptr(
      read<X509>(path, [](std::FILE* in) { return PEM_read_X509(in, nullptr, nullptr, nullptr); }));
}

Key read_key(const std::filesystem::path& path) {
  return Key(read<EVP_PKEY>(
      path, [](std::FILE* in) { return PEM_read_PrivateKey(in, nullptr, nullptr, nullptr); }));
}

}  // namespace

Authority::Authority(const Authority* parent, std::string usage) : usage_(std::move(usage)) {
  const Key key(EVP_EC_gen("P-256"));
  const X509Ptr x509 = blank(key.get(), parent ? "intermediate" : "test authority");
  const auto parent_certificate = parent ? read_certificate(parent->file()) : nullptr;
  const auto parent_key = parent ? read_key(parent->key_file()) : nullptr;
  X509_set_issuer_name(x509.get(),
                       X509_get_subject_name(parent ? parent_certificate.get() : x509.get()));
  extend(x509.get(), x509.get(), NID_basic_constraints, "critical,CA:TRUE");
  extend(x509.get(), x509.get(), NID_key_usage, "critical,keyCertSign,cRLSign");
  extend(x509.get(), x509.get(), NID_subject_key_identifier, "hash");
  must(X509_sign(x509.get(), parent ? parent_key.get() : key.get(), EVP_sha256()) > 0, "sign");
  save(dir_ / "ca", x509.get(), key.get());
}

Certificate Authority::issue(const std::string& file_name,
                             const std::string& common_name,
                             const std::vector<std::string>& emails,
                             const std::string& host,
                             const std::string& responder) const {
  const auto issuer = read_certificate(file());
  const auto issuer_key = read_key(key_file());
  const Key key(EVP_EC_gen("P-256"));
  const X509Ptr x509 = blank(key.get(), common_name);
  X509_set_issuer_name(x509.get(), X509_get_subject_name(issuer.get()));
  std::string names = "DNS:" + host + ",IP:127.0.0.1";
  for (const std::string& email : emails)
    names += ",email:" + email;
  extend(x509.get(), issuer.get(), NID_subject_alt_name, names);
  extend(x509.get(), issuer.get(), NID_ext_key_usage, usage_);
  extend(x509.get(), issuer.get(), NID_authority_key_identifier, "keyid");
  if (!responder.empty())
    extend(x509.get(), issuer.get(), NID_info_access, "OCSP;URI:" + responder);
  must(X509_sign(x509.get(), issuer_key.get(), EVP_sha256()) > 0, "sign");
  save(dir_ / file_name, x509.get(), key.get());
  return {dir_ / (file_name + ".pem"), dir_ / (file_name + ".key")};
}

void Authority::sign_with_sha1(const Certificate& certificate) const {
  sign_again(certificate, kDay, "SHA1");
}

void Authority::shorten(const Certificate& certificate, std::chrono::seconds validity) const {
  sign_again(certificate, validity.count(), "SHA256");
}

void Authority::sign_again(const Certificate& certificate,
                           long validity,
                           const char* digest) const {
  const auto x509 = read_certificate(certificate.cert);
  X509_gmtime_adj(X509_getm_notAfter(x509.get()), validity);
  const EVP_MD* how = EVP_get_digestbyname(digest);
  must(X509_sign(x509.get(), read_key(key_file()).get(), how) > 0, "sign");
  std::filesystem::path path = certificate.cert;
  save(path.replace_extension(), x509.get(), read_key(certificate.key).get());
}

std::string Authority::tls_block(const Certificate& certificate, const std::string& more) const {
  return "tls { cert_file: \"" + certificate.cert.string() + "\", key_file: \"" +
         certificate.key.string() + "\", ca_file: \"" + file().string() + "\"\n" + more + "\n}\n";
}

}  // namespace support
