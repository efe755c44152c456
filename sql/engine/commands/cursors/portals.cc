#include "sql/engine/commands/cursors/portals.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/attempt_cursors.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

struct Portals::OfAttempt final : AttemptCursors {
  static OfAttempt& In(SqlTransaction* attempt) {
    if (attempt->cursors() == nullptr) attempt->KeepCursors(std::make_unique<OfAttempt>());
    return *static_cast<OfAttempt*>(attempt->cursors());
  }

  // Lets WHERE CURRENT OF tell the moves of rows after this moment from the earlier ones.
  static void NoteOpening(SqlTransaction* attempt, const std::string& name, bool locks_rows,
                          bool by_routine) {
    OfAttempt& own = In(attempt);
    own.openings[name] = {.mark = attempt->has_deletions() ? attempt->TakeMarkNumber() : 0,
                          .by_routine = by_routine};
    if (!locks_rows && attempt->isolation() == Isolation::kReadCommitted)
      own.openings[name].snapshot = attempt->reader().query_snapshot();
    if (own.openings.size() <= 2 * own.openings_kept) return;
    std::erase_if(own.openings, [&own](const auto& entry) {
      return entry.second.by_routine && !own.portals.contains(entry.first);
    });
    own.openings_kept = own.openings.size();
  }

  Saved Save() override { return opened; }
  // Closes the cursors that were opened after the savepoint.
  void RollBackTo(const Saved& saved) override {
    const auto mark = Unpack<uint64_t>(saved);
    std::erase_if(portals, [mark](const auto& entry) { return entry.second.savepoint_ >= mark; });
  }

  ByName portals;
  size_t openings_kept = 0;  // How many were left when the closed ones were last dropped.
};

Portals::OfAttempt* Portals::CursorsOfAttempt(const Frame& frame) {
  SqlTransaction* const attempt =
      frame.transaction() != nullptr ? frame.transaction() : frame.block().transaction();
  return attempt != nullptr ? static_cast<OfAttempt*>(attempt->cursors()) : nullptr;
}

absl::StatusOr<Portal*> Portals::Find(const Frame& frame, absl::string_view name) {
  if (OfAttempt* const own = CursorsOfAttempt(frame)) {
    if (const auto found = own->portals.find(name); found != own->portals.end())
      return &found->second;
  }
  return Find(name);
}

absl::StatusOr<Portal*> Portals::Find(absl::string_view name) {
  if (const auto found = portals_.find(name); found != portals_.end()) return &found->second;
  return SqlError(sqlstate::kInvalidCursorName,
                  absl::StrCat("cursor \"", name, "\" does not exist"));
}

void Portals::ForEach(const Frame& frame,
                      absl::FunctionRef<void(const std::string&, const Portal&)> visit) const {
  for (const auto& [name, portal] : portals_) visit(name, portal);
  if (const OfAttempt* const own = CursorsOfAttempt(frame)) {
    for (const auto& [name, portal] : own->portals) visit(name, portal);
  }
}

absl::Status Portals::CheckNameFree(const Frame& frame, absl::string_view name) const {
  if (name.empty()) return absl::OkStatus();
  const OfAttempt* const own = CursorsOfAttempt(frame);
  // The client may have taken the name after the step that is being repeated.
  const bool is_taken = (portals_.contains(name) && !frame.session().inputs.repeating()) ||
                        (own != nullptr && own->portals.contains(name));
  if (!is_taken) return absl::OkStatus();
  return SqlError(sqlstate::kDuplicateCursor, absl::StrCat("cursor \"", name, "\" already exists"));
}

std::string Portals::NewName(const Frame& frame) const {
  const OfAttempt* const own = CursorsOfAttempt(frame);
  for (uint64_t number = own != nullptr ? own->opened + 1 : 1;; ++number) {
    std::string name = absl::StrCat("<unnamed portal ", number, ">");
    if (CheckNameFree(frame, name).ok()) return name;
  }
}

