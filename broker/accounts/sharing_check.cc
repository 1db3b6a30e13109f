// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/sharing_check.h"

#include "base/text.h"
#include "broker/subjects/subject.h"

#include <algorithm>
#include <map>
#include <set>

namespace broker {

namespace {

constexpr std::size_t kMaxCycleLength = 1024;

constexpr char kCycle[] = "import forms a cycle";
constexpr char kTooDeep[] = "search cycle depth exhausted";

// Returns the last export of exactly this subject, otherwise the first one that covers it; null if
// there is none.
template <class Export>
const Export* find_best_export(const std::vector<Export>& exports, std::string_view subject) {
  const auto exact = std::find_if(exports.rbegin(), exports.rend(), [&](const Export& each) {
    return each.subject == subject;
  });
  if (exact != exports.rend()) return &*exact;
  const auto covering = std::find_if(exports.begin(), exports.end(), [&](const Export& each) {
    return covers(each.subject, subject);
  });
  return covering == exports.end() ? nullptr : &*covering;
}

bool grants_access(const ExportAccess& access,
                   const std::string& importer,
                   const std::string& subject,
                   bool by_name,
                   bool permitted) {
  if (access.is_public()) return true;
  if (access.account_position > 0) {
    // With an account token position, the export's wildcard subject itself cannot be imported.
    const auto tokens = base::split(subject, '.');
    return !by_name && access.account_position <= tokens.size() &&
           tokens[access.account_position - 1] == importer;
  }
  if (access.token_required) return permitted;
  return std::ranges::contains(access.accounts, importer);
}

template <class Exports, class Import>
bool is_allowed(const Exports& exports, const std::string& importer, const Import& import) {
  if (!is_valid_subject(import.subject)) return false;
  const auto* found = find_export(exports, import.subject);
  return found != nullptr && grants_access(found->access,
                                           importer,
                                           import.subject,
                                           found->subject == import.subject,
                                           import.permitted);
}

// Adds imports one by one, each checked against those before it.
class Check {
 public:
  Check(const std::vector<AccountRules>& accounts, bool with_events)
      : accounts_(accounts), with_events_(with_events) {
    for (const AccountRules& account : accounts)
      by_name_[account.name] = &account;
  }

  std::vector<std::string> run() {
    for (const AccountRules& account : accounts_) {
      for (const StreamExport& each : account.stream_exports)
        check_access("stream", each.subject, each.access);
    }
    for (const AccountRules& account : accounts_) {
      for (const ServiceExport& each : account.service_exports) {
        check_access("service", each.subject, each.access);
        check_latency(account, each);
      }
    }

    for (const AccountRules& account : accounts_) {
      for (const StreamImport& each : account.stream_imports)
        check_import("stream", account, each);
    }
    for (const AccountRules& account : accounts_) {
      for (const ServiceImport& each : account.service_imports)
        check_import("service", account, each);
    }
    return std::move(errors_);
  }

 private:
  // An import that has passed the checks, with its exporting account and subjects.
  struct Imported {
    const AccountRules* from;
    std::string remote_subject;
    std::string local_subject;
  };

  using Visited = std::set<std::string>;

  void add_error(std::string error) { errors_.push_back(std::move(error)); }

  void check_access(const std::string& what,
                    const std::string& subject,
                    const ExportAccess& access) {
    for (const std::string& name : access.accounts) {
      if (!by_name_.contains(name))
        add_error(base::in_quotes(name) + " account not defined for " + what + " export");
    }
    if (access.account_position == 0) return;
    const auto tokens = base::split(subject, '.');
    if (tokens.size() < access.account_position || tokens[access.account_position - 1] != "*") {
      add_error("Error adding " + what + " export " + base::in_quotes(subject) +
                ": sublist: invalid subject");
    }
  }

  void check_latency(const AccountRules& account, const ServiceExport& service) {
    if (!service.latency) return;
    const std::string prefix =
        "Error adding service latency sampling for " + base::in_quotes(service.subject);
    if (!with_events_) return add_error(prefix + ": system account not setup");
    const std::string& subject = service.latency->subject;
    const std::string failed = prefix + " on subject " + base::in_quotes(subject) + ": ";
    const bool loops = find_export(account.service_exports, subject) != nullptr;
    if (!is_literal_subject(subject) || loops) {
      add_error(failed + "invalid publish subject");
    } else if (service.response != ResponseType::single) {
      add_error(failed + "bad service response type");
    }
  }

  template <class Import>
  void check_import(const std::string& what, const AccountRules& importer, const Import& import) {
    const auto from = by_name_.find(import.account);
    if (from == by_name_.end())
      return add_error(base::in_quotes(import.account) + " account not defined for " + what +
                       " import");
    const auto added = add(importer, *from->second, import);
    if (!added)
      add_error("Error adding " + what + " import " + base::in_quotes(import.subject) + ": " +
                added.error().what);
  }

