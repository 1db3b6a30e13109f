// SPDX-License-Identifier: Apache-2.0
#include "release/release_download.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/ownership.h"
#include "base/process.h"
#include "base/wait.h"
#include "net/download.h"
#include "tests/support/eventually.h"
#include "tests/support/other_user.h"
#include "tests/support/release_server.h"
#include "tests/support/scripted_server.h"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <httplib.h>

namespace {

using base::ErrorCode;

bool contains(const std::string& text, const std::string& part) {
  INFO(text);
  CHECK(text.find(part) != std::string::npos);
  return text.find(part) != std::string::npos;
}

struct Downloads {
  support::ReleaseServer server;
  release::Platform own = release::this_platform();
  std::vector<std::string> messages;
  release::DownloadOptions options{
      .mirror = server.url(),
      .on_progress = [this](const std::string& text) { messages.push_back(text); }};

  base::Result<release::ReleaseBinary> fetch(const std::string& version) {
    return release::fetch_release(version, own, options);
  }

  std::filesystem::path cached(const std::string& version) const {
    const auto directory = release::cache_directory_of(version, options);
    return directory ? *directory : "";
  }

  // Publishes a binary that records that it has run, and returns its checksum.
  std::string publish_witness() {
    const auto text = fmt::format("#!/bin/sh\ntouch {}\necho 'nats-server: v2.14.7'\n",
                                  server.file("ran").string());
    REQUIRE(base::write_file(server.file("witness"), text));
    server.publish("2.14.7", own.text(), server.file("witness"));
    return base::sha256(text);
  }

  bool has_run() const { return std::filesystem::exists(server.file("ran")); }

  // Returns the error of a fetch that must fail and leave no file in the cache.
  base::Error refused(const std::string& version, const release::Platform& platform) {
    const auto fetched = release::fetch_release(version, platform, options);
    REQUIRE_FALSE(fetched);
    const auto dir = cached(version);
    CHECK_FALSE((std::filesystem::exists(dir) && !std::filesystem::is_empty(dir)));
    return fetched.error();
  }
};

}  // namespace

