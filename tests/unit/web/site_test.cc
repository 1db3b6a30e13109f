// SPDX-License-Identifier: Apache-2.0
#include "web/site.h"

#include "base/files.h"
#include "run/journal.h"
#include "tests/support/certificates.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/temp_dir.h"
#include "tests/support/wire.h"
#include "tests/unit/web/long_run.h"

#include <atomic>
#include <chrono>
#include <list>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

constexpr const char* kToken = "0123456789abcdef";
constexpr const char* kBearer = "Authorization: Bearer 0123456789abcdef\r\n";
constexpr const char* kReader = "Authorization: Bearer fedcba9876543210\r\n";

// A run that this process pretends to execute, and its site.
struct SiteFixture {
  support::ScopedVariable token{web::kTokenVariable, kToken};
  support::ScopedVariable read_token{web::kReadTokenVariable, "fedcba9876543210"};
  support::TempDir dir;
  base::Clock* const clock = &base::current_clock();
  run::RunStore store{dir / "state"};
  std::string id = *store.add("fleet", clock->wall());
  std::optional<run::StateLock> lock = *store.lock("fleet", {"natsctl upgrade", id});
  run::Journal journal = *run::Journal::create(store.journal_of(id), id, *clock);
  int port = support::free_port();
  std::unique_ptr<web::Site> site;

  SiteFixture() { REQUIRE(journal.append(web_test::long_run(2).front())); }

  void serve(web::Options options = {}) {
    options.address = std::to_string(port);
    auto started = web::Site::start(options, store);
    REQUIRE_MESSAGE(started, started.error().what);
    site = *std::move(started);
    site->show(id);
  }

  static std::string request(const std::string& line,
                             const std::string& headers,
                             const std::string& host = "localhost") {
    return fmt::format("{} HTTP/1.1\r\nHost: {}\r\n{}\r\n", line, host, headers);
  }

  support::Wire send(const std::string& text) const {
    support::Wire wire(port);
    wire.send_bytes(text);
    return wire;
  }

  int status(const std::string& line,
             const std::string& headers = {},
             const std::string& host = "localhost") const {
    return std::stoi(send(request(line, headers, host)).line().substr(9));
  }
};

std::string refusal_of(const web::Options& options) {
  const auto site = web::Site::start(options, run::RunStore("unused"));
  return site ? "" : site.error().what;
}

bool names(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

}  // namespace

TEST_SUITE_BEGIN("site");

TEST_CASE("the word after --web is an address only if it cannot be a plan, a URL or a run") {
  for (const auto* word :
       {"8080", ":8080", "0.0.0.0", "localhost", "ops.example.org:443", "[::1]:80", "::1", "[::]"})
    CHECK_MESSAGE(web::looks_like_address(word), word);
  for (const auto* word :
       {"plan.yaml", "prod", "./8080", "nats://h1:4222", "--yes", "20261123-082216", "082216", ""})
    CHECK_FALSE_MESSAGE(web::looks_like_address(word), word);
}

TEST_CASE_FIXTURE(SiteFixture, "an approval is accepted only for the question that it names") {
  REQUIRE(journal.append({.text = "Continue?", .data = run::ApprovalRequested()}));
  const auto seq = journal.events().back().seq;
  serve();
  const auto approve = [&](const std::string& run, std::uint64_t question) {
    return status(fmt::format("POST /approve?run={}&question={}", run, question), kBearer);
  };
  CHECK(status("POST /approve", kBearer) == 409);
  CHECK(approve(id, seq - 1) == 409);
  CHECK(approve("another", seq) == 409);
  CHECK_FALSE(store.pending_approval(id, seq));
  CHECK(approve(id, seq) == 202);
  CHECK(store.pending_approval(id, seq));
}

