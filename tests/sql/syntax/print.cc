#include "tests/sql/syntax/print.h"

#include <string_view>
#include <type_traits>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace sql::syntax {
namespace {

std::string Printed(const Expressions& expressions) {
  std::string result;
  for (const ExpressionPtr& expression : expressions) {
    absl::StrAppend(&result, result.empty() ? "" : " ", Print(expression));
  }
  return result;
}

std::string Printed(const std::vector<OrderBy>& order) {
  std::string result;
  for (const OrderBy& key : order) {
    absl::StrAppend(&result, result.empty() ? "" : " ", Print(key.expression),
                    key.descending ? "-" : "");
    if (key.nulls_first.has_value()) absl::StrAppend(&result, *key.nulls_first ? "^" : "_");
  }
  return result;
}

std::string Named(const Name& name) { return absl::StrJoin(name, "."); }

struct Printer {
  std::string operator()(const Literal& literal) const {
    return literal.kind == Literal::Kind::kNull     ? "null"
           : literal.kind == Literal::Kind::kString ? absl::StrCat("'", literal.text, "'")
                                                    : literal.text;
  }
  std::string operator()(const ColumnName& column) const { return Named(column.name); }
  std::string operator()(const Star& star) const {
    return star.table.empty() ? "*" : absl::StrCat(Named(star.table), ".*");
  }
  std::string operator()(const Parameter& parameter) const {
    return absl::StrCat("$", parameter.number);
  }
  std::string operator()(const FunctionCall& call) const {
    std::string result = absl::StrCat(Named(call.name), "(", call.distinct ? "distinct " : "",
                                      call.star ? "*" : Printed(call.arguments));
    if (!call.order_by.empty()) absl::StrAppend(&result, " order ", Printed(call.order_by));
    absl::StrAppend(&result, ")");
    if (call.filter) absl::StrAppend(&result, " filter ", Print(call.filter));
    if (call.over) {
      absl::StrAppend(&result, " over [", Printed(call.over->partition_by), "][",
                      Printed(call.over->order_by), "]");
    }
    return result;
  }
  std::string operator()(const Operator& op) const {
    if (op.left == nullptr) return absl::StrCat("(", op.name, " ", Print(op.right), ")");
    return absl::StrCat("(", op.name, " ", Print(op.left), " ", Print(op.right), ")");
  }
  std::string operator()(const ArrayComparison& comparison) const {
    return absl::StrCat("(", comparison.operator_name, comparison.all ? " all " : " any ",
                        Print(comparison.left), " ", Print(comparison.array), ")");
  }
  std::string operator()(const And& all) const {
    return absl::StrCat("(and ", Printed(all.terms), ")");
  }
  std::string operator()(const Or& any) const {
    return absl::StrCat("(or ", Printed(any.terms), ")");
  }
  std::string operator()(const Not& no) const { return absl::StrCat("(not ", Print(no.term), ")"); }
  std::string operator()(const IsTest& test) const {
    static constexpr std::string_view kKinds[] = {"null", "true", "false", "unknown"};
    return absl::StrCat("(is-", test.negated ? "not-" : "",
                        kKinds[static_cast<int>(test.kind)].data(), " ", Print(test.operand), ")");
  }
  std::string operator()(const DistinctFrom& distinct) const {
    return absl::StrCat(distinct.negated ? "(not-distinct " : "(distinct ", Print(distinct.left),
                        " ", Print(distinct.right), ")");
  }
  std::string operator()(const InList& in) const {
    return absl::StrCat(in.negated ? "(not-in " : "(in ", Print(in.operand), " [",
                        Printed(in.values), "])");
  }
  std::string operator()(const Between& between) const {
    return absl::StrCat(between.symmetric ? "(between-symmetric " : "(between ",
                        Print(between.operand), " ", Print(between.low), " ", Print(between.high),
                        ")");
  }
  std::string operator()(const Case& written) const {
    std::string result = "(case";
    if (written.operand) absl::StrAppend(&result, " ", Print(written.operand));
    for (const Case::When& when : written.whens) {
      absl::StrAppend(&result, " ", Print(when.condition), ":", Print(when.result));
    }
    if (written.otherwise) absl::StrAppend(&result, " else:", Print(written.otherwise));
    return result + ")";
  }
  std::string operator()(const Special& special) const {
    static constexpr std::string_view kKinds[] = {"coalesce", "greatest", "least", "nullif"};
    return absl::StrCat("(", kKinds[static_cast<int>(special.kind)].data(), " ",
                        Printed(special.arguments), ")");
  }
  std::string operator()(const CurrentValue& value) const {
    return value.precision ? absl::StrCat(value.name, "(", *value.precision, ")") : value.name;
  }
  std::string operator()(const Cast& cast) const {
    return absl::StrCat("(cast ", Print(cast.operand), " ", Print(cast.type), ")");
  }
  std::string operator()(const Collate& collate) const {
    return absl::StrCat("(collate ", Print(collate.operand), " ", Named(collate.collation), ")");
  }
  std::string operator()(const Subquery& query) const {
    static constexpr std::string_view kKinds[] = {"query", "exists", "any", "all", "array"};
    std::string result = absl::StrCat("(", kKinds[static_cast<int>(query.kind)].data());
    if (query.left) absl::StrAppend(&result, " ", Print(query.left), " ", query.operator_name);
    return absl::StrCat(result, " {", Print(*query.select), "})");
  }
  std::string operator()(const ArrayOf& array) const {
    return absl::StrCat("(array ", Printed(array.elements), ")");
  }
  std::string operator()(const RowOf& row) const {
    return absl::StrCat("(row ", Printed(row.elements), ")");
  }
  std::string operator()(const Subscript& subscript) const {
    return absl::StrCat(Print(subscript.array), "[", Print(subscript.index), "]");
  }
  std::string operator()(const Field& field) const {
    return absl::StrCat("(", Print(field.row), ").", field.name);
  }
  std::string operator()(const DefaultValue&) const { return "default"; }
  std::string operator()(const TypedValue&) const { return "value"; }
  std::string operator()(const ColumnKey&) const { return "key"; }
};

std::string Aliased(std::string printed, const std::string& alias,
                    const std::vector<std::string>& columns) {
  if (!alias.empty()) absl::StrAppend(&printed, " as ", alias);
  if (!columns.empty()) absl::StrAppend(&printed, "(", absl::StrJoin(columns, " "), ")");
  return printed;
}

struct FromPrinter {
  std::string operator()(const TableName& table) const {
    return Aliased(Named(table.name), table.alias, table.column_aliases);
  }
  std::string operator()(const SubqueryTable& table) const {
    return Aliased(absl::StrCat(table.lateral ? "lateral " : "", "{", Print(*table.select), "}"),
                   table.alias, table.column_aliases);
  }
  std::string operator()(const FunctionTable& table) const {
    return Aliased(absl::StrCat(table.lateral ? "lateral " : "", Print(table.call),
                                table.with_ordinality ? " ordinality" : ""),
                   table.alias, table.column_aliases);
  }
  std::string operator()(const Join& join) const {
    static constexpr std::string_view kKinds[] = {"inner", "left", "right", "full", "cross"};
    std::string result = absl::StrCat(
        "(", join.natural ? "natural " : "", kKinds[static_cast<int>(join.kind)].data(), " ",
        std::visit(*this, join.left->node), " ", std::visit(*this, join.right->node));
    if (join.on) absl::StrAppend(&result, " on ", Print(join.on));
    if (!join.using_columns.empty()) {
      absl::StrAppend(&result, " using ", absl::StrJoin(join.using_columns, " "));
    }
    return result + ")";
  }
};

std::string PrintBody(const Select& select) {
  static constexpr std::string_view kOperations[] = {"", "union", "intersect", "except"};
  if (select.operation != Select::SetOperation::kNone) {
    return absl::StrCat("{", Print(*select.left), "} ",
                        kOperations[static_cast<int>(select.operation)].data(),
                        select.all ? "-all" : "", " {", Print(*select.right), "}");
  }
  if (!select.values.empty()) {
    std::string result = "values";
    for (const Expressions& row : select.values) absl::StrAppend(&result, " [", Printed(row), "]");
    return result;
  }
  std::string result = "select";
  if (select.distinct) absl::StrAppend(&result, " distinct[", Printed(select.distinct_on), "]");
  for (const SelectItem& item : select.items) {
    absl::StrAppend(&result, " ", Aliased(Print(item.expression), item.alias, {}));
  }
  for (const FromItemPtr& item : select.from) {
    absl::StrAppend(&result, &item == &select.from.front() ? " from " : ", ",
                    std::visit(FromPrinter(), item->node));
  }
  return result;
}

}  // namespace

