// SPDX-License-Identifier: Apache-2.0

// Random sequences of commits and faults for the controller. simulation/helm_release.h lists what must hold
// throughout. At the end, every cause is undone, and the state must return to Current.
#include "base/environment.h"
#include "base/text.h"
#include "tests/scenario/simulation/helm_release.h"

#include <random>
#include <regex>

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using simulation::HelmRelease;

class Sequence {
 public:
  explicit Sequence(unsigned seed)
      : random_(seed),
        release_({.password_in = static_cast<HelmRelease::PasswordIn>(draw(3)),
                  .is_hashed = draw(3) == 0,
                  .clients = one_of<int>({1, 3, 9}),
                  .replicas = one_of<int>({3, 3, 5})}),
        good_(release_.values),
        previous_(good_) {}

  void run() {
    for (auto steps = 2 + draw(5); steps > 0; --steps) {
      draw(2) == 0 ? change() : disturb();
      release_.wait(one_of<base::nanoseconds>({3s, 15s, 40s, 2min, 7min}));
    }
    undo_everything();
    if (!release_.wait_for("Current", 12min)) follow_advice();
    if (!release_.wait_for("Current", 10min))
      FAIL(release_.log(), "\nThe state is ", release_.state(), ". ", release_.reason());
    for (const auto& [name, pod] : release_.kubernetes.pods)
      CHECK_MESSAGE(release_.has_latest_certificate(name), release_.log());
    CHECK_MESSAGE(release_.count_accepting() == good_.replicas, release_.log());
    if (!base::environment_variable("SEQUENCE").empty()) MESSAGE(release_.log());
  }

 private:
  // The distributions of the standard library differ between implementations.
  std::size_t draw(std::size_t count) { return random_() % count; }

  template <class Value = std::string>
  Value one_of(const std::vector<Value>& values) {
    return values.at(draw(values.size()));
  }

  void change() {
    auto next = release_.values;
    switch (draw(10)) {
      case 0:
        next.tag = good_.tag = "2.14.5";
        break;
      case 1:
        next.tag = good_.tag + one_of({"-missing", "-exits"});
        break;
      case 2:  // the second needs a restart
        next.setting = good_.setting = one_of({"max_payload: 2MB", "max_pending: 128MB"});
        break;
      case 3:
        next.setting = one_of({"no_such_key: 1", "max_payload: 1KB"});
        break;
      case 4:
        next.cpu = one_of({"200m", "300m", "1000"});
        if (next.cpu != "1000") good_.cpu = next.cpu;
        break;
      case 5:
      case 6:
        next.replicas = good_.replicas = next.replicas == 3 ? 5 : 3;
        break;
      case 7:
        next = previous_;
        break;
      default: {
        const auto password =
            next.password == "first" || draw(2) == 0 ? one_of({"second", "third"}) : "first";
        release_.note("the password becomes " + password);
        release_.set_password(password);
        next.password = password;
        if (draw(2) == 0) return;
        next.cpu = good_.cpu = one_of({"400m", "500m"});
      }
    }
    using enum HelmRelease::Objects;
    const auto objects = one_of<HelmRelease::Objects>({all, all, all, config_map, stateful_set});
    release_.note(fmt::format("commit{}: image {}, cpu {}, {} replicas, '{}'",
                              objects == all          ? ""
                              : objects == config_map ? " of only the ConfigMap"
                                                      : " of only the StatefulSet",
                              next.tag,
                              next.cpu,
                              next.replicas,
                              next.setting));
    previous_ = release_.values;
    release_.commit(next, objects);
  }

  void disturb() {
    auto& kubernetes = release_.kubernetes;
    const auto pod = fmt::format("nats-{}", draw(3));
    const std::vector<std::pair<std::string, std::function<void()>>> faults = {
        {"the certificate is renewed", [&] { release_.renew_certificate(); }},
        {"the certificate is renewed", [&] { release_.renew_certificate(); }},
        {"the controller restarts", [&] { release_.restart_controller(); }},
        {"variables-changed is accepted",
         [&] { kubernetes.annotate("natsctl/accept", "config-edited, variables-changed"); }},
        {pod + " crashes", [&] { release_.world().crash(release_.world().hosts.at(pod)); }},
        {pod + " keeps crashing", [&] { kubernetes.crashing.insert(pod); }},
        {pod + " is deleted", [&] { release_.evict_unprepared(pod); }},
        {pod + " is to be evicted", [&] { release_.drain(pod); }},
        {pod + " loses its node", [&] {
           kubernetes.unschedulable.insert(pod);
           release_.evict_unprepared(pod);
         }}};
    const auto& [text, begin] = faults.at(draw(faults.size()));
    release_.note(text);
    begin();
  }

  // Lowering a limit again is a risk of its own, so the last setting is one that includes the others.
  void undo_everything() {
    release_.note("every cause is undone");
    release_.kubernetes.crashing.clear();
    release_.kubernetes.unschedulable.clear();
    release_.set_password("first");
    if (!good_.setting.empty()) good_.setting = "max_payload: 2MB\nmax_pending: 128MB";
    release_.commit(good_);
  }

  // Only a run that has failed may need the operator, since the controller cannot know whether the change was the cause.
  void follow_advice() {
    static const std::regex kAdvice("add (\\S*unfinished-run\\S*) to the annotation");
    const auto reason = release_.reason();
    std::smatch advice;
    if (!std::regex_search(reason, advice, kAdvice) ||
        reason.find(":authorization") != std::string::npos)
      return;
    release_.note("the operator accepts " + advice.str(1));
    release_.kubernetes.annotate("natsctl/accept", "config-edited, " + advice.str(1));
  }

  std::mt19937 random_;
  HelmRelease release_;
  HelmRelease::Values good_;  // without the bad changes
  HelmRelease::Values previous_;
};

void run_sequences(unsigned first, unsigned last) {
  for (auto seed = first; seed <= last; ++seed) {
    SUBCASE(fmt::format("SEQUENCE={}", seed).c_str()) {
      Sequence(seed).run();
    }
  }
}

}  // namespace

TEST_SUITE("controller sequences") {
  TEST_CASE("the controller stays right through the sequences 1 to 6") {
    run_sequences(1, 6);
  }

  TEST_CASE("the controller stays right through the sequences 7 to 13") {
    run_sequences(7, 13);
  }

  // `make test-long SUITE=controller` runs these. SEQUENCE=7 selects one, and prints its log.
  TEST_CASE("the controller stays right through 500 sequences" * doctest::skip()) {
    const auto seed = base::parse_int(base::environment_variable("SEQUENCE"));
    run_sequences(seed ? static_cast<unsigned>(*seed) : 1,
                  seed ? static_cast<unsigned>(*seed) : 500);
  }
}
