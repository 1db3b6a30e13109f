// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"

#include <string>
#include <vector>

// Finds the Helm values that set the server's image. They cannot be inferred from the StatefulSet,
// whose labels are the same whether NATS is the release's top-level chart or a subchart.
//
// Source: helm pkg/storage/driver/secrets.go; k8s/helm/charts/nats, templates/_helpers.tpl
namespace platform {

constexpr const char* kHelmRelease = "meta.helm.sh/release-name";  // annotation key

// Returns the deployed Helm release that owns the StatefulSet, or null if there is none or the user
// cannot list Secrets. The result may contain passwords.
base::Json read_helm_release(Kubectl& kubectl, const StatefulSet& set);

// Returns the version of the release's top-level chart if it is the official NATS chart, otherwise
// an empty string.
std::string official_chart_version(const base::Json& release);

// Returns whether the Helm release's values already select `image`.
bool sets_image(const base::Json& release, const std::string& image);

// Returns the --set values that change the Helm release's image from `former_image` to exactly `image`,
// such as "nats.container.image.tag=2.14.7". Empty if they cannot be determined reliably.
std::vector<std::string> values_for_image(const base::Json& release,
                                          const std::string& former_image,
                                          const std::string& image);

}  // namespace platform
