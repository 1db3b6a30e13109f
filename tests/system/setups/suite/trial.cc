// SPDX-License-Identifier: Apache-2.0
#include "tests/system/setups/suite/trial.h"

#include "base/files.h"
#include "base/process.h"
#include "base/shell.h"
#include "plan/plan_reader.h"
#include "release/release_download.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/release_server.h"
#include "tests/support/runbook_script.h"
#include "tests/system/setups/application.h"
#include "tests/system/setups/shell.h"
#include "tests/system/setups/suite/platform.h"
#include "tests/system/setups/suite/refusals.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

namespace setups {

namespace {

namespace fs = std::filesystem;
using base::Json;
using fmt::format;

Words operator+(Words words, const Words& more) {
  words.insert(words.end(), more.begin(), more.end());
  return words;
}

void expect(bool condition, const std::string& otherwise) {
  if (!condition) throw std::runtime_error(otherwise);
}

// One of the application's credentials, in each notation.
struct Credential {
  std::string value;
  std::string option;
  std::string plan_key;
  std::string context_key;  // in upper case and after NATS_, also the variable

  // Contexts and variables hold a password or token itself, and not the name of its file.
  std::string in_context() const {
    return plan_key.ends_with("_file") ? base::read_or_empty(value) : value;
  }
};

std::vector<Credential> credentials_in(const plan::Auth& auth) {
  std::vector<Credential> all = {
      {auth.user, "--user", "user", "user"},
      {auth.password.file, "--password-file", "password_file", "password"},
      {auth.token.file, "--token-file", "token_file", "token"},
      {auth.creds, "--creds", "creds", "creds"},
      {auth.ca, "--tlsca", "ca", "ca"},
      {auth.cert, "--tlscert", "cert", "cert"},
      {auth.key, "--tlskey", "key", "key"}};
  std::erase_if(all, [](const Credential& credential) { return credential.value.empty(); });
  return all;
}

// Hosts and containers are in this PID namespace too.
int count_server_processes() {
  return std::stoi(shell("ps -e -o stat=,comm= | grep -c '^[^Z].* nats-server' || true"));
}

class Trial {
 public:
  explicit Trial(const Setup& setup) : chosen_(setup), setup_(setup) {
    name_cluster();
    provide_release();
    start_servers();
  }

  // Undoes a remedy that has changed the servers, so that the upgrade is a first attempt too.
  void restore_setup() {
    if (setup_.options() == chosen_.options() || version_ != setup_.old_version()) return;
    setup_ = chosen_;
    start_servers();
  }

  void status() {
    const auto lines = base::split(natsctl({"status"}), '\n');
    const auto rows = std::ranges::count_if(lines, [&](const std::string& line) {
      return line.find(" " + version_ + " ") != std::string::npos;
    });
    expect(rows >= setup_.servers(), format("it shows {} of {} servers", rows, setup_.servers()));
    verify();
  }

  void upgrade() {
    natsctl(Words{"upgrade", "--yes"} + release_);
    version_ = setup_.new_version();
    verify();
  }

  void check() {
    natsctl(Words{"check"} + release_);
    verify_not_restarted();
  }

  void discover() {
    natsctl(Words{"discover", "--out", "complete.yaml"} + release_);
    base::Problems problems;
    const auto plan = plan::read_plan(fs::absolute("complete.yaml"), problems);
    expect(plan.has_value(), "the plan is invalid: " + base::to_text(problems));
    expect(std::ssize(plan->nodes) == setup_.servers(), "the plan does not list every server");
    verify_not_restarted();
  }

  void runbook() {
    const auto script = support::script_of_upgrade(natsctl(Words{"runbook"} + release_));
    expect(script.find(setup_.new_version()) != std::string::npos, "it lacks the new version");
    write("runbook.sh", script);
    shell("bash -n runbook.sh");
    verify_not_restarted();
  }

  void rehearse() {
    natsctl(Words{"rehearse"} + release_);
    verify_not_restarted();
  }

  void restart() {
    const auto before = server_ids();
    natsctl({"restart", "--yes"});
    verify();
    for (const auto& id : server_ids())
      expect(std::ranges::count(before, id) == 0, "a server was not restarted");
  }

