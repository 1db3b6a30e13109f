// SPDX-License-Identifier: Apache-2.0
#include "tests/system/setups/suite/platform.h"

#include "base/descriptor.h"
#include "base/shell.h"
#include "base/text.h"
#include "tests/project_paths.h"
#include "tests/system/setups/shell.h"

#include <stdexcept>

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>

namespace setups {

namespace {

namespace fs = std::filesystem;
using base::Json;
using fmt::format;

constexpr const char* kHostsOfLoopback = "127.0.0.1 localhost\n::1 localhost\n";

// Replaces a system file, in this mount namespace only.
void replace_file(const fs::path& file, const std::string& text) {
  const auto copy = "/run" / file.filename();
  write(copy, text);
  shell(base::shell_line({"mount", "--bind", copy, file}));
}

std::string run_as_operator(const std::string& script) {
  return shell("chown -R operator: . && " + base::shell_line(as_operator({"sh", "-ec", script})));
}

// A script that creates hosts or a container engine, and removes them again in the destructor.
class Lab {
 public:
  // `prefix` is that of the script's variables.
  Lab(const std::string& script, const std::string& prefix)
      : id_(format("{}-{}",
                   fs::current_path().parent_path().filename().string(),
                   fs::current_path().filename().string())),
        command_(format("{0}_ID={1} {0}_DIR={2} {3} ",
                        prefix,
                        id_,
                        dir(),
                        base::shell_word(support::in_project(script)))) {}

  ~Lab() {
    ::setns(*own_network_, CLONE_NEWNET);  // the script kills every process in its networks
    run("down || true");
  }

  std::string dir() const { return "/var/tmp/" + id_; }

  void run(const std::string& arguments) const { shell(command_ + arguments); }

  void enter_network(const std::string& suffix = {}) const {
    const auto file = "/run/netns/" + id_ + suffix;
    const base::Descriptor network(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (::setns(*network, CLONE_NEWNET) != 0) throw std::runtime_error("cannot enter " + file);
  }

 private:
  const std::string id_;  // unique on this machine, since it names control groups
  const std::string command_;
  const base::Descriptor own_network_{::open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC)};
};

// Gives this host a network interface and a name, and returns its servers.
std::vector<Server> place_on_this_host(const Setup& setup) {
  const bool is_6 = setup.has("ip=6");
  const std::string address = is_6 ? "2001:db8::20" : "192.0.2.20";
  shell(
      format("ip link set lo up; ip link add eth0 type veth peer name eth1\n"
             "ip link set eth0 up; ip link set eth1 up; ip address add {}/{} dev eth0",
             address,
             is_6 ? "64 nodad" : "24"));
  replace_file("/etc/hosts", kHostsOfLoopback + address + " nats.example.test\n");

  std::vector<Server> servers;
  for (int at = 0; at < setup.servers(); ++at) {
    const auto name = format("n{}", at + 1);
    servers.push_back({name, address, "nats.example.test", name, name + "/data", at});
    if (!setup.has("listen=loopback")) continue;
    servers.back().address = is_6 ? "::1" : "127.0.0.1";
    servers.back().host_name = "localhost";
  }
  return servers;
}

class Processes : public Platform {
 public:
  explicit Processes(const Setup& setup) {
    servers_ = place_on_this_host(setup);
    fs::copy_file(binary_of(setup.old_version()), "bin/nats-server");
  }

  void start(const std::vector<Words>& arguments) override {
    kill_servers();
    for (std::size_t at = 0; at < servers_.size(); ++at) {
      fs::remove_all(servers_[at].store);
      run_as_operator(format("setsid nats-server {} >{}.log 2>&1 &",
                             base::shell_line(arguments[at]),
                             servers_[at].name));
    }
  }
};

// One server on each host, with a binary in /usr/local/bin and a unit that the operator wrote.
class SystemdHosts : public Platform {
 public:
  explicit SystemdHosts(const Setup& setup) {
    lab_.run(format("up {}", setup.servers()));
    lab_.enter_network("-ctl");
    std::string names;
    for (int number = 1; number <= setup.servers(); ++number) {
      const auto address = (setup.has("ip=6") ? "2001:db8::" : "10.78.0.") + std::to_string(number);
      hosts_.push_back(format("h{}", number));
      const auto name = hosts_.back() + ".example.test";
      servers_.push_back({format("n{}", number), address, name, "/etc/nats", "/var/lib/nats"});
      names += format("{} {}\n", address, name);
    }
    replace_file("/etc/hosts", kHostsOfLoopback + names);
    if (setup.has("ip=6")) shell("ip address add 2001:db8::254/64 nodad dev eth0");
    for (std::size_t at = 0; at < hosts_.size(); ++at) {
      if (setup.has("ip=6"))
        on_host(at, format("ip address add {}/64 nodad dev eth0", servers_[at].address));
      on_host(at, format("printf '{}' >>/etc/hosts; rmdir /var/lib/natsctl", names));
      on_host(at, "install /dev/stdin /usr/local/bin/nats-server", binary_of(setup.old_version()));
    }
    shell(
        format("install -D {0}/ssh_config -m 600 .ssh/config; chown operator {0}/key", lab_.dir()));
  }

  void start(const std::vector<Words>& arguments) override {
    copy_files();
    for (std::size_t at = 0; at < hosts_.size(); ++at) {
      write("nats.service",
            format("[Service]\nExecStart=/usr/local/bin/nats-server {}\n"
                   "ExecReload=/bin/kill -HUP $MAINPID\nUser=nats\nStateDirectory=nats\n"
                   "Restart=on-failure\n[Install]\nWantedBy=multi-user.target\n",
                   base::join(arguments[at], " ")));
      on_host(at,
              "cat >/etc/systemd/system/nats.service; systemctl daemon-reload\n"
              "systemctl stop nats; rm -rf /var/lib/nats; systemctl enable nats",
              "nats.service");
    }
    for (std::size_t at = 0; at < hosts_.size(); ++at)
      on_host(at, "systemctl start nats");
  }

