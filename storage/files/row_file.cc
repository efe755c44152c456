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
#include "storage/one_in_eight.h"

namespace storage {
namespace {

// The memory that the cache and the allocator need for an entry, besides its contents.
constexpr size_t kCacheEntryBytes = 160;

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
  BlockCacheKey(uint64_t id, size_t number, size_t page, size_t slice)
      : words_{id, (uint64_t{number} << 32) + page, (uint64_t{slice} << 2) + kKind} {}

  leveldb::Slice slice() const {
    return {reinterpret_cast<const char*>(words_.data()), sizeof(words_)};
  }

 private:
  static constexpr uint64_t kKind = std::is_same_v<Part, JoinedList>     ? 3
                                    : std::is_same_v<Part, Page>         ? 2
                                    : std::is_same_v<Part, BlockOutline> ? 1
                                                                         : 0;

  std::array<uint64_t, 3> words_;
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
  ASSIGN_OR_RETURN(blocks_, ParseFileIndex(index_, bytes_, &form_));
  for (BlockEntry& entry : blocks_) {
    if (entry.oldest == kNoTimestamp) entry.oldest = entry.newest = options_.adopted;
  }
  return absl::OkStatus();
}

absl::StatusOr<absl::string_view> RowFile::ReadInto(uint64_t offset, size_t size,
                                                    char* scratch) const {
  if (size == 0) return absl::string_view(scratch, 0);
  leveldb::Slice result;
  if (const leveldb::Status status = source_->Read(offset, size, &result, scratch); !status.ok()) {
    if (options_.convert_error) return options_.convert_error(status);
    return absl::UnavailableError(status.ToString());
  }
  if (result.size() != size) return absl::DataLossError("a row file is too short");
  return absl::string_view(result.data(), size);
}

absl::StatusOr<std::string> RowFile::ReadBytes(uint64_t offset, size_t size) const {
  std::string bytes(size, '\0');
  ASSIGN_OR_RETURN(const absl::string_view read, ReadInto(offset, size, bytes.data()));
  if (read.data() != bytes.data()) std::memcpy(bytes.data(), read.data(), size);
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
std::shared_ptr<const Part> RowFile::FindCached(size_t number, size_t page, size_t slice) const {
  leveldb::Cache* const cache = options_.cache.get();
  if (cache == nullptr) return nullptr;
  leveldb::Cache::Handle* const handle =
      cache->Lookup(BlockCacheKey<Part>(options_.cache_id, number, page, slice).slice());
  if (handle == nullptr) return nullptr;
  std::shared_ptr<const Part> part =
      *static_cast<const std::shared_ptr<const Part>*>(cache->Value(handle));
  cache->Release(handle);
  return part;
}

template <typename Part>
void RowFile::AddToCache(const std::shared_ptr<const Part>& part, size_t number, size_t page,
                         size_t slice) const {
  leveldb::Cache* const cache = options_.cache.get();
  if (cache == nullptr) return;
  const auto drop = [](const leveldb::Slice&, void* value) {
    delete static_cast<std::shared_ptr<const Part>*>(value);
  };
  cache->Release(cache->Insert(BlockCacheKey<Part>(options_.cache_id, number, page, slice).slice(),
                               new std::shared_ptr<const Part>(part),
                               part->MemoryBytes() + kCacheEntryBytes, drop));
}

std::shared_ptr<const JoinedList> RowFile::FindList(size_t block, const ListPlace& list) const {
  return FindCached<JoinedList>(block, list.page, list.slice);
}

void RowFile::KeepList(size_t block, const ListPlace& list, JoinedList joined) const {
  if (!CacheTakesPages()) return;
  AddToCache(std::make_shared<const JoinedList>(std::move(joined)), block, list.page, list.slice);
}

// Most pages of a large table are not read again soon. In the cache they would only displace the
// heads of blocks, and the pages that are read often. Those get in after a few misses.
bool RowFile::CacheTakesPages() const {
  if (options_.cache == nullptr) return false;
  const bool is_chosen = IsOneInEight(misses_.fetch_add(1, std::memory_order_relaxed));
  if (!is_chosen && cache_was_full_.load(std::memory_order_relaxed)) return false;
  cache_was_full_.store(options_.cache->TotalCharge() > options_.cache_bytes / 8 * 7,
                        std::memory_order_relaxed);
  return true;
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
      outline->row_bytes() != entry.row_bytes || outline->layout().bytes != entry.body_bytes ||
      outline->layout().format != form_.format || !times_agree) {
    return BlockUnlikeItsEntry();
  }
  return outline;
}

absl::Status RowFile::LoadPages(size_t number, const BodyLayout& layout, size_t first,
                                absl::Span<PagePtr> pages) const {
  const BlockEntry& block = blocks_[number];
  const size_t begin = layout.pages[first].bytes.offset;
  const StoredBytes& last = layout.pages[first + pages.size() - 1].bytes;
  const size_t size = last.offset + last.stored - begin;
  const auto scratch = std::make_unique_for_overwrite<char[]>(size);
  ASSIGN_OR_RETURN(const absl::string_view read,
                   ReadInto(block.offset + block.head_bytes + begin, size, scratch.get()));
  for (size_t i = 0; i < pages.size(); ++i) {
    const PageEntry& page = layout.pages[first + i];
    const absl::string_view stored = read.substr(page.bytes.offset - begin, page.bytes.stored);
    ASSIGN_OR_RETURN(pages[i], Page::Make(page, stored, layout.slices));
  }
  return absl::OkStatus();
}

absl::Status RowFile::FetchPages(size_t number, const BodyLayout& layout, BlockCaching caching,
                                 size_t first, absl::Span<PagePtr> pages) const {
  for (size_t i = 0; i < pages.size(); ++i) pages[i] = FindCached<Page>(number, first + i);
  for (size_t begin = 0; begin < pages.size(); ++begin) {
    if (pages[begin] != nullptr) continue;
    size_t end = begin + 1;
    while (end < pages.size() && pages[end] == nullptr) ++end;
    RETURN_IF_ERROR(LoadPages(number, layout, first + begin, pages.subspan(begin, end - begin)));
    if (caching == BlockCaching::kLeave || !CacheTakesPages()) continue;
    for (size_t i = begin; i < end; ++i) AddToCache(pages[i], number, first + i);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<const BlockOutline>> RowFile::ReadOutline(
    size_t number, BlockCaching caching) const {
  if (auto cached = FindCached<BlockOutline>(number)) return cached;
  ASSIGN_OR_RETURN(std::shared_ptr<const BlockOutline> outline, Blamed(LoadOutline(number)));
  if (caching == BlockCaching::kFill) AddToCache(outline, number);
  return outline;
}

absl::StatusOr<std::shared_ptr<const RowBlock>> RowFile::ReadBlock(
    size_t number, BlockCaching caching, std::shared_ptr<const BlockOutline> outline,
    std::shared_ptr<absl::Status> failure) const {
  if (outline == nullptr) {
    ASSIGN_OR_RETURN(outline, ReadOutline(number, caching));
  }
  // The block keeps this file, its outline, and so the layout.
  auto fetch = [file = shared_from_this(), number, layout = &outline->layout(), caching,
                failure = std::move(failure)](size_t first, absl::Span<PagePtr> pages) {
    absl::Status fetched = file->FetchPages(number, *layout, caching, first, pages);
    if (!fetched.ok() && file->options_.blame) fetched = file->options_.blame(fetched);
    if (failure != nullptr) failure->Update(fetched);
    return fetched;
  };
  const auto places =
      outline->sections().size() > 1 ? FindCached<RowBlock::Places>(number) : nullptr;
  const ListsOfBlock lists{this, number, caching == BlockCaching::kFill};
  ASSIGN_OR_RETURN(std::shared_ptr<const RowBlock> block,
                   Blamed(RowBlock::Open(std::move(outline), std::move(fetch),
                                         blocks_[number].oldest, places, lists)));
  if (block->places() != places && caching == BlockCaching::kFill)
    AddToCache(block->places(), number);
  return block;
}

absl::StatusOr<BlockBytes> RowFile::ReadStoredBlock(size_t number) const {
  return Blamed(LoadStoredBlock(number));
}

absl::StatusOr<BlockBytes> RowFile::LoadStoredBlock(size_t number) const {
  const BlockEntry& entry = blocks_[number];
  ASSIGN_OR_RETURN(const auto outline, LoadOutline(number));
  ASSIGN_OR_RETURN(std::string body, ReadBytes(entry.offset + entry.head_bytes, entry.body_bytes));
  for (const PageEntry& page : outline->layout().pages) {
    RETURN_IF_ERROR(
        CheckPage(page, absl::string_view(body).substr(page.bytes.offset, page.bytes.stored)));
  }
  return BlockBytes{std::string(outline->head()), std::move(body)};
}

// --- Lookups ---

absl::StatusOr<bool> RowFile::MayContain(absl::string_view key) const {
  const std::optional<size_t> number = BlockAround(key);
  if (!number) return false;
  ASSIGN_OR_RETURN(const auto outline, ReadOutline(*number, BlockCaching::kFill));
  return outline->MayContain(HashForKeyFilter(key));
}

absl::StatusOr<RowFile::FoundRow> RowFile::FindRow(absl::string_view key, BlockCaching caching,
                                                   TimeSpan span) const {
  const std::optional<size_t> number = BlockAround(key);
  if (!number || !span.Overlaps(blocks_[*number].oldest, blocks_[*number].newest))
    return FoundRow();
  ASSIGN_OR_RETURN(auto outline, ReadOutline(*number, caching));
  if (!outline->MayContain(HashForKeyFilter(key))) return FoundRow();
  ASSIGN_OR_RETURN(auto block, ReadBlock(*number, caching, std::move(outline)));
  ASSIGN_OR_RETURN(const RowBlock::Found found, block->LowerBound(key));
  if (!found.equal) return FoundRow();
  ASSIGN_OR_RETURN(const runtime::Timestamp timestamp, block->ReadTimestamp(found.row));
  if (!span.Overlaps(timestamp, timestamp)) return FoundRow();
  return FoundRow{std::move(block), found.row, timestamp};
}

absl::StatusOr<std::optional<runtime::Timestamp>> RowFile::GetTimestamp(absl::string_view key,
                                                                        BlockCaching caching,
                                                                        TimeSpan span) const {
  ASSIGN_OR_RETURN(const FoundRow found, FindRow(key, caching, span));
  return found.block == nullptr ? std::nullopt : std::optional(found.timestamp);
}

absl::StatusOr<std::optional<FileRow>> RowFile::Get(absl::string_view key, BlockCaching caching,
                                                    TimeSpan span) const {
  ASSIGN_OR_RETURN(const FoundRow found, FindRow(key, caching, span));
  if (found.block == nullptr) return std::optional<FileRow>();
  FileRow row{found.timestamp, {}};
  ASSIGN_OR_RETURN(const absl::string_view value, found.block->ReadValue(found.row, &row.value));
  if (value.data() == row.value.data()) {
    row.value.resize(value.size());
  } else {
    row.value = std::string(value);
  }
  return std::optional<FileRow>(std::move(row));
}

// --- Verification ---

absl::Status RowFile::VerifyBlock(size_t number) const {
  ASSIGN_OR_RETURN(const auto outline, LoadOutline(number));
  const auto load = [&](size_t first, absl::Span<PagePtr> pages) {
    return LoadPages(number, outline->layout(), first, pages);
  };
  ASSIGN_OR_RETURN(const auto block,
                   RowBlock::Open(outline, load, blocks_[number].oldest, nullptr));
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
