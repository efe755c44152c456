// The reserve: a file that holds disk space back for the log (PX-DISK-FULL).
//
// The Env decides how much space a "*.reserve" file takes (runtime/real/files/host_files.h).
// Both functions block on the disk.
#ifndef STORAGE_LOG_DISK_RESERVE_H_
#define STORAGE_LOG_DISK_RESERVE_H_

#include <leveldb/env.h>

#include <string>

#include "absl/status/status.h"

namespace storage {

// Makes the reserve unless it exists. RESOURCE_EXHAUSTED: the disk has too little free space.
absl::Status TakeReserve(leveldb::Env* files, const std::string& directory);
void ReleaseReserve(leveldb::Env* files, const std::string& directory);

}  // namespace storage

#endif  // STORAGE_LOG_DISK_RESERVE_H_