bool Portals::IsReading(const Frame& frame, TableId table, bool as_partition) const {
  bool is_reading = false;
  ForEach(frame, [&](const std::string&, const Portal& portal) {
    const QueryRun* const run = portal.reader_ != nullptr ? portal.reader_->run() : nullptr;
    if (run == nullptr || is_reading) return;
    is_reading = std::ranges::count(run->plan().relations, table) > 0 ||
                 (as_partition && run->partitions().Has(table, frame));
  });
  return is_reading;
}

// --- Cursors ---

Task<absl::Status> Portals::Open(Frame* frame, std::string name, BoundStatement query,
                                 Portal::Options options) {
  CO_ASSIGN_OR_RETURN(Portal cursor, co_await Portal::Open(frame, std::move(query), options));
  // A routine in the query may have taken the name.
  CO_RETURN_IF_ERROR(CheckNameFree(*frame, name));
  const bool locks_rows = cursor.description()->locks_rows;
  SqlTransaction* const attempt = frame->transaction();
  if (attempt == nullptr) {
    SqlTransaction* const of_block = frame->block().transaction();
    if (of_block != nullptr && !of_block->is_snapshot() &&
        !cursor.description()->cursor_keys.empty()) {
      BlockAction note{.apply = [name, locks_rows](SqlTransaction* each) {
        OfAttempt::NoteOpening(each, name, locks_rows, /*by_routine=*/false);
      }};
      note.apply(of_block);
      frame->block().log().Add(std::move(note));
    }
    Add(std::move(name), std::move(cursor));
    co_return absl::OkStatus();
  }
  // The block logs a step only after its transaction has begun.
  if (frame->block().open() && !options.pinned) attempt->Begin();
  OfAttempt& own = OfAttempt::In(attempt);
  cursor.savepoint_ = own.opened++;
  own.portals.emplace(name, std::move(cursor));
  OfAttempt::NoteOpening(attempt, name, locks_rows, /*by_routine=*/true);
  co_return absl::OkStatus();
}

bool Portals::NeedsStep(const Frame& frame, const std::string& name) const {
  if (frame.transaction() != nullptr || !frame.block().open()) return false;
  if (!name.empty() && portals_.contains(name)) return false;
  const OfAttempt* const own = CursorsOfAttempt(frame);
  return (own != nullptr && own->opened > 0) || !frame.block().loss().ok();
}

absl::Status Portals::NoteUse(const Frame& frame, const std::string& name) const {
  const OfAttempt* const own = CursorsOfAttempt(frame);
  if (frame.transaction() == nullptr || (own != nullptr && own->portals.contains(name))) {
    return absl::OkStatus();
  }
  // A new attempt would find a portal of the session where this one has left it.
  if (!frame.block().open()) {
    return NotSupported("the use of a cursor WITH HOLD by a routine outside a transaction block");
  }
  frame.block().log().Drop(absl::StrCat("a routine has used the cursor \"", name, "\""));
  return absl::OkStatus();
}

Task<absl::Status> Portals::Fetch(Frame* frame, syntax::Fetch fetch,
                                  const BoundStatement* statement, ResultSink* sink) {
  if (NeedsStep(*frame, fetch.cursor)) {
    BlockStep step{.statement = statement, .bytes = fetch.cursor.size()};
    step.work = [this, fetch, checks = statement != nullptr](Frame* inner, ResultSink* results) {
      return Fetch(inner, fetch, checks ? &inner->statement() : nullptr, results);
    };
    co_return co_await Transact(frame, std::move(step), /*writes=*/false, sink);
  }
  CO_ASSIGN_OR_RETURN(Portal* const cursor, Find(*frame, fetch.cursor));
  CO_RETURN_IF_ERROR(cursor->CheckRunnable(fetch.cursor));
  if (!cursor->has_rows()) {
    co_return NotSupported("FETCH or MOVE on a portal that is not a query with rows");
  }
  if (statement != nullptr && !fetch.move) {
    CO_RETURN_IF_ERROR(statement->CheckColumns(*cursor->description()->columns));
  }
  CO_RETURN_IF_ERROR(NoteUse(*frame, fetch.cursor));
  CO_ASSIGN_OR_RETURN(const uint64_t count,
                      co_await cursor->Fetch(frame, &fetch, fetch.move ? nullptr : sink));
  co_return co_await sink->Complete(absl::StrCat(fetch.move ? "MOVE " : "FETCH ", count));
}

