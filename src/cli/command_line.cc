// SPDX-License-Identifier: Apache-2.0
#include "cli/command_line.h"

#include "base/build_info.h"
#include "base/environment.h"
#include "base/log.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/values.h"
#include "base/wait.h"
#include "cli/catalog_options.h"
#include "cli/completion.h"
#include "cli/help.h"
#include "cli/man_pages.h"
#include "cli/option_values.h"
#include "cli/sudo_password.h"
#include "commands/acceptance.h"
#include "plan/nats_context.h"
#include "rules/catalog.h"
#include "run/state_owner.h"
#include "web/access.h"

#include <algorithm>
#include <array>
#include <map>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

// Replaces CLI11's transformers, whose errors show the numeric enum values.
template <class Value>
CLI::Validator enum_value(const std::map<std::string, Value>& values) {
  return {[values](std::string& word) {
            if (const auto at = values.find(word); at != values.end()) {
              word = std::to_string(static_cast<int>(at->second));
              return std::string();
            }
            std::vector<std::string> names;
            for (const auto& value : values)
              names.push_back(value.first);
            return one_of(names)(word);
          },
          ""};
}

void add_globals(CLI::App& app, Globals& globals) {
  const std::map<std::string, output::Output> outputs = {{"text", output::Output::text},
                                                         {"jsonl", output::Output::jsonl},
                                                         {"json", output::Output::json}};
  const std::map<std::string, output::UseColor> colors = {{"auto", output::UseColor::automatic},
                                                          {"always", output::UseColor::always},
                                                          {"never", output::UseColor::never}};
  using base::log::Level;
  const std::map<std::string, Level> levels = {{"debug", Level::debug},
                                               {"info", Level::info},
                                               {"warning", Level::warning},
                                               {"error", Level::error}};

  const std::string group = "Global options";
  app.add_flag("-v,--verbose", globals.verbose, "Show all notes and all steps")->group(group);
  app.add_option(
         "--output", globals.output, "Output format: text, jsonl (one event per line) or json")
      ->transform(enum_value(outputs))
      ->type_name("FORMAT")
      ->group(group);
  app.add_option(
         "--color", globals.color, "Colored output: auto, always or never; auto respects NO_COLOR")
      ->transform(enum_value(colors))
      ->type_name("WHEN")
      ->group(group);
  app.add_option_function<Level>(
         "--log-level",
         base::log::set_level,
         "Log level: error, warning, info or debug (logs every command and request)")
      ->transform(enum_value(levels))
      ->type_name("LEVEL")
      ->group(group);
  app.add_option("--state-dir",
                 globals.state_dir,
                 "Directory for journals and reports; default $XDG_STATE_HOME/natsctl")
      ->type_name("DIR")
      ->group(group);
}

// Adds the authentication options, plus variants prefixed with "system-" for the system account.
// Names match the nats CLI. No option takes a secret as its value.
void add_auth_options(CLI::App& app, Globals& globals) {
  const std::string group = kAuthenticationGroup;
  const auto add = [&](const std::string& name,
                       auto& target,
                       const std::string& description,
                       const std::string& variable,
                       const std::string& type) {
    app.add_option(name, target, description)->envname(variable)->type_name(type)->group(group);
  };

  auto& auth = globals.auth;
  add("--context",
      auth.context,
      "nats CLI context; for credentials, default $NATS_CONTEXT",
      "NATS_CONTEXT",
      "NAME");
  add("--user",
      auth.user,
      "User, default $NATS_USER; password in $NATS_PASSWORD",
      "NATS_USER",
      "NAME");
  add("--password-file",
      auth.password.file,
      "Read the password from the first line of this file",
      "",
      "FILE");
  add("--token-file", auth.token.file, "File containing a token; default $NATS_TOKEN", "", "FILE");
  add("--creds",
      auth.creds,
      "Credentials file, or a directory with one per account",
      "NATS_CREDS",
      "FILE");
  add("--nkey", auth.nkey.file, "NKey seed file", "NATS_NKEY", "FILE");
  add("--tlsca", auth.ca, "CA certificate to verify the servers", "NATS_CA", "FILE");
  add("--tlscert", auth.cert, "Client certificate", "NATS_CERT", "FILE");
  add("--tlskey", auth.key, "Private key for the client certificate", "NATS_KEY", "FILE");
  add("--tlsname", auth.tls_name, "Host name to expect in the server certificates", "", "NAME");

  auto& system = globals.system;
  add("--system-context", system.context, "nats CLI context for the system account", "", "NAME");
  add("--system-user",
      system.user,
      "System account user, default $NATS_SYSTEM_USER; password in $NATS_SYSTEM_PASSWORD",
      "NATS_SYSTEM_USER",
      "NAME");
  add("--system-password-file",
      system.password.file,
      "Read the system user's password from the first line of this file",
      "",
      "FILE");
  add("--system-creds",
      system.creds,
      "Credentials file for the system account",
      "NATS_SYSTEM_CREDS",
      "FILE");
  add("--system-nkey",
      system.nkey.file,
      "NKey seed file for the system account",
      "NATS_SYSTEM_NKEY",
      "FILE");
}

