// UnsyncedLogs: a LevelDB Env that keeps the write-ahead log in memory until a sync is requested.
//
//   UnsyncedLogs: Backlog backlog = logs.Take();              // Between two LevelDB writes.
//   leveldb:   Status synced = logs.Write(std::move(backlog));  // May overlap later writes.
//
// LevelDB writes all data twice: to its log immediately, and to a table when the write buffer is
// full. It then removes the log. If a store is rarely synced, most of its log need never reach the
// disk.
//
// Guarantee:   recovery after a crash yields a prefix of the writes that includes all synced ones.
//              LevelDB alone does not guarantee this: it switches to a new log without syncing the
//              old one, so a synced write can survive while an earlier write is lost.
// Errors:      once a backlog is dropped or only partly written, all later log writes fail.
// Memory:      LevelDB needs at most two logs, each about as large as its write buffer.
// Concurrency: one thread at a time may create, append to or close logs, or call Take(). Other
//              threads may meanwhile remove logs and write backlogs, one backlog at a time.
// Owner:       the owner of the LevelDB database, which must close the database first. `files` must
//              outlive this object.
#ifndef RUNTIME_WORLD_UNSYNCED_LOGS_H_
#define RUNTIME_WORLD_UNSYNCED_LOGS_H_

#include <leveldb/env.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace runtime {

class UnsyncedLogs final : public leveldb::EnvWrapper {
  struct Log;
  // The bytes of a log, cut into single writes. One growing string would be copied many times.
  using Steps = std::vector<std::string>;

 public:
  // Log data that has not been written to the log files yet.
  class Backlog {
   public:
    Backlog() = default;
    Backlog(Backlog&&) = default;
    Backlog& operator=(Backlog&&) = delete;
    ~Backlog();

   private:
    friend class UnsyncedLogs;

    UnsyncedLogs* logs_ = nullptr;
    std::vector<std::pair<std::shared_ptr<Log>, Steps>> pieces_;  // In the order of writing.
  };

  explicit UnsyncedLogs(leveldb::Env* files) : leveldb::EnvWrapper(files) {}

  Backlog Take();
  // Writes and syncs the backlog, which makes all writes before its Take() durable. Blocks.
  leveldb::Status Write(Backlog backlog);
  // The number of logs so far. Any thread may call it, to learn that another has created a log.
  uint64_t created() const { return created_; }

  leveldb::Status NewWritableFile(const std::string& path, leveldb::WritableFile** file) override;
  leveldb::Status RemoveFile(const std::string& path) override;

 private:
  class LogFile;
  struct Log {
    uint64_t number = 0;
    std::unique_ptr<leveldb::WritableFile> file;
    Steps unwritten = {};
  };

  // Frees the logs that LevelDB has removed.
  void Forget();
  leveldb::Status WritePiece(const Log& log, const Steps& steps);

  std::deque<std::shared_ptr<Log>> logs_;  // Sorted by number. LevelDB appends to the last log.
  // LevelDB removes logs in order, and no longer needs those up to this number.
  std::atomic<uint64_t> removed_through_{0};
  std::atomic<uint64_t> created_{0};
  std::atomic<bool> failed_{false};
};

}  // namespace runtime

#endif  // RUNTIME_WORLD_UNSYNCED_LOGS_H_
