// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/running_sandbox.h"

#include "commands/session.h"
#include "rehearsal/local_cluster.h"

#include <sys/resource.h>

namespace rehearsal {

namespace {

// Each server takes about 16 descriptors of this process, so the usual limit of 1,024 is too low
// for a large cluster.
void raise_limit_of_open_files() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
}

base::Result<void> start_servers(const Sandbox& sandbox, const SandboxOptions& options) {
  const commands::Settings no_options;
  commands::Session session(no_options, sandbox.plan);
  LocalCluster cluster{.plan = session.plan,
                       .executors = session.executors,
                       .poller = *session.poller,
                       .clock = *session.clock,
                       .stop = options.stop,
                       .report_progress = options.report_progress,
                       .releases = sandbox.before};
  return up(cluster);
}

}  // namespace

base::Result<std::unique_ptr<RunningSandbox>> start_sandbox(const SandboxSource& source,
                                                            const SandboxOptions& options) {
  raise_limit_of_open_files();
  auto running = std::make_unique<RunningSandbox>();
  running->directory = TRY(SandboxDirectory::create());
  running->sandbox = TRY(make_sandbox(source, running->directory->path()));
  const auto& sandbox = running->sandbox;
  TRY(start_servers(sandbox, options));
  if (source.cluster.streams.empty()) return running;
  const LoadSettings load{.streams = source.cluster.streams,
                          .credentials = sandbox.credentials,
                          .max_bytes = options.data_limit};
  running->load = TRY(JetStreamLoad::start(sandbox.plan, load, options.stop));
  return running;
}

}  // namespace rehearsal
