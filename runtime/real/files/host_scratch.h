// HostScratch: a ScratchSpace in a directory of the host.
//
// A file loses its name as soon as it is open, so the kernel frees it even after a crash. Writes
// fail before the disk is full, because the Paxos log may be on the same disk.
#ifndef RUNTIME_REAL_FILES_HOST_SCRATCH_H_
#define RUNTIME_REAL_FILES_HOST_SCRATCH_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/world/scratch.h"

namespace real {

class HostScratch final : public runtime::ScratchSpace {
 public:
  // Removes the files that an earlier process left in `directory`. Create() makes the directory.
  HostScratch(std::string directory, size_t files_max);

  absl::StatusOr<std::unique_ptr<runtime::ScratchFile>> Create() override;

 private:
  const std::string directory_;
  const size_t files_max_;
  std::atomic<size_t> open_files_ = 0;
};

}  // namespace real

#endif  // RUNTIME_REAL_FILES_HOST_SCRATCH_H_
