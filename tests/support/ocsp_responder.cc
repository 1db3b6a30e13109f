// SPDX-License-Identifier: Apache-2.0
#include "tests/support/ocsp_responder.h"

#include "base/base64.h"

#include <cstdio>
#include <stdexcept>
#include <string>
#include <thread>

#include <httplib.h>
#include <openssl/ocsp.h>
#include <openssl/pem.h>

namespace support {

namespace {

constexpr char kType[] = "application/ocsp-response";

template <class T, class Read>
T* read_pem(const std::filesystem::path& path, Read&& reader) {
  std::FILE* file = std::fopen(path.c_str(), "r");
  if (file == nullptr) throw std::runtime_error("cannot read " + path.string());
  T* read = reader(file);
  std::fclose(file);
  return read;
}

}  // namespace

struct OcspResponder::Http {
  httplib::Server server;
  std::jthread thread;
};

OcspResponder::OcspResponder(const Authority& authority)
    : authority_(authority), http_(std::make_unique<Http>()) {
  http_->server.Post(".*", [this](const httplib::Request& request, httplib::Response& response) {
    response.set_content(answer(request.body), kType);
  });
  http_->server.Get("/(.*)", [this](const httplib::Request& request, httplib::Response& response) {
    if (request.target.find_first_of("/+=", 1) != std::string::npos) all_url_encoded_ = false;
    response.set_content(answer(*base::from_base64(request.matches[1].str())), kType);
  });
  port_ = http_->server.bind_to_any_port("127.0.0.1");
  http_->thread = std::jthread([this] { http_->server.listen_after_bind(); });
}

OcspResponder::~OcspResponder() {
  http_->server.stop();
}

// All requested certificates have the same status, signed by the authority itself.
std::string OcspResponder::answer(const std::string& request) {
  ++requests_;
  silent_.wait(true);
  X509* signer = read_pem<X509>(authority_.file(), [](std::FILE* in) {
    return PEM_read_X509(in, nullptr, nullptr, nullptr);
  });
  EVP_PKEY* key = read_pem<EVP_PKEY>(authority_.key_file(), [](std::FILE* in) {
    return PEM_read_PrivateKey(in, nullptr, nullptr, nullptr);
  });
  const auto* at = reinterpret_cast<const unsigned char*>(request.data());
  OCSP_REQUEST* parsed = d2i_OCSP_REQUEST(nullptr, &at, static_cast<long>(request.size()));
  OCSP_BASICRESP* basic = OCSP_BASICRESP_new();
  ASN1_TIME* now = X509_gmtime_adj(nullptr, 0);
  ASN1_TIME* later = X509_gmtime_adj(nullptr, 3600);
  for (int i = 0; i < OCSP_request_onereq_count(parsed); ++i) {
    OCSP_CERTID* id = OCSP_onereq_get0_id(OCSP_request_onereq_get0(parsed, i));
    OCSP_basic_add1_status(basic,
                           id,
                           revoked_ ? V_OCSP_CERTSTATUS_REVOKED : V_OCSP_CERTSTATUS_GOOD,
                           OCSP_REVOKED_STATUS_KEYCOMPROMISE,
                           revoked_ ? now : nullptr,
                           now,
                           later);
  }
  OCSP_basic_sign(basic, signer, key, EVP_sha256(), nullptr, 0);
  OCSP_RESPONSE* response = OCSP_response_create(OCSP_RESPONSE_STATUS_SUCCESSFUL, basic);
  unsigned char* bytes = nullptr;
  const int size = i2d_OCSP_RESPONSE(response, &bytes);
  std::string der(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
  OPENSSL_free(bytes);
  OCSP_RESPONSE_free(response);
  OCSP_BASICRESP_free(basic);
  OCSP_REQUEST_free(parsed);
  ASN1_TIME_free(now);
  ASN1_TIME_free(later);
  EVP_PKEY_free(key);
  X509_free(signer);
  return der;
}

}  // namespace support
