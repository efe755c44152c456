#include "storage/files/block_bytes.h"

#include <algorithm>

#include "storage/crc32c.h"
#include "storage/files/file_limits.h"

namespace storage {

static_assert(size_t{1} << kPageShiftMax == kBlockRowsMax);

void SealBlock(BlockBytes* block) {
  const absl::string_view body = block->body;
  std::string checksums;
  const HeadReader head(block->head);
  if (head.format() == FileFormat::kWholeBlocks)
    AppendFixed32(MaskCrc32c(Crc32c(body)), &checksums);
  for (const PageEntry& page : head.pages()) {
    const size_t offset = std::min<size_t>(page.bytes.offset, body.size());
    AppendFixed32(MaskCrc32c(Crc32c(body.substr(offset, page.bytes.stored))), &checksums);
  }
  block->head += checksums;
  AppendFixed32(MaskCrc32c(Crc32c(block->head)), &block->head);
}

// --- Heads ---

HeadReader::HeadReader(absl::string_view head) : Decoder(head) {
  // A head of format 1 begins with its number of rows, which is not 0.
  if (head.empty() || head.front() != '\0') return;
  TakeByte();
  layout_.format = FileFormat::kPages;
  TakeBundles();
}

void HeadReader::TakeBundles() {
  // Each bundle and each list takes at least a byte.
  bundles_.resize(TakeCount(0, rest().size()));
  for (Bundle& bundle : bundles_) {
    bundle.first_page = static_cast<uint32_t>(layout_.pages.size());
    bundle.shift = static_cast<uint8_t>(TakeCount(0, kPageShiftMax));
    bundle.pages = static_cast<uint32_t>(TakeCount(1, kBlockRowsMax));
    for (size_t i = 0; i < bundle.pages && ok(); ++i)
      layout_.pages.push_back({.bytes = TakeStoredBytes()});
  }
  if (bundles_.empty() || !ok()) return;
  lists_.resize(TakeCount(0, rest().size()));
  for (BundledList& list : lists_) {
    list.bundle = static_cast<uint32_t>(TakeCount(0, bundles_.size() - 1));
    list.slice = bundles_[list.bundle].lists++;
  }
  for (const Bundle& bundle : bundles_) {
    Require(bundle.lists > 0);
    for (size_t i = 0; i < bundle.pages; ++i)
      layout_.pages[bundle.first_page + i].slices = bundle.lists;
  }
}

size_t HeadReader::TakeCount(size_t min, size_t max) {
  const uint64_t count = TakeVarint();
  Require(count >= min && count <= max);
  return ok() ? count : min;
}

StoredBytes HeadReader::TakeFromBody(size_t stored, size_t plain) {
  Require(stored <= kBlockPartBytesMax - layout_.bytes);
  if (!ok()) return {};
  const size_t offset = std::exchange(layout_.bytes, layout_.bytes + stored);
  return {static_cast<uint32_t>(offset), static_cast<uint32_t>(stored),
          static_cast<uint32_t>(plain)};
}

StoredBytes HeadReader::TakeStoredBytes() {
  // In format 1, only strings count.
  const size_t plain_max = format() == FileFormat::kPages ? kBlockPartBytesMax : kBlockRowBytesMax;
  const size_t plain = TakeCount(0, plain_max - plain_bytes_);
  plain_bytes_ += plain;
  return TakeFromBody(TakeCount(0, plain), plain);
}

ListPlace HeadReader::TakeBundledList(size_t count) {
  Require(next_list_ < lists_.size());
  if (!ok()) return {};
  const BundledList& list = lists_[next_list_++];
  const Bundle& bundle = bundles_[list.bundle];
  Require(((count - 1) >> bundle.shift) + 1 == bundle.pages);
  return {
      .page = bundle.first_page, .slice = list.slice, .shift = bundle.shift, .in_one_page = false};
}

ListPlace HeadReader::TakeIntegers(size_t count, size_t bytes) {
  if (format() == FileFormat::kPages) return TakeBundledList(count);
  layout_.slices.push_back(TakeFromBody(bytes, bytes));
  // The offsets of strings have one element more than a block has rows.
  return {.slice = static_cast<uint32_t>(layout_.slices.size() - 1), .shift = kPageShiftMax + 1};
}

ListPlace HeadReader::TakeStrings(size_t count) {
  if (format() == FileFormat::kPages) return TakeBundledList(count);
  const ListPlace place = {.slice = static_cast<uint32_t>(layout_.slices.size()),
                           .shift = static_cast<uint8_t>(TakeCount(0, kPageShiftMax))};
  for (size_t begin = 0; begin < count && ok(); begin += place.step())
    layout_.slices.push_back(TakeStoredBytes());
  return place;
}

BodyLayout HeadReader::TakeLayout() {
  Require(next_list_ == lists_.size());
  if (format() == FileFormat::kWholeBlocks) {
    const auto bytes = static_cast<uint32_t>(layout_.bytes);
    layout_.pages.push_back({.bytes = {.stored = bytes, .plain = bytes}});
  }
  for (PageEntry& page : layout_.pages) page.checksum = TakeFixed32();
  layout_.pages.shrink_to_fit();
  return std::move(layout_);
}

// --- Bodies ---

bool BlockBody::FetchPages(size_t first, size_t count) const {
  for (size_t begin = first; begin < first + count; ++begin) {
    if (pages_[begin] != nullptr) continue;
    if (!failure_.ok()) return false;
    size_t end = begin + 1;
    while (end < first + count && pages_[end] == nullptr) ++end;
    const size_t owned = owners_.size();
    owners_.resize(owned + end - begin);
    failure_ = fetch_(begin, absl::MakeSpan(owners_).subspan(owned));
    if (!failure_.ok()) return false;
    for (size_t i = begin; i < end; ++i) pages_[i] = owners_[owned + i - begin].get();
  }
  return true;
}

absl::Status BlockBody::FetchList(const ListPlace& list, size_t count) const {
  const size_t pages = list.in_one_page ? 1 : ((count - 1) >> list.shift) + 1;
  return FetchPages(list.page, pages) ? absl::OkStatus() : failure_;
}

absl::Status BlockBody::FetchAll() const {
  return FetchPages(0, pages_.size()) ? absl::OkStatus() : failure_;
}

// Slices of eight integers or more end with a byte, so they are joined without shifting.
bool BlockBody::MayJoin(const ListPlace& list, size_t count) const {
  return lists_.cache != nullptr && !list.in_one_page && list.step() >= 8 && count > list.step();
}

std::shared_ptr<const JoinedList> BlockBody::FindJoined(const ListPlace& list, size_t count) const {
  return MayJoin(list, count) ? lists_.cache->FindList(lists_.block, list) : nullptr;
}

void BlockBody::OfferJoined(const ListPlace& list, size_t count) const {
  if (!lists_.fills || !MayJoin(list, count)) return;
  absl::string_view slice;
  // The copy of a list that fills much of its pages would take room, and save few lookups.
  if (!Get(list, 0, &slice) || 2 * slice.size() > pages_[list.page]->MemoryBytes()) return;
  JoinedList joined;
  joined.padded.reserve(((slice.size() * count) >> list.shift) + 1 + Page::kPadding);
  for (size_t first = 0; first < count; first += list.step()) {
    if (!Get(list, first, &slice)) return;
    joined.padded.append(slice.data(), slice.size());
  }
  joined.padded.append(Page::kPadding, '\0');
  lists_.cache->KeepList(lists_.block, list, std::move(joined));
}

}  // namespace storage
