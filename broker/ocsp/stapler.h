// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "broker/net/tls_context.h"
#include "broker/net/tls_status.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

// OCSP stapling: fetches the status of this server's certificates to send in every TLS handshake.
// Each response is fetched at startup and renewed halfway through its validity period.
// Source: nats-server server/ocsp.go
namespace broker {

enum class OcspMode : std::uint8_t {
  automatic,  // staples if the certificate requires it
  always,     // staples always; the server stops if the status is not good
  must,       // like automatic, but the server stops if the status is not good
  never,
};

struct OcspSettings {
  OcspMode mode = OcspMode::automatic;
  std::vector<std::string> urls = {};  // replace the responders named by the certificates
  std::string dir = {};                // stores responses across restarts; empty: not stored

  bool operator==(const OcspSettings&) const = default;
};

// Whether the certificate of the tls block needs a stapled status.
base::Result<bool> needs_staple(const std::optional<OcspSettings>& settings,
                                const TlsSettings& tls);

// Not thread-safe. Responses are renewed on a separate thread.
class Stapler {
 public:
  // Called on the renewal thread if a certificate's status is no longer "good" and the OCSP mode
  // requires the server to stop.
  using StopCallback = std::function<void()>;

  Stapler(std::optional<OcspSettings> settings, StopCallback on_bad_status);
  ~Stapler();

  // Adds the certificate of `context` if it needs a staple. Blocks until the first response is
  // available. `kind` names the listener in log lines: "Client", "Router", "Gateway".
  base::Result<void> add(const std::string& kind, const std::shared_ptr<const TlsContext>& context);

  // Starts the renewal thread.
  void start();

 private:
  struct Certificate;

  base::Result<OcspResponse> fetch(Certificate& certificate) const;
  base::Result<OcspResponse> load_stored(const Certificate& certificate) const;
  void run(const std::stop_token& stop);
  bool renew(Certificate& certificate) const;

  const std::optional<OcspSettings> settings_;
  const StopCallback on_bad_status_;
  base::Clock* const clock_ = &base::current_clock();
  // Owned by the renewal thread after start().
  std::vector<std::unique_ptr<Certificate>> certificates_;
  std::jthread thread_;
};

}  // namespace broker
