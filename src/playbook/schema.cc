// SPDX-License-Identifier: Apache-2.0
#include "playbook/playbook_reader.h"

// JSON Schema of a playbook, generated from the words that the reader accepts.
namespace playbook {

namespace {

using base::Json;

template <class Words>
Json name_array(const Words& words) {
  auto list = Json::array();
  for (const auto& word : words)
    list.push(word.name);
  return list;
}

Json array_schema(Json items) {
  return Json::object({{"type", "array"}, {"minItems", 1}, {"items", std::move(items)}});
}

// "action", or { action: { gate: …, arguments } }.
Json step_schema() {
  auto actions = Json::object();
  for (const auto& type : action_types()) {
    const std::vector<std::string> words(std::begin(kWhenWords), std::end(kWhenWords));
    auto settings = Json::object({{"gate", Json::object({{"type", "string"}})},
                                  {"when", Json::object({{"enum", Json(words)}})}});
    for (const auto& argument : type.arguments)
      settings.set(argument,
                   Json::object({{"type", Json(std::vector<std::string>{"string", "number"})}}));
    actions.set(type.name,
                Json::object({{"description", type.meaning},
                              {"type", "object"},
                              {"additionalProperties", false},
                              {"properties", std::move(settings)}}));
  }

  const auto map = Json::object({{"type", "object"},
                                 {"minProperties", 1},
                                 {"maxProperties", 1},
                                 {"additionalProperties", false},
                                 {"properties", std::move(actions)}});
  return Json::object(
      {{"anyOf", Json::Array{Json::object({{"enum", name_array(action_types())}}), map}}});
}

Json each_node_schema() {
  const auto steps = array_schema(Json::object({{"$ref", "#/$defs/step"}}));
  return Json::object({{"type", "object"},
                       {"required", Json::Array{"each-node"}},
                       {"additionalProperties", false},
                       {"properties", Json::object({{"each-node", steps}})}});
}

Json gate_schema(const Words& conditions) {
  const auto duration = Json::object({{"type", "string"}});
  return Json::object(
      {{"type", "object"},
       {"additionalProperties", false},
       {"properties",
        Json::object({{"all", array_schema(Json::object({{"enum", name_array(conditions)}}))},
                      {"stable_for", duration},
                      {"timeout", duration}})}});
}

}  // namespace

Json playbook_schema(const Words& conditions) {
  auto releases = Json::array();
  for (const auto& [name, is] : release_change_names())
    releases.push(name);

  const auto step_ref = Json::object({{"$ref", "#/$defs/step"}});
  const auto properties = Json::object(
      {{"apiVersion", Json::object({{"const", "natsctl/v1"}})},
       {"kind", Json::object({{"const", "Playbook"}})},
       {"name", Json::object({{"type", "string"}})},
       {"summary", Json::object({{"type", "string"}})},
       {"order", array_schema(Json::object({{"enum", name_array(order_words())}}))},
       {"release_change", Json::object({{"enum", std::move(releases)}})},
       {"gates",
        Json::object({{"type", "object"}, {"additionalProperties", gate_schema(conditions)}})},
       {"steps",
        array_schema(Json::object({{"anyOf", Json::Array{step_ref, each_node_schema()}}}))},
       {"recover", array_schema(step_ref)}});

  return Json::object(
      {{"$schema", "https://json-schema.org/draft/2020-12/schema"},
       {"title", "natsctl Playbook"},
       {"description", "The steps of a cluster operation, their order and their health checks"},
       {"type", "object"},
       {"additionalProperties", false},
       {"patternProperties", Json::object({{"^x-", Json::object()}})},
       {"required", Json::Array{"apiVersion", "kind", "name", "steps"}},
       {"properties", properties},
       {"$defs", Json::object({{"step", step_schema()}})}});
}

}  // namespace playbook
