// The size limit of one value. A function whose result can be much larger than its arguments checks
// the limit before it allocates, so that a single call cannot exhaust the memory of a node.
#ifndef SQL_ENGINE_TYPES_VALUE_LIMIT_H_
#define SQL_ENGINE_TYPES_VALUE_LIMIT_H_

#include <cstddef>
#include <initializer_list>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"

namespace sql {

inline constexpr size_t kValueBytesMax = size_t{256} << 20;

// Fails with 54000 if `bytes` exceeds the limit.
absl::Status CheckValueBytes(size_t bytes);

// Appends `parts` to `text`, or fails with 54000 if the result would exceed the limit.
absl::Status AppendLimited(std::string* text, std::initializer_list<absl::string_view> parts);

// Collects the elements of an array within the limit.
class ArrayBuilder {
 public:
  absl::Status Add(Datum element);
  absl::Status AddCopies(const Datum& element, size_t count);
  // A null array adds nothing.
  absl::Status AddElementsOf(const Datum& array);

  Array Finish() { return std::move(array_); }

 private:
  absl::Status Count(const Datum& element, size_t count);

  Array array_;
  size_t bytes_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_VALUE_LIMIT_H_
