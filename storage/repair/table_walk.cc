#include "storage/repair/table_walk.h"

#include <leveldb/comparator.h>
#include <leveldb/options.h>
#include <leveldb/table_builder.h>

#include "absl/status/status.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/crc32c.h"
#include "storage/store/database.h"
#include "storage/store/guards/manifest.h"
#include "storage/store/read_errors.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

leveldb::Slice UserKey(const leveldb::Slice& key) {
  return {key.data(), key.size() - kKeyTagBytes};
}

uint64_t KeyTag(const leveldb::Slice& key) {
  return Decoder({key.data() + key.size() - kKeyTagBytes, kKeyTagBytes}).TakeFixed64();
}

// The order inside a table: by key, then the newest write first.
class TaggedKeyOrder final : public leveldb::Comparator {
 public:
  int Compare(const leveldb::Slice& a, const leveldb::Slice& b) const override {
    if (const int order = UserKey(a).compare(UserKey(b)); order != 0) return order;
    if (KeyTag(a) == KeyTag(b)) return 0;
    return KeyTag(a) > KeyTag(b) ? -1 : 1;
  }
  const char* Name() const override { return "isochron.TaggedKeyOrder"; }
  // Only writers of tables call these.
  void FindShortestSeparator(std::string*, const leveldb::Slice&) const override {}
  void FindShortSuccessor(std::string*) const override {}
};

leveldb::Options TableOptions() {
  static const auto* const order = new TaggedKeyOrder;
  leveldb::Options options;
  options.comparator = order;
  options.paranoid_checks = true;
  return options;
}

// LevelDB's documented table format: a block is followed by its compression (0 or 1) and a checksum
// of both. The data blocks are followed by an empty block, the index block and the footer.
constexpr size_t kBlockTrailerBytes = 5;
constexpr size_t kEmptyBlockBytes = 8;
constexpr size_t kFooterHandlesBytes = 40;
constexpr uint64_t kTableMagic = 0xdb4775248b80fb57;

// The size of the block at the front of `bytes`, without its trailer.
std::optional<size_t> FindBlockEnd(absl::string_view bytes) {
  uint32_t crc = 0;
  size_t summed = 0;
  for (size_t end = 0; end + kBlockTrailerBytes <= bytes.size(); ++end) {
    if (static_cast<uint8_t>(bytes[end]) > 1) continue;
    crc = ExtendCrc32c(crc, bytes.substr(summed, end + 1 - summed));
    summed = end + 1;
    if (MaskCrc32c(crc) == ReadFixed32(&bytes[summed])) return end;
  }
  return std::nullopt;
}

// One data block with an index and a footer, since LevelDB decodes blocks only in a table.
class OneBlockTable final : public leveldb::RandomAccessFile {
 public:
  explicit OneBlockTable(absl::string_view block_and_trailer) : bytes_(block_and_trailer) {
    std::string handle(1, '\0');
    AppendVarint(bytes_.size() - kBlockTrailerBytes, &handle);
    std::string index(2, '\0');  // One entry, with an empty key.
    AppendBytes(handle, &index);
    AppendFixed32(0, &index);  // The list of restart points, and its length.
    AppendFixed32(1, &index);
    std::string footer(2, '\0');
    AppendVarint(bytes_.size(), &footer);
    AppendVarint(index.size(), &footer);
    footer.resize(kFooterHandlesBytes);
    AppendFixed64(kTableMagic, &footer);
    index.push_back('\0');
    AppendFixed32(MaskCrc32c(Crc32c(index)), &index);
    bytes_ += index + footer;
  }

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result,
                       char* scratch) const override {
    *result = {scratch, bytes_.copy(scratch, size, offset)};
    return leveldb::Status::OK();
  }

  bool CopyTo(leveldb::TableBuilder* builder) {
    leveldb::Table* opened = nullptr;
    if (!leveldb::Table::Open(TableOptions(), this, bytes_.size(), &opened).ok()) return false;
    const std::unique_ptr<leveldb::Table> table(opened);
    const std::unique_ptr<leveldb::Iterator> it(table->NewIterator({}));
    for (it->SeekToFirst(); it->Valid(); it->Next()) builder->Add(it->key(), it->value());
    return it->status().ok();
  }

 private:
  std::string bytes_;
};

