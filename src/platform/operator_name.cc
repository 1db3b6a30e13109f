// SPDX-License-Identifier: Apache-2.0
#include "platform/operator_name.h"

#include "base/printable.h"
#include "base/user_name.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/platform.h"

#include <fmt/format.h>

namespace platform {

std::string operator_name(const plan::Plan& plan) {
  auto local = base::user_at_host();
  if (plan.nodes.empty() || !uses_pod_template(plan.nodes.front())) return local;
  // Kubernetes before 1.28 cannot tell. Source: kubernetes.io/docs/reference/access-authn-authz/authentication
  const auto review = Kubectl(plan.nodes.front().executor)
                          .create(base::Json::object({{"apiVersion", "authentication.k8s.io/v1"},
                                                      {"kind", "SelfSubjectReview"}}));
  const auto user = review ? (*review)["status"]["userInfo"]["username"].text() : "";
  return user.empty() ? local : fmt::format("{} ({})", base::printable_line(user), local);
}

}  // namespace platform
