// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <memory>
#include <string>

namespace net {

// A CA for the servers that natsctl creates: sandbox servers and the temporary node. The CA key
// exists only in memory. Issued certificates are valid for one year, for both server and client
// authentication.
class CertificateAuthority {
 public:
  // The host name that every issued certificate is valid for, in addition to 127.0.0.1.
  static constexpr const char* kHost = "localhost";

  struct Issued {
    std::string certificate;  // PEM
    std::string key;          // PEM
  };

  static base::Result<CertificateAuthority> create();
  ~CertificateAuthority();
  CertificateAuthority(CertificateAuthority&&) noexcept;

  std::string certificate() const;  // the CA certificate, as PEM

  // Issues a certificate that copies the subject and subject alternative names from the PEM
  // certificate in `original`. If `original` contains no certificate, `name` is used as the
  // subject.
  base::Result<Issued> issue(const std::string& original, const std::string& name) const;

 private:
  struct Keys;
  explicit CertificateAuthority(std::unique_ptr<Keys> keys);

  std::unique_ptr<Keys> keys_;
};

}  // namespace net
