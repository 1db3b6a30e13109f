// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/engine.h"
#include "tests/support/executor_contract.h"
#include "tests/support/temp_dir.h"

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace containers {

// How natsctl reaches the engine: through a local socket or over ssh.
enum class EngineAccess { socket, ssh };

// A private Docker or Podman (the script tests/system/containers/engine); the destructor removes it with
// its containers. The constructor moves the test into the network of their published ports.
class EngineLab {
 public:
  // `type` is "docker" or "podman". `network` is an existing namespace; empty: a new one.
  explicit EngineLab(std::string type,
                     EngineAccess access = EngineAccess::socket,
                     const std::string& network = "");
  ~EngineLab();
  EngineLab(const EngineLab&) = delete;
  EngineLab& operator=(const EngineLab&) = delete;

  const std::string& type() const { return type_; }

  std::filesystem::path socket() const;
  plan::ExecutorSpec container(const std::string& name, const std::filesystem::path& dir) const;

  // Creates a server image with these directories, as an archive or in the engine.
  std::filesystem::path archive_of(const support::Release& release,
                                   const std::string& name,
                                   const std::vector<std::string>& directories = {}) const;
  void load(const std::filesystem::path& archive);

  // Direct engine requests; they throw on errors.
  base::Json get(const std::string& path);
  base::Json post(const std::string& path, const base::Json& body = {});
  void remove(const std::string& container);  // also if it is running or missing
  void put_file(const std::string& container,
                const std::filesystem::path& file,
                const std::string& text);  // dated 1970
  base::Json inspect(const std::string& container);

  std::vector<std::string> notes();  // the names of natsctl's volumes

  void restart() const;  // of the engine, not of its containers
  void reboot() const;   // like a power failure of its host
  void init_swarm() const;

 private:
  std::string script(const std::vector<std::string>& words) const;

  std::string type_;
  EngineAccess access_;
  std::string id_;
  std::string network_;
  support::TempDir dir_;
  std::unique_ptr<platform::Engine> engine_;
  int own_network_;  // the test's original namespace
};

std::string image_of(const support::Release& release);  // "natsctl-lab:2.9.10"

// A node whose server is a container in the engine's own network.
struct ContainerHost : support::TestHost {
  explicit ContainerHost(EngineLab& lab,
                         const std::string& policy = "on-failure",
                         const std::string& stop_signal = "SIGUSR2");
  ~ContainerHost() override;

  void start_foreign() override;
  void stop_foreign() override;
  plan::Release to_stage(const support::Release& release) const override;
  plan::Release with_wrong_digest(plan::Release release) const override;

  EngineLab& engine;
  support::TempDir temp_dir;
};

}  // namespace containers
