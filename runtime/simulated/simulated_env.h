// SimulatedEnv: a leveldb::Env on a SimulatedDisk, for one incarnation of a node.
//
// After Close() every operation fails, even on open files, so destructors cannot write during a
// crash. Call RunBackgroundWork() once more after Close(), because a store's destructor waits for
// its scheduled work.
//
// Code that calls LevelDB outside Blocking must call disk.RunBackgroundWork() after each call. A
// Universe does this automatically after each event.
#ifndef RUNTIME_SIMULATED_SIMULATED_ENV_H_
#define RUNTIME_SIMULATED_SIMULATED_ENV_H_

#include <leveldb/env.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "runtime/simulated/simulated_disk.h"

namespace simulated {

struct EnvState;

class SimulatedEnv final : public leveldb::Env {
 public:
  explicit SimulatedEnv(SimulatedDisk* disk);
  ~SimulatedEnv() override;

  // Makes all later file operations fail.
  void Close();

  // Implements the leveldb::Env interface.
  leveldb::Status NewSequentialFile(const std::string& path,
                                    leveldb::SequentialFile** file) override;
  leveldb::Status NewRandomAccessFile(const std::string& path,
                                      leveldb::RandomAccessFile** file) override;
  leveldb::Status NewWritableFile(const std::string& path, leveldb::WritableFile** file) override;
  leveldb::Status NewAppendableFile(const std::string& path, leveldb::WritableFile** file) override;
  bool FileExists(const std::string& path) override;
  leveldb::Status GetChildren(const std::string& directory,
                              std::vector<std::string>* children) override;
  leveldb::Status RemoveFile(const std::string& path) override;
  leveldb::Status CreateDir(const std::string& path) override;
  leveldb::Status RemoveDir(const std::string& path) override;
  leveldb::Status GetFileSize(const std::string& path, uint64_t* size) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status LockFile(const std::string& path, leveldb::FileLock** lock) override;
  leveldb::Status UnlockFile(leveldb::FileLock* lock) override;
  void Schedule(void (*function)(void* argument), void* argument) override;
  void StartThread(void (*function)(void* argument), void* argument) override;
  leveldb::Status GetTestDirectory(std::string* path) override;
  leveldb::Status NewLogger(const std::string& path, leveldb::Logger** logger) override;
  uint64_t NowMicros() override;
  void SleepForMicroseconds(int micros) override;

 private:
  leveldb::Status OpenForWriting(const std::string& path, bool append,
                                 leveldb::WritableFile** file);

  SimulatedDisk& disk_;
  const std::shared_ptr<EnvState> state_;
  std::set<std::string> locked_;
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_SIMULATED_ENV_H_
