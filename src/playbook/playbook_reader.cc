// SPDX-License-Identifier: Apache-2.0
#include "playbook/playbook_reader.h"

#include "base/text.h"
#include "base/text_file.h"
#include "base/yaml.h"
#include "plan/variables.h"
#include "playbook/maintenance.h"

#include <algorithm>

#include <fmt/format.h>

namespace playbook {

namespace {

template <class Table>
std::vector<std::string> names_of(const Table& table) {
  std::vector<std::string> names;
  for (const auto& row : table)
    names.push_back(row.name);
  return names;
}

bool contains(const Words& words, const std::string& name) {
  return std::any_of(
      words.begin(), words.end(), [&](const Word& word) { return word.name == name; });
}

void report_unknown(const base::Yaml& at,
                    const std::string& kind,
                    const std::string& name,
                    const std::vector<std::string>& known) {
  const auto suggestion = base::nearest(name, known);
  at.add_problem(fmt::format("unknown {} '{}'", kind, name),
                 suggestion.empty() ? "known: " + base::join(known, ", ")
                                    : fmt::format("did you mean '{}'?", suggestion));
}

// Returns whether the action runs for every cluster before the first phase that changes anything.
template <class Iterator>
bool precedes_changes(const char* action, Iterator phase, const Iterator& end) {
  for (; phase != end && !phase->each_node; ++phase) {
    const auto& step = phase->steps.front();
    if (step.action == action && step.when.empty()) return true;
    if (step.type().changes() && step.type().effect != Effect::runs_command) break;
  }
  return false;
}

// Adds the preflight and verify steps if they are missing, so that exit code 0 gives the same
// guarantees with every playbook (I5, I14).
void add_mandatory_steps(std::vector<Phase>& phases) {
  const auto phase_of = [](const char* action) {
    StepTemplate step;
    step.action = action;
    return Phase{{step}, false};
  };
  if (!precedes_changes(kPreflight, phases.begin(), phases.end()))
    phases.insert(phases.begin(), phase_of(kPreflight));
  if (!precedes_changes(kVerify, phases.rbegin(), phases.rend()))
    phases.push_back(phase_of(kVerify));
}

// Position of a step; some actions are valid in only one.
enum class Position { cluster, each_node, recover };

class Reader {
 public:
  explicit Reader(const Words& conditions) : conditions_(conditions) {
    base::Problems ignored;  // a test verifies these gates
    read_gates(
        base::Yaml::read("playbooks/common/gates.yaml", std::string(common_gates()), ignored));
    unused_gates_.clear();
  }

  const Gate& gate(const std::string& name) const { return playbook_.gates.at(name); }

  // Such a gate is often a misspelled override of a common one.
  void report_unused_gates() const {
    for (const auto& [name, field] : unused_gates_) {
      field.add_problem(fmt::format("no step uses the gate '{}'", name),
                        "add it to a step, correct its name, or remove it");
    }
  }

  Playbook read(const base::Yaml& yaml) {
    base::YamlMap map(yaml);
    expect_constant(map.required("apiVersion"), "natsctl/v1");
    expect_constant(map.required("kind"), "Playbook");
    playbook_.name = map.required("name").text();
    playbook_.summary = map.optional("summary").text();
    if (const auto order = map.optional("order")) read_order(order);
    if (const auto release = map.optional("release_change")) read_release(release);
    if (const auto gates = map.optional("gates")) read_gates(gates);
    if (const auto steps = map.required("steps")) read_steps(steps);
    read_list(map.optional("recover"), Position::recover, playbook_.recover);
    map.finish();

    add_mandatory_steps(playbook_.phases);
    return std::move(playbook_);
  }

 private:
  static void expect_constant(const base::Yaml& yaml, const std::string& expected) {
    if (yaml && yaml.text() != expected) yaml.add_problem(fmt::format("expected '{}'", expected));
  }

  void read_order(const base::Yaml& yaml) {
    const auto known = names_of(order_words());
    for (const auto& item : yaml.items()) {
      const auto word = item.text();
      if (!contains(order_words(), word)) report_unknown(item, "order", word, known);
      playbook_.order.push_back(word);
    }
  }

  void read_release(const base::Yaml& yaml) {
    const auto word = yaml.text();
    for (const auto& [name, is] : release_change_names()) {
      if (name == word) playbook_.release = is;
    }
    if (word != release_change_name(playbook_.release))
      yaml.add_problem("expected 'any', 'downgrade' or 'none'");
  }

