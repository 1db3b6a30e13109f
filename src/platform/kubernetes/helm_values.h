// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"

#include <string>
#include <vector>

// The values with which a Helm release selects the server's image. The StatefulSet does not show them.
// Its labels are the same whether its chart is that of the release or a subchart.
//
// Source: helm pkg/storage/driver/secrets.go; k8s/helm/charts/nats, templates/_helpers.tpl
namespace platform {

constexpr const char* kHelmRelease = "meta.helm.sh/release-name";  // an annotation

// Returns Helm's record of the deployed release that owns the StatefulSet. Null if there is none, or if
// the user may not list Secrets. It may contain passwords.
base::Json read_helm_release(Kubectl& kubectl, const StatefulSet& set);

// Returns the version of the release's own chart if that is the official one, else an empty text. Pure.
std::string official_chart_version(const base::Json& release);

// Returns the values with which the release has exactly `image` instead of `former_image`, in the
// form of --set: "nats.container.image.tag=2.14.7". Empty if that is not certain. Pure.
std::vector<std::string> values_for_image(const base::Json& release,
                                          const std::string& former_image,
                                          const std::string& image);

}  // namespace platform
