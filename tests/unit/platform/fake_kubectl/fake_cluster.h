// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/files.h"
#include "base/json.h"

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

// State of the fake Kubernetes cluster, as files of a directory: DIRECTORY/pods/nats-0.json.
// DIRECTORY/images.json maps images to binaries. Must be used by one process at a time.
namespace fake {

class FakeCluster {
 public:
  explicit FakeCluster(std::filesystem::path dir);

  std::optional<base::Json> find(const std::string& kind, const std::string& name) const;
  std::vector<base::Json> all(const std::string& kind) const;
  base::Json write(const std::string& kind, base::Json object);  // returned with its new version
  void erase(const std::string& kind, const std::string& name);

  // Returns the content of DIRECTORY/NAME: "version" has the response to /version, "denied" has lines
  // such as "get secrets nats-users" or "delete pods", and any text in "outage" stops the API server.
  // Any text in "token" fails each request with 401, but "expired" only the next one.
  // For trial Pods, "max-pods" is a quota, "only-memory" the one limit that is admitted, and
  // "trial-status" replaces their status. "required-label" is an admission policy for all Pods, and
  // "injection" is merged into a dry run. The node of the server Pods matches no nodeSelector.
  std::string setting(const std::string& name) const;
  bool allows(const std::string& verb, const std::string& resource) const;

  // Runs the controllers and the kubelet: creates missing Pods, restarts exited ones, and removes
  // deleted ones that have exited.
  void work();

  void end_pod(base::Json pod, const base::Json& grace);
  bool is_running(const base::Json& pod) const;  // its server, regardless of the status
  void signal(const base::Json& pod, int number) const;
  std::string log_of(const base::Json& pod, std::size_t max_lines) const;
  std::string program_of(const base::Json& pod) const;
  void end_all();  // stops all servers; blocks until they have exited

 private:
  void work_on(const base::Json& set);
  void reconcile_pod(base::Json pod);
  void run(base::Json pod);
  void mount_secrets(const base::Json& pod) const;
  std::filesystem::path file_of(const std::string& kind, const std::string& name) const;

  std::filesystem::path dir_;
  base::FileLock alone_;
};

// Applies a merge patch. Lists of named objects are merged by name.
base::Json merged(const base::Json& object, const base::Json& change);

}  // namespace fake
