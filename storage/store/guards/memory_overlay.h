// An Env that reads a disk and keeps all changes in memory, so that LevelDB opens on a full disk.
//
// Nothing written to it is durable. Past a fixed bound it reports a full disk itself.
// It may be used from any thread.
#ifndef STORAGE_STORE_GUARDS_MEMORY_OVERLAY_H_
#define STORAGE_STORE_GUARDS_MEMORY_OVERLAY_H_

#include <leveldb/env.h>

#include <memory>

namespace storage {

// `disk` outlives the result.
std::unique_ptr<leveldb::Env> NewMemoryOverlay(leveldb::Env* disk);

}  // namespace storage

#endif  // STORAGE_STORE_GUARDS_MEMORY_OVERLAY_H_
