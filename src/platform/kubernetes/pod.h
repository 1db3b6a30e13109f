// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "platform/executor.h"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

// Pods and StatefulSets as reported by Kubernetes, and the annotations that natsctl stores on the
// StatefulSet. No I/O.
//
// Source: kubernetes.io/docs/reference/kubernetes-api (v1 Pod, apps/v1 StatefulSet)
namespace platform {

constexpr const char* kOnDelete = "OnDelete";

struct Pod {
  std::string name;
  std::string uid = {};
  std::string image = {};               // image of the server's container in the Pod's spec
  std::string node_name = {};           // the Kubernetes node
  std::string address = {};             // Pod IP
  std::string revision = {};            // template revision that the Pod was created from
  bool terminating = false;             // marked for deletion
  bool running = false;                 // the server's container is running
  bool ready = false;                   // Services route clients to the Pod
  std::string container_id = {};        // ID of the server's container: "containerd://5f0c…"
  std::string started_text = {};        // start time for display
  int restarts = 0;                     // number of automatic restarts by the kubelet
  std::string message = {};             // why the server is not running, as reported by the API
  std::string reason = {};              // reason code: "ImagePullBackOff", "Unschedulable"
  bool exited = false;                  // the server ran before and is not running now
  std::chrono::seconds grace_period{};  // time from deletion until the kubelet kills the Pod
  base::Json object = {};               // the full Pod object from the API server

  bool is_serving() const { return ready && !terminating; }
};

Pod read_pod(const base::Json& object, const std::string& container);

// Returns the status of the named container in a Pod object, or null if it has none yet.
const base::Json& container_status(const base::Json& object, const std::string& container);

// Returns an ID for the server process. It is derived from the Pod's UID and the container ID,
// because PIDs are local to the Pod.
base::ProcessId process_of(const Pod& pod);

// Returns whether `id` is a current or former server of this Pod, and not of an earlier Pod.
bool has_run_in(const base::ProcessId& id, const Pod& pod);

// Returns the signal's name for `nats-server --signal`. Signal::kill maps to an interrupt, because
// PID 1 cannot be killed from inside its container.
// Source: nats-server server/const.go, commands
const char* signal_name(Signal signal);

// Returns whether the image cannot be pulled or cannot be started.
bool is_image_error(const Pod& pod);

// Returns whether the Pod is starting up for the first time, with no errors so far.
bool is_starting(const Pod& pod);

struct StatefulSet {
  std::string name = {};
  int replicas = 0;
  std::string image = {};     // image of the server's container in the template
  std::string revision = {};  // revision of the current template, which new Pods get
  std::string strategy = {};  // type of the update strategy
  int partition = 0;          // of a RollingUpdate: the number of Pods that it leaves out
  bool is_observed = false;   // Kubernetes has processed the current template
  base::Json object = {};

  std::string selector() const;  // label selector of its Pods: "app=nats,tier=core"

  // Pods are numbered from spec.ordinals.start, and their index counts from 0.
  std::string pod_name(int index) const;
  int index_of(const std::string& pod) const;
  bool has_pod(const std::string& pod) const;  // whether the Pod is one of the desired replicas
};

StatefulSet read_stateful_set(const base::Json& object, const std::string& container);

// Returns whether `object` has an owner reference to the named StatefulSet. Names and labels are
// not trusted.
bool belongs_to(const base::Json& object, const std::string& stateful_set);

// Returns whether `text` is a valid Kubernetes object name. Use this for names read from
// annotations and other fields that the API server does not validate.
bool is_object_name(const std::string& text);

// These functions split a Pod name such as "nats-2" into its StatefulSet ("nats") and ordinal (2).
std::string stateful_set_of(const std::string& pod);
int ordinal_of(const std::string& pod);

// The nats-server images that have been staged (verified and made ready for use) for one Pod.
// Stored in the StatefulSet's natsctl/POD annotation so that every operator can see them.
struct PodRecord {
  std::map<std::string, std::string> releases = {};  // images of the staged releases, by version
  // Images that natsctl prepared earlier and then replaced with a different image of the same
  // nats-server version. Maps each image to its version.
  std::map<std::string, std::string> replaced = {};
  std::string active = {};  // version most recently selected for the Pod

  void stage(const std::string& version, const std::string& image);

  bool operator==(const PodRecord&) const = default;
};

base::Result<PodRecord> read_record(const StatefulSet& set, const std::string& pod);
base::Result<PodRecord> read_record(const base::Json& object, const std::string& pod);
base::Json to_json(const PodRecord& record);
std::string record_key(const std::string& pod);

// Replaces each $(NAME) reference in `text` with its value from `variables`. References to unknown
// variables are left unchanged.
// Source: kubernetes.io, "Define Dependent Environment Variables".
std::string expanded(std::string text, const std::map<std::string, std::string>& variables);

// Returns the nats-server version that `record` lists for `image`, or an empty string if the image
// is not listed.
std::string release_of(const PodRecord& record, const std::string& image);

// Returns the nats-server version of the image in the StatefulSet's Pod template, which the Pod
// will run when it is recreated. Empty if natsctl does not manage the Pod yet or does not recognize
// the image.
std::string active_release(const StatefulSet& set, const PodRecord& record);

// Returns whether the container's preStop hook starts lame duck mode.
// Source: k8s/helm/charts/nats, stateful-set.
bool has_lame_duck_prestop(const base::Json& container);

// Returns the PID file that the preStop hook passes to `nats-server --signal`; empty if none.
std::string prestop_pid_file(const base::Json& container);

// Returns the process argument for `nats-server --signal` in the container: `pid_file` if it is
// set, else the PID file in the preStop hook, else "1". The server is not PID 1 if the containers
// share a process namespace, as they do with the official chart's reloader.
std::string signal_target(const base::Json& container, const plan::fs::path& pid_file);

// Returns the named container from a Pod or template spec, or null if it does not exist.
const base::Json& container_in(const base::Json& spec, const std::string& name);

// Returns the container's most specific volume mount that contains `file`, or nullptr.
const base::Json* find_mount(const base::Json& container, const plan::fs::path& file);

// Returns the name of the server's container: "nats" if it exists, as in the official chart,
// otherwise the first container with a NATS image.
std::string server_container(const base::Json& spec);

// Adds the metadata that `kubectl drain` and the Cluster Autoscaler need in order to evict a
// standalone Pod, and returns the result. Both require a controller owner reference, which is built
// from `kind`, `name` and `uid`. The owner must not be the StatefulSet, which would orphan any Pod
// that does not match its selector.
base::Json with_eviction_metadata(base::Json metadata,
                                  const std::string& kind,
                                  const std::string& name,
                                  const std::string& uid);

// Returns the mount points of volumes that outlive the Pod.
std::vector<std::string> persistent_directories(const Pod& pod, const std::string& container);

}  // namespace platform
