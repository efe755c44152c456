// ScratchSpace: temporary files for data that does not fit in memory.
//
// Guarantees:  a file is gone when its owner is destroyed or the process ends. Nothing is synced.
// Concurrency: Create() is thread-safe, and a file has one user at a time. Calls are synchronous
//              and normally end in the page cache. The protocol's loop must not make them.
#ifndef RUNTIME_WORLD_SCRATCH_H_
#define RUNTIME_WORLD_SCRATCH_H_

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace runtime {

class ScratchFile {
 public:
  virtual ~ScratchFile() = default;
  // Fails with RESOURCE_EXHAUSTED if there is no room.
  virtual absl::Status Write(uint64_t offset, absl::string_view bytes) = 0;
  // Fills `bytes` with data that was written before.
  virtual absl::Status Read(uint64_t offset, absl::Span<char> bytes) = 0;
};

class ScratchSpace {
 public:
  virtual ~ScratchSpace() = default;
  // The space must outlive the file. Fails with RESOURCE_EXHAUSTED if there is no room, and with
  // UNAVAILABLE if too many files are open.
  virtual absl::StatusOr<std::unique_ptr<ScratchFile>> Create() = 0;
};

}  // namespace runtime

#endif  // RUNTIME_WORLD_SCRATCH_H_
