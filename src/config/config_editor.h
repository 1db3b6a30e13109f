// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/known_keys.h"
#include "config/server_config.h"
#include "nats/url.h"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace config {

using Addresses = std::vector<nats::HostPort>;

inline constexpr const char* kRemovedSecret = "removed-by-natsctl";  // see remove_secrets()

struct KeyPair {
  std::string cert_file;
  std::string key_file;
};

// Changes a config in place, to derive that of a temporary node or of a sandbox server from it.
// Whatever no function mentions is kept, including unknown keys, unless confine() is called. Pure.
//
//   auto copy = member;
//   ConfigEditor editor(copy);
//   editor.set_name("C");
//   editor.listen_on(Listener::clients, {"127.0.0.1", 4444});
//   write_file("C.conf", copy.text());
class ConfigEditor {
 public:
  using Replace = std::function<std::string(const std::string&)>;

  // The config must outlive the editor.
  explicit ConfigEditor(ServerConfig& config) : config_(config), tree_(config.tree_) {}

  void set_name(const std::string& name);
  void set_cluster_name(const std::string& name);
  void set_tags(const std::vector<std::string>& tags);
  void set_lame_duck(const LameDuck& lame_duck);

  // Removes what two servers on one host cannot share: log and PID files, syslog, and the ports
  // for monitoring and profiling.
  void remove_outputs();

  // Removes what could give the author of the config access to the server's host (known_keys.h).
  // Call it after the paths have been replaced.
  Confinement confine(const std::filesystem::path& directory, TlsFiles tls_files);

  // Replaces the paths of certificates, keys, the store and the account directory.
  void replace_paths(const Replace& replace);

  // Replaces passwords, tokens, seeds and keys, also in URLs and variables. The result is a valid
  // config of the same structure. Public keys, JWTs and the names of files are kept.
  void remove_secrets();

  // ---- Connections

  // Adds the listener if it is missing, and removes its advertised address.
  void listen_on(Listener listener, const nats::HostPort& address);
  void stop_listening(Listener listener);  // keeps its remote servers; not for clients
  void advertise(Listener listener, const nats::HostPort& address);
  void remove(Listener listener);  // with its whole block; not for clients
  void monitor_on(const nats::HostPort& address);
  void monitor_with_tls_on(const nats::HostPort& address);  // uses the certificate for clients

  // The routes get the login of the cluster, or else that of the first previous route.
  void set_routes(const Addresses& routes);

  // Keeps the servers of the cluster from announcing this one to their clients.
  void hide_from_clients();

  // Leaves only the gateways to these clusters. Existing ones keep their logins and options.
  void set_gateways(const std::map<std::string, Addresses>& clusters);

  // Replaces the addresses of each leaf node remote. Removes a remote that gets none.
  void redirect_leaf_remotes(const std::function<Addresses(const Addresses&)>& redirect);

  // Replaces each certificate, by its file, and its key. Removes pinned certificates.
  void replace_certificates(const std::map<std::string, KeyPair>& replacements);
  void replace_authorities(const std::string& ca_file);

  // Replaces all TLS settings for clients, so that these need no certificate. Does nothing without TLS.
  void replace_client_tls(const KeyPair& pair);

  // ---- Accounts and users

  void add_account(const std::string& account);  // does nothing if it exists

  // Adds a user who may do everything in the account, and whom no authorization service is asked
  // about. A token cannot be combined with users and is removed. Returns false and changes nothing
  // if the account does not exist, or if the config admits everybody.
  bool add_user(const std::string& account, const std::string& name, const std::string& password);

  // Makes a user of the global account the one of clients without credentials. It must have been added.
  // `is_refused`: these clients are refused, which a server before 2.10.2 would not always do by itself.
  void set_no_auth_user(const std::string& name, bool is_refused);

  // Removes every way to log in: users, tokens, no_auth_user and authorization services.
  void remove_users();

  // Replaces each operator, which is a JWT or the path of a file.
  void replace_operators(const Replace& replace);
  void set_operator(const std::string& jwt);
  void preload_account(const std::string& public_key, const std::string& jwt);

  // Does nothing if the resolver has no directory.
  void set_account_directory(const std::string& directory);

  // Replaces a resolver that asks a URL by one that knows only the preloaded accounts.
  void remove_remote_resolver();

  // ---- JetStream

  void remove_jetstream();

  // `defaults` are set where the config has no limit. Without JetStream, it removes the store.
  void set_store(const std::string& directory, const StorageLimits& defaults);

 private:
  const ServerConfig& config_;
  nats::ConfigValue& tree_;
};

}  // namespace config
