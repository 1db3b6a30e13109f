// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/helm_release.h"

#include "base/digest.h"
#include "base/environment.h"
#include "base/files.h"
#include "base/text.h"
#include "tests/support/certificates.h"

#include <fstream>

#include <doctest/doctest.h>

namespace simulation {

namespace {

using base::Json;

constexpr const char* kCertificate = "/etc/nats-certs/tls.crt";
constexpr auto kLasting = 5min;

// Issuing a certificate takes longer than a whole sequence.
const std::map<std::string, std::string>& certificate_files(std::size_t number) {
  static const auto all = [] {
    const support::Authority authority;
    std::vector<std::map<std::string, std::string>> issued;
    for (int i = 0; i < 3; ++i) {
      const auto files = authority.issue("nats", "nats");
      issued.push_back(
          {{"tls.crt", *base::read_file(files.cert)}, {"tls.key", *base::read_file(files.key)}});
    }
    return issued;
  }();
  return all.at(number % all.size());
}

std::string authorization(const std::string& password) {
  return "system_account: SYS\naccounts { SYS { users: [{ user: sys, password: sesame }] }\n"
         "APP { users: [{ user: app, password: " +
         password + " }] } }\n";
}

Json pod_template(const HelmRelease::Values& values, const std::string& config) {
  return *Json::parse(fmt::format(
      R"({{"metadata":{{"labels":{{"app":"nats"}},"annotations":{{"checksum/config":"{}"}}}},
  "spec":{{"terminationGracePeriodSeconds":60,"containers":[{{
    "name":"nats","image":"nats:{}","args":["--config","/etc/nats-config/nats.conf"],"resources":{{"requests":{{"cpu":"{}"}}}},
    "env":[{{"name":"SERVER_NAME","valueFrom":{{"fieldRef":{{"fieldPath":"metadata.name"}}}}}},
           {{"name":"PASSWORD","valueFrom":{{"secretKeyRef":{{"name":"passwords","key":"app"}}}}}}],
    "ports":[{{"name":"nats","containerPort":4222}},{{"name":"cluster","containerPort":6222}},{{"name":"monitor","containerPort":8222}}],
    "lifecycle":{{"preStop":{{"exec":{{"command":["nats-server","-sl=ldm=/var/run/nats/nats.pid"]}}}}}},
    "readinessProbe":{{"httpGet":{{"path":"/healthz","port":"monitor"}}}},
    "volumeMounts":[{{"name":"config","mountPath":"/etc/nats-config"}},{{"name":"users","mountPath":"/etc/nats-users"}},
                    {{"name":"tls","mountPath":"/etc/nats-certs"}}]}}],
   "volumes":[{{"name":"config","configMap":{{"name":"nats-config"}}}},{{"name":"users","secret":{{"secretName":"users"}}}},
              {{"name":"tls","secret":{{"secretName":"tls"}}}}]}}}})",
      base::sha256(config),
      values.tag,
      values.cpu));
}

}  // namespace

HelmRelease::HelmRelease(const Setup& setup) : variables_(prefer_memory()), setup_(setup) {
  for (const auto* name : {"HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"})
    variables_.emplace_back(name, directory_ / "home");
  for (const auto* name : {"NATSCTL_ACCEPT", "NATSCTL_NOTIFY", "NATS_CONTEXT", "NATS_TOKEN"})
    variables_.emplace_back(name, "");
  Binary().write(directory_ / "bin/kubectl");  // natsctl only looks for it
  variables_.emplace_back("PATH",
                          (directory_ / "bin").string() + ":" + base::environment_variable("PATH"));

  std::ofstream(directory_ / "password") << "sesame";

  kubernetes.before_load = std::bind_front(&HelmRelease::check_load, this);
  kubernetes.apply_data("secrets", "tls", certificate_files(0));
  kubernetes.apply_data("secrets", "passwords", {{"app", stored(password_)}});
  kubernetes.apply_data("secrets", "users", {{"users.conf", authorization(stored(password_))}});
  commit({.tag = setup.tag, .replicas = setup.replicas});
  kubernetes.annotate("natsctl/accept", "config-edited");
  world().clock.wait(20s, {});
  for (int i = 0; i < setup.clients; ++i) {
    auto& client =
        world().clients.emplace_back(Client{.connection = {.ip = fmt::format("10.1.0.{}", i + 1),
                                                           .name = "shop",
                                                           .lang = "go",
                                                           .authorized_user = "app",
                                                           .account = "APP"},
                                            .host = {},
                                            .reconnect_wait = 2s,
                                            .only_server = {},
                                            .password = password_,
                                            .subjects = {"news"}});
    world().connect(client, world().hosts.at(fmt::format("nats-{}", i % setup.replicas)));
  }
  restart_controller();
  REQUIRE_MESSAGE(wait_for("Current"), log());
}

