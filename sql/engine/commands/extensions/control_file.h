// The control file of an extension, in PostgreSQL 15's format.
#ifndef SQL_ENGINE_COMMANDS_EXTENSIONS_CONTROL_FILE_H_
#define SQL_ENGINE_COMMANDS_EXTENSIONS_CONTROL_FILE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace sql {

struct ExtensionControl {
  std::string default_version = {};
  std::string directory = {};
  std::string comment = {};
  std::string encoding = {};
  std::string module_pathname = {};
  std::string schema = {};
  std::vector<std::string> required = {};
  bool relocatable = false;
  bool superuser = true;
  bool trusted = false;
};

// Overwrites the parameters that `text` sets. `file` is the name of the file without its folder:
// "name.control", or "name--version.control" for the secondary file of one version.
absl::Status ParseControlFile(const std::string& file, absl::string_view text,
                              ExtensionControl* control);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_EXTENSIONS_CONTROL_FILE_H_
