#include "storage/files/block_writer.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "runtime/base/threshold.h"
#include "storage/coding.h"

namespace storage {
namespace {

// The average page has between half of this size and this size. Larger pages make a lookup slower,
// but those of long strings compress better.
constexpr runtime::Threshold kPlainPageBytes{4 << 10, 16};
constexpr runtime::Threshold kStringPageBytes{8 << 10, 32};
// A page is large enough that the sizes of its slices are a small part of it.
constexpr size_t kPageBytesOfList = 32;
// Compressing shorter strings saves a few bytes a row, and makes their scan much slower.
constexpr size_t kLongStringBytes = 16;
// The long strings of a section make up to about this number of bundles, and so do its other
// columns. None is narrower than kNarrowBundleWidth. Widths are bytes for each row.
constexpr size_t kBundlesOfKind = 4;
constexpr size_t kNarrowBundleWidth = 8;
// Long strings up to this width share one bundle, because unpacking a page slows a lookup.
constexpr size_t kJoinedStringsWidth = 192;

size_t ShiftOfPages(size_t bytes, size_t count, size_t page_bytes) {
  size_t shift = kPageShiftMax;
  while (shift > 0 && bytes << shift > page_bytes * count) --shift;
  return shift;
}

// Appends the bits from `begin` to before `end`, padded to a byte.
void AppendBits(absl::string_view packed, size_t begin, size_t end, std::string* out) {
  const size_t bytes = (end - begin + 7) / 8;
  const absl::string_view from = packed.substr(begin / 8);
  const size_t skipped = begin % 8;
  if (skipped == 0) {
    out->append(from.data(), bytes);
  } else {
    for (size_t i = 0; i < bytes; ++i) {
      const size_t next = i + 1 < from.size() ? static_cast<uint8_t>(from[i + 1]) : 0;
      out->push_back(static_cast<char>((next << 8 | static_cast<uint8_t>(from[i])) >> skipped));
    }
  }
  if (const size_t used = (end - begin) % 8; used != 0)
    out->back() = static_cast<char>(static_cast<uint8_t>(out->back()) & ((1U << used) - 1));
}

// Appends `plain` to the body, and its two sizes to `head`.
void AppendStoredBytes(absl::string_view plain, bool compresses, std::string* head,
                       std::string* body) {
  if (!compresses) body->append(plain.data(), plain.size());
  AppendVarint(plain.size(), head);
  AppendVarint(compresses ? AppendCompressed(plain, body) : plain.size(), head);
}

}  // namespace

void BlockWriter::BeginGroup(Use use, size_t count) {
  groups_.push_back({.use = use, .count = count});
}

void BlockWriter::AddList(List list, size_t bytes) {
  list.group = groups_.size() - 1;
  lists_.push_back(std::move(list));
  groups_.back().bytes += bytes;
  ++groups_.back().lists;
}

void BlockWriter::AddIntegers(size_t bits, std::string packed) {
  if (format_ == FileFormat::kWholeBlocks) {
    block_.body += packed;
    return;
  }
  const size_t bytes = packed.size();
  AddList({.bits = bits, .packed = std::move(packed)}, bytes);
}

void BlockWriter::AddStrings(StringList strings) {
  const size_t count = strings.size();
  const size_t bytes = strings.Joined(0, count).size();
  if (format_ == FileFormat::kPages) {
    groups_.back().has_long_strings = bytes >= count * kLongStringBytes;
    AddList({.strings = std::move(strings)}, bytes);
    return;
  }
  const size_t shift = ShiftOfPages(bytes, count, kStringPageBytes);
  AppendVarint(shift, head());
  for (size_t begin = 0; begin < count; begin += size_t{1} << shift) {
    const size_t end = std::min(count, begin + (size_t{1} << shift));
    const absl::string_view plain = strings.Joined(begin, end);
    AppendStoredBytes(plain, plain.size() >= (end - begin) * kLongStringBytes, head(),
                      &block_.body);
  }
}

size_t BlockWriter::BytesOfBundle(const Group& group) const {
  if (group.use == Use::kKeys) return 0;
  if (group.use == Use::kWhole) return kPlainPageBytes / 2;
  size_t all = 0;
  for (const Group& other : groups_) {
    const bool is_alike = other.use == group.use && other.count == group.count &&
                          other.has_long_strings == group.has_long_strings;
    all += is_alike ? other.bytes : 0;
  }
  if (group.has_long_strings && all <= kJoinedStringsWidth * group.count) return SIZE_MAX;
  return std::max(all / kBundlesOfKind, kNarrowBundleWidth * group.count);
}

std::vector<BlockWriter::Bundle> BlockWriter::MakeBundles() {
  // The groups that may share a bundle.
  struct Kind {
    size_t bundle_bytes = 0;
    size_t open = SIZE_MAX;  // The bundle that takes the next narrow group.
  };
  std::map<std::tuple<Use, size_t, bool>, Kind> kinds;
  std::vector<Bundle> bundles;
  for (Group& group : groups_) {
    if (group.lists == 0) continue;
    const auto [found, is_new] = kinds.try_emplace(
        {group.use, group.use == Use::kWhole ? 0 : group.count, group.has_long_strings});
    Kind& kind = found->second;
    if (is_new) kind.bundle_bytes = BytesOfBundle(group);
    const bool is_narrow = group.bytes < kind.bundle_bytes;
    if (is_narrow && kind.open != SIZE_MAX && bundles[kind.open].all.bytes < kind.bundle_bytes) {
      group.bundle = kind.open;
      bundles[kind.open].all.bytes += group.bytes;
      continue;
    }
    group.bundle = bundles.size();
    if (is_narrow) kind.open = group.bundle;
    bundles.push_back({.all = group, .is_one_page = is_narrow && group.use == Use::kWhole});
  }
  for (const List& list : lists_) bundles[groups_[list.group].bundle].lists.push_back(&list);
  return bundles;
}

void BlockWriter::AppendBundle(const Bundle& bundle, std::string* table) {
  const Group& all = bundle.all;
  const size_t page_bytes =
      std::max<size_t>(all.has_long_strings ? kStringPageBytes : kPlainPageBytes,
                       kPageBytesOfList * bundle.lists.size());
  const size_t shift =
      bundle.is_one_page ? kPageShiftMax : ShiftOfPages(all.bytes, all.count, page_bytes);
  AppendVarint(shift, table);
  AppendVarint(((all.count - 1) >> shift) + 1, table);
  std::string page;
  std::string slices;
  for (size_t begin = 0; begin < all.count; begin += size_t{1} << shift) {
    page.clear();
    slices.clear();
    for (const List* const list : bundle.lists) {
      const size_t end = std::min(groups_[list->group].count, begin + (size_t{1} << shift));
      const size_t before = slices.size();
      if (list->bits > 0) {
        AppendBits(list->packed, begin * list->bits, end * list->bits, &slices);
      } else {
        const absl::string_view strings = list->strings.Joined(begin, end);
        slices.append(strings.data(), strings.size());
      }
      AppendVarint(slices.size() - before, &page);
    }
    AppendStoredBytes(page += slices, all.has_long_strings, table, &block_.body);
  }
}

BlockBytes BlockWriter::Finish() {
  if (format_ == FileFormat::kWholeBlocks) return std::move(block_);
  const std::vector<Bundle> bundles = MakeBundles();
  std::string table(1, '\0');
  AppendVarint(bundles.size(), &table);
  for (const Bundle& bundle : bundles) AppendBundle(bundle, &table);
  if (!bundles.empty()) AppendVarint(lists_.size(), &table);
  for (const List& list : lists_) AppendVarint(groups_[list.group].bundle, &table);
  block_.head.insert(0, table);
  return std::move(block_);
}

}  // namespace storage
