// RowCutter: tells the builder of a row file where the parts of a key and of a value lie.
//
// Guarantees:  a cutter only gives advice. It decides how small a block is and which columns it
//              has. Every row comes back exactly, whatever the cutter says, and no reader needs it.
// Owner:       sql/engine/rows has the cutter of SQL rows. A cutter has no state, and serves any
//              thread.
#ifndef STORAGE_FILES_ROW_CUTTER_H_
#define STORAGE_FILES_ROW_CUTTER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "storage/files/field.h"

namespace storage {

struct KeyCut {
  // Rows of one family share a section of their block, and so its columns.
  uint64_t family = 0;
  // The number of bytes at each end of the key that hold values of a fixed size. They may overlap.
  size_t front_bytes = SIZE_MAX;
  size_t back_bytes = 0;
};

class RowCutter {
 public:
  virtual ~RowCutter() = default;

  virtual KeyCut CutKey(absl::string_view key) const = 0;
  // Appends the fields of `value`, whose tags should ascend. If they do not describe exactly its
  // bytes, the value is stored as the one field kWholeValue.
  virtual void CutValue(absl::string_view value, std::vector<FieldCut>* fields) const = 0;
  // Returns the start of `key` that all keys of its index share, including those of the rows that
  // are interleaved in it. A writer may end its file where that changes.
  virtual absl::string_view IndexOf(absl::string_view /*key*/) const { return {}; }
};

}  // namespace storage

#endif  // STORAGE_FILES_ROW_CUTTER_H_
