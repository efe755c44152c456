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
constexpr size_t kBlocksAtOnceMax = 256;
// Referring to a block takes about as long as writing this number of bytes.
constexpr uint64_t kWorkOfReference = 128;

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
  const auto block = std::make_shared<Block>();
  block->number = number;
  ASSIGN_OR_RETURN(block->bytes, Read(blocks_[number].extent));
  if (last_read_ != nullptr) block->versions.reserve(last_read_->versions.size() + 1);
  storage::Decoder decoder(block->bytes);
  while (!decoder.at_end() && !decoder.failed()) {
    Version version{.key = decoder.TakeBytes(), .layer = decoder.TakeVarint()};
    const auto form = static_cast<ValueForm>(decoder.TakeByte());
    version.deleted = form == ValueForm::kDeleted;
    if (form == ValueForm::kInBlock) version.value = decoder.TakeBytes();
    if (form == ValueForm::kLarge) {
      version.large_value = {blocks_[number].extent.file, decoder.TakeVarint(),
                             decoder.TakeVarint(), decoder.TakeFixed32()};
    }
    block->versions.push_back(version);
  }
  RETURN_IF_ERROR(decoder.Finish("a block of spilled writes"));
  last_read_ = block;
  return last_read_;
}

// --- Builder ---

WriteRun::Builder::Builder(std::shared_ptr<File> file, size_t level) : file_(std::move(file)) {
  run_->files_.push_back(file_);
  run_->level_ = level;
}

absl::Status WriteRun::Builder::Add(absl::string_view key, size_t layer,
                                    std::optional<absl::string_view> value) {
  if (work() == 0) run_->first_key_ = Key(key);
  run_->layer_min_ = std::min(run_->layer_min_, layer);
  run_->layer_max_ = std::max(run_->layer_max_, layer);
  const bool is_new = keys_.empty() || KeyAt(keys_.size() - 1) != key;
  if (is_new && block_.size() >= kRunBlockBytes) RETURN_IF_ERROR(FinishBlock());
  storage::AppendBytes(key, &block_);
  if (is_new) keys_.emplace_back(block_.size() - key.size(), key.size());
  storage::AppendVarint(layer, &block_);
  if (!value) {
    block_.push_back(static_cast<char>(ValueForm::kDeleted));
  } else if (value->size() <= kRunBlockBytes) {
    block_.push_back(static_cast<char>(ValueForm::kInBlock));
    storage::AppendBytes(*value, &block_);
  } else {
    ASSIGN_OR_RETURN(const Extent extent, Append(*value));
    large_bytes_ += extent.size;
    block_.push_back(static_cast<char>(ValueForm::kLarge));
    storage::AppendVarint(extent.offset, &block_);
    storage::AppendVarint(extent.size, &block_);
    storage::AppendFixed32(extent.checksum, &block_);
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> WriteRun::Builder::AddBlocks(Cursor* cursor,
                                                  std::optional<absl::string_view> end) {
  const WriteRun& from = cursor->run();
  const bool at_start = cursor->versions_.data() == cursor->block_->versions.data();
  if (!at_start || cursor->run_.layer_max < from.layer_max_) return false;
  const size_t first = cursor->block_->number;
  size_t next = first;
  for (; next < std::min(from.blocks_.size(), first + kBlocksAtOnceMax); ++next) {
    const BlockHandle& block = from.blocks_[next];
    // References to the files of merges would keep ever more files open.
    if (!block.extent.file->shared || (end && absl::string_view(block.last_key) >= *end)) break;
    if (work() == 0) run_->first_key_ = Key(cursor->key());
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
