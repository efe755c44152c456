#include "storage/store/extents/merged_iterator.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "storage/files/row_file_iterator.h"
#include "storage/store/stored_key.h"

namespace storage {

// Walks the extents of one layer. It waits in front of an extent until it is told to enter it.
class MergedIterator::Cursor {
 public:
  Cursor(const ExtentLayer* layer, const FileOpener* opener, BlockCaching caching,
         absl::Status* status)
      : layer_(*layer), opener_(*opener), caching_(caching), status_(*status) {}

  bool ended() const { return extent_ == nullptr || !status_.ok(); }
  bool waits() const { return waits_; }
  // The stored key of the row. While the cursor waits, it is the near edge of the extent.
  const std::string& position() const {
    if (!waits_) return stored_key_;
    return forward_ ? extent().stored.start : extent().stored.end;
  }
  RowFileIterator& rows() { return *rows_; }

  void Seek(absl::string_view target, bool forward, runtime::Timestamp read_at) {
    read_at_ = read_at;
    forward_ = forward;
    extent_ = forward ? layer_.FirstAfterStored(target) : layer_.LastBeforeStored(target);
    waits_ = true;
    if (ended() || (forward ? target <= position() : target >= position())) return;
    if (IsReplaced()) return Leave();
    if (!Open()) return;
    const Key near = KeyNear(target);
    SeekRow(forward ? std::max(near, extent().keys.start)
                    : std::min(KeyAfter(near), extent().keys.end));
    while (!waits_ && forward == (stored_key_ < target)) Step();
  }

  void Enter() {
    if (IsReplaced()) return Leave();
    if (Open()) SeekRow(forward_ ? extent().keys.start : extent().keys.end);
  }

  void Step() {
    if (!forward_) {
      if (rows_->row() == 0 && !HasBlock(rows_->block_number() - 1)) return Leave();
      rows_->Prev();
    } else if (rows_->row() + 1 < rows_->block()->rows() || HasBlock(rows_->block_number() + 1)) {
      rows_->Next();
    } else {
      return Leave();
    }
    Arrive();
  }

 private:
  const Extent& extent() const { return *extent_; }
  bool IsReplaced() const { return extent().file->form.IsReplacedAt(read_at_); }

  bool Open() {
    if (extent().file.get() == opened_) return true;
    absl::StatusOr<std::shared_ptr<const RowFile>> file = opener_.Open(*extent().file);
    status_.Update(file.status());
    if (!file.ok()) return false;
    rows_.emplace(file->get(), caching_);
    file_ = *std::move(file);
    opened_ = extent().file.get();
    return true;
  }

  // A walk reads no block beyond its extent, because bad blocks are cut out and stay in the file.
  // The number before the first block wraps around.
  bool HasBlock(size_t number) const {
    if (number >= file_->blocks().size()) return false;
    const BlockEntry& block = file_->blocks()[number];
    return block.first_key < extent().keys.end && block.last_key >= extent().keys.start;
  }

  void SeekRow(const Key& key) {
    if (!forward_) {
      const auto behind = std::ranges::lower_bound(file_->blocks(), absl::string_view(key), {},
                                                   &BlockEntry::first_key);
      if (!HasBlock(static_cast<size_t>(behind - file_->blocks().begin()) - 1)) return Leave();
      rows_->SeekBefore(key);
    } else if (HasBlock(file_->FindBlock(key))) {
      rows_->Seek(key);
    } else {
      return Leave();
    }
    Arrive();
  }

  void Leave() {
    waits_ = true;
    extent_ = forward_ ? layer_.FirstAfterStored(extent().stored.end)
                       : layer_.LastBeforeStored(extent().stored.start);
  }

  // Takes the row that the file's iterator has found, or goes on to the next extent.
  void Arrive() {
    const KeyRange& keys = extent().keys;
    waits_ = !rows_->valid() || (forward_ ? rows_->key() >= keys.end : rows_->key() < keys.start);
    if (waits_) {
      status_.Update(rows_->status());
      return Leave();
    }
    stored_key_.clear();
    AppendDataKey(rows_->key(), rows_->timestamp(), &stored_key_);
  }

