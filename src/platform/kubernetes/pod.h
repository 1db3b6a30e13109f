// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "platform/executor.h"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

// Pods and StatefulSets as reported by Kubernetes, and the annotations that natsctl stores in the
// StatefulSet. Pure.
//
// Source: kubernetes.io/docs/reference/kubernetes-api (v1 Pod, apps/v1 StatefulSet)
namespace platform {

constexpr const char* kOnDelete = "OnDelete";

struct Pod {
  std::string name;
  std::string uid = {};
  std::string image = {};         // image of the server's container in the Pod's spec
  std::string node_name = {};     // the Kubernetes node
  std::string address = {};       // Pod IP
  std::string revision = {};      // revision of the StatefulSet's template that it was created from
  bool terminating = false;       // deleted, but still existing
  bool running = false;           // the server's container has a process
  bool ready = false;             // Services send clients to it
  std::string container_id = {};  // ID of that container: "containerd://5f0c…"
  std::string started_text = {};  // start time for display
  int restarts = 0;               // number of automatic restarts by the kubelet
  std::string message = {};       // why the server is not running, in the API's words
  std::string reason = {};        // reason code of that: "ImagePullBackOff", "Unschedulable"
  bool exited = false;            // the server ran before and is not running now
  std::chrono::seconds grace_period{};  // from its deletion until the kubelet kills its processes
  base::Json object = {};               // the complete object

  bool is_serving() const { return ready && !terminating; }
};

Pod read_pod(const base::Json& object, const std::string& container);

// Identifies the process by its container, because PIDs are local to the Pod.
base::ProcessId process_of(const Pod& pod);

// Returns the signal's name in `nats-server --signal`. The first process of a container cannot be
// killed from inside the container, but it can be interrupted.
// Source: nats-server server/const.go, commands
const char* signal_name(Signal signal);

// Returns whether the image cannot be pulled or cannot be started.
bool is_image_error(const Pod& pod);

// Returns whether Kubernetes prepares the first start of the server, and has met no obstacle.
bool is_starting(const Pod& pod);

struct StatefulSet {
  std::string name = {};
  int replicas = 0;
  std::string image = {};     // image of the server's container in the template
  std::string revision = {};  // revision of the current template, which new Pods get
  std::string strategy = {};  // type of the update strategy
  bool is_observed = false;   // the controller has processed the current template
  base::Json object = {};

  std::string selector() const;  // label selector of its Pods: "app=nats,tier=core"
};

StatefulSet read_stateful_set(const base::Json& object, const std::string& container);

// Returns whether the StatefulSet of this name owns the object. A name or a label proves nothing.
bool belongs_to(const base::Json& object, const std::string& stateful_set);

// Returns whether a text is a valid name of an object. The API server does not verify the names in
// annotations and in some fields.
bool is_object_name(const std::string& text);

// Return the StatefulSet ("nats") and the ordinal (2) of the Pod "nats-2".
std::string stateful_set_of(const std::string& pod);
int ordinal_of(const std::string& pod);

// Releases of one Pod. Stored in the annotation natsctl/POD of its StatefulSet, where every
// operator finds them.
struct PodRecord {
  std::map<std::string, std::string> releases = {};  // images of the staged releases, by version
  // versions of the images that staging has replaced by another image of the same version
  std::map<std::string, std::string> replaced = {};
  std::string active = {};  // release that was last adopted or activated

  void stage(const std::string& version, const std::string& image);

  bool operator==(const PodRecord&) const = default;
};

base::Result<PodRecord> read_record(const StatefulSet& set, const std::string& pod);
base::Result<PodRecord> read_record(const base::Json& object, const std::string& pod);
base::Json to_json(const PodRecord& record);
std::string record_key(const std::string& pod);

// Expands the known variables in a text such as "$(POD_NAME).nats".
// Source: kubernetes.io, "Define Dependent Environment Variables".
std::string expanded(std::string text, const std::map<std::string, std::string>& variables);

// Returns the staged release with this image; empty if there is none.
std::string release_of(const PodRecord& record, const std::string& image);

// Returns the release that the next Pod gets, which is that of the template. Empty if natsctl does not
// manage the Pod yet, or does not know the image.
std::string active_release(const StatefulSet& set, const PodRecord& record);

// Returns whether the container's preStop hook starts lame duck mode.
// Source: k8s/helm/charts/nats, stateful-set.
bool has_lame_duck_prestop(const base::Json& container);

// Returns a container of a Pod's or template's spec; null if it does not exist.
const base::Json& container_in(const base::Json& spec, const std::string& name);

// Returns the container named "nats", as in the official chart, else one with a NATS image.
std::string server_container(const base::Json& spec);

// Returns the metadata with which `kubectl drain` and the Cluster Autoscaler evict a Pod that nothing would
// replace. Both ask for a controlling owner. A StatefulSet would disown a Pod that lacks its labels.
base::Json evictable(base::Json metadata,
                     const std::string& kind,
                     const std::string& name,
                     const std::string& uid);

// Returns the mount points of volumes that outlive the Pod.
std::vector<std::string> persistent_directories(const Pod& pod, const std::string& container);

}  // namespace platform
