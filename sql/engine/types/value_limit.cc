#include "sql/engine/types/value_limit.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/admission/memory_watch.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/large_values.h"
#include "sql/engine/types/memory_error.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {
namespace {

// Checks once in every 4 KiB, so a loop that builds a value needs no check of its own.
absl::Status CheckInterruptOnGrowth(size_t before, size_t after) {
  constexpr size_t kStepBytes = 4096;
  return before / kStepBytes == after / kStepBytes ? absl::OkStatus() : runtime::CheckInterrupt();
}

}  // namespace

absl::Status CheckValueBytes(size_t bytes) {
  if (bytes <= kValueBytesMax) {
    NoteValueBytes(bytes, 2);  // The buffer of a growing value doubles.
    constexpr size_t kClaimedBytesMin = 1 << 20;
    const bool fits = bytes < kClaimedBytesMin || runtime::MemoryWatch::MakeRoomForValue(bytes);
    return fits ? absl::OkStatus() : NodeOutOfMemory();
  }
  return SqlError({.sqlstate = sqlstate::kLimitExceeded,
                   .message = "requested length too large",
                   .detail = absl::StrCat("A value may take at most ", kValueBytesMax, " bytes.")});
}

absl::Status AppendLimited(std::string* text, std::initializer_list<absl::string_view> parts) {
  size_t bytes = text->size();
  for (const absl::string_view part : parts) bytes += part.size();
  RETURN_IF_ERROR(CheckValueBytes(bytes));
  RETURN_IF_ERROR(CheckInterruptOnGrowth(text->size(), bytes));
  if (bytes > text->capacity()) text->reserve(std::max(bytes, 2 * text->capacity()));
  for (const absl::string_view part : parts) text->append(part.data(), part.size());
  return absl::OkStatus();
}

absl::Status ArrayBuilder::Count(const Datum& element, size_t count) {
  size_t bytes = element.bytes();
  // The text of a numeric can be much longer than its memory, and the array may be printed.
  if (element.kind() == Datum::Kind::kDecimal) {
    bytes += static_cast<size_t>(element.decimal().scale()) + 2 * element.decimal().heap_bytes();
  }
  RETURN_IF_ERROR(CheckInterruptOnGrowth(bytes_, bytes_ + bytes * count));
  bytes_ += bytes * count;
  return CheckValueBytes(bytes_);
}

absl::Status ArrayBuilder::Add(Datum element) {
  RETURN_IF_ERROR(Count(element, 1));
  array_.elements.push_back(std::move(element));
  return absl::OkStatus();
}

absl::Status ArrayBuilder::AddCopies(const Datum& element, size_t count) {
  RETURN_IF_ERROR(Count(element, count));
  array_.elements.insert(array_.elements.end(), count, element);
  return absl::OkStatus();
}

absl::Status ArrayBuilder::AddElementsOf(const Datum& array) {
  if (array.is_null()) return absl::OkStatus();
  const Row& added = array.array().elements;
  for (const Datum& element : added) RETURN_IF_ERROR(Count(element, 1));
  array_.elements.insert(array_.elements.end(), added.begin(), added.end());
  return absl::OkStatus();
}

}  // namespace sql