  const ExtentLayer& layer_;
  const FileOpener& opener_;
  const BlockCaching caching_;
  absl::Status& status_;
  bool forward_ = true;
  runtime::Timestamp read_at_;
  const Extent* extent_ = nullptr;
  bool waits_ = true;
  const StoredFile* opened_ = nullptr;
  std::shared_ptr<const RowFile> file_;
  std::optional<RowFileIterator> rows_;
  std::string stored_key_;
};

MergedIterator::MergedIterator(leveldb::Iterator* leveldb, const ExtentSet* extents,
                               const FileOpener* opener, BlockCaching caching)
    : leveldb_(*leveldb) {
  cursors_.reserve(extents->layers().size());
  for (const ExtentLayer& layer : extents->layers()) {
    cursors_.push_back(std::make_unique<Cursor>(&layer, opener, caching, &file_status_));
  }
}

MergedIterator::~MergedIterator() = default;

void MergedIterator::Seek(const leveldb::Slice& target) {
  // The target may be the current key, which the seeks overwrite.
  const std::string copy = target.ToString();
  leveldb_.Seek(copy);
  SeekInFiles(copy, /*forward=*/true);
}

void MergedIterator::SeekToLast() {
  leveldb_.SeekToLast();
  SeekInFiles(StoredData({}).end, /*forward=*/false);
}

void MergedIterator::Next() {
  if (forward_) return Step();
  Seek(KeyAfter({key().data(), key().size()}));
}

void MergedIterator::Prev() {
  if (!forward_) return Step();
  const std::string current = key().ToString();
  // LevelDB's iterator is at its first entry that is not before the current one.
  if (leveldb_.Valid()) {
    leveldb_.Prev();
  } else {
    leveldb_.SeekToLast();
  }
  SeekInFiles(current, /*forward=*/false);
}

void MergedIterator::SeekInFiles(absl::string_view target, bool forward) {
  forward_ = forward;
  for (const std::unique_ptr<Cursor>& cursor : cursors_) cursor->Seek(target, forward, read_at_);
  FindNearest();
  Choose();
}

void MergedIterator::Step() {
  if (in_file_) {
    for (const std::unique_ptr<Cursor>& other : cursors_) {
      if (other.get() == nearest_ || other->waits()) continue;
      if (other->position() == nearest_->position()) other->Step();
    }
    nearest_->Step();
    FindNearest();
  }
  if (in_leveldb_ && forward_) leveldb_.Next();
  if (in_leveldb_ && !forward_) leveldb_.Prev();
  Choose();
}

void MergedIterator::FindNearest() {
  nearest_ = nullptr;
  for (const std::unique_ptr<Cursor>& cursor : cursors_) {
    if (cursor->ended()) continue;
    if (nearest_ == nullptr || forward_ == (cursor->position() < nearest_->position())) {
      nearest_ = cursor.get();
    }
  }
}

void MergedIterator::Choose() {
  sealed_.clear();
  const bool has_entry = leveldb_.Valid();
  for (; nearest_ != nullptr; FindNearest()) {
    // It is negative if LevelDB's entry comes first.
    const int order =
        has_entry ? leveldb_.key().compare(nearest_->position()) * (forward_ ? 1 : -1) : 1;
    if (order < 0 || !nearest_->waits()) {
      in_leveldb_ = order <= 0 && file_status_.ok();
      in_file_ = order >= 0 && file_status_.ok();
      return;
    }
    nearest_->Enter();
  }
  in_leveldb_ = has_entry && file_status_.ok();
  in_file_ = false;
}

leveldb::Slice MergedIterator::key() const {
  return in_leveldb_ ? leveldb_.key() : leveldb::Slice(nearest_->position());
}

leveldb::Slice MergedIterator::value() const {
  if (in_leveldb_) return leveldb_.value();
  if (!sealed_.empty()) return sealed_;
  const absl::StatusOr<absl::string_view> row = nearest_->rows().value();
  if (!row.ok()) {
    file_status_.Update(row.status());
    return {};
  }
  sealed_.push_back(static_cast<char>(VersionKind::kRow));
  sealed_.append(row->data(), row->size());
  Seal(nearest_->position(), &sealed_);
  return sealed_;
}

leveldb::Status MergedIterator::status() const {
  if (file_status_.ok()) return leveldb_.status();
  return leveldb::Status::IOError(file_status_.ToString());
}

}  // namespace storage
