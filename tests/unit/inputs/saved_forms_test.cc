// SPDX-License-Identifier: Apache-2.0

// Writes each kind of file in the forms in which people save it, and expects the clean file's result.
#include "base/text.h"
#include "base/text_file.h"
#include "gates/conditions.h"
#include "nats/nkey.h"
#include "net/credential_files.h"
#include "net/secret.h"
#include "plan/nats_context.h"
#include "plan/plan_reader.h"
#include "plan/plan_writer.h"
#include "playbook/playbook_reader.h"
#include "rehearsal/cluster_snapshot.h"
#include "release/checksums.h"
#include "tests/support/certificates.h"
#include "tests/support/environment.h"
#include "tests/support/temp_dir.h"

#include <array>
#include <random>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <unistd.h>

namespace {

namespace fs = std::filesystem;
using Text = base::Result<std::string>;

// The test's texts have only characters below U+0800.
std::string as_utf16(const std::string& text, bool is_big_endian) {
  std::string bytes = is_big_endian ? "\xfe\xff" : "\xff\xfe";
  for (std::size_t at = 0; at < text.size(); ++at) {
    unsigned code = static_cast<unsigned char>(text[at]);
    if (code >= 0x80)
      code = (code & 0x1fU) << 6U | (static_cast<unsigned char>(text[++at]) & 0x3fU);
    bytes += static_cast<char>(is_big_endian ? code >> 8U : code);
    bytes += static_cast<char>(is_big_endian ? code : code >> 8U);
  }
  return bytes;
}

std::string in_random_form(std::string text, std::mt19937& random) {
  const auto one_of = [&](const std::vector<std::string>& choices) {
    return choices[random() % choices.size()];
  };
  const auto indentation = one_of({"", "", "  "});
  const auto line_end = one_of({"", "", " ", "\t"}) + one_of({"\n", "\r\n", "\r"});
  text.pop_back();
  text = indentation + base::replace_all(text, "\n", line_end + indentation) +
         one_of({"", line_end, line_end + line_end});
  const auto encoding = random() % 4;
  return encoding < 2 ? as_utf16(text, encoding == 0) : one_of({"", "\xef\xbb\xbf"}) + text;
}

struct Kind {
  std::string name;
  std::string text;
  std::string expected;                       // a part of the result
  std::function<Text(const fs::path&)> read;  // returns all that natsctl takes from the file
};

Text read_plan_text(const fs::path& file) {
  base::Problems problems;
  const auto plan = plan::read_plan(file, problems);
  if (!plan) return base::Error(base::ErrorCode::invalid, base::to_text(problems));
  return plan::write_plan(*plan);
}

Text read_playbook_text(const fs::path& file) {
  base::Problems problems;
  const auto playbook = playbook::load_playbook(file, gates::condition_words(), problems);
  if (!playbook) return base::Error(base::ErrorCode::invalid, base::to_text(problems));
  return fmt::format(
      "{} {} {}", playbook->summary, playbook->phases.size(), playbook->recover.size());
}

Text read_context_text(const fs::path& file) {
  const auto environment = [&](const std::string&) {
    return file.parent_path().parent_path().parent_path().string();
  };
  const auto context = TRY(plan::read_nats_context("a", environment));
  return base::join(context.urls, " ") + " " + TRY(net::read_secret(context.auth.password));
}

Text read_checksums_text(const fs::path& file) {
  auto checksums = release::parse_checksums(base::read_or_empty(file));
  if (!checksums) return std::move(checksums).error().in(file.string());
  return (*checksums)["a.tar.gz"] + (*checksums)["b.tar.gz"];
}

std::string test_seed() {
  static const auto pair = nats::make_nkey(nats::NkeyKind::user);
  return pair.seed;
}

std::vector<Kind> kinds() {
  return {
      {"plan.yaml",
       "apiVersion: natsctl/v1\nkind: ClusterPlan\n# Büro\ncluster: münchen\nnodes:\n"
       "  - name: A\n    client: 127.0.0.1:4222\n    monitor: 8222\nhooks:\n  before_node: './a'\n",
       R"(cluster: "münchen")",
       read_plan_text},
      {"playbook.yaml",
       "apiVersion: natsctl/v1\nkind: Playbook\nname: a\nsummary: für\nsteps:\n  - each-node:\n"
       "      - restart-node\nrecover:\n  - restart-node\n",
       "für 3 1",
       read_playbook_text},
      {"password",
       "pä ss\nnote\n",
       "pä ss",
       [](auto& file) { return net::read_secret({.file = file}); }},
      {"a.nk",
       test_seed() + "\n",
       test_seed(),
       [](auto& file) { return net::read_seed({.file = file}); }},
      {"a.creds",
       "-----BEGIN NATS USER JWT-----\neyJh.eyJi.c2ln\n------END NATS USER JWT------\n\n"
       "-----BEGIN USER NKEY SEED-----\n" +
           test_seed() + "\n------END USER NKEY SEED------\n",
       "eyJh.eyJi.c2ln " + test_seed(),
       [](auto& file) -> Text {
         const auto creds = TRY(net::read_creds(file));
         return creds.jwt + " " + creds.seed;
       }},
      {"nats/context/a.json",
       "{\n\"URL\": \"NATS://a, b\",\n\"user\": \"ann\",\n\"password\": \"pä\"\n}\n",
       "nats://a b pä",
       read_context_text},
      {"snapshot.json",
       rehearsal::to_text({.natsctl = "0.0.1", .active_streams = {{"APP", {{"BÜRO", {"a"}}}}}}),
       "BÜRO",
       [](auto& file) -> Text { return rehearsal::to_text(TRY(rehearsal::read_snapshot(file))); }},
      {"SHA256SUMS",
       std::string(64, 'a') + "  a.tar.gz\n" + std::string(64, 'b') + "  b.tar.gz\n",
       std::string(64, 'a') + std::string(64, 'b'),
       read_checksums_text}};
}

template <class T>
std::string error_of(const base::Result<T>& result) {
  return result ? "no error" : result.error().what;
}

}  // namespace

