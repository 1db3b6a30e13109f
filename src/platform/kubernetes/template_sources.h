// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "platform/server_context.h"

#include <functional>
#include <optional>
#include <string>
#include <vector>

// Reads the files and variables that a new Pod would get from the StatefulSet's template,
// ConfigMaps and Secrets. No Pod has to be running. Read-only.
namespace platform {

struct MountedFile {
  std::string text;
  base::Json source;  // the ConfigMap or Secret that holds the file
};

struct ConfigSource {
  std::string kind;  // "configmap" or "secret"
  std::string name;
};

struct FileKey {
  ConfigSource source;
  std::string key;
};

// Returns where a file of the server's container may be stored. No I/O.
std::vector<FileKey> keys_of_file(const StatefulSet& set,
                                  const plan::ExecutorSpec& spec,
                                  const plan::fs::path& path);

// A use of a ConfigMap or Secret by the server's container.
struct SourceReference {
  ConfigSource source;
  std::vector<std::string> keys;  // empty if it uses all of them
  bool is_optional = false;       // the Pod starts without it
  bool is_mounted = false;        // if false, it supplies variables
};

std::vector<SourceReference> find_source_references(const base::Json& spec);  // no I/O

// Returns the ConfigMaps and Secrets that hold the server's config file and environment variables.
// No I/O.
std::vector<ConfigSource> config_sources(const StatefulSet& set,
                                         const plan::ExecutorSpec& spec,
                                         const plan::fs::path& config);

// Returns every ConfigMap and Secret that `container` uses in the Pod template. Fails if any cannot
// be read, or if the container mounts files from another kind of source.
base::Result<std::vector<base::Json>> read_sources(Kubectl& kubectl,
                                                   const StatefulSet& set,
                                                   const std::string& container);

// A ConfigMap or Secret that the server's container uses.
struct ServerSource {
  std::string name;  // "Secret tls"
  base::Json object;
  std::map<std::string, std::string> files = {};      // contents, by path in the container
  std::map<std::string, std::string> variables = {};  // values, by key
};

// Returns the sources of the server's container in this Pod spec. Omits those that are missing or
// forbidden.
base::Result<std::vector<ServerSource>> read_server_sources(Kubectl& kubectl,
                                                            const base::Json& spec);

// Returns true if the data of a ConfigMap or Secret is known not to have changed since the Pod was
// created. A container that restarts later may still see the old files, so its start does not count.
bool is_unchanged_since_creation(Kubectl& kubectl, const base::Json& source, const Pod& pod);

// Returns true if the Pod is known to be up to date, meaning that recreating it would not change
// its spec, mounted files or environment variables.
bool has_current_sources(Kubectl& kubectl,
                         const StatefulSet& set,
                         const Pod& pod,
                         const std::string& container);

// Makes the kubelet update the Pod's mounted files now, instead of within two minutes. Best effort.
void request_file_sync(Kubectl& kubectl, const std::string& pod);

// Returns whether the Pod differs from the template only in the checksum/config annotation, which
// the official Helm chart derives from the config.
bool differs_only_in_config(Kubectl& kubectl, const StatefulSet& set, const Pod& pod);

// Reads a file mounted by the StatefulSet's Pod template. Returns nullopt if the file does not come
// from a ConfigMap or Secret.
base::Result<std::optional<MountedFile>> read_mounted_file(Kubectl& kubectl,
                                                           const StatefulSet& set,
                                                           const plan::ExecutorSpec& spec,
                                                           const plan::fs::path& file);

// Returns the server's arguments, environment and working directory as defined in the StatefulSet's
// Pod template.
base::Result<ServerContext> read_template_context(Kubectl& kubectl,
                                                  const StatefulSet& set,
                                                  const plan::ExecutorSpec& spec);

// The same with the ConfigMaps and Secrets that `get` returns.
using GetSource = std::function<base::Result<base::Json>(const ConfigSource&)>;
base::Result<ServerContext> read_template_context(const GetSource& get,
                                                  const StatefulSet& set,
                                                  const plan::ExecutorSpec& spec);

// The same for a Pod, or for a Pod template by itself.
base::Result<ServerContext> read_pod_context(Kubectl& kubectl, const base::Json& pod);

}  // namespace platform
