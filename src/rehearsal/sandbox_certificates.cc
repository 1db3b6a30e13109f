// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/sandbox_certificates.h"

#include "base/files.h"
#include "config/config_editor.h"
#include "net/certificate_authority.h"
#include "plan/nats_context.h"
#include "plan/tls_settings.h"

#include <map>

namespace rehearsal {

namespace {

namespace fs = std::filesystem;
using base::Result;

// Issues one replacement for each original certificate, even if it is referenced several times.
class Replacements {
 public:
  Replacements(fs::path directory, net::CertificateAuthority authority)
      : directory_(std::move(directory)), authority_(std::move(authority)) {}

  fs::path authority_file() const { return directory_ / "ca.pem"; }

  // Returns the path of the new certificate without its extension. `owner` is the node or client
  // that uses it, and distinguishes identical paths on different hosts.
  Result<fs::path> replacement(const std::string& path,
                               const std::string& pem,
                               const std::string& owner) {
    const auto [at, is_new] = issued_.try_emplace({path, owner}, issued_.size());
    const auto file = std::to_string(at->second);
    if (is_new) {
      const auto issued = TRY(authority_.issue(pem, owner));
      TRY(base::write_file(directory_ / (file + ".pem"), issued.certificate));
      TRY(base::write_file(directory_ / (file + ".key"), issued.key, base::FileMode::secret));
    }
    return directory_ / file;
  }

 private:
  fs::path directory_;
  net::CertificateAuthority authority_;
  std::map<std::pair<std::string, std::string>, std::size_t> issued_;
};

Result<void> replace_tls_files(SandboxServer& server, Replacements& replacements) {
  std::map<std::string, config::KeyPair> pairs;
  for (const auto& file : server.original_config.certificate_files()) {
    const auto issued =
        TRY(replacements.replacement(file, server.certificates[file], server.node.name)).string();
    pairs[file] = {.cert_file = issued + ".pem", .key_file = issued + ".key"};
  }
  config::ConfigEditor editor(server.original_config);
  editor.replace_certificates(pairs);
  editor.replace_ca_files(replacements.authority_file().string());
  return {};
}

Result<void> replace_tls_files(plan::Auth& auth, Replacements& replacements) {
  const auto original = TRY(plan::with_context(auth));
  // The system's CAs do not know the sandbox either. The other credentials borrow this CA.
  if (plan::requires_tls(original)) auth.ca = replacements.authority_file();
  auth.tls_name.clear();  // every certificate of the sandbox names its host
  if (original.cert.empty()) return {};
  const auto pem = base::read_file(original.cert);
  const auto issued = TRY(replacements.replacement(original.cert, pem ? *pem : "", "natsctl"));
  auth.cert = issued.string() + ".pem";
  auth.key = issued.string() + ".key";
  return {};
}

}  // namespace

Result<plan::Auth> replace_certificates(std::vector<SandboxServer>& servers,
                                        plan::Plan& plan,
                                        const fs::path& directory) {
  const auto files = directory / "certificates";
  TRY(base::create_directory(files));
  auto authority = TRY(net::CertificateAuthority::create());
  const auto own_certificate = authority.certificate();
  Replacements replacements(files, std::move(authority));
  TRY(base::write_file(replacements.authority_file(), own_certificate));

  for (auto& server : servers)
    TRY(replace_tls_files(server, replacements));
  TRY(replace_tls_files(plan.auth, replacements));
  if (plan.system_auth) TRY(replace_tls_files(*plan.system_auth, replacements));
  if (plan.probe && plan.probe->auth.empty()) plan.probe->auth = {};
  if (plan.probe) TRY(replace_tls_files(plan.probe->auth, replacements));

  plan::Auth own;
  const auto tls = servers.front().original_config.tls(config::Listener::clients);
  if (!tls) return own;
  own.ca = replacements.authority_file();
  if (tls->verifies) {
    const auto issued = TRY(replacements.replacement({}, {}, "natsctl")).string();
    own.cert = issued + ".pem";
    own.key = issued + ".key";
  }
  return own;
}

}  // namespace rehearsal