TEST_CASE("an address other than the loopback needs TLS or --web-insecure") {
  for (const auto* address : {"0.0.0.0:8080", "10.1.2.3", "[::]:8080", "127.example.org:8080"}) {
    CAPTURE(address);
    CHECK(names(refusal_of({.address = address}), "--web-insecure"));
    CHECK(web::Access::from({.address = address, .is_insecure = true}));
    CHECK(web::Access::from({.address = address, .certificate = "cert.pem", .key = "key.pem"}));
  }
  for (const auto* address : {"8080", ":8080", "localhost", "127.0.0.2:8080", "[::1]:8080"})
    CHECK_MESSAGE(web::Access::from({.address = address})->address.is_loopback(), address);
}

TEST_CASE_FIXTURE(SiteFixture, "the file with the URLs is private, and ends with the site") {
  serve();
  CHECK(!site->has_token_in_url());
  site.reset();
  const support::ScopedVariable none(web::kTokenVariable, "");
  serve();
  CHECK(site->has_token_in_url());
  const auto file = site->write_urls();
  REQUIRE(file);
  CHECK(base::read_or_empty(*file) == site->url() + "\n" + site->url(web::Role::viewer) + "\n");
  using std::filesystem::perms;
  CHECK(std::filesystem::status(*file).permissions() == (perms::owner_read | perms::owner_write));
  site.reset();
  CHECK(!std::filesystem::exists(*file));
}

TEST_CASE("the token is random unless it is given, and a given one is never printed") {
  const web::Options options{.address = "8080"};
  const support::ScopedVariable none(web::kTokenVariable, "");
  const auto random = *web::Access::from(options);
  CHECK(random.token.value != web::Access::from(options)->token.value);
  CHECK(random.url() == "http://127.0.0.1:8080/?token=" + random.token.value);
  CHECK(random.url(web::Role::viewer).ends_with("=" + random.read_token.value));
  const support::ScopedVariable given(web::kTokenVariable, kToken);
  CHECK(web::Access::from(options)->url() == "http://127.0.0.1:8080/?token=$NATSCTL_WEB_TOKEN");
  CHECK(web::Access::from(options)->url(web::Role::viewer).empty());
  const support::ScopedVariable same(web::kReadTokenVariable, kToken);
  CHECK(names(refusal_of(options), "use two different tokens"));
  const support::ScopedVariable weak(web::kTokenVariable, "secret");
  CHECK(names(refusal_of(options), "NATSCTL_WEB_TOKEN: expected"));
}

TEST_CASE_FIXTURE(SiteFixture,
                  "a port that is in use is refused, even if another natsctl holds it") {
  const web::Options options{.address = std::to_string(port)};
  CHECK(refusal_of(options).empty());
  serve();
  CHECK(names(refusal_of(options), "address already in use"));
}

TEST_CASE_FIXTURE(SiteFixture, "every path needs the token") {
  serve();
  for (const std::string path : {"/", "/events", "/metrics"}) {
    CAPTURE(path);
    CHECK(status("GET " + path) == 401);
    CHECK(status("GET " + path + "?token=0123456789abcdeX") == 401);
    CHECK(status("GET " + path, "Authorization: Bearer 0123\r\n") == 401);
    CHECK(status("GET " + path + "?token=" + kToken) == 200);
    CHECK(status("GET " + path, kBearer) == 200);
  }
  const auto page = send(request("GET /", kBearer)).rest();
  CHECK(names(page, "frame-ancestors 'none'"));
  CHECK(names(page, "Referrer-Policy: no-referrer"));
  CHECK_FALSE(names(page, kToken));
}

TEST_CASE_FIXTURE(SiteFixture, "a Host header that would allow DNS rebinding is refused") {
  serve();
  for (const auto* host : {"evil.example",
                           "evil.example:80",
                           "127.0.0.1.evil.example",
                           "localhost.evil.example",
                           ""}) {
    CHECK_MESSAGE(status("GET /", kBearer, host) == 403, host);
    CHECK_MESSAGE(status("POST /abort", kBearer, host) == 403, host);
  }
  for (const auto* host : {"localhost:9000", "127.0.0.1", "[::1]:9000"})  // as through ssh -L
    CHECK_MESSAGE(status("GET /", kBearer, host) == 200, host);
}

