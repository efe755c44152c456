#include "storage/files/packed_strings.h"

#include <xxhash.h>

#include <algorithm>
#include <array>
#include <bit>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "storage/coding.h"
#include "storage/files/file_limits.h"

namespace storage {
namespace {

// The average page has between half of this size and this size. Larger pages compress better, and
// make a lookup slower.
constexpr runtime::Threshold kStringPageBytes{8 << 10, 32};
constexpr size_t kPageShiftMax = std::bit_width(kBlockRowsMax - 1);

// Returns false if more than a quarter of the strings differ.
bool MakeDictionary(const StringList& strings, StringList* entries, std::vector<int64_t>* codes) {
  const size_t entries_max = strings.size() / 4;
  // A hash table of the entries' numbers plus one. It is at most a quarter full.
  std::array<uint16_t, kBlockRowsMax> slots = {};
  codes->reserve(strings.size());
  for (size_t i = 0; i < strings.size(); ++i) {
    const absl::string_view string = strings[i];
    size_t slot = XXH3_64bits(string.data(), string.size()) % slots.size();
    while (slots[slot] != 0 && (*entries)[slots[slot] - 1] != string)
      slot = (slot + 1) % slots.size();
    if (slots[slot] == 0) {
      if (entries->size() == entries_max) return false;
      entries->Add(string);
      slots[slot] = static_cast<uint16_t>(entries->size());
    }
    codes->push_back(slots[slot] - 1);
  }
  return true;
}

void PackEntries(const StringList& entries, BlockBytes* out) {
  const size_t count = entries.size();
  const size_t bytes = entries.Joined(0, count).size();
  size_t shift = kPageShiftMax;
  while (shift > 0 && bytes << shift > kStringPageBytes * count) --shift;
  PackedIntegers::Pack(entries.offsets(), out);
  AppendVarint(shift, &out->head);
  const size_t step = size_t{1} << shift;
  for (size_t begin = 0; begin < count; begin += step) {
    const size_t end = std::min(count, begin + step);
    out->AppendPage(entries.Joined(begin, end), end - begin);
  }
}

}  // namespace

void PackedStrings::Pack(const StringList& strings, BlockBytes* out) {
  StringList entries;
  std::vector<int64_t> codes;
  const bool has_dictionary = MakeDictionary(strings, &entries, &codes);
  AppendVarint(has_dictionary ? entries.size() : 0, &out->head);
  if (has_dictionary) PackedIntegers::Pack(codes, out);
  PackEntries(has_dictionary ? entries : strings, out);
}

PackedStrings::PackedStrings(size_t count, HeadReader* head) {
  const size_t in_dictionary = head->TakeCount(0, count);
  if (in_dictionary > 0) codes_.emplace(count, head);
  offsets_ = PackedIntegers((codes_ ? in_dictionary : count) + 1, head);
  page_shift_ = static_cast<uint32_t>(head->TakeCount(0, kPageShiftMax));
  first_page_ = static_cast<uint32_t>(head->page_count());
  uint32_t start = 0;
  for (size_t begin = 0; begin < entries() && head->ok(); begin += size_t{1} << page_shift_)
    start += head->TakePage(start);
}

absl::Status PackedStrings::ReadAll(const BlockBody& body, absl::string_view* out) const {
  if (!codes_) return ReadEntries(body, out);
  std::vector<absl::string_view> dictionary(entries());
  std::array<uint16_t, kBlockRowsMax> codes;
  RETURN_IF_ERROR(ReadEntries(body, dictionary.data()));
  RETURN_IF_ERROR(ReadCodes(body, codes.data()));
  for (size_t i = 0, count = size(); i < count; ++i) out[i] = dictionary[codes[i]];
  return absl::OkStatus();
}

absl::Status PackedStrings::ReadEntries(const BlockBody& body, absl::string_view* out) const {
  for (size_t i = 0, count = entries(); i < count; ++i) {
    if (!EntryAt(body, i, &out[i])) return MalformedBlock();
  }
  return absl::OkStatus();
}

absl::Status PackedStrings::ReadCodes(const BlockBody& body, uint16_t* out) const {
  return codes_->ReadBelow(entries(), body, out);
}

}  // namespace storage
