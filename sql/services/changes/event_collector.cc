#include "sql/services/changes/event_collector.h"

#include <cstddef>
#include <optional>
#include <utility>
#include <variant>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/described_row.h"
#include "sql/engine/exec/stream_events.h"
#include "sql/services/changes/passing_row_check.h"

namespace sql::changes {
namespace {

// A row with these columns holds a piece of an event, or a whole event once its pieces are joined.
enum PieceColumn : size_t { kPieceTime, kPieceName, kPieceNumber, kPieceBytes };
// A row of `keys_` has these columns. For a key that had a row before the commit, the name is empty
// and the event is null.
enum OccupiedColumn : size_t { kKeyTime, kKeyBytes, kKeyEventName, kKeyEvent };

bool AgreeInTimeAndText(const Row& a, const Row& b) {
  return !a.empty() && a[0].integer() == b[0].integer() && a[1].text() == b[1].text();
}

}  // namespace

EventCollector::EventCollector(const MemoryLimits& limits, ChangeSorter* changes)
    : changes_(*changes),
      budget_(limits),
      pieces_(
          {{kPieceTime, kBigintType}, {kPieceName, {TypeId::kBytea}}, {kPieceNumber, kBigintType}},
          &budget_),
      keys_({{kKeyTime, kBigintType},
             {kKeyBytes, {TypeId::kBytea}},
             {kKeyEventName, {TypeId::kBytea}}},
            &budget_) {}

absl::StatusOr<bool> EventCollector::Add(const storage::KeyVersion& version) {
  const Datum committed(version.timestamp.nanoseconds());
  if (version.previous) RETURN_IF_ERROR(keys_.Add({committed, Datum(version.key), Datum(""), {}}));
  if (version.previous || version.value) return false;
  ASSIGN_OR_RETURN(std::optional<EventPiece> piece, PieceOfMark(version.key));
  if (!piece) return false;
  RETURN_IF_ERROR(pieces_.Add({committed, Datum(std::move(piece->name)), Datum(piece->number),
                               Datum(std::move(piece->bytes))}));
  return true;
}

absl::Status EventCollector::Finish(PassingRowCheck* rows) {
  const runtime::SelfContained sorting;
  RETURN_IF_ERROR(pieces_.Finish());
  Row event;
  std::string bytes;
  const auto end_event = [&] {
    if (event.empty()) return absl::OkStatus();
    event[kPieceBytes] = Datum(std::exchange(bytes, {}));
    return AddEvent(std::exchange(event, {}), rows);
  };
  while (pieces_.remaining() > 0) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(Row piece, pieces_.Take());
    if (!AgreeInTimeAndText(event, piece)) RETURN_IF_ERROR(end_event());
    bytes += piece[kPieceBytes].text();
    event = std::move(piece);
  }
  RETURN_IF_ERROR(end_event());
  return has_rows_in_doubt_ ? AddRowsOfFreeKeys(rows) : absl::OkStatus();
}

absl::Status EventCollector::AddEvent(Row event, PassingRowCheck* rows) {
  const runtime::Timestamp committed(event[kPieceTime].integer());
  const std::string& name = event[kPieceName].text();
  ASSIGN_OR_RETURN(StreamEvent decoded, DecodeEvent(event[kPieceBytes].text()));
  if (auto* const message = std::get_if<LogicalMessage>(&decoded)) {
    ASSIGN_OR_RETURN(const std::optional<DescribedRow> described, UnwrapDescribedRow(*message));
    return described ? rows->AddDescribed(committed, *described)
                     : changes_.AddMessage(committed, name, std::move(*message));
  }
  const auto& row = std::get<PassingRow>(decoded);
  if (row.refilled) return rows->Add(committed, name, row);
  has_rows_in_doubt_ = true;
  return keys_.Add(
      {event[kPieceTime], Datum(row.key), event[kPieceName], std::move(event[kPieceBytes])});
}

absl::Status EventCollector::AddRowsOfFreeKeys(PassingRowCheck* rows) {
  RETURN_IF_ERROR(keys_.Finish());
  Row occupied;
  while (keys_.remaining() > 0) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(Row entry, keys_.Take());
    if (entry[kKeyEvent].is_null()) {
      occupied = std::move(entry);
    } else if (!AgreeInTimeAndText(occupied, entry)) {
      const runtime::Timestamp committed(entry[kKeyTime].integer());
      ASSIGN_OR_RETURN(const StreamEvent event, DecodeEvent(entry[kKeyEvent].text()));
      RETURN_IF_ERROR(
          rows->Add(committed, entry[kKeyEventName].text(), std::get<PassingRow>(event)));
    }
  }
  return absl::OkStatus();
}

}  // namespace sql::changes
