#include "txn/gateway/writes/write_run.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "storage/coding.h"
#include "storage/crc32c.h"
#include "storage/faults.h"
#include "storage/store/bloom_filter.h"
#include "txn/kernel/stamp.h"
#include "txn/shard/part.h"

namespace txn {

namespace {

constexpr runtime::Threshold kRunBlockBytes{8 << 10, 48};
constexpr runtime::Threshold kBlocksAtOnceMax{256, 1};
// Referring to a block takes about as long as writing this number of bytes.
constexpr uint64_t kWorkOfReference = 128;

// The value of such a record is the extent of the true value.
constexpr PartRecord::Kind kLargeValueKind = PartRecord::Kind::kRowInPieces;

}  // namespace

size_t WriteRun::FindBlock(absl::string_view key) const {
  const auto found = std::ranges::partition_point(
      blocks_, [key](const BlockHandle& block) { return block.last_key < key; });
  return static_cast<size_t>(found - blocks_.begin());
}

bool WriteRun::MayContain(absl::string_view key) const {
  if (key > blocks_.back().last_key || key < blocks_.front().first_key) return false;
  const size_t number = FindBlock(key);
  const BlockHandle& handle = blocks_[number];
  if (key < handle.first_key) return false;
  if (handle.filter.empty()) {
    const absl::StatusOr<std::shared_ptr<const Block>> block = ReadBlock(number);
    if (!block.ok()) return true;
    std::vector<absl::string_view> keys((*block)->versions.size());
    std::ranges::transform((*block)->versions, keys.begin(), &Version::key);
    handle.filter = storage::MakeBloomFilter(keys);
  }
  return storage::BloomFilterMayContain(handle.filter, key);
}

WriteRun WriteRun::WithoutCache() const {
  WriteRun copy = *this;
  copy.last_read_ = nullptr;
  return copy;
}

absl::StatusOr<std::optional<absl::string_view>> WriteRun::ValueOf(const Version& version,
                                                                   std::string* large) {
  if (version.deleted) return std::nullopt;
  if (version.large_value.size == 0) return version.value;
  ASSIGN_OR_RETURN(*large, Read(version.large_value));
  return absl::string_view(*large);
}

absl::StatusOr<std::string> WriteRun::Read(const Extent& extent) {
  std::string bytes(extent.size, '\0');
  RETURN_IF_ERROR(extent.file->scratch->Read(extent.offset, absl::MakeSpan(bytes)));
  if (storage::Crc32c(bytes) == extent.checksum) return bytes;
  return absl::DataLossError("a temporary file with the transaction's writes is damaged");
}

absl::StatusOr<std::shared_ptr<const WriteRun::Block>> WriteRun::ReadBlock(size_t number) const {
  if (last_read_ != nullptr && last_read_->number == number) return last_read_;
  auto block = std::make_shared<Block>();
  block->number = number;
  ASSIGN_OR_RETURN(block->bytes, Read(blocks_[number].extent));
  if (last_read_ != nullptr) block->versions.reserve(last_read_->versions.size() + 1);
  storage::Decoder decoder(block->bytes);
  while (!decoder.at_end() && !decoder.failed()) {
    const PartRecord record = TakePartRecord(&decoder);
    Version& version = block->versions.emplace_back();
    version.key = record.key;
    version.layer = blocks_[number].layer + record.number;
    version.deleted = record.kind == PartRecord::Kind::kDeletion;
    if (record.kind == kLargeValueKind) {
      storage::Decoder extent(record.value);
      version.large_value = {blocks_[number].extent.file, extent.TakeVarint(), extent.TakeVarint(),
                             extent.TakeFixed32()};
    } else {
      version.value = record.value;
    }
    block->value_bytes_max = std::max(block->value_bytes_max, record.value.size());
    block->plain = block->plain && record.kind == PartRecord::Kind::kRow && record.number == 0 &&
                   !HasPendingStamp(record.value);
  }
  RETURN_IF_ERROR(decoder.Finish("a block of spilled writes"));
  return block;
}

// --- Builder ---

WriteRun::Builder::Builder(std::shared_ptr<File> file, size_t level) : file_(std::move(file)) {
  run_->files_.push_back(file_);
  run_->level_ = level;
}

absl::Status WriteRun::Builder::Add(absl::string_view key, size_t layer,
                                    std::optional<absl::string_view> value) {
  run_->layer_min_ = std::min(run_->layer_min_, layer);
  run_->layer_max_ = std::max(run_->layer_max_, layer);
  const bool is_new = keys_.empty() || KeyAt(keys_.size() - 1) != key;
  if (is_new && block_.size() >= kRunBlockBytes) RETURN_IF_ERROR(FinishBlock());
  PartRecord record{value ? PartRecord::Kind::kRow : PartRecord::Kind::kDeletion, key,
                    value.value_or(""), static_cast<uint32_t>(layer)};
  std::string place;
  if (record.value.size() > kSmallValueBytesMax) {
    ASSIGN_OR_RETURN(const Extent extent, Append(record.value));
    large_bytes_ += extent.size;
    storage::AppendVarint(extent.offset, &place);
    storage::AppendVarint(extent.size, &place);
    storage::AppendFixed32(extent.checksum, &place);
    record.kind = kLargeValueKind;
    record.value = place;
  }
  const size_t key_at = AppendPartRecord(record, &block_);
  if (is_new) keys_.emplace_back(key_at, key.size());
  return absl::OkStatus();
}

bool WriteRun::Builder::HasGapFor(const SortedRows& rows) const {
  const size_t next = run_->FindBlock(rows.first_key());
  return next == run_->blocks_.size() || rows.last_key() < run_->blocks_[next].first_key;
}

const Key* WriteRun::Builder::KeyBefore(absl::string_view key) const {
  const size_t next = run_->FindBlock(key);
  return next == 0 ? nullptr : &run_->blocks_[next - 1].last_key;
}

absl::Status WriteRun::Builder::Insert(const SortedRows& rows, size_t layer) {
  std::vector<BlockHandle> added;
  for (const SortedRows::Block& block : rows.blocks()) {
    ASSIGN_OR_RETURN(const Extent extent, Append(block.records));
    added.push_back({.first_key = Key(block.first_key()),
                     .last_key = Key(block.last_key()),
                     .extent = extent,
                     .bytes = extent.size,
                     .layer = layer});
  }
  for (const BlockHandle& block : added) run_->bytes_ += block.bytes;
  const auto place = static_cast<ptrdiff_t>(run_->FindBlock(rows.first_key()));
  run_->blocks_.insert(run_->blocks_.begin() + place, added.begin(), added.end());
  run_->last_read_ = nullptr;  // Its number may have changed.
  run_->layer_min_ = run_->layer_max_ = layer;
  return absl::OkStatus();
}

absl::StatusOr<bool> WriteRun::Builder::AddBlocks(Cursor* cursor,
                                                  std::optional<absl::string_view> end) {
  const WriteRun& from = cursor->run();
  const bool at_start = cursor->versions_.data() == cursor->block_->versions.data();
  if (!at_start || cursor->run_.layer_max < from.layer_max_) return false;
  const size_t first = cursor->block_->number;
  size_t next = first;
  for (; next < std::min<size_t>(from.blocks_.size(), first + kBlocksAtOnceMax); ++next) {
    const BlockHandle& block = from.blocks_[next];
    // References to the files of merges would keep ever more files open.
    if (!block.extent.file->shared || (end && absl::string_view(block.last_key) >= *end)) break;
    RETURN_IF_ERROR(FinishBlock());
    const auto owner = [](const std::shared_ptr<const File>& file) { return file.get(); };
    if (std::ranges::count(run_->files_, block.extent.file, owner) == 0) {
      run_->files_.push_back(*std::ranges::find(from.files_, block.extent.file, owner));
    }
    run_->blocks_.push_back(block);
    run_->bytes_ += block.bytes;
    work_ += kWorkOfReference;
  }
  if (next == first) return false;
  run_->layer_min_ = std::min(run_->layer_min_, from.layer_min_);
  run_->layer_max_ = std::max(run_->layer_max_, from.layer_max_);
  cursor->unread_ = {};
  cursor->last_block_ = true;
  if (next < from.blocks_.size()) cursor->Load(next);
  cursor->Next();
  return true;
}

absl::StatusOr<WriteRun::Extent> WriteRun::Builder::Append(absl::string_view bytes) {
  const Extent extent{file_.get(), file_->bytes, bytes.size(), storage::Crc32c(bytes)};
  const absl::Status written = file_->scratch->Write(file_->bytes, bytes);
  if (absl::IsResourceExhausted(written)) {
    return absl::ResourceExhaustedError(
        absl::StrCat(storage::kDiskFullPhrase, ": ", written.message()));
  }
  RETURN_IF_ERROR(written);
  file_->bytes += bytes.size();
  work_ += bytes.size();
  return extent;
}

absl::Status WriteRun::Builder::FinishBlock() {
  if (block_.empty()) return absl::OkStatus();
  BlockHandle handle;
  ASSIGN_OR_RETURN(handle.extent, Append(block_));
  std::vector<absl::string_view> keys(keys_.size());
  for (size_t i = 0; i < keys.size(); ++i) keys[i] = KeyAt(i);
  handle.filter = storage::MakeBloomFilter(keys);
  handle.first_key = Key(keys.front());
  handle.last_key = Key(keys.back());
  handle.bytes = block_.size() + std::exchange(large_bytes_, 0);
  run_->bytes_ += handle.bytes;
  run_->blocks_.push_back(std::move(handle));
  block_.clear();
  keys_.clear();
  return absl::OkStatus();
}

absl::StatusOr<SpilledRun> WriteRun::Builder::Finish() {
  RETURN_IF_ERROR(FinishBlock());
  const size_t layer_max = run_->layer_max_;
  return SpilledRun{std::move(run_), layer_max};
}

// --- Cursor ---

WriteRun::Cursor::Cursor(SpilledRun run, KeyRange range, bool backward)
    : run_(std::move(run)), range_(std::move(range)), backward_(backward) {
  const WriteRun& all = *run_.run;
  const size_t first = all.FindBlock(range_.start);
  if (range_.empty() || first == all.blocks_.size()) return;
  if (!range_.end.empty() && range_.end <= all.blocks_[first].first_key) return;
  const size_t last = all.blocks_.size() - 1;
  if (backward_) {
    Load(range_.end.empty() ? last : std::min(last, all.FindBlock(range_.end)));
  } else {
    Load(first);
  }
  Next();
}

void WriteRun::Cursor::Load(size_t number) {
  absl::StatusOr<std::shared_ptr<const Block>> block = run().ReadBlock(number);
  if (!block.ok()) {
    status_ = block.status();
    last_block_ = true;
    return;
  }
  run().last_read_ = block_ = *std::move(block);
  const std::vector<Version>& all = block_->versions;
  const auto position = [&all](absl::string_view key) {
    return static_cast<size_t>(std::ranges::lower_bound(all, key, {}, &Version::key) - all.begin());
  };
  const size_t begin = position(range_.start);
  const size_t end = range_.end.empty() ? all.size() : position(range_.end);
  unread_ = absl::MakeConstSpan(all).subspan(begin, end - begin);
  last_block_ =
      backward_ ? begin > 0 || number == 0 : end < all.size() || number + 1 == run().blocks_.size();
}

std::optional<WriteRun::PlainRows> WriteRun::Cursor::RestOfBlock() const {
  const Version& last = block_->versions.back();
  if (!block_->plain || backward_ || unread_.empty() || &unread_.back() != &last) {
    return std::nullopt;
  }
  const absl::string_view value = versions_.front().value;  // It ends the current record.
  const auto rest = static_cast<size_t>(value.data() + value.size() - block_->bytes.data());
  return PlainRows{absl::string_view(block_->bytes).substr(rest), last.key,
                   block_->value_bytes_max};
}

void WriteRun::Cursor::Next() {
  versions_ = {};
  while (versions_.empty()) {
    while (unread_.empty()) {
      if (last_block_) return;
      Load(backward_ ? block_->number - 1 : block_->number + 1);
    }
    const auto key_at = [this](size_t i) {
      return unread_[backward_ ? unread_.size() - 1 - i : i].key;
    };
    size_t count = 1;
    while (count < unread_.size() && key_at(count) == key_at(0)) ++count;
    versions_ = backward_ ? unread_.last(count) : unread_.first(count);
    unread_ = unread_.subspan(backward_ ? 0 : count, unread_.size() - count);
    while (valid() && versions_.front().layer > run_.layer_max) versions_.remove_prefix(1);
  }
}

}  // namespace txn
