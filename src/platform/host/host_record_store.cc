// SPDX-License-Identifier: Apache-2.0
#include "platform/host/host_record_store.h"

#include "base/digest.h"
#include "net/transport.h"
#include "platform/host/host_executor.h"
#include "platform/local_records.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr int kOtherRevisionStatus = 5;  // exit status of record.sh
constexpr int kTryAgainStatus = 6;
constexpr int kMaxRecordAttempts = 20;

std::string revision_of_text(const std::string& text) {
  return text.empty() ? std::string() : base::sha256(text);
}

std::vector<plan::fs::path> directories_with_prefix(const std::string& prefix) {
  std::vector<plan::fs::path> found;
  std::error_code failed;
  for (const auto& entry : plan::fs::directory_iterator("/var/tmp", failed)) {
    if (entry.path().filename().string().starts_with(prefix)) found.push_back(entry.path());
  }
  return found;
}

class HostRecordStore final : public RecordStore {
 public:
  // `server` has the arguments of the verb run-record after REVISION.
  HostRecordStore(const plan::ExecutorSpec& spec,
                  Document document,
                  std::string name,
                  std::vector<std::string> server)
      : spec_(spec),
        document_(document),
        name_(std::move(name)),
        server_(std::move(server)),
        directory_(spec.dir),
        transport_(spec.is_remote() ? net::ssh_transport(spec) : net::local_transport()) {
    spec_.dir.clear();
    spec_.sudo = spec.sudo && !spec.user_unit;
  }

  std::string name() const override { return name_; }

  Result<StoredRecord> read() override {
    const auto text = TRY(run("read", "")).value_or("");
    return StoredRecord{text, revision_of_text(text)};
  }

  Result<std::optional<std::string>> replace(const std::string& revision,
                                             const std::string& text) override {
    const auto response = TRY(run(revision, text + "\nnatsctl-end\n"));
    return response ? std::optional(revision_of_text(text)) : std::nullopt;
  }

  std::optional<Fence> fence(const std::string& mark) const override {
    return Fence{.place = transport_->host(),
                 .mark = mark,
                 .privileges = spec_,
                 .verb = verb_for("read"),
                 .directory = directory_};
  }

 private:
  std::vector<std::string> verb_for(const std::string& revision) const {
    std::vector<std::string> verb = {document_ == Document::run ? "run-record" : "history",
                                     spec_.container.empty() ? "process" : "container",
                                     revision};
    verb.insert(verb.end(), server_.begin(), server_.end());
    return verb;
  }

  // Returns the text of the response, or nullopt on a revision conflict.
  Result<std::optional<std::string>> run(const std::string& revision, const std::string& input) {
    const auto verb = verb_for(revision);
    const base::Command options{
        .argv = {}, .input = input, .progress = "waiting for the run record of " + name_};

    for (int attempt = 0; attempt < kMaxRecordAttempts; ++attempt) {
      const auto result = TRY(run_host_command(*transport_, spec_, verb, options));
      if (result.status == kTryAgainStatus) continue;
      if (result.status == kOtherRevisionStatus) return std::optional<std::string>();
      const auto end = result.output.find('\n');
      if (!result.ok() || end == std::string::npos) {
        auto spec = spec_;
        spec.dir = "/var/tmp";  // for the remedy
        return host_error(transport_->host(), spec, result);
      }

      // Remember the owner, because any user can listen on the port while the server is down.
      server_.front() = result.output.substr(0, end);
      return std::optional(result.output.substr(end + 1));
    }
    return Error(ErrorCode::refused,
                 name_ + ": other natsctl processes keep changing the run record; try again");
  }

  plan::ExecutorSpec spec_;
  Document document_;
  std::string name_;
  std::vector<std::string> server_;
  plan::fs::path directory_;
  std::unique_ptr<net::Transport> transport_;
};

}  // namespace

std::unique_ptr<RecordStore> make_process_record_store(const plan::Node& node, Document document) {
  const auto& spec = node.executor;
  auto name = fmt::format("{}:{}", node.client.host, node.client.port);
  if (spec.is_remote() && spec.host != node.client.host) name += " on " + spec.host;
  // Only root controls a system unit. If the script does not run as root, it uses its own user.
  std::vector<std::string> server = {spec.service.empty() ? "" : "0",
                                     std::to_string(node.client.port),
                                     proc_net_address(node.client.host),
                                     std::to_string(node.monitor.port),
                                     spec.dir.string(),
                                     node.config.string()};
  return std::make_unique<HostRecordStore>(spec, document, std::move(name), std::move(server));
}

std::unique_ptr<RecordStore> make_container_record_store(const plan::ExecutorSpec& spec,
                                                         const plan::fs::path& socket,
                                                         Document document) {
  auto word = spec.container;
  const auto is_special = [](unsigned char c) { return !std::isalnum(c) && c != '.' && c != '-'; };
  std::replace_if(word.begin(), word.end(), is_special, '_');
  auto name = "container " + spec.container + (spec.is_remote() ? " on " + spec.host : "");
  return std::make_unique<HostRecordStore>(
      spec, document, std::move(name), std::vector{std::string(), word, socket.string()});
}

std::vector<plan::fs::path> local_record_directories(int port) {
  return directories_with_prefix(fmt::format("natsctl-{}@", port));
}

void remove_local_records(int port) {
  std::error_code failed;
  for (const auto* name : {"natsctl", "natsctl.history"}) {
    for (const auto& directory : directories_with_prefix(fmt::format("{}-{}@", name, port)))
      plan::fs::remove_all(directory, failed);
  }
}

}  // namespace platform