  void reload() {
    for (const auto& server : platform_->servers())
      shell(format("echo 'max_payload: 2MB' >>{}/nats.conf", server.name));
    platform_->copy_files();
    natsctl({"reload", "--yes"});
    verify_not_restarted();
    for (const auto& info : application_->infos())
      expect(info["max_payload"].integer() == 2 << 20, "a server has not loaded the config");
  }

  void drain() {
    const auto ids = server_ids();
    const auto at = std::ranges::find(ids, application_->server_id()) - ids.begin();
    const int reconnects = application_->reconnects();
    natsctl({"drain", format("n{}", at + 1)});
    verify_not_restarted();
    support::eventually("the application has moved",
                        [&] { return application_->reconnects() > reconnects; });
  }

  void add_and_remove_temp_node() {
    natsctl({"add-temp-node"});
    expect(count_server_processes() == setup_.servers() + 1, "no temporary node is running");
    natsctl({"remove-temp-node"});
    verify_not_restarted();
  }

 private:
  // The operator knows one address, and has the credentials that the application uses.
  void name_cluster() {
    const auto& first = platform_->servers().front();
    const auto url = net::client_url(client_address(setup_, first));
    cluster_ = platform_->options();
    Json auth = Json::object();
    Json context = Json::object({{"url", url}});
    for (const auto& credential : credentials_in(auth_)) {
      auth.set(credential.plan_key, credential.value);
      context.set(credential.context_key, credential.in_context());
      auto variable = "NATS_" + credential.context_key;
      std::ranges::transform(variable, variable.begin(), ::toupper);
      if (setup_.has("cluster=options"))
        cluster_ = cluster_ + Words{credential.option, credential.value};
      if (setup_.has("cluster=monitoring-url"))
        variables_.push_back(variable + "=" + credential.in_context());
    }

    if (setup_.has("cluster=options") && platform_->options().empty()) cluster_.push_back(url);
    if (setup_.has("cluster=monitoring-url"))
      cluster_ = {"http://" + monitoring_address(setup_, first).text()};
    if (setup_.has("cluster=plan")) {
      auto discover = platform_->discover_key();
      if (discover.is_null()) discover.set("urls", Words{url});
      write("shop.yaml",
            format("apiVersion: natsctl/v1\nkind: ClusterPlan\ndiscover: {}\n{}",
                   discover.dump(),
                   auth.fields().empty() ? "" : "auth: " + auth.dump() + "\n"));
      cluster_ = {"shop.yaml"};
    }
    if (setup_.has("cluster=context")) {
      write(".config/nats/context/shop.json", context.dump());
      write(".config/nats/context.txt", "shop");
      cluster_ = cluster_ + Words{"--context", "shop"};
    }
  }

  void provide_release() {
    const auto version = setup_.new_version();
    const auto platform = release::this_platform().text();
    if (setup_.has("release=file")) {
      release_ = {"--binary", binary_of(version)};
      return;
    }
    mirror_.publish(version, platform, binary_of(version));
    if (setup_.has("release=archive")) {
      const auto archive = format("nats-server-v{}-{}.tar.gz", version, platform);
      fs::copy_file(mirror_.file(format("v{}/{}", version, archive)), archive);
      release_ = {"--binary", archive};
      return;
    }
    mirror_.publish(version_, platform, binary_of(version_));
    shell("install -m 644 \"$SSL_CERT_FILE\" mirror.pem");
    variables_ = variables_ + Words{"NATSCTL_RELEASE_MIRROR=" + mirror_.url(),
                                    "SSL_CERT_FILE=" + fs::absolute("mirror.pem").string()};
    release_ = {"--to", version};
    if (setup_.has("release=image")) release_ = {"--image", "nats:" + version};
  }

  void start_servers() {
    application_.reset();
    std::vector<Words> arguments;
    std::vector<plan::Address> addresses;
    for (const auto& server : platform_->servers()) {
      arguments.push_back(write_server_files(setup_, platform_->servers(), server));
      addresses.push_back({server.host_name, client_address(setup_, server).port});
    }
    platform_->start(arguments);
    application_.emplace(addresses, auth_);
    if (setup_.has("jetstream=on")) application_->create_stream();
    ids_ = server_ids();
  }

