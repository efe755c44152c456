// Reading portals and cursors in parts, while other statements run in between.
#include <utility>

#include "runtime/status_macros.h"
#include "sql/session/session_core.h"

namespace sql {

using runtime::Task;

Task<absl::Status> Session::Core::StartPortal(Portal* portal, SqlTransaction* transaction) {
  portal->read.clear();  // Discard the rows of an earlier attempt.
  CO_ASSIGN_OR_RETURN(portal->run,
                      co_await OpenQuery(&portal->bound, transaction, /*measure=*/false));
  if (!portal->run->plan().changes_rows) {
    co_return co_await ReadBatch(portal, transaction);
  }
  // A write runs to completion, however few of its RETURNING rows the client fetches.
  co_return co_await ReadAll(portal, transaction);
}

Task<absl::Status> Session::Core::ReadBatch(Portal* portal, SqlTransaction* transaction) {
  QueryRun& run = *portal->run;
  // The first read needs a fresh lease of the catalog.
  if (!transaction->begun() && !transaction->takes_snapshots()) {
    CO_RETURN_IF_ERROR((co_await transaction->Catalog()).status());
  }
  transaction->ReadWith(portal->visible_writes.get());
  absl::StatusOr<Batch> batch = co_await run.Next();
  transaction->ReadWith(nullptr);
  CO_RETURN_IF_ERROR(batch.status());
  CO_RETURN_IF_ERROR(co_await transaction->CheckReadsOf(&run.plan()));
  if (batch->empty()) {
    if (run.plan().kind != PlannedStatement::Kind::kSelect) portal->tag = run.Tag(0);
    portal->run.reset();
    portal->visible_writes.reset();
  }
  co_return portal->read.Add(*std::move(batch), Environment().memory);
}

Task<absl::Status> Session::Core::ReadAll(Portal* portal, SqlTransaction* transaction) {
  while (portal->run != nullptr) CO_RETURN_IF_ERROR(co_await ReadBatch(portal, transaction));
  co_return absl::OkStatus();
}

Task<absl::StatusOr<uint64_t>> Session::Core::GiveRows(Portal* portal, uint64_t rows_max,
                                                       ResultSink* sink) {
  const bool was_at_end = portal->state == Portal::State::kAtEnd;
  // After an error below, the portal stays closed.
  if (std::exchange(portal->state, Portal::State::kClosed) == Portal::State::kNew) {
    if (!block_.open()) block_.Open(/*is_explicit=*/false, DefaultOptions());
    const Work work = [this, portal](SqlTransaction* transaction, ResultSink*) {
      return StartPortal(portal, transaction);
    };
    CO_RETURN_IF_ERROR(co_await InBlock(work, /*sink=*/nullptr));
  }
  if (sink != nullptr)
    CO_RETURN_IF_ERROR(co_await sink->Columns(*portal->bound.described->columns));
  if (portal->run != nullptr && rows_max > 0 && rows_max < kBatchRows)
    portal->run->Expect(rows_max);
  uint64_t given = 0;
  while (rows_max == 0 || given < rows_max) {
    if (portal->read.empty() && portal->run != nullptr) {
      CO_RETURN_IF_ERROR(co_await ReadBatch(portal, block_.transaction()));
    }
    if (portal->read.empty()) {
      portal->state = Portal::State::kAtEnd;
      portal->current.reset();
      if (!was_at_end) ++portal->position;
      co_return given;
    }
    CO_ASSIGN_OR_RETURN(Batch rows,
                        portal->read.Take(rows_max == 0 ? kBatchRows : rows_max - given));
    given += rows.size();
    portal->position += std::ssize(rows);
    if (given == rows_max) portal->current = rows.back();
    if (sink != nullptr) CO_RETURN_IF_ERROR(co_await sink->Rows(std::move(rows)));
  }
  portal->state = Portal::State::kOpen;
  co_return given;
}

void Session::Core::HideWritesFromPortals(const SqlTransaction& transaction) {
  std::shared_ptr<const txn::WriteBuffer> writes;
  for (auto& [name, portal] : portals_) {
    const bool will_read = portal.state == Portal::State::kNew || portal.run != nullptr;
    if (!will_read || portal.visible_writes != nullptr || portal.bound.parsed == nullptr ||
        !std::holds_alternative<syntax::Select>(portal.bound.statement->node)) {
      continue;
    }
    if (writes == nullptr) writes = transaction.CopyWrites();
    portal.visible_writes = writes;
  }
}

void Session::Core::ClosePortals() {
  std::erase_if(portals_, [](const auto& entry) { return !entry.second.committed; });
}

Task<absl::Status> Session::Core::KeepHeldCursors() {
  std::erase_if(portals_, [](const auto& entry) {
    return !entry.second.hold || entry.second.state == Portal::State::kClosed;
  });
  // No other statement of this session runs, so the map does not change during the waits.
  for (auto& entry : portals_)
    CO_RETURN_IF_ERROR(co_await ReadAll(&entry.second, block_.transaction()));
  co_return absl::OkStatus();
}

}  // namespace sql
