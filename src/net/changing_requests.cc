// SPDX-License-Identifier: Apache-2.0
#include "net/changing_requests.h"

#include "base/text.h"

#include <algorithm>
#include <array>

namespace net {

bool is_changing_request(std::string_view subject) {
  constexpr std::array kOperations = {"CANCEL_MOVE",
                                      "CREATE",
                                      "DELETE",
                                      "KICK",
                                      "LDM",
                                      "MOVE",
                                      "PAUSE",
                                      "PURGE",
                                      "RELOAD",
                                      "REMOVE",
                                      "RESTORE",
                                      "STEPDOWN",
                                      "UPDATE"};
  return subject.starts_with('$') &&
         std::ranges::any_of(base::split(subject, '.'), [&](const std::string& token) {
           return std::ranges::contains(kOperations, token);
         });
}

}  // namespace net
