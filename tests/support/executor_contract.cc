// SPDX-License-Identifier: Apache-2.0
#include "tests/support/executor_contract.h"

#include "base/digest.h"
#include "base/lease_check.h"
#include "base/text.h"
#include "platform/platform.h"
#include "tests/support/eventually.h"
#include "tests/support/other_shell.h"
#include "tests/support/temp_dir.h"

#include <regex>

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace support {

namespace {

using platform::Signal;

base::ProcessId started(TestHost& host) {
  const auto id = host.executor->start({host.args()});
  REQUIRE_MESSAGE(id, (id ? "" : id.error().what));
  return *id;
}

void begin_restart(TestHost& host, const base::ProcessId& id, Signal signal) {
  const auto taken = host.executor->restart({id, signal, 1min, {host.args()}});
  REQUIRE_MESSAGE(taken, (taken ? "" : taken.error().what));
}

// Activates the new release while the server of start_foreign() runs, and returns that server.
base::ProcessId activate_new(TestHost& host) {
  const auto found = host.facts().running;
  REQUIRE(found);
  REQUIRE(host.executor->adopt(old_server().version));
  REQUIRE(host.executor->stage(host.to_stage(new_server())));
  const auto activated = host.executor->activate(new_server().version);
  REQUIRE_MESSAGE(activated, (activated ? "" : activated.error().what));
  const auto facts = host.facts();
  REQUIRE(facts.running);
  CHECK(facts.running->id == found->id);
  CHECK(facts.running->release == old_server().version);
  CHECK_FALSE(facts.is_restarting);
  return found->id;
}

void write_lease(TestHost& host, const std::string& text) {
  auto& store = *host.executor->records();
  const auto before = store.read();
  REQUIRE(before);
  const auto written = store.replace(before->revision, text);
  REQUIRE((written && written->has_value()));
}

// natsctl has just confirmed its lease, sleeps, and is taken over. Only a new look reveals that.
void respects_takeover(TestHost& host) {
  host.start_foreign();
  write_lease(host, "lease of the sleeper");
  const auto fence = host.executor->records()->fence("of the sleeper");
  REQUIRE(fence);
  base::ProcessId id;
  {
    const platform::PublishedFence published(*fence);
    id = activate_new(host);
    write_lease(host, "lease of the colleague");
    const base::ScopedEntry<base::LeaseCheck> check({[](base::nanoseconds max_age) {
      const bool looks = max_age <= base::kMaxLeaseAgeAtChange;
      return looks ? base::Error(base::ErrorCode::refused, "taken over") : base::Result<void>();
    }});
    for (const auto& refused :
         {host.executor->activate(old_server().version),
          host.executor->restart({id, Signal::lame_duck, 1min, {host.args()}}),
          host.executor->signal(Signal::kill, id)}) {
      REQUIRE_FALSE(refused);
      CHECK_MESSAGE(refused.error().what.ends_with("taken over"), refused.error().what);
    }
  }
  const auto facts = host.facts();
  CHECK(facts.active_release == new_server().version);
  CHECK_FALSE(facts.is_restarting);
  CHECK((facts.running && facts.running->id == id));
  write_lease(host, "");
}

void stages(TestHost& host) {
  REQUIRE(host.executor->stage(host.to_stage(old_server())));
  REQUIRE(host.executor->stage(host.to_stage(old_server())));
  CHECK(host.facts().releases == std::vector{old_server().version});
  CHECK(host.facts().active_release == "");
  CHECK(host.executor->binary_path(old_server().version));
  CHECK_FALSE(host.executor->binary_path("9.9.9"));
  const auto refused = host.executor->stage(host.with_wrong_digest(host.to_stage(new_server())));
  REQUIRE_FALSE(refused);
  CHECK(refused.error().what.find("sha256") != std::string::npos);
  CHECK(host.facts().releases == std::vector{old_server().version});
}

void switches(TestHost& host) {
  REQUIRE(host.executor->stage(host.to_stage(old_server())));
  REQUIRE(host.executor->stage(host.to_stage(new_server())));
  CHECK_FALSE(host.executor->activate("9.9.9"));
  REQUIRE(host.executor->activate(old_server().version));
  REQUIRE(host.executor->activate(new_server().version));
  REQUIRE(host.executor->activate(new_server().version));
  host.again();
  CHECK(host.facts().active_release == new_server().version);
  REQUIRE(host.executor->activate(old_server().version));
  CHECK(host.facts().active_release == old_server().version);
}

void starts(TestHost& host) {
  REQUIRE(host.executor->stage(host.to_stage(new_server())));
  REQUIRE(host.executor->activate(new_server().version));
  const auto id = host.executor->start({host.args()});
  REQUIRE_MESSAGE(id, (id ? "" : id.error().what));
  CHECK(started(host) == *id);  // already running
  host.until_listening();
  host.again();
  const auto running = host.facts().running;
  REQUIRE(running);
  CHECK(running->id == *id);
  CHECK(running->release == new_server().version);
  CHECK(running->listens == std::vector{host.node.client.port});
  CHECK_FALSE(host.executor->forget());
  REQUIRE(host.executor->signal(Signal::lame_duck, *id));
  host.until_gone(*id);
  const auto gone = host.executor->signal(Signal::kill, *id);
  REQUIRE_FALSE(gone);
  CHECK(gone.error().code == base::ErrorCode::not_found);
  // A StatefulSet replaces its Pod, and with it the log, until it is scaled down.
  const bool is_replaced = host.node.executor.is_pod();
  eventually("its last output is available", [&] {
    return host.executor->last_output(5).find(is_replaced ? "Server is ready" : "Server Exiting") !=
           std::string::npos;
  });
  if (is_replaced) {
    const auto next = started(host);
    host.stop_foreign();
    host.until_gone(next);
  }
  REQUIRE(host.executor->forget());
  CHECK(host.facts().releases.empty());
}

void another_process_is_left_alone(TestHost& host) {
  host.start_foreign();
  auto id = host.facts().running->id;
  ++id.start_ticks;  // same process ID, different process
  CHECK_FALSE(*host.executor->runs(id));
  const auto refused = host.executor->signal(Signal::kill, id);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == base::ErrorCode::not_found);
  const auto restarted = host.executor->restart({id, Signal::interrupt, 1min, {host.args()}});
  REQUIRE_FALSE(restarted);
  CHECK(restarted.error().code == base::ErrorCode::not_found);
  CHECK(host.facts().running);
}

void adopts(TestHost& host) {
  host.start_foreign();
  const auto found = host.facts().running;
  REQUIRE(found);
  CHECK(found->release == "");
  CHECK(host.facts().active_release == "");
  CHECK(found->listens == std::vector{host.node.client.port});
  REQUIRE(host.executor->adopt(old_server().version));
  REQUIRE(host.executor->adopt(old_server().version));
  host.again();
  CHECK(host.facts().active_release == old_server().version);
  CHECK(host.facts().running->release == old_server().version);
  CHECK(host.facts().running->id == found->id);  // still running
  host.stop_foreign();
  host.until_gone(found->id);
  const auto id = host.executor->start({host.args()});
  REQUIRE_MESSAGE(id, (id ? "" : id.error().what));
  host.until_listening();
  CHECK(host.facts().running->release == old_server().version);
}

void copies_binary(TestHost& host) {
  host.start_foreign();
  const TempDir directory;
  const auto copied = platform::copy_server_binary(*host.executor, host.node, directory / "copy");
  // Kubernetes cannot read a file of an image without a shell; a rehearsal then downloads the release.
  if (host.node.executor.is_pod() && !copied &&
      copied.error().what.find("\"sh\": executable file not found") != std::string::npos)
    return;
  REQUIRE_MESSAGE(copied, (copied ? "" : copied.error().what));
  CHECK(*base::sha256_of_file(directory / "copy") == *base::sha256_of_file(old_server().binary));
}

platform::ServerContext context_of(TestHost& host) {
  auto context = host.executor->context();
  REQUIRE_MESSAGE(context, (context ? "" : context.error().what));
  return *std::move(context);
}

void is_revert(TestHost& host) {
  host.start_foreign();
  const auto first = activate_new(host);
  begin_restart(host, first, Signal::lame_duck);
  const auto second = started(host);
  CHECK(second != first);
  host.until_listening();
  CHECK(host.facts().running->release == new_server().version);
  REQUIRE(host.executor->activate(old_server().version));
  begin_restart(host, second, Signal::interrupt);
  CHECK(started(host) != second);
  host.until_listening();
  CHECK(host.facts().running->release == old_server().version);
}

void restarts_alone(TestHost& host) {
  host.start_foreign();
  const auto before = context_of(host);
  const OtherShell other_shell;
  const auto old = activate_new(host);
  begin_restart(host, old, Signal::lame_duck);
  host.again();
  eventually(
      "the platform has started the next server",
      [&] {
        const auto facts = host.facts();
        return facts.running && facts.running->id != old && !facts.is_restarting;
      },
      1min);
  host.until_listening();
  CHECK(host.facts().running->release == new_server().version);
  const auto after = context_of(host);
  const auto lines_of = [](platform::ServerContext context) {
    context.environment.erase("PWD");  // set by the shell that runs a start command
    context.arguments.clear();         // those of the plan
    for (const auto* of_each_start : {"INVOCATION_ID", "JOURNAL_STREAM", "SYSTEMD_EXEC_PID"})
      context.environment.erase(of_each_start);  // set by systemd
    // Another login session of the same user is equivalent (launch.sh).
    auto text = std::regex_replace(context.text(), std::regex(R"(session-\w+\.scope)"), "session");
    // Go raises the soft limit of open files to the hard limit, or in later releases to one less.
    if (std::smatch limits; std::regex_search(text, limits, std::regex(R"(nofile=(\d+):(\d+))")) &&
                            std::stoll(limits[1]) + 1 == std::stoll(limits[2]))
      text = limits.format("$`nofile=$2:$2$'");
    std::replace(text.begin(), text.end(), '\0', '\n');
    auto lines = base::split(text, '\n');
    // The first server may write to a pipe.
    std::erase_if(lines, [](const auto& line) { return line.starts_with("output "); });
    return base::join(lines, "\n");
  };
  CHECK(lines_of(after) == lines_of(before));
}

void keeps_files(TestHost& host) {
  const auto file = host.node.executor.dir / "a b" / "it's.conf";
  const auto missing = host.executor->read_file(file);
  REQUIRE_FALSE(missing);
  const std::string text = "one\n\ntwo 'three' $HOME\n";
  REQUIRE(host.executor->write_file(file, text, true));
  REQUIRE(host.executor->write_file(file, text, true));
  host.again();
  CHECK(*host.executor->read_file(file) == text);
  REQUIRE(host.executor->remove_file(file));
  REQUIRE(host.executor->remove_file(file));
  CHECK_FALSE(host.executor->read_file(file));
}

void keeps_record(TestHost& host) {
  // Another plan may give the same server another directory.
  auto elsewhere = host.node;
  elsewhere.executor.dir += "-of-another-plan";
  const auto other_executor = platform::make_executor(elsewhere);
  auto& own = *host.executor->records();
  auto& other = *other_executor->records();
  const auto none = own.read();
  REQUIRE_MESSAGE(none, (none ? "" : none.error().what));
  CHECK(none->text == "");
  const std::string text = R"({"run":"it's $HOME\n"})";
  const auto first = *own.replace(none->revision, text);
  REQUIRE(first);
  CHECK_FALSE(*other.replace(none->revision, "{}"));
  CHECK(other.read()->text == text);
  const auto second = *other.replace(other.read()->revision, "{}");
  REQUIRE(second);
  CHECK_FALSE(*own.replace(*first, ""));
  CHECK(*other.replace(*second, ""));
  CHECK(own.read()->text == "");
}

}  // namespace

