// SPDX-License-Identifier: Apache-2.0
#include "tests/system/setups/choices.h"

#include "base/text.h"

#include <algorithm>
#include <numeric>
#include <random>
#include <stdexcept>

namespace setups {

const std::vector<Choice>& choices() {
  static const std::vector<Choice> all = {
      {"platform",
       {"processes", "systemd", "compose", "compose-host"},
       "Local processes, systemd hosts over ssh, or Docker Compose on its own network or the "
       "host's"},
      {"servers", {"3", "2", "1"}, "The number of servers"},
      {"versions",
       {"2.12.15-2.14.11",
        "2.9.10-2.10.27",
        "2.10.27-2.11.17",
        "2.11.17-2.12.15",
        "2.14.11-2.15.1"},
       "The versions before and after the upgrade"},
      {"settings", {"file", "flags"}, "A config file, or only command-line flags"},
      {"names", {"unset", "set"}, "Whether the servers and the cluster have names"},
      {"listen",
       {"default", "loopback", "address", "name"},
       "All interfaces, or one given as an address or a host name"},
      {"ip", {"4", "6"}, "IPv4 or IPv6 addresses"},
      {"advertise",
       {"off", "on"},
       "Host names in `client_advertise` and `cluster.advertise`. On a Compose network, they "
       "resolve only in the containers."},
      {"routes",
       {"all", "seed", "none"},
       "Routes to all servers, or only to a seed server. A single server has none."},
      {"monitoring",
       {"none", "port", "loopback"},
       "No monitoring port, `http_port`, or a port on the loopback interface"},
      {"jetstream", {"off", "on"}, "JetStream, with a stream that has a replica on every server"},
      {"auth",
       {"none", "token", "user", "accounts", "operator"},
       "How clients authenticate. The last two have a system account."},
      {"tls",
       {"off", "server", "mutual"},
       "Server certificates, or client certificates too. A certificate has one DNS name and no IP "
       "address."},
      {"cluster",
       {"options", "monitoring-url", "plan", "context"},
       "How you name the cluster: a client URL, `--ssh` or `--compose`; a monitoring URL, with "
       "credentials in the environment; a short plan; or a nats CLI context"},
      {"release",
       {"download", "file", "archive", "image"},
       "`--to`; `--binary` with a binary or the official archive, and no mirror; or `--image`"}};
  return all;
}

namespace {

// Options that no setup has all at once.
const std::vector<Words> kConflicts = {
    {"servers=1", "routes=all"},
    {"servers=1", "routes=seed"},
    {"servers=2", "routes=none"},
    {"servers=3", "routes=none"},
    // A JetStream cluster requires names and configured routes, and three servers for a quorum
    // during a restart.
    {"jetstream=on", "servers=3", "names=unset"},
    {"jetstream=on", "routes=seed"},
    {"jetstream=on", "servers=2"},
    // nats-server has no flags for these.
    {"settings=flags", "auth=accounts"},
    {"settings=flags", "auth=operator"},
    {"settings=flags", "monitoring=loopback"},
    // Nothing could connect to these ports.
    {"cluster=monitoring-url", "monitoring=none"},
    {"platform=systemd", "listen=loopback"},
    {"platform=compose", "listen=loopback"},
    {"platform=compose", "monitoring=loopback"},
    // A container's address on a Compose network is not known in advance.
    {"platform=compose", "listen=address"},
    {"platform=compose", "listen=name"},
    // Each platform has its own ways to name the cluster and the release.
    {"cluster=monitoring-url", "platform=systemd"},
    {"cluster=monitoring-url", "platform=compose"},
    {"cluster=monitoring-url", "platform=compose-host"},
    {"platform=compose", "release=file"},
    {"platform=compose", "release=archive"},
    {"platform=compose-host", "release=file"},
    {"platform=compose-host", "release=archive"},
    {"platform=processes", "release=image"},
    {"platform=systemd", "release=image"}};

// The position of a choice in choices(), and of one of its values.
struct Option {
  std::size_t choice;
  std::size_t value;
};

Option find_option(const std::string& text) {
  for (std::size_t at = 0; at < choices().size(); ++at) {
    const auto& choice = choices()[at];
    if (!text.starts_with(choice.name + "=")) continue;
    const auto value = std::ranges::find(choice.values, text.substr(choice.name.size() + 1));
    if (value != choice.values.end())
      return {at, static_cast<std::size_t>(value - choice.values.begin())};
  }
  throw std::invalid_argument("unknown option " + text);
}

// Adds one setup at a time: the best of several that contain one of the missing pairs.
// Source: Cohen et al., "The AETG System", IEEE Transactions on Software Engineering 23(7), 1997.
class Generator {
 public:
  Generator(unsigned seed, const std::string& platform) : random_(seed) {
    for (const auto& conflict : kConflicts)
      std::ranges::transform(conflict, std::back_inserter(conflicts_.emplace_back()), find_option);
    if (!platform.empty()) {
      const auto only = find_option("platform=" + platform);
      for (std::size_t other = 0; other < choices()[only.choice].values.size(); ++other) {
        if (other != only.value) conflicts_.push_back({{only.choice, other}});
      }
    }
    for (std::size_t choice = 0; choice < choices().size(); ++choice) {
      first_.push_back(options_.size());
      for (std::size_t value = 0; value < choices()[choice].values.size(); ++value)
        options_.push_back({choice, value});
    }
    is_covered_.resize(options_.size() * options_.size());
  }

