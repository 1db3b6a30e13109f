// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <string>

// Changes the image of a service in a Compose file. Pure.
namespace platform {

// Returns the text with only the image value replaced. Preserves comments, order and quotes.
//
//   image: "nats:2.9.10"  # ours     ->     image: "nats:2.10.27"  # ours
//
// Returns ErrorCode::not_found if the service has no image at that position, and ErrorCode::refused
// if the value is shared with other services or contains variables, so that it must be edited
// manually.
base::Result<std::string> replace_image(const std::string& file,
                                        const std::string& text,
                                        const std::string& service,
                                        const std::string& image);

}  // namespace platform
