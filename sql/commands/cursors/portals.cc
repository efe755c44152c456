#include "sql/commands/cursors/portals.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

absl::StatusOr<Portal*> Portals::Find(absl::string_view name) {
  if (const auto found = portals_.find(name); found != portals_.end()) return &found->second;
  return SqlError(sqlstate::kInvalidCursorName,
                  absl::StrCat("cursor \"", name, "\" does not exist"));
}

absl::Status Portals::CheckNameFree(absl::string_view name) const {
  if (name.empty() || !portals_.contains(name)) return absl::OkStatus();
  return SqlError(sqlstate::kDuplicateCursor, absl::StrCat("cursor \"", name, "\" already exists"));
}

bool Portals::IsReading(TableId table) const {
  return std::ranges::any_of(portals_, [table](const auto& entry) {
    const PortalReader* const reader = entry.second.reader_.get();
    return reader != nullptr && reader->plan() != nullptr &&
           std::ranges::count(reader->plan()->relations, table) > 0;
  });
}

void Portals::HideWrites(Frame* frame) {
  if (frame->session().inputs.repeating())
    return;  // The log does it, for the portals of that time.
  std::vector<PortalReader*> readers;
  for (auto& [name, portal] : portals_) {
    const bool will_read = portal.state_ == Portal::State::kNew ||
                           (portal.state_ == Portal::State::kOpen && portal.has_more_);
    if (!will_read || portal.bound_.parsed == nullptr ||
        !std::holds_alternative<syntax::Select>(portal.bound_.statement->node)) {
      continue;
    }
    if (!portal.reader().hides_writes()) readers.push_back(&portal.reader());
  }
  if (readers.empty()) return;
  BlockAction action = PortalReader::HideWrites(readers, frame->transaction());
  if (frame->block().open()) frame->block().log().Add(std::move(action));
}

Task<absl::Status> Portals::KeepHeldCursors(Frame* frame) {
  std::erase_if(portals_, [](const auto& entry) {
    return !entry.second.hold() || entry.second.state_ == Portal::State::kClosed;
  });
  // No other statement of this session runs, so the map does not change during the waits.
  for (auto& entry : portals_) {
    Portal& cursor = entry.second;
    while (cursor.has_more_)
      CO_RETURN_IF_ERROR(co_await cursor.ReadBatch(frame, /*rows_wanted=*/0));
  }
  co_return absl::OkStatus();
}

void Portals::MarkCommitted() {
  for (auto& [name, portal] : portals_) portal.committed_ = true;
}

void Portals::CloseUncommitted() {
  std::erase_if(portals_, [](const auto& entry) { return !entry.second.committed_; });
}

void Portals::CloseSince(uint64_t savepoint) {
  std::erase_if(portals_,
                [savepoint](const auto& entry) { return entry.second.savepoint_ >= savepoint; });
}

}  // namespace sql
