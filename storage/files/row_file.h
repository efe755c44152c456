// RowFile: reads an immutable, sorted file of rows, which has one version of each key.
//
//   ASSIGN_OR_RETURN(const auto file, RowFile::Open(source, size, {.adopted = s, .cache = cache}));
//   ASSIGN_OR_RETURN(std::optional<FileRow> row, file->Get(key));
//
// Guarantees:  nothing is used before it has matched its checksum. Damaged or malformed bytes give
//              DATA_LOSS. A file whose checksums are right may still contradict itself, for example
//              with a filter that lacks a key. Verify() proves that it does not.
// Memory:      an open file holds its index. Outlines, pages and joined lists live in the cache,
//              and for as long as a caller holds them or their block.
// Concurrency: thread-safe. Reads are synchronous, and may wait for the disk.
#ifndef STORAGE_FILES_ROW_FILE_H_
#define STORAGE_FILES_ROW_FILE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/base/time.h"
#include "storage/files/block_bytes.h"
#include "storage/files/block_outline.h"
#include "storage/files/file_form.h"
#include "storage/files/file_index.h"
#include "storage/files/file_limits.h"
#include "storage/files/row_block.h"

namespace leveldb {
class Cache;
class RandomAccessFile;
class Status;
}  // namespace leveldb

namespace storage {

struct FileRow {
  runtime::Timestamp timestamp;
  std::string value;

  friend bool operator==(const FileRow&, const FileRow&) = default;
};

// Whether what is read from the file enters the cache. Long scans leave the cache alone.
enum class BlockCaching : uint8_t { kFill, kLeave };

// The timestamps from `oldest` through `newest`.
struct TimeSpan {
  runtime::Timestamp oldest = runtime::Timestamp::Min();
  runtime::Timestamp newest = runtime::Timestamp::Max();

  bool Overlaps(runtime::Timestamp from, runtime::Timestamp to) const {
    return from <= newest && to >= oldest;
  }
};

class RowFile final : public std::enable_shared_from_this<RowFile>, private ListCache {
 public:
  struct Options {
    // The timestamp of the rows that have none.
    runtime::Timestamp adopted = kNoTimestamp;
    std::shared_ptr<leveldb::Cache> cache = nullptr;
    // A result of the cache's NewId(). A file that is opened again with the same id and `adopted`
    // finds its blocks in the cache. With 0 it gets a new id.
    uint64_t cache_id = 0;
    // The size of the cache. Once it is full, it takes one in eight of the pages that are read.
    size_t cache_bytes = SIZE_MAX;
    // Converts the error of a read. Without it, all such errors are UNAVAILABLE.
    std::function<absl::Status(const leveldb::Status&)> convert_error = {};
    // Marks the error of a read of a block, or of one of its pages, as one of this file.
    std::function<absl::Status(const absl::Status&)> blame = {};
  };

  // These read and check the index. They fail like ParseFileIndex().
  static absl::StatusOr<std::shared_ptr<const RowFile>> Open(
      std::shared_ptr<const leveldb::RandomAccessFile> source, uint64_t bytes, Options options);
  static absl::StatusOr<std::shared_ptr<const RowFile>> InMemory(std::string bytes,
                                                                 Options options);
  // Use one of those.
  RowFile(std::shared_ptr<const leveldb::RandomAccessFile> source, uint64_t bytes, Options options);
  RowFile(const RowFile&) = delete;
  RowFile& operator=(const RowFile&) = delete;

  uint64_t bytes() const { return bytes_; }
  const FileForm& form() const { return form_; }
  // It covers the checksums of all blocks, and so tells this file from others.
  uint32_t checksum() const;
  size_t MemoryBytes() const;

