// SPDX-License-Identifier: Apache-2.0
#include "tests/system/setups/suite/server.h"

#include "base/text.h"
#include "tests/support/jwt_issuer.h"
#include "tests/system/setups/shell.h"

#include <fmt/format.h>

namespace setups {

namespace {

using fmt::format;
using nats::NkeyKind;
using support::KeyPair;

std::string host_port(const std::string& host, int port) {
  return plan::Address{host, port}.text();
}

std::string loopback(const Setup& setup) {
  return setup.has("ip=6") ? "::1" : "127.0.0.1";
}

// Writes FILE.pem and FILE.key. Without a DNS name, it is a client certificate.
void issue_certificate(const std::string& file, const std::string& dns_name = {}) {
  shell(format(
      "new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 400'\n"
      "[ -e ca.pem ] || $new -subj /CN=ca -keyout ca.key -out ca.pem\n"
      "$new -subj /CN=shop -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE {1} "
      "-keyout {0}.key -out {0}.pem",
      file,
      dns_name.empty() ? "" : "-addext subjectAltName=DNS:" + dns_name));
}

std::string jwt(const std::string& name,
                const KeyPair& subject,
                const KeyPair& issuer,
                const std::string& claims) {
  const auto text = format(R"({{"name":"{}","iat":1,"sub":"{}","nats":{{"version":2,{}}}}})",
                           name,
                           subject.public_key(),
                           claims);
  return support::make_jwt(*base::Json::parse(text), issuer);
}

std::string credentials_file(const std::string& account) {
  const auto user = KeyPair::named(NkeyKind::user, account + " user");
  const auto* claims = R"("type":"user","subs":-1,"data":-1,"payload":-1)";
  return support::make_creds(jwt("user", user, KeyPair::named(NkeyKind::account, account), claims),
                             user);
}

std::string operator_config(const Server& server) {
  const auto root = KeyPair::named(NkeyKind::root, "operator");
  const auto account = [&](const std::string& name, const std::string& more_limits) {
    const auto key = KeyPair::named(NkeyKind::account, name);
    const auto claims =
        format(R"("type":"account","limits":{{"subs":-1,"data":-1,"payload":-1,"conn":-1{}}})",
               more_limits);
    return key.public_key() + ": " + jwt(name, key, root, claims);
  };
  return format(
      "operator: {}\nsystem_account: {}\nresolver {{ type: full, dir: \"{}/jwt\" }}\n"
      "resolver_preload {{\n  {}\n  {}\n}}",
      jwt("shop", root, root, R"("type":"operator")"),
      KeyPair::named(NkeyKind::account, "SYS").public_key(),
      server.store,
      account("SYS", ""),
      account("APP", R"(,"disk_storage":-1,"mem_storage":-1,"streams":-1,"consumer":-1)"));
}

// The same settings in both notations.
struct Settings {
  Words flags;
  Words lines;

