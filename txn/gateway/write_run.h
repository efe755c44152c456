// WriteRun: an immutable, sorted list of a transaction's writes in a temporary file.
//
// Versions:    a key has one version for each savepoint layer in which it was written, newest
//              first. So a rollback only lowers SpilledRun::layer_max, and rewrites nothing.
// Memory:      one key and one Bloom filter per block, and the block that was read last. A large
//              value lies outside its block, and is read only on request.
// Concurrency: one loop. Reads and writes are synchronous.

#ifndef TXN_GATEWAY_WRITE_RUN_H_
#define TXN_GATEWAY_WRITE_RUN_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/scratch.h"
#include "txn/gateway/write_buffer.h"

namespace txn {

class WriteRun {
 public:
  // Checksummed bytes in the file.
  struct Extent {
    uint64_t offset = 0;
    uint64_t size = 0;
    uint32_t checksum = 0;
  };
  // Points into its block.
  struct Version {
    absl::string_view key;
    size_t layer = 0;
    bool deleted = false;
    absl::string_view value = {};
    Extent large_value = {};
  };
  class Builder;
  class Cursor;

  // The number of merges that produced this run.
  size_t level() const { return level_; }
  size_t layer_min() const { return layer_min_; }
  // Returns false only if the run lacks the key. Does not read the file.
  bool MayContain(const Key& key) const;
  absl::StatusOr<WriteBuffer::Value> ValueOf(const Version& version) const;

 private:
  // All versions of a key are in one block.
  struct BlockHandle {
    Key last_key;
    std::string filter;
    Extent extent;
  };
  struct Block {
    size_t number = 0;
    std::string bytes;
    std::vector<Version> versions;
  };

  // Returns the first block that reaches `key`, or the number of blocks.
  size_t FindBlock(const Key& key) const;
  absl::StatusOr<std::string> Read(const Extent& extent) const;
  absl::StatusOr<std::shared_ptr<const Block>> ReadBlock(size_t number) const;

  std::unique_ptr<runtime::ScratchFile> file_;
  std::vector<BlockHandle> blocks_;
  Key first_key_;
  size_t level_ = 0;
  size_t layer_min_ = 0;
  mutable std::shared_ptr<const Block> last_read_;
};

class WriteRun::Builder {
 public:
  Builder(std::unique_ptr<runtime::ScratchFile> file, size_t level);

  // Keys must ascend, and the layers of one key must descend.
  absl::Status Add(absl::string_view key, size_t layer, const WriteBuffer::Value& value);
  // Requires at least one version.
  absl::StatusOr<SpilledRun> Finish();
  uint64_t bytes() const { return file_bytes_ + block_.size(); }

 private:
  absl::StatusOr<Extent> Append(absl::string_view bytes);
  absl::Status FinishBlock();

  std::shared_ptr<WriteRun> run_ = std::make_shared<WriteRun>();
  uint64_t file_bytes_ = 0;
  size_t layer_max_ = 0;
  std::string block_;
  std::vector<Key> keys_;  // The keys of `block_`.
};

// Visits the keys of a range that have a version that was not rolled back.
class WriteRun::Cursor {
 public:
  Cursor(SpilledRun run, KeyRange range, bool backward);

  // False at the end, and after an error.
  bool valid() const { return !versions_.empty(); }
  const absl::Status& status() const { return status_; }
  const WriteRun& run() const { return *run_.run; }
  absl::string_view key() const { return versions_.front().key; }
  absl::Span<const Version> versions() const { return versions_; }
  void Next();

 private:
  void Load(size_t number);

  SpilledRun run_;
  KeyRange range_;
  bool backward_;
  std::shared_ptr<const Block> block_;
  absl::Span<const Version> unread_;  // The rest of the block that is in the range.
  absl::Span<const Version> versions_;
  bool last_block_ = true;
  absl::Status status_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_WRITE_RUN_H_
