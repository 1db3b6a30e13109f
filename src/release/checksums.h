// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <map>
#include <string>
#include <string_view>

namespace release {

using Checksums = std::map<std::string, std::string>;  // lowercase digests, by file name

// Parses a SHA256SUMS file in the GNU style, "DIGEST  NAME", or the BSD style, "SHA256 (NAME) =
// DIGEST". Drops the directory of each name, and skips other lines, such as those of a signature.
// Fails if there is no checksum, or if a name has two different ones.
base::Result<Checksums> parse_checksums(std::string_view bytes);

}  // namespace release
