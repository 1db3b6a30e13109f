// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/controller.h"

#include "base/text.h"
#include "base/user_name.h"
#include "base/wait.h"
#include "cli/command_line.h"
#include "controller/admission.h"

#include <unistd.h>

namespace simulation {

namespace {

class CommandThread final : public controller::ChildRun {
 public:
  CommandThread(Simulation& simulation,
                Kubernetes& kubernetes,
                std::string& log,
                std::vector<std::string> words)
      : simulation_(simulation),
        kubernetes_(kubernetes),
        log_(log),
        words_(std::move(words)),
        thread_([this](const std::stop_token&) { run(); }) {}

  // A thread cannot be killed. It is canceled instead, and whatever it does from now on has no effect.
  ~CommandThread() override {
    if (!has_ended_) {
      simulation_.world.is_natsctl_dead = true;
      for (int stage = 0; stage < 3; ++stage)
        interrupt_.request_stop();
      thread_.join();
      simulation_.world.is_natsctl_dead = false;
      // The process in the lease no longer exists.
      if (const auto record =
              kubernetes_.stateful_set()["metadata"]["annotations"]["natsctl/run"].text();
          !record.empty())
        kubernetes_.annotate(
            "natsctl/run",
            base::replace_all(record, fmt::format("\"{}.", ::getpid()), "\"4999999."));
    }
    read([](const std::string&) {});
  }

  // The controller prints to the same console, but no JSON.
  bool read(const std::function<void(const std::string&)>& log) override {
    for (const auto& line : base::split(simulation_.take_output(), '\n')) {
      if (!line.starts_with('{')) {
        if (!line.empty() && !line.starts_with("natsctl: ")) log_ += line + "\n";
      } else if (const auto text = output_.add(line); !text.empty()) {
        log(text);
      }
    }
    return has_ended_;
  }

  const controller::RunOutput& output() const override { return output_; }

 private:
  void run() {
    words_.insert(words_.begin(), {"natsctl", "--output", "jsonl"});
    words_.insert(words_.end(), {"--kube-context", new_kubectl_context().context});
    std::vector<char*> argv;
    for (auto& word : words_)
      argv.push_back(word.data());
    cli::run_command_line(static_cast<int>(argv.size()), argv.data(), interrupt_);
    has_ended_ = true;
  }

  Simulation& simulation_;
  Kubernetes& kubernetes_;
  std::string& log_;
  std::vector<std::string> words_;
  base::Interrupt interrupt_;
  controller::RunOutput output_;
  bool has_ended_ = false;
  base::Thread thread_;
};

}  // namespace

plan::ExecutorSpec new_kubectl_context() {
  static int count = 0;
  plan::ExecutorSpec spec;
  spec.context = fmt::format("process-{}", ++count);
  return spec;
}

Controller::Controller(Simulation& simulation,
                       Kubernetes& kubernetes,
                       const fs::path& directory,
                       std::string& log,
                       const std::string& identity)
    : kubernetes_(kubernetes),
      kubectl_(new_kubectl_context()),
      election_(kubectl_, "natsctl", identity),
      reconciler_(kubectl_,
                  evictions_,
                  {{"--system-user", "sys", "--system-password-file", directory / "password"},
                   directory / "state",
                   {},
                   [&](std::vector<std::string> words) {
                     return std::unique_ptr<controller::ChildRun>(std::make_unique<CommandThread>(
                         simulation, kubernetes, log, std::move(words)));
                   }}),
      thread_([this, identity](const std::stop_token& stop) {
        const base::WaitScope scope({.stop = stop});
        const auto publish = [this](const controller::View& view) {
          view_ = view;
          return base::Result<void>();
        };
        controller::ControlLoop{
            kubectl_, reconciler_, evictions_, identity.empty() ? nullptr : &election_, publish}
            .run();
      }) {}

bool Controller::request_eviction(const std::string& pod) {
  const std::vector workloads = {controller::read_workload(
      kubernetes_.stateful_set(), kubernetes_.list_pods(), base::user_at_host(), base::wall_now())};
  const auto request =
      base::Json::object({{"subResource", "eviction"}, {"namespace", "default"}, {"name", pod}});
  const controller::Admission admission{
      workloads,
      evictions_,
      base::wall_now(),
      {},
      [](const platform::Pod&) { return false; },
      [](const std::string&) { return std::vector<platform::Pod>(); }};
  return answer_review(base::Json::object({{"request", request}}), admission)["response"]["allowed"]
      .boolean();
}

}  // namespace simulation
