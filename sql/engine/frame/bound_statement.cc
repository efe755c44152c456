#include "sql/engine/frame/bound_statement.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "runtime/base/recycled.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/row_addresses.h"
#include "sql/engine/types/altered_types.h"
#include "sql/engine/types/error.h"

namespace sql {

namespace {

bool RunsTemplate(const BoundStatement& query) {
  return query.written != nullptr && query.written->own == nullptr;
}

// Returns null if the template has no plan for the text.
PlannedPtr PlanOfTemplate(const BoundStatement& query,
                          const std::shared_ptr<const Catalog>& catalog, TableSizes* sizes,
                          Isolation isolation, const SessionFacts* session, Row* values) {
  ParsedStatement& shared = *query.parsed;
  const uint64_t displaced = shared.displaced_plans();
  *values = query.written->literals.values;
  absl::StatusOr<PlannedPtr> plan = shared.Plan(catalog, {}, sizes, isolation,
                                                {.parameters = values, .session = session}, values);
  if (shared.displaced_plans() != displaced) query.written->cache->NoteMisfit(query.written->text);
  return std::move(plan).value_or(nullptr);
}

// Plans a text that has a template. Only the text's own tree can give its errors.
absl::StatusOr<PlannedPtr> PlanOfWritten(const BoundStatement& query,
                                         const std::shared_ptr<const Catalog>& catalog,
                                         TableSizes* sizes, Isolation isolation,
                                         const SessionFacts* session, Row* values) {
  WrittenText& written = *query.written;
  const bool tries_template = RunsTemplate(query) && !query.of_cursor;
  if (tries_template) {
    if (PlannedPtr plan = PlanOfTemplate(query, catalog, sizes, isolation, session, values))
      return plan;
  }
  values->clear();
  if (written.own == nullptr) RETURN_IF_ERROR(written.cache->LeaveTemplate(&written));
  BoundStatement own = BoundStatement::Of(written.own);
  own.of_cursor = query.of_cursor;
  ASSIGN_OR_RETURN(PlannedPtr plan, own.Plan(catalog, sizes, isolation, session));
  // Only the text itself could be planned, as with ORDER BY (1), so later texts skip the template.
  if (tries_template) query.parsed->set_needs_constants();
  return plan;
}

}  // namespace

BoundStatement BoundStatement::Of(ParsedStatementPtr parsed, std::shared_ptr<WrittenText> written) {
  const syntax::Statement* const statement = &parsed->statement();
  return {.parsed = std::move(parsed), .statement = statement, .written = std::move(written)};
}

absl::string_view BoundStatement::Text() const {
  if (written == nullptr) return statement->text;
  const std::string_view own = parsed->sample().StatementIn(written->text);
  return {own.data(), own.size()};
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

bool BoundStatement::IsQuery() const { return syntax::IsQuery(*statement); }

bool BoundStatement::IsWrite() const {
  if (const auto* const copy = std::get_if<syntax::Copy>(&statement->node)) return copy->from;
  return IsQuery() && !IsPlainSelect();
}

bool BoundStatement::IsPlainSelect() const {
  const auto* const select = std::get_if<syntax::Select>(&statement->node);
  return select != nullptr && select->locking == syntax::Select::Locking::kNone;
}

absl::StatusOr<PlannedPtr> BoundStatement::Plan(const std::shared_ptr<const Catalog>& catalog,
                                                TableSizes* sizes, Isolation isolation,
                                                const SessionFacts* session, Row* values) const {
  const Evaluation run{.parameters = &parameters, .session = session};
  const auto plan_exactly = [&](const std::vector<Type>& given) -> absl::StatusOr<PlannedPtr> {
    if (Row unused; written != nullptr)
      return PlanOfWritten(*this, catalog, sizes, isolation, session, values ? values : &unused);
    if (statement == &parsed->planned() && !of_cursor)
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

PlannedPtr BoundStatement::CheckedPlan(uint64_t stamp, Isolation isolation,
                                       const SessionFacts* session, Row* values) const {
  if (stamp == 0 || of_cursor || statement != &parsed->planned()) return nullptr;
  if (written != nullptr && !RunsTemplate(*this)) return nullptr;
  Row* const literals = written != nullptr ? values : nullptr;
  if (literals != nullptr) {
    literals->reserve(3 * written->literals.values.size());  // Each may be read, and then fitted.
    *literals = written->literals.values;
  }
  const Evaluation run{.parameters = literals != nullptr ? literals : &parameters,
                       .session = session};
  PlannedPtr plan =
      parsed->CheckedPlan(stamp, types, isolation, session != nullptr ? &run : nullptr, literals);
  if (plan == nullptr || described == nullptr) return plan;
  // The sessions of the loop share the plan, but each has its own description.
  const bool is_as_described =
      std::ranges::equal(plan->parameters, described->parameters, SameType) &&
      CheckColumns(plan->plan->output).ok();
  return is_as_described ? plan : nullptr;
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

std::shared_ptr<BoundStatement> SharedCopyOf(const BoundStatement& statement) {
  return std::allocate_shared<BoundStatement>(runtime::RecyclingAllocator<BoundStatement>(),
                                              statement);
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

const SessionFacts* SessionForTypes(const SessionFacts* session) {
  return ServesPostgresFdw(session) ? session : nullptr;
}

}  // namespace sql
