// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "nats/config_parser.h"

#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

// The context that a process inherits from its parent in addition to its arguments, and how to
// start another process with the same context. Pure.
namespace platform {

struct ServerContext {
  std::map<std::string, std::string> environment;
  std::vector<std::string> arguments = {};  // complete command line; empty if unknown
  // working directory, the base of relative paths in the config; empty if unknown
  std::filesystem::path directory;
  // User, groups, capabilities, limits, umask, priorities, control groups and the files of its
  // output, as lines "NAME VALUE" in the format of launch.sh. Empty if they are inherited from
  // natsctl or set by a service manager.
  std::string attributes = {};

  // Parses the output of the command `context` of host_script.sh, which is also the format of the
  // record: the attributes, then "argument WORD" lines and "directory PATH", then "environment" and
  // the NUL-terminated variables. Omits the variables that natsctl sets for start commands.
  static ServerContext read(const std::string& text);
  std::string text() const;

  std::string attribute(const std::string& name) const;  // "4242" for "user"; empty if unknown

  struct OutputFile {
    std::string id;  // DEVICE:INODE
    std::filesystem::path path;
  };

  // Returns the file to which the process writes its stdout (1) or stderr (2); nothing if that is a
  // pipe, a terminal or a removed file.
  std::optional<OutputFile> output_file(int stream) const;

  // Removes user, groups, capabilities, control group, namespaces and output. For start commands
  // that may delegate to a supervisor, which sets these itself.
  void remove_supervisor_attributes();

  nats::Environment variables() const;  // for parsing the server's config
};

// Returns the environment for a server without a predecessor: common variables, and those that
// `read_config` looks up. Excludes all others, because they may contain passwords.
std::map<std::string, std::string> new_environment(
    const nats::Environment& variables,
    const std::function<void(const nats::Environment&)>& read_config);

// Returns a command prefix for manual use, which starts a binary with the server's directory,
// environment, file limit and user. Reads the variables from `environment`, a copy of
// /proc/PID/environ. `own_user` is the user who runs the command; empty for root.
std::string manual_launch_command(const ServerContext& context,
                                  const std::filesystem::path& environment,
                                  const std::string& own_user);

enum class Output {
  as_before,  // appended to the same files, if they still exist; else inherited
  inherited,  // from the process that runs the script
};

// Returns a shell script that replaces itself with the binary in this context. It reports
// attributes that it cannot set as "lost NAME VALUE" and continues. The script contains the
// environment, so never pass it on a command line.
std::string start_script(const ServerContext& context,
                         const std::vector<std::string>& argv,
                         Output output);

}  // namespace platform
