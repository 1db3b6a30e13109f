// SPDX-License-Identifier: Apache-2.0
#include "plan/tls_settings.h"

#include "plan/nats_context.h"
#include "plan/values.h"

#include <utility>

namespace plan {

namespace {

Auth with_context_if_readable(const Auth& auth) {
  const auto complete = with_context(auth);
  return complete ? *complete : auth;
}

}  // namespace

bool is_tls_url(std::string_view url) {
  return with_lowercase_scheme(url).starts_with("tls://");
}

bool requires_tls(const Auth& auth) {
  return auth.tls_required || !auth.ca.empty() || !auth.cert.empty() || !auth.tls_name.empty();
}

Auth with_tls_of(Auth auth, const Auth& other) {
  const auto own = with_context_if_readable(auth);
  const auto offered = with_context_if_readable(other);
  if (own.ca.empty()) auth.ca = offered.ca;
  if (own.tls_name.empty()) auth.tls_name = offered.tls_name;
  if (offered.tls_required || (requires_tls(offered) && !requires_tls(auth)))
    auth.tls_required = true;
  return auth;
}

Auth with_tls_of(Auth auth, const Plan& plan) {
  auth = with_tls_of(std::move(auth), plan.auth);
  if (plan.system_auth) auth = with_tls_of(std::move(auth), *plan.system_auth);
  if (plan.probe) auth = with_tls_of(std::move(auth), plan.probe->auth);
  return auth;
}

}  // namespace plan
