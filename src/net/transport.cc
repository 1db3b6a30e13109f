// SPDX-License-Identifier: Apache-2.0
#include "net/transport.h"

namespace net {

namespace {

class LocalTransport final : public Transport {
 public:
  base::Result<base::CommandResult> run(const base::Command& command) override {
    return base::run_command(command);
  }

  std::string host() const override { return "this host"; }
};

}  // namespace

std::unique_ptr<Transport> local_transport() {
  return std::make_unique<LocalTransport>();
}

}  // namespace net
