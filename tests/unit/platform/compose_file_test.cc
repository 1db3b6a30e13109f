// SPDX-License-Identifier: Apache-2.0
#include "platform/container/compose_file.h"

#include "base/files.h"
#include "base/process.h"
#include "tests/support/temp_dir.h"

#include <map>

#include <doctest/doctest.h>

namespace {

using base::ErrorCode;
using Texts = std::map<std::string, std::string>;

// The files of a project in /shop. In their texts, «» marks the value that an edit must replace.
struct ProjectFiles {
  Texts files;
  platform::ComposeService service = {"shop", "a", "/shop", {"/shop/compose.yaml"}};
  Texts environment = {};

  static std::string with(std::string text, const std::string& value) {
    const auto at = text.find("«»");
    return at == std::string::npos ? text : text.replace(at, std::string("«»").size(), value);
  }

  base::Result<platform::ImageSource> source(const std::string& value = "") const {
    const auto read = [&](const plan::fs::path& file) -> base::Result<std::string> {
      const auto found = files.find(file.lexically_relative("/shop").string());
      if (found == files.end()) return base::Error(ErrorCode::not_found, file.string());
      return with(found->second, value);
    };
    const auto variable = [&](const std::string& name) {
      return environment.contains(name) ? std::optional(environment.at(name)) : std::nullopt;
    };
    return platform::find_image_source(service, {read, variable});
  }

  // Checks that selecting `image` changes the marked value, and no other byte.
  void check_edit(const std::string& from,
                  const std::string& to,
                  const std::string& image = "nats:2.10.27") const {
    const auto found = source(from);
    REQUIRE_MESSAGE(found, (found ? "" : found.error().what));
    const auto value = platform::value_for_image(*found, image);
    REQUIRE_MESSAGE(value, (value ? "" : value.error().what));
    const auto& text = files.at(found->file.lexically_relative("/shop").string());
    CHECK(platform::with_value(with(text, from), *found, *value) == with(text, to));
    CHECK(with(text, from) != with(text, to));
  }

  bool is_editable(const std::string& image = "nats:2.10.27") const {
    const auto found = source();
    return found && platform::value_for_image(*found, image);
  }
};

ProjectFiles single_file(const std::string& text) {
  return {{{"compose.yaml", text}}};
}

}  // namespace

