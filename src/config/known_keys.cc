// SPDX-License-Identifier: Apache-2.0
#include "config/known_keys.h"

#include "base/text.h"
#include "config/key_paths.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

namespace config {

using nats::ConfigField;
using nats::ConfigValue;

namespace {

// The kinds of config block. A key's meaning depends on its block. Similar blocks share a kind,
// since nats-server rejects or ignores misplaced keys.
enum class Block {
  none,  // a value without keys
  server,
  listener,  // cluster, gateway, leafnodes, websocket, mqtt, and their remote servers
  compression,
  tls,
  jetstream,
  jetstream_limits,
  resolver,
  proxies,
  authorization,
  callout,
  user,
  permissions,
  permission,  // also the permissions of routes, whose keys keep their names
  account,
  account_limits,
  account_jetstream,
  sharing,  // imports, exports and message traces
  destination,
  // Blocks with user-defined keys.
  accounts,
  mappings,
  names,
};

// The host resources that a key makes the server access.
enum class Reach {
  nothing,
  tls_file,   // reads the file
  directory,  // writes to the directory
  jwt,        // reads a file, unless the value is a JWT
  outside,    // uses other files, devices, ports or services, unless the value is false
};

struct KeyRow {
  Block block;
  std::string_view keys;      // separated by spaces; "host|net" is a key with its alias
  Block holds = Block::none;  // the block kind of the value, or of its list items
  Reach reach = Reach::nothing;
};

constexpr auto kKeyRows = std::to_array<KeyRow>({
    {Block::server,
     "listen host|net port client_advertise http https http_port|monitor_port https_port "
     "http_base_path server_name server_tags debug trace trace_verbose trace_headers logtime "
     "logtime_utc log_size_limit|logfile_size_limit log_max_num|logfile_max_num "
     "max_traced_msg_len connect_error_reports reconnect_error_reports prof_block_rate "
     "max_connections|max_conn max_subscriptions|max_subs max_control_line max_payload "
     "max_connect_line allowed_algorithms "
     "max_pending max_sub_tokens max_subscription_tokens max_closed_clients ping_interval "
     "ping_max write_deadline write_timeout lame_duck_duration lame_duck_grace_period "
     "disable_sublist_cache no_sublist_cache no_fast_producer_stall no_header_support "
     "proxy_protocol allow_non_tls no_auth_user default_sentinel system_account|system "
     "no_system_account|no_system|no_sys_acc trusted_keys|trusted resolver_pinned_accounts"},
    {Block::server, "cluster gateway leafnodes|leaf websocket|ws mqtt", Block::listener},
    {Block::server, "tls resolver_tls", Block::tls},
    {Block::server, "jetstream", Block::jetstream},
    {Block::server, "resolver|account_resolver|accounts_resolver", Block::resolver},
    {Block::server, "proxies", Block::proxies},
    {Block::server, "authorization", Block::authorization},
    {Block::server, "accounts", Block::accounts},
    {Block::server, "mappings|maps", Block::mappings},
    {Block::server,
     "resolver_preload server_metadata feature_flags default_js_domain",
     Block::names},
    {Block::server, "store_dir|storedir", Block::none, Reach::directory},
    {Block::server,
     "operator|operators|root|roots|root_operator|root_operators",
     Block::none,
     Reach::jwt},
    {Block::server,
     "log_file|logfile pid_file|pidfile ports_file_dir syslog remote_syslog prof_port ocsp "
     "ocsp_cache",
     Block::none,
     Reach::outside},

    {Block::listener,
     "name listen host|net port advertise|cluster_advertise|leafnode_advertise no_advertise "
     "ping_interval ping_max write_deadline write_timeout no_auth_user "
     // cluster and gateway
     "routes pool_size accounts connect_retries connect_backoff reject_unknown "
     "reject_unknown_cluster url urls "
     // leafnodes
     "reconnect reconnect_delay reconnect_interval dial_timeout min_version minimum_version "
     "isolate_leafnode_interest isolate "
     // leafnodes.remotes
     "account local nkey seed hub disabled no_randomize dont_randomize deny_imports deny_import "
     "deny_exports deny_export ws_compress ws_compression websocket_compress "
     "websocket_compression ws_no_masking websocket_no_masking request_isolation "
     "first_info_timeout ignore_discovered_servers leader_migrate_delay "
     // websocket
     "no_tls same_origin allowed_origins allowed_origin allow_origins allow_origin origins origin "
     "handshake_timeout compress jwt_cookie user_cookie pass_cookie token_cookie "
     // mqtt
     "ack_wait ackwait js_api_timeout api_timeout max_ack_pending max_pending max_inflight "
     "js_domain stream_replicas consumer_replicas consumer_memory_storage "
     "consumer_inactive_threshold consumer_auto_cleanup reject_qos2_publish "
     "downgrade_qos2_subscribe"},
    {Block::listener,
     "gateways remotes jetstream_cluster_migrate js_cluster_migrate",
     Block::listener},
    {Block::listener, "authorization|authentication", Block::authorization},
    {Block::listener, "tls", Block::tls},
    {Block::listener, "permissions", Block::permission},
    {Block::listener, "compression", Block::compression},
    {Block::listener, "headers", Block::names},
    {Block::listener, "credentials creds proxy", Block::none, Reach::outside},

    {Block::compression, "mode rtt_thresholds thresholds rtts rtt"},

    {Block::tls,
     "insecure verify verify_and_map verify_cert_and_check_known_urls pinned_certs timeout "
     "cipher_suites allow_insecure_cipher_suites curve_preferences min_version "
     "connection_rate_limit handshake_first|first|immediate"},
    {Block::tls, "certs|certificates", Block::tls},
    {Block::tls, "cert_file key_file ca_file", Block::none, Reach::tls_file},
    {Block::tls,
     "ocsp_peer cert_store cert_match cert_match_by cert_match_skip_invalid ca_certs_match",
     Block::none,
     Reach::outside},

    {Block::jetstream,
     "enabled|enable domain strict unique_tag extension_hint sync sync_interval cipher "
     "key|ek|encryption_key prev_key|prev_ek|prev_encryption_key max_file_store|max_file "
     "max_memory_store|max_mem_store|max_mem max_outstanding_catchup max_buffered_size "
     "max_buffered_msgs max_concurrent_io request_queue_limit info_queue_limit meta_compact "
     "meta_compact_size meta_compact_sync"},
    {Block::jetstream, "limits", Block::jetstream_limits},
    {Block::jetstream, "store_dir|store|storedir", Block::none, Reach::directory},
    {Block::jetstream, "tpm", Block::none, Reach::outside},

    {Block::jetstream_limits,
     "max_ack_pending max_ha_assets max_request_batch duplicate_window default_max_consumers "
     "max_inflight_per_stream max_inflight_total max_msgs timeout"},
    {Block::jetstream_limits, "batch", Block::jetstream_limits},

    {Block::resolver, "type allow_delete hard_delete limit ttl interval timeout"},
    {Block::resolver, "dir", Block::none, Reach::directory},

    {Block::proxies, "key public_key"},
    {Block::proxies, "trusted", Block::proxies},

    {Block::authorization, "user|username password|pass token nkey account timeout proxy_required"},
    {Block::authorization, "users", Block::user},
    {Block::authorization,
     "default_permissions|default_permission|permissions",
     Block::permissions},
    {Block::authorization, "auth_callout|auth_hook", Block::callout},

    {Block::callout, "issuer account|acc auth_users|users xkey|key allowed_accounts"},

    {Block::user,
     "user|username password|pass nkey account proxy_required "
     "allowed_connection_types|connection_types|clients"},
    {Block::user, "permissions|permission|authorization", Block::permissions},

    {Block::permissions,
     "publish|pub|import subscribe|sub|export allow_responses|publish_allow_responses",
     Block::permission},

    {Block::permission,
     "allow deny max max_msgs max_messages max_responses expires expiration ttl"},
    {Block::permission,
     "import publish pub export subscribe sub allow_responses publish_allow_responses",
     Block::permission},

    {Block::account, "nkey"},
    {Block::account, "users", Block::user},
    {Block::account, "default_permissions", Block::permissions},
    {Block::account, "limits", Block::account_limits},
    {Block::account, "jetstream", Block::account_jetstream},
    {Block::account, "mappings|maps", Block::mappings},
    {Block::account, "imports exports msg_trace trace_dest", Block::sharing},

    {Block::account_limits,
     "max_connections|max_conn max_subscriptions|max_subs max_payload|max_pay "
     "max_leafnodes|max_leafs"},

    {Block::account_jetstream,
     "max_file|max_store|max_disk|store|disk max_memory|max_mem|mem|memory max_streams streams "
     "max_consumers consumers max_bytes_required max_stream_bytes max_bytes mem_max_stream_bytes "
     "memory_max_stream_bytes disk_max_stream_bytes store_max_stream_bytes max_ack_pending "
     "cluster_traffic"},

    {Block::sharing,
     "account accounts subject prefix to share response response_type threshold "
     "response_threshold response_max_time response_time account_token_position allow_trace "
     "sampling dest"},
    {Block::sharing, "stream service latency", Block::sharing},

    {Block::destination, "destination|dest weight cluster"},
});

struct KnownKey {
  std::string name;
  Block holds;
  Reach reach;
};

// `word` is a key or an alias in lower case. Returns nullptr if the block has no such key.
const KnownKey* find_known_key(Block block, const std::string& word) {
  static const auto by_word = [] {
    std::map<std::pair<Block, std::string>, KnownKey> all;
    for (const auto& row : kKeyRows) {
      for (const auto& key : base::split(row.keys, ' ')) {
        const auto names = base::split(key, '|');
        for (const auto& name : names)
          all.insert({{row.block, name}, {names.front(), row.holds, row.reach}});
      }
    }
    return all;
  }();
  const auto found = by_word.find({block, word});
  return found == by_word.end() ? nullptr : &found->second;
}

// For a block with user-defined keys, returns the block kind of its values.
std::optional<Block> block_of_named_values(Block block) {
  if (block == Block::accounts) return Block::account;
  if (block == Block::mappings) return Block::destination;
  if (block == Block::names) return Block::none;
  return std::nullopt;
}

// Go's strings.ToLower turns two more letters into ASCII: the I with a dot, and the Kelvin sign.
std::string lower_like_go(std::string key) {
  constexpr std::pair<std::string_view, const char*> kLetters[] = {{"\u0130", "i"},
                                                                   {"\u212A", "k"}};
  for (const auto& [letter, ascii] : kLetters)
    key = base::replace_all(std::move(key), letter, ascii);
  return base::lower(key);
}

ConfigValue accounts_from_names(const ConfigValue& names) {
  auto accounts = ConfigValue::map();
  for (const auto& name : names.items())
    accounts.set(name.as_text(), ConfigValue::map());
  return accounts;
}

// Merges duplicate keys, so that a lookup sees all their settings. For example, nats-server applies
// both `leaf` and `leafnodes`.
void merge_equal_keys(ConfigValue& block) {
  std::map<std::string, std::size_t> positions;
  std::vector<ConfigField> merged;
  for (auto& field : block.fields()) {
    const auto [position, is_new] = positions.try_emplace(field.key, merged.size());
    if (is_new) {
      merged.push_back(std::move(field));
      continue;
    }
    auto& first = merged[position->second];
    first.used_as_variable = first.used_as_variable && field.used_as_variable;
    if (first.value.is(ConfigValue::Kind::map) && field.value.is(ConfigValue::Kind::map)) {
      std::ranges::move(field.value.fields(), std::back_inserter(first.value.fields()));
      merge_equal_keys(first.value);
    } else {
      first.value = std::move(field.value);
    }
  }
  block.fields() = std::move(merged);
}

void rename_keys(ConfigValue& value, Block block) {
  if (block == Block::none) return;
  if (block == Block::accounts && value.is(ConfigValue::Kind::list))
    value = accounts_from_names(value);
  for (auto& item : value.items())
    rename_keys(item, block);
  for (auto& field : value.fields()) {
    if (const auto held = block_of_named_values(block)) {
      rename_keys(field.value, *held);
    } else if (const auto* key = find_known_key(block, lower_like_go(field.key))) {
      field.key = key->name;
      rename_keys(field.value, key->holds);
    } else if (!field.used_as_variable) {
      field.key = base::lower(field.key);
    }
  }
  merge_equal_keys(value);
}

bool has_path_traversal(const std::string& path) {
  return std::ranges::contains(base::split(path, '/'), "..");
}

bool has_only_jwts(const ConfigValue& value) {
  if (value.is(ConfigValue::Kind::list)) return std::ranges::all_of(value.items(), has_only_jwts);
  return value.as_text().starts_with("eyJ") && !value.as_text().contains('/');
}

// Removes the keys that confine() does not keep.
class KeyFilter {
 public:
  KeyFilter(const std::filesystem::path& directory, TlsFiles tls_files)
      : prefix_((directory / "").string()), tls_files_(tls_files), confines_(true) {}

