// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/archive_input.h"
#include "backup/inbox.h"
#include "base/json.h"
#include "nats/jetstream.h"

#include <functional>
#include <string>
#include <vector>

// The JetStream API of one stream, as far as backups need it. Errors are those of
// cluster::JetStreamApi.
// Source: nats-server server/jetstream_api.go
namespace backup {

struct ConsumerList {
  std::vector<base::Json> infos = {};
  std::vector<std::string> silent = {};  // the consumers that did not respond
};

class StreamClient {
 public:
  StreamClient(Connection connection, InboxPool& inboxes, std::string stream)
      : connection_(std::move(connection)), inboxes_(inboxes), stream_(std::move(stream)) {}

  base::Result<nats::StreamState> fetch_state();
  base::Result<base::Json> fetch_config();
  base::Result<void> update_config(const base::Json& config);
  base::Result<ConsumerList> list_consumers();
  base::Result<void> list_subjects(const std::function<void(const std::string&)>& on_subject);
  base::Result<void> delete_stream();

  // Takes a snapshot. `receive` gets its {"config": …, "state": …}, and must read the archive to its
  // end. The server gives up if it stops reading for two seconds.
  using Receive = std::function<base::Result<void>(const base::Json&, const ReadChunk&)>;
  base::Result<void> download(const Receive& receive);

  // Creates the stream from an archive, and returns its state. `description` is {"config": …, "state": …}.
  // Returns ErrorCode::invalid if the server refuses to begin, as it does if the stream exists.
  base::Result<nats::StreamState> upload(const base::Json& description,
                                         const ReadChunk& read_chunk,
                                         std::size_t max_payload);

 private:
  base::Result<base::Json> request(const std::string& verb, const base::Json& payload = {});

  // Calls `transfer` with an inbox, which is reused only after a success.
  base::Result<void> with_inbox(const std::function<base::Result<void>(Inbox&)>& transfer);

  Connection connection_;
  InboxPool& inboxes_;
  std::string stream_;
};

}  // namespace backup
