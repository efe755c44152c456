#include "sql/engine/frame/builtin_calls.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/standby_errors.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/functions/objects/function_rights.h"
#include "sql/engine/frame/row_versions.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/shared/stored_statistics.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/types/value_coding.h"
#include "sql/engine/views/catalog_builtins.h"
#include "sql/engine/views/view_rows.h"

namespace sql {

using runtime::Task;

namespace {

// Adds the tables that store the rows of `table`, with the statistics that the node has.
void AddCountedTables(const Catalog& catalog, const Table& table, TableSizes* sizes,
                      StatisticsByTable* known) {
  if (table.kind != Table::Kind::kStored) return;
  if (!table.partitioning) (*known)[table.id] = sizes->StatisticsOf(table.id);
  for (const Table* const part : catalog.PartitionsOf(table))
    AddCountedTables(catalog, *part, sizes, known);
}

// Returns the rows that the last analysis has found, or nullopt if there was none.
std::optional<double> AnalyzedRows(const Catalog& catalog, const Table& table,
                                   const StatisticsByTable& known) {
  const auto own = known.find(table.id);
  if (own != known.end() && own->second != nullptr && own->second->primary == table.primary().id)
    return std::round(own->second->rows);
  std::optional<double> sum;
  for (const Table* const part : catalog.PartitionsOf(table)) {
    if (const auto rows = AnalyzedRows(catalog, *part, known)) sum = sum.value_or(0) + *rows;
  }
  return sum;
}

// Sets reltuples in the rows of pg_class. Statistics are no part of the catalog, so only a query
// that wants this column reads them.
Task<absl::Status> FillTupleCounts(Frame* frame, const Catalog* catalog, const ViewRequest* request,
                                   std::vector<Row>* rows) {
  const std::vector<Column>& columns = request->view->columns;
  const auto column =
      static_cast<size_t>(std::ranges::find(columns, "reltuples", &Column::name) - columns.begin());
  if (request->columns != nullptr && std::ranges::count(*request->columns, column) == 0)
    co_return absl::OkStatus();
  LoopShared& database = frame->session().database;
  const std::vector<const Table*> tables = ViewRows(catalog, request).ListedObjects();
  StatisticsByTable known;
  for (const Table* const table : tables)
    AddCountedTables(*catalog, *table, &database.sizes(), &known);
  if (!database.catalogs().Kept()) {  // A region that is cut off uses what it has.
    CO_ASSIGN_OR_RETURN(
        known, co_await LoadStatistics(&database.gateway(), {}, catalog, std::move(known)));
  }
  std::map<int64_t, float> by_oid;
  for (const Table* const table : tables) {
    const std::optional<double> count = AnalyzedRows(*catalog, *table, known);
    if (!count) continue;
    by_oid[OidOf(*table)] = static_cast<float>(*count);
    for (const Index& index : table->indexes) {
      if (!index.partial() && !table->partitioning)
        by_oid[OidOf(*table, index)] = static_cast<float>(*count);
    }
  }
  for (Row& row : *rows) {
    const auto found = by_oid.find(row.front().integer());
    if (found != by_oid.end()) row[column] = Datum(static_cast<double>(found->second));
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<Datum>> CallInFrame(Frame* frame, const Function* function, Row arguments) {
  if (const std::optional<VersionFact> fact = VersionFactOf(*function))
    co_return co_await ReadFactOfVersion(frame, *fact, std::move(arguments));
  SessionState& session = frame->session();
  SqlTransaction* const transaction = frame->transaction();
  if (!function->Has(kOnAnyNode)) CO_RETURN_IF_ERROR(session.StayHome());
  // Defaults and the arguments of CALL are evaluated without a plan, so nobody has checked them.
  if (frame->stored_catalog() != nullptr && frame->stored_catalog()->enforces_rights()) {
    const Catalog& catalog = frame->catalog();
    CO_RETURN_IF_ERROR(
        Rights(catalog).Require(SecurableOf(catalog, *function), privilege::kExecute));
  }
  if (function->Has(kInTransaction) && transaction == nullptr)
    co_return NotSupported(function->name + "() in this place");
  if (function->Has(kWritesRows) && transaction->read_only())
    co_return ReadOnlyViolation(function->name + "()");
  // TX-DRAW: the gate or the function may confirm the locks, and must not take a lost one again.
  if (transaction != nullptr) transaction->lock_marks().PromiseIfDrawn();
  if (function->Has(kWritesRows)) CO_RETURN_IF_ERROR(transaction->KeepLocks());
  if (function->Has(kInTransaction) && function->Has(kReadsRows) && frame->stored_catalog())
    CO_RETURN_IF_ERROR(CheckNotCopying(*frame->stored_catalog()));
  if (transaction != nullptr && (function->Has(kLastingEffect) || function->Has(kInTransaction)))
    CO_RETURN_IF_ERROR(co_await transaction->PassGate(txn::Effect::kLastingCall));
  if (function->Has(kUnrepeatable)) {
    CO_RETURN_IF_ERROR(session.inputs.NoteUnrepeatable(QualifiedName(*function)));
    session.request.lasting = true;
  }
  // Such a function reads without a plan, so nothing shows whether its rows have changed.
  if (function->Has(kReadsRows) || function->Has(kWritesRows)) session.inputs.NoteUntracedLock();
  const WaitingBody body = session.observer->BodyFor(*function);
  if (!function->Has(kRecorded)) co_return co_await body(function, std::move(arguments), frame);

  StepInputs::Call call{.text = function->name, .lasting = function->outlasts_attempt()};
  for (const Datum& argument : arguments) AppendDatum(argument, &call.text);
  if (auto old = session.inputs.Recall(call)) co_return *std::move(old);
  call.result = co_await body(function, std::move(arguments), frame);
  co_return session.inputs.Note(std::move(call));
}

Task<absl::StatusOr<std::vector<Row>>> ReadViewInFrame(Frame* frame, const ViewRequest* request) {
  CO_RETURN_IF_ERROR(frame->session().StayHome());
  if (request->view->sequence) {
    Sequences& sequences = frame->session().database.coordination().sequences();
    CO_ASSIGN_OR_RETURN(const SequencePosition position,
                        co_await sequences.Read(RulesOfSequence(*request->view)));
    co_return std::vector<Row>{{Number(position.value), Number(0), Datum(position.called)}};
  }
  CO_RETURN_IF_ERROR(co_await frame->session().observer->BeforeViewRead(frame, request));
  // The frame may move on to another catalog while the view waits.
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  const auto* const fill =
      std::get_if<SystemView::WaitingFill>(&SystemViewOf(*catalog, *request->view)->rows);
  if (fill == nullptr) {
    std::vector<Row> listed = ReadCatalogView(*request, *frame);
    if (request->view->name == "pg_class")
      CO_RETURN_IF_ERROR(co_await FillTupleCounts(frame, catalog.get(), request, &listed));
    co_return listed;
  }
  ViewRows rows(catalog.get(), request);
  CO_RETURN_IF_ERROR(co_await (*fill)(frame, &rows));
  co_return rows.Take();
}

}  // namespace sql