TEST_SUITE("release: release downloads") {
  TEST_CASE("a cached binary that another user can replace is refused") {
    Downloads downloads;
    downloads.server.publish_script("2.14.7", downloads.own.text());
    const auto fetched = downloads.fetch("2.14.7");
    REQUIRE(fetched);
    const support::TempDir shared;
    support::set_mode(shared.path(), 0755);
    const auto own = downloads.cached("2.14.7");
    const support::ScopedVariable cache("XDG_CACHE_HOME", shared.path());
    REQUIRE(base::create_own_directory(downloads.cached("2.14.7")));
    std::filesystem::copy(
        own, downloads.cached("2.14.7"), std::filesystem::copy_options::recursive);
    REQUIRE(downloads.fetch("2.14.7"));

    support::set_mode(shared / "natsctl", 0777);
    const auto refused = downloads.fetch("2.14.7");
    REQUIRE_FALSE(refused);
    contains(refused.error().what, "the download cache ($XDG_CACHE_HOME) is not safe");
  }

  TEST_CASE("a release is downloaded once, verified and kept in the user's cache") {
    Downloads downloads;
    downloads.server.publish_script("2.14.7", downloads.own.text());
    const auto fetched = downloads.fetch("2.14.7");
    REQUIRE_MESSAGE(fetched, (fetched ? "" : fetched.error().what));
    CHECK(base::run_command({{fetched->file.string(), "-v"}})->output == "nats-server: v2.14.7\n");
    CHECK(fetched->sha256 == *base::sha256_of_file(fetched->file));
    REQUIRE(downloads.messages.size() == 1);
    contains(downloads.messages.front(), "downloading nats-server 2.14.7");
    const int before = downloads.server.downloads();
    CHECK(downloads.fetch("2.14.7")->file == fetched->file);
    CHECK(downloads.server.downloads() == before);
  }

  TEST_CASE("a download that does not match the pinned checksum is neither run nor kept") {
    Downloads downloads;
    const auto checksum = downloads.publish_witness();
    downloads.options.sha256 = base::sha256("another");
    contains(downloads.refused("2.14.7", downloads.own).what, checksum);
    CHECK_FALSE(downloads.has_run());
    downloads.options.sha256 = checksum;
    CHECK(downloads.fetch("2.14.7"));
    CHECK(downloads.has_run());
    downloads.options.sha256 = base::sha256("another");
    CHECK_FALSE(downloads.fetch("2.14.7"));  // nor is it taken from the cache
  }

  TEST_CASE("the binary of one mirror is not taken for that of another") {
    Downloads downloads;
    downloads.publish_witness();
    REQUIRE(downloads.fetch("2.14.7"));
    downloads.options.mirror += "/other";
    CHECK_FALSE(downloads.fetch("2.14.7"));
    downloads.options.mirror = release::kOfficialReleases;
    CHECK_FALSE(std::filesystem::exists(downloads.cached("2.14.7")));
  }

  TEST_CASE("plain HTTP outside the loopback needs a checksum or a permission, each time") {
    Downloads downloads;
    const auto checksum = downloads.publish_witness();
    for (const auto& mirror :
         {std::string("http://127.mirror.invalid"), downloads.server.unencrypted_url()}) {
      downloads.options.mirror = mirror;
      CHECK(downloads.refused("2.14.7", downloads.own).code == ErrorCode::refused);
    }
    CHECK_FALSE(downloads.has_run());
    auto options = downloads.options;
    SUBCASE("a checksum") {
      options.sha256 = checksum;
    }
    SUBCASE("a permission") {
      options.allows_plain_http = true;
    }
    CHECK(release::fetch_release("2.14.7", downloads.own, options));
    CHECK_FALSE(downloads.fetch("2.14.7"));
  }

  TEST_CASE("a binary for another platform is provided without being executed") {
    Downloads downloads;
    const release::Platform other{"linux", downloads.own.arch == "s390x" ? "arm64" : "s390x"};
    downloads.server.publish_script("2.14.7", other.text(), "not executed");
    const auto fetched = release::fetch_release("2.14.7", other, downloads.options);
    REQUIRE_MESSAGE(fetched, (fetched ? "" : fetched.error().what));
    CHECK(std::filesystem::exists(fetched->file));
    CHECK_FALSE(downloads.fetch("2.14.7"));
  }

  TEST_CASE("a damaged binary in the cache is noticed and replaced") {
    Downloads downloads;
    downloads.server.publish_script("2.14.7", downloads.own.text());
    const auto file = downloads.fetch("2.14.7")->file;
    const auto whole = *base::read_file(file);
    REQUIRE(base::write_file(file, whole.substr(0, 10), base::FileMode::executable));
    SUBCASE("from the archive in the cache") {}
    SUBCASE("from the server, if the archive is damaged, too") {
      const auto archive = fmt::format("nats-server-v2.14.7-{}.tar.gz", downloads.own.text());
      REQUIRE(base::write_file(downloads.cached("2.14.7") / archive, "damaged"));
    }
    REQUIRE(downloads.fetch("2.14.7"));
    CHECK(*base::read_file(file) == whole);
  }

  TEST_CASE("the files of the release, copied into the cache by hand, need no network") {
    Downloads downloads;
    downloads.server.publish_script("2.14.7", downloads.own.text());
    downloads.options.mirror = "https://127.0.0.1:1";
    std::filesystem::create_directories(downloads.cached("2.14.7").parent_path());
    std::filesystem::copy(downloads.server.file("v2.14.7"), downloads.cached("2.14.7"));
    CHECK(downloads.fetch("2.14.7"));
    CHECK(downloads.server.downloads() == 0);
  }

  TEST_CASE("a download that fails keeps nothing and names a remedy") {
    Downloads downloads;
    const auto own = downloads.own;
    auto& server = downloads.server;
    server.publish_script("2.14.7", own.text());
    const auto archive = fmt::format("v2.14.7/nats-server-v2.14.7-{}.tar.gz", own.text());
    SUBCASE("the version does not exist") {
      const auto error = downloads.refused("2.99.0", own);
      CHECK(error.code == ErrorCode::not_found);
      contains(error.what, server.url() + "/v2.99.0/SHA256SUMS does not exist");
      contains(error.what, "check the version number");
    }
    SUBCASE("there is no archive for the platform") {
      const auto error = downloads.refused("2.14.7", {"linux", "sparc64"});
      CHECK(error.code == ErrorCode::not_found);
      contains(error.what, "only for " + own.text());
      contains(error.what, "release.binary");
    }
    SUBCASE("the checksum does not match") {
      REQUIRE(base::write_file(server.file(archive), "something else"));
      const auto error = downloads.refused("2.14.7", own);
      CHECK(error.code == ErrorCode::invalid);
      contains(error.what, "SHA-256");
    }
    SUBCASE("the connection breaks") {
      server.truncate_responses(true);
      CHECK(downloads.refused("2.14.7", own).code == ErrorCode::io);
    }
    SUBCASE("the server is unreachable") {
      downloads.options.mirror = "https://127.0.0.1:1/download";
      const auto error = downloads.refused("2.14.7", own);
      CHECK(error.code == ErrorCode::io);
      contains(error.what, "release.binary");
      contains(error.what, "release.mirror");
      contains(error.what, downloads.cached("2.14.7").string());
    }
    SUBCASE("its certificate is not trusted") {
      ::unsetenv("SSL_CERT_FILE");
      contains(downloads.refused("2.14.7", own).what, "SSL");
    }
    SUBCASE("the URL contains a password") {
      downloads.options.mirror = "https://ann:secret@127.0.0.1/download";
      const auto error = downloads.refused("2.14.7", own);
      CHECK(error.what.find("secret") == std::string::npos);
    }
    SUBCASE("natsctl is interrupted") {
      std::stop_source stop;
      stop.request_stop();
      const base::WaitScope scope({.stop = stop.get_token()});
      CHECK(downloads.refused("2.14.7", own).code == ErrorCode::canceled);
    }
  }

  TEST_CASE("a release branch in git's list of references is no release") {
    support::ScriptedServer git;
    git.respond({200},
                "001e# service=git-upload-pack\n0000"
                "0047d8f1 refs/heads/release/v2.14.6\n003fd8f1 refs/heads/v2.15.0\n"
                "003fd8f1 refs/tags/v2.14.5\n0042d8f1 refs/tags/v2.14.5^{}\n"
                "0044d8f1 refs/tags/v2.14.6-RC.1\n0000");
    for (const auto* name : {"2.14", "latest"}) {
      const auto version = release::resolve_version(name, {.mirror = git.url()});
      REQUIRE(version);
      CHECK(*version == "2.14.5");
    }
  }

  TEST_CASE("a tag is no release until its files exist") {
    support::ScriptedServer git;
    git.respond({200, 404}, "003fd8f1 refs/tags/v2.15.4\n003fd8f1 refs/tags/v2.15.5\n0000");
    CHECK(*release::resolve_version("2.15", {.mirror = git.url()}) == "2.15.4");
    CHECK(git.requests().back().target == "/v2.15.5/SHA256SUMS");
  }

  TEST_CASE("the list of releases is given up at its timeout") {
    support::ScriptedServer mirror;
    mirror.respond({support::ScriptedServer::kHang});
    const auto list = release::list_releases({.mirror = mirror.url()}, base::milliseconds(100));
    REQUIRE_FALSE(list);
    CHECK(list.error().code == ErrorCode::io);
    CHECK(list.error().what.contains("no response within 100ms"));
  }

  TEST_CASE("a download follows relative redirects, and waits for a busy server that asks for it") {
    const support::ScopedVariable no_proxy("no_proxy", "*");
    httplib::Server server;
    std::atomic<int> requests = 0;
    server.Get("/a/b/old",
               [](const auto&, auto& response) { response.set_redirect("../c/new?x=1"); });
    server.Get("/a/c/new", [&](const auto& request, auto& response) {
      response.status = ++requests == 1 ? 429 : 200;
      response.set_header("Retry-After", "0");
      response.set_content(request.get_param_value("x"), "text/plain");
    });
    server.Get("/busy", [](const auto&, auto& response) {
      response.status = 503;
      response.set_header("Retry-After", "3600");
    });
    server.Get("/slow", [](const auto&, auto& response) {
      response.status = 429;
      response.set_header("Retry-After", "50");
    });
    const auto origin = fmt::format("http://127.0.0.1:{}", server.bind_to_any_port("127.0.0.1"));
    const std::jthread thread([&] { server.listen_after_bind(); });
    support::eventually("the server runs", [&] { return server.is_running(); });
    const auto late = net::download(
        {.url = origin + "/slow", .max_bytes = 100, .timeout = std::chrono::seconds(30)});
    const auto file = net::download({.url = origin + "/a/b/old", .max_bytes = 100});
    const auto busy = net::download({.url = origin + "/busy", .max_bytes = 100});
    server.stop();
    REQUIRE((file && busy && late));
    CHECK(late->status == 429);
    CHECK(file->body == "1");
    CHECK(requests == 2);
    CHECK(busy->status == 503);
  }

  TEST_CASE("the proxy is chosen with the rules of curl") {
    Downloads downloads;
    downloads.server.publish_script("2.14.7", downloads.own.text());
    httplib::Server proxy;  // refuses every connection
    const int port = proxy.bind_to_any_port("127.0.0.1");
    const std::jthread thread([&] { proxy.listen_after_bind(); });
    support::eventually("the proxy runs", [&] { return proxy.is_running(); });
    const support::ScopedVariable variable("https_proxy", fmt::format("http://127.0.0.1:{}", port));
    const support::ScopedVariable upper("NO_PROXY", "*");  // the lower-case name has priority
    const auto fetch_without_proxy_for = [&](const std::string& hosts) {
      const support::ScopedVariable no_proxy("no_proxy", hosts);
      return downloads.fetch("2.14.7");
    };
    const auto refused = fetch_without_proxy_for("example.com,host");
    CHECK(fetch_without_proxy_for("example.com .LOCALHOST,127.0.0.0/8"));
    proxy.stop();
    REQUIRE_FALSE(refused);
    contains(refused.error().what, fmt::format("the proxy 127.0.0.1:{} responded", port));
  }

  TEST_CASE("a binary that reports another version is not used") {
    Downloads downloads;
    downloads.server.publish_script("2.14.7", downloads.own.text(), "2.14.6");
    for (int i = 0; i < 2; ++i) {
      const auto fetched = downloads.fetch("2.14.7");
      REQUIRE_FALSE(fetched);
      contains(fetched.error().what, "nats-server: v2.14.6");
      CHECK(std::filesystem::is_empty(downloads.cached("2.14.7")));
    }
  }

  TEST_CASE("a full disk is reported with the cache directory and leaves no partial file") {
    Downloads downloads;
    downloads.server.publish_script("2.14.7", downloads.own.text());
    ::setenv("XDG_CACHE_HOME", "/dev/full", 1);  // no directory can be created there either
    const auto fetched = downloads.fetch("2.14.7");
    REQUIRE_FALSE(fetched);
    contains(fetched.error().what, "/dev/full");
    contains(fetched.error().what, "XDG_CACHE_HOME");
  }

  TEST_CASE("concurrent requests for a release download it once") {
    Downloads downloads;
    downloads.server.publish_script("2.14.7", downloads.own.text());
    downloads.options.on_progress = nullptr;
    std::atomic<int> done{0};
    {
      std::vector<std::jthread> threads;
      for (int i = 0; i < 4; ++i)
        threads.emplace_back([&] { done += downloads.fetch("2.14.7") ? 1 : 0; });
    }
    CHECK(done == 4);
    CHECK(downloads.server.downloads() == 2);  // SHA256SUMS and the archive
  }

  TEST_CASE("a supplied archive is unpacked, and either checksum pins it") {
    Downloads downloads;
    downloads.server.publish_script("2.14.7", "linux-s390x");
    const auto archive = downloads.server.file("v2.14.7/nats-server-v2.14.7-linux-s390x.tar.gz");
    const auto binary = release::open_supplied_binary(archive);
    REQUIRE(binary);
    CHECK(binary->version == "2.14.7");
    contains(base::run_command({{binary->file.string()}})->output, "v2.14.7");
    CHECK(binary->sha256 == *base::sha256_of_file(binary->file));
    CHECK(release::open_supplied_binary(binary->file)->file == binary->file);

    CHECK(release::open_supplied_binary(archive, binary->sha256));
    CHECK(release::open_supplied_binary(archive, *base::sha256_of_file(archive))->sha256 ==
          binary->sha256);
    CHECK_FALSE(release::open_supplied_binary(archive, base::sha256("other")));
  }

  TEST_CASE("a supplied file that is of no use gets an error that says why") {
    Downloads downloads;
    const support::TempDir dir;
    const auto error_of = [](const std::filesystem::path& file) {
      const auto binary = release::open_supplied_binary(file);
      return binary ? "" : binary.error().what;
    };
    downloads.server.publish_script("2.14.7", "darwin-arm64");
    const auto archive = downloads.server.file("v2.14.7/nats-server-v2.14.7-darwin-arm64.tar.gz");
    contains(error_of(archive), "not built for Linux");
    contains(error_of(dir.file("half.tar.gz", base::read_file(archive)->substr(0, 100))),
             "damaged");
    contains(error_of(dir.file("nats.zip", "PK\3\4 and more")), ".tar.gz");
    contains(error_of(dir.file("nats-server", "#!/bin/sh\n")), "chmod +x");
    contains(error_of(dir / "none"), "No such file");
    contains(error_of(dir.path()), "not a binary");
  }

  TEST_CASE("a version that is not a valid file name is rejected") {
    CHECK_FALSE(release::fetch_release("../2.14.7", release::this_platform()));
    CHECK_FALSE(release::fetch_release("", release::this_platform()));
  }
}
