#include "cli/demo/demo_folder.h"

#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "server/real_node.h"
#include "storage/store/guards/whole_file.h"

namespace cli {
namespace {

constexpr char kLayoutFile[] = "demo.toml";

absl::StatusOr<std::vector<ConfigSetting>> ReadLayoutFile(leveldb::Env* files,
                                                          const std::string& path) {
  if (!storage::FileExists(files, path)) return std::vector<ConfigSetting>();
  ASSIGN_OR_RETURN(const std::optional<std::string> text, storage::ReadWholeFile(files, path));
  const ConfigKeys keys = {{"regions", ConfigType::kText},
                           {"round-trips", ConfigType::kText},
                           {"zones", ConfigType::kInteger}};
  ASSIGN_OR_RETURN(Config config, ParseConfig(path, text.value_or(""), keys));
  return std::move(config.settings);
}

}  // namespace

absl::StatusOr<std::unique_ptr<DemoFolder>> DemoFolder::Open(const std::string& path) {
  std::unique_ptr<DemoFolder> folder(new DemoFolder());
  folder->path_ = path;
  ASSIGN_OR_RETURN(folder->world_, server::MakeNobody({}));
  auto* const files = &folder->world_->files();
  for (int number = 1;; ++number) {
    const std::string node = absl::StrCat(path, "/node", number);
    if (!storage::FileExists(files, node + "/identity")) break;
    folder->had_cluster_ = true;
    // The node itself reports any other error.
    const absl::Status locked = storage::DirectoryLock::Take(files, node).status();
    if (!absl::StartsWith(locked.message(), "another process uses")) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "a demo is running in ", path, " already; stop it, or give this one its own --data"));
  }
  if (folder->had_cluster_ || ReadLayoutFile(files, folder->layout_path()).ok()) return folder;
  return absl::FailedPreconditionError(absl::StrCat(
      folder->layout_path(), " is not a demo's file, and would be replaced; give another --data"));
}

std::string DemoFolder::layout_path() const { return absl::StrCat(path_, "/", kLayoutFile); }

absl::StatusOr<std::vector<ConfigSetting>> DemoFolder::ReadLayout() const {
  if (!had_cluster_) return std::vector<ConfigSetting>();
  return ReadLayoutFile(&world_->files(), layout_path());
}

absl::Status DemoFolder::SaveLayout(const server::LocalClusterOptions& options) const {
  const std::string text = options.geography.empty()
                               ? absl::StrFormat("zones = %d\n", options.zones)
                               : absl::StrFormat("regions = \"%s\"\nround-trips = \"%s\"\n",
                                                 absl::StrJoin(options.geography.regions(), ","),
                                                 options.geography.round_trips().ToString());
  return storage::WriteWholeFile(&world_->files(), path_, kLayoutFile, text);
}

}  // namespace cli
