// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "platform/kubernetes/template_sources.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// Digests of what a server gets from its Pod template, ConfigMaps and Secrets. They show which object
// has changed, and whether a change was reverted. Each is salted with the UID of its object, so only
// a user who can read a Secret could guess its values from an annotation. No I/O.
namespace controller {

using Digests = std::map<std::string, std::string>;

// Everything that decides which clients a server accepts. Renewing a certificate for the same names
// from the same issuer does not change it.
struct Inputs {
  std::string container = {};  // the image, the arguments and the definitions of the variables
  Digests files = {};          // by object: "ConfigMap nats-config"
  Digests variables = {};      // by object and key: "Secret passwords/app"
  std::string access = {};     // the settings for authentication; empty if the config is unreadable

  base::Json to_json() const;
  static Inputs from_json(const base::Json& json);

  bool operator==(const Inputs&) const = default;
};

// The mounted certificates that have a private key.
struct Certificates {
  std::string digest = {};
  std::optional<base::WallTime> expiry = {};  // the earliest; nullopt if there are none
  bool are_valid = true;                      // all are within their validity period
};

// `spec` is that of a Pod or its template. `access` is config::access_text() of its config, if known.
Inputs read_inputs(const base::Json& spec,
                   const std::vector<platform::ServerSource>& sources,
                   const std::string& access);
Certificates read_certificates(const std::vector<platform::ServerSource>& sources);

std::string short_digest(const base::Json& value);

// Returns the objects with an entry that is in both maps, but differs.
std::vector<std::string> changed_objects(const Digests& before, const Digests& after);

// Returns the objects that differ, including "the Pod template".
std::vector<std::string> changed_objects(const Inputs& before, const Inputs& after);

}  // namespace controller
