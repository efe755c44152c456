// Table inheritance: the tables above and below a table, and the union of their rows.
//
// A child is an ordinary table that names its parents. It has their visible columns and their
// checks under the same names. No partition, partitioned table or interleaved table takes part.
// A change of a child gives all its ancestors new revisions (SC-PARTITION), so a use of a table
// covers its descendants.
#ifndef SQL_ENGINE_CATALOG_LAYOUT_INHERITANCE_H_
#define SQL_ENGINE_CATALOG_LAYOUT_INHERITANCE_H_

#include <string>
#include <vector>

#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/table.h"

namespace sql {

// These include the temporary tables of all sessions.
std::vector<const Table*> ChildrenOf(const Catalog& catalog, const Table& table);
std::vector<const Table*> AncestorsOf(const Catalog& catalog, const Table& table);
bool DescendsFrom(const Catalog& catalog, const Table& table, TableId ancestor);
// Returns the highest `audit` among the table and its ancestors, whose rows its own rows are too.
Table::Audit AuditInForce(const Catalog& catalog, const Table& table);

// Lists each descendant once, level by level. It leaves out other sessions' temporary tables.
std::vector<const Table*> DescendantsOf(const Catalog& catalog, const Table& table);
// Returns the table with its partitions or its permanent descendants.
std::vector<const Table*> WithTablesBelow(const Catalog& catalog, const Table& table);
// Whether inheritance lets one row be read through both tables, or they are the same.
bool ShareDescendant(const Catalog& catalog, const Table& a, const Table& b);
// Whether one type is the row type of a table, and the other that of one of its ancestors.
bool IsRowOfDescendant(const Catalog& catalog, const Type& row, const Type& of_ancestor);

// Whether the table's children must have a column or a check of this name.
bool PassesOnColumn(const Table& table, const std::string& name);
bool PassesOnCheck(const Table& table, const std::string& name);

// Returns what must precede the table's name in a statement that is not meant for its children.
inline const char* WithoutChildren(const Table& table) { return table.partitioning ? "" : "ONLY "; }

// Returns the *union* of a table and its descendants, which statements use in place of the table.
// It looks like a partitioned table without a key, whose leaves are all these tables.
//
// It has the table's id, and its columns at the same positions. It claims only what holds for all
// rows: just the hidden row key is unique, and a column is NOT NULL only if it is so in every leaf.
// Its other indexes have no entries. They tell the planner what some leaves can look up.
Table MakeUnion(const Table& table, const std::vector<const Table*>& descendants);
// Returns an index of `leaf` that serves the lookups of an index of the union, or null.
const Index* FindIndexLike(const Table& united, const Index& index, const Table& leaf);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LAYOUT_INHERITANCE_H_