  KeyFilter() = default;  // keeps all known keys

  Confinement run(ConfigValue& tree) {
    filter(tree, Block::server, "");
    if (confines_) confine_resolver(tree);
    return std::move(result_);
  }

 private:
  // `path` is the block's key path, with a trailing dot.
  void filter(ConfigValue& value, Block block, const std::string& path) {
    for (auto& item : value.items())
      filter(item, block, path);
    for (auto& field : std::exchange(value.fields(), {})) {
      const auto* key = find_known_key(block, field.key);
      const auto held = key ? key->holds : block_of_named_values(block);
      if (field.used_as_variable && (!held || block == Block::accounts)) continue;
      // Account names become directory names in the store, so reject path traversal.
      const bool is_kept =
          key ? admits(key->reach, field.value)
              : held && (block == Block::mappings || !has_path_traversal(field.key));
      if (!is_kept) {
        result_.removed_keys.insert(path + field.key);
        continue;
      }
      filter(field.value, *held, path + field.key + ".");
      value.fields().push_back(std::move(field));
    }
  }

  bool admits(Reach reach, const ConfigValue& value) {
    if (reach == Reach::nothing || !confines_) return true;
    if (reach == Reach::jwt) return has_only_jwts(value);
    if (reach == Reach::outside) return value == ConfigValue::boolean(false);
    const auto& file = value.as_text();
    if (file.starts_with(prefix_) && !has_path_traversal(file.substr(prefix_.size()))) return true;
    if (reach == Reach::directory || tls_files_ == TlsFiles::remove) return false;
    result_.kept_files.insert(file);
    return true;
  }

