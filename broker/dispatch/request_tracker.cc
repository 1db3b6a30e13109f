// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/request_tracker.h"

#include "broker/accounts/sharing_check.h"
#include "broker/dispatch/dispatcher.h"
#include "broker/dispatch/service_latency.h"

#include <algorithm>

namespace broker {

namespace {

using base::Json;

// The status in the latency sample of a request that has failed.
constexpr int kNoReplyStatus = 400;
constexpr int kRequesterGoneStatus = 408;
constexpr int kNoRespondersStatus = 503;
constexpr int kTimeoutStatus = 504;

// Min interval between sweeps.
constexpr base::nanoseconds kMinSweepInterval = std::chrono::milliseconds(10);

// Max number of pending latency samples for other servers.
constexpr std::size_t kMaxRemoteSamples = 4096;

}  // namespace

std::shared_ptr<const LatencySample> RequestTracker::start_latency_sample(
    const PublishContext& context, const ActiveServiceImport& service_import) {
  if (!service_import.latency || hash_.empty() || context.publisher.requester == nullptr)
    return nullptr;
  const std::string_view headers = context.message.body.substr(0, context.message.header_bytes);
  auto sampled_headers =
      latency_sample_headers(*service_import.latency, headers, context.worker.random());
  if (!sampled_headers) return nullptr;

  const auto disclosure = service_import.disclosure == RequestorDetail::everything
                              ? RequestorDetail::everything
                              : RequestorDetail::account;
  auto sample = std::make_shared<const LatencySample>(
      LatencySample{service_import.latency->subject,
                    context.publisher.requester->request_info(disclosure),
                    *std::move(sampled_headers),
                    base::wall_now()});
  if (!context.message.reply.empty()) return sample;
  report_failed_request(context.worker, *service_import.to, {.sample = sample}, kNoReplyStatus);
  return nullptr;
}

// If the responder is connected to another server, merges that server's half of the sample.
void RequestTracker::report_latency(const PublishContext& context,
                                    const PendingResponses::Request& request) {
  const Requester* responder = context.publisher.requester;
  const std::string info =
      responder != nullptr ? responder->request_info(RequestorDetail::everything) : std::string();
  const Json message = latency_answered(*request.sample, info, base::wall_now());
  const bool is_remote = responder == nullptr && context.publisher.from == nullptr;
  if (!is_remote)
    return publish_latency(context.worker, context.account, request.sample->subject, message);

  Json requester_half = message;
  requester_half.set("subject", request.sample->subject);
  const auto responder_half = context.account.pending_responses().add_latency_half(
      context.message.subject,
      PendingResponses::Half::requester,
      requester_half.dump(),
      context.worker.loop().now() + request.threshold);
  if (!responder_half) return sweep_later(context.worker, request.threshold);

  if (const auto half = Json::parse(*responder_half)) {
    publish_latency(context.worker,
                    context.account,
                    request.sample->subject,
                    latency_merged(message, *half, base::wall_now()));
  }
}

void RequestTracker::on_remote_latency(Worker& worker, Account& account, const Json& half) {
  const std::string id = half["req_id"].text();
  // A nats-server of another cluster sends the routed form of the reply subject.
  const auto routed = parse_routed_reply(id);
  const auto requester_half =
      account.pending_responses().add_latency_half(routed ? routed->subject : id,
                                                   PendingResponses::Half::responder,
                                                   half["m2"].dump(),
                                                   worker.loop().now() + kResponseThreshold);
  if (!requester_half) return sweep_later(worker, kResponseThreshold);
  if (const auto sample = Json::parse(*requester_half)) {
    publish_latency(worker,
                    account,
                    (*sample)["subject"].text(),
                    latency_merged(*sample, half["m2"], base::wall_now()));
  }
}

void RequestTracker::report_failed_request(Worker& worker,
                                           Account& account,
                                           const PendingResponses::Request& request,
                                           int status) {
  publish_latency(worker,
                  account,
                  request.sample->subject,
                  latency_failed(*request.sample, status, base::wall_now()));
}

void RequestTracker::publish_latency(Worker& worker,
                                     Account& account,
                                     const std::string& subject,
                                     const Json& message) {
  const std::string body = message.dump();
  dispatcher_.publish(worker, account, {.subject = subject, .body = body}, {});
}

// Requests from other clusters have a routed reply subject, which responders do not receive.
void RequestTracker::record_remote_sample(const PublishContext& context) {
  const auto routed = parse_routed_reply(context.message.reply);
  const std::string_view reply = routed ? routed->subject : context.message.reply;
  if (!is_sampled_reply(reply)) return;
  const auto settings = context.account.settings();
  const auto& services = settings->rules.service_exports;
  if (hash_.empty() || find_export(services, context.message.subject) == nullptr) return;
  const std::lock_guard lock(mutex_);
  if (remote_samples_.size() >= kMaxRemoteSamples) remote_samples_.clear();
  remote_samples_[std::string(reply)] = base::wall_now();
}

void RequestTracker::send_latency_half(const PublishContext& context) {
  base::WallTime received;
  {
    const std::lock_guard lock(mutex_);
    const auto found = remote_samples_.find(context.message.subject);
    if (found == remote_samples_.end()) return;
    received = found->second;
    remote_samples_.erase(found);
  }

  if (system_ == nullptr || context.publisher.requester == nullptr) return;
  const Json half =
      latency_half(context.account.name(),
                   context.message.subject,
                   context.publisher.requester->request_info(RequestorDetail::everything),
                   received,
                   base::wall_now());
  // Deferred, so that the response itself is written to routes first.
  context.worker.post([this, subject = latency_subject(context.message.subject), half](
                          Worker& worker) { publish_latency(worker, *system_, subject, half); });
}

std::string RequestTracker::add_pending_response(Worker& worker,
                                                 Account& exporter,
                                                 PendingResponses::Request request) {
  subscribe_to_responses(exporter);
  Account& requester = *request.account;
  const std::string reply = request.reply;
  const base::nanoseconds threshold = request.threshold;
  const std::string suffix = request.sample ? "." + hash_ + ".T" : std::string();
  std::string subject =
      exporter.pending_responses().add(std::move(request), worker.loop().now(), suffix);
  requester.pending_requests().add(reply, {&exporter, subject});
  sweep_later(worker, threshold);
  return subject;
}

std::optional<PendingResponses::Request> RequestTracker::remove_pending_response(
    Account& exporter, std::string_view subject) {
  auto request = exporter.pending_responses().remove(subject);
  if (request) request->account->pending_requests().remove(request->reply, subject);
  return request;
}

std::optional<PendingResponses::Request> RequestTracker::take_answered(
    const PublishContext& context) {
  const bool last = context.message.body.empty();
  PendingResponses& responses = context.account.pending_responses();
  auto request = responses.take(context.message.subject, last, context.worker.loop().now());
  if (!request) return request;
  if (last || request->response == ResponseType::single)
    request->account->pending_requests().remove(request->reply, context.message.subject);
  if (request->sample) report_latency(context, *request);
  return request;
}

void RequestTracker::fail_without_responders(Worker& worker,
                                             Account& exporter,
                                             std::string_view subject) {
  const auto request = remove_pending_response(exporter, subject);
  if (request && request->sample)
    report_failed_request(worker, exporter, *request, kNoRespondersStatus);
}

void RequestTracker::cancel_pending_requests(Worker& worker,
                                             Account& account,
                                             std::string_view subject) {
  if (account.pending_requests().empty()) return;
  for (const std::string& reply : account.pending_requests().replies(subject)) {
    if (!account.subscriptions().match(reply).empty()) continue;
    for (const auto& entry : account.pending_requests().take(reply)) {
      const auto request = entry.exporter->pending_responses().remove(entry.subject);
      if (request && request->sample)
        report_failed_request(worker, *entry.exporter, *request, kRequesterGoneStatus);
    }
  }
}

void RequestTracker::sweep_later(Worker& worker, base::nanoseconds after) {
  const base::Time at = worker.loop().now() + after;
  Worker::Sweep& next = worker.sweep();
  if (next.timer.is_running() && next.at <= at) return;
  next.at = at;
  next.timer.start(after, [this, &worker] { sweep(worker); });
}

void RequestTracker::sweep(Worker& worker) {
  std::vector<Account*> accounts;
  {
    const std::lock_guard lock(mutex_);
    accounts = accounts_with_pending_;
  }

  const base::Time now = worker.loop().now();
  std::optional<base::Time> next;
  for (Account* account : accounts) {
    PendingResponses& responses = account->pending_responses();
    for (const auto& [subject, request] : responses.expire(now)) {
      request.account->pending_requests().remove(request.reply, subject);
      if (request.sample) report_failed_request(worker, *account, request, kTimeoutStatus);
    }
    const auto expiry = responses.next_expiry();
    if (expiry) next = next ? std::min(*next, *expiry) : *expiry;
  }
  if (next) sweep_later(worker, std::max<base::nanoseconds>(*next - now, kMinSweepInterval));
}

// Subscribes to the reply subjects of an exporting account, also over routes. Idempotent.
void RequestTracker::subscribe_to_responses(Account& account) {
  account.pending_responses().open([&] {
    auto subscription = std::make_shared<Subscription>();
    subscription->subject = account.pending_responses().filter();
    subscription->service_import =
        std::make_shared<const ActiveServiceImport>(ActiveServiceImport{.to = &account});
    dispatcher_.subscribe(account, subscription);
    const std::lock_guard lock(mutex_);
    accounts_with_pending_.push_back(&account);
  });
}

}  // namespace broker
