#include "sql/frame/bound_statement.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"
#include "runtime/status_macros.h"
#include "sql/expression/functions/object_lookup.h"
#include "sql/syntax/parse.h"
#include "sql/syntax/text_template.h"
#include "sql/types/altered_types.h"
#include "sql/types/error.h"

namespace sql {

namespace {

// Whether constants in place of the parameters may give a better plan.
bool MayGainFromConstants(const PlannedStatement& plan) {
  const auto may_gain = [&plan](TableId id) {
    const Table* const table = plan.catalog->FindTable(id);
    return table == nullptr || table->kind != Table::Kind::kStored || table->partitioning ||
           std::ranges::any_of(table->indexes, &Index::partial) ||
           std::ranges::any_of(table->columns, &Column::is_index_expression);
  };
  return plan.relations.empty() || plan.decisive_tables.size() > 1 ||
         std::ranges::any_of(plan.relations, may_gain);
}

}  // namespace

BoundStatement BoundStatement::Of(ParsedStatementPtr parsed) {
  const syntax::Statement* const statement = &parsed->statement();
  return {.parsed = std::move(parsed), .statement = statement};
}

std::optional<BoundStatement> BoundStatement::OfTemplate(const std::string& text,
                                                         StatementCache* cache) {
  const std::optional<syntax::TextTemplate> made = syntax::TemplateOf(text);
  if (!made) return std::nullopt;
  const absl::StatusOr<std::shared_ptr<const ParsedText>> parsed = cache->Parse(made->text);
  if (!parsed.ok() || (*parsed)->size() != 1 || (*parsed)->front()->needs_constants())
    return std::nullopt;
  BoundStatement bound = Of((*parsed)->front());
  if (!bound.IsQuery() || !bound.statement->names_with_database.empty() ||
      bound.statement->current_of) {
    return std::nullopt;
  }
  bound.types.assign(made->values.size(), kIntegerType);
  for (const int64_t value : made->values) bound.parameters.emplace_back(value);
  bound.written = text;
  return bound;
}

absl::string_view BoundStatement::Text() const {
  if (written.empty()) return statement->text;
  const absl::string_view own = absl::string_view(written).substr(statement->position);
  return absl::StripSuffix(absl::StripTrailingAsciiWhitespace(own), ";");
}

BoundStatement BoundStatement::Within(const syntax::Statement& inner) const {
  return {.parsed = parsed,
          .statement = &inner,
          .types = types,
          .parameters = parameters,
          .described = described,
          .nested = true,
          .cursor_row = cursor_row};
}

bool BoundStatement::IsQuery() const {
  return std::holds_alternative<syntax::Select>(statement->node) ||
         std::holds_alternative<syntax::Insert>(statement->node) ||
         std::holds_alternative<syntax::Update>(statement->node) ||
         std::holds_alternative<syntax::Delete>(statement->node) ||
         std::holds_alternative<syntax::Merge>(statement->node);
}

bool BoundStatement::IsPlainSelect() const {
  const auto* const select = std::get_if<syntax::Select>(&statement->node);
  return select != nullptr && select->locking == syntax::Select::Locking::kNone;
}

absl::StatusOr<PlannedPtr> BoundStatement::Plan(const std::shared_ptr<const Catalog>& catalog,
                                                TableSizes* sizes, Isolation isolation,
                                                const SessionFacts* session) const {
  const Evaluation run{.parameters = &parameters, .session = session};
  const auto plan_exactly = [&](const std::vector<Type>& given) -> absl::StatusOr<PlannedPtr> {
    if (statement == &parsed->statement() && !of_cursor)
      return parsed->Plan(catalog, given, sizes, isolation, run);
    const auto plan = of_cursor ? PlanCursor : PlanStatement;
    ASSIGN_OR_RETURN(PlannedStatement planned,
                     plan(*statement, catalog, given, sizes, isolation, run));
    return std::make_shared<const PlannedStatement>(std::move(planned));
  };
  const auto plan_with = [&](const std::vector<Type>& given) {
    return HasDefinedType(given) ? plan_exactly(PresentTypes(*catalog, given))
                                 : plan_exactly(given);
  };
  absl::StatusOr<PlannedPtr> plan = plan_with(types);
  // An error's position, too, must come from the text as it was written.
  if (!written.empty() && (!plan.ok() || MayGainFromConstants(**plan))) {
    ASSIGN_OR_RETURN(const std::vector<syntax::Statement> own, syntax::Parse(written));
    ASSIGN_OR_RETURN(PlannedStatement planned,
                     PlanStatement(own.front(), catalog, types, sizes, isolation, run));
    parsed->set_needs_constants();
    return std::make_shared<const PlannedStatement>(std::move(planned));
  }
  if (described == nullptr) return plan;
  // A new schema may suggest other parameter types, but the client sends the described ones.
  if (!plan.ok() || !std::ranges::equal((*plan)->parameters, described->parameters, SameType)) {
    plan = plan_with(described->parameters);
  }
  if (!plan.ok()) return plan;
  RETURN_IF_ERROR(of_cursor ? CheckColumns((*plan)->ColumnsWithoutKeys())
                            : CheckColumns((*plan)->plan->output));
  return plan;
}

absl::Status BoundStatement::CheckColumns(const std::vector<OutputColumn>& columns) const {
  if (described == nullptr || nested) return absl::OkStatus();
  const auto same = [](const OutputColumn& a, const OutputColumn& b) {
    return SameType(a.type, b.type) && a.name == b.name;
  };
  if (described->columns ? std::ranges::equal(*described->columns, columns, same)
                         : columns.empty()) {
    return absl::OkStatus();
  }
  // Drivers recognize the routine's name and prepare the statement again.
  return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                   .message = "cached plan must not change result type",
                   .routine = "RevalidateCachedQuery"});
}

bool HasDefinedType(const std::vector<Type>& types) {
  return std::ranges::any_of(types,
                             [](const Type& type) { return static_cast<bool>(type.definition); });
}

std::vector<Type> PresentTypes(const Catalog& catalog, std::vector<Type> types) {
  const TypeFinder find = [&catalog](uint32_t oid) { return TypeOfOid(catalog, oid); };
  for (Type& type : types) type = PresentType(type, find);
  return types;
}

}  // namespace sql
