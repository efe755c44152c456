// Ranges: the names under which the FROM items of one query and their columns are printed.
//
// A stored column is a pair of numbers, and its names may have changed or become ambiguous since
// the query was written. A name that would be misread gets a suffix: t_1, id_1.
#ifndef SQL_ENGINE_PRINT_RANGES_H_
#define SQL_ENGINE_PRINT_RANGES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sql/engine/catalog/catalog.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql::print {

struct Range {
  std::string name = {};     // Empty for a join without an alias.
  std::string written = {};  // The name before it was made unique.
  std::vector<syntax::RangeColumn> columns = {};
  bool renames_columns = false;  // The names of `columns` need a list of aliases.
  std::vector<std::string> using_names = {};
};

class Ranges {
 public:
  // `outer` belongs to the enclosing query, whose names are avoided. It may be null.
  Ranges(const Catalog* catalog, const std::vector<syntax::FromItemPtr>& from, const Ranges* outer);
  // Makes the subqueries of an expression avoid this name.
  void Reserve(const std::string& name) { names_.insert(name); }

  const Range& Of(const syntax::FromItem& item) const { return ranges_.at(item.range); }

 private:
  // The names that the USING lists of enclosing joins impose on their inputs.
  struct Imposed {
    std::map<syntax::ColumnKey, std::string> names = {};
    std::set<std::string> reserved = {};  // No other column may have these.
  };

  bool Has(const std::string& name) const;
  void NameUsing(const syntax::FromItem& item, Imposed imposed);
  const Range& Add(const syntax::FromItem& item);
  // Adds the input of a join, and gives the join all its columns but the `merged` ones.
  void AddInput(const syntax::FromItem& input, const std::vector<syntax::ColumnKey>& merged,
                Range* join);
  void NameColumns(const syntax::FromItem& item, Range* range) const;

  const Catalog& catalog_;
  const Ranges* const outer_;
  std::map<uint32_t, Range> ranges_;  // By FromItem::range, as is `imposed_`.
  std::map<uint32_t, Imposed> imposed_;
  std::set<std::string> names_;
  // A computed USING column has no range to qualify it. If the query has one, the names in all
  // USING lists are unique within the query.
  bool unique_using_ = false;
  std::set<std::string> using_names_;
};

// Returns the relation that the item names, or null if it is of another kind.
const Table* RelationOf(const Catalog& catalog, const syntax::FromItem& item);

}  // namespace sql::print

#endif  // SQL_ENGINE_PRINT_RANGES_H_
