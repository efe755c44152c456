#include "storage/files/row_file.h"

#include <leveldb/cache.h>
#include <leveldb/env.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <type_traits>
#include <utility>

#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/files/key_filter.h"

namespace storage {
namespace {

class RowFileInMemory final : public leveldb::RandomAccessFile {
 public:
  explicit RowFileInMemory(std::string bytes) : bytes_(std::move(bytes)) {}

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result,
                       char* /*scratch*/) const override {
    offset = std::min<uint64_t>(offset, bytes_.size());
    *result = {bytes_.data() + offset, std::min<uint64_t>(size, bytes_.size() - offset)};
    return leveldb::Status::OK();
  }

 private:
  const std::string bytes_;
};

// It starts with an id of the cache, as the keys of LevelDB's own blocks do.
template <typename Part>
class BlockCacheKey {
 public:
  BlockCacheKey(uint64_t id, size_t number)
      : words_{id, (2 * number) + (std::is_same_v<Part, RowBlock> ? 1 : 0)} {}

  leveldb::Slice slice() const {
    return {reinterpret_cast<const char*>(words_.data()), sizeof(words_)};
  }

 private:
  std::array<uint64_t, 2> words_;
};

absl::Status BlockUnlikeItsEntry() {
  return absl::DataLossError("a block of a row file is not the one that the index describes");
}

}  // namespace

absl::StatusOr<std::shared_ptr<const RowFile>> RowFile::Open(
    std::shared_ptr<const leveldb::RandomAccessFile> source, uint64_t bytes, Options options) {
  const auto file = std::make_shared<RowFile>(std::move(source), bytes, std::move(options));
  RETURN_IF_ERROR(file->ReadIndex());
  return std::shared_ptr<const RowFile>(file);
}

absl::StatusOr<std::shared_ptr<const RowFile>> RowFile::InMemory(std::string bytes,
                                                                 Options options) {
  const size_t size = bytes.size();
  return Open(std::make_shared<RowFileInMemory>(std::move(bytes)), size, std::move(options));
}

RowFile::RowFile(std::shared_ptr<const leveldb::RandomAccessFile> source, uint64_t bytes,
                 Options options)
    : source_(std::move(source)), bytes_(bytes), options_(std::move(options)) {
  if (options_.cache != nullptr && options_.cache_id == 0)
    options_.cache_id = options_.cache->NewId();
}

