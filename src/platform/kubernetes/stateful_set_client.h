// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "platform/kubernetes/rollout.h"
#include "platform/record_store.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace platform {

constexpr const char* kRunAnnotation = "natsctl/run";
constexpr const char* kChangesAnnotation = "natsctl/changes";  // Document::history

struct Event {
  std::string reason;  // machine-readable reason, such as "RunStarted"
  std::string message;
  bool is_warning = false;
};

// Records an Event on the StatefulSet. Best effort: errors, including missing permissions, are
// ignored.
void add_event(Kubectl& kubectl, const StatefulSet& set, const Event& event);

// Reads and modifies one node's Pod and its StatefulSet. Every update is idempotent and is retried
// on conflict. Field ownership is preserved, so Helm and other server-side apply clients do not run
// into conflicts. `kubectl` and `node` must outlive this object.
//
// As a RecordStore, this class keeps one document for all Pods in an annotation, which
// can be written only by users who can also change the template. Thread-safe.
class StatefulSetClient final : public RecordStore {
 public:
  StatefulSetClient(Kubectl& kubectl, const plan::Node& node, Document document = Document::run)
      : kubectl_(kubectl),
        node_(node),
        annotation_(document == Document::run ? kRunAnnotation : kChangesAnnotation) {}

  std::string name() const override;
  base::Result<StoredRecord> read() override;
  base::Result<std::optional<std::string>> replace(const std::string& revision,
                                                   const std::string& text) override;
  std::optional<Fence> fence(const std::string& mark) const override;

  base::Result<StatefulSet> set(Age age = Age::current);
  base::Result<std::optional<Pod>> pod();
  base::Result<std::pair<StatefulSet, std::optional<Pod>>> set_and_pod();  // in one round trip
  base::Result<std::vector<Pod>> find_pods(const StatefulSet& set);

  // write_record() updates the StatefulSet annotation that lists the images prepared for this Pod
  // (PodRecord). remove_record() deletes that annotation.
  base::Result<void> write_record(const std::function<void(PodRecord& record)>& change);
  base::Result<void> remove_record();

  // Records the current Pod template and update strategy so that external changes can be detected.
  // Until end_run() is called, every StatefulSetClient refuses to overwrite such changes. Lifts the
  // hold if it keeps this Pod from the image that an interrupted run has selected for it.
  base::Result<void> begin_run();
  // Replaces natsctl's OnDelete with a partition that holds every Pod on its version, if there is one
  // (partition.h). update_template_image() lifts the hold.
  base::Result<void> hold_pods();
  // Restores the original update strategy, and verifies that nobody else has changed the strategy
  // or the template. Called after the last step of a run.
  base::Result<void> finish_run();
  // Restores the StatefulSet's update strategy and, if the rollout is complete, deletes the record of
  // the original image. Called whenever a run stops or pauses. If someone else changed the StatefulSet
  // during the run, the strategy remains OnDelete until the next run ends, so that the operator can
  // set the new image in their deployment tool without triggering a rolling update.
  base::Result<void> end_run();
  // Returns ErrorCode::refused if the template or the update strategy was changed externally since
  // begin_run().
  base::Result<void> check_unchanged(const StatefulSet& set) const;

  // Sets the image in the StatefulSet's Pod template, switches the update strategy to OnDelete, and
  // saves the previous values. Does nothing if the template already gives this Pod `image`.
  base::Result<void> update_template_image(const std::string& image);
  // Recreates this node's Pod after a scale-down by adding one replica to the StatefulSet. Fails if
  // more than one replica would be needed.
  base::Result<void> scale_up();

 private:
  struct Change {
    base::Json annotations = {};
    base::Json spec = {};
    std::string reason = {};  // reason for the Event; if empty, no Event is recorded
    std::string message = {};
  };

  using ChangeOfSet = std::function<base::Result<Change>(const StatefulSet& set)>;

  // Calls `change` with the current StatefulSet and applies the resulting patch, if any.
  base::Result<void> patch_set(const ChangeOfSet& change);
  // The same, but the patch applies only to a StatefulSet that holds the run's lease.
  base::Result<void> change_set(const ChangeOfSet& change);
  base::Result<void> restore_owners(const StatefulSet& before);
  // Returns the change that sets the template's image and the update strategy, and records both.
  Change change_of_spec(const StatefulSet& set,
                        Rollout rollout,
                        const std::string& image,
                        const base::Json& strategy) const;
  std::string fingerprint(const StatefulSet& set) const;
  // Returns the StatefulSet once its status describes its template, or else after a few seconds.
  base::Result<StatefulSet> wait_for_status();
  base::Result<void> set_partition();
  base::Result<bool> is_rolled_out(const StatefulSet& set);
  // Restores the original update strategy, unless doing so would make Kubernetes replace Pods.
  base::Result<void> restore_update_strategy();

  Kubectl& kubectl_;
  const plan::Node& node_;
  const char* annotation_;  // of the RecordStore
};

}  // namespace platform
