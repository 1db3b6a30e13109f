// SPDX-License-Identifier: Apache-2.0
#include "platform/container/mac_addresses.h"

#include "base/text.h"

namespace platform {

namespace {

constexpr int kApiWithRandomMacs = 48;   // Docker 28
constexpr int kApiWithoutFixedMac = 52;  // Docker 29

// Other drivers choose the address themselves, and ipvlan refuses any other.
bool accepts_mac_address(Engine& engine, const std::string& network) {
  const auto found = engine.get("/networks/" + base::url_encode(network));
  const auto driver = found ? (*found)["Driver"].text() : "";
  return driver == "bridge" || driver == "macvlan";
}

}  // namespace

base::Result<std::map<std::string, std::string>> fetch_mac_addresses(Engine& engine,
                                                                     const plan::ExecutorSpec& spec,
                                                                     const Container& container) {
  const auto api = TRY(engine.version())["ApiVersion"].text();  // "1.52"
  const auto parsed = base::parse_int(api.substr(api.find('.') + 1));
  const auto minor = parsed ? *parsed : 0;
  const bool is_docker = spec.type == "docker";
  std::map<std::string, std::string> addresses;
  if (is_docker && minor < kApiWithRandomMacs) return addresses;

  for (const auto& [name, network] : container.response["NetworkSettings"]["Networks"].fields()) {
    const auto address = network["MacAddress"].text();
    if (!address.empty() && accepts_mac_address(engine, name)) addresses[name] = address;
  }
  // A stopped container has no current addresses. The engine may refuse the earlier API.
  if (is_docker && minor >= kApiWithoutFixedMac && !container.running) {
    const auto earlier = engine.get("/v1.51" + container_path(container.id) + "/json");
    const auto address = earlier ? (*earlier)["Config"]["MacAddress"].text() : "";
    const auto mode = container.response["HostConfig"]["NetworkMode"].text();
    if (!address.empty()) addresses[mode == "default" ? "bridge" : mode] = address;
  }
  return addresses;
}

}  // namespace platform
