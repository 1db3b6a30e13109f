// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace plan {

// The parts of "example.com/nats:2.14.7@sha256:5f0c". Those that are missing are empty.
struct ImageName {
  std::string repository;  // with the registry
  std::string tag;
  std::string digest;  // "sha256:5f0c"
};

ImageName split_image(const std::string& image);

// Replaces the version in an image reference, and drops the digest. Keeps the registry, the repository
// and the variant of official images and of Bitnami's: "example.com/nats:2.9.10-alpine3.17" ->
// "example.com/nats:2.14.7-alpine". Empty if the tag contains something else than a version or such a
// variant, as in "nats:production", or if there is only a digest.
// Source: the tags of github.com/nats-io/nats-docker and github.com/bitnami/containers.
std::string image_with_version(const std::string& image, const std::string& version);

// Returns the version in the tag of an image: "2.14.7" for "nats:2.14.7-alpine". Empty if the tag
// does not begin with all three numbers.
std::string version_of_image(const std::string& image);

}  // namespace plan
