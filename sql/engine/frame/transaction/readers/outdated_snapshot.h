// The errors of a transaction whose snapshot is too old for what it does.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_READERS_OUTDATED_SNAPSHOT_H_
#define SQL_ENGINE_FRAME_TRANSACTION_READERS_OUTDATED_SNAPSHOT_H_

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/migration/transaction_catalog.h"
#include "sql/engine/plan/planned_statement.h"
#include "sql/engine/types/error.h"

namespace sql {

// Returns 40001 without the code ABORTED, because another attempt with the same snapshot would fail
// in the same way.
inline absl::Status SnapshotOutdated(absl::string_view reason, std::string detail = {}) {
  const absl::Status error =
      SqlError({.sqlstate = sqlstate::kSerializationFailure,
                .message = absl::StrCat("could not serialize access due to concurrent ", reason),
                .detail = std::move(detail)});
  absl::Status final = absl::FailedPreconditionError(error.message());
  error.ForEachPayload(
      [&](absl::string_view type, const absl::Cord& payload) { final.SetPayload(type, payload); });
  return final;
}

// Fails if a table of the plan differs between the two catalogs, unless `own` has changed it.
inline absl::Status CheckDefinitions(const PlannedStatement& plan, const Catalog& snapshot,
                                     const Catalog& newest, const TransactionCatalog& own) {
  for (const TableId id : plan.relations) {
    const Table* const then = snapshot.FindTable(id);
    if (then == nullptr || own.HasChanged(id)) continue;
    const Table* const now = newest.FindTable(id);
    if (now != nullptr && now->revision == then->revision) continue;
    return SnapshotOutdated(
        "schema change", absl::StrCat("Another transaction has altered or dropped \"", then->name,
                                      "\" since this one took its snapshot."));
  }
  return absl::OkStatus();
}

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_READERS_OUTDATED_SNAPSHOT_H_
