// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/system/containers/engine_lab.h"
#include "tests/system/containers/natsctl.h"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace containers {

// Returns whether there is a Compose (the script tests/system/containers/get-compose). If not, the test counts
// as skipped. Call it before ComposeProject takes the test out of the host's network.
bool has_compose();

// The project `shop` of the real Docker Compose, in the home directory of an ordinary user who may
// open the engine's socket. The engine has the images of the old and the new server.
class ComposeProject {
 public:
  using Files = std::map<std::string, std::string>;  // texts by name

  // Only installs Compose. The engine has no images yet.
  ComposeProject();

  // Writes the files, starts the project with these options of Compose, and waits for a full mesh.
  explicit ComposeProject(const Files& files, const std::vector<std::string>& options = {});

  // The keys of a service for a member of the cluster a, b, c, without its image.
  static std::string server(const std::string& name, const std::string& arguments = "");

  // Runs `docker compose` as the user, and requires that it succeeds.
  void compose(const std::vector<std::string>& arguments);

  // Writes the discovered plan with short gate times, and returns its path.
  std::string write_plan(const support::Release& release);

  // Checks that all containers of the engine run the release, and that `up -d` leaves them alone.
  void check_is_settled_on(const support::Release& release);

  std::map<std::string, std::string> images();  // of all containers, by ID
  std::size_t count_running();
  std::string text_of(const std::string& file) const;

  Natsctl natsctl;
  EngineLab engine{"docker"};

 private:
  std::vector<std::string> options_ = {"docker", "compose", "-p", "shop"};
};

}  // namespace containers
