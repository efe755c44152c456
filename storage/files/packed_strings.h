// PackedStrings: a list of strings in a block.
//
// The list stores entries, in pages of a few kilobytes, so reading one string unpacks one page. If
// few strings differ, the entries are a dictionary, and each string is the number of its entry.
// The views that a list returns live as long as the block.
#ifndef STORAGE_FILES_PACKED_STRINGS_H_
#define STORAGE_FILES_PACKED_STRINGS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/files/block_bytes.h"
#include "storage/files/packed_integers.h"

namespace storage {

// Collects the strings that are to be packed.
class StringList {
 public:
  size_t size() const { return offsets_.size() - 1; }
  absl::string_view operator[](size_t index) const { return Joined(index, index + 1); }
  // The bytes of the strings from `begin` to before `end`.
  absl::string_view Joined(size_t begin, size_t end) const {
    return {bytes_.data() + offsets_[begin], static_cast<size_t>(offsets_[end] - offsets_[begin])};
  }
  // Where each string starts, and where the last one ends.
  const std::vector<int64_t>& offsets() const { return offsets_; }

  void Add(absl::string_view string) {
    bytes_.append(string.data(), string.size());
    offsets_.push_back(static_cast<int64_t>(bytes_.size()));
  }
  // Adds empty strings until there are `count`.
  void PadTo(size_t count) { offsets_.resize(count + 1, static_cast<int64_t>(bytes_.size())); }

 private:
  std::string bytes_;
  std::vector<int64_t> offsets_ = {0};
};

class PackedStrings {
 public:
  // `strings` must not be empty.
  static void Pack(const StringList& strings, BlockBytes* out);
  PackedStrings(size_t count, HeadReader* head);

  size_t size() const { return codes_ ? codes_->size() : entries(); }
  // Returns false if the block is malformed.
  bool At(const BlockBody& body, size_t index, absl::string_view* string) const {
    if (codes_) index = static_cast<size_t>(codes_->At(body, index));
    return index < entries() && EntryAt(body, index, string);
  }
  // Writes size() strings to `out`.
  absl::Status ReadAll(const BlockBody& body, absl::string_view* out) const;

  bool has_dictionary() const { return codes_.has_value(); }
  size_t entries() const { return offsets_.size() - 1; }
  // Writes entries() strings to `out`.
  absl::Status ReadEntries(const BlockBody& body, absl::string_view* out) const;
  // Writes the number of each string's entry to `out`. The list must have a dictionary.
  absl::Status ReadCodes(const BlockBody& body, uint16_t* out) const;

 private:
  [[gnu::always_inline]] bool EntryAt(const BlockBody& body, size_t entry,
                                      absl::string_view* string) const {
    const size_t number = first_page_ + (entry >> page_shift_);
    const StringPage& page = body.page(number);
    const char* const data = body.PageData(number);
    const uint64_t begin = static_cast<uint64_t>(offsets_.At(body, entry)) - page.start;
    const uint64_t end = static_cast<uint64_t>(offsets_.At(body, entry + 1)) - page.start;
    if (data == nullptr || begin > end || end > page.plain_bytes) return false;
    *string = {data + begin, end - begin};
    return true;
  }

  std::optional<PackedIntegers> codes_;
  PackedIntegers offsets_;
  uint32_t first_page_ = 0;
  uint32_t page_shift_ = 0;  // A page has two to the power of this number of entries.
};

}  // namespace storage

#endif  // STORAGE_FILES_PACKED_STRINGS_H_
