// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/scenario/simulation/controller.h"
#include "tests/support/environment.h"
#include "tests/support/temp_dir.h"

#include <list>

namespace simulation {

// A release of something like the official chart with the controller's example values, an application, and the
// controller. Compares the controller's state with the simulation's own every second, and adds to
// World::violations if
// - it is Current, but a server is down, has no route to another, or rejects the application;
// - natsctl closes a route between members, or makes another server reject the application;
// - a fault or a Pending Pod has lasted for five minutes without the state and the Warning for it;
// - a server has not got a renewed certificate although that is safe, or nobody is warned;
// - a disruption is reported that has not happened.
class HelmRelease {
 public:
  enum class PasswordIn { config, mounted_secret, variable };

  struct Setup {
    PasswordIn password_in = PasswordIn::config;
    bool is_hashed = false;  // so the preflight checks cannot test it
    int clients = 6;
    int replicas = 3;
    std::string tag = "2.14.4";
  };

  struct Values {
    std::string tag = "2.14.4";
    std::string cpu = "100m";
    std::string setting = {};        // a line of the config
    std::string password = "first";  // unless it is in a Secret
    int replicas = 3;
  };

  enum class Objects { all, config_map, stateful_set };

  // Returns once the state is Current.
  explicit HelmRelease(const Setup& setup);
  ~HelmRelease();

  void commit(const Values& next, Objects objects = Objects::all);
  void set_password(const std::string& password);        // wherever the servers have it
  void update_application(const std::string& password);  // restarts its instances
  void renew_certificate();
  void evict_unprepared(const std::string& pod);
  void drain(
      const std::string& pod);  // repeats the request in the background until the webhook admits it
  void restart_controller(const std::string& identity = {});  // see Controller
  void note(const std::string& text);                         // adds to the log

  void wait(base::nanoseconds duration);
  // Waits until the state is `name` and refers to the present objects. Returns false on a timeout or violation.
  bool wait_for(const std::string& name, base::nanoseconds timeout = 5min);

  std::string state() const;
  std::string reason() const;
  int count_accepting() const;  // servers that would accept the application
  int count_events(const std::string& reason) const;
  bool has_latest_certificate(const std::string& pod) const;
  std::string log();

  World& world() { return simulation.world; }

 private:
  std::list<support::ScopedVariable> variables_;
  support::TempDir directory_;
  std::string log_;

 public:
  Simulation simulation;
  Kubernetes kubernetes{simulation, directory_ / "pods"};
  Values values;
  std::optional<Controller> controller;

 private:
  // When a condition began to hold without interruption.
  struct Since {
    std::optional<base::WallTime> time;

    base::nanoseconds update(bool holds);
  };

  std::string stored(const std::string& password) const;
  bool is_fresh() const;
  bool is_rejecting(const Host& host) const;
  bool has_warned(const std::string& reason, base::WallTime since) const;
  std::string find_problem() const;
  void check();
  void check_faults();
  void check_certificates();
  void check_load(const Host& host, const base::Result<config::ServerConfig>& next);
  void violate(const std::string& text);

  const Setup setup_;
  std::string password_ = "first";  // of the application
  std::string stored_password_ = "first";
  std::string config_;
  std::string checked_files_;  // the config and the stored password when the state was last Current
  std::size_t certificate_ = 0;
  base::WallTime changed_ = {};    // any object, or the controller
  base::WallTime restarted_ = {};  // the controller
  std::map<std::string, std::pair<base::WallTime, std::string>>
      certificates_;                // by Pod: when loaded, and which
  std::set<std::string> draining_;  // UIDs
  int unprepared_ = 0;
  Since problem_;
  Since rejection_;
  std::map<std::string, Since> down_;
  std::map<std::string, Since> pending_;
  std::map<std::string, Since> behind_;
  std::string previous_state_;
};

}  // namespace simulation
