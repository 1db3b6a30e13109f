// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <optional>
#include <string>
#include <vector>

// Checks, probes and actions each ask a host for what they need, and every question would cost a command.
// Within a OneLook, a read-only question that has been answered is not asked again.
//
// The answers about a node are forgotten when natsctl changes that node. All are forgotten by look_again(),
// which follows every wait, and after ten seconds by the wall clock. Each command that stops or adopts a
// server verifies the identity of its process by itself, so an outdated answer cannot make it hit another one.
//
// Thread-safe. The memory belongs to the process, so that all executors of a node share it.
namespace platform {

class OneLook {
 public:
  OneLook();
  ~OneLook();
  OneLook(const OneLook&) = delete;
  OneLook& operator=(const OneLook&) = delete;
};

bool is_looking();  // a OneLook exists

void look_again();
void look_again(const plan::ExecutorSpec& node);

using Question = std::vector<std::string>;

// Outside of a OneLook, these two do nothing. The same goes for containers and Pods, which change without
// a command on their host.
void remember(const plan::ExecutorSpec& node, const Question& question, std::string answer);
std::optional<std::string> recall(const plan::ExecutorSpec& node, const Question& question);

}  // namespace platform
