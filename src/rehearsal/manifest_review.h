// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/session.h"
#include "manifests/review.h"
#include "rehearsal/cluster_snapshot.h"

#include <memory>
#include <optional>
#include <string>

// Reviews rendered manifests against a running cluster or a snapshot, for `natsctl check` and `natsctl
// rehearse`. This is the I/O around manifests::review_change().
namespace rehearsal {

struct ManifestOptions {
  commands::PlanSource source = {};
  std::string manifests = {};  // a file or a pipe
  std::string snapshot = {};   // empty: use the running cluster
  std::string junit = {};
  std::string summary = {};

  // Takes manifests that were given in place of a plan. Returns whether there are manifests.
  bool adopt_argument();
};

struct ManifestReview {
  std::unique_ptr<commands::Session> session = {};  // nullptr with a snapshot
  std::optional<ClusterSnapshot> snapshot = {};
  manifests::Review review = {};
  std::string stateful_set = {};  // "shop/nats"
  std::string from = {};          // the running versions other than the next one
  int failed = run::kSuccess;     // otherwise the error has been printed
};

ManifestReview review_manifests(const commands::Settings& settings, const ManifestOptions& options);

// Prints what the manifests would do, if the output is text.
void print_effect(const commands::Settings& settings, const ManifestReview& reviewed);

// Returns the effect and the changes as entries for a JUnit or Markdown report.
findings::Findings describe_effect(const ManifestReview& reviewed);

// Prints the findings and the verdict, writes the reports, and returns the exit code.
int report_review(const commands::Settings& settings,
                  const ManifestOptions& options,
                  const ManifestReview& reviewed);

// Implements `natsctl check --manifests`. Returns the exit code.
int check_manifests(const commands::Settings& settings, const ManifestOptions& options);

}  // namespace rehearsal
