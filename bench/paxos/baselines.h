// Baselines for the Paxos benchmark: a synced write, a message round trip, and LevelDB with synced
// writes.
#ifndef BENCH_PAXOS_BASELINES_H_
#define BENCH_PAXOS_BASELINES_H_

#include <sys/types.h>

#include <memory>
#include <string>

namespace leveldb {
class DB;
}

namespace bench {

// Writes records sequentially to a preallocated file, with an fdatasync after each. This is the
// cheapest durable write, because no metadata changes.
class SyncedFile {
 public:
  explicit SyncedFile(const std::string& directory);
  ~SyncedFile();
  SyncedFile(const SyncedFile&) = delete;
  SyncedFile& operator=(const SyncedFile&) = delete;

  // Returns the median latency of `count` writes of `bytes` each.
  double Microseconds(int count, size_t bytes);

 private:
  int file_;
  off_t end_ = 0;  // The offset just past the last record.
};

// Two nodes that exchange one-way messages over the stream between them.
class MessagePingPong {
 public:
  MessagePingPong();
  ~MessagePingPong();

  // Returns the median latency of `count` sequential round trips with messages of `bytes`.
  double Microseconds(int count, size_t bytes);

 private:
  struct Nodes;
  const std::unique_ptr<Nodes> nodes_;
};

// Plain LevelDB, with the same options as the store.
class SyncedLevelDb {
 public:
  explicit SyncedLevelDb(const std::string& directory);
  ~SyncedLevelDb();

  // Measures writes of `value_bytes` to random keys, from `threads` threads for `seconds`.
  double WritesPerSecond(int threads, size_t value_bytes, double seconds);

 private:
  std::unique_ptr<leveldb::DB> db_;
};

}  // namespace bench

#endif  // BENCH_PAXOS_BASELINES_H_
