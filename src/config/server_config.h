// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "nats/config_value.h"
#include "nats/url.h"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

// The effective config of a nats-server: its config file with command-line overrides applied. All
// knowledge of key names, aliases and defaults is confined to this directory.
//
//   read_config.h       reads a config from a node's host
//   config_editor.h     edits a config
//   access.h            compares the users in two configs
//   permissions.h       evaluates user permissions
//   server_settings.h   compares a config with a running server (see also flows.h)
//   differences.h       diffs two configs
//   draft.h             manages the working copies for `reload --edit`
//   store_key.h         tests encryption keys against a server's store
//   config_files.h      validates config files and detects pending edits
//
// Source: nats-server server/opts.go and server/const.go.
namespace config {

// The kinds of connections that a server accepts.
enum class Listener { clients, cluster, gateway, leafnodes, websocket, mqtt };

inline constexpr Listener kListeners[] = {Listener::clients,
                                          Listener::cluster,
                                          Listener::gateway,
                                          Listener::leafnodes,
                                          Listener::websocket,
                                          Listener::mqtt};

// Returns the name of the listener's config block. Empty for clients, whose keys are top-level.
std::string block_of(Listener listener);

struct TlsOptions {
  std::vector<std::string> certificates = {};  // file paths; the first is the default
  std::string key_file = {};                   // set only if there is a single certificate
  std::string ca_file = {};
  bool verifies = false;         // peers must present a certificate
  bool insecure = false;         // skips verification on outbound connections
  bool handshake_first = false;  // accepts a TLS handshake before sending INFO

  bool operator==(const TlsOptions&) const = default;
};

struct LameDuck {
  base::nanoseconds duration = std::chrono::minutes(2);
  base::nanoseconds grace = std::chrono::seconds(10);  // delay before the first disconnect
};

// The JetStream storage limits of a server or an account, in bytes. For a server, an unset limit is
// chosen automatically at startup. For an account, unset means unlimited.
struct StorageLimits {
  std::optional<std::uint64_t> file = {};
  std::optional<std::uint64_t> memory = {};
};

// The store directory used if the config does not set one.
inline constexpr const char* kDefaultStore = "/tmp/nats/jetstream";

struct JetStreamOptions {
  bool enabled = false;
  std::string key = {};  // the store encryption key, if any
  std::string previous_key = {};
  std::string store_dir = {};
  StorageLimits limits = {};
  std::optional<bool> strict = {};  // whether API requests with unknown fields are rejected
};

struct AuthSettings {
  std::map<std::string, std::string> accounts = {};  // by user name or public key
  std::optional<std::string> anonymous = {};         // the account for clients without credentials
  // Plaintext passwords by user name. The token, if any, is stored under the empty name. Hashed
  // secrets are omitted.
  std::map<std::string, std::string> passwords = {};
  bool token = false;
  bool needed = false;  // clients need credentials, or no_auth_user applies
  bool has_bcrypt_hash = false;
};

// A parsed server config. Copyable. May contain secrets.
class ServerConfig {
 public:
  ServerConfig() = default;
  explicit ServerConfig(nats::ConfigValue file, const std::vector<std::string>& args = {});

  // The full config tree, including unknown keys, with aliases normalized (known_keys.h).
  const nats::ConfigValue& tree() const { return tree_; }

  // The config tree before command-line flags were applied.
  const nats::ConfigValue& tree_without_flags() const { return tree_without_flags_; }

  // Serializes the config as a single equivalent file with no includes.
  std::string text() const;

  // The config file and all files that it includes.
  const std::set<std::string>& files() const { return tree_.files(); }

  // Returns the files supplied by the user (playbook::FileSource) whose content differs from the
  // files on the host, keyed by path.
  const std::map<std::filesystem::path, std::string>& new_files() const { return new_files_; }

  // Returns the content of `file` from new_files(), or null if the file is unchanged.
  const std::string* new_text_of(const std::filesystem::path& file) const {
    const auto found = new_files_.find(file.lexically_normal());
    return found == new_files_.end() ? nullptr : &found->second;
  }

  // Returns the config currently on the host, which new_files() will replace. Returns null if there
  // are no new files or the current config is unreadable.
  const ServerConfig* replaced() const { return replaced_.get(); }

