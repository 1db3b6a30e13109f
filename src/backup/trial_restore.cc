// SPDX-License-Identifier: Apache-2.0
#include "backup/trial_restore.h"

#include "backup/archive_file.h"
#include "backup/restore.h"
#include "backup/restored_state.h"
#include "backup/transfers.h"
#include "base/base64.h"
#include "base/box.h"
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "base/wait.h"

#include <fmt/core.h>

namespace backup {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

const findings::Kind kTrialFailed(
    {.id = "trial-restore-failed",
     .severity = findings::Severity::error,
     .why = "The stream may not be restorable from this backup.",
     .explanation = "With --trial-restore, natsctl restores each stream into a throwaway server on "
                    "this host, and compares its sequences, message count and ack floors with the "
                    "manifest. The backup is kept whatever the result is."});

constexpr std::size_t kTrialMaxPayload = 64 * 1024 * 1024;  // the most that a server allows

// Runs the server $1 in the directory $2 until stdin is closed.
constexpr const char* kTrialServerScript = R"sh(trap '' HUP INT PIPE TERM
cd "$2" || exit
"$1" -c server.conf </dev/null >server.log 2>&1 &
echo started
cat >/dev/null
kill -KILL $!; wait
cd /; rm -rf "$2")sh";

// The limits are so high that no max_bytes of a stream exceeds them.
constexpr std::string_view kTrialServerConfig = R"(host: 127.0.0.1
port: -1
max_payload: {}
authorization {{ user: natsctl, password: "{}" }}
jetstream {{ store_dir: store, max_file_store: 1000T, max_memory_store: 1000T }}
)";

struct TrialServer {
  std::unique_ptr<base::ScopedProcess> process;
  Connection connection;
};

// Returns the address in the server's log, once it is ready.
Result<std::string> wait_for_address(const fs::path& log_file) {
  constexpr std::string_view kListening = "Listening for client connections on ";
  std::string log;
  const auto is_ready = [&] {
    log = base::read_or_empty(log_file);
    return log.contains("Server is ready") && log.contains(kListening);
  };
  const base::Wait wait{
      "starting a throwaway server", std::chrono::seconds(30), base::milliseconds(20)};
  if (!TRY(base::wait_until(wait, is_ready)))
    return Error(
        ErrorCode::timeout,
        "the throwaway server did not start: " + base::split(base::trim(log), '\n').back());
  const auto start = log.find(kListening) + kListening.size();
  return log.substr(start, log.find('\n', start) - start);
}

Result<TrialServer> start_trial_server(const fs::path& binary, const fs::path& directory) {
  constexpr std::size_t kPasswordBytes = 18;
  net::ConnectSettings settings;
  settings.auth.user = "natsctl";
  settings.generated.password = base::to_base64url(base::random_bytes(kPasswordBytes));
  settings.reconnect = net::ConnectSettings::Reconnect::none;
  settings.is_unbuffered = true;

  const auto config =
      fmt::format(kTrialServerConfig, kTrialMaxPayload, settings.generated.password);
  TRY(create_private_directory(directory));
  TRY(base::write_file(directory / "server.conf", config, base::FileMode::secret));
  const std::vector<std::string> command = {
      "sh", "-c", kTrialServerScript, "sh", fs::absolute(binary), fs::absolute(directory)};
  TrialServer server;
  server.process = TRY(base::ScopedProcess::start(command, "started", std::chrono::seconds(10)));
  const auto address = TRY(wait_for_address(directory / "server.log"));
  settings.servers = {"nats://" + address};
  server.connection = TRY(net::NatsConnection::open(settings));
  return server;
}

Result<void> try_stream(StreamClient& client,
                        const OpenedStream& source,
                        const OnProgress& on_progress) {
  const PlannedStream stream{
      .source = &source,
      .config = apply_changes(source.config, {.replicas = 1, .drops_placement = true})};
  TRY(upload_stream(client, stream, kTrialMaxPayload, on_progress));
  const auto consumers = TRY(client.list_consumers());
  std::map<std::string, std::vector<nats::SequencePair>> floors;
  for (const auto& info : consumers.infos)
    floors[info["name"].text()] = {parse_sequences(info["ack_floor"])};
  for (const auto& [name, floor] : source.saved.ack_floors)
    TRY(check_ack_floors(source, name, floors[name]));
  return {};
}

}  // namespace

Result<findings::Findings> try_restore(const OpenedBackup& backup, const fs::path& binary) {
  const auto server = TRY(start_trial_server(binary, backup.root / ".trial"));
  InboxPool inboxes;
  findings::Findings found;
  const auto try_and_delete = [&](const OpenedStream& source, const OnProgress& on_progress) {
    StreamClient client(server.connection, inboxes, source.saved.id.name);
    if (const auto tried = try_stream(client, source, on_progress); !tried)
      found.push_back(kTrialFailed.at(source.saved.id.path(),
                                      "The trial restore failed: " + tried.error().what + "."));
    static_cast<void>(client.delete_stream());  // a leftover goes away with the server
  };

  // One at a time, because the streams of all accounts share one here.
  std::vector<Transfer> transfers;
  for (const auto& source : backup.streams)
    transfers.push_back({.bytes = source.saved.state.bytes,
                         .run = std::bind_front(try_and_delete, std::cref(source)),
                         .round = static_cast<int>(transfers.size())});
  TRY(run_transfers("trying a restore", transfers));
  return found;
}

}  // namespace backup
