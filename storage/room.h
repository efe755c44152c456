// Room: the kinds of write for which a disk has space (PX-DISK-FULL).
#ifndef STORAGE_ROOM_H_
#define STORAGE_ROOM_H_

#include <cstdint>

namespace storage {

// Each value includes those before it. Nodes send the numbers to each other.
enum class Room : uint8_t {
  kNone = 0,
  kRecords = 1,    // The cluster's own records, such as the catalog, holds and jobs.
  kDeletions = 2,  // Deletions of rows. They take space before they free it.
  kAll = 3,
};

}  // namespace storage

#endif  // STORAGE_ROOM_H_
