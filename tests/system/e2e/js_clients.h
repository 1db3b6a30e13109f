// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <cstdio>
#include <filesystem>
#include <string>

namespace e2e {

// Returns whether Node.js and npm are installed.
bool has_node_js();

// Returns the directory with the scripts of js/ and their npm packages. Installs the packages if
// the lock file has changed. Throws with npm's output.
std::filesystem::path js_directory();

// Clients of the official JavaScript library (js/clients.mjs), which npm installs into the build
// directory on first use. Connected during the lifetime of this object.
class JsClients {
 public:
  // Throws with the output of npm or node if either fails.
  JsClients(const std::string& urls,
            int count,
            const std::string& user,
            const std::string& password);
  // Runs another script of js/, which prints "ready" and "total" likewise.
  JsClients(const std::string& script, const std::string& urls, const std::string& arguments);
  ~JsClients();
  JsClients(const JsClients&) = delete;
  JsClients& operator=(const JsClients&) = delete;

  // Stops the clients and returns their last line:
  // {"event":"total","sent":…,"answered":…,"received":[…],"servers":[…]}.
  base::Json finish();

  // Number of events so far, such as "closed" or "connected".
  int count(const std::string& event) const;

 private:
  std::string result() const;

  std::filesystem::path out_;
  std::FILE* input_ = nullptr;  // the clients exit when it is closed
};

}  // namespace e2e