Task<absl::Status> Portals::CloseCursor(Frame* frame, std::string name) {
  const auto is_idle = [](const auto& entry) {
    return !entry.second.pinned_ && !entry.second.running_;
  };
  if (name.empty() && frame->transaction() == nullptr) std::erase_if(portals_, is_idle);
  if (NeedsStep(*frame, name)) {
    BlockStep step{
        .work = [this, name](Frame* inner, ResultSink*) { return CloseCursor(inner, name); },
        .bytes = name.size()};
    co_return co_await Transact(frame, std::move(step), /*writes=*/false, /*sink=*/nullptr);
  }
  OfAttempt* const own = CursorsOfAttempt(*frame);
  if (name.empty()) {
    if (own != nullptr) std::erase_if(own->portals, is_idle);
    co_return absl::OkStatus();
  }
  CO_ASSIGN_OR_RETURN(const Portal* const cursor, Find(*frame, name));
  if (cursor->pinned_ || cursor->running_) {
    co_return SqlError(sqlstate::kInvalidCursorState,
                       absl::StrCat("cannot drop ", cursor->pinned_ ? "pinned" : "active",
                                    " portal \"", name, "\""));
  }
  CO_RETURN_IF_ERROR(NoteUse(*frame, name));
  if (own == nullptr || own->portals.erase(name) == 0) portals_.erase(name);
  co_return absl::OkStatus();
}

void Portals::ClosePinned(const Frame& frame, const std::string& name) {
  if (name.empty()) return;
  if (frame.transaction() == nullptr) {
    portals_.erase(name);
  } else if (OfAttempt* const own = CursorsOfAttempt(frame)) {
    own->portals.erase(name);
  }
}

Task<absl::Status> Portals::KeepPinned(Frame* frame) {
  // No other statement of this session runs, so the map does not change during the waits.
  for (auto& entry : portals_) {
    Portal& cursor = entry.second;
    if (!cursor.pinned_) continue;
    while (cursor.has_more_)
      CO_RETURN_IF_ERROR(co_await cursor.ReadBatch(frame, /*rows_wanted=*/0));
    cursor.committed_ = true;
  }
  co_return absl::OkStatus();
}

// --- The events of the transaction ---

std::vector<PortalReader*> Portals::ExposedReaders(ByName* portals) {
  std::vector<PortalReader*> readers;
  for (auto& [name, portal] : *portals) {
    const bool will_read = portal.state_ == Portal::State::kNew ||
                           (portal.state_ == Portal::State::kOpen && portal.has_more_);
    if (!will_read || portal.bound_->parsed == nullptr ||
        !std::holds_alternative<syntax::Select>(portal.bound_->statement->node)) {
      continue;
    }
    if (!portal.reader().hides_writes()) readers.push_back(&portal.reader());
  }
  return readers;
}

void Portals::HideWrites(Frame* frame) {
  if (OfAttempt* const own = CursorsOfAttempt(*frame)) {
    const std::vector<PortalReader*> readers = ExposedReaders(&own->portals);
    if (!readers.empty()) PortalReader::HideWrites(readers, frame->transaction());
  }
  if (frame->session().inputs.repeating())
    return;  // The log does it, for the portals of that time.
  const std::vector<PortalReader*> readers = ExposedReaders(&portals_);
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