TEST_SUITE("inputs: saved forms") {
  TEST_CASE("each kind of file gives the same result in every form") {
    const auto seed = support::number_from("NATSCTL_TEST_SEED", 1);
    CAPTURE(seed);
    std::mt19937 random(seed);
    const support::TempDir dir;
    for (const auto& kind : kinds()) {
      CAPTURE(kind.name);
      const auto clean = kind.read(dir.file(kind.name, kind.text));
      REQUIRE_MESSAGE(clean, error_of(clean));
      CHECK(clean->contains(kind.expected));
      for (int round = 0; round < 50; ++round) {
        const auto bytes = in_random_form(kind.text, random);
        CAPTURE(base::quoted(bytes));
        const auto result = kind.read(dir.file(kind.name, bytes));
        REQUIRE_MESSAGE(result, error_of(result));
        CHECK(*result == *clean);
      }
    }
  }

  TEST_CASE("a file in an unknown encoding is refused with its name and line") {
    const support::TempDir dir;
    for (const auto& kind : kinds()) {
      for (const auto& [bytes, line] : {std::pair("\n\xfc" + kind.text, 2),
                                        {as_utf16(kind.text, false).substr(2), 1},
                                        {as_utf16("a", false) + "b", 1}}) {
        const auto file = dir.file(kind.name, bytes);
        CHECK(error_of(kind.read(file))
                  .starts_with(fmt::format("{}: line {} is not UTF-8 text", file.string(), line)));
      }
    }
  }

  TEST_CASE("an empty file is refused with its name") {
    const support::TempDir dir;
    for (const auto& kind : kinds()) {
      const auto file = dir.file(kind.name, "");
      CHECK(error_of(kind.read(file)).starts_with(file.string() + ":"));
    }
    const auto file = dir.file("password", "\ns3cret\n");
    CHECK(error_of(net::read_secret({.file = file})) ==
          file.string() + ": the first line is empty; put the secret on the first line");
  }

  TEST_CASE("a mistake in a context is named, instead of leading to a failed login") {
    const support::TempDir dir;
    for (const auto& [text, error] : {std::pair("{\n\"user\": \"a\",\n}", ":3: invalid JSON"),
                                      {"{\"password\": 1234}", ": `password` must be a string"},
                                      {"[]", ": expected a JSON object"}}) {
      const auto file = dir.file("nats/context/a.json", text);
      CHECK(error_of(read_context_text(file)).starts_with(file.string() + error));
    }
  }

  TEST_CASE("a plan in a pipe can be read twice, and its paths start at the working directory") {
    std::array<int, 2> ends{};
    REQUIRE(::pipe(ends.data()) == 0);
    const base::Descriptor reader(ends[0]);
    const auto text = kinds().front().text + "policy: { jetstream: { backup: copies } }\n";
    REQUIRE(::write(*base::Descriptor(ends[1]), text.data(), text.size()) == std::ssize(text));
    for (int round = 0; round < 2; ++round) {
      base::Problems problems;
      const auto plan = plan::read_plan(fmt::format("/dev/fd/{}", *reader), problems);
      REQUIRE_MESSAGE(plan, base::to_text(problems));
      CHECK(plan->policy.jetstream.backup == fs::current_path() / "copies");
    }
  }

  TEST_CASE("SHA256SUMS may have the style of any tool") {
    const std::string digest(64, 'a');
    for (const auto* line : {"{}  a.tgz",
                             "{} *a.tgz",
                             "{}\ta.tgz",
                             "{}  ./a.tgz",
                             "{}  dist/a.tgz",
                             "SHA256 (a.tgz) = {}",
                             "SHA2-256(./a.tgz)= {}",
                             "# signed\n{} a.tgz"}) {
      CAPTURE(line);
      const auto checksums = release::parse_checksums(fmt::format(fmt::runtime(line), digest));
      REQUIRE(checksums);
      CHECK(*checksums == release::Checksums{{"a.tgz", digest}});
    }
    CHECK(error_of(release::parse_checksums("<!DOCTYPE html>")).starts_with("a web page"));
    CHECK(error_of(release::parse_checksums(digest + " a/x\n" + std::string(64, 'b') + " b/x")) ==
          "two different checksums for x");
  }

  TEST_CASE("an unusable PEM file is refused with its name and the cause") {
    const support::TempDir dir;
    const support::Authority authority;
    CHECK(net::check_tls_files({.ca = authority.file()}));
    const auto pem = base::read_or_empty(authority.file());
    for (const auto& [text, cause] : std::vector<std::pair<std::string, std::string>>{
             {"", "no certificate in PEM format"},
             {as_utf16(pem, false), "the file is in UTF-16"},
             {base::replace_all(pem, "\n", "\n  "), "no line starts with -----END"},
             {pem.substr(0, 40) + pem.substr(80), "the certificate is damaged"}}) {
      const auto file = dir.file("ca.pem", text);
      CHECK(error_of(net::check_tls_files({.ca = file})).starts_with(file.string() + ": " + cause));
    }
    CHECK(error_of(net::check_tls_files({.key = authority.file()}))
              .ends_with("no private key in PEM format"));
  }
}
