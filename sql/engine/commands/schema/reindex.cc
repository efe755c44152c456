#include "sql/engine/commands/schema/reindex.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/define/named_objects.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/migration/stored_keys.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

using ReindexParts = std::vector<syntax::Reindex>;

// Adds the table or its partitions. `index` is empty for all indexes.
void AddReindexParts(const Catalog& catalog, const Table& table, const std::string& index,
                     ReindexParts* parts) {
  if (!table.partitioning) parts->push_back({table.id.value(), index});
  for (const Table* const partition : catalog.PartitionsOf(table)) {
    if (index.empty()) {
      AddReindexParts(catalog, *partition, index, parts);
      continue;
    }
    for (const Index& attached : partition->indexes) {
      if (attached.parent == index) AddReindexParts(catalog, *partition, attached.name, parts);
    }
  }
}

absl::StatusOr<ReindexParts> PartsOfReindex(const syntax::Maintenance::Target& target,
                                            const Frame& frame) {
  using Kind = syntax::Maintenance::Target::Kind;
  const Catalog& catalog = frame.catalog();
  ReindexParts parts;
  if (target.kind == Kind::kTable || target.kind == Kind::kIndex) {
    ASSIGN_OR_RETURN(const CatalogObject found, RequireRelation(target.name, frame));
    if (found.table->kind == Table::Kind::kStored) {
      AddReindexParts(catalog, *found.table, found.index != nullptr ? found.index->name : "",
                      &parts);
    } else {
      frame.Warn(sqlstate::kSuccessfulCompletion,
                 absl::StrCat("table \"", found.table->name, "\" has no indexes to reindex"));
    }
    return parts;
  }
  const Object* const schema =
      target.kind == Kind::kSchema ? catalog.FindSchema(target.name.back()) : nullptr;
  for (const Table* const table : catalog.database_objects()) {
    if (table->kind != Table::Kind::kStored || table->partitioning ||
        (schema != nullptr && table->schema != schema->name) ||
        (table->temporary() && table->schema != catalog.scope().temporary_schema)) {
      continue;
    }
    parts.push_back({table->id.value()});
  }
  return parts;
}

// Whether the part has a primary key that no library encodes. Only damage makes such a key wrong,
// so it is compared first. That spares a sound table the rewrite.
bool HasPlainPrimaryKey(const Table& table, const syntax::Reindex& part) {
  return (part.index.empty() || part.index == table.primary().name) &&
         define::HasPrimaryKey(table) && !HasLibraryKeys(table, table.primary());
}

Task<absl::Status> RunReindexPart(Frame* frame, const Catalog* catalog, syntax::Reindex part) {
  const auto& command = frame->node<syntax::Maintenance>();
  const Table& table = *catalog->FindTable(TableId(part.table));
  if (HasPlainPrimaryKey(table, part)) {
    const absl::StatusOr<bool> right = co_await MakesSameKeys(&frame->session().database.gateway(),
                                                              catalog, &table, &table.primary());
    CO_RETURN_IF_ERROR(co_await runtime::Yield());  // A cancellation ends the statement here.
    // After an error, the schema change finds the table dropped, or reads its rows itself.
    if (!right.value_or(false)) {
      part.index = table.primary().name;
    } else if (!part.index.empty()) {
      if (!command.verbose) co_return absl::OkStatus();
      ErrorReport& notice = frame->notices().emplace_back();
      notice.sqlstate = sqlstate::kSuccessfulCompletion;
      notice.message = absl::StrCat("index \"", part.index, "\" holds the rows and is up to date");
      notice.severity = "INFO";
      co_return absl::OkStatus();
    }
  }
  part.verbose = command.verbose;
  syntax::Statement statement;
  statement.node = syntax::MakeSchemaChange(command.tag, {std::move(part)});
  const BoundStatement bound = frame->statement().Within(statement);
  FirstValue unread;
  co_return co_await RunStatement(frame, &bound, &unread);
}

Task<absl::Status> ReindexEachTable(Frame* frame, ResultSink* sink) {
  const auto& command = frame->node<syntax::Maintenance>();
  const syntax::Maintenance::Target& target = command.targets.front();
  CO_RETURN_IF_ERROR(co_await LoadCatalog(frame));
  CO_RETURN_IF_ERROR(co_await UseRightsInForce(frame));
  CO_RETURN_IF_ERROR(CheckMaintenanceTarget(target, *frame));
  CO_RETURN_IF_ERROR(CheckRightToMaintain(command, *frame, &frame->notices()));
  // PostgreSQL allows it, but such a transaction is a snapshot here.
  if (frame->session().read_only()) {
    frame->Warn(sqlstate::kWarning, "REINDEX rebuilds nothing in a read-only transaction");
    co_return co_await sink->Complete(command.tag);
  }
  CO_ASSIGN_OR_RETURN(ReindexParts parts, PartsOfReindex(target, *frame));
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  for (syntax::Reindex& part : parts)
    CO_RETURN_IF_ERROR(co_await RunReindexPart(frame, catalog.get(), std::move(part)));
  co_return co_await sink->Complete(command.tag);
}

}  // namespace

Task<absl::Status> RunReindex(Frame* frame, ResultSink* sink) {
  if (!frame->block().open()) return ReindexEachTable(frame, sink);
  // A replay of the block must look up the names again, so they are part of the step.
  BlockStep step{.work = &ReindexEachTable, .statement = &frame->statement()};
  return Transact(frame, std::move(step), /*writes=*/true, sink);
}

}  // namespace sql