  // Runs the command, and follows the remedy of each refusal that the setup justifies. Returns the
  // output once it has succeeded.
  std::string natsctl(const Words& command) {
    const auto& name = command.front();
    auto words = variables_ + Words{"natsctl"} + command;
    if (!uses_selected_context(name, setup_)) words = words + cluster_;
    for (Refusals refusals(name);;) {
      ids_ = server_ids();
      shell("chown -R operator: .");
      const auto result = base::run_command({as_operator(words), std::chrono::minutes(8)});
      const auto output = result ? result->output : result.error().what + "\n";
      fmt::print(
          "$ {}\n{}[exit {}]\n\n", base::shell_line(words), output, result ? result->status : -1);
      std::fflush(stdout);
      expect(static_cast<bool>(result), "it did not finish");
      if (result->ok()) return output;

      const auto remedy = refusals.find_remedy(setup_, *platform_, *result);
      expect(server_ids() == ids_, "it restarted a server before it refused");
      words = words + remedy.options;
      if (!remedy.enables_monitoring) continue;
      expect(version_ == setup_.old_version() || name == "add-temp-node",
             "it needs a monitoring port, unlike the upgrade");
      setup_.set("monitoring=port");
      version_ = setup_.old_version();
      start_servers();
    }
  }

  Words server_ids() const {
    Words ids;
    for (const auto& info : application_->infos())
      ids.push_back(info["server_id"].text());
    return ids;
  }

  void verify() const {
    application_->verify(version_);
    expect(count_server_processes() == setup_.servers(), "an extra server is still running");
  }

  void verify_not_restarted() const {
    expect(server_ids() == ids_, "a server was restarted");
    verify();
  }

  const Setup chosen_;
  Setup setup_;  // with remedies applied
  const std::unique_ptr<Platform> platform_ = Platform::create(setup_);
  const plan::Auth auth_ = write_credentials(setup_);
  support::ReleaseServer mirror_;
  std::optional<Application> application_;
  std::string version_ = setup_.old_version();
  Words ids_;  // of the servers, before the last command
  Words variables_;
  Words cluster_;  // the arguments that name the cluster
  Words release_;  // the arguments that name the new version
};

struct Step {
  std::string command;
  void (Trial::*run)();
  Words conflicts = {};  // options of the setups to which it does not apply
};

// In the order in which they run. Commands that change something come after the upgrade, which
// must find the servers as the operator left them.
const std::vector<Step> kSteps = {
    {"status", &Trial::status},
    {"check", &Trial::check},
    {"discover", &Trial::discover},
    {"runbook", &Trial::runbook},
    {"rehearse", &Trial::rehearse},
    {"upgrade", &Trial::upgrade},
    {"restart", &Trial::restart},
    {"reload", &Trial::reload, {"settings=flags"}},
    {"drain", &Trial::drain, {"servers=1", "names=unset"}},
    {"add-temp-node", &Trial::add_and_remove_temp_node, {"servers=1"}}};

bool always_runs(const Step& step) {
  return step.command == "status" || step.command == "upgrade";
}

}  // namespace

Words commands_in_rotation() {
  Words commands;
  for (const auto& step : kSteps) {
    if (!always_runs(step)) commands.push_back(step.command);
  }
  return commands;
}

bool applies_to(const std::string& command, const Setup& setup) {
  return std::ranges::none_of(std::ranges::find(kSteps, command, &Step::command)->conflicts,
                              [&](const std::string& option) { return setup.has(option); });
}

Words try_setup(const Setup& setup, const std::string& command) {
  add_operator();
  Trial trial(setup);
  Words failures;
  for (const auto& step : kSteps) {
    if (!always_runs(step) && step.command != command) continue;
    try {
      (trial.*step.run)();
    } catch (const std::exception& failure) {
      failures.push_back(step.command + ": " + failure.what());
      if (step.command == "upgrade") break;
    }
    trial.restore_setup();
  }
  return failures;
}

}  // namespace setups
