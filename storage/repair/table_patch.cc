#include "storage/repair/table_patch.h"

#include <leveldb/env.h>
#include <leveldb/helpers/memenv.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "runtime/base/status_macros.h"
#include "storage/log/write_ahead_log.h"
#include "storage/repair/table_walk.h"
#include "storage/store/database.h"
#include "storage/store/guards/manifest.h"
#include "storage/store/guards/patch_list.h"
#include "storage/store/guards/whole_file.h"

namespace storage {
namespace {

// The gaps of a table that has these bytes.
absl::StatusOr<std::vector<KeyRange>> GapsOfBytes(leveldb::Env* files, const std::string& content,
                                                  const KeyRange& keys) {
  const std::unique_ptr<leveldb::Env> memory(leveldb::NewMemEnv(files));
  RETURN_IF_ERROR(FromLevelDb(leveldb::WriteStringToFile(memory.get(), content, "table")));
  TableWalk walk(memory.get(), "table", keys);
  while (true) {
    ASSIGN_OR_RETURN(const std::optional<RawEntry> entry, walk.Next());
    if (!entry) return walk.gaps();
  }
}

}  // namespace

absl::StatusOr<bool> PatchTable(leveldb::Env* files, const std::string& generation,
                                const Damage& gaps, const Damage& recorded) {
  const std::string& path = gaps.front().file;
  ASSIGN_OR_RETURN(const Manifest manifest, ReadManifestOrTwin(files, generation));
  const auto listed = std::ranges::find_if(manifest.tables, [&](const auto& table) {
    return TablePath(generation, table.first) == path;
  });
  std::string content;
  if (listed == manifest.tables.end() || !ReadWholeFile(files, path, &content).ok()) return false;
  // This read must have the faults that are recorded, and the patch must remove all of them.
  ASSIGN_OR_RETURN(const auto before, GapsOfBytes(files, content, listed->second));
  if (!std::ranges::equal(before, gaps, {}, {}, &DamagedRange::stored)) return false;
  BlankBadBlocks(&content);
  ASSIGN_OR_RETURN(const auto after, GapsOfBytes(files, content, listed->second));
  if (!after.empty()) return false;
  RETURN_IF_ERROR(ExtendPatchList(files, generation, recorded));
  RETURN_IF_ERROR(WriteWholeFile(files, generation, path.substr(generation.size() + 1), content));
  return true;
}

}  // namespace storage
