#include "sql/engine/print/ranges.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "sql/engine/syntax/trees/resolved.h"
#include "sql/engine/types/type_definition.h"

namespace sql::print {
namespace {

// Returns `name`, or `name` with the first suffix that is free.
std::string FreeName(const std::string& name, absl::FunctionRef<bool(const std::string&)> taken) {
  constexpr size_t kNameMax = 63;
  std::string free = name;
  for (int number = 1; taken(free); ++number) {
    const std::string suffix = absl::StrCat("_", number);
    size_t end = std::min(name.size(), kNameMax - suffix.size());
    while ((static_cast<uint8_t>(name[end]) & 0xC0) == 0x80) --end;  // Keeps characters whole.
    free = name.substr(0, end) + suffix;
  }
  return free;
}

bool HasComputedUsing(const syntax::FromItemPtr& item) {
  const auto* const join = std::get_if<syntax::Join>(&item->node);
  if (join == nullptr) return false;
  const auto is_own = [&](const syntax::RangeColumn& column) {
    return column.key.range == item->range;
  };
  return (join->alias.empty() && std::ranges::any_of(item->columns, is_own)) ||
         HasComputedUsing(join->left) || HasComputedUsing(join->right);
}

// Returns the functions of ROWS FROM, or else the only function.
absl::Span<const syntax::FunctionTable> FunctionsIn(const syntax::FunctionTable& table) {
  return table.rows_from.empty() ? absl::MakeConstSpan(&table, 1) : table.rows_from;
}

std::string WrittenName(const syntax::FromItem& item, const Table* relation) {
  std::string alias = std::visit([](const auto& node) { return node.alias; }, item.node);
  if (!alias.empty()) return alias;
  if (relation != nullptr) return relation->name;
  if (const auto* const with = std::get_if<syntax::TableName>(&item.node)) return with->name.back();
  const auto* const function = std::get_if<syntax::FunctionTable>(&item.node);
  return function == nullptr
             ? ""
             : std::get<syntax::FunctionCall>(FunctionsIn(*function)[0].call->node).name.back();
}

// A function that returns a composite type has the present attributes of that type as its columns.
std::vector<syntax::RangeColumn> PresentColumnsOf(const syntax::FromItem& item) {
  const auto* const function = std::get_if<syntax::FunctionTable>(&item.node);
  if (function == nullptr) return item.columns;
  const auto stored =
      absl::MakeSpan(item.columns).first(item.columns.size() - (function->with_ordinality ? 1 : 0));
  std::vector<syntax::RangeColumn> columns;
  uint32_t first = 0;
  for (const syntax::FunctionTable& each : FunctionsIn(*function)) {
    const Type& type = each.call->type;
    if (type.id == TypeId::kRecord && !type.array && IdentityOf(type) != 0) {
      for (const RecordField& field : FieldsOf(type))
        columns.push_back({{item.range, first + field.id}, field.name});
    } else if (function->rows_from.empty()) {
      return item.columns;
    } else {
      for (const syntax::RangeColumn& column : stored) {
        if (column.key.column - first < syntax::kColumnsPerFunction) columns.push_back(column);
      }
    }
    first += syntax::kColumnsPerFunction;
  }
  if (function->with_ordinality) columns.push_back(item.columns.back());
  return columns;
}

}  // namespace

const Table* RelationOf(const Catalog& catalog, const syntax::FromItem& item) {
  const auto* const name = std::get_if<syntax::TableName>(&item.node);
  return name == nullptr || name->id == 0 ? nullptr : catalog.FindTable(TableId(name->id));
}

Ranges::Ranges(const Catalog* catalog, const std::vector<syntax::FromItemPtr>& from,
               const Ranges* outer)
    : catalog_(*catalog),
      outer_(outer),
      unique_using_(std::ranges::any_of(from, HasComputedUsing)) {
  // The USING lists come first, because all other columns may have to avoid their names.
  for (const syntax::FromItemPtr& item : from) NameUsing(*item, {});
  for (const syntax::FromItemPtr& item : from) Add(*item);
}

bool Ranges::Has(const std::string& name) const {
  return names_.contains(name) || (outer_ != nullptr && outer_->Has(name));
}

void Ranges::NameUsing(const syntax::FromItem& item, Imposed imposed) {
  imposed_[item.range] = imposed;
  const auto* const join = std::get_if<syntax::Join>(&item.node);
  if (join == nullptr) return;
  if (!join->alias.empty()) imposed = {};  // An alias hides the inputs from the enclosing joins.
  const auto taken = [&](const std::string& name) {
    return imposed.reserved.contains(name) || using_names_.contains(name);
  };
  for (size_t i = 0; i < join->using_columns.size(); ++i) {
    const syntax::ColumnKey key = item.columns[i].key;
    const std::string name =
        imposed.names.contains(key) ? imposed.names[key] : FreeName(join->using_columns[i], taken);
    if (unique_using_ && join->alias.empty()) using_names_.insert(name);
    imposed.reserved.insert(name);
    imposed.names[join->left_keys[i]] = imposed.names[join->right_keys[i]] = name;
    ranges_[item.range].using_names.push_back(name);
  }
  NameUsing(*join->left, imposed);
  NameUsing(*join->right, std::move(imposed));
}

const Range& Ranges::Add(const syntax::FromItem& item) {
  const Table* const relation = RelationOf(catalog_, item);
  const auto* const join = std::get_if<syntax::Join>(&item.node);
  Range& range = ranges_[item.range];
  range.written = WrittenName(item, relation);
  if (join != nullptr) {
    for (size_t i = 0; i < range.using_names.size(); ++i)
      range.columns.push_back({item.columns[i].key, range.using_names[i]});
    AddInput(*join->left, join->left_keys, &range);
    AddInput(*join->right, join->right_keys, &range);
  } else if (relation != nullptr) {
    for (const Column& column : relation->columns) {
      if (!column.hidden)
        range.columns.push_back({{item.range, ColumnNumberOf(*relation, column)}, column.name});
    }
  } else {
    range.columns = PresentColumnsOf(item);
  }
  if (join == nullptr || !join->alias.empty()) {
    range.name = FreeName(range.written, [this](const std::string& name) { return Has(name); });
    names_.insert(range.name);
    NameColumns(item, &range);
  }
  return range;
}

void Ranges::AddInput(const syntax::FromItem& input, const std::vector<syntax::ColumnKey>& merged,
                      Range* join) {
  for (const syntax::RangeColumn& column : Add(input).columns) {
    if (std::ranges::count(merged, column.key) == 0) join->columns.push_back(column);
  }
}

void Ranges::NameColumns(const syntax::FromItem& item, Range* range) const {
  const Imposed& imposed = imposed_.at(item.range);
  const size_t aliases =
      std::visit([](const auto& node) { return node.column_aliases.size(); }, item.node);
  range->renames_columns = aliases > 0;
  std::set<std::string> own;
  const auto taken = [&](const std::string& name) {
    return own.contains(name) || imposed.reserved.contains(name) || using_names_.contains(name);
  };
  const auto give_name = [&](syntax::RangeColumn& column, const std::string& wanted) {
    const auto forced = imposed.names.find(column.key);
    std::string name = forced != imposed.names.end() ? forced->second : FreeName(wanted, taken);
    range->renames_columns |= name != column.name;
    own.insert(name);
    column.name = std::move(name);
  };
  // The columns that were named when the query was written choose before the others.
  std::vector<syntax::RangeColumn*> others;
  for (syntax::RangeColumn& column : range->columns) {
    const auto stored = std::ranges::find(item.columns, column.key, &syntax::RangeColumn::key);
    if (stored != item.columns.end()) {
      give_name(column, stored->name);
    } else {
      others.push_back(&column);
    }
  }
  for (syntax::RangeColumn* const column : others) give_name(*column, column->name);
}

}  // namespace sql::print
