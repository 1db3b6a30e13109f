// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/temp_dir.h"

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

namespace support {

// The files of a certificate, as named in a tls block or by a client.
struct Certificate {
  std::filesystem::path cert;
  std::filesystem::path key;
};

// A certificate authority that exists for the duration of the test.
class Authority {
 public:
  // A root, or an intermediate authority below `parent`. `usage`: of the certificates that it issues.
  explicit Authority(const Authority* parent = nullptr,
                     std::string usage = "serverAuth,clientAuth");

  std::filesystem::path file() const { return dir_ / "ca.pem"; }

  std::filesystem::path key_file() const { return dir_ / "ca.key"; }

  // Issues a certificate for 127.0.0.1 and, if set, `host`. `common_name` is that of the subject;
  // `emails` are alternative names; `responder` is the URL of the OCSP responder. An existing
  // certificate with the same file name is replaced.
  Certificate issue(const std::string& file_name,
                    const std::string& common_name,
                    const std::vector<std::string>& emails = {},
                    const std::string& host = "localhost",
                    const std::string& responder = {}) const;

  // Signs the certificate again with the obsolete SHA-1.
  void sign_with_sha1(const Certificate& certificate) const;

  // Issues the certificate again with this validity.
  void shorten(const Certificate& certificate, std::chrono::seconds validity) const;

  // Returns a tls block for a server with this certificate.
  std::string tls_block(const Certificate& certificate, const std::string& more = {}) const;

 private:
  void sign_again(const Certificate& certificate, long validity, const char* digest) const;

  TempDir dir_;
  std::string usage_;
};

}  // namespace support