TEST_CASE_FIXTURE(SiteFixture, "a button works from the page, and not from another site") {
  serve();
  const std::string bearer = kBearer;
  CHECK(status(fmt::format("POST /abort?token={}", kToken)) == 401);  // as a form would send it
  CHECK(status("GET /abort", bearer) == 404);
  CHECK(status("OPTIONS /abort", "Origin: http://evil.example\r\n") == 401);
  CHECK(status("POST /abort", bearer + "Origin: http://evil.example\r\n") == 403);
  CHECK(status("POST /abort", bearer + "Origin: null\r\n") == 403);
  CHECK(status("POST /abort", bearer + "Sec-Fetch-Site: same-site\r\n") == 403);
  CHECK(status("POST /rollback", bearer) == 404);
  CHECK(status("POST /approve", bearer) == 409);
  CHECK_FALSE(store.pending_request(id));

  CHECK(status("POST /abort", bearer + "Origin: http://localhost\r\n") == 202);
  const auto pending = store.pending_request(id);
  REQUIRE(pending);
  CHECK(pending->request == run::ControlRequest::abort);
  CHECK(pending->by == "the web page (127.0.0.1)");
}

TEST_CASE_FIXTURE(SiteFixture, "with TLS the page is served under any name") {
  const support::Authority authority;
  const auto own = authority.issue("page", "page");
  const auto other = authority.issue("other", "other");
  CHECK(names(refusal_of({"localhost", own.cert, other.key}), other.key));
  CHECK(names(refusal_of({"localhost", dir / "missing.pem", own.key}), "no such file"));
  serve({.certificate = own.cert, .key = own.key});
  CHECK(site->url().starts_with("https://"));
  support::Wire wire(port);
  wire.secure(authority.file());
  wire.send_raw(request("GET /", kBearer, "ops.example.org"));
  CHECK(wire.rest().ends_with("</html>\n"));
}

TEST_CASE_FIXTURE(SiteFixture,
                  "the event stream delivers the result even if the site stops immediately") {
  serve();
  auto reader = send(request("GET /events", kBearer));
  reader.line_with(R"("status":"running")");
  REQUIRE(journal.append({.data = run::RunFinished{{run::Reason::succeeded}}}));
  lock.reset();
  site.reset();
  CHECK(names(reader.rest(), R"("status":"succeeded")"));
}

TEST_CASE_FIXTURE(SiteFixture,
                  "the event stream shows that natsctl was killed and that the run was resumed") {
  serve();
  auto reader = send(request("GET /events", kBearer));
  reader.line_with(R"("status":"running")");
  lock.reset();
  reader.line_with(R"("status":"killed")");
  lock = *store.lock("fleet", {"natsctl resume", id});
  REQUIRE(journal.append({.data = run::RunResumed{.by = "bob@desk"}}));
  CHECK(names(reader.line_with("bob@desk"), R"("status":"running")"));
}

TEST_CASE_FIXTURE(SiteFixture,
                  "the event stream follows an upgrade path from one run to the next") {
  serve();
  auto reader = send(request("GET /events", kBearer));
  reader.line_with(id);
  const auto next = *store.add("fleet", clock->wall());
  site->show(next);
  auto of_next = *run::Journal::create(store.journal_of(next), next, *clock);
  REQUIRE(of_next.append(web_test::long_run(2).front()));
  CHECK(names(reader.line_with(next), "data: "));
}

TEST_CASE_FIXTURE(
    SiteFixture,
    "control requests work at the event stream limit, and closed streams free their slots") {
  serve();
  std::list<support::Wire> readers;
  for (int count = 0; count < web::Site::kMaxStreams; ++count)
    readers.emplace_back(send(request("GET /events", kBearer))).line_with("data: ");
  CHECK(status("GET /events", kBearer) == 503);
  CHECK(status("GET /metrics", kBearer) == 200);
  CHECK(status("POST /pause", kBearer) == 202);
  readers.clear();
  support::eventually("a new reader is served",
                      [&] { return status("GET /events", kBearer) == 200; });
}

