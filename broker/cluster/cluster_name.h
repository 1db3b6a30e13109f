// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <mutex>
#include <string>
#include <string_view>

namespace broker {

// The name of this server's cluster. A configured name is fixed. Otherwise the server generates a
// dynamic name, and adopts a peer's name if that name is configured, or is dynamic and sorts
// higher. Servers without a configured name therefore converge after a few connection attempts,
// regardless of which side dials. Source: nats-server server/route.go (processRouteInfo)
// Thread-safe.
class ClusterName {
 public:
  explicit ClusterName(std::string configured);  // empty: dynamic

  enum class Verdict { same, adopted, conflict };

  Verdict reconcile(std::string_view remote_name, bool remote_is_dynamic);

  // Applies the configured name after a reload. If it is empty, the current name stays and becomes
  // dynamic. Returns true if the name changed.
  bool configure(const std::string& configured);

  std::string text() const;
  bool is_dynamic() const;

 private:
  bool dynamic_;  // guarded by mutex_
  mutable std::mutex mutex_;
  std::string name_;  // guarded by mutex_
};

}  // namespace broker
