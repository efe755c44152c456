#include "sql/engine/types/internal_error.h"

#include <array>
#include <atomic>
#include <string>

#include "absl/debugging/stacktrace.h"
#include "absl/debugging/symbolize.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

std::atomic<uint64_t> internal_errors = 0;

// Clients see this text, so it has function names and no addresses.
std::string CallStack() {
  constexpr int kFramesMax = 48;
  std::array<void*, kFramesMax> frames{};
  const auto depth = static_cast<size_t>(absl::GetStackTrace(frames.data(), kFramesMax, 0));
  std::string stack;
  for (size_t i = 0; i < depth; ++i) {
    char name[160];
    // A return address points behind the call, which may be the start of the next function.
    const bool known = absl::Symbolize(static_cast<char*>(frames[i]) - 1, name, sizeof(name));
    if (known && absl::StartsWith(name, "std::")) continue;
    absl::StrAppend(&stack, stack.empty() ? "" : " < ", known ? name : "?");
  }
  return stack;
}

}  // namespace

absl::Status InternalError(absl::string_view what) {
  ++internal_errors;
  return SqlError({.sqlstate = sqlstate::kInternalError,
                   .message = absl::StrCat("internal error: ", what),
                   .detail = CallStack(),
                   .hint = "This is a bug in Isochron. Please report it with the statement."});
}

uint64_t InternalErrorCount() { return internal_errors; }

void BrokenInvariant(absl::string_view what) {
  absl::Status* const error = internal::guarded_error;
  CHECK(error != nullptr) << what << ", in " << CallStack();
  if (error->ok()) *error = sql::InternalError(what);
}

}  // namespace sql
