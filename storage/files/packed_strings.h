// PackedStrings: a list of strings in a block.
//
// The list stores entries, in slices of a few kilobytes, so reading one string unpacks one slice.
// If few strings differ, the entries are a dictionary, and each string is the number of its entry.
// The views that a list returns live as long as the block.
#ifndef STORAGE_FILES_PACKED_STRINGS_H_
#define STORAGE_FILES_PACKED_STRINGS_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/files/block_bytes.h"
#include "storage/files/packed_integers.h"
#include "storage/files/string_list.h"

namespace storage {

class PackedStrings {
 public:
  // `strings` must not be empty.
  static void Pack(StringList strings, BlockWriter* out);
  PackedStrings(size_t count, HeadReader* head);

  size_t size() const { return codes_ ? codes_->size() : entries(); }
  // Returns false for the body's Error().
  bool At(const BlockBody& body, size_t index, absl::string_view* string) const {
    auto entry = static_cast<int64_t>(index);
    if (codes_ && !codes_->At(body, index, &entry)) return false;
    return static_cast<size_t>(entry) < entries_ &&
           EntryAt(body, static_cast<size_t>(entry), string);
  }
  // Writes size() strings to `out`.
  absl::Status ReadAll(const BlockBody& body, absl::string_view* out) const;

  bool has_dictionary() const { return codes_.has_value(); }
  size_t entries() const { return entries_; }
  // Writes entries() strings to `out`.
  absl::Status ReadEntries(const BlockBody& body, absl::string_view* out) const;
  // Writes the number of each string's entry to `out`. The list must have a dictionary.
  absl::Status ReadCodes(const BlockBody& body, uint16_t* out) const;

 private:
  [[gnu::always_inline]] bool EntryAt(const BlockBody& body, size_t entry,
                                      absl::string_view* string) const {
    absl::string_view slice;
    int64_t first = 0;
    int64_t own = 0;
    int64_t next = 0;
    const bool is_last = entry + 1 == entries_ || place_.PlaceInSlice(entry + 1) == 0;
    if (!body.Get(place_, entry, &slice) ||
        !offsets_.At(body, entry - place_.PlaceInSlice(entry), &first) ||
        !offsets_.At(body, entry, &own) || (!is_last && !offsets_.At(body, entry + 1, &next))) {
      return false;
    }
    return Cut(slice, Distance(first, own), is_last ? slice.size() : Distance(first, next), string);
  }
  static uint64_t Distance(int64_t from, int64_t to) {
    return static_cast<uint64_t>(to) - static_cast<uint64_t>(from);
  }
  static bool Cut(absl::string_view slice, uint64_t begin, uint64_t end,
                  absl::string_view* string) {
    if (begin > end || end > slice.size()) return false;
    *string = {slice.data() + begin, end - begin};
    return true;
  }

  std::optional<PackedIntegers> codes_;
  PackedIntegers offsets_;  // Where each entry starts among all entries.
  ListPlace place_;
  uint32_t entries_ = 0;
};

}  // namespace storage

#endif  // STORAGE_FILES_PACKED_STRINGS_H_
