// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "findings/finding.h"
#include "platform/container/added_files.h"
#include "platform/container/compose_changes.h"
#include "platform/container/compose_file.h"
#include "platform/container/compose_host.h"
#include "platform/container/container_restart.h"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace platform {

// Read access to the files in a container. See added_files.h.
struct ContainerContents {
  std::function<base::Result<std::string>(const plan::fs::path&)> read;
  std::function<base::Result<AddedFiles>()> find_added;
};

// Keeps a container in sync with its Compose project (invariant I26): natsctl edits the image in the
// project's files, and Compose recreates the container.
//
// An instance caches what it reads, so use it for a single executor operation. All methods except
// set_image() are read-only. Not thread-safe.
class ComposeProject {
 public:
  // Sets up access to the Compose project of `container`, which must have Compose labels.
  // `containers` lists all containers on the host (Docker API: /containers/json?all=1).
  ComposeProject(const plan::Node& node,
                 Container container,
                 base::Json containers,
                 ContainerContents contents);

  // Returns findings if Compose cannot recreate the container, or if doing so would change anything
  // besides the image.
  findings::Findings audit();

  // Reports problems that prevent setting `image` in the project's files, or recreating the
  // container with it.
  findings::Findings audit_image(const std::string& image);

  // Describes how natsctl will edit the Compose files to use `image`, such as "compose.yaml: image
  // nats:2.9.10 → nats:2.10.27", or states that it will leave them unchanged.
  std::string describe_edit(const std::string& image);

  // Whether an image change is an upgrade or a downgrade. This matters when several services share
  // an image through a YAML anchor or a variable. The shared value is updated when the first
  // service is upgraded or the last one is downgraded, so the files never specify an older version
  // than any server is running.
  enum class Direction { newer, older };

  // Sets the service's image in the project's files. Undoes the edit and fails if Compose then uses
  // a different image. Idempotent.
  base::Result<void> set_image(const std::string& image, Direction direction);

  // Returns whether any setting other than the image has changed in the Compose files since the
  // container was created.
  bool has_pending_changes();

  // Returns the inline configs and secrets that the container has with another content, or not at
  // all, and that its next start gets from Compose. Empty if Compose cannot recreate the container.
  Files find_pending_files();

  // Returns whether Compose copies this file into the container.
  bool supplies(const plan::fs::path& file);

  // Fails if Compose lacks a variable for the inline configs and secrets.
  base::Result<void> check_inline_files();

  // Fails if a container that Compose creates would lack a file which the server needs.
  base::Result<void> check_added_files();

  // Fails if the server needs something that only a start by Compose provides, so that neither
  // the engine's start nor a copy of the container will do.
  base::Result<void> check_start_without_compose();

  // Returns a restart job that starts the same container again.
  base::Result<RestartJob> plan_start();

  // Returns a restart job that uses Compose to recreate the container with `image`, even if the
  // project's files specify a different image. Fails if Compose cannot do this without affecting
  // other containers or losing files.
  base::Result<RestartJob> plan_recreation(const std::string& image);

  // Returns instructions and warnings for the operator to read before the next `docker compose up`.
  // Empty if that command would not affect the container. `newer_images` lists the images prepared
  // by natsctl that are newer than the running one.
  std::vector<std::string> manual_follow_ups(const std::vector<std::string>& newer_images);

 private:
  enum class Dependencies { included, omitted };

  // A planned edit to the image setting in a Compose project's files.
  struct Edit {
    ImageSource source;
    std::string value;  // equals source.value if no change is needed
  };

  base::Result<ImageSource> image_source();
  base::Result<Edit> plan_edit(const std::string& image);
  std::string short_name(const plan::fs::path& file) const;
  std::string edit_by_hand(const std::string& image);

  base::Result<base::Json> config();
  base::Result<std::string> configured_image();
  base::Result<Files> inline_contents();
  base::Result<Files> differing_files();
  bool has_hooks();
  bool has_inline_files();
  bool files_mention(const std::vector<std::string>& keys);
  base::Result<void> check_recreation();
  findings::Finding unavailable_finding(const base::Error& cause);
  base::Result<RestartJob> compose_job(const std::string& image,
                                       const std::vector<std::string>& recreation);
  bool has_changed_settings();
  base::Result<std::string> override_for(const std::string& image);
  base::Result<bool> has_same_hash();
  std::vector<std::string> up_arguments(Dependencies dependencies) const;
  base::Result<ComposeEffect> dry_run(const std::string& image, Dependencies dependencies);

  plan::Node node_;
  Container container_;
  ComposeService service_;
  base::Json containers_;
  ContainerContents contents_;
  ComposeHost host_;
  std::optional<base::Json> config_;  // output of `docker compose config`; loaded lazily
  std::string unset_variable_;        // one that `config` has replaced with an empty string
  std::optional<Files> differing_files_;
};

// Returns the project of a container that has Compose labels. `engine` must outlive it.
base::Result<ComposeProject> open_compose_project(Engine& engine,
                                                  const plan::Node& node,
                                                  const Container& container);

}  // namespace platform
