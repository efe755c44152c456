#include "storage/repair/verify.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "storage/repair/table_walk.h"
#include "storage/store/database.h"
#include "storage/store/extents/row_files.h"
#include "storage/store/guards/manifest.h"
#include "storage/store/read_errors.h"

namespace storage {
namespace {

// The number of reads before an error counts as damage, since it may be transient.
constexpr int kVerifyingReads = 3;

// Whether an error says something about the file that was read.
bool IsFaultOfFile(const absl::Status& error) {
  return absl::IsDataLoss(error) || UnreadableFile(error);
}

absl::Status ReadPatiently(absl::FunctionRef<absl::Status()> attempt) {
  absl::Status read = attempt();
  for (int i = 1; i < kVerifyingReads && IsFaultOfFile(read); ++i) read = attempt();
  return read;
}

absl::Status WalkTablePart(leveldb::Env* files, const FilePart& part, uint64_t* bytes) {
  TableWalk walk(files, part.path, part.keys);
  while (walk.gaps().empty()) {
    ASSIGN_OR_RETURN(const std::optional<RawEntry> entry, walk.Next());
    if (!entry || entry->key >= part.keys.end) break;
    *bytes += entry->key.size() + (entry->sealed ? entry->sealed->size() : 0);
  }
  if (walk.gaps().empty()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("the store is damaged: ", part.path));
}

absl::StatusOr<Verified> VerifyRowFilePart(Database* database, uint64_t number,
                                           const KeyRange& rows) {
  Verified verified;
  // The set keeps its files from being removed.
  const std::shared_ptr<const ExtentSet> extents = database->row_files().current().extents;
  if (extents == nullptr) return verified;
  for (const std::shared_ptr<const Extent>& extent : extents->Overlapping(rows)) {
    if (extent->file->number != number) continue;
    RETURN_IF_ERROR(VerifyExtent(database->row_files().opener(), *extent, rows, &verified));
  }
  return verified;
}

}  // namespace

absl::StatusOr<std::vector<FilePart>> ListFileParts(Database* database, const KeyRange& rows) {
  std::map<std::string, FilePart> by_path;
  const KeyRange stored = rows == KeyRange() ? AllStoredKeys() : StoredData(rows);
  ASSIGN_OR_RETURN(const Manifest manifest, database->ReadLiveManifest());
  for (const auto& [number, keys] : manifest.tables) {
    const KeyRange both{std::max(keys.start, stored.start), std::min(keys.end, stored.end)};
    const std::string path = TablePath(database->directory(), number);
    if (!both.empty()) by_path[path] = {path, number, /*is_table=*/true, both};
  }
  if (const std::shared_ptr<const ExtentSet> extents = database->row_files().current().extents) {
    for (const std::shared_ptr<const Extent>& extent : extents->Overlapping(rows)) {
      const std::string path = database->row_files().opener().PathOf(extent->file->number);
      const FilePart part{path, extent->file->number, /*is_table=*/false, extent->Within(rows)};
      by_path.emplace(path, part).first->second.keys.end = part.keys.end;
    }
  }
  std::vector<FilePart> parts;
  parts.reserve(by_path.size());
  for (auto& [path, part] : by_path) parts.push_back(std::move(part));
  return parts;
}

absl::StatusOr<Verified> VerifyFilePart(Database* database, const FilePart& part) {
  RETURN_IF_ERROR(database->Readable());
  return part.is_table ? VerifyTablePart(&database->files(), database, part)
                       : VerifyRowFilePart(database, part.number, part.keys);
}

absl::StatusOr<Verified> VerifyTablePart(leveldb::Env* files, Database* database,
                                         const FilePart& part) {
  Verified verified;
  verified.fault = ReadPatiently([&] { return WalkTablePart(files, part, &verified.bytes); });
  if (verified.fault.ok()) return verified;
  if (!IsFaultOfFile(verified.fault)) return verified.fault;
  // A compaction may have removed the table.
  ASSIGN_OR_RETURN(const Manifest manifest, database->ReadLiveManifest());
  if (!manifest.tables.contains(part.number)) verified.fault = absl::OkStatus();
  return verified;
}

absl::Status VerifyExtent(const FileOpener& opener, const Extent& extent, const KeyRange& rows,
                          Verified* verified) {
  const uint64_t number = extent.file->number;
  const auto note = [&](const KeyRange& keys, const absl::Status& read) {
    if (!IsFaultOfFile(read)) return read;
    const absl::Status why = BlameRowFile(read, number, opener.PathOf(number));
    verified->fault.Update(why);
    verified->blocks.push_back({keys, number, opener.PathOf(number), why});
    return absl::OkStatus();
  };
  const KeyRange wanted = extent.Within(rows);
  absl::StatusOr<std::shared_ptr<const RowFile>> file;
  const absl::Status opened =
      ReadPatiently([&] { return (file = opener.OpenAnew(*extent.file)).status(); });
  if (!opened.ok()) return note(wanted, opened);
  const std::vector<BlockEntry>& blocks = (*file)->blocks();
  for (size_t i = (*file)->FindBlock(wanted.start);
       i < blocks.size() && blocks[i].first_key < wanted.end; ++i) {
    verified->bytes += blocks[i].head_bytes + blocks[i].body_bytes;
    RETURN_IF_ERROR(note({std::max(wanted.start, Key(blocks[i].first_key)),
                          std::min(wanted.end, KeyAfter(blocks[i].last_key))},
                         ReadPatiently([&] { return (*file)->VerifyBlock(i); })));
  }
  return absl::OkStatus();
}

absl::StatusOr<Verified> InspectRowFile(Database* database, uint64_t number, const KeyRange& rows) {
  RETURN_IF_ERROR(database->Readable());
  // The fault may lie in the open file's descriptor or index.
  database->row_files().opener().Close(number);
  ASSIGN_OR_RETURN(Verified verified, VerifyRowFilePart(database, number, rows));
  database->damage().Change([&](KnownDamage* known) {
    for (BadBlock& block : std::exchange(known->blocks, verified.blocks)) {
      if (block.file != number || !rows.Contains(block.keys)) {
        known->blocks.push_back(std::move(block));
      }
    }
  });
  return verified;
}

}  // namespace storage
