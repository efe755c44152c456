#include "sql/engine/views/rule_tree.h"

#include <cstdint>
#include <map>
#include <variant>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"

namespace sql {
namespace {

// The column of a table or a view that an output shows. Both numbers are 0 for a computed output.
struct OutputOrigin {
  uint32_t relation = 0;
  uint32_t column = 0;
};
using OutputOrigins = std::vector<OutputOrigin>;

// As in PostgreSQL, it looks through subqueries and WITH, but not through views or set operations.
class OriginFinder {
 public:
  using NamedQueries = std::map<std::string, OutputOrigins>;

  explicit OriginFinder(const Catalog* catalog) : catalog_(*catalog) {}

  // The result is empty for VALUES and for a set operation.
  OutputOrigins Of(const syntax::Select& query, NamedQueries named) {
    for (const syntax::CommonTable& with : query.with) {
      if (with.select != nullptr) named[with.name] = Of(*with.select, named);
    }
    for (const syntax::FromItemPtr& item : query.from) Add(*item, named);
    OutputOrigins outputs;
    for (const syntax::SelectItem& item : query.items) {
      const auto* const key = std::get_if<syntax::ColumnKey>(&item.expression->node);
      outputs.push_back(key != nullptr ? origins_[*key] : OutputOrigin());
    }
    return outputs;
  }

 private:
  void Add(const syntax::FromItem& item, const NamedQueries& named) {
    if (const auto* const join = std::get_if<syntax::Join>(&item.node)) {
      Add(*join->left, named);
      Add(*join->right, named);
    } else if (const auto* const subquery = std::get_if<syntax::SubqueryTable>(&item.node)) {
      AddQuery(item.range, Of(*subquery->select, named));
    } else if (const auto* const name = std::get_if<syntax::TableName>(&item.node)) {
      if (const Table* const table = catalog_.FindTable(TableId(name->id))) {
        AddRelation(item.range, *table);
      } else if (!name->name.empty() && named.contains(name->name.back())) {
        AddQuery(item.range, named.at(name->name.back()));
      }
    }
  }

  void AddQuery(uint32_t range, const OutputOrigins& outputs) {
    for (uint32_t number = 0; const OutputOrigin& origin : outputs)
      origins_[{range, ++number}] = origin;
  }

  void AddRelation(uint32_t range, const Table& table) {
    origins_[{range, syntax::ColumnKey::kWholeRow}] = {OidOf(table), 0};
    for (const Column& column : table.columns)
      origins_[{range, ColumnNumberOf(table, column)}] = {OidOf(table), column.id.value()};
  }

  const Catalog& catalog_;
  std::map<syntax::ColumnKey, OutputOrigin> origins_;
};

// Puts a backslash before each character that would end the name, or make it look like a value.
std::string TreeToken(const std::string& name) {
  const auto is_digit = [](char c) { return absl::ascii_isdigit(static_cast<unsigned char>(c)); };
  const bool is_signed =
      (name[0] == '+' || name[0] == '-') && (is_digit(name[1]) || name[1] == '.');
  std::string token =
      name[0] == '<' || name[0] == '"' || is_digit(name[0]) || is_signed ? "\\" : "";
  for (const char c : name) {
    if (absl::StrContains(" \n\t(){}\\", c)) token += '\\';
    token += c;
  }
  return token;
}

}  // namespace

std::string RuleTreeOf(const Catalog& catalog, const Table& view) {
  // A view that is stored as text may fail to bind. The tree then names no source columns.
  const absl::StatusOr<syntax::Tree> tree = OpenQuery(catalog, view.view->query);
  OutputOrigins origins = tree.ok() ? OriginFinder(&catalog).Of(*tree->query, {}) : OutputOrigins();
  origins.resize(view.columns.size());
  std::vector<std::string> entries;
  for (const Column& column : view.columns) {
    if (column.hidden) continue;
    const OutputOrigin& origin = origins[entries.size()];
    entries.push_back(absl::StrCat("{TARGETENTRY :resno ", column.id.value(), " :resname ",
                                   TreeToken(column.name), " :resorigtbl ", origin.relation,
                                   " :resorigcol ", origin.column, " :resjunk false}"));
  }
  return absl::StrCat("({QUERY :commandType 1 :targetList ",
                      entries.empty() ? "<>" : "(" + absl::StrJoin(entries, " ") + ")", "})");
}

}  // namespace sql
