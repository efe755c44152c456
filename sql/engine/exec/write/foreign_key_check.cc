#include "sql/engine/exec/write/foreign_key_check.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/recycled.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/kept_rows.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/write/constraints.h"
#include "sql/engine/exec/write/peer_indexes.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/write/reference_planner.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/types/error.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

// The memory of a check outside a statement, which has no temporary file.
constexpr size_t kCheckBytesMax = size_t{1} << 30;

absl::Status ReferenceError(const BoundReference& reference, ChangedSide side, std::string detail) {
  const std::string& name = reference.definition->name;
  const std::string& child = reference.child->name;
  const std::string violates = absl::StrCat("\" violates foreign key constraint \"", name, "\"");
  return SqlError(
      {.sqlstate = sqlstate::kForeignKeyViolation,
       .message = side == ChangedSide::kChild
                      ? absl::StrCat("insert or update on table \"", child, violates)
                      : absl::StrCat("update or delete on table \"", reference.parent->name,
                                     violates, " on table \"", child, "\""),
       .detail = std::move(detail),
       .table = child,
       .constraint = name,
       .schema = reference.child->schema});
}

absl::StatusOr<ReferencePlanPtr> PlanSearchOnLoop(const Catalog& catalog,
                                                  const BoundReference& reference) {
  const runtime::OnLoop on_loop;
  return PlanChildSearch(catalog, reference);
}

// `key` has the types of the child's columns if `as_in_child` is set, and otherwise the parent's.
absl::Status KeyViolation(const BoundReference& reference, ChangedSide side, const Row& key,
                          bool as_in_child, const FormatOptions& format) {
  const bool child = side == ChangedSide::kChild;
  std::vector<std::string> names;
  std::vector<std::string> values;
  for (size_t i = 0; i < key.size(); ++i) {
    names.push_back(child ? reference.child->columns[reference.child_columns[i]].name
                          : reference.parent->columns[reference.parent_columns[i]].name);
    values.push_back(ToText(as_in_child ? reference.child->columns[reference.child_columns[i]].type
                                        : reference.child_key[i]->type,
                            key[i], format));
  }
  return ReferenceError(
      reference, side,
      absl::StrCat("Key (", absl::StrJoin(names, ", "), ")=(", absl::StrJoin(values, ", "),
                   child ? ") is not present in" : ") is still referenced from", " table \"",
                   (child ? reference.parent : reference.child)->name, "\"."));
}

}  // namespace

absl::Status ReferenceViolation(const BoundReference& reference, ChangedSide side, const Row& key,
                                const FormatOptions& format) {
  return KeyViolation(reference, side, key, /*as_in_child=*/false, format);
}

absl::StatusOr<std::optional<Row>> ChildKeyOf(const BoundReference& reference, const Row& row,
                                              const SessionFacts* session) {
  const Evaluation in{.row = &row, .session = session};
  Row key;
  key.reserve(reference.child_key.size());
  for (const ExpressionPtr& part : reference.child_key) {
    ASSIGN_OR_RETURN(key.emplace_back(), Evaluate(*part, in));
  }
  if (std::ranges::none_of(key, &Datum::is_null)) return key;
  const Row own = ValuesAt(row, reference.child_columns);
  const auto nulls = std::ranges::count_if(own, &Datum::is_null);
  if (nulls == 0) {  // No row of the parent can ever have this key.
    return KeyViolation(reference, ChangedSide::kChild, own, /*as_in_child=*/true,
                        session != nullptr ? session->format() : FormatOptions());
  }
  if (nulls == std::ssize(key) || !reference.definition->match_full) return std::nullopt;
  return ReferenceError(reference, ChangedSide::kChild,
                        "MATCH FULL does not allow mixing of null and nonnull key values.");
}

std::optional<txn::Key> ParentEntries::Of(const Row& key) {
  const PartitionTree* const tree = reference_.parent_partitions;
  if (tree == nullptr) return reference_.parent_codec->KeyOf(reference_.parent_columns, key);
  Row parent(reference_.parent->columns.size());
  for (size_t i = 0; i < key.size(); ++i) parent[reference_.parent_columns[i]] = key[i];
  // A unique key has the partition keys of all levels, and these are plain columns.
  const std::optional<size_t> leaf = tree->Find(parent).value_or(std::nullopt);
  const Index* const index = leaf ? tree->IndexOf(*reference_.parent_index, *leaf) : nullptr;
  if (index == nullptr) return std::nullopt;
  const auto& [table, columns] = tree->leaves()[*leaf];
  if (std::exchange(leaf_, leaf) != leaf) codec_.emplace(catalog_, *table, *index);
  Row stored(table->columns.size());
  for (size_t i = 0; i < key.size(); ++i) stored[columns[reference_.parent_columns[i]]] = key[i];
  return codec_->KeyOf(stored);
}

Task<absl::StatusOr<Batch>> KeysWithoutParent(CheckContext context, const BoundReference* reference,
                                              Batch keys) {
  ParentEntries parents(context.catalog, reference);
  absl::flat_hash_set<txn::Key> seen;
  Batch missing;
  for (size_t next = 0; next < keys.size();) {
    std::vector<txn::Key> entries;
    runtime::RecycledVector<Row*> asked;
    for (size_t bytes = 0;
         next < keys.size() && asked.size() < kBatchRows && bytes < kBatchBytes;) {
      Row& key = keys[next++];
      std::optional<txn::Key> entry = parents.Of(key);
      if (!entry) {
        missing.push_back(std::move(key));
      } else if (keys.size() == 1 || seen.insert(*entry).second) {
        bytes += entry->size();
        entries.push_back(*std::move(entry));
        asked.push_back(&key);
      }
    }
    if (entries.empty()) continue;
    CO_ASSIGN_OR_RETURN(const txn::ReadResult found,
                        co_await context.rows->LockExistence(std::move(entries)));
    for (size_t i = 0; i < asked.size(); ++i) {
      if (!found.locked[i]) missing.push_back(std::move(*asked[i]));
    }
  }
  co_return missing;
}

