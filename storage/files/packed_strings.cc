#include "storage/files/packed_strings.h"

#include <xxhash.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/files/block_writer.h"
#include "storage/files/file_limits.h"

namespace storage {
namespace {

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

// Format 1 also stores where the last entry ends.
size_t CountOffsets(size_t entries, FileFormat format) {
  return entries + (format == FileFormat::kWholeBlocks ? 1 : 0);
}

}  // namespace

void PackedStrings::Pack(StringList strings, BlockWriter* out) {
  StringList entries;
  std::vector<int64_t> codes;
  const bool has_dictionary = MakeDictionary(strings, &entries, &codes);
  AppendVarint(has_dictionary ? entries.size() : 0, out->head());
  if (has_dictionary) {
    PackedIntegers::Pack(codes, out);
    out->BeginGroup(BlockWriter::Use::kWhole, entries.size());
  } else {
    entries = std::move(strings);
  }
  PackedIntegers::Pack({entries.offsets().data(), CountOffsets(entries.size(), out->format())},
                       out);
  out->AddStrings(std::move(entries));
}

PackedStrings::PackedStrings(size_t count, HeadReader* head) {
  const size_t in_dictionary = head->TakeCount(0, count);
  if (in_dictionary > 0) codes_.emplace(count, head);
  entries_ = static_cast<uint32_t>(codes_ ? in_dictionary : count);
  offsets_ = PackedIntegers(CountOffsets(entries_, head->format()), head);
  place_ = head->TakeStrings(entries_);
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
  std::array<int64_t, kBlockRowsMax + 1> offsets;
  RETURN_IF_ERROR(body.FetchList(place_, entries_));
  RETURN_IF_ERROR(offsets_.ReadAll(body, offsets.data()));
  for (size_t first = 0; first < entries_; first += place_.step()) {
    absl::string_view slice;
    if (!body.Get(place_, first, &slice)) return body.Error();
    const size_t last = std::min<size_t>(entries_, first + place_.step()) - 1;
    for (size_t i = first; i <= last; ++i) {
      const uint64_t end = i == last ? slice.size() : Distance(offsets[first], offsets[i + 1]);
      if (!Cut(slice, Distance(offsets[first], offsets[i]), end, &out[i])) return MalformedBlock();
    }
  }
  return absl::OkStatus();
}

absl::Status PackedStrings::ReadCodes(const BlockBody& body, uint16_t* out) const {
  return codes_->ReadBelow(entries(), body, out);
}

}  // namespace storage
