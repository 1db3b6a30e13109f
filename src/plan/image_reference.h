// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace plan {

// The components of an image reference such as "example.com/nats:2.14.7@sha256:5f0c". Missing
// components are empty.
struct ImageName {
  std::string repository;  // includes the registry
  std::string tag;
  std::string digest;  // "sha256:5f0c"
};

ImageName split_image(const std::string& image);

// Replaces the version in an image reference and drops the digest. Preserves the registry, the
// repository and the variant of official and Bitnami images: "example.com/nats:2.9.10-alpine3.17"
// -> "example.com/nats:2.14.7-alpine". Returns "" if the tag is not a version or a known variant,
// as in "nats:production", or if there is only a digest.
// Source: the tags of github.com/nats-io/nats-docker and github.com/bitnami/containers.
std::string image_with_version(const std::string& image, const std::string& version);

// Returns the version in an image tag, such as "2.14.7" for "nats:2.14.7-alpine". Returns "" unless
// the tag starts with MAJOR.MINOR.PATCH.
std::string version_of_image(const std::string& image);

}  // namespace plan
