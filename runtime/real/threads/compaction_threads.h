// CompactionThreads: the thread pool for the LevelDB flushes and compactions of one World.
//
// LevelDB's default Env has one such thread per process. One store's long compaction would then
// stall the writers of all other stores, once both of their write buffers are full.
#ifndef RUNTIME_REAL_THREADS_COMPACTION_THREADS_H_
#define RUNTIME_REAL_THREADS_COMPACTION_THREADS_H_

#include <deque>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "runtime/real/threads/mutex.h"

namespace real {

class CompactionThreads {
 public:
  // Starts threads on demand, up to `count_max`.
  explicit CompactionThreads(int count_max);
  // All scheduled work must have finished.
  ~CompactionThreads();
  CompactionThreads(const CompactionThreads&) = delete;
  CompactionThreads& operator=(const CompactionThreads&) = delete;

  // Like leveldb: Env::Schedule(). Each store schedules at most one job at a time.
  void Schedule(void (*function)(void*), void* argument);

 private:
  struct Work {
    void (*function)(void*);
    void* argument;
  };

  void ThreadMain();

  const size_t count_max_;
  Mutex mutex_;
  Condition changed_;
  std::deque<Work> line_ ABSL_GUARDED_BY(mutex_);
  size_t resting_ ABSL_GUARDED_BY(mutex_) = 0;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_COMPACTION_THREADS_H_