TEST_SUITE("platform: the image in the files of a Compose project") {
  TEST_CASE("the image of one service changes in any notation, and every other byte stays") {
    for (const auto* text : {
             "# nats:2.9.10\nservices:\n  b:\n    image: nats:2.9.10\n  a:\n    image: «»  # "
             "ours\n",
             "services: { größe: {}, a: { image: \"«»\", restart: always } }",
             "services:\r\n  a:\r\n    'image':\r\n      '«»'\r\n",
             "services:\n  a:\n    image: !override «»\n",
             "x-nats: &nats\n  image: «»\nservices:\n  a: *nats\n",
             "x-nats: &nats { image: '«»' }\nx-up: &up {}\nservices:\n  a:\n    <<: [*up, *nats]\n",
             "x-nats: &nats { image: 'nats:1' }\nservices:\n  a:\n    <<: *nats\n    image: «»\n",
             "services:\n  b:\n    image: &image «»\n  a:\n    image: *image\n",
             "services:\n  b:\n    image: «»\n  a:\n    extends: b\n",
             "\uFEFFservices: {a: {x: , image: '«»'}}",
             "services: {a: {image: 'nats:1'}}\n---\nservices: {a: {image: '«»'}}\n---\nx-a: 1\n",
         }) {
      CAPTURE(text);
      single_file(text).check_edit("nats:2.9.10", "nats:2.10.27");
    }
  }

  TEST_CASE("a floating tag or a digest is replaced, and the spelling of the name stays") {
    const auto project = single_file("services:\n  a:\n    image: «»\n");
    for (const auto* image : {"nats", "nats:latest", "nats:2.9", "nats:2.9.10@sha256:5f0c"})
      project.check_edit(image, "nats:2.10.27");
    project.check_edit("nats:2.10.27", "nats", "nats");
    project.check_edit("nats:2.9.10", "nats:2.10.27", "docker.io/library/nats:2.10.27");
    project.check_edit("nats:2.9.10", "r.example:5000/nats:2", "r.example:5000/nats:2");
  }

  TEST_CASE("the image is found in an override file, an extended file and an included file") {
    ProjectFiles project{{{"compose.yaml", "services: { a: { image: 'nats:1' } }"},
                          {"prod.yaml", "services: { a: { image: '«»' } }"},
                          {"debug.yaml", "services: { a: { restart: always } }"}}};
    project.service.files.insert(project.service.files.end(),
                                 {"/shop/prod.yaml", "/shop/debug.yaml"});
    project.check_edit("nats:2.9.10", "nats:2.10.27");
    for (const auto* text : {"services: { b: { extends: { file: common/nats.yaml, service: a } },"
                             " a: { extends: { service: b } } }",
                             "include: [ ./common/nats.yaml ]",
                             "include: [ { path: common/nats.yaml } ]"}) {
      CAPTURE(text);
      ProjectFiles{{{"compose.yaml", text}, {"common/nats.yaml", "services: {a: {image: '«»'}}"}}}
          .check_edit("nats:2.9.10", "nats:2.10.27");
    }
  }

  TEST_CASE("a variable is changed where it is set, and stays a variable") {
    const auto project = [](const std::string& image, const std::string& variables) {
      return ProjectFiles{
          {{"compose.yaml", "services:\n  a:\n    image: " + image + "\n"}, {".env", variables}}};
    };
    project("nats:${V}", "V=1\nVV=2\nV=«» # ours\n#V=3\n").check_edit("2.9.10", "2.10.27");
    project("nats:$V", "export V = \"«»\"\r\n").check_edit("2.9.10", "2.10.27");
    project("nats:${V:-1}", "\uFEFFV=«»\r\n").check_edit("2.9.10", "2.10.27");
    project("nats:${V:-«»}", "V=\n").check_edit("2.9.10", "2.10.27");
    project("${IMAGE:?unset}", "IMAGE=«»").check_edit("nats:2.9.10", "nats:2.10.27");
    project("${IMAGE}", "V=«»\nIMAGE=nats:${V}").check_edit("2.9.10", "2.10.27");
    project("${R}/nats:«»", "R=r:5000").check_edit("2.9.10", "2.10.27", "r:5000/nats:2.10.27");
    project("nats:${V}-alpine", "V=«»").check_edit("2.9.1", "2.9.10", "nats:2.9.10-alpine");
    auto named = project("nats:${V}", "V=1");
    named.files["prod.env"] = "V=«»";
    named.service.env_files = {"/shop/prod.env"};
    named.check_edit("2.9.10", "2.10.27");
  }

  TEST_CASE("all services that share an image value are found") {
    const auto source = single_file(
                            "x-nats: &nats { image: nats }\n"
                            "services: { a: *nats, b: { <<: *nats }, c: { image: nats } }")
                            .source();
    REQUIRE(source);
    CHECK(source->services == decltype(source->services){{"a", "nats"}, {"b", "nats"}});
  }

  TEST_CASE("an image that cannot be changed safely is left to the operator") {
    ProjectFiles project{
        {{"compose.yaml", "services: { a: { image: 'nats:${V}' }, b: { image: 'nats:$V' } }"},
         {".env", "V=2"}}};
    CHECK(project.is_editable());
    CHECK_FALSE(project.is_editable("example.com/nats:2.10.27"));
    project.environment["V"] = "2";
    CHECK_FALSE(project.is_editable());
    project.environment.clear();
    project.files["compose.yaml"] = "services: { a: { image: 'nats:$V' }, b: { image: 'app:$V' } }";
    CHECK_FALSE(project.is_editable());
    for (const auto* text : {"services: [",
                             "services: { a: { build: . } }",
                             "services: { a: { extends: a } }",
                             "services: { a: { image: 'nats:${UNSET}' } }",
                             "services: { a: { image: 'nats:${A:-${B:-2}}' } }",
                             "services:\n  a:\n    image: >-\n      nats\n"}) {
      CAPTURE(text);
      CHECK_FALSE(single_file(text).is_editable());
    }
  }

  TEST_CASE("the printed command makes the same edit as natsctl") {
    for (const auto* text : {"# nats\nservices:\n  a:\n    image: «»\n  b:\n    image: nats\n",
                             "services: { nats: { command: [a.b] }, a: { image: '«»' } }\n"}) {
      CAPTURE(text);
      const support::TempDir dir;
      const auto before = ProjectFiles::with(text, "nats");
      auto source = *single_file(text).source("nats");
      source.file = dir.file("it's.yaml", before);
      REQUIRE(base::run_command({{"sh", "-c", edit_command(before, source, "r/nats:2.10.27")}}));
      CHECK(*base::read_file(source.file) == ProjectFiles::with(text, "r/nats:2.10.27"));
    }
  }
}
