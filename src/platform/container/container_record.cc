// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_record.h"

namespace platform {

using base::Json;

base::Result<ContainerRecord> parse_container_record(const std::string& text) {
  ContainerRecord record;
  const auto json = TRY(Json::parse(text));
  for (const auto& [version, staged] : json["releases"].fields())
    record.releases[version] = {staged["id"].text(), staged["image"].text()};
  record.active = json["active"].text();
  record.previous = json["previous"].text();
  record.is_switching = json["switching"].boolean();
  record.draining = json["draining"].text();
  record.container = json["container"].text();
  record.release = json["release"].text();
  for (const auto& [network, address] : json["addresses"].fields())
    record.addresses[network] = address.text();
  for (const auto& [container, policy] : json["restart"].fields())
    record.restart[container] = policy;
  return record;
}

std::string to_string(const ContainerRecord& record) {
  auto releases = Json::object();
  for (const auto& [version, staged] : record.releases)
    releases.set(version, Json::object({{"id", staged.id}, {"image", staged.image}}));
  auto addresses = Json::object();
  for (const auto& [network, address] : record.addresses)
    addresses.set(network, address);
  auto restart = Json::object();
  for (const auto& [container, policy] : record.restart)
    restart.set(container, policy);
  const auto json = Json::object({{"releases", releases},
                                  {"active", record.active},
                                  {"previous", record.previous},
                                  {"switching", record.is_switching},
                                  {"draining", record.draining},
                                  {"container", record.container},
                                  {"release", record.release},
                                  {"addresses", addresses},
                                  {"restart", restart}});
  return json.dump_pretty() + "\n";
}

std::string display_name(const ContainerRecord::Staged& staged) {
  return staged.image.empty() ? staged.id : staged.image;
}

}  // namespace platform