// Makes credential paths absolute, because a run stores them in its plan, which is in a different
// directory. If a user is given without a password file, the password is read from `variable`.
void complete_auth(plan::Auth& auth, const char* variable) {
  if (!auth.user.empty() && auth.password.file.empty()) auth.password.variable = variable;
  for (auto* file : {&auth.creds,
                     &auth.ca,
                     &auth.cert,
                     &auth.key,
                     &auth.password.file,
                     &auth.token.file,
                     &auth.nkey.file}) {
    if (!file->empty()) *file = run::fs::absolute(*file);
  }
}

// Returns the command's own or global option with this name, or null.
const CLI::Option* find_option(const CLI::App& command, const std::string& name) {
  if (!name.starts_with('-')) return nullptr;
  const auto* option = command.get_option_no_throw(name);
  return option != nullptr ? option : command.get_parent()->get_option_no_throw(name);
}

// Throws a CLI::ParseError if an option has no value, as happens with an unset shell variable. CLI11
// would take the next option as the value, so that `--report --dry-run` would start a real run.
void require_values(const CLI::App& command, const std::vector<const char*>& words) {
  for (std::size_t i = 1; i + 1 < words.size() && std::string_view(words[i]) != "--"; ++i) {
    std::string name = words[i];
    if (name.ends_with('=')) name.pop_back();
    const auto* option = find_option(command, name);
    if (option == nullptr || option->get_items_expected_min() == 0) continue;
    const std::string value = words[++i];
    // An empty target must not select the default one.
    const bool is_target = option->get_group() == "Release" || name == "--only";
    if (value.empty() ? is_target
                      : find_option(command, value.substr(0, value.find('='))) != nullptr)
      throw CLI::ArgumentMismatch(
          fmt::format("{}: expected {}, but got '{}'", name, option->get_type_name(), value));
  }
}

// Returns an option value in a form that is valid from any directory. `option` is null for a
// positional argument.
std::string make_absolute_if_path(const CLI::App& command,
                                  const CLI::Option* option,
                                  const std::string& value) {
  if (value == "-") return value;  // standard input
  const auto read = read_local_path(value);
  const auto path = read ? *read : value;
  if (option != nullptr && option->check_name("--playbook"))
    return plan::resolve_playbook(path, run::fs::absolute("."));
  constexpr std::array<std::string_view, 3> kPathTypes = {"FILE", "DIR", "PATH"};
  const auto* cluster = command.get_option_no_throw("CLUSTER");
  const bool is_path = option != nullptr
                           ? std::ranges::contains(kPathTypes, option->get_type_name())
                           : cluster != nullptr && cluster->results() == std::vector{path} &&
                                 commands::PlanSource{.locations = {path}}.is_file();
  return is_path && !value.empty() ? run::fs::absolute(path).string() : value;
}

