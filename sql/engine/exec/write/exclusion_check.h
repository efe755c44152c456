// The check of exclusion constraints.
//
// It reads, with locks, the entries of the constraint's index that may conflict with a new one, and
// tests them with the constraint's operators. Each of two conflicting entries lies in a range that
// the check of the other locks, so their transactions cannot both commit (TX-LOCKS). Entries that
// are near each other without a conflict may wait for each other too.
#ifndef SQL_ENGINE_EXEC_WRITE_EXCLUSION_CHECK_H_
#define SQL_ENGINE_EXEC_WRITE_EXCLUSION_CHECK_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/write/foreign_key_check.h"
#include "sql/engine/rows/row_codec.h"

namespace sql {

// The functions below take an entry as a row of its key and its value, which a RowStore can hold.
inline Row AsEntryRow(const StoredRow& entry) { return {Datum(entry.key), Datum(entry.value)}; }

enum class EntryState : uint8_t {
  kProposed,
  kWritten,  // It has no conflict with itself, nor any if a later write has removed it.
};
// Returns those of `entries` that conflict, each followed by the key and value of the other entry.
// If two written entries conflict with each other, it returns the later one.
runtime::Task<absl::StatusOr<Batch>> ExcludedEntries(CheckContext context, const Table* table,
                                                     const Index* index, Batch entries,
                                                     EntryState state = EntryState::kWritten);

// Returns the error 23P01 for a result of ExcludedEntries(). `building` is for ADD CONSTRAINT.
absl::Status ExclusionViolation(const Catalog& catalog, const Table& table, const Index& index,
                                const Row& conflict, const FormatOptions& format,
                                bool building = false);

// These serve both kinds of constraint that a ConstraintQueue checks in an index. The keys of a
// unique constraint are the values of its columns.
runtime::Task<absl::StatusOr<Batch>> KeysInConflict(CheckContext context, const Table* table,
                                                    const Index* index, Batch keys);
absl::Status ConflictViolation(const Catalog& catalog, const Table& table, const Index& index,
                               const Row& key, const FormatOptions& format);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_EXCLUSION_CHECK_H_
