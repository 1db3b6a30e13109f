// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_set.h"

#include <doctest/doctest.h>

namespace {

using platform::ContainerChange;

// Simulates the container names of an engine.
class Engine {
 public:
  explicit Engine(const std::string& image) { containers_.current = container(image, ""); }

  // Executes up to `max_changes` of the changes that switch to this image.
  void swap_to(const std::string& image, std::size_t max_changes = 100) {
    const auto all = platform::plan_container_swap("a", containers_, image);
    REQUIRE_MESSAGE(all, (all ? "" : all.error().what));
    for (std::size_t at = 0; at < all->size() && at < max_changes; ++at)
      apply_change((*all)[at], image);
  }

  const platform::ContainerSet& container_set() const { return containers_; }

  // Returns the ID of the container with the node's name; "" if there is none.
  std::string current() const { return containers_.current ? containers_.current->id : ""; }

  bool has(const std::string& id) const {
    return (containers_.current && containers_.current->id == id) ||
           (containers_.previous && containers_.previous->id == id);
  }

 private:
  platform::Container container(const std::string& image, const std::string& after) {
    platform::Container made{.id = std::to_string(++count_), .image = image};
    if (!after.empty()) made.labels[platform::kSourceLabel] = after;
    return made;
  }

  std::optional<platform::Container>& named(const std::string& name) {
    if (name == "a") return containers_.current;
    return name == platform::new_container_name("a") ? containers_.replacement
                                                     : containers_.previous;
  }

  void apply_change(const ContainerChange& move, const std::string& image) {
    auto& from = named(move.name);
    REQUIRE(from);
    if (move.what == ContainerChange::What::create) {
      REQUIRE_FALSE(containers_.replacement);
      containers_.replacement = container(image, from->id);
    } else if (move.what == ContainerChange::What::rename) {
      REQUIRE_FALSE(named(move.new_name));
      named(move.new_name) = std::move(from);
      from.reset();
    } else {
      from.reset();
    }
  }

  platform::ContainerSet containers_;
  int count_ = 0;
};

constexpr std::size_t kMaxChanges = 6;  // more than any switch requires

}  // namespace

TEST_SUITE("platform: container set") {
  TEST_CASE("the new container gets the name, and the old one is kept and can be restored") {
    Engine engine("old");
    engine.swap_to("old");
    CHECK(engine.current() == "1");
    engine.swap_to("new");
    CHECK(engine.current() == "2");
    CHECK(engine.container_set().previous->id == "1");
    CHECK_FALSE(engine.container_set().replacement);
    engine.swap_to("old");
    CHECK(engine.current() == "1");  // the original container, not a copy
    CHECK_FALSE(engine.container_set().previous);
  }

  TEST_CASE("a swap interrupted at any point completes and keeps the old container") {
    for (std::size_t first = 0; first <= kMaxChanges; ++first) {
      for (std::size_t second = 0; second <= kMaxChanges; ++second) {
        CAPTURE(first);
        CAPTURE(second);
        Engine engine("old");
        engine.swap_to("new", first);
        CHECK(engine.has("1"));
        engine.swap_to("new", second);
        CHECK(engine.has("1"));
        engine.swap_to("new");
        CHECK(engine.container_set().current->image == "new");
        CHECK(engine.container_set().previous->id == "1");
        CHECK_FALSE(engine.container_set().replacement);
      }
    }
  }

  TEST_CASE("an interrupted swap and an interrupted revert restore the old container's name") {
    for (std::size_t there = 0; there <= kMaxChanges; ++there) {
      for (std::size_t back = 0; back <= kMaxChanges; ++back) {
        CAPTURE(there);
        CAPTURE(back);
        Engine engine("old");
        engine.swap_to("new", there);
        engine.swap_to("old", back);
        CHECK(engine.has("1"));
        engine.swap_to("old");
        CHECK(engine.current() == "1");
        CHECK_FALSE(engine.container_set().replacement);
      }
    }
  }

  TEST_CASE("only the previous container of the latest upgrade is kept") {
    Engine engine("one");
    engine.swap_to("two");
    engine.swap_to("three");
    CHECK(engine.container_set().current->image == "three");
    CHECK(engine.container_set().previous->image == "two");
    engine.swap_to("two");
    CHECK(engine.current() == "2");
  }

  TEST_CASE("a container recreated by the operator is not replaced by an older one") {
    Engine engine("old");
    engine.swap_to("new");
    auto container_set = engine.container_set();
    container_set.current->labels.clear();  // recreated with other settings, for example by Compose
    const auto moves = platform::plan_container_swap("a", container_set, "old");
    REQUIRE(moves);
    CHECK(moves->front() == ContainerChange{ContainerChange::What::create, "a"});
  }

  TEST_CASE("a swap without any container fails") {
    const auto moves = platform::plan_container_swap("a", {}, "new");
    REQUIRE_FALSE(moves);
    CHECK(moves.error().code == base::ErrorCode::not_found);
  }

  TEST_CASE("cleanup leaves a container under the name, also in the middle of a swap") {
    for (std::size_t there = 0; there <= kMaxChanges; ++there) {
      CAPTURE(there);
      Engine engine("old");
      engine.swap_to("new", there);
      const auto moves = platform::plan_container_cleanup("a", engine.container_set());
      const bool named = engine.container_set().current.has_value();
      const bool renamed = std::any_of(moves.begin(), moves.end(), [](const ContainerChange& move) {
        return move.new_name == "a";
      });
      CHECK(named != renamed);
    }
  }
}
