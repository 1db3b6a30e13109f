// SPDX-License-Identifier: Apache-2.0
#include "platform/container/compose_update.h"

#include "base/text.h"
#include "platform/container/compose_file.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Arguments: FILE CHANGE. Atomically replaces the file with stdin; preserves symbolic links, owner
// and mode. If CHANGE is "no", only checks whether this is possible.
constexpr const char* kReplaceFileScript =
    "file=$(readlink -f \"$1\") && part=$file.natsctl-$$ || exit 1\n[ -w \"$file\" ] && [ -w "
    "\"$(dirname \"$file\")\" ] || { echo \"cannot be written\"; exit 1; }\n[ \"$2\" = no ] && "
    "exit 0\ncp -p \"$file\" \"$part\" && cat >\"$part\" && sync \"$part\" && mv -f \"$part\" "
    "\"$file\" && exit 0\nrm -f \"$part\"; exit 1";

}  // namespace

Result<void> update_compose(Executor& host,
                            const Container& container,
                            const std::string& image,
                            ComposeUpdate mode) {
  const bool change = mode == ComposeUpdate::write;
  const auto compose = compose_of(container);
  if (!compose) return {};
  auto files = base::split(compose->file, ',');
  std::reverse(files.begin(), files.end());  // the last file that names the image takes precedence
  for (const auto& file : files) {
    const auto text = TRY(host.read_file(file));
    const auto updated_text = replace_image(file, text, compose->service, image);
    if (!updated_text && updated_text.error().code == ErrorCode::not_found && file != files.back())
      continue;
    if (!updated_text) return updated_text.error();
    if (change && *updated_text == text) return {};
    const auto result = TRY(
        host.run({.argv = {"sh", "-c", kReplaceFileScript, "natsctl", file, change ? "yes" : "no"},
                  .input = *updated_text}));
    if (result.ok()) return {};
    return Error(ErrorCode::io, fmt::format("{}: {}", file, base::trim(result.output)));
  }
  return {};
}

}  // namespace platform
