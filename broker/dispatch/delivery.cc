// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/delivery.h"

#include "broker/log/log.h"

namespace broker {

void trace_delivery(const ConnectionHandle& to, std::string_view outgoing) {
  log::trace("{} - ->> [{}]", to.label, outgoing.substr(0, outgoing.find('\r')));
}

bool write_to_server(Worker& worker,
                     const std::shared_ptr<ConnectionHandle>& to,
                     const OutgoingMessage& message,
                     const RoutingFields& routing) {
  const std::string_view account = to->is_dedicated ? std::string_view() : routing.account;
  OutgoingMessage outgoing = message;
  if (outgoing.header_bytes > 0 && !to->headers.load(std::memory_order_relaxed)) {
    outgoing.drop_headers();
  }
  const std::size_t names = account.size() + routing.queues.size() + routing.origin.size();
  return append(
      worker, to, max_message_size(outgoing, names), outgoing.body.size(), [&](char* out) {
        if (to->kind == ConnectionHandle::Kind::leaf)
          return write_lmsg(out, outgoing, routing.queues);
        if (routing.origin.empty()) return write_rmsg(out, outgoing, account, routing.queues);
        return write_origin_lmsg(out, outgoing, routing.origin, account, routing.queues);
      });
}

}  // namespace broker
