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

// Locates and replaces the value that sets a Compose service's image. All I/O goes through
// ComposeInput.
//
// The search follows override files, anchors, `extends`, `include` and variables. Its result is a
// candidate: ComposeProject has Compose confirm it, before and after an edit.
// Source: compose-spec, 05-services.md (extends), 12-interpolation.md, 13-merge.md, 14-include.md.
namespace platform {

// Callbacks for reading a project's files and environment.
struct ComposeInput {
  // Reads a file. Returns ErrorCode::not_found if it does not exist.
  std::function<base::Result<std::string>(const plan::fs::path&)> read;
  // Looks up a variable in the environment that Compose runs in.
  std::function<std::optional<std::string>(const std::string&)> variable;
};

// The location in a Compose project where an image's tag is defined. Given `image:
// nats:${TAG}-alpine` and `TAG=2.9.10` in .env, `value` is "2.9.10", `file` is .env, `before` is
// "nats:" and `after` is "-alpine".
struct ImageSource {
  std::string value;
  std::string key = {};      // "image", or the name of a variable
  plan::fs::path file = {};  // empty for an environment variable
  std::size_t offset = 0;    // byte offset of the value in the file
  std::string before = {};
  std::string after = {};
  // The (service, image) pairs of all Compose services whose image depends on this value.
  std::vector<std::pair<std::string, std::string>> services = {};

  std::string image() const { return before + value + after; }
};

// Locates the definition of the service's image. Fails if the service has no image or uses
// unsupported syntax.
base::Result<ImageSource> find_image_source(const ComposeService& service,
                                            const ComposeInput& input);

// Returns the value to write at `source` so that the service's image becomes `image`. Fails if
// there is no such value, or if the edit would also affect a service with an unrelated image.
base::Result<std::string> value_for_image(const ImageSource& source, const std::string& image);

// Returns `text` with the value at `source` replaced. All other bytes are preserved.
std::string with_value(std::string text, const ImageSource& source, const std::string& value);

// Returns a shell command that replaces the value at `source` with `value`. `text` is the current
// content of the file to edit.
std::string edit_command(const std::string& text,
                         const ImageSource& source,
                         const std::string& value);

}  // namespace platform
