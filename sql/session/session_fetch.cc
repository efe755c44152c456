// Reading portals and cursors in parts, while other statements run in between.
#include <utility>

#include "runtime/status_macros.h"
#include "sql/session/session_core.h"

namespace sql {

using runtime::Task;

BlockStep Session::Core::StartPortal(Portal* portal, PortalReader::Extent extent) {
  if (portal->reader == nullptr) portal->reader = std::make_shared<PortalReader>();
  portal->has_more = true;
  const auto open = [this](const BoundStatement* query, SqlTransaction* transaction) {
    return OpenQuery(query, transaction, /*measure=*/false);
  };
  return portal->reader->Open(&portal->bound, open, extent);
}

Task<absl::Status> Session::Core::ReadBatch(Portal* portal, uint64_t rows_wanted) {
  PortalFiller filler(portal, Environment().memory);
  co_return co_await replayer_.Run(portal->reader->Read(&portal->bound, rows_wanted), &filler);
}

Task<absl::StatusOr<uint64_t>> Session::Core::GiveRows(Portal* portal, uint64_t rows_max,
                                                       ResultSink* sink) {
  const bool was_at_end = portal->state == Portal::State::kAtEnd;
  // After an error below, the portal stays closed.
  if (std::exchange(portal->state, Portal::State::kClosed) == Portal::State::kNew) {
    if (!block_.open()) block_.Open(/*is_explicit=*/false, DefaultOptions());
    PortalFiller filler(portal, Environment().memory);
    CO_RETURN_IF_ERROR(
        co_await replayer_.Run(StartPortal(portal, PortalReader::Extent::kFirstRows), &filler));
  }
  if (sink != nullptr)
    CO_RETURN_IF_ERROR(co_await sink->Columns(*portal->bound.described->columns));
  uint64_t given = 0;
  while (rows_max == 0 || given < rows_max) {
    if (portal->read.empty() && portal->has_more) {
      CO_RETURN_IF_ERROR(co_await ReadBatch(portal, rows_max));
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
  if (inputs_.repeating()) return;  // The log does it, for the portals of that time.
  std::vector<PortalReader*> readers;
  for (auto& [name, portal] : portals_) {
    const bool will_read = portal.state == Portal::State::kNew ||
                           (portal.state == Portal::State::kOpen && portal.has_more);
    if (!will_read || portal.bound.parsed == nullptr ||
        !std::holds_alternative<syntax::Select>(portal.bound.statement->node)) {
      continue;
    }
    if (portal.reader == nullptr) portal.reader = std::make_shared<PortalReader>();
    if (!portal.reader->hides_writes()) readers.push_back(portal.reader.get());
  }
  if (readers.empty()) return;
  BlockAction action = PortalReader::HideWrites(readers, transaction);
  if (block_.open()) block_.log().Add(std::move(action));
}

void Session::Core::ClosePortals() {
  std::erase_if(portals_, [](const auto& entry) { return !entry.second.committed; });
}

Task<absl::Status> Session::Core::KeepHeldCursors() {
  std::erase_if(portals_, [](const auto& entry) {
    return !entry.second.hold || entry.second.state == Portal::State::kClosed;
  });
  // No other statement of this session runs, so the map does not change during the waits.
  for (auto& entry : portals_) {
    Portal& portal = entry.second;
    while (portal.has_more) CO_RETURN_IF_ERROR(co_await ReadBatch(&portal, /*rows_wanted=*/0));
  }
  co_return absl::OkStatus();
}

}  // namespace sql
