// SPDX-License-Identifier: Apache-2.0
#include "net/credential_files.h"

#include "base/text.h"
#include "base/text_file.h"
#include "nats/nkey.h"
#include "net/certificate.h"
#include "net/secret.h"
#include "plan/nats_context.h"

#include <algorithm>

namespace net {

namespace {

base::Error unusable_file_error(const plan::fs::path& file, const std::string& what) {
  return {base::ErrorCode::invalid, file.string() + ": " + what};
}

base::Result<std::string> valid_seed_in(const std::string& text) {
  auto seed = TRY(nats::seed_in(text));
  TRY(nats::public_nkey(seed));
  return seed;
}

// Returns the bytes of the file, as OpenSSL will see them.
base::Result<std::string> read_pem(const plan::fs::path& file, std::string_view label) {
  if (base::is_pipe(file)) return unusable_file_error(file, "a PEM file cannot be a pipe");
  auto pem = TRY(base::read_file_up_to(file, base::limits::kCredentials));
  const auto boundary = std::string(label) + "-----";
  const auto text = base::decode_text(pem);
  if (!pem.contains(boundary)) {
    return unusable_file_error(file,
                               text && text->contains(boundary)
                                   ? "the file is in UTF-16; save it as UTF-8"
                                   : "no " + base::lower(label) + " in PEM format");
  }
  if (!pem.contains("\n-----END"))
    return unusable_file_error(file, "no line starts with -----END; remove any indentation");
  return pem;
}

}  // namespace

base::Result<Creds> read_creds(const plan::fs::path& file) {
  const auto text = TRY(read_secret_text({.file = file}));
  const auto lines = base::split(text, '\n');
  const auto jwt = std::ranges::find_if(lines, [](const std::string& line) {
    return base::trim(line).starts_with("eyJ") && std::ranges::count(line, '.') == 2;
  });
  if (jwt == lines.end()) {
    return unusable_file_error(
        file, "no user JWT on one line; specify a credentials file from `nsc generate creds`");
  }
  auto seed = valid_seed_in(text);
  if (!seed) return unusable_file_error(file, seed.error().what);
  return Creds{std::string(base::trim(*jwt)), *std::move(seed)};
}

base::Result<std::string> read_seed(const plan::Secret& secret) {
  auto seed = valid_seed_in(TRY(read_secret_text(secret)));
  if (seed || secret.file.empty()) return seed;
  return unusable_file_error(secret.file, seed.error().what);
}

base::Result<void> check_tls_files(const plan::Auth& auth) {
  for (const auto& file : {auth.ca, auth.cert}) {
    if (file.empty()) continue;
    const auto pem = TRY(read_pem(file, "CERTIFICATE"));
    if (subjects_in(pem).empty() && !pem.contains("BEGIN TRUSTED CERTIFICATE"))
      return unusable_file_error(file, "the certificate is damaged; copy it again");
  }
  if (!auth.key.empty()) TRY(read_pem(auth.key, "PRIVATE KEY"));
  return {};
}

base::Result<void> check_credential_files(const plan::Auth& auth) {
  for (const auto* secret : {&auth.password, &auth.token}) {
    if (!secret->file.empty()) TRY(read_secret(*secret));
  }
  if (!auth.nkey.file.empty()) TRY(read_seed(auth.nkey));
  for (const auto& file : plan::creds_files(auth))
    TRY(read_creds(file));
  return check_tls_files(auth);
}

}  // namespace net
