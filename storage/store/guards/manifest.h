// The files of a LevelDB directory and what its MANIFEST says about them.
//
// LevelDB has no call that reads a MANIFEST without also changing the directory. The readers here
// change nothing. All functions block on the disk.
#ifndef STORAGE_STORE_GUARDS_MANIFEST_H_
#define STORAGE_STORE_GUARDS_MANIFEST_H_

#include <leveldb/env.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "storage/key_range.h"

namespace storage {

// A table's keys end with an 8-byte tag: sequence number * 256, plus 1 unless it is a deletion.
inline constexpr size_t kKeyTagBytes = 8;

struct Manifest {
  std::string path;
  // The paths of the files that are in the directory, by their numbers.
  std::map<uint64_t, std::string> table_files = {};
  std::map<uint64_t, std::string> log_files = {};
  // From the records before the first damage: the live tables with their key ranges, and the oldest
  // unflushed log (0 if they name none).
  std::map<uint64_t, KeyRange> tables = {};
  uint64_t first_log = 0;
  size_t records = 0;
  bool clean = false;

  // Whether the MANIFEST has lost the record of the flush of `first_log`.
  bool MissesFlush() const;
  // Whether `tables` and `first_log` describe the directory.
  bool IsUsable() const;
};

std::string TablePath(const std::string& directory, uint64_t number);

// Reads the MANIFEST that CURRENT names, or else the newest one. Fails only if the disk does.
absl::StatusOr<Manifest> ReadManifest(leveldb::Env* files, const std::string& directory);
// Like ReadManifest(), but reads the twin instead if that has more intact records. A bad sector
// counts as damage.
absl::StatusOr<Manifest> ReadManifestOrTwin(leveldb::Env* files, const std::string& directory);

// Removes the tables of a flush or compaction that has failed. LevelDB removes them only at the end
// of an opening, for which they may leave no room (PX-DISK-FULL). Does nothing if the database is
// open, or shows any damage.
void RemoveUnfinishedTables(leveldb::Env* files, const std::string& directory);

}  // namespace storage

#endif  // STORAGE_STORE_GUARDS_MANIFEST_H_