  void read_list(const base::Yaml& yaml, Position position, std::vector<StepTemplate>& steps) {
    if (!yaml) return;
    for (const auto& item : yaml.items()) {
      if (auto step = read_step(item, position)) steps.push_back(*std::move(step));
    }
  }

  // A gate that overrides a common gate inherits the fields that it does not set.
  void read_gates(const base::Yaml& yaml) {
    for (const auto& [name, field] : yaml.fields()) {
      const auto [at, is_new] = playbook_.gates.try_emplace(name, Gate{.name = name});
      auto& gate = at->second;
      if (is_new) unused_gates_.emplace(name, field);
      base::YamlMap map(field);
      if (const auto all = is_new ? map.required("all") : map.optional("all")) {
        gate.conditions.clear();
        for (const auto& item : all.items())
          gate.conditions.push_back(read_condition(item));
        if ((all.kind() == base::Yaml::Kind::list || all.kind() == base::Yaml::Kind::null) &&
            gate.conditions.empty()) {
          all.add_problem("a gate requires at least one condition");
        }
      }

      if (const auto stable_for = map.optional("stable_for"))
        gate.stable_for = stable_for.duration();
      if (const auto timeout = map.optional("timeout")) gate.timeout = timeout.duration();
      map.finish();

      if (gate.timeout > base::nanoseconds(0) && gate.stable_for >= gate.timeout) {
        field.add_problem("stable_for must be shorter than timeout",
                          "otherwise the health gate will always time out");
      }
    }
  }

  std::string read_condition(const base::Yaml& item) const {
    auto name = item.text();
    if (item.kind() == base::Yaml::Kind::scalar && !contains(conditions_, name)) {
      report_unknown(item, "condition", name, names_of(conditions_));
    }
    return name;
  }

  void read_steps(const base::Yaml& yaml) {
    const auto items = yaml.items();
    if (items.empty()) yaml.add_problem("a playbook requires at least one step");
    for (const auto& item : items) {
      const auto fields = item.kind() == base::Yaml::Kind::map ? item.fields() : Fields{};
      if (fields.size() == 1 && fields.front().first == "each-node") {
        Phase phase{.steps = {}, .each_node = true};
        read_list(fields.front().second, Position::each_node, phase.steps);
        if (fields.front().second.items().empty())
          fields.front().second.add_problem("each-node requires at least one step");
        playbook_.phases.push_back(std::move(phase));
      } else if (auto step = read_step(item, Position::cluster)) {
        playbook_.phases.push_back({{*std::move(step)}, false});
      }
    }
  }

  // Reads "restart-node" or "restart-node: { gate: node-healthy }".
  std::optional<StepTemplate> read_step(const base::Yaml& item, Position position) {
    StepTemplate step;
    base::Yaml settings;
    if (item.kind() == base::Yaml::Kind::map) {
      const auto fields = item.fields();
      if (fields.size() != 1) {
        item.add_problem("expected a single action",
                         "write `- action` or `- action: { gate: NAME }`");
        return std::nullopt;
      }
      step.action = fields.front().first;
      settings = fields.front().second;
    } else {
      step.action = item.text();
      if (item.kind() != base::Yaml::Kind::scalar) return std::nullopt;
    }

    const auto& at = settings ? settings : item;
    if (step.action == "each-node") {
      at.add_problem("each-node is only allowed at the top level of `steps`",
                     "nodes are processed one at a time");
      return std::nullopt;
    }
    const auto& type = step.type();
    if (type.name.empty()) {
      report_unknown(at, "action", step.action, names_of(action_types()));
      return std::nullopt;
    }

    check_position(at, type, position);
    if (settings && settings.kind() != base::Yaml::Kind::null) read_settings(settings, step);
    return step;
  }

  static void check_position(const base::Yaml& at, const ActionType& type, Position position) {
    using Scope = ActionType::Scope;
    if (type.scope == Scope::each_node && position == Position::cluster) {
      at.add_problem(fmt::format("'{}' applies to a single node", type.name),
                     "move it into each-node");
    } else if (type.scope == Scope::temp_node && position != Position::cluster) {
      at.add_problem(fmt::format("'{}' runs only once", type.name), "move it out of each-node");
    }
  }

  void report_unknown_gate(const base::Yaml& gate) {
    if (++unknown_gates_ > base::kMaxProblemsPerFile) return;  // each suggestion compares all names
    std::vector<std::string> known;
    for (const auto& [name, unused] : playbook_.gates)
      known.push_back(name);
    report_unknown(gate, "gate", gate.text(), known);
  }

