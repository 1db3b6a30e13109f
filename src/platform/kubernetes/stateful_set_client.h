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

struct Event {
  std::string reason;  // "RunStarted"
  std::string message;
  bool is_warning = false;
};

// Adds an Event to the StatefulSet, if the user may. Nothing depends on it.
void add_event(Kubectl& kubectl, const StatefulSet& set, const Event& event);

// Reads and changes the Pod of one node and its StatefulSet. Every change is idempotent, and is
// retried after a concurrent one. The fields of the StatefulSet keep their owners, so that Helm and
// other users of server-side apply meet no conflict. `kubectl` and `node` must outlive this object.
//
// As a RecordStore, it keeps one document for all Pods in the annotation natsctl/run. Whoever can write
// that can also change the template. Thread-safe.
class StatefulSetClient final : public RecordStore {
 public:
  StatefulSetClient(Kubectl& kubectl, const plan::Node& node) : kubectl_(kubectl), node_(node) {}

  std::string name() const override;
  base::Result<StoredRecord> read() override;
  base::Result<std::optional<std::string>> replace(const std::string& revision,
                                                   const std::string& text) override;

  base::Result<StatefulSet> set(Age age = Age::current);
  base::Result<std::optional<Pod>> pod();
  base::Result<std::pair<StatefulSet, std::optional<Pod>>> set_and_pod();  // in one round trip
  base::Result<std::vector<Pod>> find_pods(const StatefulSet& set);

  // Change and remove natsctl's annotation about the Pod.
  base::Result<void> write_record(const std::function<void(PodRecord& record)>& change);
  base::Result<void> remove_record();

  // Takes the template and the update strategy as they are now. Until end_run(), natsctl does not
  // overwrite a change that another writer makes to them. This also holds for other objects of
  // this class.
  base::Result<void> begin_run();
  // After the last step: restores the update strategy, and verifies that nobody has changed it or the
  // template.
  base::Result<void> finish_run();
  // Also after a pause. Restores the update strategy, and forgets the former image of a finished run.
  // After a change outside the run, OnDelete stays until the next run ends. The operator is told to
  // give the owner the new image, which would otherwise start a rolling update.
  base::Result<void> end_run();
  // Returns ErrorCode::refused if another writer has made such a change.
  base::Result<void> check_unchanged(const StatefulSet& set) const;

  // Sets the image of future Pods and the update strategy OnDelete, and records the former ones. Does
  // nothing if the template has the image.
  base::Result<void> update_template_image(const std::string& image);
  // Adds a replica if the StatefulSet was scaled down and has lost exactly this Pod.
  base::Result<void> scale_up();

 private:
  struct Change {
    base::Json annotations = {};
    base::Json spec = {};
    std::string reason = {};  // of the Event that reports the change; empty: none
    std::string message = {};
  };

  // Applies what `change` returns for the current StatefulSet, unless that is empty.
  base::Result<void> change_set(
      const std::function<base::Result<Change>(const StatefulSet& set)>& change);
  base::Result<void> restore_owners(const StatefulSet& before);
  base::Result<bool> is_rolled_out(const StatefulSet& set);
  // Does nothing while there are Pods that the former strategy would replace.
  base::Result<void> restore_update_strategy();

  Kubectl& kubectl_;
  const plan::Node& node_;
};

}  // namespace platform