  // Returns the files in the directory passed to `natsctl reload --config`, each mapped to whether
  // this config uses the file.
  const std::map<std::string, bool>& supplied_files() const { return supplied_files_; }

  // The configured server and cluster names. Empty if the server generates the name at startup.
  std::string name() const;
  std::string cluster_name() const;

  std::vector<std::string> tags() const;  // empty unless server_tags is a list

  LameDuck lame_duck() const;

  std::optional<bool> feature_flag(const std::string& name) const;  // nullopt if it is not set

  // Returns a top-level duration setting, written either as "30s" or as a number of seconds.
  base::nanoseconds duration(const std::string& key, base::nanoseconds fallback) const;

  // Returns the paths of the log file and the PID file, if configured.
  std::vector<std::string> output_files() const;
  std::string pid_file() const;  // empty if there is none
  std::string log_file() const;  // empty if logging to stderr or syslog

  // ---- Connections

  // Returns whether the config has a block for this listener, even if the block only defines
  // outbound connections (remotes) and opens no port.
  bool has(Listener listener) const;

  // Returns the listen address. The port is 0 if the listener is disabled, and -1 for a random
  // port.
  nats::HostPort address(Listener listener) const;
  nats::HostPort http_address() const;
  nats::HostPort https_address() const;
  std::string http_base_path() const;

  // Returns the listener's advertised address, if one is configured.
  std::optional<nats::HostPort> advertised(Listener listener) const;

  // Returns the URLs in cluster.routes.
  std::vector<nats::Url> routes() const;

  // Returns the distinct credentials in cluster.authorization and the route URLs. Hashed passwords
  // are omitted.
  std::vector<nats::Url> route_credentials() const;

  // Returns the names of the remote clusters configured as gateways.
  std::vector<std::string> gateways() const;

  std::optional<TlsOptions> tls(Listener listener) const;
  std::vector<TlsOptions> tls_of_remotes() const;   // for outbound gateway and leaf connections
  std::set<std::string> certificate_files() const;  // from all TLS blocks
  std::set<std::string> tls_files() const;          // certificates, keys and CA files

  // ---- Accounts and users

  // Returns whether accounts and users are defined by operator-signed JWTs instead of in the
  // config.
  bool is_operator_mode() const;
  std::string operator_jwt() const;       // the first operator's JWT, or empty
  std::string account_directory() const;  // the resolver's directory, or empty
  std::map<std::string, std::string> preloaded_accounts() const;  // JWTs by public key

  std::vector<std::string> accounts() const;  // account names in definition order
  std::string system_account() const;

  // Returns an account suitable for application clients: the first account that has users or,
  // failing that, the global account.
  std::string client_account() const;

  bool has_no_auth_user() const;
  bool has_token() const;

  // Returns the client authentication settings, or nullopt if authentication is handled by JWTs,
  // certificate mapping or an auth callout.
  std::optional<AuthSettings> client_auth() const;
  std::optional<AuthSettings> leaf_node_auth() const;  // falls back to client_auth()

  // ---- JetStream

  // Returns whether JetStream is enabled without a store_dir. The server then keeps its store below
  // its $TMPDIR, which set_temporary_directory() provides.
  bool has_temporary_store() const;
  void set_temporary_directory(const std::filesystem::path& directory);

  JetStreamOptions jetstream() const;

  // Returns the JetStream-enabled accounts and their limits ("$G" if the config defines no
  // application accounts), or nullopt in operator mode.
  std::optional<std::map<std::string, StorageLimits>> jetstream_accounts() const;

 private:
  friend class ConfigEditor;
  friend class NextFiles;

  nats::ConfigValue tree_ = nats::ConfigValue::map();
  nats::ConfigValue tree_without_flags_ = nats::ConfigValue::map();
  std::map<std::filesystem::path, std::string> new_files_;
  std::shared_ptr<const ServerConfig> replaced_;
  std::map<std::string, bool> supplied_files_;
  std::string default_store_ = kDefaultStore;
};

// Returns whether a password or token from a config is a bcrypt hash, such as "$2a$11$…".
bool is_bcrypt_hash(const std::string& secret);

// Returns whether an account is neither the global account nor the system account.
bool is_application_account(const std::string& account, const std::string& system_account);

}  // namespace config
