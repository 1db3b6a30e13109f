// SPDX-License-Identifier: Apache-2.0
#include "plan/plan_schema.h"

namespace plan {

namespace {

// A shell command, without variable expansion: ${…} and {…} belong to the shell.
Codec<std::string> command_value() {
  auto codec = text_value();
  codec.read = [](std::string& value, const base::Yaml& yaml, Source&) { value = yaml.text(); };
  codec.write = [](const std::string& value, const fs::path&) { return base::Json(value); };
  return codec;
}

// Returns the keys of one secret: NAME_file, NAME_env, NAME_command.
MapSchema<Secret> secret_keys(const std::string& name, const std::string& what) {
  return {
      key<Secret>(name + "_file", &Secret::file, path_value(), "File whose first line is " + what),
      key<Secret>(name + "_env",
                  &Secret::variable,
                  text_value(),
                  "Environment variable that contains " + what),
      key<Secret>(name + "_command",
                  &Secret::command,
                  command_value(),
                  "Local shell command whose first line of output is " + what)};
}

void add_secret(MapSchema<Auth>& schema,
                const std::string& name,
                Secret Auth::* secret,
                const std::string& what) {
  for (auto& row : lifted<Auth>(secret_keys(name, what), secret))
    schema.push_back(std::move(row));
}

MapSchema<Auth> make_auth_schema() {
  MapSchema<Auth> schema{
      key<Auth>("context",
                &Auth::context,
                text_value(),
                "nats CLI context that supplies any values not set here"),
      key<Auth>("user", &Auth::user, text_value(), "User name that natsctl connects as"),
  };

  add_secret(schema, "password", &Auth::password, "the password");
  add_secret(schema, "token", &Auth::token, "the token");
  add_secret(schema, "nkey", &Auth::nkey, "the user's NKey seed");
  schema.push_back(key<Auth>("creds",
                             &Auth::creds,
                             path_value(),
                             "Credentials file containing a JWT and seed, or a directory with one "
                             "*.creds file per account"));

  schema.push_back(
      key<Auth>("ca", &Auth::ca, path_value(), "CA certificates used to verify the servers (PEM)"));
  schema.push_back(key<Auth>(
      "cert", &Auth::cert, path_value(), "Client certificate that natsctl presents (PEM)"));
  schema.push_back(
      key<Auth>("key", &Auth::key, path_value(), "Private key for the client certificate (PEM)"));
  schema.push_back(
      key<Auth>("tls_name",
                &Auth::tls_name,
                text_value(),
                "Host name to expect in the server certificates; default: the host in the server's "
                "address, or the name the server presents when reached through ssh or Kubernetes"));
  schema.push_back(key<Auth>("tls_required",
                             &Auth::tls_required,
                             flag_value(),
                             "Connect to client ports only with TLS, as with a `tls://` URL; "
                             "implied by `ca`, `cert` and `tls_name`"));
  return schema;
}

}  // namespace

const MapSchema<Auth>& auth_map() {
  static const MapSchema<Auth> schema = make_auth_schema();
  return schema;
}

}  // namespace plan
