#include "storage/store/guards/manifest.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/log/write_ahead_log.h"
#include "storage/store/database.h"
#include "storage/store/guards/manifest_twins.h"
#include "storage/store/read_errors.h"

namespace storage {
namespace {

// The fields of a MANIFEST's record.
enum ManifestField : uint8_t {
  kComparatorName = 1,
  kFirstLog = 2,
  kCompactionPointer = 5,
  kRemovedTable = 6,
  kAddedTable = 7,
};

std::string TakeUserKey(Decoder* decoder) {
  const absl::string_view key = decoder->TakeBytes();
  return std::string(key.substr(0, key.size() - std::min(key.size(), kKeyTagBytes)));
}

void ApplyEdit(absl::string_view record, Manifest* manifest, std::set<uint64_t>* removed) {
  Decoder decoder(record);
  while (!decoder.at_end() && !decoder.failed()) {
    const uint64_t field = decoder.TakeVarint();
    // All other fields begin with a number. In fields with several parts, it is the level.
    const uint64_t number = field == kComparatorName ? 0 : decoder.TakeVarint();
    if (field == kComparatorName || field == kCompactionPointer) decoder.TakeBytes();
    if (field == kFirstLog) manifest->first_log = number;
    if (field == kRemovedTable) {
      const uint64_t table = decoder.TakeVarint();
      manifest->tables.erase(table);
      if (removed != nullptr) removed->insert(table);
    }
    if (field != kAddedTable) continue;
    KeyRange& keys = manifest->tables[decoder.TakeVarint()];
    decoder.TakeVarint();  // The size of the file.
    keys.start = TakeUserKey(&decoder);
    keys.end = KeyAfter(TakeUserKey(&decoder));
  }
}

std::map<uint64_t, std::string> NumberedFiles(const std::string& directory,
                                              const std::vector<std::string>& names,
                                              absl::string_view prefix, absl::string_view suffix) {
  std::map<uint64_t, std::string> found;
  for (const std::string& name : names) {
    absl::string_view digits = name;
    uint64_t number = 0;
    if (absl::ConsumePrefix(&digits, prefix) && absl::ConsumeSuffix(&digits, suffix) &&
        absl::SimpleAtoi(digits, &number)) {
      found[number] = absl::StrCat(directory, "/", name);
    }
  }
  return found;
}

// What a bad sector does to the reading of a file.
enum class BadSector : uint8_t { kFails, kEndsFile };

// Reads the copy whose name begins with `prefix`. `removed` gets the tables that were once live.
absl::StatusOr<Manifest> ReadManifestCopy(leveldb::Env* files, const std::string& directory,
                                          absl::string_view prefix, BadSector bad_sector,
                                          std::set<uint64_t>* removed = nullptr) {
  // Returns whether the file was read to its end.
  const auto load = [&](const std::string& path, std::string* content) -> absl::StatusOr<bool> {
    const leveldb::Status status = ReadWholeFile(files, path, content);
    if (bad_sector == BadSector::kEndsFile && IsMediumError(status)) return false;
    RETURN_IF_ERROR(FromRead(status, path));
    return true;
  };
  std::vector<std::string> names;
  RETURN_IF_ERROR(FromLevelDb(files->GetChildren(directory, &names)));
  Manifest manifest{.path = directory + "/MANIFEST",
                    .table_files = NumberedFiles(directory, names, "", ".ldb"),
                    .log_files = NumberedFiles(directory, names, "", ".log")};
  std::string current;
  if (files->FileExists(directory + "/CURRENT")) {
    RETURN_IF_ERROR(load(directory + "/CURRENT", &current).status());
  }
  std::map<uint64_t, std::string> copies = NumberedFiles(directory, names, kManifestPrefix, "");
  copies.merge(NumberedFiles(directory, names, kTwinPrefix, ""));
  for (const auto& [number, path] : copies) {
    manifest.path = absl::StrFormat("%s/%s%06d", directory, prefix, number);
    if (current == absl::StrFormat("%s%06d\n", kManifestPrefix, number)) break;
  }
  if (!files->FileExists(manifest.path)) return manifest;
  std::string content;
  ASSIGN_OR_RETURN(const bool whole, load(manifest.path, &content));
  const IntactRecords edits = ReadIntactRecords(content);
  manifest.records = edits.prefix;
  manifest.clean = whole && edits.clean;
  for (size_t i = 0; i < edits.prefix; ++i) ApplyEdit(edits.records[i], &manifest, removed);
  return manifest;
}

bool HasAllFiles(const Manifest& manifest) {
  return manifest.log_files.contains(manifest.first_log) &&
         std::ranges::all_of(manifest.tables, [&manifest](const auto& table) {
           return manifest.table_files.contains(table.first);
         });
}

}  // namespace

bool Manifest::MissesFlush() const {
  if (first_log == 0 || log_files.contains(first_log)) return false;
  return std::ranges::any_of(table_files, [this](const auto& file) {
    return file.first > first_log && !tables.contains(file.first);
  });
}

bool Manifest::IsUsable() const {
  if (first_log == 0 || MissesFlush()) return false;
  return clean || std::ranges::all_of(
                      tables, [this](const auto& one) { return table_files.contains(one.first); });
}

std::string TablePath(const std::string& directory, uint64_t number) {
  return absl::StrFormat("%s/%06d.ldb", directory, number);
}

absl::StatusOr<Manifest> ReadManifest(leveldb::Env* files, const std::string& directory) {
  return ReadManifestCopy(files, directory, kManifestPrefix, BadSector::kFails);
}

absl::StatusOr<Manifest> ReadManifestOrTwin(leveldb::Env* files, const std::string& directory) {
  ASSIGN_OR_RETURN(Manifest manifest,
                   ReadManifestCopy(files, directory, kManifestPrefix, BadSector::kEndsFile));
  ASSIGN_OR_RETURN(Manifest twin,
                   ReadManifestCopy(files, directory, kTwinPrefix, BadSector::kEndsFile));
  if (twin.records > manifest.records) return twin;
  return manifest;
}

void RemoveUnfinishedTables(leveldb::Env* files, const std::string& directory) {
  leveldb::FileLock* lock = nullptr;
  if (!files->LockFile(directory + "/LOCK", &lock).ok()) return;
  std::set<uint64_t> removed;
  const absl::StatusOr<Manifest> manifest =
      ReadManifestCopy(files, directory, kManifestPrefix, BadSector::kFails, &removed);
  if (manifest.ok() && manifest->clean && HasAllFiles(*manifest)) {
    for (const auto& [number, path] : manifest->table_files) {
      // A removed table stays, because the record of its removal may not be durable.
      if (manifest->tables.contains(number) || removed.contains(number)) continue;
      files->RemoveFile(path);
    }
  }
  files->UnlockFile(lock);
}

}  // namespace storage