plan::Release TestHost::to_stage(const Release& release) const {
  return support::to_stage(release);
}

plan::Release TestHost::with_wrong_digest(plan::Release release) const {
  release.sha256.assign(64, '0');
  return release;
}

void TestHost::again() {
  executor = platform::make_executor(node);
}

platform::Facts TestHost::facts() {
  auto facts = executor->facts();
  REQUIRE_MESSAGE(facts, (facts ? "" : facts.error().what));
  return *std::move(facts);
}

std::vector<std::string> TestHost::args() const {
  return {"-a", "127.0.0.1", "-p", std::to_string(node.client.port)};
}

void TestHost::until_listening() {
  eventually("the server listens", [&] {
    const auto now = facts();
    return now.running && now.running->listens == std::vector{node.client.port};
  });
}

void TestHost::until_gone(const base::ProcessId& id) {
  eventually("the server ends", [&] { return !*executor->runs(id); });
}

void TestHost::end_server() {
  const auto facts = executor->facts();
  if (!facts || !facts->running || facts->running->release.empty()) return;
  static_cast<void>(executor->signal(Signal::kill, facts->running->id));
}

const Release& old_server() {
  static const auto server = Release::real("2.9");
  return server;
}

const Release& new_server() {
  static const auto server = Release::real("2.10");
  return server;
}