  // Without a valid resolver, the server would fetch accounts from the URL in the operator JWT.
  void confine_resolver(ConfigValue& tree) {
    if (!has_key(tree, "resolver") && !has_key(tree, "operator")) return;
    const auto type = base::lower(text_at(tree, "resolver.type", text_at(tree, "resolver")));
    const bool has_directory = has_key(tree, "resolver.dir") && (type == "full" || type == "cache");
    if (has_directory || type == "mem" || type == "memory") return;
    if (has_key(tree, "resolver")) result_.removed_keys.insert("resolver");
    put(tree, "resolver", "MEMORY");
  }

  const std::string prefix_;
  const TlsFiles tls_files_ = TlsFiles::keep;
  const bool confines_ = false;
  Confinement result_;
};

// nats-server expands ~ and variables in some paths.
bool may_leave_directory(const std::string& text) {
  return text.starts_with('/') || text.starts_with('~') || base::lower(text).starts_with("file:") ||
         text.contains("..") || text.contains('$');
}

// See replace_host_references().
class Placeholders {
 public:
  std::set<std::string> run(ConfigValue& tree) {
    visit(tree, Block::server, "");
    return std::move(keys_);
  }

 private:
  // `path` is the block's key path, with a trailing dot.
  void visit(ConfigValue& value, Block block, const std::string& path) {
    for (auto& item : value.items())
      visit(item, block, path);
    for (auto& field : std::exchange(value.fields(), {})) {
      const auto* key = find_known_key(block, field.key);
      const auto held = key ? key->holds : block_of_named_values(block);
      // A newer server may read a file that a key unknown to natsctl names.
      const auto reach = key ? key->reach : held ? Reach::nothing : Reach::outside;
      if (reach == Reach::nothing) {
        visit(field.value, *held, path + field.key + ".");
      } else if (reach == Reach::jwt && !has_only_jwts(field.value)) {
        keys_.insert(path + field.key);
        continue;
      } else if (replace(field.value, reach) && (key || !field.used_as_variable)) {
        keys_.insert(path + field.key);
      }
      value.fields().push_back(std::move(field));
    }
  }

