#include "sql/services/flashback/row_rewind.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/exec/vector_upkeep.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::flashback {

using runtime::Task;

namespace {

using ScannedRows = std::vector<txn::ScannedRow>;

// Reads the next page, and keeps the rows that belong to the codec's table.
Task<absl::StatusOr<ScannedRows>> NextRows(txn::RangeReader* reader, const IndexCodec* codec) {
  CO_ASSIGN_OR_RETURN(ScannedRows page, co_await reader->Next());
  ScannedRows rows;
  for (txn::ScannedRow& row : page) {
    CO_ASSIGN_OR_RETURN(const std::optional<Row> own, codec->Decode(row.key, row.value, {}));
    if (own) rows.push_back(std::move(row));
  }
  co_return rows;
}

// Removes the rows that `other` has too.
Task<absl::Status> KeepDifferent(RowAccess* other, ScannedRows* rows) {
  if (rows->empty()) co_return absl::OkStatus();
  std::vector<txn::Key> keys;
  for (const txn::ScannedRow& row : *rows) keys.push_back(row.key);
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await other->Get(std::move(keys), RowLock::kShared));
  size_t next = 0;
  for (txn::ScannedRow& row : std::exchange(*rows, {})) {
    if (values[next++] != row.value) rows->push_back(std::move(row));
  }
  co_return absl::OkStatus();
}

// Deletes rows and their entries. Those of vector indexes may have moved (SC-VECTORS).
Task<absl::Status> DeleteEntries(const Table* table, std::vector<txn::Key> keys, RowAccess* rows) {
  for (const Index& index : table->indexes) {
    if (!index.of_vectors()) continue;
    const VectorIndex leaves(*table, index);
    std::vector<txn::Key*> entries;
    for (txn::Key& key : keys) {
      if (key.starts_with(IndexPrefix(table->id, index.id))) entries.push_back(&key);
    }
    CO_ASSIGN_OR_RETURN(const std::vector<txn::Key> addresses,
                        co_await FollowAddresses(rows, &leaves, std::move(entries)));
    keys.insert(keys.end(), addresses.begin(), addresses.end());
  }
  for (txn::Key& key : keys) CO_RETURN_IF_ERROR(rows->Delete(std::move(key)));
  co_return absl::OkStatus();
}

// Locks the table, and deletes the rows that `past` lacks. If that is null, no row stays.
Task<absl::Status> DeleteNewerRows(const Table* table, RowJobContext context, RowAccess* past,
                                   RowAccess* present) {
  RowWork work{.table = table->id};
  for (const Index& index : table->indexes) work.fill.push_back(index.id);
  context.source.reset();
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<RowJob> job, MakeTableJob(work, context));
  const IndexCodec codec(*context.after, *table, table->primary());
  txn::RangeReader reader(present, {.range = codec.All()}, RowLock::kExclusive);
  while (!reader.done()) {
    CO_ASSIGN_OR_RETURN(ScannedRows rows, co_await NextRows(&reader, &codec));
    if (past != nullptr) CO_RETURN_IF_ERROR(co_await KeepDifferent(past, &rows));
    CO_ASSIGN_OR_RETURN(std::vector<txn::Key> keys,
                        co_await job->Retract(present, std::move(rows)));
    CO_RETURN_IF_ERROR(co_await DeleteEntries(table, std::move(keys), present));
  }
  co_return absl::OkStatus();
}

RowWork CheckedRewrite(const Table& table) {
  // A domain may have gained constraints since the rows were written.
  RowWork work{.table = table.id, .rewrite = true, .domains = true};
  for (const Column& column : table.columns) {
    if (column.not_null) work.not_null.push_back(column.id);
  }
  for (const Check& check : table.checks) {
    if (check.validated) work.checks.push_back(check.name);
  }
  if (table.partition) work.bound = RowWork::Bound::kAttached;
  return work;
}

Task<absl::Status> CheckForeignKey(const Table* table, const ForeignKey* key,
                                   const RowJobContext* context, RowAccess* present) {
  const std::unique_ptr<RowJob> job = MakeForeignKeyJob(table, key, /*detached=*/"", *context);
  const IndexCodec codec(*context->after, *table, table->primary());
  txn::RangeReader reader(present, {.range = codec.All()}, RowLock::kShared);
  while (!reader.done()) {
    CO_ASSIGN_OR_RETURN(ScannedRows rows, co_await NextRows(&reader, &codec));
    CO_RETURN_IF_ERROR((co_await job->Add(present, std::move(rows))).status());
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<int64_t>> RewindRows(TableId table, RowJobContext context, RowAccess* past,
                                         RowAccess* present) {
  const Table& old = *context.before->FindTable(*context.source);
  const Table& target = *context.after->FindTable(table);
  const bool same_keys = old.id == table && old.primary().id == target.primary().id;
  // All deletions come first, because a unique value may have moved from one row to another.
  CO_RETURN_IF_ERROR(
      co_await DeleteNewerRows(&target, context, same_keys ? past : nullptr, present));

  CO_ASSIGN_OR_RETURN(const std::unique_ptr<RowJob> job,
                      MakeTableJob(CheckedRewrite(target), context));
  const IndexCodec codec(*context.before, old, old.primary());
  int64_t count = 0;
  txn::RangeReader reader(past, {.range = codec.All()}, RowLock::kShared);
  while (!reader.done()) {
    CO_ASSIGN_OR_RETURN(ScannedRows rows, co_await NextRows(&reader, &codec));
    count += std::ssize(rows);
    if (same_keys) CO_RETURN_IF_ERROR(co_await KeepDifferent(present, &rows));
    CO_ASSIGN_OR_RETURN(const RowJob::Entries entries, co_await job->Add(past, std::move(rows)));
    CO_RETURN_IF_ERROR(co_await job->Store(present, &entries));
  }
  co_return count;
}

Task<absl::Status> CheckForeignKeys(std::set<TableId> tables, RowJobContext context,
                                    RowAccess* present) {
  const Catalog& catalog = *context.after;
  const auto is_recovered = [&tables](const Table* table) { return tables.contains(table->id); };
  for (const Table* const table : catalog.database_objects()) {
    for (const ForeignKey& key : table->foreign_keys) {
      if (table->partitioning || !key.validated) continue;
      if (is_recovered(table) ||
          std::ranges::any_of(catalog.TreeOf(*catalog.FindTable(key.referenced_table)),
                              is_recovered)) {
        CO_RETURN_IF_ERROR(co_await CheckForeignKey(table, &key, &context, present));
      }
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql::flashback