Task<absl::Status> FindChildren(CheckContext context, const BoundReference* reference,
                                const RowStore* keys, KeySink found) {
  if (keys->empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const ReferencePlanPtr plan, PlanSearchOnLoop(*context.catalog, *reference));
  ExecutionContext run{.rows = context.rows,
                       .session = context.session,
                       .variables = Row(plan->variables),
                       .catalog = context.catalog,
                       .memory = context.memory,
                       .links = context.links};
  run.working_tables.push_back(keys);
  KeptRows kept;
  run.kept = &kept;
  const CursorPtr search = OpenPlan(*plan, &run);
  for (;;) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await search->Next());
    if (batch.empty()) co_return absl::OkStatus();
    for (Row& key : batch) key.resize(reference->child_key.size());
    CO_RETURN_IF_ERROR(found(std::move(batch)));
  }
}

Task<absl::Status> CheckParentNotRemoved(CheckContext context, const BoundReference* reference,
                                         Row key) {
  if (context.rows->isolation() != Isolation::kRepeatableRead) co_return absl::OkStatus();
  // PostgreSQL checks only the newest rows of a partitioned table.
  if (reference->parent_partitions != nullptr) co_return absl::OkStatus();
  std::optional<txn::Key> entry = ParentEntries(context.catalog, reference).Of(key);
  if (!entry) co_return absl::OkStatus();
  std::vector<txn::Key> entries = {*std::move(entry)};
  CO_ASSIGN_OR_RETURN(const txn::Values seen, co_await context.rows->Get(entries, RowLock::kPlain));
  if (!seen.front().has_value()) co_return absl::OkStatus();
  co_return (co_await context.rows->LockUnchanged(std::move(entries), RowLock::kShared)).status();
}

Task<absl::Status> CheckReferences(CheckContext context, const BoundReference* reference,
                                   ChangedSide side, Batch keys) {
  CO_ASSIGN_OR_RETURN(Batch missing,
                      co_await KeysWithoutParent(context, reference, std::move(keys)));
  MemoryBudget own_memory(kCheckBytesMax);
  if (context.memory == nullptr) context.memory = &own_memory;
  RowStore orphans(context.memory);
  for (Row& key : missing) CO_RETURN_IF_ERROR(orphans.Add(std::move(key)));
  std::optional<Row> refused_child;
  const KeySink fail = [&](const Batch& found) {
    if (side == ChangedSide::kChild) refused_child = found.front();
    return ReferenceViolation(*reference, side, found.front(), *context.format);
  };
  absl::Status status = co_await FindChildren(context, reference, &orphans, fail);
  if (refused_child)
    CO_RETURN_IF_ERROR(co_await CheckParentNotRemoved(context, reference, *refused_child));
  co_return status;
}

Task<absl::StatusOr<Batch>> DuplicatedKeys(CheckContext context, const Table* table,
                                           const Index* index, Batch keys) {
  const IndexCodec codec(*context.catalog, *table, *index);
  CO_ASSIGN_OR_RETURN(const PeerIndexes peers,
                      PeerIndexes::ForWrites(*context.catalog, table->id, index->id, context.rows));
  CO_ASSIGN_OR_RETURN(const std::vector<PeerIndexes::Match> matches,
                      co_await peers.Find(context.rows, &keys, RowLock::kShared));
  std::vector<bool> elsewhere(keys.size());
  for (const PeerIndexes::Match& match : matches) elsewhere[match.key] = true;
  Batch duplicated;
  for (size_t i = 0; i < keys.size(); ++i) {
    Row& key = keys[i];
    txn::RangeReader reader(context.rows, {.range = codec.WithPrefix(key)}, RowLock::kShared);
    reader.Limit(2);
    CO_ASSIGN_OR_RETURN(const size_t entries, co_await reader.Count());
    if (entries + (elsewhere[i] ? 1 : 0) > 1) duplicated.push_back(std::move(key));
  }
  co_return duplicated;
}

Task<absl::Status> ValidateReferences(CheckContext context, const Table* child,
                                      const ForeignKey* key, const Batch* rows) {
  CO_ASSIGN_OR_RETURN(const BoundReference reference,
                      BindReference(*context.catalog, *child, *key));
  Batch keys;
  for (const Row& row : *rows) {
    CO_ASSIGN_OR_RETURN(std::optional<Row> values, ChildKeyOf(reference, row, context.session));
    if (values) keys.push_back(*std::move(values));
  }
  CO_ASSIGN_OR_RETURN(const Batch missing,
                      co_await KeysWithoutParent(context, &reference, std::move(keys)));
  if (missing.empty()) co_return absl::OkStatus();
  co_return ReferenceViolation(reference, ChangedSide::kChild, missing.front(), *context.format);
}

Task<absl::Status> ValidateVanishedParents(CheckContext context, const Table* child,
                                           const ForeignKey* key, const Table* parent,
                                           const Batch* rows) {
  CO_ASSIGN_OR_RETURN(const BoundReference reference,
                      BindReference(*context.catalog, *child, *key, parent));
  Batch keys;
  for (const Row& row : *rows) {
    Row values = ValuesAt(row, reference.parent_columns);
    if (std::ranges::none_of(values, &Datum::is_null)) keys.push_back(std::move(values));
  }
  co_return co_await CheckReferences(context, &reference, ChangedSide::kChild, std::move(keys));
}

}  // namespace sql
