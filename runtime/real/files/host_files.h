// HostFiles: LevelDB's POSIX Env, extended with SegmentFile for log segments ("*.segment") and with
// its own compaction threads. Compactions yield to other work.
//
// Tables are read with pread, so a bad sector or a short file is an error and not SIGBUS. A new
// "*.reserve" file takes 32 MB, or an eighth of a small disk, if at least as much stays free.
// Appending to a "*.spare" file only allocates the space, which then reads as zeros.
#ifndef RUNTIME_REAL_FILES_HOST_FILES_H_
#define RUNTIME_REAL_FILES_HOST_FILES_H_

#include <leveldb/env.h>

#include <string>
#include <vector>

#include "runtime/real/threads/compaction_threads.h"

namespace real {

class HostFiles final : public leveldb::EnvWrapper {
 public:
  // Up to `compactions_max` stores may compact at the same time. `files` must outlive this object.
  explicit HostFiles(int compactions_max, leveldb::Env* files = leveldb::Env::Default())
      : leveldb::EnvWrapper(files), threads_(compactions_max) {}

  // True also if the disk does not answer, so that the next use of the file reports the error.
  // LevelDB replaces a database whose file CURRENT seems to be missing with an empty one.
  bool FileExists(const std::string& path) override;
  // Reports an error of readdir, which LevelDB's own Env takes for the end of the directory.
  leveldb::Status GetChildren(const std::string& directory,
                              std::vector<std::string>* names) override;
  leveldb::Status NewWritableFile(const std::string& path, leveldb::WritableFile** file) override;
  leveldb::Status NewAppendableFile(const std::string& path, leveldb::WritableFile** file) override;
  leveldb::Status NewRandomAccessFile(const std::string& path,
                                      leveldb::RandomAccessFile** file) override;
  void Schedule(void (*function)(void*), void* argument) override {
    threads_.Schedule(function, argument);
  }

 private:
  CompactionThreads threads_;
};

}  // namespace real

#endif  // RUNTIME_REAL_FILES_HOST_FILES_H_
