// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "manifests/rendered.h"
#include "platform/kubernetes/template_sources.h"

#include <map>
#include <string>
#include <vector>

// A StatefulSet of NATS servers, with the ConfigMaps and Secrets that their container uses.
namespace manifests {

struct Source {
  enum class State {
    stored,    // as the cluster has it
    rendered,  // as the manifests have it
    unread,    // natsctl has no access, or it is yet to be generated
    missing,
  };

  State state = State::unread;
  base::Json object = {};  // null if it is unread or missing

  bool is_known() const { return state == State::stored || state == State::rendered; }
};

std::string name_of(const platform::ConfigSource& source);  // "Secret tls"

struct Workload {
  platform::StatefulSet set = {};
  std::string container = {};
  std::map<std::string, Source> sources = {};  // by name_of(); one that is absent is unread

  // The rest is set only if the workload comes from a snapshot.
  bool is_recorded = false;  // `set` is without_secrets()
  // The top-level keys of each config file, by name_of() its source, a slash and its key.
  std::map<std::string, std::vector<std::string>> outlines = {};
  // Where each user's password comes from: "$VARIABLE", or "the config".
  std::map<std::string, std::string> password_origins = {};

  const base::Json& pod_spec() const { return set.object["spec"]["template"]["spec"]; }

  const base::Json& server() const { return platform::container_in(pod_spec(), container); }

  std::string name_space() const { return set.object["metadata"]["namespace"].text(); }

  const Source& source(const platform::ConfigSource& name) const;
};

// Reads the sources of a StatefulSet of the cluster. `get` fails with ErrorCode::refused if it has no
// access to one, and with not_found if there is none. Any other error is returned.
base::Result<Workload> read_workload(const base::Json& stateful_set,
                                     const std::string& container,
                                     const platform::GetSource& get);

// Returns what `current` becomes when the manifests are applied. Sources that they do not have come
// from `get`. If they have a single NATS StatefulSet under another name, returns that one.
base::Result<Workload> apply(const Rendered& rendered,
                             const Workload& current,
                             const platform::GetSource& get);

// Returns the parts of a StatefulSet that a comparison needs. Variables, arguments and annotations may
// be secret, so each becomes a 16-bit digest: enough to notice a change, but not to recover the value.
// A variable whose name suggests a secret does not even get that.
base::Json without_secrets(const base::Json& stateful_set);

// Converts a workload to and from its form in a snapshot, which has no ConfigMap or Secret.
base::Json to_record(const Workload& workload);
Workload workload_from_record(const base::Json& record);

}  // namespace manifests
