// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/deployments.h"

#include <stdexcept>

namespace e2e {

std::vector<Deployment> deployments() {
  return {
      {.title = "permissions as variables, a bcrypted password, a default",
       .config = kListen + kCluster + R"(
authorization {
  ALL = { publish = ">", subscribe = ">" }
  READER = { publish = "_INBOX.>"   // as much as it takes
             subscribe = ["news.>", "_INBOX.>"] }
  default_permissions = { publish = "sandbox.*", subscribe = ["public.>", "_INBOX.>"] }
  users = [
    { user: app, password: $2a$04$abcdefghijklmnopqrstuuLZYjhNQAOdpbzt4WxWlUHjv1wsyH5DG, permissions: $ALL }
    { user: reader, password: r, permissions: $READER }  # comment
    { user: guest, password: g }
  ]
})"},
      {.title = "variables of variables, of lists, and inside of accounts; keys that are both",
       .config = kListen + kCluster + R"(
PASSWORD: s3cret
WORD: $PASSWORD
INBOX: "_INBOX.>"
max_payload: 8MB
max_pending: $max_payload
accounts {
  ORDERS: { exports: [ { stream: "orders.>" } ], users: [ { user: orders, password: $WORD } ] }
  RIGHTS: { publish: "app.>", subscribe: [ $INBOX, "app.>" ] }
  APP: { imports: [ { stream: { account: ORDERS, subject: "orders.>" } } ]
         users: [ { user: app, password: $WORD, permissions: $RIGHTS } ] }
})"},
      {.title = "JSON with variables and includes, as the Helm chart writes it",
       .config = R"({
  "server_name": $POD_NAME,
  "port": @client@,
  "http_port": @monitor@,
  "pid_file": "nats.pid",
  "lame_duck_duration": "30s",
  "lame_duck_grace_period": "10s",
  "cluster": {
    "name": "demo",
    "no_advertise": false,
    "port": @route@,
    "routes": [ "nats://127.0.0.1:@other@" ]
  },
  "accounts": {
    "APP": { "jetstream": true, "users": [ { "user": "app", "password": $APP_PASSWORD } ] }
  },
  include ./limits.conf
})",
       .files = {{"limits.conf", "max_payload: 2MB\n"}},
       .environment = {{"POD_NAME", "@name@"}, {"APP_PASSWORD", "s3cret"}}},
      {.title = "a login out of the server's environment, which needs quotes there",
       .config =
           kListen + kCluster + "authorization { user: $APP_USER, password: $APP_PASSWORD }\n",
       .environment = {{"APP_USER", "app"}, {"APP_PASSWORD", "\"1234\""}},
       .connect = R"({"verbose":false,"user":"app","pass":"1234"})"},
      {.title = "nested includes, relative to the including file, and within blocks",
       .config = kListen +
                 "include 'conf.d/cluster.conf'\nauthorization { include \"conf.d/users.conf\" }\n",
       .files = {{"conf.d/cluster.conf", kCluster + "include limits/small.conf\n"},
                 {"conf.d/limits/small.conf", "max_connections: 1K; max_control_line 4KB\n"},
                 {"conf.d/users.conf", "P = s3cret\nusers = [ { user: app, password: $P } ]\n"}}},
      {.title = "arguments only, repeated ones too, as Compose projects have them",
       .config = "",
       .args = {"--name=@name@",
                "-a",
                "127.0.0.1",
                "--port",
                "@client@",
                "--http_port=@monitor@",
                "--cluster_name",
                "demo",
                "--cluster",
                "nats://127.0.0.1:@route@",
                "--routes=nats://127.0.0.1:1",
                "--routes",
                "nats://127.0.0.1:@other@",
                "--user",
                "nobody",
                "--user",
                "app",
                "--pass",
                "s3cret"}},
      {.title = "arguments over a config, which has another login and other ports",
       .config = "server_name: x\nlisten: 0.0.0.0:1\ncluster { listen: 0.0.0.0:2, authorization { "
                 "user: r, password: w } }\n"
                 "authorization { user: old, pass: old }\n",
       .args = {"-n",
                "@name@",
                "-p",
                "@client@",
                "-a=127.0.0.1",
                "-m",
                "@monitor@",
                "--cluster_name=demo",
                "-cluster",
                "nats://127.0.0.1:@route@",
                "-routes",
                "nats://127.0.0.1:@other@",
                "--user",
                "app",
                "--pass=s3cret"}},
      {.title = "users in the config, and a login among the arguments that counts for nothing",
       .config =
           kListen + kCluster + "authorization { users: [ { user: app, password: s3cret } ] }\n",
       .args = {"--user", "x", "--pass", "y"}},
      {.title = "Debian's file with a cluster added, without authentication",
       .config = "host: 127.0.0.1\nport: @client@\nhttp_port: @monitor@\nserver_name @name@\n"
                 "cluster {\n  name demo\n  port: @route@\n  routes [\n    "
                 "nats://127.0.0.1:@other@\n  ]\n}\n",
       .connect = R"({"verbose":false})"},
      {.title = "a token, a login between servers, semicolons, units, odd spaces, text in blocks",
       .config = kListen + R"(
cluster = {
  name = demo; listen = "127.0.0.1:@route@"
  authorization { user: "route user"; password: 'p@ss:w/rd'; timeout: 0.75 }
  routes = ["nats-route://route%20user:p%40ss%3Aw%2Frd@127.0.0.1:@other@",]
}
'max_payload' 1MB ; "ping_interval": "2m", write_deadline="10s"
server_tags: [
  "az:1" , size:small
]
authorization: {
  token: (s3
cret
)
}
)",
       .connect = R"({"verbose":false,"auth_token":"s3\ncret\n"})"},
      {.title = "subject mappings, a system account, and no_auth_user",
       .config = kListen + kCluster + R"(
mappings = { dir: shelf, "orders.*": [ { destination: "orders.v2.$1", weight: 50% } ] }
accounts { SYS { users = [ { user: admin, password: a } ] }
           APP { mappings { old: new }, users = [ { user: app, password: s3cret } ] } }
system_account: SYS
no_auth_user: app
)",
       .connect = R"({"verbose":false})"},
      {.title = "operator mode: accounts were pushed to a resolver with a relative directory",
       .config = kListen + kCluster + R"(
operator: './operator.jwt'
system_account: @sys@
resolver_preload: { @sys@: @sys_jwt@ }
resolver { type: full, dir: './jwt', allow_delete: false, interval: "2m", limit: 1000 }
)",
       .files =
           {{"operator.jwt",
             "-----BEGIN NATS OPERATOR JWT-----\n@op_jwt@\n------END NATS OPERATOR JWT------\n"},
            {"jwt/@acme@.jwt", "@acme_jwt@"}},
       .connect = R"({"verbose":false,"jwt":"@ann_jwt@","sig":"@sign ann@"})"},
  };
}

