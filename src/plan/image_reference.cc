// SPDX-License-Identifier: Apache-2.0
#include "plan/image_reference.h"

#include "nats/version.h"

#include <algorithm>

namespace plan {

namespace {

struct ImageName {
  std::string repository;
  std::string tag;
};

ImageName split_image(const std::string& image) {
  const auto named = image.substr(0, image.find('@'));  // without a digest
  const auto slash = named.rfind('/');
  const auto colon = named.find(':', slash == std::string::npos ? 0 : slash);
  return {named.substr(0, colon), colon == std::string::npos ? "" : named.substr(colon + 1)};
}

}  // namespace

std::string version_of_image(const std::string& image) {
  const auto tag = split_image(image).tag;
  const auto version = nats::Version::parse(tag.substr(0, tag.find('-')));
  return version ? version->text() : std::string();
}

std::string image_with_version(const std::string& image, const std::string& version) {
  const auto [repository, tag] = split_image(image);
  const auto number = std::min(tag.find_first_not_of("0123456789."), tag.size());
  const auto variant = tag.substr(number);  // "-alpine3.17", "alpine", "latest"
  if (repository.empty()) return {};
  if (variant.empty() || variant == "latest") return repository + ":" + version;
  for (const std::string known : {"alpine", "scratch", "linux"}) {
    if (variant.starts_with(number == 0 ? known : "-" + known))
      return repository + ":" + version + "-" + known;
  }
  return {};
}

}  // namespace plan
