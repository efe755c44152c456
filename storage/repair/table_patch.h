// Patches a table of LevelDB in place: each block with a wrong checksum becomes an empty block of
// the same size (PX-MEND). LevelDB can then read and compact the table, so the store needs no copy.
//
// The entries of those blocks are gone for good. It blocks on the disk. The generation must be
// closed, and its lock held. After a crash it can be called again.
#ifndef STORAGE_REPAIR_TABLE_PATCH_H_
#define STORAGE_REPAIR_TABLE_PATCH_H_

#include <string>

#include "absl/status/statusor.h"
#include "storage/store/guards/damage.h"

namespace leveldb {
class Env;
}

namespace storage {

// `gaps` is all damage of one table, as a Salvage has found it. `recorded` is the part of that
// which the store must refuse. Returns false, and changes nothing, if the table has other faults,
// such as a bad index or a sector that the disk refuses.
absl::StatusOr<bool> PatchTable(leveldb::Env* files, const std::string& generation,
                                const Damage& gaps, const Damage& recorded);

}  // namespace storage

#endif  // STORAGE_REPAIR_TABLE_PATCH_H_
