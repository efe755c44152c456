// FetchEntries: reads entries from segment files and verifies their checksums. It falls back to the
// second copy if the first is corrupt (PX-CHECKSUM). Blocks on the disk.
#ifndef STORAGE_LOG_LOG_READER_H_
#define STORAGE_LOG_LOG_READER_H_

#include <leveldb/env.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/ids.h"
#include "storage/log/log_index.h"

namespace storage {

struct FetchedEntry {
  // DATA_LOSS if both copies are bad; UNAVAILABLE if the disk did not answer.
  absl::StatusOr<std::string> bytes;
  bool first_copy_bad = false;
};

// Returns one result for each of `entries`, in the same order.
std::vector<FetchedEntry> FetchEntries(leveldb::Env* files, const std::string& directory,
                                       GroupId group, const std::vector<PlacedEntry>& entries);

}  // namespace storage

#endif  // STORAGE_LOG_LOG_READER_H_