absl::Status RowFile::ReadIndex() {
  const size_t footer_bytes = std::min<uint64_t>(bytes_, kRowFileFooterBytes);
  ASSIGN_OR_RETURN(const std::string footer, ReadBytes(bytes_ - footer_bytes, footer_bytes));
  ASSIGN_OR_RETURN(const uint64_t size, FileIndexBytes(footer, bytes_));
  ASSIGN_OR_RETURN(index_, ReadBytes(bytes_ - size, size));
  ASSIGN_OR_RETURN(blocks_, ParseFileIndex(index_, bytes_));
  for (BlockEntry& entry : blocks_) {
    if (entry.oldest == kNoTimestamp) entry.oldest = entry.newest = options_.adopted;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> RowFile::ReadBytes(uint64_t offset, size_t size) const {
  std::string bytes(size + BlockBody::kPadding, '\0');
  bytes.resize(size);
  if (size == 0) return bytes;
  leveldb::Slice result;
  if (const leveldb::Status status = source_->Read(offset, size, &result, bytes.data());
      !status.ok()) {
    if (options_.convert_error) return options_.convert_error(status);
    return absl::UnavailableError(status.ToString());
  }
  if (result.size() != size) return absl::DataLossError("a row file is too short");
  if (result.data() != bytes.data()) std::memcpy(bytes.data(), result.data(), size);
  return bytes;
}

uint32_t RowFile::checksum() const {
  return ReadFixed32(&index_[index_.size() - sizeof(uint32_t)]);
}

size_t RowFile::MemoryBytes() const {
  return sizeof(*this) + index_.capacity() + (blocks_.capacity() * sizeof(BlockEntry));
}

size_t RowFile::FindBlock(absl::string_view key) const {
  return static_cast<size_t>(std::ranges::lower_bound(blocks_, key, {}, &BlockEntry::last_key) -
                             blocks_.begin());
}

std::optional<size_t> RowFile::BlockAround(absl::string_view key) const {
  const size_t number = FindBlock(key);
  if (number == blocks_.size() || key < blocks_[number].first_key) return std::nullopt;
  return number;
}

// --- Blocks and the cache ---

template <typename Part>
std::shared_ptr<const Part> RowFile::FindCached(size_t number) const {
  leveldb::Cache* const cache = options_.cache.get();
  if (cache == nullptr) return nullptr;
  leveldb::Cache::Handle* const handle =
      cache->Lookup(BlockCacheKey<Part>(options_.cache_id, number).slice());
  if (handle == nullptr) return nullptr;
  std::shared_ptr<const Part> part =
      *static_cast<const std::shared_ptr<const Part>*>(cache->Value(handle));
  cache->Release(handle);
  return part;
}

template <typename Part>
void RowFile::AddToCache(size_t number, const std::shared_ptr<const Part>& part) const {
  leveldb::Cache* const cache = options_.cache.get();
  if (cache == nullptr) return;
  const auto drop = [](const leveldb::Slice&, void* value) {
    delete static_cast<std::shared_ptr<const Part>*>(value);
  };
  cache->Release(cache->Insert(BlockCacheKey<Part>(options_.cache_id, number).slice(),
                               new std::shared_ptr<const Part>(part), part->MemoryBytes(), drop));
}

absl::StatusOr<std::shared_ptr<const BlockOutline>> RowFile::LoadOutline(size_t number) const {
  const BlockEntry& entry = blocks_[number];
  ASSIGN_OR_RETURN(std::string head, ReadBytes(entry.offset, entry.head_bytes));
  ASSIGN_OR_RETURN(std::shared_ptr<const BlockOutline> outline,
                   BlockOutline::Parse(std::move(head)));
  const std::optional<PackedIntegers>& times = outline->timestamps();
  const bool times_agree = times ? times->min() < times->max() &&
                                       times->min() == entry.oldest.nanoseconds() &&
                                       times->max() == entry.newest.nanoseconds()
                                 : entry.oldest == entry.newest;
  if (outline->head_checksum() != entry.checksum || outline->rows() != entry.rows ||
      outline->row_bytes() != entry.row_bytes || outline->body_bytes() != entry.body_bytes ||
      !times_agree) {
    return BlockUnlikeItsEntry();
  }
  return outline;
}

absl::StatusOr<std::shared_ptr<const RowBlock>> RowFile::LoadBlock(
    size_t number, std::shared_ptr<const BlockOutline> outline) const {
  const BlockEntry& entry = blocks_[number];
  ASSIGN_OR_RETURN(std::string body, ReadBytes(entry.offset + entry.head_bytes, entry.body_bytes));
  return RowBlock::Open(std::move(outline), std::move(body), entry.oldest);
}

absl::StatusOr<std::shared_ptr<const BlockOutline>> RowFile::ReadOutline(
    size_t number, BlockCaching caching) const {
  if (auto cached = FindCached<BlockOutline>(number)) return cached;
  if (const auto block = FindCached<RowBlock>(number)) return block->shared_outline();
  ASSIGN_OR_RETURN(std::shared_ptr<const BlockOutline> outline, Blamed(LoadOutline(number)));
  if (caching == BlockCaching::kFill) AddToCache(number, outline);
  return outline;
}

absl::StatusOr<std::shared_ptr<const RowBlock>> RowFile::ReadBlock(
    size_t number, BlockCaching caching, std::shared_ptr<const BlockOutline> outline) const {
  if (auto cached = FindCached<RowBlock>(number)) return cached;
  if (outline == nullptr) {
    ASSIGN_OR_RETURN(outline, ReadOutline(number, BlockCaching::kLeave));
  }
  ASSIGN_OR_RETURN(std::shared_ptr<const RowBlock> block,
                   Blamed(LoadBlock(number, std::move(outline))));
  if (caching == BlockCaching::kFill) AddToCache(number, block);
  return block;
}

// --- Lookups ---

absl::StatusOr<bool> RowFile::MayContain(absl::string_view key) const {
  const std::optional<size_t> number = BlockAround(key);
  if (!number) return false;
  ASSIGN_OR_RETURN(const auto outline, ReadOutline(*number, BlockCaching::kFill));
  return outline->MayContain(HashForKeyFilter(key));
}

absl::StatusOr<std::optional<FileRow>> RowFile::Get(absl::string_view key,
                                                    BlockCaching caching) const {
  const std::optional<size_t> number = BlockAround(key);
  if (!number) return std::optional<FileRow>();
  std::shared_ptr<const RowBlock> block = FindCached<RowBlock>(*number);
  if (block == nullptr) {
    ASSIGN_OR_RETURN(auto outline, ReadOutline(*number, caching));
    if (!outline->MayContain(HashForKeyFilter(key))) return std::optional<FileRow>();
    ASSIGN_OR_RETURN(block, ReadBlock(*number, caching, std::move(outline)));
  }
  ASSIGN_OR_RETURN(const RowBlock::Found found, block->LowerBound(key));
  if (!found.equal) return std::optional<FileRow>();
  FileRow row{block->TimestampOf(found.row), {}};
  ASSIGN_OR_RETURN(const absl::string_view value, block->ReadValue(found.row, &row.value));
  if (value.data() == row.value.data()) {
    row.value.resize(value.size());
  } else {
    row.value = std::string(value);
  }
  return std::optional<FileRow>(std::move(row));
}

// --- Verification ---

absl::Status RowFile::VerifyBlock(size_t number) const {
  ASSIGN_OR_RETURN(auto outline, LoadOutline(number));
  ASSIGN_OR_RETURN(const auto block, LoadBlock(number, std::move(outline)));
  RETURN_IF_ERROR(block->Verify());
  std::string buffer;
  ASSIGN_OR_RETURN(const absl::string_view first, block->ReadKey(0, &buffer));
  if (first != blocks_[number].first_key) return BlockUnlikeItsEntry();
  ASSIGN_OR_RETURN(const absl::string_view last, block->ReadKey(block->rows() - 1, &buffer));
  return last == blocks_[number].last_key ? absl::OkStatus() : BlockUnlikeItsEntry();
}

absl::Status RowFile::Verify() const {
  ASSIGN_OR_RETURN(const std::string index, ReadBytes(bytes_ - index_.size(), index_.size()));
  if (index != index_) return absl::DataLossError("the index of a row file has changed");
  for (size_t i = 0; i < blocks_.size(); ++i) RETURN_IF_ERROR(VerifyBlock(i));
  return absl::OkStatus();
}

}  // namespace storage