// Returns arguments that repeat this command from any directory. Omits --state-dir, which the later
// command adds itself.
std::vector<std::string> repeatable_arguments(const CLI::App& command,
                                              const std::vector<const char*>& words) {
  std::vector<std::string> arguments;
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::string word = words[i];
    if (!word.starts_with('-')) {
      arguments.push_back(make_absolute_if_path(command, nullptr, word));
      continue;
    }

    const auto name = word.substr(0, word.find('='));
    const auto* option = find_option(command, name);
    if (option == nullptr || option->get_items_expected_min() == 0 ||
        (name == word && i + 1 == words.size())) {
      arguments.push_back(word);
      continue;
    }
    const auto value = name == word ? words[++i] : word.substr(name.size() + 1);
    if (name != "--state-dir")
      arguments.insert(arguments.end(), {name, make_absolute_if_path(command, option, value)});
  }
  return arguments;
}

// Selects the arguments that name the cluster and its credentials from the repeatable `arguments`.
std::vector<std::string> cluster_arguments(const CLI::App& command,
                                           const std::vector<std::string>& arguments) {
  const auto* cluster = command.get_option_no_throw("CLUSTER");
  if (cluster == nullptr) return {};
  std::vector<std::string> selected;
  for (const auto& location : cluster->results())
    selected.push_back(make_absolute_if_path(command, nullptr, location));
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    // A short option may be followed directly by its value, as in -nshop.
    const auto& word = arguments[i];
    const auto name = word.substr(0, word.starts_with("--") ? word.find('=') : 2);
    const auto* option = find_option(command, name);
    if (option == nullptr) continue;
    const bool has_value =
        name == word && option->get_items_expected_min() > 0 && i + 1 < arguments.size();
    if (option->get_group() == kDiscoveryGroup || option->get_group() == kAuthenticationGroup) {
      selected.push_back(word);
      if (has_value) selected.push_back(arguments[i + 1]);
    }
    if (has_value) ++i;
  }
  return selected;
}

// Selects the options and their values from the repeatable `arguments`.
std::vector<std::string> option_arguments(const CLI::App& command,
                                          const std::vector<std::string>& arguments) {
  std::vector<std::string> selected;
  for (std::size_t i = 0; i < arguments.size() && arguments[i] != "--"; ++i) {
    if (!arguments[i].starts_with('-')) continue;
    selected.push_back(arguments[i]);
    const auto* option = find_option(command, arguments[i]);
    if (option != nullptr && option->get_items_expected_min() > 0 && i + 1 < arguments.size())
      selected.push_back(arguments[++i]);
  }
  return selected;
}

// The address after --web is optional, but CLI11 would consume the next word even if it is a plan.
void add_default_web_address(std::vector<const char*>& words) {
  for (std::size_t at = 0; at < words.size() && std::string_view(words[at]) != "--"; ++at) {
    const bool has_address = at + 1 < words.size() && web::looks_like_address(words[at + 1]);
    if (std::string_view(words[at]) == "--web" && !has_address)
      words.insert(words.begin() + static_cast<std::ptrdiff_t>(at) + 1, web::kDefaultHost);
  }
}

void complete_globals(Globals& globals) {
  if (globals.state_dir.empty()) globals.state_dir = run::RunStore::default_directory();
  globals.state_dir = run::fs::absolute(globals.state_dir);
  complete_auth(globals.auth, "NATS_PASSWORD");
  complete_auth(globals.system, "NATS_SYSTEM_PASSWORD");
}

// As in the nats CLI, $NATS_TOKEN replaces the token of a context, but no other credentials.
void use_token_variable(plan::Auth& auth) {
  const auto resolved = plan::with_context(auth);
  auto others = resolved ? *resolved : auth;
  others.token = auth.token;
  if (!plan::has_credentials(others) && !base::environment_variable("NATS_TOKEN").empty())
    auth.token.variable = "NATS_TOKEN";
}

// Returns whether the command takes a cluster, but the command line does not name one.
bool is_cluster_missing(const CLI::App& command, const Globals& globals) {
  if (command.get_option_no_throw("CLUSTER") == nullptr) return false;
  constexpr std::array kLocations = {
      "CLUSTER", "--ssh", "--compose", "--container", "--statefulset", "--manifests"};
  constexpr std::array kContexts = {"--context", "--system-context"};
  // CLI11 also counts an option whose value comes from the environment.
  return std::ranges::none_of(kLocations,
                              [&](const auto* name) {
                                return command.get_option_no_throw(name) && command.count(name) > 0;
                              }) &&
         std::ranges::find_first_of(globals.arguments, kContexts) == globals.arguments.end();
}

