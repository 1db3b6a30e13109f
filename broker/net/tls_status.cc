// SPDX-License-Identifier: Apache-2.0
#include "broker/net/tls_status.h"

#include "base/files.h"
#include "broker/net/tls_der.h"

#include <memory>

#include <openssl/ocsp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace broker {

namespace {

using base::Error;
using base::ErrorCode;

template <class T, void (*free_it)(T*)>
struct Deleter {
  void operator()(T* it) const { free_it(it); }
};

template <class T, void (*free_it)(T*)>
using Owned = std::unique_ptr<T, Deleter<T, free_it>>;

using Certificate = Owned<X509, X509_free>;
using Bio = Owned<BIO, BIO_free_all>;

Error invalid_response(std::string what) {
  return {ErrorCode::invalid, std::move(what)};
}

Certificate from_der(std::string_view der) {
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  return Certificate(d2i_X509(nullptr, &at, static_cast<long>(der.size())));
}

std::vector<Certificate> from_pem(std::string_view text) {
  const Bio in(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  std::vector<Certificate> found;
  while (X509* next = PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr))
    found.emplace_back(next);
  return found;
}

std::vector<std::string> responder_urls(X509* certificate) {
  std::vector<std::string> urls;
  STACK_OF(OPENSSL_STRING)* list = X509_get1_ocsp(certificate);
  for (int i = 0; i < sk_OPENSSL_STRING_num(list); ++i) {
    const std::string url = sk_OPENSSL_STRING_value(list, i);
    if (url.starts_with("http://") || url.starts_with("https://")) urls.push_back(url);
  }
  X509_email_free(list);
  return urls;
}

// Whether the "TLS feature" extension contains status_request (must-staple).
bool requires_staple(X509* certificate) {
  constexpr long kStatusRequest = 5;
  auto* features =
      static_cast<TLS_FEATURE*>(X509_get_ext_d2i(certificate, NID_tlsfeature, nullptr, nullptr));
  bool found = false;
  for (int i = 0; i < sk_ASN1_INTEGER_num(features); ++i)
    found = found || ASN1_INTEGER_get(sk_ASN1_INTEGER_value(features, i)) == kStatusRequest;
  sk_ASN1_INTEGER_pop_free(features, ASN1_INTEGER_free);
  return found;
}

std::string subject_name(X509* certificate) {
  const Bio out(BIO_new(BIO_s_mem()));
  X509_NAME_print_ex(out.get(), X509_get_subject_name(certificate), 0, XN_FLAG_RFC2253);
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(out.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

OcspSubject describe_subject(X509* certificate, X509* issuer) {
  return {der_of<X509>(i2d_X509, certificate),
          issuer != nullptr ? der_of<X509>(i2d_X509, issuer) : std::string(),
          responder_urls(certificate),
          subject_name(certificate),
          requires_staple(certificate)};
}

using CertId = Owned<OCSP_CERTID, OCSP_CERTID_free>;

CertId make_cert_id(const OcspSubject& subject) {
  return CertId(OCSP_cert_to_id(
      EVP_sha1(), from_der(subject.certificate).get(), from_der(subject.issuer).get()));
}

std::optional<base::WallTime> to_wall_time(const ASN1_GENERALIZEDTIME* time) {
  std::tm parts{};
  if (time == nullptr || ASN1_TIME_to_tm(time, &parts) != 1) return std::nullopt;
  return base::WallTime(std::chrono::seconds(timegm(&parts)));
}

OcspStatus to_status(int status) {
  if (status == V_OCSP_CERTSTATUS_GOOD) return OcspStatus::good;
  return status == V_OCSP_CERTSTATUS_REVOKED ? OcspStatus::revoked : OcspStatus::unknown;
}

}  // namespace

const char* to_string(OcspStatus status) {
  switch (status) {
    case OcspStatus::good:
      return "good";
    case OcspStatus::revoked:
      return "revoked";
    case OcspStatus::unknown:
      return "unknown";
  }
  return "unknown";
}

// The issuer is the second certificate in the certificate file, or else a CA from ca_file.
base::Result<OcspSubject> ocsp_subject(const TlsSettings& settings) {
  const std::string& file =
      settings.certificates.empty() ? settings.cert_file : settings.certificates.front().cert_file;
  const auto own = from_pem(TRY(base::read_file(file)));
  if (own.empty()) return Error(ErrorCode::invalid, "no certificate found");
  X509* certificate = own.front().get();
  if (own.size() > 1) return describe_subject(certificate, own[1].get());
  std::vector<Certificate> authorities;
  if (!settings.ca_file.empty()) authorities = from_pem(TRY(base::read_file(settings.ca_file)));
  for (const Certificate& authority : authorities) {
    if (X509_check_issued(authority.get(), certificate) == X509_V_OK)
      return describe_subject(certificate, authority.get());
  }
  return describe_subject(certificate, nullptr);
}

std::vector<OcspSubject> ocsp_subjects(const std::vector<std::string>& chain) {
  std::vector<OcspSubject> subjects;
  for (std::size_t at = 0; at + 1 < chain.size(); ++at) {
    const auto certificate = from_pem(chain[at]);
    const auto issuer = from_pem(chain[at + 1]);
    if (certificate.empty() || issuer.empty()) continue;
    subjects.push_back(describe_subject(certificate.front().get(), issuer.front().get()));
  }
  return subjects;
}

std::string ocsp_request(const OcspSubject& subject) {
  const Owned<OCSP_REQUEST, OCSP_REQUEST_free> request(OCSP_REQUEST_new());
  CertId id = make_cert_id(subject);
  if (!request || !id || OCSP_request_add0_id(request.get(), id.get()) == nullptr) return {};
  static_cast<void>(id.release());  // owned by the request now
  return der_of<OCSP_REQUEST>(i2d_OCSP_REQUEST, request.get());
}

bool is_current(const OcspResponse& response, const PeerStatusRules& rules, base::WallTime now) {
  const base::WallTime end =
      response.next_update.value_or(response.this_update + rules.ttl_without_end);
  return end >= now - rules.clock_skew && response.this_update <= now + rules.clock_skew;
}

base::Result<OcspResponse> parse_ocsp_response(const OcspSubject& subject, std::string_view bytes) {
  const auto* at = reinterpret_cast<const unsigned char*>(bytes.data());
  const Owned<OCSP_RESPONSE, OCSP_RESPONSE_free> response(
      d2i_OCSP_RESPONSE(nullptr, &at, static_cast<long>(bytes.size())));
  if (!response) return invalid_response("ocsp: error parsing response");
  if (const int status = OCSP_response_status(response.get());
      status != OCSP_RESPONSE_STATUS_SUCCESSFUL) {
    return invalid_response(std::string("ocsp: error from server: ") +
                            OCSP_response_status_str(status));
  }

  const Owned<OCSP_BASICRESP, OCSP_BASICRESP_free> basic(OCSP_response_get1_basic(response.get()));
  const Certificate issuer = from_der(subject.issuer);
  const Owned<X509_STORE, X509_STORE_free> trusted(X509_STORE_new());
  if (!basic || !issuer || !trusted) return invalid_response("ocsp: error parsing response");
  X509_STORE_add_cert(trusted.get(), issuer.get());
  // An intermediate CA is accepted as trust anchor, since the chain was already verified.
  X509_STORE_set_flags(trusted.get(), X509_V_FLAG_PARTIAL_CHAIN);
  STACK_OF(X509)* signers = sk_X509_new_null();
  sk_X509_push(signers, issuer.get());
  const int verified = OCSP_basic_verify(basic.get(), signers, trusted.get(), 0);
  sk_X509_free(signers);
  if (verified != 1) return invalid_response("ocsp: bad signature on response");

  int status = 0;
  ASN1_GENERALIZEDTIME* this_update = nullptr;
  ASN1_GENERALIZEDTIME* next_update = nullptr;
  const CertId id = make_cert_id(subject);
  if (OCSP_resp_find_status(
          basic.get(), id.get(), &status, nullptr, nullptr, &this_update, &next_update) != 1) {
    return invalid_response("ocsp: no response matching the supplied certificate");
  }
  return OcspResponse{to_status(status),
                      to_wall_time(this_update).value_or(base::WallTime{}),
                      to_wall_time(next_update),
                      std::string(bytes)};
}

}  // namespace broker
