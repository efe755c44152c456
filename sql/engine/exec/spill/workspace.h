// Workspace: the memory, the temporary files and the cores that all statements of a node share.
//
// Place:       one per node. It outlives the sessions.
// Concurrency: any thread.
#ifndef SQL_ENGINE_EXEC_SPILL_WORKSPACE_H_
#define SQL_ENGINE_EXEC_SPILL_WORKSPACE_H_

#include <atomic>
#include <cstddef>

#include "runtime/world/scratch.h"

namespace sql {

class Workspace {
 public:
  // `scratch` must outlive this object.
  Workspace(size_t bytes_max, runtime::ScratchSpace* scratch, size_t cores = 2)
      : bytes_max_(bytes_max), scratch_(*scratch), cores_(cores) {}

  // Returns false and reserves nothing if the total would exceed the limit.
  bool Reserve(size_t bytes) {
    for (size_t before = reserved_; bytes <= bytes_max_ - before;) {
      if (reserved_.compare_exchange_weak(before, before + bytes)) return true;
    }
    return false;
  }
  void Release(size_t bytes) { reserved_ -= bytes; }

  // Steps spill early while this is true. The other half is for data that cannot spill.
  bool half_full() const { return reserved_ > bytes_max_ / 2; }
  size_t reserved() const { return reserved_; }
  size_t bytes_max() const { return bytes_max_; }
  runtime::ScratchSpace& scratch() { return scratch_; }
  // The number of tasks among which a load or a build divides its rows.
  size_t cores() const { return cores_; }

 private:
  const size_t bytes_max_;
  runtime::ScratchSpace& scratch_;
  std::atomic<size_t> reserved_ = 0;
  const size_t cores_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_WORKSPACE_H_
