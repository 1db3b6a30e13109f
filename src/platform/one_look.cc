// SPDX-License-Identifier: Apache-2.0
#include "platform/one_look.h"

#include "base/clock.h"
#include "platform/platform.h"

#include <atomic>
#include <chrono>
#include <map>
#include <mutex>
#include <tuple>

namespace platform {

namespace {

constexpr auto kMaxAgeOfAnswer = std::chrono::seconds(10);

struct LookMemory {
  struct Answer {
    std::string text;
    std::chrono::system_clock::time_point given;  // that clock advances while a laptop sleeps
  };

  using Place = std::tuple<std::string, plan::fs::path, bool>;

  static Place place_of(const plan::ExecutorSpec& node) { return {node.host, node.dir, node.sudo}; }

  std::atomic<int> looks = 0;
  std::mutex mutex;
  std::map<Place, std::map<Question, Answer>> answers;
};

LookMemory& look_memory() {
  static LookMemory memory;
  return memory;
}

}  // namespace

OneLook::OneLook() {
  ++look_memory().looks;
}

OneLook::~OneLook() {
  --look_memory().looks;
}

bool is_looking() {
  return look_memory().looks > 0;
}

void look_again() {
  auto& memory = look_memory();
  const std::lock_guard lock(memory.mutex);
  memory.answers.clear();
}

void look_again(const plan::ExecutorSpec& node) {
  auto& memory = look_memory();
  const std::lock_guard lock(memory.mutex);
  memory.answers.erase(LookMemory::place_of(node));
}

void remember(const plan::ExecutorSpec& node, const Question& question, std::string answer) {
  if (!is_looking() || traits_of(node).uses_images) return;
  auto& memory = look_memory();
  const std::lock_guard lock(memory.mutex);
  memory.answers[LookMemory::place_of(node)][question] = {std::move(answer), base::wall_now()};
}

std::optional<std::string> recall(const plan::ExecutorSpec& node, const Question& question) {
  if (!is_looking()) return std::nullopt;
  auto& memory = look_memory();
  const std::lock_guard lock(memory.mutex);
  const auto& answers = memory.answers[LookMemory::place_of(node)];
  const auto at = answers.find(question);
  if (at == answers.end() || base::wall_now() - at->second.given > kMaxAgeOfAnswer)
    return std::nullopt;
  return at->second.text;
}

}  // namespace platform
