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

// Captures the context that a process inherits from its parent (environment, working directory,
// user, limits) and builds scripts that start a new process in the same context. No I/O.
namespace platform {

// Decodes a field value from the output of host_script.sh or from a saved ServerContext. Both
// formats have one field per line, so newlines within a value are encoded as the byte 0x1F.
std::string decode_field(std::string_view value);

struct ServerContext {
  std::map<std::string, std::string> environment;
  std::vector<std::string> arguments = {};  // complete command line; empty if unknown
  // The working directory, against which relative paths in the config are resolved. Empty if
  // unknown.
  std::filesystem::path directory;
  // The process's user, groups, capabilities, limits, umask, priorities, cgroups and output files,
  // as "NAME VALUE" lines in the format of launch.sh. Empty if they are inherited from natsctl or
  // set by a service manager.
  std::string attributes = {};

  // Parses a context that was saved with text() or printed by the `context` subcommand of
  // host_script.sh. The input consists of attribute lines, "argument WORD" lines, "directory PATH",
  // and "environment" followed by NUL-terminated variables. Variables that natsctl itself sets for
  // start commands are dropped.
  static ServerContext read(const std::string& text);
  std::string text() const;

  std::string attribute(const std::string& name) const;  // "4242" for "user"; empty if unknown

  struct OutputFile {
    std::string id;  // DEVICE:INODE
    std::filesystem::path path;
  };

  // Returns the file that stdout (1) or stderr (2) is redirected to, or nullopt for a pipe, a
  // terminal or a deleted file.
  std::optional<OutputFile> output_file(int stream) const;

  // Removes the user, groups, capabilities, cgroup, namespaces and output files. Use this for start
  // commands that may delegate to a supervisor, which sets these attributes itself.
  void remove_supervisor_attributes();

  nats::Environment variables() const;  // for parsing the server's config
};

// Returns the environment for a brand-new server: common variables such as PATH, plus any that
// `read_config` looks up. All other variables are dropped because they may contain passwords.
std::map<std::string, std::string> new_environment(
    const nats::Environment& variables,
    const std::function<void(const nats::Environment&)>& read_config);

// These functions return shell command prefixes with which an operator, logged in as `own_user`,
// can run a command in the server's context. manual_user_switch() switches to the server's user and
// groups, and is empty if no switch is needed. manual_launch_command() also sets the open file
// limit and working directory, and reads the environment from stdin in the format of
// /proc/PID/environ.
std::string manual_user_switch(const ServerContext& context, const std::string& own_user);
std::string manual_launch_command(const ServerContext& context, const std::string& own_user);

enum class Output {
  as_before,  // append to the same files if they still exist, otherwise inherit
  inherited,  // inherit from the process that runs the script
  tried,      // inherit, but report output files that cannot be opened as lost
};

// Returns whether `context` was captured from a process that is still running natsctl's start
// script (see start_script()) and has not yet become the server.
bool is_starting(const ServerContext& context);

// Returns a shell script that execs `argv` with the directory, output files and environment of
// `context`. The server's user may control all of them, so run the script as that user (invariant
// I30) and with an empty environment; `launch` in launch.sh does that, and applies the attributes.
// The script aborts if it has another user or cannot enter the working directory. It embeds
// environment variables, which may be secret, so never pass it on a command line.
std::string start_script(const ServerContext& context,
                         const std::vector<std::string>& argv,
                         Output output);

}  // namespace platform
