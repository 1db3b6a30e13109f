// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/sandbox_certificates.h"

#include "base/files.h"
#include "base/text.h"
#include "rehearsal/certificate_authority.h"

#include <optional>

namespace rehearsal {

namespace {

namespace fs = std::filesystem;
using base::Result;
using nats::ConfigValue;

// Issues one certificate for each original, however often it is named. The authority is created
// with the first.
class Replacements {
 public:
  explicit Replacements(fs::path directory) : directory_(std::move(directory)) {}

  Result<fs::path> authority_file() {
    TRY(open());
    return authority_->file();
  }

  // Returns the path of the new certificate without its extension. `owner`: the node or client that
  // uses it, since paths are those of different hosts.
  Result<fs::path> replacement(const std::string& path,
                               const std::string& pem,
                               const std::string& owner) {
    TRY(open());
    const auto [at, is_new] = issued_.try_emplace({path, owner}, issued_.size());
    const auto file = std::to_string(at->second);
    if (is_new) TRY(authority_->issue(pem, owner, file));
    return directory_ / file;
  }

 private:
  Result<void> open() {
    if (authority_) return {};
    TRY(base::create_directory(directory_));
    authority_.emplace(TRY(CertificateAuthority::create(directory_)));
    return {};
  }

  fs::path directory_;
  std::optional<CertificateAuthority> authority_;
  std::map<std::pair<std::string, std::string>, std::size_t> issued_;
};

Result<void> replace_in(ConfigValue& value,
                        const SandboxServer& server,
                        Replacements& replacements) {
  for (auto& item : value.items())
    TRY(replace_in(item, server, replacements));
  value.remove("pinned_certs");
  std::optional<fs::path> issued;
  for (auto& field : value.fields()) {
    const auto key = base::lower(field.key);
    if (key == "cert_file") {
      const auto& path = field.value.as_text();
      const auto pem = server.certificates.find(path);
      issued = TRY(replacements.replacement(
          path, pem == server.certificates.end() ? "" : pem->second, server.node.name));
    }
    if (key == "ca_file")
      field.value = ConfigValue::text(TRY(replacements.authority_file()).string());
    TRY(replace_in(field.value, server, replacements));
  }
  if (!issued) return {};
  for (auto& field : value.fields()) {
    const auto key = base::lower(field.key);
    if (key == "cert_file") field.value = ConfigValue::text(issued->string() + ".pem");
    if (key == "key_file") field.value = ConfigValue::text(issued->string() + ".key");
  }
  return {};
}

Result<void> replace_in(plan::Auth& auth, Replacements& replacements) {
  if (!auth.ca.empty()) auth.ca = TRY(replacements.authority_file());
  if (auth.cert.empty()) return {};
  const auto pem = base::read_file(auth.cert);
  const auto issued = TRY(replacements.replacement(auth.cert, pem ? *pem : "", "natsctl"));
  auth.cert = issued.string() + ".pem";
  auth.key = issued.string() + ".key";
  return {};
}

}  // namespace

Result<plan::Auth> replace_certificates(std::vector<SandboxServer>& servers,
                                        plan::Plan& plan,
                                        const fs::path& directory) {
  Replacements replacements(directory / "certificates");
  for (auto& server : servers)
    TRY(replace_in(server.original_config, server, replacements));
  TRY(replace_in(plan.auth, replacements));
  if (plan.system_auth) TRY(replace_in(*plan.system_auth, replacements));
  if (plan.probe) TRY(replace_in(plan.probe->auth, replacements));
  plan::Auth own;
  const auto* tls = servers.front().original_config.find("tls");
  if (!tls) return own;
  own.ca = TRY(replacements.authority_file());
  const auto* verify = tls->find("verify");
  if (verify && verify->as_boolean()) {
    const auto issued = TRY(replacements.replacement({}, {}, "natsctl")).string();
    own.cert = issued + ".pem";
    own.key = issued + ".key";
  }
  return own;
}

}  // namespace rehearsal