  void copy_files() override {
    for (std::size_t at = 0; at < hosts_.size(); ++at) {
      shell(format("tar -C {} -cf /run/files.tar .", servers_[at].name));
      on_host(at,
              "mkdir -p /etc/nats; tar -C /etc/nats -x\n"
              "chown -R root:nats /etc/nats; chmod -R u=rwX,g=rX,o= /etc/nats",
              "/run/files.tar");
    }
  }

  Words options() const override { return {"--ssh", base::join(hosts_, ","), "--sudo"}; }

  Json discover_key() const override { return Json::object({{"ssh", hosts_}, {"sudo", true}}); }

 private:
  void on_host(std::size_t at,
               const std::string& script,
               const std::string& input = "/dev/null") const {
    lab_.run(base::shell_line({"exec", hosts_[at], "sh", "-ec", script}) + " <" + input);
  }

  Lab lab_{"tests/system/lab/lab", "LAB"};
  Words hosts_;
};

class ComposeProject : public Platform {
 public:
  explicit ComposeProject(const Setup& setup) : setup_(setup) {
    engine_.run("up docker");
    engine_.enter_network();
    servers_ = place_on_this_host(setup_);
    for (auto& server : servers_) {
      server.files = "/etc/nats";
      server.store = "/data";
    }
    shell(
        format("chown operator {0}/socket; ln -s {0}/socket /run/docker.sock\n"
               "mkdir -p .docker/cli-plugins; cp ../docker-compose .docker/cli-plugins",
               engine_.dir()));
    for (const auto& version : {setup_.old_version(), setup_.new_version()}) {
      engine_.run(format("image {} nats:{} /run/image.tar", binary_of(version), version));
      run_as_operator("docker load -i /run/image.tar");
    }
  }

  void start(const std::vector<Words>& arguments) override {
    std::string file = "name: shop\nservices:\n";
    std::string volumes;
    for (std::size_t at = 0; at < servers_.size(); ++at) {
      const auto& name = servers_[at].name;
      Words mounts;
      if (!fs::is_empty(name)) mounts.push_back(format("./{}:/etc/nats:ro", name));
      if (setup_.has("jetstream=on") || setup_.has("auth=operator")) {
        mounts.push_back(name + ":/data");
        volumes += format("  {}:\n", name);
      }
      file += format("  {}:\n    image: nats:{}\n    command: {}\n    volumes: {}\n    {}\n",
                     name,
                     setup_.old_version(),
                     Json(arguments[at]).dump(),
                     Json(mounts).dump(),
                     network_of(servers_[at]));
    }
    if (!volumes.empty()) file += "volumes:\n" + volumes;
    if (setup_.has("platform=compose") && setup_.has("ip=6")) {
      file +=
          "networks:\n"
          "  default: { enable_ipv6: true, ipam: { config: [ subnet: '2001:db8:1::/64' ] } }\n";
    }
    write("compose.yaml", file);
    run_as_operator("docker compose down --volumes; docker compose up -d");
  }

  Words options() const override { return {"--compose", "shop"}; }

  Json discover_key() const override { return Json::object({{"compose", "shop"}}); }

 private:
  std::string network_of(const Server& server) const {
    if (!setup_.has("platform=compose")) return "network_mode: host";
    Words ports = {format("{}:4222", 4222 + server.offset)};
    if (setup_.has("monitoring=port")) ports.push_back(format("{}:8222", 8222 + server.offset));
    return "ports: " + Json(ports).dump();
  }

  const Setup& setup_;
  Lab engine_{"tests/system/containers/engine", "ENGINE"};
};

}  // namespace

void add_operator() {
  // Other setups have the same ports and host names, by which natsctl names its records in /var/tmp
  // and its ssh sockets in $XDG_RUNTIME_DIR.
  shell(R"(mkdir -m 1777 "$PWD.tmp"; mount --bind "$PWD.tmp" /var/tmp
           mount -t tmpfs -o mode=755 none /run; install -d -m 700 -o 4321 /run/user/4321
           mkdir bin; ln -s ../../natsctl bin)");
  replace_file("/etc/passwd",
               format("root:x:0:0::/root:/bin/sh\noperator:x:4321:4321::{}:/bin/sh\n",
                      fs::current_path().string()));
  replace_file("/etc/group", "root:x:0:\noperator:x:4321:\n");
}

Words as_operator(const Words& words) {
  const auto home = fs::current_path().string();
  Words argv = {"setpriv", "--reuid=operator", "--regid=operator", "--clear-groups", "env", "-i"};
  argv.insert(argv.end(), {"HOME=" + home, format("PATH={}/bin:/usr/bin:/bin", home)});
  argv.insert(argv.end(), {"XDG_RUNTIME_DIR=/run/user/4321", "LANG=C.UTF-8"});
  argv.insert(argv.end(), words.begin(), words.end());
  return argv;
}

std::string binary_of(const std::string& version) {
  return fs::current_path().parent_path() / version / "nats-server";
}

std::unique_ptr<Platform> Platform::create(const Setup& setup) {
  if (setup.has("platform=systemd")) return std::make_unique<SystemdHosts>(setup);
  if (setup.has_containers()) return std::make_unique<ComposeProject>(setup);
  return std::make_unique<Processes>(setup);
}

}  // namespace setups