  // In both, {0} stands for `value`. kConflicts excludes settings that have no flag.
  void add(const std::string& flag, const std::string& line, const std::string& value = {}) {
    for (const auto& word : flag.empty() ? Words() : base::split(flag, ' '))
      flags.push_back(base::replace_all(word, "{0}", value));
    lines.push_back(base::replace_all(line, "{0}", value));
  }
};

// A server's ports and name for the other servers, which differ from those for clients only on a
// container network.
int own_offset(const Setup& setup, const Server& server) {
  return setup.has("platform=compose") ? 0 : server.offset;
}

std::string own_address(const Setup& setup, const Server& server, int default_port) {
  return host_port(setup.has("platform=compose") ? server.name : client_address(setup, server).host,
                   default_port + own_offset(setup, server));
}

std::string listen_host(const Setup& setup, const Server& server) {
  if (setup.has("listen=default")) return "0.0.0.0";  // Go accepts IPv6 connections there too
  return setup.has("listen=name") ? server.host_name : server.address;
}

void add_listeners(Settings& settings, const Setup& setup, const Server& server) {
  const int offset = own_offset(setup, server);
  if (offset != 0) settings.add("-p {0}", "port: {0}", std::to_string(4222 + offset));
  if (!setup.has("listen=default"))
    settings.add("-a {0}", R"(host: "{0}")", listen_host(setup, server));
  if (setup.has("advertise=on")) {
    settings.add(
        "--client_advertise {0}", R"(client_advertise: "{0}")", own_address(setup, server, 4222));
  }
  if (setup.has("monitoring=port"))
    settings.add("-m {0}", "http_port: {0}", std::to_string(8222 + offset));
  if (setup.has("monitoring=loopback"))
    settings.add("", R"(http: "{0}")", host_port(loopback(setup), 8222 + offset));
}

void add_security(Settings& settings, const Setup& setup, const Server& server) {
  if (setup.has("auth=token")) settings.add("--auth t0ken", "authorization { token: t0ken }");
  if (setup.has("auth=user"))
    settings.add("--user app --pass app-pw", "authorization { user: app, password: app-pw }");
  if (setup.has("auth=accounts")) {
    settings.add("",
                 "accounts {\n  APP { {0}users: [{ user: app, password: app-pw }] }\n"
                 "  SYS { users: [{ user: sys, password: sys-pw }] }\n}\nsystem_account: SYS",
                 setup.has("jetstream=on") ? "jetstream: enabled, " : "");
  }
  if (setup.has("auth=operator")) settings.add("", operator_config(server));
  if (setup.has("tls=off")) return;
  settings.add("--tls --tlscert {0}/server.pem --tlskey {0}/server.key",
               "tls {\n  cert_file: \"{0}/server.pem\"\n  key_file: \"{0}/server.key\"",
               server.files);
  if (setup.has("tls=mutual")) {
    settings.add("--tlsverify --tlscacert {0}/ca.pem",
                 "  verify: true\n  ca_file: \"{0}/ca.pem\"",
                 server.files);
  }
  settings.add("", "}");
}

// A server dials only one address of "localhost", at random, and does not retry a discovered route.
std::string route_address(const Setup& setup, const Server& server) {
  return server.host_name == "localhost"
             ? host_port(server.address, 6222 + own_offset(setup, server))
             : own_address(setup, server, 6222);
}

void add_cluster(Settings& settings,
                 const Setup& setup,
                 const std::vector<Server>& servers,
                 const Server& server) {
  settings.add("--cluster nats://{0}",
               "cluster {\n  listen: \"{0}\"",
               host_port(listen_host(setup, server), 6222 + own_offset(setup, server)));
  // Three 2.9 servers may never agree on a generated cluster name: "Cluster Name Conflict".
  if (setup.has("names=set") || (setup.has("versions=2.9.10-2.10.27") && setup.has("servers=3")))
    settings.add("--cluster_name shop", "  name: shop");
  if (setup.has("advertise=on")) {
    settings.add("--cluster_advertise {0}", R"(  advertise: "{0}")", route_address(setup, server));
  }
  Words routes;
  for (const auto& peer : servers) {
    const bool is_seed = peer.name == servers.front().name && peer.name != server.name;
    if (setup.has("routes=all") || is_seed)
      routes.push_back("nats://" + route_address(setup, peer));
  }
  if (!routes.empty())
    settings.add("--routes " + base::join(routes, ","), "  routes: " + base::Json(routes).dump());
  settings.add("", "}");
}

}  // namespace

plan::Address client_address(const Setup& setup, const Server& server) {
  const bool needs_name =
      !setup.has("tls=off") || setup.has("listen=name") || setup.has("advertise=on");
  return {needs_name ? server.host_name : server.address, 4222 + server.offset};
}

plan::Address monitoring_address(const Setup& setup, const Server& server) {
  return {setup.has("monitoring=loopback") ? loopback(setup) : client_address(setup, server).host,
          8222 + server.offset};
}

plan::Auth write_credentials(const Setup& setup) {
  const auto file = [](const std::string& name, const std::string& text) {
    write(name, text);
    return std::filesystem::absolute(name);
  };
  plan::Auth auth;
  if (setup.has("auth=token")) auth.token.file = file("token", "t0ken");
  if (setup.has("auth=user") || setup.has("auth=accounts")) {
    auth.user = "app";
    auth.password.file = file("app.password", "app-pw");
  }
  if (setup.has("auth=accounts")) file("sys.password", "sys-pw");
  if (setup.has("auth=operator")) {
    auth.creds = file("app.creds", credentials_file("APP"));
    file("sys.creds", credentials_file("SYS"));
  }
  if (!setup.has("tls=off")) auth.ca = std::filesystem::absolute("ca.pem");
  if (setup.has("tls=mutual")) {
    issue_certificate("client");
    auth.cert = std::filesystem::absolute("client.pem");
    auth.key = std::filesystem::absolute("client.key");
  }
  return auth;
}

Words write_server_files(const Setup& setup,
                         const std::vector<Server>& servers,
                         const Server& server) {
  std::filesystem::create_directory(server.name);
  if (!setup.has("tls=off")) issue_certificate(server.name + "/server", server.host_name);
  if (setup.has("tls=mutual")) shell("cp ca.pem " + server.name);

  Settings settings;
  if (setup.has("names=set")) settings.add("-n {0}", "server_name: {0}", server.name);
  add_listeners(settings, setup, server);
  if (setup.has("jetstream=on"))
    settings.add("-js -sd {0}", R"(jetstream { store_dir: "{0}" })", server.store);
  add_security(settings, setup, server);
  if (servers.size() > 1) add_cluster(settings, setup, servers, server);
  if (setup.has("settings=flags")) return settings.flags;
  write(server.name + "/nats.conf", base::join(settings.lines, "\n") + "\n");
  return {"-c", server.files + "/nats.conf"};
}

}  // namespace setups