// A table in memory, whose bad blocks become empty when LevelDB reads them.
class BlankingTable final : public leveldb::RandomAccessFile {
 public:
  explicit BlankingTable(std::string* content) : content_(*content) {}

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result,
                       char* scratch) const override {
    if (offset > content_.size() || size > content_.size() - offset) {
      return leveldb::Status::Corruption("a block lies outside its table");
    }
    if (is_open_ && size >= kEmptyBlockBytes + kBlockTrailerBytes) {
      std::string block = content_.substr(offset, size - sizeof(uint32_t));
      if (MaskCrc32c(Crc32c(block)) != ReadFixed32(&content_[offset + block.size()])) {
        // Zeros are an uncompressed block without restart points, and so without entries.
        block.assign(block.size(), '\0');
        AppendFixed32(MaskCrc32c(Crc32c(block)), &block);
        content_.replace(offset, size, block);
      }
    }
    *result = {scratch, content_.copy(scratch, size, offset)};
    return leveldb::Status::OK();
  }

  void ReadAll() {
    leveldb::Table* opened = nullptr;
    if (!leveldb::Table::Open(TableOptions(), this, content_.size(), &opened).ok()) return;
    const std::unique_ptr<leveldb::Table> table(opened);
    is_open_ = true;
    const std::unique_ptr<leveldb::Iterator> it(table->NewIterator({}));
    it->SeekToFirst();
    while (it->Valid()) it->Next();
  }

 private:
  std::string& content_;
  bool is_open_ = false;  // From then on, each read is of one data block and its trailer.
};

}  // namespace

void BlankBadBlocks(std::string* content) { BlankingTable(content).ReadAll(); }

absl::StatusOr<bool> ReindexTable(absl::string_view content, leveldb::Env* files,
                                  const std::string& path) {
  leveldb::WritableFile* opened = nullptr;
  RETURN_IF_ERROR(FromLevelDb(files->NewWritableFile(path, &opened)));
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  leveldb::TableBuilder builder(TableOptions(), file.get());
  std::optional<size_t> size = FindBlockEnd(content);
  while (size && *size > kEmptyBlockBytes &&
         OneBlockTable(content.substr(0, *size + kBlockTrailerBytes)).CopyTo(&builder)) {
    content.remove_prefix(*size + kBlockTrailerBytes);
    size = FindBlockEnd(content);
  }
  RETURN_IF_ERROR(FromLevelDb(builder.Finish()));
  return size == kEmptyBlockBytes;
}

leveldb::Status TableWalk::Open() {
  uint64_t size = 0;
  leveldb::RandomAccessFile* file = nullptr;
  leveldb::Status status = files_.GetFileSize(path_, &size);
  if (status.ok()) status = files_.NewRandomAccessFile(path_, &file);
  if (!status.ok()) return status;
  file_.reset(file);
  leveldb::Table* table = nullptr;
  status = leveldb::Table::Open(TableOptions(), file, size, &table);
  table_.reset(table);
  return status;
}

void TableWalk::Seek(const std::string& tagged_key) {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  iterator_.reset(table_->NewIterator(options));
  iterator_->Seek(tagged_key);
}

absl::StatusOr<std::optional<RawEntry>> TableWalk::Next() {
  if (iterator_ != nullptr) {
    iterator_->Next();
  } else if (const leveldb::Status opened = Open(); opened.ok()) {
    Seek(rest_.start + std::string(kKeyTagBytes, '\xff'));
  } else {
    iterator_.reset(leveldb::NewErrorIterator(opened));
  }
  bool skipped = false;
  while (true) {
    const leveldb::Status status = iterator_->status();
    if (status.IsIOError() && !IsMediumError(status)) return FromLevelDb(status);
    skipped = skipped || !status.ok();
    if (!iterator_->Valid()) break;
    if (!status.ok()) {
      // An iterator steps over bad blocks but reports only the first. A new one sees the next.
      Seek(iterator_->key().ToString());
      continue;
    }
    const uint64_t tag = KeyTag(iterator_->key());
    RawEntry entry{UserKey(iterator_->key()).ToString(), tag >> 8, std::nullopt};
    if ((tag & 1) != 0) entry.sealed = iterator_->value().ToString();
    if (entry.sealed && !Unseal(entry.key, *entry.sealed).ok()) {
      skipped = true;
      iterator_->Next();
      continue;
    }
    if (skipped) gaps_.push_back({rest_.start, KeyAfter(entry.key)});
    rest_.start = entry.key;
    return entry;
  }
  if (skipped) gaps_.push_back(rest_);
  return std::nullopt;
}

}  // namespace storage
