// SPDX-License-Identifier: Apache-2.0
#include "plan/image_reference.h"

#include "nats/version.h"

#include <algorithm>
#include <regex>

namespace plan {

ImageName split_image(const std::string& image) {
  const auto at = image.find('@');
  const auto named = image.substr(0, at);
  const auto slash = named.rfind('/');
  const auto colon = named.find(':', slash == std::string::npos ? 0 : slash);
  return {named.substr(0, colon),
          colon == std::string::npos ? "" : named.substr(colon + 1),
          at == std::string::npos ? "" : image.substr(at + 1)};
}

std::string version_of_image(const std::string& image) {
  const auto tag = split_image(image).tag;
  const auto version = nats::Version::parse(tag.substr(0, tag.find('-')));
  return version ? version->text() : std::string();
}

std::string image_with_version(const std::string& image, const std::string& version) {
  const auto [repository, tag, digest] = split_image(image);
  const auto number = std::min(tag.find_first_not_of("0123456789."), tag.size());
  const auto variant = tag.substr(number);  // "-alpine3.17", "alpine", "latest"
  if (repository.empty() || (tag.empty() && !digest.empty())) return {};
  if (variant.empty() || variant == "latest") return repository + ":" + version;
  for (const std::string known : {"alpine", "scratch", "linux"}) {
    if (variant.starts_with(number == 0 ? known : "-" + known))
      return repository + ":" + version + "-" + known;
  }
  // Bitnami image revisions restart at r0 for each version.
  static const std::regex bitnami(R"((-debian-\d+)(-r\d+)?)");
  if (std::smatch match; std::regex_match(variant, match, bitnami))
    return repository + ":" + version + match.str(1) + "-r0";
  return {};
}

}  // namespace plan
