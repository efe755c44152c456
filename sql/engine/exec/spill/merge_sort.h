// A stable merge sort. Unlike std::stable_sort(), it can be interrupted.
#ifndef SQL_ENGINE_EXEC_SPILL_MERGE_SORT_H_
#define SQL_ENGINE_EXEC_SPILL_MERGE_SORT_H_

#include <algorithm>
#include <cstddef>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"

namespace sql {

// It is stable, and fast if each entry is near its place.
template <typename Entry, typename Less>
void InsertionSort(absl::Span<Entry> entries, const Less& less) {
  for (size_t i = 1; i < entries.size(); ++i) {
    const Entry entry = entries[i];
    size_t place = i;
    for (; place > 0 && less(entry, entries[place - 1]); --place)
      entries[place] = entries[place - 1];
    entries[place] = entry;
  }
}

// `spare` has room for half of the entries.
template <typename Entry, typename Less>
absl::Status MergeSort(absl::Span<Entry> entries, Entry* spare, const Less& less) {
  constexpr size_t kInsertedMax = 7;
  if (entries.size() <= kInsertedMax) {
    InsertionSort(entries, less);
    return absl::OkStatus();
  }
  const size_t half = entries.size() / 2;
  RETURN_IF_ERROR(MergeSort(entries.first(half), spare, less));
  RETURN_IF_ERROR(MergeSort(entries.subspan(half), spare, less));
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (!less(entries[half], entries[half - 1])) return absl::OkStatus();
  std::copy_n(entries.begin(), half, spare);
  for (size_t left = 0, right = half, out = 0; left < half; ++out) {
    if (out % 256 == 255) RETURN_IF_ERROR(runtime::CheckInterrupt());
    const bool from_right = right < entries.size() && less(entries[right], spare[left]);
    // The processor cannot foresee the result, so the code does not branch on it.
    entries[out] = *(from_right ? entries.data() + right : spare + left);
    right += static_cast<size_t>(from_right);
    left += static_cast<size_t>(!from_right);
  }
  return absl::OkStatus();
}

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_MERGE_SORT_H_
