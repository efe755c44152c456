// SystemView: the one record for a view of pg_catalog, information_schema or isochron.
//
//   {2604, "pg_catalog", "pg_attrdef", "oid oid, adrelid oid, adnum int2, adbin text",
//    FillDefaults, 0, {{"adrelid", ObjectWithOid}}},
//
// A record stands next to its function, on the floor that has what the function needs.
#ifndef SQL_ENGINE_PLAN_SYSTEM_VIEW_H_
#define SQL_ENGINE_PLAN_SYSTEM_VIEW_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/levels/release.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/builtins/builtins.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/function.h"
#include "storage/ids.h"

namespace sql {

class SessionFacts;
class ViewRows;  // Defined in sql/engine/views/view_rows.h.

// A column whose value leads to the few objects that can have a row with it. The query still tests
// its condition, so `find` may return too many, and null pointers. It returns nullopt if any object
// may match.
struct ViewLookup {
  using Objects = std::optional<std::vector<const Table*>>;

  absl::string_view column = {};
  Objects (*find)(const Catalog& catalog, const Datum& key) = nullptr;
};

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): tables list the members in this order.
struct SystemView {
  // The view of a feature that Isochron lacks has no rows, so that clients' queries still succeed.
  struct AlwaysEmpty {};
  using Fill = void (*)(const SessionFacts& session, ViewRows* rows);
  // For rows that need the session's state or other nodes.
  using WaitingFill = runtime::Task<absl::Status> (*)(Frame* frame, ViewRows* rows);
  // Columns that a later release has put at the end.
  struct AddedColumns {
    size_t count = 0;
    runtime::Level since = runtime::kOldestLevel;
  };

  // The view's OID, which never changes. The tables of pg_catalog have PostgreSQL's.
  uint32_t id;
  absl::string_view schema;
  absl::string_view name;
  absl::string_view columns;  // Each is "name type", with PostgreSQL's short type names.
  std::variant<AlwaysEmpty, Fill, WaitingFill> rows;
  unsigned traits = 0;                           // kReadsRoles and kReadsOwners, as for functions.
  ViewLookup lookups[4] = {};                    // The most selective comes first.
  runtime::Level since = runtime::kOldestLevel;  // The first level whose nodes have it.
  AddedColumns added[2] = {};                    // The latest come first.

  // The first level whose nodes have a column. The last column is 0, and the one before it 1.
  runtime::Level SinceOfColumn(size_t from_end) const {
    for (const AddedColumns& later : added) {
      if (from_end < later.count) return later.since;
      from_end -= later.count;
    }
    return since;
  }
};
using SystemViews = absl::Span<const SystemView>;
inline constexpr SystemView::AlwaysEmpty kAlwaysEmpty;

// Returns null unless the table is a system view.
inline const SystemView* SystemViewOf(const Catalog& catalog, const Table& table) {
  if (table.kind != Table::Kind::kSystemView) return nullptr;
  return catalog.builtins().view_records.at(table.id);
}

// The catalog's tables, unlike its views, end with a column without a name. `xmin` reads it.
inline bool HasCatalogXmin(const Table& table) {
  return table.kind == Table::Kind::kSystemView && table.columns.back().name.empty();
}

// What a query wants of a system view or a sequence.
struct ViewRequest {
  const Table* view = nullptr;
  const std::vector<size_t>* columns = nullptr;  // Those that the query uses. If null, all.
  // If set, only the rows that have one of `keys` in the lookup's column are needed.
  const ViewLookup* lookup = nullptr;
  Row keys = {};
  // If set, the rows with these keys are needed only from these shards.
  const std::vector<storage::GroupId>* shards = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_SYSTEM_VIEW_H_
