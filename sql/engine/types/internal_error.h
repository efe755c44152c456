// Internal errors: a broken invariant of planning or evaluation ends the statement with XX000.
//
// Code that returns a status returns InternalError(). Code that cannot, such as an accessor of
// Datum or a comparator, calls BrokenInvariant() and continues with a harmless value. The innermost
// Guarded() call on the same thread then discards the result and returns the error:
//
//   RETURN_IF_ERROR(Guarded([&] { order.Sort(&rows); }));
//
// Guarantees:  a result computed after a broken invariant never leaves Guarded(). Outside of any
//              Guarded() call the process stops, as it does for a failed CHECK.
// Rules:       guarded work does not wait and changes only state that ends with the statement.
//              Invariants of stored data, the log and the protocol use CHECK.
// Concurrency: any thread.
#ifndef SQL_ENGINE_TYPES_INTERNAL_ERROR_H_
#define SQL_ENGINE_TYPES_INTERNAL_ERROR_H_

#include <cstdint>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace sql {

// XX000, with the names of the calling functions as its detail.
absl::Status InternalError(absl::string_view what);
// The number of internal errors in this process. Tests and simulations require zero.
uint64_t InternalErrorCount();

void BrokenInvariant(absl::string_view what);

namespace internal {
// Where the innermost Guarded() call of this thread keeps its first error.
inline constinit thread_local absl::Status* guarded_error = nullptr;
}  // namespace internal

// `work` returns absl::Status, absl::StatusOr or void. For void, Guarded() returns a status.
template <typename Work>
auto Guarded(const Work& work) {
  absl::Status error;
  absl::Status* const outer = std::exchange(internal::guarded_error, &error);
  if constexpr (std::is_void_v<decltype(work())>) {
    work();
    internal::guarded_error = outer;
    return error;
  } else {
    auto result = work();
    internal::guarded_error = outer;
    if (!error.ok()) [[unlikely]]
      result = std::move(error);
    return result;
  }
}

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_INTERNAL_ERROR_H_
