// SPDX-License-Identifier: Apache-2.0
#include "commands/kubeconfig_copy.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/ssh_command.h"

#include <algorithm>

namespace commands {

namespace {

using base::Json;

constexpr std::chrono::seconds kStartTimeout(30);

// A relative path in a kubeconfig starts at that file. A command without a slash is found in $PATH.
// Source: kubernetes/client-go tools/clientcmd/loader.go, ResolveLocalPaths
Json with_absolute_paths(const Json& settings, const base::fs::path& directory) {
  auto result = settings;
  for (const auto& [key, value] : settings.fields()) {
    const bool is_path = key == "certificate-authority" || key == "client-certificate" ||
                         key == "client-key" || key == "tokenFile" ||
                         (key == "command" && value.text().contains('/'));
    if (is_path && !value.text().empty()) result.set(key, (directory / value.text()).string());
    if (key == "cluster" || key == "user" || key == "exec")
      result.set(key, with_absolute_paths(value, directory));
  }
  return result;
}

// Returns the text of the copy. The entries of `pinned` replace those of the same name.
std::string text_of_copy(Json config, const base::fs::path& directory, const Json& pinned) {
  for (const auto* list : {"clusters", "contexts", "users"}) {
    auto entries = pinned[list].items();
    for (const auto& entry : config[list].items()) {
      const auto has_its_name = [&](const Json& other) {
        return other["name"].text() == entry["name"].text();
      };
      if (std::ranges::none_of(pinned[list].items(), has_its_name))
        entries.push_back(with_absolute_paths(entry, directory));
    }
    config.set(list, Json(std::move(entries)));
  }
  if (const auto* current = pinned.find("current-context")) config.set("current-context", *current);
  return config.dump();
}

// The output goes through the file `scratch`, because it may exceed the limit of a command's output.
base::Result<Json> read_kubeconfig(const base::fs::path& file, const base::fs::path& scratch) {
  const auto* script =
      R"(umask 077; exec kubectl config view --raw -o json --kubeconfig "$0" >"$1")";
  const auto result = base::run_command({.argv = {"sh", "-c", script, file, scratch},
                                         .logged_as = "kubectl config view " + file.string()});
  auto config = Json::parse(base::read_or_empty(scratch));
  std::error_code ignored;
  base::fs::remove(scratch, ignored);
  if (!result) return result.error();
  if (result->ok() && config && config->is_object()) return config;
  // kubectl's error may quote the file.
  return base::Error(base::ErrorCode::invalid,
                     file.string() + ": kubectl cannot read it; see why with: kubectl config view");
}

}  // namespace

KubeconfigCopy::KubeconfigCopy(const std::string& files,
                               const base::fs::path& directory,
                               Json pinned)
    : pinned_(std::move(pinned)) {
  for (const auto& file : base::split(files, ':'))
    files_.push_back({.original = file.empty() ? base::fs::path() : directory / file});
}

KubeconfigCopy::~KubeconfigCopy() {
  std::error_code ignored;
  if (!directory_.empty()) base::fs::remove_all(directory_, ignored);
}

base::Result<std::string> KubeconfigCopy::update() {
  // Disable keep_alive, because renewing a lease may run a command of the operator.
  const base::WaitScope scope({.stop = base::wait_context().stop});
  const std::lock_guard guard(mutex_);
  // systemd removes $XDG_RUNTIME_DIR at the last logout, which a run under tmux outlives.
  std::error_code failure;
  if (!base::fs::exists(directory_, failure)) TRY(create_directory());

  std::vector<std::string> copies;
  int count = 0;
  for (auto& file : files_) {
    auto& copy = copies.emplace_back();
    if (file.original.empty()) continue;
    // Of several files, the first one that has a context, a cluster or `current-context` wins.
    const bool is_first = ++count == 1;
    copy = directory_ / (is_first ? "config" : "config-" + std::to_string(count));
    TRY(update(file, copy, is_first));
  }
  return base::join(copies, ":");
}

base::Result<void> KubeconfigCopy::create_directory() {
  directory_ = TRY(net::private_file("kube"));
  const auto* script = R"(echo ready; read -r _; rm -rf -- "$0")";
  remover_ =
      TRY(base::ScopedProcess::start({"sh", "-c", script, directory_}, "ready", kStartTimeout));
  TRY(base::create_directory(directory_));
  return {};
}

base::Result<void> KubeconfigCopy::update(File& file, const base::fs::path& copy, bool is_first) {
  const auto text = base::read_or_empty(file.original);
  const auto digest = base::sha256(text);
  std::error_code failure;
  if (digest == file.digest && base::fs::exists(copy, failure)) return {};
  auto config = Json::object({{"apiVersion", "v1"}, {"kind", "Config"}});
  if (!text.empty()) config = TRY(read_kubeconfig(file.original, directory_ / "view"));
  TRY(base::write_file(
      copy,
      text_of_copy(std::move(config), file.original.parent_path(), is_first ? pinned_ : Json()),
      base::FileMode::secret));
  file.digest = digest;
  return {};
}

}  // namespace commands
