// SPDX-License-Identifier: Apache-2.0
#include "platform/config_files.h"

#include "base/text.h"

namespace platform {

plan::fs::path backup_path(const plan::Node& node,
                           const std::string& change,
                           const plan::fs::path& file) {
  return node.executor.dir / "config" / change / base::url_encode(file.string());
}

plan::fs::path backup_marker(const plan::Node& node, const std::string& change) {
  return backup_path(node, change, ".kept");
}

}  // namespace platform
