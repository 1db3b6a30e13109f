// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/scenario/simulation/simulation.h"

namespace simulation {

// The namespace "default" with the StatefulSet "nats": an API server, the StatefulSet controller with the
// strategy OnDelete, and a kubelet. The servers run in the World. natsctl uses it through its real executor.
//
// An image's tag is its version, optionally followed by a dash and a defect of ../README.md. The tag "missing"
// cannot be pulled, and no node has 1000 CPUs. There are no temporary Pods, Services or volumes.
class Kubernetes {
 public:
  struct Pod {
    std::string uid;
    std::string revision;
    base::Json pod_template;
    base::WallTime created;
    std::string waiting = "ContainerCreating";  // the reason; empty while the container runs
    int starts = 0;
    int failures = 0;  // recent ones, which determine the backoff
    base::WallTime started = {};
    base::WallTime next_start = {};
    base::WallTime next_sync = {};  // of the mounted files
    base::Json last_exit = {};
    std::optional<base::WallTime> deleted = {};
    bool is_ready = false;
  };

  struct Event {
    base::WallTime time;
    std::string reason;
    std::string message;
    bool is_warning;
  };

  std::map<std::string, Pod> pods;
  std::vector<Event> events;
  std::set<std::string> unschedulable;  // names of Pods for which no node has room
  std::set<std::string> crashing;       // names of Pods whose server crashes after five seconds
  std::vector<std::string> requests;    // "200 GET /api/…"
  // Called before natsctl makes a server load this config.
  std::function<void(const Host&, const base::Result<config::ServerConfig>& next)> before_load =
      [](const auto&, const auto&) {};

  Kubernetes(Simulation& simulation, fs::path directory);

  // Each creates the object if necessary, and does nothing if it is unchanged. `resource` is "secrets" or "configmaps".
  void apply_data(const std::string& resource,
                  const std::string& name,
                  const std::map<std::string, std::string>& data);
  void apply_stateful_set(int replicas, const base::Json& pod_template);
  void annotate(const std::string& key, const std::string& value);
  void delete_pod(const std::string& name);

  const base::Json& stateful_set() const { return objects_.at("statefulsets/nats"); }

  int replicas() const { return static_cast<int>(stateful_set()["spec"]["replicas"].integer()); }

  base::Json list_pods() const;
  std::string read_mounted_file(const std::string& pod, const std::string& path) const;

 private:
  net::HttpResponse respond(const net::HttpRequest& request);
  base::Result<base::Json> serve(const net::HttpRequest& request,
                                 const std::string& key,
                                 const std::string& query);
  base::Result<base::Json> serve_pod(const net::HttpRequest& request, const std::string& name);
  base::Json list(const std::string& resource, const std::string& selector) const;
  base::Json run_trial(base::Json pod);
  base::CommandResult run_kubectl(const std::vector<std::string>& argv);
  base::CommandResult run_server(const std::string& pod,
                                 const std::string& image,
                                 const std::vector<std::string>& args,
                                 const std::map<std::string, std::string>& environment) const;
  const base::Json& store(const std::string& key, base::Json object);

  void sync();
  void sync_pod(const std::string& name, Pod& pod);
  void start_container(const std::string& name, Pod& pod);
  void record_exit(Pod& pod, int code) const;
  void mount_files(const std::string& pod, const base::Json& spec) const;
  std::map<std::string, std::string> environment_of(const std::string& pod,
                                                    const base::Json& spec) const;
  base::Json to_json(const std::string& name, const Pod& pod) const;

  World& world_;
  const fs::path directory_;
  std::map<std::string, base::Json> objects_;  // by "resource/name"; has no member Pods
  std::map<std::string, std::string> logs_;    // of the trial Pods
  std::int64_t version_ = 0;
  std::int64_t stateful_set_version_ = 0;
  std::size_t ready_ = 0;
};

}  // namespace simulation
