// ExtensionPackage: an extension that can be installed, with its versions and the updates between
// them. It is built in, or has files in the node's folder of extensions.
//
// A built-in extension hides files of its name. Each call reads the files anew, beside the loop.
#ifndef SQL_ENGINE_COMMANDS_EXTENSIONS_PACKAGE_H_
#define SQL_ENGINE_COMMANDS_EXTENSIONS_PACKAGE_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/extensions/control_file.h"
#include "sql/engine/frame/frame.h"

namespace sql {

struct ExtensionPackage {
  struct Version {
    ExtensionControl control;
    bool installable = false;  // It can be installed without an earlier version.
    std::set<std::string> updates_to = {};
  };
  // A series of versions with both its ends. It is empty if there is no way.
  using Path = std::vector<std::string>;

  // These return the shortest path, and break ties as PostgreSQL does.
  Path UpdatePath(const std::string& from, const std::string& to) const;
  Path InstallPath(const std::string& to) const;

  std::string name;
  ExtensionControl control = {};
  std::map<std::string, Version> versions = {};
  std::string script_folder = {};  // Empty for a built-in extension.
  std::string built_in_script = {};
};

// Fails with 22023 unless `name` can be a part of a script's file name. `what` is for the message.
absl::Status CheckPackageName(const char* what, const std::string& name);

// Fails with 0A000 if there is no such extension.
runtime::Task<absl::StatusOr<ExtensionPackage>> FindPackage(const Frame* frame, std::string name);
// The result is sorted by name.
runtime::Task<absl::StatusOr<std::vector<ExtensionPackage>>> ListPackages(const Frame* frame);
runtime::Task<absl::StatusOr<std::string>> ReadPackageScript(const Frame* frame,
                                                             const ExtensionPackage* package,
                                                             std::string file);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_EXTENSIONS_PACKAGE_H_