HelmRelease::~HelmRelease() {
  controller.reset();
  while (!variables_.empty())
    variables_.pop_back();
}

// The inner quotes keep the value of a variable from being parsed as another variable.
std::string HelmRelease::stored(const std::string& password) const {
  return setup_.is_hashed ? "\"$2a$00$" + password + "\"" : password;
}

void HelmRelease::commit(const Values& next, Objects objects) {
  values = next;
  auto config =
      "server_name: $SERVER_NAME\nport: 4222\nhttp_port: 8222\nlame_duck_duration: 30s\n"
      "pid_file: /var/run/nats/nats.pid\n" +
      values.setting + "\n";
  config +=
      "resolver_tls { cert_file: /etc/nats-certs/tls.crt, key_file: /etc/nats-certs/tls.key }\n";
  config += "cluster { name: nats, port: 6222, no_advertise: true, routes: [\n";
  for (int ordinal = 0; ordinal < values.replicas; ++ordinal)
    config += fmt::format("nats://nats-{}.nats-headless:6222\n", ordinal);
  config += "] }\n";
  config += setup_.password_in == PasswordIn::config     ? authorization(stored(values.password))
            : setup_.password_in == PasswordIn::variable ? authorization("$PASSWORD")
                                                         : "include \"../nats-users/users.conf\"\n";
  if (objects != Objects::stateful_set)
    kubernetes.apply_data("configmaps", "nats-config", {{"nats.conf", config_ = config}});
  if (objects != Objects::config_map)
    kubernetes.apply_stateful_set(values.replicas, pod_template(values, config));
  changed_ = base::wall_now();
}

void HelmRelease::set_password(const std::string& password) {
  changed_ = base::wall_now();
  values.password = password;
  if (setup_.password_in == PasswordIn::config) return commit(values);
  if (setup_.password_in == PasswordIn::variable)
    return kubernetes.apply_data("secrets", "passwords", {{"app", stored(password)}});
  stored_password_ = password;
  kubernetes.apply_data("secrets", "users", {{"users.conf", authorization(stored(password))}});
}

void HelmRelease::update_application(const std::string& password) {
  password_ = password;
  for (auto& client : world().clients) {
    client.password = password;
    if (!client.host.empty()) world().disconnect(client, "Client Closed");
  }
}

void HelmRelease::renew_certificate() {
  kubernetes.apply_data("secrets", "tls", certificate_files(++certificate_));
  changed_ = base::wall_now();
}

void HelmRelease::evict_unprepared(const std::string& pod) {
  ++unprepared_;
  if (kubernetes.pods.contains(pod)) kubernetes.delete_pod(pod);
}

void HelmRelease::drain(const std::string& pod) {
  if (kubernetes.pods.contains(pod)) draining_.insert(kubernetes.pods.at(pod).uid);
}

void HelmRelease::restart_controller(const std::string& identity) {
  controller.reset();
  controller.emplace(simulation, kubernetes, directory_.path(), log_, identity);
  restarted_ = changed_ = base::wall_now();
}

void HelmRelease::note(const std::string& text) {
  output::print_line(base::format_time(std::chrono::floor<std::chrono::seconds>(base::wall_now())) +
                     " >>> " + text);
}