  static base::Error refused(std::string reason) {
    return {base::ErrorCode::refused, std::move(reason)};
  }

  base::Result<void> add(const AccountRules& importer,
                         const AccountRules& from,
                         const StreamImport& import) {
    if (!may_import(from, importer.name, import)) return refused("stream import not authorized");

    auto& imports = streams_[importer.name];
    // Compares the subject with its placeholders, as nats-server does to detect cycles.
    std::string local_subject = import.to.empty() ? import.subject : import.to;
    if (!import.prefix.empty() && !has_wildcard(import.prefix))
      local_subject = import.prefix + (import.prefix.ends_with('.') ? "" : ".") + import.subject;
    for (const std::string& name : {local_subject, import.subject}) {
      Visited visited = {importer.name};
      TRY(check_stream_cycle(from, name, visited));
    }

    auto resolved = TRY(resolve_import(import));
    for (const Imported& other : imports) {
      if (other.from == &from && other.remote_subject == import.subject)
        return refused("stream import already exists");
    }
    imports.push_back({&from, import.subject, resolved.local_subject});
    return {};
  }

  base::Result<void> add(const AccountRules& importer,
                         const AccountRules& from,
                         const ServiceImport& import) {
    const std::string& local_subject = import.to.empty() ? import.subject : import.to;
    if (!is_valid_subject(local_subject) || !is_valid_subject(import.subject))
      return refused("sublist: invalid subject");
    if (!may_import(from, importer.name, import)) return refused("service import not authorized");

    Visited visited = {importer.name};
    TRY(check_service_cycle(
        from,
        has_wildcard(import.subject) ? without_placeholders(local_subject) : local_subject,
        visited));

    auto resolved = TRY(resolve_import(import));
    auto& imports = services_[importer.name];
    for (const Imported& other : imports) {
      if (other.from == &from && other.local_subject == resolved.local_subject) {
        return refused("duplicate service import subject " + base::in_quotes(local_subject) +
                       ", previously used in import for account " + base::in_quotes(from.name) +
                       ", subject " + base::in_quotes(other.remote_subject));
      }
    }
    imports.push_back({&from, without_placeholders(import.subject), resolved.local_subject});
    return {};
  }

  // Returns an error if `account` exports `subject` and obtains it, directly or indirectly, from an
  // account in `visited`.
  base::Result<void> check_stream_cycle(const AccountRules& account,
                                        const std::string& subject,
                                        Visited& visited) {
    if (visited.size() >= kMaxCycleLength) return refused(kTooDeep);
    const bool exported =
        std::any_of(account.stream_exports.begin(),
                    account.stream_exports.end(),
                    [&](const StreamExport& each) { return covers(each.subject, subject); });
    if (!exported) return {};
    for (const Imported& import : streams_[account.name]) {
      if (!overlaps(subject, import.local_subject)) continue;
      if (visited.contains(import.from->name)) return refused(kCycle);
      visited.insert(account.name);
      TRY(check_stream_cycle(*import.from,
                             covers(subject, import.local_subject) ? import.local_subject : subject,
                             visited));
    }
    return {};
  }

  base::Result<void> check_service_cycle(const AccountRules& account,
                                         const std::string& subject,
                                         Visited& visited) {
    if (visited.size() >= kMaxCycleLength) return refused(kTooDeep);
    for (const Imported& import : services_[account.name]) {
      if (!overlaps(subject, import.remote_subject)) continue;
      if (visited.contains(import.from->name)) return refused(kCycle);
      visited.insert(account.name);
      TRY(check_service_cycle(
          *import.from,
          covers(subject, import.local_subject) ? import.local_subject : subject,
          visited));
    }
    return {};
  }

  const std::vector<AccountRules>& accounts_;
  const bool with_events_;
  std::map<std::string, const AccountRules*> by_name_;
  std::map<std::string, std::vector<Imported>> streams_;   // by importer
  std::map<std::string, std::vector<Imported>> services_;  // by importer
  std::vector<std::string> errors_;
};

}  // namespace

bool may_import(const AccountRules& exporter,
                const std::string& importer,
                const StreamImport& import) {
  return is_allowed(exporter.stream_exports, importer, import);
}

bool may_import(const AccountRules& exporter,
                const std::string& importer,
                const ServiceImport& import) {
  return is_allowed(exporter.service_exports, importer, import);
}

const StreamExport* find_export(const std::vector<StreamExport>& exports,
                                std::string_view subject) {
  return find_best_export(exports, subject);
}

const ServiceExport* find_export(const std::vector<ServiceExport>& exports,
                                 std::string_view subject) {
  return find_best_export(exports, subject);
}

std::vector<std::string> check_sharing(const std::vector<AccountRules>& accounts,
                                       bool with_events) {
  return Check(accounts, with_events).run();
}

}  // namespace broker
