// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "tests/scenario/simulation/responses.h"

#include <algorithm>

namespace simulation {

namespace {

using base::Json;
using support::FakeStream;

Json api_error(int code, const std::string& description) {
  return Json::object({{"error", Json::object({{"code", code}, {"description", description}})}});
}

// A slow leader applies the change after the request has timed out.
Json change(World& world, const std::string& leader, std::function<void()> apply) {
  auto& host = world.hosts.at(leader);
  if (host.rejects_requests) return api_error(503, "JetStream system temporarily unavailable");
  ++world.changes;
  const auto delay = std::exchange(host.delay, {});
  world.clock.after(delay, [&world, run = std::move(apply)] {
    run();
    world.elect_leaders();
  });
  if (delay > 0s) return {};
  world.clock.wait(10ms, {});
  return Json::object({{"success", true}});
}

// Adds or drops replicas until the stream has its number. The leader's replica stays.
void place(World& world, FakeStream& stream, const std::string& avoided = {}) {
  for (const auto& peer : world.jetstream.peers) {
    if (std::ssize(stream.copies) < stream.replicas && peer != avoided &&
        world.has_jetstream(peer) && !std::ranges::contains(stream.copies, peer)) {
      if (stream.ends_at.contains(stream.leader))
        world.violations.push_back("I11: " + stream.name + " was copied from a damaged replica");
      stream.copies.push_back(peer);
    }
  }
  for (const auto& peer : std::vector(stream.copies)) {
    if (std::ssize(stream.copies) <= stream.replicas || peer == stream.leader) continue;
    std::erase(stream.copies, peer);
    stream.ends_at.erase(peer);
  }
  if (std::ranges::all_of(stream.copies,
                          [&](const auto& peer) { return stream.ends_at.contains(peer); }))
    world.violations.push_back("I11: no replica of " + stream.name + " has all messages");
}

Json step_down(World& world,
               const std::string& group,
               const std::vector<std::string>& peers,
               const std::string& leader,
               const Json& request) {
  return change(world,
                leader,
                [&world, &peers, &leader, group, to = request["placement"]["preferred"].text()] {
                  world.start_election(group, to.empty() ? world.successor(peers, leader) : to);
                });
}

Json call_stream(World& world, FakeStream& stream, const std::string& verb, const Json& request) {
  if (stream.leader.empty()) return {};
  if (verb == "STREAM.INFO") {
    auto report = jsz_of(world, world.hosts.at(stream.leader));
    std::erase_if(report.account_details.front().stream_detail,
                  [&](const auto& other) { return other.name != stream.name; });
    const auto jsz = report.to_json();
    for (const auto& info : jsz["account_details"].items().front()["stream_detail"].items()) {
      if (info["name"].text() == stream.name) return info;
    }
  }
  if (verb == "STREAM.MSG.GET") {
    const bool differs =
        world.conflicts[{stream.name, stream.leader}].contains(request["seq"].unsigned_integer());
    const auto message = Json::object(
        {{"seq", request["seq"]}, {"time", stream.created}, {"data", differs ? "Qg==" : "QQ=="}});
    return Json::object({{"message", message}});
  }
  if (verb == "STREAM.LEADER.STEPDOWN")
    return step_down(world, stream.name, stream.copies, stream.leader, request);
  if (verb == "STREAM.UPDATE") {
    return change(world, stream.leader, [&world, &stream, request] {
      stream.replicas = static_cast<int>(request["num_replicas"].integer());
      place(world, stream);
      for (auto& [name, host] : world.hosts) {
        if (!world.needs_meta_snapshot(host)) host.updated_at = world.clock.now();
      }
    });
  }
  if (verb == "ACCOUNT.STREAM.MOVE.$G") {
    const auto is_free = [&](const auto& peer) {
      return world.has_jetstream(peer) && !std::ranges::contains(stream.copies, peer);
    };
    if (std::ranges::none_of(world.jetstream.peers, is_free))
      return api_error(400, "no suitable peers for placement");
    return change(world, stream.leader, [&world, &stream, from = request["server"].text()] {
      std::erase(stream.copies, from);
      place(world, stream, from);
    });
  }
  world.violations.push_back("the simulation does not know $JS.API." + verb);
  return {};
}

}  // namespace

Json call_jetstream(World& world, const std::string& subject, const Json& request) {
  auto& jetstream = world.jetstream;
  if (jetstream.meta_leader.empty())
    return api_error(503, "JetStream system temporarily unavailable");
  if (subject == "INFO")
    return Json::object({{"limits",
                          Json::object({{"max_memory", -1},
                                        {"max_storage", -1},
                                        {"max_streams", -1},
                                        {"max_consumers", -1}})}});
  if (subject == "META.LEADER.STEPDOWN")
    return step_down(world, {}, jetstream.peers, jetstream.meta_leader, request);
  if (subject == "SERVER.REMOVE") {
    return change(world, jetstream.meta_leader, [&world, peer = request["peer"].text()] {
      std::erase(world.jetstream.peers, peer);
      for (auto& stream : world.jetstream.streams) {
        if (std::erase(stream.copies, peer) > 0 && stream.copies.empty())
          world.violations.push_back("I11: " + stream.name + " was removed with " + peer);
        place(world, stream);
      }
    });
  }
  if (subject == "STREAM.NAMES") {
    auto names = world.stranded_streams;
    for (const auto& stream : jetstream.streams)
      names.push_back(stream.name);
    return Json::object({{"total", std::ssize(names)}, {"streams", names}});
  }
  // A consumer follows the leader of its stream.
  if (subject.starts_with("CONSUMER.LEADER.STEPDOWN.")) return Json::object({{"success", true}});
  const auto dot = subject.rfind('.');
  const auto stream =
      std::ranges::find(jetstream.streams, subject.substr(dot + 1), &FakeStream::name);
  return stream == jetstream.streams.end()
             ? api_error(404, "stream not found")
             : call_stream(world, *stream, subject.substr(0, dot), request);
}

}  // namespace simulation