  // The blocks, in the order of their keys. Their timestamps include that of the adoption.
  const std::vector<BlockEntry>& blocks() const { return blocks_; }
  // Returns the first block whose last key is at or after `key`, or the number of blocks.
  size_t FindBlock(absl::string_view key) const;
  // Reads only the head of a block, so that a scan can skip the block by its bounds.
  absl::StatusOr<std::shared_ptr<const BlockOutline>> ReadOutline(size_t number,
                                                                  BlockCaching caching) const;
  // `outline` may be the result of ReadOutline() for this block, which saves reading it again. The
  // block fetches its pages later. If that fails, the error is also stored in `*failure`.
  absl::StatusOr<std::shared_ptr<const RowBlock>> ReadBlock(
      size_t number, BlockCaching caching, std::shared_ptr<const BlockOutline> outline = nullptr,
      std::shared_ptr<absl::Status> failure = nullptr) const;
  // Returns a block as the source has it, once all its checksums have matched.
  absl::StatusOr<BlockBytes> ReadStoredBlock(size_t number) const;

  // Returns false only if the file lacks the key. It reads at most the head of one block.
  absl::StatusOr<bool> MayContain(absl::string_view key) const;
  // These find the key's row only if it was written within `span`. The second reads no value.
  absl::StatusOr<std::optional<FileRow>> Get(absl::string_view key,
                                             BlockCaching caching = BlockCaching::kFill,
                                             TimeSpan span = {}) const;
  absl::StatusOr<std::optional<runtime::Timestamp>> GetTimestamp(absl::string_view key,
                                                                 BlockCaching caching,
                                                                 TimeSpan span) const;

  // These read the source, and never the cache. Afterwards only new damage can fail a read.
  absl::Status VerifyBlock(size_t number) const;
  absl::Status Verify() const;

 private:
  struct FoundRow {
    std::shared_ptr<const RowBlock> block;  // Null if there is no such row.
    size_t row = 0;
    runtime::Timestamp timestamp;
  };

  template <typename T>
  absl::StatusOr<T> Blamed(absl::StatusOr<T> read) const {
    if (read.ok() || !options_.blame) return read;
    return options_.blame(read.status());
  }
  absl::Status ReadIndex();
  // The result lies in `scratch`, which has `size` bytes, or in the source.
  absl::StatusOr<absl::string_view> ReadInto(uint64_t offset, size_t size, char* scratch) const;
  absl::StatusOr<std::string> ReadBytes(uint64_t offset, size_t size) const;
  // These two read the source. The second replaces all of `pages`, which begin with page `first`.
  absl::StatusOr<std::shared_ptr<const BlockOutline>> LoadOutline(size_t number) const;
  absl::Status LoadPages(size_t number, const BodyLayout& layout, size_t first,
                         absl::Span<PagePtr> pages) const;
  absl::StatusOr<BlockBytes> LoadStoredBlock(size_t number) const;
  // Fills `pages` from the cache, and with one read for each run of those that it lacks.
  absl::Status FetchPages(size_t number, const BodyLayout& layout, BlockCaching caching,
                          size_t first, absl::Span<PagePtr> pages) const;
  // Returns the block between whose first and last key `key` lies.
  std::optional<size_t> BlockAround(absl::string_view key) const;
  absl::StatusOr<FoundRow> FindRow(absl::string_view key, BlockCaching caching,
                                   TimeSpan span) const;

  // `Part` is BlockOutline, RowBlock::Places, Page or JoinedList. The last two have a `page`, and
  // the last a `slice`.
  template <typename Part>
  std::shared_ptr<const Part> FindCached(size_t number, size_t page = 0, size_t slice = 0) const;
  template <typename Part>
  void AddToCache(const std::shared_ptr<const Part>& part, size_t number, size_t page = 0,
                  size_t slice = 0) const;
  bool CacheTakesPages() const;
  std::shared_ptr<const JoinedList> FindList(size_t block, const ListPlace& list) const override;
  void KeepList(size_t block, const ListPlace& list, JoinedList joined) const override;

  const std::shared_ptr<const leveldb::RandomAccessFile> source_;
  const uint64_t bytes_;
  Options options_;
  FileForm form_;
  std::string index_;
  std::vector<BlockEntry> blocks_;
  mutable std::atomic<uint32_t> misses_ = 0;
  mutable std::atomic<bool> cache_was_full_ = false;
};

}  // namespace storage

#endif  // STORAGE_FILES_ROW_FILE_H_