std::string Print(const TypeName& type) {
  std::string result = Named(type.name);
  if (!type.modifiers.empty()) {
    absl::StrAppend(&result, "(", absl::StrJoin(type.modifiers, " "), ")");
  }
  return type.array ? result + "[]" : result;
}

std::string Print(const ExpressionPtr& expression) {
  return expression == nullptr ? "nothing" : std::visit(Printer(), expression->node);
}

std::string Print(const Select& select) {
  std::string result;
  for (const CommonTable& table : select.with) {
    absl::StrAppend(&result, "with ", Aliased(table.name, "", table.column_aliases), " {",
                    Print(*table.select), "} ");
  }
  absl::StrAppend(&result, PrintBody(select));
  if (select.where) absl::StrAppend(&result, " where ", Print(select.where));
  if (!select.group_by.empty()) absl::StrAppend(&result, " group ", Printed(select.group_by));
  if (select.having) absl::StrAppend(&result, " having ", Print(select.having));
  if (!select.order_by.empty()) absl::StrAppend(&result, " order ", Printed(select.order_by));
  if (select.limit) absl::StrAppend(&result, " limit ", Print(select.limit));
  if (select.offset) absl::StrAppend(&result, " offset ", Print(select.offset));
  if (select.locking == Select::Locking::kKeyShare) absl::StrAppend(&result, " for key share");
  if (select.locking == Select::Locking::kNoKeyUpdate)
    absl::StrAppend(&result, " for no key update");
  if (select.locking == Select::Locking::kShare) absl::StrAppend(&result, " for share");
  if (select.locking == Select::Locking::kUpdate) absl::StrAppend(&result, " for update");
  return result;
}

}  // namespace sql::syntax
