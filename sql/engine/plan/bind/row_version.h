// Binds the system column xmin. Scans do not know who wrote a row, so xmin is a call that looks up
// the row's version by its key. The frame makes that call (sql/engine/frame/row_versions.h).
#ifndef SQL_ENGINE_PLAN_BIND_ROW_VERSION_H_
#define SQL_ENGINE_PLAN_BIND_ROW_VERSION_H_

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "sql/engine/plan/bind/scope.h"
#include "sql/engine/plan/binding.h"

namespace sql {

// What such a call returns: xmin, age(xmin) or pg_xact_commit_timestamp(xmin).
enum class VersionFact : uint8_t { kId, kAge, kCommitTime };
// Returns nullopt for any other function.
std::optional<VersionFact> VersionFactOf(const Function& function);

// The positions of the call's arguments. A row that the statement has written has only the first.
namespace version_argument {
inline constexpr size_t kTable = 0;  // The OID of the table that stores the row.
inline constexpr size_t kLock = 1;   // A RowLock.
// The row's key in the store. If it is empty, the values of the primary key follow.
inline constexpr size_t kKey = 2;
}  // namespace version_argument

// `range` must have stored rows, or be a table of the catalog. Returns null if its row is not
// stored yet.
ExpressionPtr XminOfRow(Binding* binding, const Scope::TableEntry& range);
// Turns age(xmin) and pg_xact_commit_timestamp(xmin) into lookups. Other calls stay as they are.
ExpressionPtr WithFactOfVersion(ExpressionPtr call, const Binding& binding, const Scope& scope);
// Call this for a value that will be sorted. Fails with 0A000 if it is xmin, or a cast of it.
absl::Status CheckNotOrderOfXmin(const Expression& value);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_ROW_VERSION_H_