plan::Release to_stage(const Release& release) {
  return {release.version, release.binary, *base::sha256_of_file(release.binary)};
}

const std::vector<ContractTest>& executor_contract() {
  static const std::vector<ContractTest> tests = {
      {"staging is idempotent, keeps the active release, and rejects a wrong checksum", stages},
      {"activation is atomic and idempotent", switches},
      {"a started server is found, drained, and forgotten only after it has exited", starts},
      {"another process with the same PID is not signaled", another_process_is_left_alone},
      {"a manually started server is adopted and can be restarted", adopts},
      {"the platform completes a restart with the active release and the same process context",
       restarts_alone},
      {"start waits for a restart, and another restart goes back to the old release", is_revert},
      {"the binary of a running server is copied to this host", copies_binary},
      {"writing and removing files is atomic and idempotent", keeps_files},
      {"a record is replaced only from its latest revision, whatever the plan", keeps_record},
      {"a run changes nothing once another one has its lease", respects_takeover},
  };
  return tests;
}

void check_owner_still_works(TestHost& host, const std::vector<OwnerEvent>& events) {
  host.start_foreign();
  REQUIRE(host.executor->begin_change());
  begin_restart(host, activate_new(host), Signal::lame_duck);
  auto server = started(host);
  host.until_listening();
  REQUIRE(host.executor->finish_change());
  host.executor->end_change();
  for (const bool reloads : {false, true}) {
    for (const auto& event : events) {
      INFO(event.name, std::string(reloads ? " after a reload" : " after the upgrade"));
      CHECK(*host.executor->runs(server));
      if (reloads) REQUIRE(host.executor->signal(Signal::reload, server));
      event.happen(server);
      host.again();
      const auto is_back = [&] {
        const auto running = host.facts().running;
        return running && running->id != server && !running->listens.empty();
      };
      eventually("the owner has started the server again", is_back, 2min);
      const auto running = host.facts().running.value_or(platform::RunningServer());
      CHECK(running.release == new_server().version);
      server = running.id;
    }
  }
}

}  // namespace support
