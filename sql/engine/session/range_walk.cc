#include "sql/engine/session/range_walk.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/experiments.h"
#include "sql/engine/frame/query_run.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/rows/row_codec.h"
#include "storage/coding.h"

namespace sql {

using runtime::Task;

namespace {

// Returns the table with rows that has the lowest id from `first` on, or null.
const Table* NextStoredTable(const PlannedStatement& plan, TableId first) {
  const Table* next = nullptr;
  for (const TableId target : plan.targets) {
    for (const Table* const table : plan.catalog->TreeOf(*plan.catalog->FindTable(target))) {
      if (!table->partitioning && table->id >= first && (next == nullptr || table->id < next->id))
        next = table;
    }
  }
  return next;
}

// A bad value, a violated constraint, or an exception that a trigger has raised.
bool IsCausedByRow(const absl::Status& error) {
  const std::string state = ReportOf(error).sqlstate;
  return state.starts_with("22") || state.starts_with("23") || state.starts_with("P0");
}

}  // namespace

std::string WalkPosition::Encode() const {
  std::string bytes;
  for (const uint64_t number : {table.value(), uint64_t{index.value()}, examined, changed, skipped})
    storage::AppendVarint(number, &bytes);
  storage::AppendBytes(next, &bytes);
  storage::AppendBytes(first_error, &bytes);
  return bytes;
}

absl::StatusOr<WalkPosition> WalkPosition::Decode(const std::string& bytes) {
  WalkPosition position;
  if (bytes.empty()) return position;
  storage::Decoder record(bytes);
  position.table = TableId(record.TakeVarint());
  position.index = IndexId(static_cast<uint32_t>(record.TakeVarint()));
  for (uint64_t* const number : {&position.examined, &position.changed, &position.skipped})
    *number = record.TakeVarint();
  position.next = std::string(record.TakeBytes());
  position.first_error = std::string(record.TakeBytes());
  RETURN_IF_ERROR(record.Finish("the checkpoint of a job"));
  return position;
}

JobProgress WalkPosition::progress() const {
  return {.phase = absl::StrCat(examined, " rows examined"), .done = static_cast<int64_t>(changed)};
}

Task<absl::StatusOr<WalkPosition>> RangeWalk::Run() {
  CO_ASSIGN_OR_RETURN(const std::string checkpoint, co_await run_.ReadCheckpoint());
  CO_ASSIGN_OR_RETURN(committed_, WalkPosition::Decode(checkpoint));
  while (true) {
    run_.progress() = committed_.progress();
    const absl::Status stepped =
        co_await session_.RunWork(run_.spec().description, std::bind_front(&RangeWalk::Step, this));
    session_.TakeNotices();
    if (stepped.ok()) {
      if (finished_) co_return committed_;
      committed_ = reached_;
      refusal_ = absl::OkStatus();
      rows_ = std::min(2 * rows_, options_.rows);
    } else if (!options_.persists || !IsCausedByRow(stepped) || !refusal_.ok()) {
      // If the outcome is unknown, the next run learns it from the checkpoint.
      co_return stepped;
    } else if (rows_ > 1) {
      rows_ /= 2;
    } else {
      refusal_ = stepped;
    }
  }
}

Task<absl::Status> RangeWalk::Step(Frame* base) {
  FirstValue unread;
  BlockStep step{.work = std::bind_front(&RangeWalk::TryStep, this)};
  co_return co_await Transact(base, std::move(step), /*writes=*/true, &unread);
}

absl::StatusOr<txn::KeyRange> RangeWalk::Enter(const Catalog& catalog, const Table& stored) {
  txn::KeyRange rest = IndexCodec(catalog, stored, stored.primary()).All();
  if (stored.id == reached_.table && !reached_.next.empty()) {
    if (stored.primary().id == reached_.index && rest.Contains(reached_.next)) {
      rest.start = reached_.next;
    } else if (!options_.persists) {
      return SqlError(
          sqlstate::kNotInPrerequisiteState,
          absl::StrCat("table \"", stored.name, "\" was rewritten or truncated during bulk DML"));
    }
  }
  reached_.table = stored.id;
  reached_.index = stored.primary().id;
  return rest;
}

Task<absl::Status> RangeWalk::TryStep(Frame* frame, ResultSink*) {
  SqlTransaction& transaction = *frame->transaction();
  reached_ = committed_;
  QueryOptions query{.planner = options_.planner};
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<QueryRun> statement,
                      co_await QueryRun::Open(frame, /*query=*/nullptr, std::move(query)));
  const Catalog& catalog = *statement->plan().catalog;
  const TableId target = statement->plan().targets.front();
  const Table* const stored = NextStoredTable(statement->plan(), reached_.table);
  finished_ = stored == nullptr;
  if (finished_) co_return absl::OkStatus();
  // The range is one of this definition, even if no row of it is read.
  transaction.Use(stored->id);

  CO_ASSIGN_OR_RETURN(txn::KeyRange range, Enter(catalog, *stored));
  const txn::ScanQuery ahead{.range = range, .rows_max = rows_};
  CO_ASSIGN_OR_RETURN(const txn::ScanPage page, co_await transaction.Scan(ahead, RowLock::kNone));
  reached_.examined += page.rows.size();
  if (page.rest) {
    reached_.next = range.end = page.rest->start;
  } else {
    reached_.table = TableId(stored->id.value() + 1);
    reached_.next.clear();
  }

  if (refusal_.ok()) {
    statement->KeepTo({target, stored->id, std::move(range)});
    CO_RETURN_IF_ERROR((co_await statement->Next()).status());
    reached_.changed += statement->rows_changed();
  } else if (reached_.skipped++ == 0) {
    reached_.first_error = ReportOf(refusal_).message;
  }
  frame->session().database.world().experiments().Probe("sql.wait.bulk_checkpoint");
  // This locks the job's row, and so comes last.
  co_return co_await run_.PutCheckpoint(reached_.Encode(), &transaction.underlying());
}

}  // namespace sql
