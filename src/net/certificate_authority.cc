// SPDX-License-Identifier: Apache-2.0
#include "net/certificate_authority.h"

#include <random>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr long kValidity = 365L * 24 * 60 * 60;
constexpr long kClockDifference = 60L * 60;

template <class T, auto release>
struct Release {
  void operator()(T* object) const { release(object); }
};

using Key = std::unique_ptr<EVP_PKEY, Release<EVP_PKEY, EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, Release<X509, X509_free>>;
using Memory = std::unique_ptr<BIO, Release<BIO, BIO_free_all>>;
using AlternativeNames = std::unique_ptr<GENERAL_NAMES, Release<GENERAL_NAMES, GENERAL_NAMES_free>>;

std::string bio_contents(const Memory& memory) {
  char* begin = nullptr;
  const auto size = BIO_get_mem_data(memory.get(), &begin);
  return {begin, static_cast<std::size_t>(size)};
}

Certificate certificate_in(const std::string& pem) {
  const Memory memory(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  Certificate certificate(PEM_read_bio_X509(memory.get(), nullptr, nullptr, nullptr));
  ERR_clear_error();
  return certificate;
}

void set_subject(X509* certificate, const std::string& name) {
  X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate),
                             "CN",
                             MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(name.data()),
                             static_cast<int>(name.size()),
                             -1,
                             0);
}

void add_extension(X509* certificate, int kind, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, certificate, certificate, nullptr, nullptr, 0);
  auto* extension = X509V3_EXT_conf_nid(nullptr, &context, kind, value);
  X509_add_ext(certificate, extension, -1);
  X509_EXTENSION_free(extension);
}

// Adds the SANs of the original certificate, followed by those of the local host.
void add_names(X509* certificate, const X509* original) {
  AlternativeNames names(original ? static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(
                                        original, NID_subject_alt_name, nullptr, nullptr))
                                  : nullptr);
  if (!names) names.reset(GENERAL_NAMES_new());
  for (const auto& [kind, value] :
       {std::pair(GEN_DNS, CertificateAuthority::kHost), std::pair(GEN_IPADD, "127.0.0.1")})
    sk_GENERAL_NAME_push(names.get(), a2i_GENERAL_NAME(nullptr, nullptr, nullptr, kind, value, 0));
  X509_add1_ext_i2d(certificate, NID_subject_alt_name, names.get(), 0, X509V3_ADD_REPLACE);
}

Certificate new_certificate(EVP_PKEY* key) {
  Certificate certificate(X509_new());
  X509_set_version(certificate.get(), X509_VERSION_3);
  std::random_device random;
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate.get()),
                          std::uint64_t{random()} << 31U | random());
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), -kClockDifference);
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), kValidity);
  X509_set_pubkey(certificate.get(), key);
  return certificate;
}

std::string pem_of(X509* certificate) {
  const Memory memory(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(memory.get(), certificate);
  return bio_contents(memory);
}

}  // namespace

struct CertificateAuthority::Keys {
  Key key;
  Certificate certificate;
};

CertificateAuthority::CertificateAuthority(std::unique_ptr<Keys> keys) : keys_(std::move(keys)) {}

CertificateAuthority::~CertificateAuthority() = default;
CertificateAuthority::CertificateAuthority(CertificateAuthority&&) noexcept = default;

Result<CertificateAuthority> CertificateAuthority::create() {
  auto keys = std::make_unique<Keys>();
  keys->key.reset(EVP_EC_gen("P-256"));
  if (!keys->key) return Error(ErrorCode::io, "cannot generate a private key");
  keys->certificate = new_certificate(keys->key.get());
  auto* own = keys->certificate.get();
  set_subject(own, "natsctl CA");
  X509_set_issuer_name(own, X509_get_subject_name(own));
  add_extension(own, NID_basic_constraints, "critical,CA:TRUE");
  add_extension(own, NID_subject_key_identifier, "hash");
  X509_sign(own, keys->key.get(), EVP_sha256());
  return CertificateAuthority(std::move(keys));
}

std::string CertificateAuthority::certificate() const {
  return pem_of(keys_->certificate.get());
}

Result<CertificateAuthority::Issued> CertificateAuthority::issue(const std::string& original,
                                                                 const std::string& name) const {
  const Key key(EVP_EC_gen("P-256"));
  if (!key) return Error(ErrorCode::io, "cannot generate a private key");

  const auto certificate = new_certificate(key.get());
  const auto model = certificate_in(original);
  if (model)
    X509_set_subject_name(certificate.get(), X509_get_subject_name(model.get()));
  else
    set_subject(certificate.get(), name);
  X509_set_issuer_name(certificate.get(), X509_get_subject_name(keys_->certificate.get()));
  add_extension(certificate.get(), NID_ext_key_usage, "serverAuth,clientAuth");
  add_names(certificate.get(), model.get());

  X509_sign(certificate.get(), keys_->key.get(), EVP_sha256());
  const Memory memory(BIO_new(BIO_s_mem()));
  PEM_write_bio_PrivateKey(memory.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  return Issued{pem_of(certificate.get()), bio_contents(memory)};
}

}  // namespace net
