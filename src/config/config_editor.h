// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/known_keys.h"
#include "config/server_config.h"
#include "nats/url.h"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace config {

using Addresses = std::vector<nats::HostPort>;

inline constexpr const char* kRemovedSecret = "removed-by-natsctl";  // see remove_secrets()

struct KeyPair {
  std::string cert_file;
  std::string key_file;
};

// Edits a config in memory, to derive the config for a temporary node or a sandbox server. Settings
// that are not explicitly changed are preserved, including unknown keys, unless confine() is
// called.
//
//   auto copy = member;
//   ConfigEditor editor(copy);
//   editor.set_name("C");
//   editor.listen_on(Listener::clients, {"127.0.0.1", 4444});
//   write_file("C.conf", copy.text());
class ConfigEditor {
 public:
  using Replace = std::function<std::string(const std::string&)>;

  // Creates an editor that modifies `config` in place. `config` must outlive the editor.
  explicit ConfigEditor(ServerConfig& config)
      : config_(config), tree_(config.tree_), tree_without_flags_(config.tree_without_flags_) {}

  void set_name(const std::string& name);
  void set_cluster_name(const std::string& name);
  void set_tags(const std::vector<std::string>& tags);
  void set_lame_duck(const LameDuck& lame_duck);

  // Removes settings that two servers on the same host cannot share: log and PID files, syslog, and
  // the monitoring and profiling ports.
  void remove_outputs();

  // Removes settings that would give the config's author access to anything on the host outside
  // `directory` (see known_keys.h). If paths need rewriting, call replace_paths() first.
  Confinement confine(const std::filesystem::path& directory, TlsFiles tls_files);

  // Rewrites the paths of certificates, keys, the JetStream store and the account resolver
  // directory by passing each one to `replace`.
  void replace_paths(const Replace& replace);

  // Redacts passwords, tokens, seeds and keys, including those in URLs and variables. The result is
  // a valid config with the same structure. Public keys, JWTs and file names are preserved.
  void remove_secrets();

  // Replaces secrets, and references to the host (see replace_host_references()), with placeholders
  // that `nats-server -t` accepts. Returns the keys whose values are replaced.
  std::set<std::string> use_placeholders();

  // Replaces each value that equals `marker` with the value of the same key in `other`. Returns the
  // keys that `other` does not have.
  std::set<std::string> fill_in(const std::string& marker, const ServerConfig& other);

  // Makes this config the successor of `current`; see ServerConfig::replaced() and new_files().
  void succeed(ServerConfig current, std::map<std::filesystem::path, std::string> new_files);

  // ---- Connections

  // Sets the listen address, adding the listener if necessary, and clears its advertised address.
  void listen_on(Listener listener, const nats::HostPort& address);
  void stop_listening(Listener listener);  // keeps remotes; invalid for Listener::clients
  void advertise(Listener listener, const nats::HostPort& address);
  void remove(Listener listener);  // removes the whole block; invalid for Listener::clients
  void monitor_on(const nats::HostPort& address);
  void monitor_with_tls_on(const nats::HostPort& address);  // uses the client port's certificate

  // Replaces the routes. The new URLs use the credentials from cluster.authorization, falling back
  // to those of the first existing route.
  void set_routes(const Addresses& routes);

  // Prevents the other servers from advertising this server to their clients.
  void hide_from_clients();

  // Replaces the gateway list with `clusters`. Existing entries keep their credentials and options.
  void set_gateways(const std::map<std::string, Addresses>& clusters);

  // Replaces the addresses of each leaf node remote with the result of calling `redirect` on them.
  // If the result is empty, the remote is removed.
  void redirect_leaf_remotes(const std::function<Addresses(const Addresses&)>& redirect);

  // Replaces certificates and their keys, and removes pinned_certs. `replacements` is keyed by the
  // current certificate path.
  void replace_certificates(const std::map<std::string, KeyPair>& replacements);
  void replace_ca_files(const std::string& ca_file);

  // Replaces the client TLS block with one that uses `pair` and does not require client
  // certificates. No-op if TLS is disabled.
  void replace_client_tls(const KeyPair& pair);

  // ---- Accounts and users

  void add_account(const std::string& account);  // no-op if the account exists

  // Adds a user with full permissions in `account`, exempt from auth callout. Any token is removed,
  // because tokens cannot be combined with users. Returns false and changes nothing if the account
  // does not exist or the config has no authentication.
  bool add_user(const std::string& account, const std::string& name, const std::string& password);

  // Sets no_auth_user to `name`, which must be an existing user in the global account. If
  // `is_refused` is true, also restricts that user to MQTT connections, so that NATS clients
  // without credentials are rejected. This works around servers before 2.10.2, which sometimes
  // admit such clients.
  void set_no_auth_user(const std::string& name, bool is_refused);

  // Removes all client authentication: users, tokens, no_auth_user and auth callout.
  void remove_users();

  // Replaces each `operator` entry (a JWT or a file path) with the result of calling `replace` on
  // it.
  void replace_operators(const Replace& replace);
  void set_operator(const std::string& jwt);
  void preload_account(const std::string& public_key, const std::string& jwt);

  // Sets the account resolver's directory. No-op if the resolver does not use one.
  void set_account_directory(const std::string& directory);

  // Replaces a URL resolver with a memory resolver that serves only the preloaded accounts.
  void remove_remote_resolver();

  // ---- JetStream

  void remove_jetstream();

  // Sets the JetStream store directory, and applies `defaults` to any unset storage limit. If
  // JetStream is disabled, no store is needed, so this removes store_dir instead.
  void set_store(const std::string& directory, const StorageLimits& defaults);

 private:
  ServerConfig& config_;
  nats::ConfigValue& tree_;
  nats::ConfigValue& tree_without_flags_;
};

}  // namespace config
