#include "sql/define/texts.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/define/errors.h"
#include "sql/define/names.h"
#include "sql/expression/functions/identifier.h"
#include "sql/expression/functions/object_lookup.h"
#include "sql/plan/attribute.h"
#include "sql/plan/definition_binder.h"
#include "sql/types/type_definition.h"

namespace sql::define {

using syntax::NameInText;

namespace {

// Stored text was parsed before it was stored, so it parses again.
std::vector<NameInText> StoredNames(const std::string& text) {
  return syntax::FindNames(text).value_or(std::vector<NameInText>());
}

absl::StatusOr<std::string> QualifiedRegclass(const Editor& editor, const NameInText& literal) {
  ASSIGN_OR_RETURN(const CatalogObject found,
                   Resolve(editor, syntax::ObjectKind::kTable, literal.name));
  const std::string name =
      absl::StrCat(QuoteIdentifier(found.table->schema), ".", QuoteIdentifier(literal.name.back()));
  return QuoteLiteral(name) + (literal.bare ? "::regclass" : "");
}

// Collects the positions of the timestamptz literals that the binder left for the session to read.
void FindLocalTimes(const ExpressionPtr& expression, std::set<int>* positions) {
  const Call* const call = As<Call>(expression);
  if (call != nullptr && SameKind(expression->type, {TypeId::kTimestamptz}) &&
      call->arguments.size() == 1 && As<Constant>(call->arguments[0]) != nullptr &&
      (IsText(call->arguments[0]->type.id) || call->arguments[0]->type.id == TypeId::kUnknown)) {
    positions->insert({expression->position, call->arguments[0]->position});
  }
  for (const ExpressionPtr& part : PartsOf(*expression)) FindLocalTimes(part, positions);
}

// Adds the session's offset to such literals, so that a constraint means the same for all writers.
absl::StatusOr<std::string> FixLocalTimes(const Editor& editor, const std::string& text,
                                          const ExpressionPtr& bound) {
  std::set<int> positions;
  FindLocalTimes(bound, &positions);
  if (positions.empty()) return text;
  return syntax::ReplaceNames(text, [&](const NameInText& found) -> std::optional<std::string> {
    if (found.kind != NameInText::Kind::kString ||
        !positions.contains(static_cast<int>(found.begin))) {
      return std::nullopt;
    }
    const Type type{TypeId::kTimestamptz};
    FormatOptions format = editor.session().format();
    format.date_order = DateOrder::kMdy;  // FixDates() has dealt with the session's order.
    const absl::StatusOr<Datum> value = FromText(type, found.name[0], format);
    if (!value.ok()) return std::nullopt;
    return QuoteLiteral(ToText(type, *value, format));
  });
}

}  // namespace

bool StoredExpression::immutable() const { return VolatilityOf(*bound) == Volatility::kImmutable; }

absl::StatusOr<std::string> QualifyTypesAndLiterals(const Editor& editor, const std::string& text) {
  absl::Status status;
  const auto qualify = [&](const NameInText& found) -> std::optional<std::string> {
    if (found.kind == NameInText::Kind::kRegclass) {
      const absl::StatusOr<std::string> literal = QualifiedRegclass(editor, found);
      status.Update(literal.status());
      return literal.value_or("");
    }
    if (found.kind != NameInText::Kind::kType) return std::nullopt;
    const absl::StatusOr<Type> type = RequireType({found.name}, &editor.catalog());
    if (!type.ok() || !type->definition) return std::nullopt;
    return absl::StrCat(QuoteIdentifier(type->definition->schema), ".",
                        QuoteIdentifier(found.name.back()));
  };
  absl::StatusOr<std::string> qualified = syntax::ReplaceNames(text, qualify);
  RETURN_IF_ERROR(status);
  return qualified;
}

absl::StatusOr<std::string> FixDates(const std::string& text, const LiteralDates& dates) {
  return syntax::ReplaceNames(text, [&](const NameInText& found) -> std::optional<std::string> {
    const auto iso = dates.rewritten.find(static_cast<int>(found.begin));
    if (found.kind != NameInText::Kind::kString || iso == dates.rewritten.end())
      return std::nullopt;
    return QuoteLiteral(iso->second);
  });
}

absl::StatusOr<StoredExpression> StoreExpression(const Editor& editor, const std::string& text,
                                                 const Table* table, const Type& type) {
  LiteralDates dates{.order = editor.date_order()};
  absl::StatusOr<ExpressionPtr> bound =
      BindTableExpression(editor.catalog(), text, table, type, &dates);
  if (!bound.ok()) return Relocated(bound.status(), -1);
  std::string stored = text;
  const auto revise = [&](const absl::StatusOr<std::string>& revised) {
    if (!revised.ok() || *revised == stored) return revised.status();
    stored = *revised;
    bound = BindTableExpression(editor.catalog(), stored, table, type);
    return bound.status();
  };
  if (!dates.rewritten.empty()) RETURN_IF_ERROR(revise(FixDates(stored, dates)));
  if (table != nullptr) RETURN_IF_ERROR(revise(FixLocalTimes(editor, stored, *bound)));
  bool whole_row = false;
  const auto unqualify = [&](const NameInText& found) -> std::optional<std::string> {
    whole_row |= found.kind == NameInText::Kind::kStar;
    if (found.kind != NameInText::Kind::kColumn || table == nullptr) return std::nullopt;
    whole_row |= !table->FindColumn(found.name.back());
    return table->kind == Table::Kind::kDomain ? "VALUE" : QuoteIdentifier(found.name.back());
  };
  ASSIGN_OR_RETURN(stored, syntax::ReplaceNames(stored, unqualify));
  if (whole_row) return NotSupported("a whole-row reference in the definition of a table");
  ASSIGN_OR_RETURN(stored, QualifyTypesAndLiterals(editor, stored));
  return StoredExpression{std::move(stored), *std::move(bound)};
}

absl::Status Rebind(const Editor& editor, const Part& part, const std::string& text) {
  if (part.kind == Part::Kind::kObject) return DescribeQuery(editor.catalog(), text).status();
  const Table* const table = editor.Find(part.object);
  const bool is_default = part.kind == Part::Kind::kDefault;
  const Type& type = is_default || part.kind == Part::Kind::kColumn
                         ? table->columns[*table->FindColumn(part.name)].type
                         : kBooleanType;
  return BindTableExpression(editor.catalog(), text, is_default ? nullptr : table, type).status();
}

std::vector<const Table*> ObjectsIn(const Catalog& catalog, const std::string& text) {
  std::vector<const Table*> objects;
  if (text.find('.') == std::string::npos) return objects;
  for (const NameInText& found : StoredNames(text)) {
    if (!found.names_object() || found.name.size() != 2) continue;
    const Table* const object = found.kind == NameInText::Kind::kType
                                    ? catalog.FindType(found.name[0], found.name[1])
                                    : catalog.FindTable(found.name[0], found.name[1]);
    if (object != nullptr) objects.push_back(object);
  }
  return objects;
}

bool Mentions(const std::string& text, const Table& object) {
  // Most texts are ruled out without parsing. Quoting leaves this prefix of the name as it is.
  const std::string prefix = object.name.substr(0, object.name.find_first_of("'\""));
  if (text.find(prefix) == std::string::npos) return false;
  return std::ranges::any_of(StoredNames(text), [&object](const NameInText& found) {
    return found.names_object() && found.name == syntax::Name{object.schema, object.name};
  });
}

std::vector<std::string> ColumnsIn(const std::string& text) {
  std::set<std::string> columns;
  for (const NameInText& found : StoredNames(text)) {
    if (found.kind == NameInText::Kind::kColumn) columns.insert(found.name.back());
  }
  return {columns.begin(), columns.end()};
}

absl::StatusOr<std::string> RenameColumnIn(const std::string& text, const std::string& from,
                                           const std::string& to) {
  return syntax::ReplaceNames(text, [&](const NameInText& found) -> std::optional<std::string> {
    if (found.kind != NameInText::Kind::kColumn || found.name.back() != from) return std::nullopt;
    return QuoteIdentifier(to);
  });
}

}  // namespace sql::define
