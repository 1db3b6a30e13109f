// SPDX-License-Identifier: Apache-2.0
#include "broker/ocsp/stapler.h"

#include "base/digest.h"
#include "base/files.h"
#include "broker/log/log.h"
#include "broker/ocsp/responder.h"

#include <algorithm>
#include <filesystem>

namespace broker {

namespace {

using base::Error;
using base::ErrorCode;

constexpr base::nanoseconds kFetchTimeout = std::chrono::seconds(30);
constexpr base::nanoseconds kDefaultRefreshInterval = std::chrono::hours(24);
constexpr base::nanoseconds kRetryInterval = std::chrono::minutes(2);

std::string format_next_update(const OcspResponse& response) {
  return base::format_time(response.next_update.value_or(base::WallTime{}));
}

// Returns the time until the next refresh: half of the remaining validity.
base::nanoseconds refresh_delay(const OcspResponse& response) {
  if (!response.next_update) return kDefaultRefreshInterval;
  const base::nanoseconds left = (*response.next_update - base::wall_now()) / 2;
  return left < base::nanoseconds(0) ? kRetryInterval : left;
}

base::Result<void> check_current(const OcspResponse& response) {
  const base::WallTime now = base::wall_now();
  if (response.next_update && *response.next_update < now) {
    return Error(ErrorCode::invalid,
                 "invalid ocsp NextUpdate, is past time: " + format_next_update(response));
  }
  if (response.this_update > now) {
    return Error(
        ErrorCode::invalid,
        "invalid ocsp ThisUpdate, is future time: " + base::format_time(response.this_update));
  }
  return {};
}

bool is_stapled(OcspMode mode, const OcspSubject& subject) {
  return mode == OcspMode::always || (mode != OcspMode::never && subject.must_staple);
}

}  // namespace

base::Result<bool> needs_staple(const std::optional<OcspSettings>& settings,
                                const TlsSettings& tls) {
  if (tls.cert_file.empty() && tls.certificates.empty()) return false;
  const OcspMode mode = settings ? settings->mode : OcspMode::automatic;
  return is_stapled(mode, TRY(ocsp_subject(tls)));
}

struct Stapler::Certificate {
  std::string kind = {};
  std::string file = {};
  OcspSubject subject = {};
  std::shared_ptr<const TlsContext> context = {};
  bool stops_server_if_bad = false;
  OcspResponse response = {};
  base::Time due = {};
};

Stapler::Stapler(std::optional<OcspSettings> settings, StopCallback on_bad_status)
    : settings_(std::move(settings)), on_bad_status_(std::move(on_bad_status)) {}

Stapler::~Stapler() = default;

base::Result<OcspResponse> Stapler::load_stored(const Certificate& certificate) const {
  if (!settings_ || settings_->dir.empty()) return Error(ErrorCode::not_found, "store_dir not set");
  const std::string name = base::sha256(certificate.subject.certificate);
  const auto bytes = TRY(base::read_file(std::filesystem::path(settings_->dir) / name));
  OcspResponse response = TRY(parse_ocsp_response(certificate.subject, bytes));
  TRY(check_current(response));
  return response;
}

base::Result<OcspResponse> Stapler::fetch(Certificate& certificate) const {
  const OcspSubject& subject = certificate.subject;
  const bool named = settings_ && !settings_->urls.empty();
  const auto& urls = named ? settings_->urls : subject.responders;
  const std::string bytes = TRY(query_responders(urls, subject, kFetchTimeout));
  auto response = parse_ocsp_response(subject, bytes);
  if (!response) return std::move(response).error().in("failed to get remote status");
  TRY(check_current(*response));
  if (settings_ && !settings_->dir.empty()) {
    const std::filesystem::path dir = settings_->dir;
    std::error_code ignored;
    std::filesystem::create_directories(dir, ignored);
    TRY(base::write_file(dir / base::sha256(subject.certificate), bytes));
  }
  return response;
}

base::Result<void> Stapler::add(const std::string& kind,
                                const std::shared_ptr<const TlsContext>& context) {
  if (context == nullptr) return {};
  const TlsSettings& tls = context->settings();
  const std::string& file =
      tls.certificates.empty() ? tls.cert_file : tls.certificates.front().cert_file;
  if (file.empty()) return {};

  auto certificate = std::make_unique<Certificate>();
  certificate->kind = kind;
  certificate->file = file;
  certificate->subject = TRY(ocsp_subject(tls));
  certificate->context = context;

  const OcspMode mode = settings_ ? settings_->mode : OcspMode::automatic;
  if (mode == OcspMode::never && certificate->subject.must_staple)
    log::warn("Certificate at '{}' has MustStaple but OCSP is disabled", file);
  if (!is_stapled(mode, certificate->subject)) return {};
  certificate->stops_server_if_bad = mode != OcspMode::automatic;
  if (certificate->subject.issuer.empty()) return Error(ErrorCode::invalid, "no issuers found");

  auto response = load_stored(*certificate);
  if (!response) response = fetch(*certificate);
  if (!response) {
    return Error(
        ErrorCode::invalid,
        "bad OCSP status update for certificate at '" + file + "': " + response.error().what);
  }
  if (response->status != OcspStatus::good && certificate->stops_server_if_bad) {
    return Error(ErrorCode::invalid,
                 "found existing OCSP status for certificate at '" + file +
                     "': " + to_string(response->status));
  }

  context->set_staple(response->bytes);
  certificate->response = *std::move(response);
  certificates_.push_back(std::move(certificate));
  return {};
}

void Stapler::start() {
  if (certificates_.empty()) return;
  for (const auto& certificate : certificates_) {
    log::info("OCSP Stapling enabled for {} connections", certificate->kind);
    const base::nanoseconds wait = refresh_delay(certificate->response);
    certificate->due = clock_->now() + wait;
    if (certificate->response.status != OcspStatus::good) continue;
    log::info(
        "Found OCSP status for {} certificate at '{}': good, next update {}, checking again in {}",
        certificate->kind,
        certificate->file,
        format_next_update(certificate->response),
        base::format_go_duration(wait));
  }
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void Stapler::run(const std::stop_token& stop) {
  while (!certificates_.empty()) {
    const auto next = std::min_element(
        certificates_.begin(), certificates_.end(), [](const auto& a, const auto& b) {
          return a->due < b->due;
        });
    if (!clock_->wait((*next)->due - clock_->now(), stop)) return;
    if (!renew(**next)) certificates_.erase(next);
  }
}

// Refreshes the staple. Returns false if the status is revoked or unknown, which stops refreshes.
bool Stapler::renew(Certificate& certificate) const {
  const auto response = fetch(certificate);
  const base::nanoseconds wait = response ? refresh_delay(*response) : kRetryInterval;
  certificate.due = clock_->now() + wait;
  if (!response) {
    log::error("Bad OCSP status update for certificate '{}': {}, trying again in {}",
               certificate.file,
               response.error().what,
               base::format_go_duration(wait));
    return true;
  }

  certificate.context->set_staple(response->bytes);
  if (response->status == OcspStatus::good) {
    log::info(
        "Received OCSP status for {} certificate '{}': good, next update {}, checking again in {}",
        certificate.kind,
        certificate.file,
        format_next_update(*response),
        base::format_go_duration(wait));
    return true;
  }

  log::error("Received OCSP status for {} certificate '{}': {}",
             certificate.kind,
             certificate.file,
             to_string(response->status));
  if (certificate.stops_server_if_bad) on_bad_status_();
  return false;
}

}  // namespace broker
