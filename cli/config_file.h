// Reads a configuration file: TOML, with all settings at the top level.
//
// Release 0.1.0 also took some lines that are not TOML, and values of the wrong type. They yield a
// warning if they have only one possible meaning, and otherwise an error.
//
// Errors: each is one sentence that begins with "FILE, line N".
#ifndef CLI_CONFIG_FILE_H_
#define CLI_CONFIG_FILE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace cli {

enum class ConfigType : uint8_t {
  kText,
  kPath,  // A leading "~/" stands for the home directory.
  kInteger,
  kBoolean,
  kList,
  kTextOrList,
  kOverridden,  // The key is known, but its value is not used and not checked.
};
using ConfigKeys = std::map<std::string, ConfigType>;

struct ConfigSetting {
  std::string key;
  size_t line = 0;
  std::vector<std::string> values = {};  // In the form that the flag of this name takes.
  bool is_string = false;                // Whether the file has a string, not a number or a list.
};

struct Config {
  std::vector<ConfigSetting> settings;  // In the order of the file.
  std::vector<std::string> warnings;
};

absl::StatusOr<std::string> ReadConfigText(const std::string& path);

// Whether `path` is a regular file that no longer holds `text`. A pipe cannot be read twice.
bool ConfigHasChanged(const std::string& path, const std::string& text);

// `path` names the file in messages.
absl::StatusOr<Config> ParseConfig(const std::string& path, const std::string& text,
                                   const ConfigKeys& keys);

// "FILE, line N"
std::string ConfigPlace(const std::string& path, size_t line);

}  // namespace cli

#endif  // CLI_CONFIG_FILE_H_
