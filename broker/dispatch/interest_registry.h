// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

// Counts interest per subject and queue group, and notifies listeners of changes: routes, leaf
// connections and gateways, which propagate them to their peers.
namespace broker {

class ConnectionHandle;

// Identifies where subscription interest came from.
struct InterestSource {
  enum class Kind : std::uint8_t {
    client,   // local clients and the server itself
    service,  // service imports of an account; sent to leaf nodes only
    leaf,     // a leaf node
    hub,      // the hub
    route,    // a server of this cluster
    gateway,  // another cluster
  };

  Kind kind = Kind::client;
  const ConnectionHandle* connection = nullptr;  // the connection; null for client and service
  std::string origin = {};                       // originating leaf node cluster, if any

  bool operator==(const InterestSource&) const = default;
};

// Client and leaf node interest in a subject or queue group, in the form propagated to routes.
struct Interest {
  const Account* account = nullptr;
  std::string subject = {};
  std::string queue = {};    // empty: no queue group
  std::int32_t members = 0;  // number of subscriptions; 0: the last one was removed
  // The leaf node cluster that the interest came from; empty for all other sources.
  std::string origin = {};

  bool operator==(const Interest&) const = default;
};

// Notified when non-queue interest in a subject starts (members == 1) or ends (members == 0), and
// whenever a queue group's size changes.
//
// Threads: called in order, on the thread that made the change, with the registry locked.
// Implementations must not block or call the registry; post to a worker instead.
class InterestListener {
 public:
  virtual ~InterestListener() = default;
  virtual void on_interest(const Interest& interest) = 0;
};

// A change in one source's subscription count. Listeners keep their own totals.
struct InterestChange {
  const Account& account;
  std::string_view subject;
  std::string_view queue;  // empty: no queue group
  const InterestSource& source;
  std::int32_t change;  // change in member count; never 0
};

// Notified of every interest change in one account or in all accounts. Follows the same threading
// rules as InterestListener.
class ChangeListener {
 public:
  virtual ~ChangeListener() = default;
  virtual void on_change(const InterestChange& change) = 0;
};

// Thread-safe; uses a single lock.
class InterestRegistry {
 public:
  // Increases or decreases the subscription count for a subject and queue group by `members`.
  void add(const Account& account,
           std::string_view subject,
           std::string_view queue,
           const InterestSource& source = {},
           std::int32_t members = 1);
  void remove(const Account& account,
              std::string_view subject,
              std::string_view queue,
              const InterestSource& source = {},
              std::int32_t members = 1);

  // How interest from leaf node clusters is reported:
  // - separate: one entry per origin cluster.
  // - if_unique: one entry, which includes the origin cluster only if it is the sole source.
  // - merged: one entry, with no origin cluster.
  enum class Origins : std::uint8_t { separate, if_unique, merged };

  // Calls `callback` with all current interests before it returns; the listener then receives every
  // change, without gaps or duplicates. The listener must outlive its registration.
  void add_listener(InterestListener& listener,
                    Origins origins,
                    const std::function<void(const Interest&)>& callback);
  void add_listener(InterestListener& listener, Origins origins = Origins::separate);
  void remove_listener(InterestListener& listener);
  void add_listener(ChangeListener& listener, const Account* only);  // null: every account
  void remove_listener(ChangeListener& listener);

  // Calls `callback` with every interest that is propagated to routes, with the registry locked:
  // `callback` must not call the registry.
  void each(Origins origins, const std::function<void(const Interest&)>& callback) const;
  std::vector<Interest> all(Origins origins = Origins::separate) const;

 private:
  using Key = std::tuple<std::size_t, std::string, std::string>;  // account index, subject, queue
  using KeyView = std::tuple<std::size_t, std::string_view, std::string_view>;

  // Allows lookups by KeyView without constructing a Key.
  struct KeyLess {
    using is_transparent = void;

    bool operator()(const KeyView& a, const KeyView& b) const { return a < b; }
  };

  struct SourceCount {
    InterestSource source;
    std::int32_t members = 0;
  };

  struct Entry {
    const Account* account = nullptr;
    std::int32_t clients = 0;  // the most frequent source, counted without a SourceCount
    std::vector<SourceCount> others = {};
  };

  struct ListenerEntry {
    InterestListener* listener;
    Origins origins;
  };

  struct ChangeListenerEntry {
    ChangeListener* listener;
    const Account* only;
  };

  // The effect of a change on the interest that a listener sees.
  struct CountChange {
    std::int32_t now;  // members
    std::int32_t by;
    std::string origin;
    std::string before;  // the previous origin
  };

  // Counts the subscriptions propagated to routes, for one origin cluster or for all origins.
  static std::int32_t count(const Entry& entry, std::string_view origin);
  static std::int32_t count_all(const Entry& entry);
  static std::string only_origin(const Entry& entry);  // empty: there are other sources
  static std::int32_t& members_of(Entry& entry, const InterestSource& source);
  static void append_interests(const Key& key,
                               const Entry& entry,
                               Origins origins,
                               std::vector<Interest>& interests);
  void for_each_reported(Origins origins,
                         const std::function<void(const Interest&)>& callback) const;
  void change(Entry& entry, const Key& key, const InterestSource& source, std::int32_t by);
  static void notify(const ListenerEntry& registration,
                     const Key& key,
                     const Entry& entry,
                     const CountChange& step);

  mutable std::mutex mutex_;
  std::map<Key, Entry, KeyLess> entries_;              // guarded by mutex_
  std::vector<ListenerEntry> interest_listeners_;      // guarded by mutex_
  std::vector<ChangeListenerEntry> change_listeners_;  // guarded by mutex_
};

}  // namespace broker
