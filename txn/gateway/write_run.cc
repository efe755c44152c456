#include "txn/gateway/write_run.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "storage/coding.h"
#include "storage/crc32c.h"
#include "storage/faults.h"
#include "storage/store/bloom_filter.h"

namespace txn {

namespace {

constexpr size_t kRunBlockBytes = 8 << 10;

enum class ValueForm : uint8_t { kDeleted, kInBlock, kLarge };

}  // namespace

size_t WriteRun::FindBlock(const Key& key) const {
  const auto found = std::ranges::lower_bound(blocks_, key, {}, &BlockHandle::last_key);
  return static_cast<size_t>(found - blocks_.begin());
}

bool WriteRun::MayContain(const Key& key) const {
  if (key > blocks_.back().last_key || key < first_key_) return false;
  return storage::BloomFilterMayContain(blocks_[FindBlock(key)].filter, key);
}

absl::StatusOr<WriteBuffer::Value> WriteRun::ValueOf(const Version& version) const {
  if (version.deleted) return std::nullopt;
  if (version.large_value.size == 0) return std::string(version.value);
  ASSIGN_OR_RETURN(std::string value, Read(version.large_value));
  return value;
}

absl::StatusOr<std::string> WriteRun::Read(const Extent& extent) const {
  std::string bytes(extent.size, '\0');
  RETURN_IF_ERROR(file_->Read(extent.offset, absl::MakeSpan(bytes)));
  if (storage::Crc32c(bytes) == extent.checksum) return bytes;
  return absl::DataLossError("a temporary file with the transaction's writes is damaged");
}

absl::StatusOr<std::shared_ptr<const WriteRun::Block>> WriteRun::ReadBlock(size_t number) const {
  if (last_read_ != nullptr && last_read_->number == number) return last_read_;
  const auto block = std::make_shared<Block>();
  block->number = number;
  ASSIGN_OR_RETURN(block->bytes, Read(blocks_[number].extent));
  storage::Decoder decoder(block->bytes);
  while (!decoder.at_end() && !decoder.failed()) {
    Version version{.key = decoder.TakeBytes(), .layer = decoder.TakeVarint()};
    const auto form = static_cast<ValueForm>(decoder.TakeByte());
    version.deleted = form == ValueForm::kDeleted;
    if (form == ValueForm::kInBlock) version.value = decoder.TakeBytes();
    if (form == ValueForm::kLarge) {
      version.large_value = {decoder.TakeVarint(), decoder.TakeVarint(), decoder.TakeFixed32()};
    }
    block->versions.push_back(version);
  }
  RETURN_IF_ERROR(decoder.Finish("a block of spilled writes"));
  last_read_ = block;
  return last_read_;
}

// --- Builder ---

WriteRun::Builder::Builder(std::unique_ptr<runtime::ScratchFile> file, size_t level) {
  run_->file_ = std::move(file);
  run_->level_ = level;
}

absl::Status WriteRun::Builder::Add(absl::string_view key, size_t layer,
                                    const WriteBuffer::Value& value) {
  if (bytes() == 0) {
    run_->first_key_ = Key(key);
    run_->layer_min_ = layer;
  }
  run_->layer_min_ = std::min(run_->layer_min_, layer);
  layer_max_ = std::max(layer_max_, layer);
  if (keys_.empty() || keys_.back() != key) {
    if (block_.size() >= kRunBlockBytes) RETURN_IF_ERROR(FinishBlock());
    keys_.emplace_back(key);
  }
  storage::AppendBytes(key, &block_);
  storage::AppendVarint(layer, &block_);
  if (!value) {
    block_.push_back(static_cast<char>(ValueForm::kDeleted));
  } else if (value->size() <= kRunBlockBytes) {
    block_.push_back(static_cast<char>(ValueForm::kInBlock));
    storage::AppendBytes(*value, &block_);
  } else {
    ASSIGN_OR_RETURN(const Extent extent, Append(*value));
    block_.push_back(static_cast<char>(ValueForm::kLarge));
    storage::AppendVarint(extent.offset, &block_);
    storage::AppendVarint(extent.size, &block_);
    storage::AppendFixed32(extent.checksum, &block_);
  }
  return absl::OkStatus();
}

absl::StatusOr<WriteRun::Extent> WriteRun::Builder::Append(absl::string_view bytes) {
  const Extent extent{file_bytes_, bytes.size(), storage::Crc32c(bytes)};
  const absl::Status written = run_->file_->Write(file_bytes_, bytes);
  if (absl::IsResourceExhausted(written)) {
    return absl::ResourceExhaustedError(
        absl::StrCat(storage::kDiskFullPhrase, ": ", written.message()));
  }
  RETURN_IF_ERROR(written);
  file_bytes_ += bytes.size();
  return extent;
}

absl::Status WriteRun::Builder::FinishBlock() {
  BlockHandle handle;
  ASSIGN_OR_RETURN(handle.extent, Append(block_));
  handle.filter = storage::MakeBloomFilter(keys_);
  handle.last_key = std::move(keys_.back());
  run_->blocks_.push_back(std::move(handle));
  block_.clear();
  keys_.clear();
  return absl::OkStatus();
}

absl::StatusOr<SpilledRun> WriteRun::Builder::Finish() {
  RETURN_IF_ERROR(FinishBlock());
  return SpilledRun{std::move(run_), layer_max_};
}

// --- Cursor ---

WriteRun::Cursor::Cursor(SpilledRun run, KeyRange range, bool backward)
    : run_(std::move(run)), range_(std::move(range)), backward_(backward) {
  const WriteRun& all = *run_.run;
  if (!Overlap(range_, {all.first_key_, storage::KeyAfter(all.blocks_.back().last_key)})) return;
  const size_t last = all.blocks_.size() - 1;
  const Key& from = backward_ ? range_.end : range_.start;
  Load(backward_ && from.empty() ? last : std::min(last, all.FindBlock(from)));
  Next();
}

void WriteRun::Cursor::Load(size_t number) {
  absl::StatusOr<std::shared_ptr<const Block>> block = run().ReadBlock(number);
  if (!block.ok()) {
    status_ = block.status();
    last_block_ = true;
    return;
  }
  block_ = *std::move(block);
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