  std::vector<Setup> generate() {
    std::vector<Setup> setups;
    for (const auto& [one, other] : pairs_of_large_choices_first()) {
      Draft start(choices().size(), kOpen);
      start[one.choice] = one.value;
      start[other.choice] = other.value;
      if (is_covered_[index(one, other)] != 0) continue;
      Draft best;
      for (int candidate = 0; candidate < kCandidates; ++candidate) {
        auto draft = start;
        if (!complete(draft, shuffled(draft.size()))) break;  // no setup has this pair
        if (best.empty() || gain(draft) > gain(best)) best = draft;
      }
      if (!best.empty()) setups.push_back(cover(best));
    }
    return setups;
  }

 private:
  using Draft = std::vector<std::size_t>;  // the value of each choice
  static constexpr std::size_t kOpen = 99;
  static constexpr int kCandidates = 50;

  std::size_t index(Option one, Option other) const {
    return (first_[one.choice] + one.value) * options_.size() + first_[other.choice] + other.value;
  }

  std::vector<std::size_t> shuffled(std::size_t count) {
    std::vector<std::size_t> numbers(count);
    std::iota(numbers.begin(), numbers.end(), 0);
    std::ranges::shuffle(numbers, random_);
    return numbers;
  }

  // These pairs need the most setups, and the others then fit in.
  std::vector<std::pair<Option, Option>> pairs_of_large_choices_first() {
    std::vector<std::pair<Option, Option>> pairs;
    for (const auto at : shuffled(is_covered_.size())) {
      const auto one = options_[at / options_.size()];
      const auto other = options_[at % options_.size()];
      if (one.choice < other.choice) pairs.emplace_back(one, other);
    }
    std::ranges::stable_sort(pairs, std::greater(), [](const auto& pair) {
      return choices()[pair.first.choice].values.size() *
             choices()[pair.second.choice].values.size();
    });
    return pairs;
  }

  // Returns the number of missing pairs that `option` forms with the draft's other options.
  int gain(const Draft& draft, Option option) const {
    int pairs = 0;
    for (std::size_t choice = 0; choice < draft.size(); ++choice) {
      if (choice != option.choice && draft[choice] != kOpen)
        pairs += 1 - is_covered_[index(option, {choice, draft[choice]})];
    }
    return pairs;
  }

  int gain(const Draft& draft) const {
    int pairs = 0;
    for (std::size_t choice = 0; choice < draft.size(); ++choice)
      pairs += gain(draft, {choice, draft[choice]});
    return pairs / 2;
  }

  bool has_conflict(const Draft& draft) const {
    const auto is_chosen = [&](Option option) { return draft[option.choice] == option.value; };
    return std::ranges::any_of(
        conflicts_, [&](const auto& conflict) { return std::ranges::all_of(conflict, is_chosen); });
  }

  // Fills the open choices in this order, with the values that gain most. Returns false if that is
  // impossible.
  bool complete(Draft& draft, const std::vector<std::size_t>& order) {
    if (has_conflict(draft)) return false;
    const auto open = std::ranges::find_if(order, [&](auto at) { return draft[at] == kOpen; });
    if (open == order.end()) return true;
    auto values = shuffled(choices()[*open].values.size());
    std::ranges::stable_sort(
        values, std::greater(), [&](std::size_t value) { return gain(draft, {*open, value}); });
    for (const auto value : values) {
      draft[*open] = value;
      if (can_complete(draft) && complete(draft, order)) return true;
    }
    draft[*open] = kOpen;
    return false;
  }

  // Looks one choice ahead, without which backtracking would try all values of unrelated choices.
  bool can_complete(Draft draft) const {
    for (std::size_t choice = 0; choice < draft.size(); ++choice) {
      if (draft[choice] != kOpen) continue;
      for (draft[choice] = 0; has_conflict(draft);) {
        if (++draft[choice] == choices()[choice].values.size()) return false;
      }
      draft[choice] = kOpen;
    }
    return true;
  }

  Setup cover(const Draft& draft) {
    Words options;
    for (std::size_t one = 0; one < draft.size(); ++one) {
      options.push_back(choices()[one].name + "=" + choices()[one].values[draft[one]]);
      for (std::size_t other = 0; other < draft.size(); ++other)
        is_covered_[index({one, draft[one]}, {other, draft[other]})] = 1;
    }
    return Setup(options);
  }

  std::mt19937 random_;
  std::vector<std::vector<Option>> conflicts_;
  std::vector<Option> options_;
  std::vector<std::size_t> first_;  // for each choice, its first position in options_
  std::vector<int> is_covered_;     // by index()
};

}  // namespace

Setup::Setup(const Words& options) {
  for (const auto& choice : choices())
    values_[choice.name] = choice.values.front();
  for (const auto& option : options)
    set(option);
}

void Setup::set(const std::string& option) {
  const auto [choice, value] = find_option(option);
  values_[choices()[choice].name] = choices()[choice].values[value];
}

bool Setup::has(const std::string& option) const {
  const auto [choice, value] = find_option(option);
  return values_.at(choices()[choice].name) == choices()[choice].values[value];
}

Words Setup::options() const {
  Words options;
  for (const auto& choice : choices())
    options.push_back(choice.name + "=" + values_.at(choice.name));
  return options;
}

std::string Setup::old_version() const {
  return base::split((*this)["versions"], '-').front();
}

std::string Setup::new_version() const {
  return base::split((*this)["versions"], '-').back();
}

std::vector<Setup> cover_pairs(unsigned seed, const std::string& platform) {
  return Generator(seed, platform).generate();
}

}  // namespace setups