// Makes the selected nats CLI context the cluster of a command that allows it. No other command
// takes its cluster from the environment, not even from $NATS_CONTEXT.
void choose_default_cluster(const Command& command, Globals& globals) {
  auto& context = globals.auth.context;
  context = command.uses_selected_context ? plan::selected_nats_context() : "";
  if (context.empty()) return;
  // The nats CLI would connect to that URL instead, so either choice could be the wrong cluster.
  if (!base::environment_variable("NATS_URL").empty()) {
    print_error(
        "$NATS_URL is set, so the selected context is no default; to use that URL, pass it as the "
        "cluster");
    return context.clear();
  }
  print_error("using the selected nats CLI context '" + context + "'");
  // The commands that natsctl suggests repeat these arguments.
  globals.arguments.insert(globals.arguments.end(), {"--context", context});
}

void record_arguments(const CLI::App& command,
                      const Command& definition,
                      const std::vector<const char*>& words,
                      Globals& globals) {
  globals.command = command.get_name();
  globals.arguments = repeatable_arguments(command, words);
  if (is_cluster_missing(command, globals)) choose_default_cluster(definition, globals);
  globals.cluster_arguments = cluster_arguments(command, globals.arguments);
  globals.option_arguments = option_arguments(command, globals.arguments);
}

void add_accept_option(CLI::App& command, std::vector<std::string>& lists) {
  command.add_option("--accept", lists, "Accept risks (ID[:SUBJECT],...); adds to $NATSCTL_ACCEPT")
      ->allow_extra_args(false)
      ->type_name("RISKS");
}

// Adds the entries of comma-separated lists. Returns whether all their IDs are known.
bool add_acceptances(Globals& globals,
                     const std::vector<std::string>& lists,
                     const std::string& origin) {
  findings::Acceptances given;
  for (const auto& entry : base::read_list(base::join(lists, ","))) {
    given.add(entry);
    globals.accept.add(entry);
  }
  return commands::has_known_ids(given, origin);
}

bool read_acceptances(Globals& globals, const std::vector<std::string>& lists) {
  const bool is_variable_valid =
      add_acceptances(globals, {base::environment_variable("NATSCTL_ACCEPT")}, "NATSCTL_ACCEPT");
  return add_acceptances(globals, lists, "--accept") && is_variable_valid;
}

// Runs the command with its catalog, which also defines the risks that can be accepted.
int run_with_catalog(const Command& command,
                     const Run& handler,
                     const CatalogFiles& files,
                     const std::vector<std::string>& accept_lists,
                     Globals& globals) {
  const auto catalog = read_catalog_files(command, files);
  if (!catalog) return fail(catalog.error(), run::kUsageError);
  std::optional<rules::CatalogScope> scope;
  if (*catalog) scope.emplace(**catalog);
  const bool is_valid = !command.has_accept_option || read_acceptances(globals, accept_lists);
  return is_valid ? handler(globals) : run::kUsageError;
}

void add_help(CLI::App& app) {
  app.name("natsctl");
  app.add_flag_callback(
      "--help-all", [] { throw CLI::CallForAllHelp(); }, "Print the help with all options");
}

// Runs `natsctl --version`, and the commands for the completion scripts and the build. Returns nothing
// for any other command. As a global option, --version would make `upgrade --version 2.14` succeed.
std::optional<int> run_internal_command(CLI::App& app, int argc, char** argv) {
  if (argc == 2 && std::string_view(argv[1]) == "--version") {
    print_line(std::string(base::kNatsctlVersion));
    return run::kSuccess;
  }
  if (argc > 1 && argv[1] == kCompleteCommand) {
    print_completions(app, {argv + 2, argv + argc});
    return run::kSuccess;
  }
  if (argc != 3 || argv[1] != kManPagesCommand) return std::nullopt;
  const auto written = write_man_pages(app, argv[2]);
  return written ? run::kSuccess : fail(written.error(), run::kInternalError);
}

