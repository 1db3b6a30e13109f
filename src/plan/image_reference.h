// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace plan {

// Replaces the version in an image reference. Keeps the registry, the repository and the variant of
// official images: "example.com/nats:2.9.10-alpine3.17" -> "example.com/nats:2.14.7-alpine". Empty
// if the tag contains something else than a version or such a variant: "nats:production".
// Source: the tags of the official image, github.com/nats-io/nats-docker.
std::string image_with_version(const std::string& image, const std::string& version);

// Returns the version in the tag of an image: "2.14.7" for "nats:2.14.7-alpine". Empty if the tag
// does not begin with all three numbers.
std::string version_of_image(const std::string& image);

}  // namespace plan
