// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

// A nats-server configuration file as a tree of maps, lists and scalars. Fields are kept in file
// order. As in nats-server, the last value of a duplicate key wins.
//
// Has value semantics. Use config_writer.h to write a modified tree.
namespace nats {

// A position for messages such as "nats.conf:12:5: ...". Lines and columns are 1-based; columns
// count bytes.
struct ConfigPlace {
  std::shared_ptr<const std::string> file = {};
  int line = 0;
  int column = 0;

  std::string text() const;  // "nats.conf:12:5"
};

struct ConfigField;

class ConfigValue {
 public:
  enum class Kind { text, integer, real, boolean, time, list, map };

  static ConfigValue text(std::string value);
  static ConfigValue integer(std::int64_t value);
  static ConfigValue real(double value);
  static ConfigValue boolean(bool value);
  static ConfigValue time(std::string zulu);  // "2006-01-02T15:04:05Z"
  static ConfigValue list();
  static ConfigValue list(std::vector<ConfigValue> items);
  static ConfigValue map();

  ConfigValue() = default;

  Kind kind() const { return kind_; }

  bool is(Kind kind) const { return kind_ == kind; }

  // Call only the accessor that matches kind().
  const std::string& as_text() const { return text_; }  // also valid for a time

  std::int64_t as_integer() const { return integer_; }

  double as_real() const { return real_; }

  bool as_boolean() const { return integer_ != 0; }

  const std::vector<ConfigValue>& items() const { return items_; }

  std::vector<ConfigValue>& items() { return items_; }

  const std::vector<ConfigField>& fields() const { return fields_; }

  std::vector<ConfigField>& fields() { return fields_; }

  // Returns the value of a key, compared case-insensitively, or nullptr if it does not exist.
  const ConfigValue* find(std::string_view key) const;
  ConfigValue* find(std::string_view key);

  // Sets the value of `key`, appending a new field if needed. Unlike find(), this is
  // case-sensitive.
  ConfigField& set(std::string_view key, ConfigValue value);

  // Removes a key, compared case-insensitively. Returns false if it does not exist.
  bool remove(std::string_view key);

  // Returns the position to show in messages: the key's position for a map field, otherwise the
  // value's.
  const ConfigPlace& place() const { return place_; }

  void set_place(ConfigPlace place) { place_ = std::move(place); }

  // Returns the config file and every file that it includes, even empty ones. Set only on the
  // top-level map of a parsed config.
  const std::set<std::string>& files() const { return files_; }

  void set_files(std::set<std::string> files) { files_ = std::move(files); }

  // Compares values, ignoring their positions in the file.
  bool operator==(const ConfigValue& other) const;

 private:
  Kind kind_ = Kind::text;
  std::int64_t integer_ = 0;
  double real_ = 0;
  std::string text_;
  std::vector<ConfigValue> items_;
  std::vector<ConfigField> fields_;
  ConfigPlace place_;
  std::set<std::string> files_;
};

struct ConfigField {
  std::string key;
  ConfigValue value;
  bool used_as_variable = false;  // nats-server accepts unknown keys that are used as variables
};

}  // namespace nats