  // Different values get different placeholders, because nats-server rejects some duplicates.
  bool replace(ConfigValue& value, Reach reach) {
    bool is_replaced = false;
    for (auto& item : value.items())
      is_replaced |= replace(item, reach);
    for (auto& field : value.fields())
      is_replaced |= replace(field.value, reach);
    if (!value.is(ConfigValue::Kind::text) || value.as_text().empty() ||
        (reach != Reach::tls_file && !may_leave_directory(value.as_text())))
      return is_replaced;
    const auto number = numbers_.try_emplace(value.as_text(), numbers_.size()).first->second;
    value = ConfigValue::text(reach == Reach::tls_file ? kPlaceholderPem
                                                       : "placeholder-" + std::to_string(number));
    return true;
  }

  std::map<std::string, std::size_t> numbers_;  // by original value
  std::set<std::string> keys_;
};

}  // namespace

std::set<std::string> replace_host_references(ConfigValue& tree) {
  return Placeholders().run(tree);
}

void replace_aliases(ConfigValue& tree) {
  rename_keys(tree, Block::server);
}

void remove_unknown_keys(ConfigValue& tree) {
  KeyFilter().run(tree);
}

Confinement confine(ConfigValue& tree, const std::filesystem::path& directory, TlsFiles tls_files) {
  return KeyFilter(directory, tls_files).run(tree);
}

}  // namespace config
