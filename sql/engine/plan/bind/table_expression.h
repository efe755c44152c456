// Binds a table's defaults and rules. DefaultOf(), RulesOf() and PartitionTreeOf() cache their
// results in the Catalog object, so they must run on its loop.
#ifndef SQL_ENGINE_PLAN_BIND_TABLE_EXPRESSION_H_
#define SQL_ENGINE_PLAN_BIND_TABLE_EXPRESSION_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/bind/namesakes.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/definitions/table_rules.h"

namespace sql {

class PartitionTree;  // Defined in partition_tree.h.

// Returns the column's DEFAULT expression, or a NULL constant if it has none.
absl::StatusOr<ExpressionPtr> DefaultOf(const Catalog& catalog, const Table& table, size_t column);
absl::StatusOr<const TableRules*> RulesOf(const Catalog& catalog, const Table& table);
// Fails with 55000 if this node cannot look up the referenced keys (key_libraries.h).
absl::Status CheckParentKeysAreCurrent(const BoundReference& reference);
absl::StatusOr<const PartitionTree*> PartitionTreeOf(const Catalog& catalog, const Table& table);
// Returns the table's union with its descendants (sql/engine/catalog/layout/inheritance.h), or the
// table itself if it has none. This result is cached too.
const Table& UnionOf(const Catalog& catalog, const Table& table);
// Returns the cached result of FindNamesakes(). It records no use of the catalog.
const std::vector<Namesake>& NamesakesOf(const Catalog& catalog);

absl::StatusOr<IndexRules> BindIndexRules(const Catalog& catalog, const Table& table,
                                          const Index& index);
// `parent` is the referenced table by default, and may be one of its partitions.
absl::StatusOr<BoundReference> BindReference(const Catalog& catalog, const Table& child,
                                             const ForeignKey& key, const Table* parent = nullptr);
// Binds the CHECK of this name of the domain with this OID. VALUE stands for `value`.
absl::StatusOr<ExpressionPtr> BindDomainCheck(const Catalog& catalog, uint32_t domain,
                                              const std::string& check, const ExpressionPtr& value);

// Casts `value` for assignment to the column. Fails with 42804 if no such cast exists.
absl::StatusOr<ExpressionPtr> CastForColumn(Binding* binding, const Column& column,
                                            ExpressionPtr value, int position);
// Returns the position of a column that statements may name, or fails with 42703.
absl::StatusOr<size_t> FindColumn(const Table& table, const std::string& name, int position);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_TABLE_EXPRESSION_H_
