// SPDX-License-Identifier: Apache-2.0
#include "base/printable.h"
#include "base/text.h"
#include "findings/not_checked.h"
#include "output/reports.h"

#include <algorithm>

#include <fmt/format.h>

namespace output {

namespace {

struct TestCase {
  enum class Outcome { passed, failed, skipped };

  std::string name;
  std::optional<base::nanoseconds> took = {};
  Outcome outcome = Outcome::passed;
  std::string message = {};  // why it has failed or was skipped
  std::string details = {};  // of a failure
  std::string output = {};
};

TestCase step_case(const StepResult& step, const RunResult& result) {
  TestCase test{.name = result.name_of(step),
                .took = step.took,
                .output = base::join(step.earlier_errors, "\n")};
  if (step.end == StepStatus::not_started) test.outcome = TestCase::Outcome::skipped;
  if (step.has_not_succeeded()) {
    test.outcome = TestCase::Outcome::failed;
    test.message = step_status_name(step.end);
    test.details = step.reason;
  }
  return test;
}

// The hops that have begun have their steps instead.
std::vector<TestCase> hop_cases(const run::RunState& state) {
  std::vector<TestCase> tests;
  for (const auto& hop : run::hops_of(state)) {
    if (hop.state == nullptr)
      tests.push_back({.name = "hop to " + hop.release, .outcome = TestCase::Outcome::skipped});
  }
  if (!tests.empty() && state.succeeded() && run::result_of(state) == run::Reason::hop_refused) {
    tests.front().outcome = TestCase::Outcome::failed;
    tests.front().message = run::message_of(state);
  }
  return tests;
}

TestCase traffic_case(const run::Summary& summary,
                      const std::string& traffic,
                      const RunResult& result) {
  const auto& failure = summary.traffic_failure;
  return {.name = "no messages lost",
          .took = result.took,
          .outcome = failure.empty() ? TestCase::Outcome::passed : TestCase::Outcome::failed,
          .message = failure,
          .details = traffic,
          .output = traffic};
}

TestCase finding_case(const findings::Finding& finding, const findings::Acceptances& accepted) {
  return {.name = entry_for(finding),
          .outcome = blocks(finding, accepted) ? TestCase::Outcome::failed
                     : is_skipped(finding)     ? TestCase::Outcome::skipped
                                               : TestCase::Outcome::passed,
          .message = finding.what,
          .output = to_line(finding)};
}

std::string case_element(const TestCase& test, const std::string& suite) {
  const auto element = [](const char* tag, const std::string& message, const std::string& text) {
    return fmt::format("<{}{}{}",
                       tag,
                       message.empty() ? "" : fmt::format(R"( message="{}")", escaped(message)),
                       text.empty() ? "/>" : fmt::format(">{}</{}>", escaped(text), tag));
  };
  std::string content;
  if (test.outcome == TestCase::Outcome::failed)
    content = element("failure", test.message, test.details);
  if (test.outcome == TestCase::Outcome::skipped) content = element("skipped", test.message, "");
  if (!test.output.empty()) content += element("system-out", "", test.output);
  return fmt::format(
      R"(    <testcase classname="{}" name="{}"{}{})",
      escaped(suite),
      escaped(test.name),
      test.took ? fmt::format(R"( time="{:.3f}")", base::to_seconds(*test.took)) : "",
      content.empty() ? "/>\n" : ">" + content + "</testcase>\n");
}

// The result comes first, followed by the other statements of the summary.
std::string suite_output(const run::RunState& state, const run::Summary& summary) {
  auto text = describe_result(state) + ": " + run::message_of(state);
  for (const auto& one : summary.statements) {
    if (one.topic != run::Topic::result) text += fmt::format("\n{}: {}", one.label(), one.text);
  }
  return fmt::format("    <system-out>{}</system-out>\n", escaped(text));
}

struct SuiteRun {
  base::WallTime started;
  base::nanoseconds took = {};
  std::string output = {};  // an XML element
};

std::string document(const std::string& suite,
                     const std::vector<TestCase>& tests,
                     const SuiteRun& whole) {
  const auto counts =
      fmt::format(R"(tests="{}" failures="{}" errors="0" skipped="{}" time="{:.3f}")",
                  tests.size(),
                  std::ranges::count(tests, TestCase::Outcome::failed, &TestCase::outcome),
                  std::ranges::count(tests, TestCase::Outcome::skipped, &TestCase::outcome),
                  base::to_seconds(whole.took));
  std::string text = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
  text += fmt::format("<testsuites {}>\n  <testsuite name=\"{}\" {} timestamp=\"{}\">\n",
                      counts,
                      escaped(suite),
                      counts,
                      base::format_time(whole.started).substr(0, 19));
  for (const auto& test : tests)
    text += case_element(test, suite);
  return text + whole.output + "  </testsuite>\n</testsuites>\n";
}

}  // namespace

std::string escaped(const std::string& text) {
  std::string result;
  for (const char c : base::printable_in_xml(text)) {
    switch (c) {
      case '&':
        result += "&amp;";
        break;
      case '<':
        result += "&lt;";
        break;
      case '>':
        result += "&gt;";
        break;
      case '"':
        result += "&quot;";
        break;
      case '\'':
        result += "&#39;";
        break;
      default:
        result += c;
    }
  }
  return result;
}

std::string junit_report(const std::vector<run::Event>& events,
                         const std::string& suite,
                         const findings::Findings& more) {
  const auto result = make_run_result(events);
  const auto summary = summarize(result.state);
  std::vector<TestCase> tests;
  for (const auto& step : result.whole_steps())
    tests.push_back(step_case(step, result));
  tests.append_range(hop_cases(result.state));
  for (const auto& traffic : summary.about(run::Topic::traffic))
    tests.push_back(traffic_case(summary, traffic, result));
  for (const auto* list : {&summary.findings, &more}) {
    for (const auto& finding : *list)
      tests.push_back(finding_case(finding, summary.accepted));
  }

  if (events.empty()) return document(suite, tests, {.started = base::wall_now()});
  return document(suite,
                  tests,
                  {run::start_of(result.state), result.took, suite_output(result.state, summary)});
}

std::string junit_of_findings(const std::string& suite,
                              const findings::Findings& found,
                              const findings::Acceptances& accepted) {
  std::vector<TestCase> tests;
  for (const auto& finding : found)
    tests.push_back(finding_case(finding, accepted));
  return document(suite, tests, {.started = base::wall_now()});
}

}  // namespace output