std::string HelmRelease::log() {
  controller.reset();
  return (log_ += simulation.take_output()) + base::join(world().violations, "\n");
}

void HelmRelease::wait(base::nanoseconds duration) {
  wait_for("a state that never comes", duration);
}

bool HelmRelease::wait_for(const std::string& name, base::nanoseconds timeout) {
  const auto deadline = world().clock.now() + timeout;
  for (int second = 0; world().clock.now() < deadline && world().violations.empty(); ++second) {
    world().clock.wait(1s, {});
    for (const auto& [pod, status] : kubernetes.pods) {
      if (second % 5 != 0 || !draining_.contains(status.uid) || !controller->request_eviction(pod))
        continue;
      draining_.erase(status.uid);
      note("the webhook admits the eviction of " + pod);
      if (kubernetes.stateful_set()["metadata"]["annotations"]["natsctl/safe-to-evict"].text() !=
          status.uid)
        ++unprepared_;
      kubernetes.delete_pod(pod);
    }
    check();
    if (state() == name && is_fresh() && (name != "Current" || find_problem().empty()))
      return world().violations.empty();
  }
  return false;
}

std::string HelmRelease::state() const {
  return kubernetes.stateful_set()["metadata"]["annotations"]["natsctl/state"].text();
}

std::string HelmRelease::reason() const {
  return kubernetes.stateful_set()["metadata"]["annotations"]["natsctl/reason"].text();
}

bool HelmRelease::is_fresh() const {
  return controller->view().last_success > changed_ + 2s && !controller->view().workloads.empty() &&
         controller->view().workloads.front().is_status_fresh();
}

int HelmRelease::count_accepting() const {
  return static_cast<int>(std::ranges::count_if(simulation.world.hosts, [&](const auto& host) {
    return host.second.is_up() && accepts_login(host.second.server->config, "app", password_);
  }));
}

int HelmRelease::count_events(const std::string& reason) const {
  return static_cast<int>(
      std::ranges::count(kubernetes.events, reason, &Kubernetes::Event::reason));
}

bool HelmRelease::has_latest_certificate(const std::string& pod) const {
  return certificates_.at(pod).second == certificate_files(certificate_).at("tls.crt");
}

// ---- the comparison with the truth

base::nanoseconds HelmRelease::Since::update(bool holds) {
  time = holds ? std::optional(time.value_or(base::wall_now())) : std::nullopt;
  return holds ? base::wall_now() - *time : -1s;
}

void HelmRelease::violate(const std::string& text) {
  note("violation: " + text);
  world().violations.push_back(text);
}

// Nobody can know that a hash has changed until the server rejects a client.
bool HelmRelease::is_rejecting(const Host& host) const {
  if (!host.is_up() || accepts_login(host.server->config, "app", password_)) return false;
  return !setup_.is_hashed ||
         std::ranges::any_of(host.server->closed, [&](const nats::ConnInfo& closed) {
           return closed.reason == "Authentication Failure" &&
                  *closed.stop >= host.server->varz.config_load_time;
         });
}

bool HelmRelease::has_warned(const std::string& reason, base::WallTime since) const {
  return std::ranges::any_of(kubernetes.events, [&](const Kubernetes::Event& event) {
    return event.is_warning && event.reason == reason && event.time >= since;
  });
}

std::string HelmRelease::find_problem() const {
  const auto& hosts = simulation.world.hosts;
  for (int ordinal = 0; ordinal < kubernetes.replicas(); ++ordinal) {
    const auto name = fmt::format("nats-{}", ordinal);
    if (!hosts.contains(name) || !hosts.at(name).accepts_clients()) return name + " is down";
    if (is_rejecting(hosts.at(name))) return name + " rejects the application";
    for (int other = 0; other < ordinal; ++other) {
      if (!simulation.world.has_route(hosts.at(name), hosts.at(fmt::format("nats-{}", other))))
        return name + " is missing a route";
    }
  }
  return {};
}

