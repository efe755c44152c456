// Verifies the files of an open store on the disk, past all caches of the store (PX-VERIFY).
//
// Nothing here changes the store. The caller passes a fault to Database::Judge(). All functions
// block on the disk, and work on any thread.
#ifndef STORAGE_REPAIR_VERIFY_H_
#define STORAGE_REPAIR_VERIFY_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/key_range.h"
#include "storage/store/guards/known_damage.h"

namespace leveldb {
class Env;
}

namespace storage {

class Database;
class FileOpener;
struct Extent;

// A part of a row file, or of one of LevelDB's tables.
struct FilePart {
  std::string path;
  uint64_t number = 0;
  bool is_table = false;
  KeyRange keys;  // For a table, these are stored keys.
};

struct Verified {
  uint64_t bytes = 0;
  absl::Status fault;  // It names the file. OK if the part reads well, or is no longer in use.
  std::vector<BadBlock> blocks = {};  // Only of a row file.
};

// The parts that hold `rows`, one for each file, sorted by path. All keys include the store's own
// records.
absl::StatusOr<std::vector<FilePart>> ListFileParts(Database* database, const KeyRange& rows);
// A fault must show in three reads. An error says nothing about the file.
absl::StatusOr<Verified> VerifyFilePart(Database* database, const FilePart& part);
// The same for a table, through `files`. Unless those are the database's own, a read that the disk
// refuses leaves the store open.
absl::StatusOr<Verified> VerifyTablePart(leveldb::Env* files, Database* database,
                                         const FilePart& part);
// The same for the blocks of an extent that have keys in `rows`. It adds to `verified`.
absl::Status VerifyExtent(const FileOpener& opener, const Extent& extent, const KeyRange& rows,
                          Verified* verified);

// Verifies the blocks of a row file that have keys in `rows`, and updates the store's known damage
// with the result. Calls must not overlap.
absl::StatusOr<Verified> InspectRowFile(Database* database, uint64_t number, const KeyRange& rows);

}  // namespace storage

#endif  // STORAGE_REPAIR_VERIFY_H_