  // Checks now what the action would otherwise ignore, or reject in the middle of a run.
  static std::string read_argument(const std::string& name, const base::Yaml& value) {
    if (name == kOnlyFor) expect_constant(value, kSystemAccount);
    if (name == kIf) expect_constant(value, "required");
    if (name != "for" && name != "interval" && name != "timeout") return value.text();
    const auto duration = value.duration();
    return base::parse_duration(value.text()) ? value.text() : base::format_go_duration(duration);
  }

  void read_settings(const base::Yaml& yaml, StepTemplate& step) {
    base::YamlMap map(yaml);
    if (const auto gate = map.optional("gate")) {
      step.gate = gate.text();
      unused_gates_.erase(step.gate);
      if (!playbook_.gates.contains(step.gate)) report_unknown_gate(gate);
    }

    if (const auto when = map.optional("when")) {
      step.when = when.text();
      const std::vector<std::string> known(std::begin(kWhenWords), std::end(kWhenWords));
      if (!std::ranges::contains(known, step.when))
        report_unknown(when, "condition", step.when, known);
    }

    for (const auto& argument : step.type().arguments) {
      const auto value = map.optional(argument);
      if (!value) continue;
      step.args[argument] = read_argument(argument, value);
      if (step.type().maintains_host) continue;  // the action substitutes its own placeholders
      const auto expanded =
          plan::expand(step.args[argument], {{{"node", ""}, {"release.version", ""}}, nullptr});
      if (!expanded) value.add_problem(expanded.error().what);
    }
    map.finish();
  }

  using Fields = std::vector<std::pair<std::string, base::Yaml>>;

  const Words& conditions_;
  Playbook playbook_;
  std::map<std::string, base::Yaml> unused_gates_;  // those that the file adds
  std::size_t unknown_gates_ = 0;
};

}  // namespace

const Words& order_words() {
  static const Words words = {
      {"unhealthy-first", "unreachable and unhealthy servers first"},
      {"cluster-by-cluster",
       "one cluster at a time, in plan order, with the meta leader's cluster last"},
      {"meta-leader-last", "the JetStream meta leader last"},
      {"fewest-clients-first",
       "servers with fewer clients first, so that most clients reconnect only once"},
      {"plan-order", "the order in the plan, which is also the final tiebreaker"},
  };
  return words;
}

Gate common_gate(const std::string& name, base::nanoseconds stable_for, base::nanoseconds timeout) {
  return {name, Reader({}).gate(name).conditions, stable_for, timeout};
}

std::optional<Playbook> parse_playbook(const std::string& file,
                                       const std::string& text,
                                       const Words& conditions,
                                       base::Problems& problems) {
  const auto before = problems.size();
  const auto yaml = base::Yaml::read(file, text, problems, base::YamlRules::typed);
  if (!yaml) return std::nullopt;
  Reader reader(conditions);
  auto playbook = reader.read(yaml);
  if (problems.size() == before) reader.report_unused_gates();  // a faulty step may have used one
  if (problems.size() > before) return std::nullopt;
  return playbook;
}

std::optional<Playbook> load_playbook(const std::string& name_or_file,
                                      const Words& conditions,
                                      base::Problems& problems) {
  std::vector<std::string> names;
  for (const auto& [name, text] : built_in_playbooks()) {
    if (name == name_or_file) {
      return parse_playbook(
          fmt::format("playbooks/{}.yaml", name), std::string(text), conditions, problems);
    }
    names.emplace_back(name);
  }

  if (!std::filesystem::path(name_or_file).is_absolute()) {
    const auto suggestion = base::nearest(name_or_file, names);
    problems.push_back(
        {"",
         0,
         0,
         fmt::format("unknown playbook '{}'", name_or_file),
         fmt::format("{}built-in playbooks: {}; or specify a file such as ./my-playbook.yaml",
                     suggestion.empty() ? "" : fmt::format("did you mean '{}'? ", suggestion),
                     base::join(names, ", "))});
    return std::nullopt;
  }

  const auto text = base::read_text_file(name_or_file, base::limits::kYamlFile);
  if (!text) {
    problems.push_back({"", 0, 0, text.error().what, "specified by --playbook or policy.playbook"});
    return std::nullopt;
  }
  return parse_playbook(name_or_file, *text, conditions, problems);
}

}  // namespace playbook
