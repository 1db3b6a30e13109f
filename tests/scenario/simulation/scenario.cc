// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/scenario.h"

#include "base/files.h"
#include "base/text.h"
#include "base/user_name.h"
#include "checks/jetstream_checks.h"
#include "cli/command_line.h"
#include "cluster/restart_risks.h"
#include "nats/version.h"

#include <algorithm>
#include <regex>

#include <doctest/doctest.h>
#include <unistd.h>

namespace simulation {

namespace {

const fs::path kState = "state";  // has a state directory for each operator
const fs::path kStateAtKill = "state-at-kill";

int run_natsctl(std::vector<std::string> words, const base::Interrupt& interrupt) {
  std::vector<char*> argv;
  for (auto& word : words)
    argv.push_back(word.data());
  return cli::run_command_line(static_cast<int>(argv.size()), argv.data(), interrupt);
}

bool has_any(const std::vector<std::string>& words, const std::string& list) {
  return std::ranges::find_first_of(words, base::split(list, ' ')) != words.end();
}

}  // namespace

std::vector<std::string> split_words(const std::string& line) {
  std::vector<std::string> words;
  bool is_quoted = false;
  bool is_new = true;
  for (const char c : base::replace_all(line, "\\n", "\n")) {
    const bool separates = c == ' ' && !is_quoted;
    if (std::exchange(is_new, separates) && !separates) words.emplace_back();
    if (c == '\'') {
      is_quoted = !is_quoted;
    } else if (!separates) {
      words.back() += c;
    }
  }
  return words;
}

Scenario::Scenario() : variables_(prefer_memory()) {
  fs::current_path(directory_.path());
  fs::create_directory(kState);
  variables_.emplace_back("XDG_STATE_HOME", directory_ / kState);
  for (const auto* name : {"HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"})
    variables_.emplace_back(name, directory_ / "home");
  for (const auto* name : {"NATSCTL_ACCEPT",
                           "NATSCTL_ADVISORIES",
                           "NATSCTL_CATALOG",
                           "NATSCTL_NOTIFY",
                           "NATSCTL_RELEASE_MIRROR",
                           "NATS_CONTEXT",
                           "NATS_TOKEN",
                           "COLUMNS"})
    variables_.emplace_back(name, "");
  variables_.emplace_back("no_proxy", "*");
  variables_.emplace_back("TZ", "UTC");
  ::tzset();
  world().before_request = [this] {
    if (!triggers_.empty()) follow_journals();
  };
  world().before_stop = [this](const Host& host) {
    check_stop(host);
    world().clock.after({}, [this, name = host.name] { execute_triggers(name + "/stop"); });
  };
  // natsctl cannot prevent a reload if the crash follows its last look at the cluster.
  world().before_reload = [this](const Host& host) {
    follow_journals();
    check_no_change_after_crash(host, last_.steps.size() - 1);
  };
  world().before_exit = [this](const Host& host) { note_exit(host); };
  simulation_.shell = [this](const std::string& script) {
    const auto words = split_words(script);
    if (words.front() == "test") return fs::exists(words.back()) ? 0 : 1;
    is_in_hook_ = true;
    execute(words);
    is_in_hook_ = false;
    return 0;
  };
}

Scenario::~Scenario() {
  fs::current_path(outer_directory_);
  while (!variables_.empty())
    variables_.pop_back();
}

std::string Scenario::play(const std::string& text) {
  std::string transcript;
  for (const auto& line : base::split(base::trim(text), '\n')) {
    if (line.starts_with('|')) continue;
    transcript += line + "\n";
    if (line.empty() || line.starts_with('#')) continue;
    INFO(line);
    execute(split_words(line));
    if (!line.starts_with('$') && !line.starts_with("copy ")) continue;
    for (const auto& printed :
         base::split(fmt::format("{}exit {}", normalized(last_.output), last_.exit_code), '\n'))
      transcript += std::string(base::trim("| " + printed)) + "\n";
  }
  return transcript;
}

void Scenario::run_command(const Words& words) {
  if (has_any(words, "upgrade restart reload")) is_reversal_requested_ = false;
  if (has_any(words, "abort rollback downgrade")) is_reversal_requested_ = true;
  if (interrupt_) {
    other_commands_.emplace_back([words](const std::stop_token&) {
      output::print_line(fmt::format(
          "({}: exit {})", base::join(words, " "), run_natsctl(words, base::Interrupt())));
    });
    return;
  }
  world().clock.wait(3s, {});  // the operator types
  last_ = {};
  exits_.clear();
  events_.clear();
  open_steps_ = 0;
  const int changes = world().changes;
  const auto started = world().clock.now();
  last_.exit_code = run_natsctl(words, interrupt_.emplace());
  last_.duration = world().clock.now() - started;
  other_commands_.clear();
  const auto output = simulation_.take_output();
  if (std::exchange(world().is_natsctl_dead, false)) {
    last_.exit_code = kKilled;
    fs::remove_all(kState);
    fs::rename(kStateAtKill, kState);
  } else {
    last_.output = output;
  }
  for (const auto& [step, event] : std::exchange(triggers_, {}))
    world().violations.push_back("natsctl made no request in or after step " + step);
  follow_journals();
  for (auto& [name, host] : world().hosts)  // the process in the leases no longer exists
    host.record.text =
        base::replace_all(host.record.text, fmt::format("\"{}.", ::getpid()), "\"4999999.");
  interrupt_.reset();
  check_end(words, world().changes - changes);
}

// Runs the last command in the output that contains `part`.
void Scenario::run_suggestion(const std::string& part) {
  std::string command;
  for (const auto& line : base::split(last_.output, '\n')) {
    const auto at = line.rfind(" natsctl ");
    if (at != std::string::npos && line.find(part, at) != std::string::npos)
      command = line.substr(at + 1);
  }
  REQUIRE_MESSAGE(!command.empty(), last_.output);
  run_command(split_words(command));
}

// The command cannot be killed in this process. It is canceled instead, and whatever it does from now on has no effect.
void Scenario::kill_natsctl() {
  world().is_natsctl_dead = true;
  last_.output = simulation_.take_output();
  fs::copy(kState, kStateAtKill, fs::copy_options::recursive | fs::copy_options::copy_symlinks);
  world().clock.after({}, [this] {
    for (int stage = 0; interrupt_ && stage < 3; ++stage)
      interrupt_->request_stop();
  });
}

void Scenario::follow_journals() {
  if (world().is_natsctl_dead) return;
  std::vector<run::Event> events;
  std::error_code missing;
  for (const auto& state : fs::directory_iterator(kState)) {
    for (const auto& run : fs::directory_iterator(state.path() / "runs", missing)) {
      const auto file = run.path() / "journal.jsonl";
      auto& reader = journals_.try_emplace(file, file).first->second;
      if (fs::file_size(file, missing) == reader.position().bytes) continue;
      if (auto more = reader.read()) std::ranges::move(*more, std::back_inserter(events));
    }
  }
  for (const auto& event : events) {
    if (!event.is<run::ClusterSampled>()) events_.push_back(event);
    if (event.is<run::StepFinished>() || event.is<run::StepFailed>())
      open_steps_ = std::max(0, open_steps_ - 1);
    if (!event.step.empty()) controller_view_.add(to_json(event).dump());
    if (const auto* risks = event.as<run::RisksAccepted>()) accepted_.add_all(risks->entries);
    if (!event.is<run::StepStarted>()) continue;
    ++open_steps_;
    last_.steps.push_back(event.step);
    execute_triggers(event.step);
  }
}

void Scenario::execute_triggers(const std::string& step) {
  while (triggers_.contains(step))
    execute(triggers_.extract(triggers_.lower_bound(step)).mapped());
}

// ---- The invariants of src/invariants.md that hold in every scenario, whatever it expects.

void Scenario::check_stop(const Host& host) {
  follow_journals();
  // A temporary node that only observes servers without monitoring is not part of a run.
  const bool only_observes =
      host.is_temporary && base::read_or_empty("plan.yaml").find("monitor:") == std::string::npos;
  if (open_steps_ == 0 && !only_observes)
    world().violations.push_back("I13: " + host.name + " is stopped outside of a journaled step");
  if (host.is_temporary) return;
  check_evidence_against(host);
  if (!host.is_restarting) check_no_change_after_crash(host, last_.steps.size());
  if (!host.accepts_clients() || !host.is_in_cluster() || host.server->has_disabled_jetstream)
    return;
  check_quorum_without(host);
  const auto& peers = world().jetstream.peers;
  for (const auto& [name, other] : world().hosts) {
    const bool is_member = !other.is_temporary && other.is_in_plan &&
                           (peers.empty() || std::ranges::contains(peers, name));
    if (is_member && (!other.accepts_clients() || other.is_isolated))
      world().violations.push_back(
          fmt::format("I1: {} is stopped while {} is down", host.name, name));
  }
}

// A lag that has only just begun cannot be told from the normal lag under load.
void Scenario::check_quorum_without(const Host& host) {
  constexpr auto kNormalLag = 3s;
  const auto require_quorum = [&](const std::string& group,
                                  const Words& peers,
                                  const auto& is_current) {
    const auto remaining = std::ranges::count_if(peers, [&](const std::string& peer) {
      return peer != host.name && world().has_jetstream(peer) && is_current(world().hosts.at(peer));
    });
    if (std::ranges::contains(peers, host.name) && 2 * remaining <= std::ssize(peers))
      world().violations.push_back(
          fmt::format("I3: {} has no quorum without {}", group, host.name));
  };
  if (!accepted_.mentions(cluster::kJetStreamApiOffline.id))
    require_quorum("the meta group", world().jetstream.peers, [](const Host&) { return true; });
  for (const auto& stream : world().jetstream.streams) {
    const auto& risk = stream.storage == "memory" && stream.replicas == 1 ? cluster::kMemoryOnlyData
                                                                          : cluster::kStreamOffline;
    // A stream that an application creates during a run does not stop that run.
    const bool is_new = world().clock.wall() - *base::parse_time(stream.created) < 24h;
    const bool is_announced = &risk == &cluster::kStreamOffline && stream.replicas < 3 &&
                              holds({"journal", checks::kShortOutage.id});
    if (stream.replicas < 3 &&
        (is_new || is_announced ||
         accepted_.covers(risk.id, world().account_of(stream.name) + "/" + stream.name)))
      continue;
    require_quorum(stream.name, stream.copies, [&](const Host& peer) {
      return world().last_sequence(stream, peer) == stream.last ||
             world().clock.now() - peer.server->lag.begin <= kNormalLag;
    });
  }
}

// Nobody can tell a server that hangs from one that is slow.
void Scenario::check_evidence_against(const Host& host) {
  if (is_reversal_requested_) return;
  if (world().is_recovering_store(host))
    world().violations.push_back("I35: " + host.name + " is stopped while it recovers its store");
  const auto& running = host.server->binary;
  const bool is_downgrade = *nats::Version::parse(Binary::read(host.next_binary).version) <
                            *nats::Version::parse(running.version);
  const bool has_own_fault = (!running.defect.empty() && running.defect != "hangs") ||
                             host.is_isolated || host.server->has_disabled_jetstream ||
                             running.version == host.crashing_version;
  if (!is_downgrade || has_own_fault) return;
  if (!holds({"file", "plan.yaml", "on_failure: rollback"}))
    world().violations.push_back("I35: " + host.name + " is downgraded without evidence");
  for (const auto& [name, other] : world().hosts) {
    if (other.is_isolated || (other.server && other.server->has_disabled_jetstream))
      world().violations.push_back("I38: " + host.name + " is reverted because of " + name);
  }
}

void Scenario::note_exit(const Host& host) {
  follow_journals();
  if (!interrupt_ || last_.steps.empty() || host.is_temporary || host.is_restarting || is_in_hook_)
    return;
  exits_.push_back({host.name,
                    !host.exits.back().signal.empty(),
                    host.server->binary.version != first_version_ || host.reloads > 0,
                    last_.steps.size()});
}

// Reverting a server is not a change.
void Scenario::check_no_change_after_crash(const Host& host, std::size_t steps_before_crash) {
  if (last_.steps.empty() || last_.steps.back().starts_with("recover/")) return;
  for (const auto& exit : exits_) {
    if (exit.is_crash && exit.was_changed && exit.host != host.name &&
        exit.steps <= steps_before_crash && !accepted_.covers("server-crashed", exit.host))
      world().violations.push_back(
          fmt::format("I37: {} is changed after {} has crashed", host.name, exit.host));
  }
}

void Scenario::check_reported_faults() {
  if (last_.exit_code == kKilled) return;
  const auto says = [&](const std::string& text) { return holds({"output", text}); };
  for (const auto& exit : exits_) {
    CHECK_MESSAGE(says(exit.host + (exit.is_crash ? " crashed" : " was shut down")),
                  "I37: the exit of ",
                  exit.host,
                  " is not reported");
    if (exit.is_crash && exit.was_changed && !is_reversal_requested_ &&
        !accepted_.covers("server-crashed", exit.host))
      CHECK_MESSAGE(last_.exit_code != 0, "I37: success after the crash of ", exit.host);
  }
  for (const auto& [name, host] : world().hosts) {
    if (!host.server || host.is_supervised || !host.is_in_plan) continue;
    CHECK_MESSAGE(!(says("Start " + name) || says(" start " + name) || says("remove-peer " + name)),
                  "I38: the advice is wrong for the running server ",
                  name);
  }
}

void Scenario::check_end(const Words& command, int changes) {
  INFO(last_.output);
  for (const auto& violation : std::exchange(world().violations, {}))
    FAIL_CHECK(violation);
  check_reported_faults();
  check_outages();
  check_other_outputs();
  check_responses();
  const bool only_reads = has_any(command, "check status runbook report runs explain --dry-run");
  if (only_reads || last_.exit_code == run::kUsageError) CHECK_MESSAGE(changes == 0, "I19");

  CHECK_MESSAGE(last_.output.find("s3cret") == std::string::npos, "I21");
  for (const auto& file : fs::recursive_directory_iterator(kState))
    CHECK_MESSAGE(base::read_or_empty(file).find("s3cret") == std::string::npos,
                  "I21: ",
                  file.path().string());

  if (only_reads || last_.exit_code != 0 ||
      !has_any(command, "upgrade restart reload replace resume"))
    return;
  if (holds({"output", "has recovered"}) && holds({"output", "is still paused"})) return;
  // What a run cannot undo, it names, and leaves on record for the next run.
  const bool names_leftovers = holds({"output", "Additional replicas remain"});
  std::set<std::string> versions;
  for (const auto& [name, host] : world().hosts) {
    INFO(host.name);
    CHECK_MESSAGE(host.record.text.empty() == (host.is_temporary || !names_leftovers),
                  "I16: leases and records");
    if (host.is_temporary) {
      CHECK_MESSAGE((!host.server || last_.output.find("is still running") != std::string::npos),
                    "I16");
    } else if (host.is_in_plan && has_any(command, "upgrade") && !has_any(command, "--only")) {
      versions.insert(host.is_in_cluster() ? host.server->varz.version : "down");
    }
  }
  CHECK_MESSAGE((versions.size() <= 1 && !versions.contains("down")), "I14");
  for (const auto& stream : world().jetstream.streams)
    CHECK_MESSAGE(
        (stream.replicas == replicas_.at(stream.name) || names_leftovers), "I16: ", stream.name);
}

// Replaces what differs between two processes.
std::string Scenario::normalized(std::string text) const {
  for (const auto& [file, reader] : journals_) {
    const auto run = file.parent_path().filename().string();
    text = base::replace_all(text, run, run.substr(0, run.rfind('-')));
  }
  text = base::replace_all(text, directory_.path().string(), "~");
  constexpr std::string_view kDrafts = "/edits/";  // followed by a hash of the config paths
  if (const auto at = text.find(kDrafts); at != std::string::npos)
    text.replace(at + kDrafts.size(), 8, "DRAFT");
  // `export SUDO_USER NAME` makes another operator. The width of a column depends on the real name.
  static const std::regex behind_sudo(R"(@\S+ \(as [^)]*\))");
  static const std::regex padding("(OPERATOR|@laptop)  +");
  text = std::regex_replace(text, behind_sudo, "@laptop");
  text = base::replace_all(text, base::user_at_host(), "user@laptop");
  text = std::regex_replace(text, padding, "$1  ");
  return base::replace_all(text, fmt::format("process {}", ::getpid()), "process 100");
}

}  // namespace simulation
