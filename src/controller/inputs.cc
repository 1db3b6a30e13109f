// SPDX-License-Identifier: Apache-2.0
#include "controller/inputs.h"

#include "base/digest.h"
#include "base/text.h"
#include "net/certificate.h"

#include <algorithm>
#include <chrono>
#include <sstream>

namespace controller {

namespace {

using base::Json;
using platform::ServerSource;

bool is_private_key(const std::string& text) {
  return base::trim(text).starts_with("-----BEGIN") && text.contains("PRIVATE KEY-----");
}

// A TLS Secret also holds the CA, under the name ca.crt.
std::optional<net::Certificate> own_certificate(const ServerSource& source,
                                                const std::string& path) {
  const bool has_key = std::ranges::any_of(
      source.files, [](const auto& file) { return is_private_key(file.second); });
  if (!has_key || plan::fs::path(path).stem() == "ca") return std::nullopt;
  const auto certificate = net::certificate_in(source.files.at(path));
  return certificate ? std::optional(*certificate) : std::nullopt;
}

// Returns the part of a file that a renewal keeps.
Json without_renewal(const ServerSource& source, const std::string& path) {
  const auto& text = source.files.at(path);
  const auto certificate = own_certificate(source, path);
  if (!certificate) return is_private_key(text) ? Json() : Json(text);
  std::vector<std::string> identity = {certificate->issuer};
  identity.insert(identity.end(), certificate->purposes.begin(), certificate->purposes.end());
  identity.insert(identity.end(), certificate->hosts.begin(), certificate->hosts.end());
  for (const auto& subject : net::subjects_in(text))
    identity.push_back(subject);
  return identity;
}

base::WallTime expiry_of(const net::Certificate& certificate) {
  std::istringstream in(certificate.expires_at);
  std::chrono::sys_seconds time{};
  in >> std::chrono::parse("%b %e %T %Y", time);
  return time;
}

Json to_object(const Digests& digests) {
  return Json(Json::Object(digests.begin(), digests.end()));
}

Digests to_digests(const Json& json) {
  Digests digests;
  for (const auto& [name, digest] : json.fields())
    digests[name] = digest.text();
  return digests;
}

}  // namespace

std::string short_digest(const Json& value) {
  constexpr std::size_t kDigits = 12;
  return base::sha256(value.dump()).substr(0, kDigits);
}

Inputs read_inputs(const Json& spec,
                   const std::vector<ServerSource>& sources,
                   const std::string& access) {
  const auto server = platform::server_container(spec);
  const auto& container = platform::container_in(spec, server);
  auto definition = Json::array();
  for (const auto* field : {"image", "command", "args", "env", "envFrom"})
    definition.push(container[field]);
  Inputs inputs{.container = short_digest(definition)};

  // With pinned certificates, peers reject a new key.
  const bool has_pins = std::ranges::any_of(sources, [](const ServerSource& source) {
    return std::ranges::any_of(
        source.files, [](const auto& file) { return file.second.contains("pinned_certs"); });
  });
  auto salted_access = Json(Json::Array{access});
  for (const auto& source : sources) {
    const auto& salt = source.object["metadata"]["uid"];
    salted_access.push(salt);
    auto files = Json::array();
    for (const auto& [path, text] : source.files)
      files.push(Json::Array{path, has_pins ? Json(text) : without_renewal(source, path)});
    if (!source.files.empty()) inputs.files[source.name] = short_digest(Json::Array{salt, files});
    for (const auto& [key, value] : source.variables)
      inputs.variables[source.name + "/" + key] = short_digest(Json::Array{salt, value});
  }
  if (!access.empty()) inputs.access = short_digest(salted_access);
  return inputs;
}

Certificates read_certificates(const std::vector<ServerSource>& sources) {
  Certificates all;
  auto digests = Json::array();
  for (const auto& source : sources) {
    for (const auto& [path, text] : source.files) {
      const auto certificate = own_certificate(source, path);
      if (!certificate) continue;
      digests.push(certificate->sha256);
      all.expiry = std::min(all.expiry.value_or(base::WallTime::max()), expiry_of(*certificate));
      all.are_valid &= certificate->is_current;
    }
  }
  if (all.expiry) all.digest = short_digest(digests);
  return all;
}

std::vector<std::string> changed_objects(const Digests& before, const Digests& after) {
  std::vector<std::string> objects;
  for (const auto& [name, digest] : after) {
    const auto object = name.substr(0, name.find('/'));
    if (before.contains(name) && before.at(name) != digest &&
        !std::ranges::contains(objects, object))
      objects.push_back(object);
  }
  return objects;
}

std::vector<std::string> changed_objects(const Inputs& before, const Inputs& after) {
  const auto joined = [](Inputs inputs) {
    inputs.files.merge(inputs.variables);
    return inputs.files;
  };
  auto objects = changed_objects(joined(before), joined(after));
  // Otherwise, the template uses other objects than before.
  if (before.container != after.container || (objects.empty() && before != after))
    objects.emplace_back("the Pod template");
  return objects;
}

Json Inputs::to_json() const {
  return Json::object({{"container", container},
                       {"files", to_object(files)},
                       {"variables", to_object(variables)},
                       {"access", access}});
}

Inputs Inputs::from_json(const Json& json) {
  return {json["container"].text(),
          to_digests(json["files"]),
          to_digests(json["variables"]),
          json["access"].text()};
}

}  // namespace controller