void add_sudo_password_option(CLI::App& app, run::fs::path& file) {
  app.add_option(
         "--sudo-password-file",
         file,
         "Read the sudo password from the first line of this file; default: prompt if needed")
      ->type_name("FILE")
      ->group(kAuthenticationGroup);
}

// Returns an exit code if the command line is invalid, or asks for help.
std::optional<int> parse_command_line(CLI::App& app,
                                      std::vector<const char*>& words,
                                      const Globals& globals) {
  const bool has_arguments = words.size() > 1;
  try {
    if (has_arguments && std::string_view(words[1]) == "help") {
      words.erase(words.begin() + 1);
      words.push_back("--help");
    }
    add_default_web_address(words);
    app.parse(static_cast<int>(words.size()), words.data());
    require_values(*app.get_subcommands().front(), words);
  } catch (const CLI::CallForAllHelp&) {
    print(full_help(app));
    return run::kSuccess;
  } catch (const CLI::CallForHelp&) {
    print(short_help(app));
    return run::kSuccess;
  } catch (const CLI::ParseError& wrong) {
    print_error(has_arguments ? describe_usage_error(app, wrong.what()) : short_help(app));
    if (globals.output == output::Output::text) return run::kUsageError;
    return fail(globals.output, run::Reason::usage_error, "the input is invalid");
  }
  return std::nullopt;
}

}  // namespace

int run_command_line(int argc, char** argv, const base::Interrupt& interrupt) {
  const base::WaitScope scope({.stop = interrupt.graceful(), .stop_cleanup = interrupt.cleanup()});
  Globals globals;
  globals.interrupt = &interrupt;

  CLI::App app("natsctl upgrades NATS clusters while they keep serving clients.");
  add_help(app);
  app.require_subcommand(1);
  app.fallthrough();
  add_globals(app, globals);
  add_auth_options(app, globals);
  run::fs::path sudo_password_file;
  add_sudo_password_option(app, sudo_password_file);

  std::map<const CLI::App*, std::pair<const Command*, Run>> handlers;
  std::vector<std::string> accept_lists;
  CatalogFiles catalog_files;
  for (const auto& command : command_table()) {
    auto* sub = app.add_subcommand(command.name, command.summary);
    handlers[sub] = {&command, command.define(*sub)};
    if (command.has_accept_option) add_accept_option(*sub, accept_lists);
    add_catalog_options(*sub, command, catalog_files);
    // Every command accepts --yes, so scripts need not know which commands prompt.
    if (sub->get_option_no_throw("--yes") == nullptr) sub->add_flag("-y,--yes")->group("");
  }
  add_readers_by_type(app);
  if (const auto exit_code = run_internal_command(app, argc, argv)) return *exit_code;

  const auto arguments = with_joined_lists(app, {argv, argv + argc});
  std::vector<const char*> words;
  for (const auto& argument : arguments)
    words.push_back(argument.c_str());
  if (const auto exit_code = parse_command_line(app, words, globals)) return *exit_code;

  complete_globals(globals);
  output::begin_output(globals.color, globals.output);
  provide_sudo_password(sudo_password_file);
  const auto* command = app.get_subcommands().front();
  const auto& [definition, handler] = handlers.at(command);
  if (const auto own =
          definition->uses_state ? run::check_state_owner(globals.store()) : base::Result<void>();
      !own)
    return fail(globals.output, run::Reason::usage_error, own.error().what);
  record_arguments(*command, *definition, words, globals);
  use_token_variable(globals.auth);

  const int exit_code =
      run_with_catalog(*definition, handler, catalog_files, accept_lists, globals);
  // Input errors were printed individually as text, so add the machine-readable reason here.
  if (exit_code == run::kUsageError && globals.output != output::Output::text &&
      !output::has_printed())
    return fail(globals.output, run::Reason::usage_error, "the input is invalid");
  return exit_code;
}

}  // namespace cli
