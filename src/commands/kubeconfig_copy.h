// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/process.h"
#include "base/result.h"

#include <filesystem>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace commands {

// Private copies of the operator's kubeconfig files, in which one context stays the current one and
// keeps its definition. Each file has its own copy, so one path in $KUBECONFIG remains one path, and a
// list remains a list. The copies have credentials, so they exist only from the first command that may
// need them until this object is destroyed. Thread-safe.
class KubeconfigCopy {
 public:
  // `files` is a value of $KUBECONFIG, relative to `directory`. `pinned` is the JSON of a
  // platform::KubeContext.
  KubeconfigCopy(const std::string& files,
                 const std::filesystem::path& directory,
                 base::Json pinned);
  ~KubeconfigCopy();
  KubeconfigCopy(const KubeconfigCopy&) = delete;
  KubeconfigCopy& operator=(const KubeconfigCopy&) = delete;

  // Returns the value for $KUBECONFIG. A file that has changed is copied again, because a login may
  // have renewed its credentials.
  base::Result<std::string> update();

 private:
  struct File {
    std::filesystem::path original;  // empty for an empty entry of the list
    std::string digest = {};         // of the original, when it was copied
  };

  base::Result<void> create_directory();
  base::Result<void> update(File& file, const std::filesystem::path& copy, bool is_first);

  const base::Json pinned_;
  std::mutex mutex_;  // guards the members below
  std::vector<File> files_;
  std::filesystem::path directory_;
  std::unique_ptr<base::ScopedProcess> remover_;  // deletes the directory if natsctl is killed
};

}  // namespace commands