void HelmRelease::check() {
  const auto now = state();
  const auto problem = find_problem();
  // A new problem takes a check to be noticed, and a second one to be confirmed.
  const auto lasted = problem_.update(!problem.empty());
  const bool is_new = std::exchange(previous_state_, now) != now;
  if (now == "Current" && lasted > (is_new ? 5s : 80s) &&
      (is_new || base::wall_now() - changed_ > 35s))
    violate("the state is Current, but " + problem);
  if (now == "Current" && is_fresh()) checked_files_ = config_ + stored_password_;
  rejection_.update(std::ranges::any_of(
      world().hosts, [&](const auto& host) { return is_rejecting(host.second); }));

  for (const auto& [one, other] : world().closed_routes) {
    if (platform::ordinal_of(other) < kubernetes.replicas() && !kubernetes.pods.at(other).deleted)
      violate(fmt::format("a reload has closed the route between {} and {}", one, other));
  }
  if (count_events("UnpreparedDisruption") > unprepared_) violate("a false UnpreparedDisruption");
  check_faults();
  check_certificates();
}

void HelmRelease::check_faults() {
  const auto now = state();
  const auto quiet = base::wall_now() - changed_;
  const bool is_stopped = (now == "Unhealthy" || now == "Failed") && has_warned(now, {});
  bool has_fault = false;
  bool has_pending_pod = false;
  for (const auto& [name, pod] : kubernetes.pods) {
    const bool is_failing = pod.failures > 0 && !pod.is_ready && !pod.deleted;
    has_fault |= pod.failures > 0;
    if (down_[name].update(is_failing) >= kLasting && quiet >= kLasting && !is_stopped)
      violate(fmt::format("{} keeps crashing, but the state is {}", name, now));
    const bool is_pending = pod.starts == 0 && !pod.deleted;
    has_pending_pod |= is_pending;
    if (pending_[name + pod.uid].update(is_pending) >= kLasting &&
        base::wall_now() - restarted_ >= kLasting && !has_warned("PodPending", pod.created))
      violate(name + " is Pending without a Warning");
  }
  if (rejection_.time && base::wall_now() - *rejection_.time >= kLasting && quiet >= kLasting &&
      now != "Failed" && now != "Refused" && !is_stopped && !has_pending_pod)
    violate("a server rejects the application, but the state is " + now);
  if (now == "Unhealthy" && !has_fault && quiet >= 2min && down_[""].update(true) >= 2min)
    violate("the state is Unhealthy without a fault: " + reason());
  if (now != "Unhealthy" || has_fault) down_[""].update(false);
}

void HelmRelease::check_certificates() {
  for (const auto& [name, host] : world().hosts) {
    auto& [loaded, certificate] = certificates_[name];
    if (host.server && std::exchange(loaded, host.server->varz.config_load_time) !=
                           host.server->varz.config_load_time)
      certificate = kubernetes.read_mounted_file(name, kCertificate);
    const auto lasted = behind_[name].update(host.is_up() && !has_latest_certificate(name));
    if (std::min(lasted, base::wall_now() - changed_) < kLasting + 1min) continue;
    if (config_ + stored_password_ == checked_files_)
      violate(name + " has not loaded the renewed certificate");
    else if (!has_warned("CertificateNotLoaded", base::wall_now() - 61min))
      violate(name + " cannot load the renewed certificate, and there is no Warning");
  }
}

// natsctl cannot react to a change of the last few seconds.
void HelmRelease::check_load(const Host& host, const base::Result<config::ServerConfig>& next) {
  const auto now = base::wall_now();
  if (!next || accepts_login(*next, "app", password_) ||
      !accepts_login(host.server->config, "app", password_) || now - changed_ < 4s)
    return;
  const bool is_connected = std::ranges::any_of(
      world().clients, [](const Client& client) { return !client.host.empty(); });
  if ((rejection_.time && now - *rejection_.time > 4s) || (!setup_.is_hashed && is_connected))
    violate("natsctl locks the application out of " + host.name);
}

}  // namespace simulation
