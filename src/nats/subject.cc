// SPDX-License-Identifier: Apache-2.0
#include "nats/subject.h"

#include "base/text.h"

#include <algorithm>

namespace nats {

std::optional<std::string> intersect_subjects(const std::string& one, const std::string& other) {
  auto left = base::split(one, '.');
  auto right = base::split(other, '.');
  for (std::size_t i = 0; i < std::min(left.size(), right.size()); ++i) {
    if (left[i] == ">") return base::join(right, ".");
    if (right[i] == ">") return base::join(left, ".");
    if (left[i] == "*") left[i] = right[i];
    if (right[i] == "*") right[i] = left[i];
    if (left[i] != right[i]) return std::nullopt;
  }
  return left.size() == right.size() ? std::optional(base::join(left, ".")) : std::nullopt;
}

bool covers_subject(const std::string& filter, const std::string& subject) {
  return intersect_subjects(filter, subject) == subject;
}

}  // namespace nats
