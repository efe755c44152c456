#include "sql/engine/commands/extensions/package.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "leveldb/env.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/blocking.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"

namespace sql {

using runtime::Task;

namespace {

absl::StatusOr<std::string> ReadExtensionFile(leveldb::Env* files, const std::string& path) {
  uint64_t bytes = 0;
  if (files->GetFileSize(path, &bytes).ok() && bytes > syntax::kTextMax) {
    return SqlError(sqlstate::kLimitExceeded,
                    absl::StrCat("file \"", path, "\" has more than ", syntax::kTextMax, " bytes"));
  }
  std::string text;
  const leveldb::Status read = leveldb::ReadFileToString(files, path, &text);
  if (read.ok()) return text;
  return SqlError(sqlstate::kIoError, "could not read a file of an extension: " + read.ToString());
}

// Returns what stands between `prefix` and `suffix` in the names of the folder's files.
absl::StatusOr<std::set<std::string>> StemsInFolder(leveldb::Env* files, const std::string& folder,
                                                    absl::string_view prefix,
                                                    absl::string_view suffix) {
  std::vector<std::string> names;
  if (const leveldb::Status listed = files->GetChildren(folder, &names); !listed.ok())
    return SqlError(sqlstate::kUndefinedFile, "could not list extensions: " + listed.ToString());
  std::set<std::string> stems;
  for (absl::string_view name : names) {
    if (absl::ConsumePrefix(&name, prefix) && absl::ConsumeSuffix(&name, suffix) &&
        CheckText(name).ok())
      stems.emplace(name);
  }
  return stems;
}

ExtensionPackage BuiltInPackage(const Extension& known) {
  const bool is_language = known.name == "plpgsql";
  ExtensionControl control{.default_version = known.version,
                           .comment = known.comment,
                           .schema = is_language ? "pg_catalog" : "",
                           .relocatable = !is_language,
                           .trusted = known.trusted};
  if (!known.required.empty()) control.required.emplace_back(known.required);
  return {.name = std::string(known.name),
          .control = control,
          .versions = {{known.version, {control, /*installable=*/true}}},
          .built_in_script = std::string(known.script)};
}

absl::Status ReadPackageVersions(leveldb::Env* files, ExtensionPackage* package) {
  const std::string& folder = package->script_folder;
  ASSIGN_OR_RETURN(const auto stems, StemsInFolder(files, folder, package->name + "--", ".sql"));
  for (const std::string& stem : stems) {
    const std::vector<std::string> ends = absl::StrSplit(stem, "--");
    if (ends.size() == 1) package->versions[stem].installable = true;
    if (ends.size() != 2) continue;
    package->versions[ends[0]].updates_to.insert(ends[1]);
    package->versions.try_emplace(ends[1]);
  }
  for (auto& [name, version] : package->versions) {
    version.control = package->control;
    const std::string file = absl::StrCat(package->name, "--", name, ".control");
    const std::string path = absl::StrCat(folder, "/", file);
    if (!files->FileExists(path)) continue;
    ASSIGN_OR_RETURN(const std::string text, ReadExtensionFile(files, path));
    RETURN_IF_ERROR(ParseControlFile(file, text, &version.control));
  }
  return absl::OkStatus();
}

absl::StatusOr<ExtensionPackage> ReadPackage(leveldb::Env* files, const std::string& folder,
                                             const std::string& name) {
  if (const Extension* const known = FindKnownExtension(name)) return BuiltInPackage(*known);
  RETURN_IF_ERROR(CheckPackageName("extension", name));
  const std::string file = name + ".control";
  const std::string path = absl::StrCat(folder, "/", file);
  if (folder.empty() || !files->FileExists(path)) {
    return SqlError(
        {.sqlstate = sqlstate::kFeatureNotSupported,
         .message = absl::StrCat("extension \"", name, "\" is not available"),
         .hint = "If it is written in SQL, put its files into the folder of --extensions."});
  }
  ExtensionPackage package{.name = name, .script_folder = folder};
  ASSIGN_OR_RETURN(const std::string text, ReadExtensionFile(files, path));
  RETURN_IF_ERROR(ParseControlFile(file, text, &package.control));
  if (const std::string& other = package.control.directory; !other.empty())
    package.script_folder = other.starts_with('/') ? other : absl::StrCat(folder, "/../", other);
  RETURN_IF_ERROR(ReadPackageVersions(files, &package));
  return package;
}

absl::StatusOr<std::vector<ExtensionPackage>> ReadPackages(leveldb::Env* files,
                                                           const std::string& folder) {
  std::set<std::string> names;
  if (!folder.empty()) {
    ASSIGN_OR_RETURN(names, StemsInFolder(files, folder, "", ".control"));
  }
  for (const Extension& known : KnownExtensions()) names.emplace(known.name);
  std::vector<ExtensionPackage> packages;
  for (const std::string& name : names) {
    if (!CheckPackageName("extension", name).ok()) continue;  // It is a secondary control file.
    ASSIGN_OR_RETURN(packages.emplace_back(), ReadPackage(files, folder, name));
  }
  return packages;
}

// Calls `read` beside the loop, with the node's file system and copies of the arguments.
template <typename Read, typename... Texts>
auto WithNodeFiles(const Frame& frame, Read read, const Texts&... texts) {
  runtime::World& world = frame.session().database.world();
  return runtime::RunBlocking(&world.blocking(), std::bind_front(read, &world.files(), texts...),
                              runtime::Blocks::kForClient);
}

}  // namespace

ExtensionPackage::Path ExtensionPackage::UpdatePath(const std::string& from,
                                                    const std::string& to) const {
  if (!versions.contains(from)) return {};
  std::map<std::string, std::string> previous = {{from, from}};
  for (std::set<std::string> reached = {from}; !previous.contains(to);) {
    if (reached.empty()) return {};
    for (const std::string& version : std::exchange(reached, {})) {
      for (const std::string& next : versions.at(version).updates_to) {
        if (previous.emplace(next, version).second) reached.insert(next);
      }
    }
  }
  Path path = {to};
  while (path.back() != from) path.push_back(previous.at(path.back()));
  std::ranges::reverse(path);
  return path;
}

ExtensionPackage::Path ExtensionPackage::InstallPath(const std::string& to) const {
  Path best;
  for (const auto& [start, version] : versions) {
    if (!version.installable) continue;
    Path path = UpdatePath(start, to);
    if (!path.empty() && (best.empty() || path.size() <= best.size())) best = std::move(path);
  }
  return best;
}

absl::Status CheckPackageName(const char* what, const std::string& name) {
  if (!name.empty() && !name.starts_with('-') && !name.ends_with('-') &&
      !absl::StrContains(name, "--") && !absl::StrContains(name, '/'))
    return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kInvalidParameter,
                   .message = absl::StrCat("invalid ", what, " name: \"", name, "\""),
                   .detail = "It must not be empty, contain / or --, or begin or end with -."});
}

Task<absl::StatusOr<ExtensionPackage>> FindPackage(const Frame* frame, std::string name) {
  const std::string& folder = frame->session().database.options().extension_folder;
  co_return co_await WithNodeFiles(*frame, ReadPackage, folder, name);
}

Task<absl::StatusOr<std::vector<ExtensionPackage>>> ListPackages(const Frame* frame) {
  return WithNodeFiles(*frame, ReadPackages, frame->session().database.options().extension_folder);
}

Task<absl::StatusOr<std::string>> ReadPackageScript(const Frame* frame,
                                                    const ExtensionPackage* package,
                                                    std::string file) {
  if (package->script_folder.empty()) co_return package->built_in_script;
  co_return co_await WithNodeFiles(*frame, ReadExtensionFile,
                                   absl::StrCat(package->script_folder, "/", file));
}

}  // namespace sql
