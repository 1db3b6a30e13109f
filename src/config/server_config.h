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

// The effective config of a nats-server: its config file, overridden by its arguments. Only this
// directory knows the names of keys, their aliases and their defaults.
//
//   read_config.h       reads it from a node's host
//   config_editor.h     changes it
//   access.h            compares the users of two configs
//   permissions.h       evaluates the permissions of a user
//   server_settings.h   compares it with a running server, as does flows.h
//   differences.h       lists what a new config changes
//   draft.h             holds the local copies of `reload --edit`
//   store_key.h         tries its keys on the store of a server
//   config_files.h      asks a host and a binary about its files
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

// Returns the key of the listener's block. It is empty for clients, whose keys are at the top.
std::string block_of(Listener listener);

struct TlsOptions {
  std::vector<std::string> certificates = {};  // files; the first one is the default
  std::string key_file = {};                   // of a block with a single certificate
  std::string ca_file = {};
  bool verifies = false;         // peers need a certificate
  bool insecure = false;         // it does not verify the servers to which it connects
  bool handshake_first = false;  // it accepts a handshake before its INFO line

  bool operator==(const TlsOptions&) const = default;
};

struct LameDuck {
  base::nanoseconds duration = std::chrono::minutes(2);
  base::nanoseconds grace = std::chrono::seconds(10);  // before the first client is disconnected
};

// In bytes. A server chooses absent limits at its start. An account has none then.
struct StorageLimits {
  std::optional<std::uint64_t> file = {};
  std::optional<std::uint64_t> memory = {};
};

// The store of a server whose config names none.
inline constexpr const char* kDefaultStore = "/tmp/nats/jetstream";

struct JetStreamOptions {
  bool enabled = false;
  std::string key = {};  // of an encrypted store
  std::string previous_key = {};
  std::string store_dir = {};
  StorageLimits limits = {};
};

struct Logins {
  std::map<std::string, std::string> accounts = {};  // by user name or public key
  std::optional<std::string> anonymous = {};         // the account of clients without credentials
  // By user name, and the token under the empty name. Lacks those that the config has as a hash.
  std::map<std::string, std::string> passwords = {};
  bool token = false;
  bool needed = false;  // clients need credentials, or no_auth_user applies
};

// A value that may contain secrets.
class ServerConfig {
 public:
  ServerConfig() = default;
  explicit ServerConfig(nats::ConfigValue file, const std::vector<std::string>& args = {});

  // All keys, also unknown ones, without aliases (known_keys.h).
  const nats::ConfigValue& tree() const { return tree_; }

  // The keys of the files alone, as they were read.
  const nats::ConfigValue& tree_without_flags() const { return tree_without_flags_; }

  // Returns a config file with the same effect, without includes.
  std::string text() const;

  // The config file and all files that it includes.
  const std::set<std::string>& files() const { return tree_.files(); }

  // The files that were read from a playbook::FileSource, as far as they differ from those on the host.
  const std::map<std::filesystem::path, std::string>& new_files() const { return new_files_; }

  // Returns the text that new_files() has for a file as the config names it, or null.
  const std::string* new_text_of(const std::filesystem::path& file) const {
    const auto found = new_files_.find(file.lexically_normal());
    return found == new_files_.end() ? nullptr : &found->second;
  }

  // The config that the new files replace. Null without new files, or if that config cannot be read.
  const ServerConfig* replaced() const { return replaced_.get(); }

  // The files in the operator's directory, each with whether this config uses it.
  const std::map<std::string, bool>& supplied_files() const { return supplied_files_; }

  // Both are empty if the server generates one at its start.
  std::string name() const;
  std::string cluster_name() const;

  std::vector<std::string> tags() const;  // if they are a list

  LameDuck lame_duck() const;

  // Returns a duration at the top of the config, given as "30s" or as a number of seconds.
  base::nanoseconds duration(const std::string& key, base::nanoseconds fallback) const;

  // Returns the log file and the PID file, as far as it has them.
  std::vector<std::string> output_files() const;
  std::string log_file() const;  // empty if it logs to stderr or syslog

  // ---- Connections

  // Returns whether it has the listener's block, which may also just name remote servers.
  bool has(Listener listener) const;

  // The port is 0 if the server does not listen, and -1 if the system chooses it.
  nats::HostPort address(Listener listener) const;
  nats::HostPort http_address() const;
  nats::HostPort https_address() const;
  std::string http_base_path() const;

  // Returns the address that it announces instead, if any.
  std::optional<nats::HostPort> advertised(Listener listener) const;

  // Returns each distinct user and password that it demands of routes or has in their URLs, except hashes.
  std::vector<nats::Url> route_logins() const;

  // Returns the clusters to which it has configured gateways.
  std::vector<std::string> gateways() const;

  std::optional<TlsOptions> tls(Listener listener) const;
  std::vector<TlsOptions> tls_of_remotes() const;   // of its connections to gateways and hubs
  std::set<std::string> certificate_files() const;  // of all blocks
  std::set<std::string> tls_files() const;          // also their keys and authorities

  // ---- Accounts and users

  // Returns whether accounts and users are JWTs, signed by an operator, and not part of the config.
  bool is_operator_mode() const;
  std::string operator_jwt() const;       // of the first operator; empty if there is none
  std::string account_directory() const;  // of the resolver; empty if it has none
  std::map<std::string, std::string> preloaded_accounts() const;  // JWTs by public key

  std::vector<std::string> accounts() const;  // those that it defines, in their order
  std::string system_account() const;

  // Returns an account for ordinary clients: the first one with users, or else the global one.
  std::string client_account() const;

  bool has_no_auth_user() const;
  bool has_token() const;

  // Absent if JWTs, certificates or an authorization service decide who may connect.
  std::optional<Logins> logins() const;
  std::optional<Logins> logins_of_leaf_nodes()
      const;  // the same, unless their listener has its own

  // ---- JetStream

  JetStreamOptions jetstream() const;

  // Returns the accounts with JetStream: "$G" if it defines none. Absent in operator mode.
  std::optional<std::map<std::string, StorageLimits>> jetstream_accounts() const;

 private:
  friend class ConfigEditor;
  friend class NextFiles;

  nats::ConfigValue tree_ = nats::ConfigValue::map();
  nats::ConfigValue tree_without_flags_ = nats::ConfigValue::map();
  std::map<std::filesystem::path, std::string> new_files_;
  std::shared_ptr<const ServerConfig> replaced_;
  std::map<std::string, bool> supplied_files_;
};

// Returns whether a password or a token in a config is a hash: "$2a$11$…".
bool is_bcrypt_hash(const std::string& secret);

// Returns whether an account is neither the global account nor the system account.
bool is_application_account(const std::string& account, const std::string& system_account);

}  // namespace config
