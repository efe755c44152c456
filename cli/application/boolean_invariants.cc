#include "cli/application/boolean_invariants.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/syntax/trees/expression.h"
#include "sql/engine/syntax/trees/statement.h"
#include "workload/sql/script/script.h"

namespace cli {
namespace boolean_invariants {
namespace {

namespace syntax = sql::syntax;

bool IsLiteralTrue(const syntax::Expression& expression) {
  const auto* const literal = std::get_if<syntax::Literal>(&expression.node);
  return literal != nullptr && literal->kind == syntax::Literal::Kind::kBoolean &&
         literal->text == "true";
}

// Whether `condition` holds only where the column `wanted` is true.
bool Demands(const syntax::Expression* condition, const syntax::Name& wanted) {
  if (condition == nullptr) return false;
  const syntax::Expression::Node& node = condition->node;
  if (const auto* const all = std::get_if<syntax::And>(&node))
    return std::ranges::any_of(all->terms,
                               [&](const auto& term) { return Demands(term.get(), wanted); });
  if (const auto* const test = std::get_if<syntax::IsTest>(&node))
    return test->kind == syntax::IsTest::Kind::kTrue && !test->negated &&
           Demands(test->operand.get(), wanted);
  if (const auto* const equal = std::get_if<syntax::Operator>(&node))
    return equal->name == "=" && IsLiteralTrue(*equal->right) && Demands(equal->left.get(), wanted);
  const auto* const column = std::get_if<syntax::ColumnName>(&node);
  if (column == nullptr) return false;
  const bool has_bare_name = column->name.size() == 1 || wanted.size() == 1;
  return has_bare_name ? column->name.back() == wanted.back() : column->name == wanted;
}

// Whether the text alone shows that the query's one column is true in every row.
bool IsAlwaysTrue(const syntax::Select& query) {
  if (query.left != nullptr) {
    return IsAlwaysTrue(*query.left) &&
           (query.operation != syntax::Select::SetOperation::kUnion || IsAlwaysTrue(*query.right));
  }
  if (query.items.size() != 1 || !query.grouping.empty()) return false;
  const syntax::Expression& item = *query.items[0].expression;
  const auto* const column = std::get_if<syntax::ColumnName>(&item.node);
  if (column == nullptr) return IsLiteralTrue(item);
  return Demands(query.where.get(), column->name) || Demands(query.having.get(), column->name);
}

struct Candidate {
  simulation::UserStatement* invariant;
  bool always_true;
};

// Returns the invariants that may have one column. The real run reports the mistakes in the others.
std::vector<Candidate> Candidates(simulation::Application* application) {
  std::vector<Candidate> candidates;
  for (simulation::UserStatement& invariant : application->invariants) {
    const auto parsed = syntax::Parse(invariant.text);
    if (!parsed.ok() || parsed->size() != 1) continue;
    const auto* const query = std::get_if<syntax::Select>(&parsed->front().node);
    if (query != nullptr && query->items.size() < 2)
      candidates.push_back({&invariant, IsAlwaysTrue(*query)});
  }
  return candidates;
}

// The answers of kProbe.
constexpr char kBooleanWithRows[] = "1";
constexpr char kBooleanWithoutRows[] = "2";

// The outer join gives one row of nulls with the query's types. COALESCE turns a domain into its
// base type.
constexpr char kProbe[] =
    "SELECT CASE WHEN pg_typeof(coalesce(q.c, NULL)) <> 'boolean'::regtype OR ROW(q.*)::text <> "
    "'()' THEN 0 "
    "WHEN EXISTS ($0\n) THEN 1 ELSE 2 END AS answer FROM (SELECT 1) one LEFT JOIN ($0\n) q (c) ON "
    "false";

// Runs kProbe on the state before any transaction. The answers end at the first error.
absl::StatusOr<std::vector<std::string>> Probe(const simulation::Application& application,
                                               const simulation::ApplicationSeed& seed,
                                               const std::vector<Candidate>& candidates) {
  workload::script::ScriptBuilder builder;
  for (const Candidate& candidate : candidates) {
    const std::string& place = candidate.invariant->place;
    builder.AddSql(place, absl::Substitute(kProbe, candidate.invariant->text));
    RETURN_IF_ERROR(builder.AddMeta(place, "gset probed_"));
    RETURN_IF_ERROR(builder.AddMeta(place, "set probed_answer debug(:probed_answer)"));
  }
  std::vector<std::string> answers;
  simulation::Application probe;
  probe.schema = application.schema;
  ASSIGN_OR_RETURN(probe.scripts.emplace_back().commands, builder.Finish());
  probe.clients = 1;
  probe.rate = 0.01;
  probe.duration = std::chrono::nanoseconds(1);
  probe.debug = [&answers](const std::string& answer) { answers.push_back(answer); };
  simulation::ApplicationFigures unused;
  RunApplication(probe, {.seed = seed.seed, .shape = seed.shape}, &unused).IgnoreError();
  return answers;
}

constexpr char kHowToBeClear[] =
    " If each row is a violation, select a second column, such as the key.";

// Returns a warning, or nothing if the invariant is clear.
std::string Settle(const Candidate& candidate, const std::string& answer) {
  if (answer == kBooleanWithRows && candidate.always_true)
    return "this invariant can never fail, because its one column is always true. To demand a row, "
           "write SELECT EXISTS (...)." +
           std::string(kHowToBeClear);
  if (answer != kBooleanWithoutRows) return "";
  if (!candidate.always_true)
    return "this invariant has one Boolean column, so rows that are true do not break it." +
           std::string(kHowToBeClear);
  simulation::UserStatement& invariant = *candidate.invariant;
  if (invariant.comment.empty()) invariant.comment = invariant.text;
  invariant.text = absl::StrCat("SELECT *, true AS violation FROM (", invariant.text, "\n) q");
  return "the one column of this invariant is always true, so each row counts as a violation.";
}

}  // namespace
}  // namespace boolean_invariants

std::vector<std::string> SettleBooleanInvariants(const simulation::ApplicationSeed& seed,
                                                 simulation::Application* application) {
  const auto candidates = boolean_invariants::Candidates(application);
  if (candidates.empty()) return {};
  const std::vector<std::string> answers = boolean_invariants::Probe(*application, seed, candidates)
                                               .value_or(std::vector<std::string>());
  std::vector<std::string> warnings;
  for (size_t i = 0; i < candidates.size(); ++i) {
    const std::string warning = i < answers.size()
                                    ? boolean_invariants::Settle(candidates[i], answers[i])
                                    : "the type of this invariant is not known. If it has one "
                                      "Boolean column, rows that are true do not break it.";
    if (!warning.empty())
      warnings.push_back(absl::StrCat(candidates[i].invariant->place, ": ", warning));
  }
  return warnings;
}

}  // namespace cli
