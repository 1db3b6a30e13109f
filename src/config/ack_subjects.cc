// SPDX-License-Identifier: Apache-2.0
#include "config/ack_subjects.h"

#include "base/text.h"
#include "config/key_paths.h"
#include "nats/subject.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

namespace config {

namespace {

using nats::ConfigValue;
using Entries = std::vector<std::string>;

// Stands for any name, and so matches only a wildcard.
constexpr const char* kAnyName = "~";

// The subject of one ack or flow control message.
struct AckSubject {
  std::string kind;  // "ACK" or "FC"
  std::string domain;
  std::string hash;  // of the account
  std::string stream;
  std::string consumer;

  std::string text(bool names_domain) const {
    return fmt::format("$JS.{}.{}{}.{}.{}",
                       kind,
                       names_domain ? domain + "." + hash + "." : "",
                       stream,
                       consumer,
                       kind == "ACK" ? "1.1.1.1.1" : "1");
  }
};

std::string name_at(const std::string& entry, std::size_t index) {
  const auto tokens = base::split(entry, '.');
  return index >= tokens.size() || tokens[index] == "*" || tokens[index] == ">" ? kAnyName
                                                                                : tokens[index];
}

// Returns a subject in that format which the entry is meant for.
std::optional<AckSubject> find_meant_subject(const std::string& entry,
                                             const std::string& domain,
                                             bool names_domain) {
  if (!entry.starts_with("$JS.ACK.") && !entry.starts_with("$JS.FC.")) return std::nullopt;
  const std::size_t stream = names_domain ? 4 : 2;
  const AckSubject subject{.kind = name_at(entry, 1),
                           .domain = domain,
                           .hash = names_domain ? name_at(entry, 3) : kAnyName,
                           .stream = name_at(entry, stream),
                           .consumer = name_at(entry, stream + 1)};
  return nats::covers_subject(entry, subject.text(names_domain)) ? std::optional(subject)
                                                                 : std::nullopt;
}

class AckSubjectSearch {
 public:
  AckSubjectSearch(std::string domain, bool is_on) : domain_(std::move(domain)), is_on_(is_on) {}

  void search(const ConfigValue& value, const std::string& path) {
    for (const auto& field : value.fields())
      search(field.value, path.empty() ? field.key : path + "." + field.key);
    if (value.is(ConfigValue::Kind::map)) return;
    if (!path.ends_with(".users")) return check_list(strings_in(value), path);
    for (const auto& user : value.items())
      search(user, path + "." + text_at(user, "user", text_at(user, "nkey")));
  }

  Entries take() { return std::move(found_); }

 private:
  // An entry of a permission may end with a queue group.
  static Entries strings_in(const ConfigValue& value) {
    Entries strings = {value.as_text().substr(0, value.as_text().find(' '))};
    for (const auto& item : value.items())
      strings.append_range(strings_in(item));
    for (const auto& field : value.fields())
      strings.append_range(strings_in(field.value));
    return strings;
  }

  void check_list(const Entries& entries, const std::string& path) {
    for (const auto& entry : entries) {
      auto subject = find_meant_subject(entry, domain_, !is_on_);
      const auto matches_next = [&](const std::string& other) {
        // natsctl does not know the hash, so it trusts any other entry that names one.
        subject->hash = other == entry ? kAnyName : name_at(other, 3);
        return nats::covers_subject(other, subject->text(is_on_));
      };
      if (!subject || std::ranges::any_of(entries, matches_next)) continue;
      if (auto text = fmt::format("{} ({})", path, entry); !std::ranges::contains(found_, text))
        found_.push_back(std::move(text));
    }
  }

  const std::string domain_;
  const bool is_on_;
  Entries found_;
};

}  // namespace

std::vector<std::string> find_outdated_ack_subjects(const ServerConfig& config, bool is_on) {
  AckSubjectSearch search(text_at(config.tree(), "jetstream.domain", "_"), is_on);
  search.search(config.tree(), {});
  return search.take();
}

}  // namespace config