TEST_CASE_FIXTURE(SiteFixture,
                  "the read-only token can read everything but cannot control the run") {
  serve();
  for (const std::string path : {"/", "/events", "/metrics"})
    CHECK_MESSAGE(status("GET " + path, kReader) == 200, path);
  for (const std::string path : {"/pause", "/approve", "/abort"})
    CHECK_MESSAGE(status("POST " + path, kReader) == 403, path);
  CHECK_FALSE(store.pending_request(id));
  CHECK(names(send(request("GET /", kReader)).rest(), R"("may_control":false)"));
  CHECK(names(send(request("GET /", kBearer)).rest(), R"("may_control":true)"));
}

TEST_CASE_FIXTURE(SiteFixture,
                  "Prometheus and browsers are served with the types that they accept") {
  serve();
  for (const auto* types :
       {"application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.3,*/*;q=0.2",
        "text/html,*/*;q=0.8,application/signed-exchange;v=b3;q=0.7"})
    CHECK(status("GET /metrics", fmt::format("{}Accept: {}\r\n", kReader, types)) == 200);
}

TEST_CASE_FIXTURE(SiteFixture,
                  "read-only viewers cannot use up the event streams reserved for the operator") {
  serve();
  std::list<support::Wire> readers;
  for (int count = 0; count < web::Site::kMaxViewers; ++count)
    readers.emplace_back(send(request("GET /events", kReader))).line_with("data: ");
  CHECK(status("GET /events", kReader) == 503);
  CHECK(status("GET /events", kBearer) == 200);
}

TEST_CASE_FIXTURE(SiteFixture, "idle and slow connections without a token lock nobody out") {
  serve();
  std::string beginning;
  auto count = 2 * web::HttpServer::kMaxWaiting;
  SUBCASE("idle") {}
  SUBCASE("in the headers") {
    beginning = "GET / HTTP/1.1\r\nHost: loc";
  }
  SUBCASE("before a body") {
    beginning = request("POST /abort", "Content-Length: 100\r\n");
    count = 3 * web::HttpServer::kMaxConnections;
  }
  std::list<support::Wire> strangers;
  while (strangers.size() < count)
    strangers.push_back(send(beginning));
  CHECK(status("GET /metrics", kReader) == 200);
  CHECK(status("POST /pause", kBearer) == 202);
}

TEST_CASE_FIXTURE(SiteFixture, "an endless request is cut off") {
  serve();
  auto wire = send("GET /");
  const std::string more(64 * 1024, 'x');
  int sent = 0;
  while (sent < 1000 && wire.send_bytes(more))
    ++sent;
  CHECK(sent < 1000);
  CHECK(status("GET /", kBearer) == 200);
}

TEST_CASE("clients that neither send nor read do not keep the server from stopping") {
  std::atomic<int> pieces = 0;
  const auto flood = [&]() -> std::optional<std::string> {
    ++pieces;
    return std::string(16 << 20, 'x');  // more than the buffers of a connection hold
  };
  auto server = *web::HttpServer::start(
      {.address = {"127.0.0.1", 0}},
      [&](const web::HttpRequest&) { return web::HttpResponse{.stream = flood}; });
  const support::Wire silent(server->port());
  support::Wire stuck(server->port());
  stuck.shrink_receive_buffer();
  stuck.send_bytes(SiteFixture::request("GET /", ""));
  support::eventually("the response has begun", [&] { return pieces > 0; });
  const auto began = std::chrono::steady_clock::now();
  server.reset();
  // The stuck reader's timeout is 30 s. On a busy host, the server's threads need seconds to end.
  CHECK(std::chrono::steady_clock::now() - began < std::chrono::seconds(25));
}

TEST_SUITE_END();
