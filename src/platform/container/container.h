// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "platform/executor.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

// Container and image data reported by a container runtime. No I/O.
//
// These types normalize the differences between Docker and Podman. Podman reports StopSignal 12
// instead of SIGUSR2, reports a stopping container as not running, adds its own environment
// variables, returns null for empty lists, and never reports whether an address was requested
// explicitly.
namespace platform {

// A container's configuration and state, parsed from the Docker API response to
// /containers/NAME/json.
struct Container {
  std::string id;
  std::string name = {};                  // without the leading slash
  std::string image = {};                 // image ID: "sha256:5f0c…"
  std::string image_name = {};            // image reference as requested: "nats:2.10.27"
  bool running = false;                   // has a process, even if it is exiting
  int restarts = 0;                       // number of automatic restarts by the runtime
  int pid = 0;                            // host PID of the container's init process
  std::uint64_t started = 0;              // start time in ns since 1970
  std::string started_text = {};          // start time as text
  std::vector<std::string> command = {};  // binary and arguments
  std::map<std::string, std::string> labels = {};
  base::Json response = {};  // the complete response

  bool operator==(const Container&) const = default;
};

Container read_container(const base::Json& response);

// Returns `container` without the labels that it inherited from `image` (Docker API:
// /images/ID/json). Labels tell natsctl which systemd unit or Compose file to modify, so an image's
// author must not be able to set them (invariant I30).
Container without_image_labels(Container container, const base::Json& image);

// Returns the value of a label, or an empty string if it is not set.
std::string label_of(const Container& container, const std::string& name);

// Returns the ID of the container's init process. The ID includes the start time because PIDs are
// reused.
base::ProcessId process_of(const Container& container);

// Returns the directory in which the container's command starts.
plan::fs::path working_directory_of(const Container& container);

std::map<std::string, std::string> environment_of(const Container& container);

// Returns false for a container that has only been created.
bool has_ever_started(const Container& container);

// A container port and the host address that it is published on.
struct PublishedPort {
  int container_port = 0;
  plan::Address host_address;  // bind address: "0.0.0.0" for all interfaces
};

std::vector<PublishedPort> published_ports(const Container& container);

// Returns the container's IP addresses in all networks that it is attached to. Empty if the
// container uses host networking or is not running.
std::vector<std::string> addresses_of(const Container& container);

// Returns the gateway address of the container's first network, which is the host's address in that
// network. Returns an empty string if there is none.
std::string gateway_of(const Container& container);

// Returns the container's IPv4 addresses that a replacement container can reuse, keyed by network
// name. Only user-defined networks are included, because the others do not support static
// addresses.
std::map<std::string, std::string> addresses_by_network(const Container& container);

bool has_host_network(const Container& container);

// Returns whether a network is user-defined, and so supports static addresses. Built-in networks
// include "bridge", "host", "none" and "podman".
bool is_user_defined_network(const std::string& name);

// Returns the normalized stop signal: "12" and "USR2" both become "SIGUSR2". Defaults to SIGTERM.
std::string stop_signal_of(const Container& container);

// Returns the restart policy, such as {"Name": "always", "MaximumRetryCount": 0}. The name is "no"
// if none is set.
base::Json restart_policy_of(const Container& container);
bool has_restart_policy(const Container& container);  // true unless the policy is "no"

// Returns whether each start of the server needs a new container, as with Quadlet or --rm.
bool is_recreated_at_start(const Container& container, const plan::ExecutorSpec& spec);

// Returns the mount points of volumes and host directories. All other files are deleted with the
// container. So are the anonymous volumes of a container that is recreated at each start.
std::vector<std::string> persistent_directories(const Container& container,
                                                const plan::ExecutorSpec& spec);

// Returns whether the path is in a volume, a bind mount or a tmpfs.
bool is_mounted(const Container& container, const plan::fs::path& path);

inline constexpr const char* kUnitLabel = "PODMAN_SYSTEMD_UNIT";

// Returns the systemd unit that the container's label names, or an empty string. See
// find_owning_unit().
// Source: podman-generate-systemd(1), podman-systemd.unit(5).
std::string unit_of(const Container& container);

// A system that creates a container from its own specification, and replaces it when it stops.
struct Orchestrator {
  std::string name;    // "Docker Swarm"
  std::string remedy;  // how to change the server instead, as a sentence
  // The name that the container has in the specification, such as its Swarm service. Unlike the
  // container's own name, it stays the same when the container is replaced.
  std::string task;
};

// Returns the orchestrator that manages the container, according to its labels.
std::optional<Orchestrator> orchestrator_of(const Container& container);

// The Compose service that a container belongs to, according to its labels.
// Source: compose-spec labels, pkg/api/labels.go.
struct ComposeService {
  std::string project;
  std::string service;
  // The directory and files that the project was started with, as absolute paths.
  plan::fs::path directory = {};
  std::vector<plan::fs::path> files = {};      // later files take precedence; empty if unknown
  std::vector<plan::fs::path> env_files = {};  // from --env-file; if empty, .env is used
};

std::optional<ComposeService> compose_of(const Container& container);

// podman-compose sets the labels of Docker Compose too, but has other commands.
bool is_from_podman_compose(const Container& container);

// Strips the tag and digest from an image reference: "example.com:5000/nats:2.10" ->
// "example.com:5000/nats".
std::string repository_of(const std::string& image);

// Returns whether two names refer to the same image, such as "nats:2.10" and
// "docker.io/library/nats:2.10".
bool is_same_image(const std::string& one, const std::string& other);

// Normalizes an image ID by adding the prefix "sha256:" if it is missing.
std::string image_id(const std::string& id);

// Returns the first twelve digits of an ID, for display.
std::string short_id(const std::string& id);

// Converts a raw container log stream to plain text by removing the eight-byte frame headers.
// Source: Docker Engine API, "Attach to a container", stream format.
std::string text_of_logs(const std::string& raw);

}  // namespace platform
