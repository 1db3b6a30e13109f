// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "platform/container/container.h"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

// Finds the text that selects the image of a Compose service, and replaces it. Pure.
//
// The search follows override files, anchors, `extends`, `include` and variables, as Compose does.
// Source: compose-spec, 05-services.md (extends), 12-interpolation.md, 13-merge.md, 14-include.md.
namespace platform {

// Access to the host of a project's files.
struct ComposeInput {
  // Returns ErrorCode::not_found for a missing file.
  std::function<base::Result<std::string>(const plan::fs::path&)> read;
  // Returns a variable of the environment in which Compose runs.
  std::function<std::optional<std::string>(const std::string&)> variable;
};

// The part of an image reference that has its tag. For `image: nats:${TAG}-alpine` and the line
// `TAG=2.9.10` in .env, it is "2.9.10" in that file, between "nats:" and "-alpine".
struct ImageSource {
  std::string value;
  std::string key = {};      // "image", or the name of a variable
  plan::fs::path file = {};  // empty for a variable of the environment
  std::size_t offset = 0;    // of the value in the file, in bytes
  std::string before = {};
  std::string after = {};
  // The images of all services with this source, by service.
  std::vector<std::pair<std::string, std::string>> services = {};

  std::string image() const { return before + value + after; }
};

// Fails if the service has no image, or if its notation is not understood.
base::Result<ImageSource> find_image_source(const ComposeService& service,
                                            const ComposeInput& input);

// Returns the value with which the source selects `image`. Fails if there is none, or if the change
// would also affect a service that has another image.
base::Result<std::string> value_for_image(const ImageSource& source, const std::string& image);

// Returns the text of the source's file with another value. All other bytes stay.
std::string with_value(std::string text, const ImageSource& source, const std::string& value);

// Returns a shell command with the effect of with_value().
std::string edit_command(const std::string& text,
                         const ImageSource& source,
                         const std::string& value);

}  // namespace platform
