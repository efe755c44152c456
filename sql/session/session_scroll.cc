// The directions of FETCH and MOVE.
#include <algorithm>
#include <cstdlib>
#include <utility>

#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/session/session_core.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

using FetchKind = syntax::Fetch::Kind;

// Returns the position that the cursor is to reach, which may be outside its rows.
int64_t FetchTarget(const Portal& cursor, const syntax::Fetch& fetch) {
  if (fetch.kind == FetchKind::kAbsolute) return fetch.count;
  return cursor.position + std::min(fetch.count, INT64_MAX - cursor.position);
}

}  // namespace

Task<absl::StatusOr<uint64_t>> Session::Core::Advance(Portal* cursor, const syntax::Fetch* fetch,
                                                      ResultSink* sink) {
  const int64_t target = FetchTarget(*cursor, *fetch);
  if (target < cursor->position) {
    co_return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                        .message = "cursor can only scan forward",
                        .hint = "Declare it with SCROLL option to enable backward scan."});
  }
  if (const auto distance = static_cast<uint64_t>(target - cursor->position); distance > 0) {
    if (fetch->kind == FetchKind::kRows) co_return co_await GiveRows(cursor, distance, sink);
    CO_RETURN_IF_ERROR((co_await GiveRows(cursor, distance, nullptr)).status());
  }
  if (sink != nullptr) {
    CO_RETURN_IF_ERROR(co_await sink->Columns(*cursor->bound.described->columns));
    if (cursor->current) CO_RETURN_IF_ERROR(co_await sink->Rows(Batch(1, *cursor->current)));
  }
  co_return cursor->current ? 1 : 0;
}

Task<absl::StatusOr<uint64_t>> Session::Core::Scroll(Portal* cursor, const syntax::Fetch* fetch,
                                                     ResultSink* sink) {
  const bool from_end = fetch->kind == FetchKind::kAbsolute && fetch->count < 0;
  int64_t target = FetchTarget(*cursor, *fetch);
  cursor->state = Portal::State::kClosed;  // After an error, it stays so.
  while (cursor->has_more && (from_end || std::ssize(cursor->read) < target)) {
    CO_RETURN_IF_ERROR(co_await ReadBatch(cursor, /*rows_wanted=*/0));
  }
  cursor->state = Portal::State::kOpen;
  const int64_t rows = std::ssize(cursor->read);
  target = std::clamp<int64_t>(from_end ? rows + 1 + target : target, 0, rows + 1);
  const int64_t origin = std::exchange(cursor->position, target);

  const int64_t step = target < origin ? -1 : 1;
  const bool only_target = fetch->kind != FetchKind::kRows || target == origin;
  int64_t next = only_target ? target : origin + step;
  const bool on_row = target >= 1 && target <= rows;
  const auto count = static_cast<uint64_t>(std::abs(target - next) + (on_row ? 1 : 0));
  if (sink == nullptr) co_return count;
  CO_RETURN_IF_ERROR(co_await sink->Columns(*cursor->bound.described->columns));
  const auto take = [&] {
    return cursor->read.CopyOf(static_cast<size_t>(std::exchange(next, next + step) - 1));
  };
  for (uint64_t left = count; left > 0;) {
    CO_ASSIGN_OR_RETURN(Batch batch, CollectBatch(left, take));
    left -= batch.size();
    CO_RETURN_IF_ERROR(co_await sink->Rows(std::move(batch)));
    CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  co_return count;
}

}  // namespace sql
