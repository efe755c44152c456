// WriteRun: a sorted list of a transaction's writes in a temporary file.
//
// Versions:    a key has one version for each savepoint layer in which it was written, newest
//              first. So a rollback only lowers SpilledRun::layer_max, and rewrites nothing.
// Blocks:      hold the records of a part (txn/shard/part.h), with the layer as their number. They
//              never change. A large value lies outside its block, and is read only on request.
// Memory:      two keys and one Bloom filter per block, and the block that was read last. A block
//              of SortedRows gets its filter only when a key is sought in it.
// Files:       spills share a few files. A merged run refers to those of their blocks that overlap
//              no other input, so a load is written only once.
// Concurrency: one loop. Reads and writes are synchronous.

#ifndef TXN_GATEWAY_WRITES_WRITE_RUN_H_
#define TXN_GATEWAY_WRITES_WRITE_RUN_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/world/scratch.h"
#include "txn/gateway/writes/sorted_rows.h"
#include "txn/gateway/writes/write_buffer.h"

namespace txn {

class WriteRun {
 public:
  // A temporary file to which builders append. It lives as long as a run has a block in it.
  struct File {
    std::unique_ptr<runtime::ScratchFile> scratch;
    bool shared = false;  // It takes the runs of several spills.
    uint64_t bytes = 0;
  };
  // Checksummed bytes in a file.
  struct Extent {
    const File* file = nullptr;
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
  // Ascending puts without a pending stamp, as the records of a part.
  struct PlainRows {
    absl::string_view records;
    absl::string_view last_key;
    size_t value_bytes_max = 0;
  };
  class Builder;
  class Cursor;

  // Only a value up to this size lies in its block.
  static constexpr size_t kSmallValueBytesMax = 8 << 10;

  // The number of merges that produced this run.
  size_t level() const { return level_; }
  size_t layer_min() const { return layer_min_; }
  // The size of its blocks and large values.
  uint64_t bytes() const { return bytes_; }
  // Returns false only if the run lacks the key.
  bool MayContain(absl::string_view key) const;
  // Returns a copy that has no block in memory. It shares the files.
  WriteRun WithoutCache() const;
  // Returns nullopt for a deletion. The result points into the version's block, or into `*large`.
  static absl::StatusOr<std::optional<absl::string_view>> ValueOf(const Version& version,
                                                                  std::string* large);

 private:
  // All versions of a key are in one block.
  struct BlockHandle {
    Key first_key;
    Key last_key;
    mutable std::string filter = {};
    Extent extent;
    uint64_t bytes = 0;  // With its large values.
    size_t layer = 0;    // It is added to the number of each record.
  };
  struct Block {
    size_t number = 0;
    std::string bytes;
    std::vector<Version> versions;
    bool plain = true;  // Its bytes are PlainRows.
    size_t value_bytes_max = 0;
  };

  // Returns the first block that reaches `key`, or the number of blocks.
  size_t FindBlock(absl::string_view key) const;
  static absl::StatusOr<std::string> Read(const Extent& extent);
  absl::StatusOr<std::shared_ptr<const Block>> ReadBlock(size_t number) const;

  std::vector<std::shared_ptr<const File>> files_;
  std::vector<BlockHandle> blocks_;
  size_t level_ = 0;
  size_t layer_min_ = SIZE_MAX;
  size_t layer_max_ = 0;
  uint64_t bytes_ = 0;
  mutable std::shared_ptr<const Block> last_read_;
};

class WriteRun::Builder {
 public:
  Builder(std::shared_ptr<File> file, size_t level);

  // Keys must ascend, and the layers of one key must descend. Nullopt deletes the row.
  absl::Status Add(absl::string_view key, size_t layer, std::optional<absl::string_view> value);
  // Adds whole blocks below `end` by reference, and moves the cursor past them. It must go forwards
  // over a whole run. Returns false if its next block cannot be taken like that.
  absl::StatusOr<bool> AddBlocks(Cursor* cursor, std::optional<absl::string_view> end);

  // A run may instead consist of SortedRows of one layer, which come in any order. It can be read
  // between the calls. Insert() requires HasGapFor(), and adds nothing if it fails.
  bool HasGapFor(const SortedRows& rows) const;
  absl::Status Insert(const SortedRows& rows, size_t layer);
  SpilledRun so_far() const { return {run_, run_->layer_max_}; }
  // Returns the last key of the blocks below `key`, or null if there are none.
  const Key* KeyBefore(absl::string_view key) const;

  // Requires at least one version.
  absl::StatusOr<SpilledRun> Finish();
  // The bytes that it has written, and a few for each block that it refers to.
  uint64_t work() const { return work_ + block_.size(); }

 private:
  absl::StatusOr<Extent> Append(absl::string_view bytes);
  absl::Status FinishBlock();
  absl::string_view KeyAt(size_t number) const {
    return absl::string_view(block_).substr(keys_[number].first, keys_[number].second);
  }

  std::shared_ptr<WriteRun> run_ = std::make_shared<WriteRun>();
  std::shared_ptr<File> file_;
  uint64_t work_ = 0;
  std::string block_;
  uint64_t large_bytes_ = 0;                     // The size of the large values of `block_`.
  std::vector<std::pair<size_t, size_t>> keys_;  // The offset and size of each key in `block_`.
};

// Visits the keys of a range that have a version that was not rolled back.
class WriteRun::Cursor {
 public:
  Cursor(SpilledRun run, KeyRange range, bool backward);

  // False at the end, and after an error.
  bool valid() const { return !versions_.empty(); }
  const absl::Status& status() const { return status_; }
  absl::string_view key() const { return versions_.front().key; }
  absl::Span<const Version> versions() const { return versions_; }
  void Next();
  // Returns the rows that follow the current one in its block, if they are plain and in the range.
  std::optional<PlainRows> RestOfBlock() const;
  // Makes Next() skip them.
  void SkipRestOfBlock() { unread_ = {}; }

 private:
  friend class Builder;

  const WriteRun& run() const { return *run_.run; }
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

#endif  // TXN_GATEWAY_WRITES_WRITE_RUN_H_
