// SPDX-License-Identifier: Apache-2.0
#include "cli/option_values.h"

#include "base/text.h"
#include "base/text_file.h"
#include "base/values.h"
#include "plan/values.h"

#include <algorithm>
#include <map>

#include <CLI/CLI.hpp>

namespace cli {

namespace {

base::Result<std::string> read_duration_text(const std::string& text) {
  return base::format_go_duration(TRY(base::read_duration(text)));
}

base::Result<std::string> read_size_text(const std::string& text) {
  return std::to_string(TRY(base::read_size(text)));
}

// Returns the option with this name if it takes a list. A PATTERN may contain commas.
const CLI::Option* find_list_option(const CLI::App& app, const std::string& name) {
  if (!name.starts_with('-')) return nullptr;
  for (const auto* command : app.get_subcommands(nullptr)) {
    const auto* option = command->get_option_no_throw(name);
    if (option != nullptr && option->get_expected_max() > 1 && option->get_type_name() != "PATTERN")
      return option;
  }
  return nullptr;
}

// A generated list may end with a comma, so a word that can be the next argument stays one.
bool continues_list(const CLI::Option& option, const std::string& list, const std::string& word) {
  if (word.starts_with(',')) return true;
  if (!list.ends_with(',') || word.starts_with('-')) return false;
  const bool is_url = word.contains("://");
  if (option.get_type_name() == "URL") return is_url;
  std::error_code failure;
  return !is_url && !std::filesystem::is_regular_file(word, failure) && !base::is_pipe(word);
}

}  // namespace

CLI::Option* with_reader(CLI::Option* option, const ValueReader& reader) {
  const auto read = [reader](std::string& text) -> std::string {
    if (text.empty()) return {};
    auto value = reader(text);
    if (!value) return value.error().what;
    text = *std::move(value);
    return {};
  };
  return option->transform(CLI::Validator(read, ""));
}

CLI::Option* add_list_option(CLI::App& app,
                             const std::string& name,
                             std::vector<std::string>& items,
                             const std::string& description,
                             const ValueReader& read_item) {
  const auto store = [&items, name, read_item](const std::vector<std::string>& lists) {
    items = base::read_list(base::join(lists, ","));
    if (items.empty()) throw CLI::ValidationError(name, "the list is empty");
    for (auto& item : items) {
      auto value = read_item ? read_item(item) : item;
      if (!value) throw CLI::ValidationError(name, value.error().what);
      item = *std::move(value);
    }
  };
  return app.add_option_function<std::vector<std::string>>(name, store, description)
      ->allow_extra_args(false);
}

void add_readers_by_type(CLI::App& app) {
  static const std::map<std::string, ValueReader> readers = {{"FILE", read_local_path},
                                                             {"DIR", read_local_path},
                                                             {"PATH", read_local_path},
                                                             {"DURATION", read_duration_text},
                                                             {"SIZE", read_size_text}};
  for (auto* option : app.get_options()) {
    // These have readers of their own.
    if (option->check_name("--socket") || option->check_name("--notify-file") ||
        option->check_name("--manifests"))
      continue;
    if (const auto reader = readers.find(option->get_type_name()); reader != readers.end())
      with_reader(option, reader->second);
  }
  for (auto* command : app.get_subcommands(nullptr))
    add_readers_by_type(*command);
}

base::Result<std::string> read_local_path(const std::string& text) {
  return TRY(plan::read_path(text)).string();
}

base::Result<std::string> read_plan_argument(const std::string& text) {
  if (text == "-") return std::string(base::kStandardInput);
  return plan::starts_at_home(text) ? read_local_path(text) : text;
}

std::vector<std::string> with_joined_lists(const CLI::App& app, std::vector<std::string> words) {
  for (std::size_t at = 1; at < words.size() && words[at] != "--"; ++at) {
    const auto name = words[at].substr(0, words[at].find('='));
    const auto* option = find_list_option(app, name);
    if (option == nullptr) continue;
    if (name == words[at]) ++at;
    while (at + 1 < words.size() && continues_list(*option, words[at], words[at + 1])) {
      words[at] += words[at + 1];
      words.erase(words.begin() + static_cast<std::ptrdiff_t>(at) + 1);
    }
  }
  return words;
}

}  // namespace cli
