// How functions are registered: each subject has a table with one line for each function.
//
//   {"lpad(text, int4, text) text", Wrap<LeftPad>},
//   {"now() timestamptz", Wrap<Now>, kStable},
//   {"asinh(float8) float8", Wrap<Real<std::asinh>>, 0, runtime::Level::k2},
//
// The type of the body (function.h) determines the kind of the function.
//
// Signatures use PostgreSQL's short type names. `T` expands to every type and `V` to every
// non-string type; all occurrences in one line are the same type. `R` expands to every range type,
// `M` is its multirange type, and `E` is the type of its bounds. `anyenum` and `record` accept
// every enum and every record.
// `anyelement` and `anyarray` accept every type or array without an overload for each. `any`
// accepts every type and passes the value as text, except to an aggregate.
//
// `...` makes the last argument variadic, and `?` makes an argument optional. An argument may have
// a name, and then a default: `days int4 = 0`. The result of a set-returning function is
// `setof text`, or with named columns `setof key text, value json`.
#ifndef SQL_ENGINE_EXPRESSION_REGISTRY_H_
#define SQL_ENGINE_EXPRESSION_REGISTRY_H_

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/levels/release.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/types/type.h"

namespace sql {

struct FunctionEntry {
  const char* signature;
  FunctionBody body;
  unsigned traits = 0;
  runtime::Level since = runtime::kOldestLevel;
  const IndexSupport* index = nullptr;
};
using FunctionEntries = absl::Span<const FunctionEntry>;

// The place of an extension's table among those of the engine, which decides its functions' OIDs.
enum class FunctionSlot : uint8_t {
  // These are in CoreFunctions(), which has all operators and all that a shard can evaluate.
  kAfterNetworks,
  kAfterBits,
  kAfterTransactionIds,
  // These are in SessionBuiltins(), for the functions that need a Frame.
  kAfterJobs,
  kAfterStatistics,
  kAfterTriggers,
  kAfterSessionFacts,
};

struct FunctionTable {
  absl::string_view subject;  // A heading in the manual. Several tables may share one.
  FunctionEntries entries;
  absl::string_view schema = "pg_catalog";
  // If set, the functions exist only after CREATE EXTENSION
  // (sql/engine/catalog/builtins/extensions.h).
  absl::string_view extension = {};
  unsigned traits = 0;                           // All its functions have these.
  runtime::Level since = runtime::kOldestLevel;  // No function of it has a lower one.
  FunctionSlot slot = FunctionSlot::kAfterBits;  // Only for the table of an extension.
};

// In a list of tables, this stands for those that extensions have registered for the slot.
constexpr FunctionTable TablesOfExtensions(FunctionSlot slot) {
  return {.subject = {}, .entries = {}, .slot = slot};
}

FunctionEntries TextFunctions();
FunctionEntries TextFormatFunctions();
FunctionEntries RegexFunctions();
FunctionEntries NumberFunctions();
FunctionEntries TimeFunctions();
FunctionEntries JsonBuildingFunctions();
FunctionEntries JsonReadingFunctions();
FunctionEntries JsonbFunctions();
FunctionEntries JsonPathFunctions();
FunctionEntries EnumFunctions();
FunctionEntries RangeFunctions();
FunctionEntries NetworkFunctions();
FunctionEntries BitFunctions();
FunctionEntries SendFunctions();
FunctionEntries LsnFunctions();
FunctionEntries MoneyFunctions();
FunctionEntries MacaddrFunctions();
FunctionEntries TransactionIdFunctions();
FunctionEntries MomentTextFunctions();
FunctionEntries MomentReadingFunctions();
FunctionEntries NumberTextFunctions();
FunctionEntries ArrayFunctions();
FunctionEntries SystemFunctions();
FunctionEntries CatalogFunctions();
FunctionEntries PartitionFunctions();
FunctionEntries RoutineFunctions();
FunctionEntries PrivilegeFunctions();
FunctionEntries UnicodeFunctions();
FunctionEntries UnquoteFunctions();
FunctionEntries DegreeFunctions();
FunctionEntries RowIdFunctions();
FunctionEntries ComparisonFunctions();
FunctionEntries NumberOperators();
FunctionEntries TextOperators();
FunctionEntries TimeOperators();
FunctionEntries SetFunctions();
FunctionEntries WindowFunctions();
FunctionEntries PlainAggregates();
FunctionEntries StatisticAggregates();
FunctionEntries OrderedSetAggregates();
// These receive their arguments as JSON text, after any values that only DISTINCT needs.
FunctionEntries JsonAggregates();
// =, <>, <, <=, >, >= of all types that have an order.
std::vector<Function> ComparisonOperators();

// Expands an entry to one function, or to one function for each type that `T` can be.
std::vector<Function> FunctionsOf(const FunctionEntry& entry);
// Returns all non-array types that a column can have.
absl::Span<const TypeId> ElementTypes();

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_REGISTRY_H_
