// StringList: collects the strings that are to be packed into a block.
#ifndef STORAGE_FILES_STRING_LIST_H_
#define STORAGE_FILES_STRING_LIST_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace storage {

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

}  // namespace storage

#endif  // STORAGE_FILES_STRING_LIST_H_