support::JwtIssuer operator_and_accounts() {
  const std::string account =
      R"("type":"account","version":2,"limits":{"subs":-1,"data":-1,"payload":-1,"imports":-1,"exports":-1,"wildcards":true,"conn":-1,"leaf":-1}}})";
  support::JwtIssuer jwt_issuer;
  for (
      const auto& line :
      {std::string("key| op operator"),
       std::string("key| sys account"),
       std::string("key| acme account"),
       std::string("key| ann user"),
       // All servers must get the same JWTs, whenever their files are written.
       std::string(
           R"(jwt| op_jwt by op {"sub":"@op@","iat":1,"name":"O","nats":{"type":"operator","version":2,"system_account":"@sys@"}})"),
       R"(jwt| sys_jwt by op {"sub":"@sys@","iat":1,"name":"SYS","nats":{)" + account,
       R"(jwt| acme_jwt by op {"sub":"@acme@","iat":1,"name":"ACME","nats":{)" + account,
       std::string(
           R"(jwt| ann_jwt by acme {"sub":"@ann@","name":"ann","nats":{"type":"user","version":2,"subs":-1,"data":-1,"payload":-1}})")}) {
    if (!jwt_issuer.define(line)) throw std::runtime_error("no definition: " + line);
  }
  return jwt_issuer;
}

}  // namespace e2e
