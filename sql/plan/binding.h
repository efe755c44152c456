// Binding: what all parts of the binder share while they work on one statement.
#ifndef SQL_PLAN_BINDING_H_
#define SQL_PLAN_BINDING_H_

#include <cstddef>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "sql/catalog/catalog.h"
#include "sql/expression/expression.h"
#include "sql/expression/function.h"
#include "sql/plan/attribute.h"
#include "sql/plan/key_tests.h"
#include "sql/plan/table_sizes.h"
#include "sql/syntax/statement.h"

namespace sql {

class ExpressionBinder;

// Names are in the syntax tree or in the catalog, which outlive the binding.
struct AttributeInfo {
  std::string_view name;
  Type type;
  // Where it comes from, if it is a column of a table as it is.
  const Table* table = nullptr;
  size_t column = 0;  // Its position in the table.
};

class Binding {
 public:
  // `sizes`: of the tables; null: nobody counts them.
  Binding(const Catalog& catalog, std::vector<Type> parameter_types, TableSizes* sizes = nullptr)
      : catalog_(catalog),
        sizes_(sizes),
        parameters_{std::move(parameter_types)},
        resolver_(&parameters_) {}
  Binding(const Binding&) = delete;
  Binding& operator=(const Binding&) = delete;

  const Catalog& catalog() const { return catalog_; }
  Resolver& resolver() { return resolver_; }
  ParameterTypes& parameters() { return parameters_; }

  Attribute Add(std::string_view name, const Type& type) {
    attributes_.push_back({.name = name, .type = type});
    return attributes_.size() - 1;
  }
  // One for each of its columns, in their order. The first.
  Attribute AddTable(const Table& table);
  // Of a table that was added: `first` is what AddTable() gave.
  TableColumns ColumnsOf(const Table& table, Attribute first) const;

  // `row` stands for a row of these columns: (row).name is one of them.
  using Fields = std::vector<std::pair<std::string_view, Attribute>>;
  void SetFields(Attribute row, Fields fields) { rows_.emplace(row, std::move(fields)); }
  // Null: it is no row.
  const Fields* FieldsOf(Attribute row) const {
    const auto found = rows_.find(row);
    return found == rows_.end() ? nullptr : &found->second;
  }

  const AttributeInfo& Info(Attribute attribute) const { return attributes_[attribute]; }
  size_t attributes() const { return attributes_.size(); }
  ExpressionPtr Ref(Attribute attribute) const;

  // A name that is in neither the syntax tree nor the catalog.
  std::string_view Keep(std::string name) { return names_.emplace_back(std::move(name)); }

  // Each query that is bound. A name of WITH stands for its query wherever it is used, so few words can be
  // very many queries. 54001
  absl::Status CountQuery();

  // Calls that may give another value each time.
  void CountVolatileCall() { ++volatile_calls_; }
  size_t volatile_calls() const { return volatile_calls_; }
  // Whether a query of WITH is used for the first time.
  bool UseFirst(const syntax::CommonTable* table);

  // A number for the rows that a recursion works on.
  size_t AddWorkingTable() { return working_tables_++; }
  size_t working_tables() const { return working_tables_; }

  // The binders of the clauses around the subquery that is being bound, outermost first.
  std::vector<ExpressionBinder*>& enclosing() { return enclosing_; }

  // FOR UPDATE and FOR SHARE.
  void LocksRows() { locks_rows_ = true; }
  bool locks_rows() const { return locks_rows_; }

 private:
  const Catalog& catalog_;
  TableSizes* const sizes_;
  ParameterTypes parameters_;
  Resolver resolver_;
  std::vector<AttributeInfo> attributes_;
  std::deque<std::string> names_;
  size_t queries_ = 0;
  size_t volatile_calls_ = 0;
  std::vector<const syntax::CommonTable*> used_;
  bool locks_rows_ = false;
  std::map<Attribute, Fields> rows_;
  size_t working_tables_ = 0;
  std::vector<ExpressionBinder*> enclosing_;
};

}  // namespace sql

#endif  // SQL_PLAN_BINDING_H_
