#include "sql/engine/commands/plpgsql/compilation.h"

#include <algorithm>
#include <ranges>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/frame/bound_statement.h"
#include "sql/engine/syntax/parse.h"

namespace sql::plpgsql {
namespace {

constexpr absl::string_view kBeforeExpression = "SELECT ";

// Whether a DO block or procedure with this statement cannot run as one step that may be repeated.
bool ControlsSession(const syntax::Statement::Node& node) {
  if (const auto* const cursor = std::get_if<syntax::DeclareCursor>(&node)) return cursor->hold;
  if (const auto* const set = std::get_if<syntax::Set>(&node)) return set->name == "transaction";
  return std::holds_alternative<syntax::Do>(node) ||
         std::holds_alternative<syntax::CallProcedure>(node) ||
         std::holds_alternative<syntax::Prepare>(node) ||
         std::holds_alternative<syntax::Deallocate>(node) ||
         std::holds_alternative<syntax::Discard>(node);
}

// Returns the n of the $n by which the statement gets the variable.
int ParameterFor(Slot slot, std::vector<Slot>* parameters) {
  const auto index = std::ranges::find(*parameters, slot) - parameters->begin();
  if (index == std::ssize(*parameters)) parameters->push_back(slot);
  return static_cast<int>(index) + 1;
}

}  // namespace

// --- Names ---

std::optional<Compilation::Found> Compilation::Find(const syntax::Name& name) const {
  // A label wins over a variable, so that f.x works in a function f that has a variable f too.
  for (auto level = levels.rbegin(); name.size() > 1 && level != levels.rend(); ++level) {
    const auto found = level->names.find(name[1]);
    if (level->label == name[0] && found != level->names.end()) return Found{found->second, 2};
  }
  for (const auto& level : std::views::reverse(levels)) {
    const auto found = level.names.find(name[0]);
    if (found != level.names.end()) return Found{found->second, 1};
  }
  return std::nullopt;
}

Slot Compilation::AddVariable(Variable variable) {
  const auto slot = static_cast<Slot>(program.variables.size());
  if (!variable.name.empty()) AddName(variable.name, slot);
  program.variables.push_back(std::move(variable));
  return slot;
}

void Compilation::AddName(const std::string& name, Slot slot) {
  levels.back().names.insert_or_assign(name, slot);
}

Slot Compilation::AddTemporary(Type type) { return AddVariable({.type = std::move(type)}); }

// --- Instructions ---

void Compilation::Emit(Instruction::Operation operation) {
  program.instructions.push_back({std::move(operation), place});
}

Jump Compilation::NewJump() {
  program.labels.push_back(0);
  return {.to = static_cast<Label>(program.labels.size() - 1), .scopes = scopes};
}

void Compilation::Land(const Jump& jump) { program.labels[jump.to] = program.instructions.size(); }

void Compilation::EmitIf(Jump::When when, Slot condition, Jump jump) {
  jump.when = when;
  jump.condition = condition;
  Emit(jump);
}

// --- Operands ---

Sql Compilation::MakeSql(Sql::Kind kind, const std::string& text, Tokens tokens, Tokens whole) {
  Sql sql{.kind = kind, .text = whole.empty() ? text : in.TextOf(whole)};
  if (!in.status().ok()) return sql;
  const absl::string_view prefix = kind == Sql::Kind::kStatement ? "" : kBeforeExpression;
  const int start = static_cast<int>(tokens.front().begin) - static_cast<int>(prefix.size());
  sql.shift = start - static_cast<int>((whole.empty() ? tokens : whole).front().begin);
  std::string parsed_text = absl::StrCat(prefix, text);
  for (const auto& token : std::views::reverse(tokens)) {
    if (token.kind != Token::Kind::kParameter) continue;
    // The SQL parser knows no $0, so it gets a quoted name. Each other $n keeps its number.
    const size_t offset = parsed_text.rfind("$0", token.begin - static_cast<size_t>(start));
    if (token.Is("$0") && offset != std::string::npos) parsed_text.replace(offset, 2, "\"$0\"");
    for (Slot slot = 0; slot < routine.parameters.size(); ++slot)
      ParameterFor(slot, &sql.parameters);
  }
  const auto find = [&](const syntax::Name& name) -> syntax::VariableUse {
    const std::optional<Found> found = Find(name);
    if (!found) return {};
    return {ParameterFor(found->slot, &sql.parameters), static_cast<uint8_t>(found->parts),
            conflict};
  };
  absl::StatusOr<std::vector<syntax::Statement>> parsed = syntax::Parse(parsed_text, find);
  if (HasState(parsed.status(), sqlstate::kSyntaxError)) {
    ErrorReport report = ReportOf(parsed.status());
    if (report.position >= 0) report.position += start;
    in.Fail(SqlError(std::move(report)));
  } else if (!parsed.ok()) {
    sql.refusal = parsed.status();
  } else if (parsed->size() != 1 ||
             (kind != Sql::Kind::kStatement &&
              !std::holds_alternative<syntax::Select>(parsed->front().node))) {
    in.Reject("syntax error", tokens.front());
  } else {
    sql.parsed = std::make_shared<ParsedStatement>(std::move(parsed->front()));
    const syntax::Statement& statement = sql.parsed->statement();
    program.controls_session |= ControlsSession(statement.node);
    if (statement.parameters > std::ssize(routine.parameters) &&
        BoundStatement::Of(sql.parsed).IsQuery()) {
      sql.refusal = SqlError(sqlstate::kUndefinedParameter,
                             absl::StrCat("there is no parameter $", statement.parameters));
      sql.parsed = nullptr;
    }
  }
  return sql;
}

Sql Compilation::ReadExpression(Words ends) {
  const Tokens tokens = in.TakeUntil(ends, "expression");
  return MakeSql(Sql::Kind::kExpression, in.TextOf(tokens), tokens);
}

Sql Compilation::ReadQuery(Words ends) {
  const Tokens tokens = in.TakeUntil(ends, "statement");
  return MakeSql(Sql::Kind::kStatement, in.TextOf(tokens), tokens);
}

Slot Compilation::ReadValue(Words ends, const Type& type) {
  const Slot slot = AddTemporary(type);
  Emit(Compute{ReadExpression(ends), {slot}});
  return slot;
}

Target Compilation::ReadVariable() {
  const Token& first = in.Peek();
  const syntax::Name name = in.TakeQualifiedName();
  const std::optional<Found> found = Find(name);
  if (!found) {
    in.Reject(absl::StrCat("\"", absl::StrJoin(name, "."), "\" is not a known variable"), first);
    return {program.found};
  }
  Target target{found->slot};
  for (size_t i = found->parts; i < name.size(); ++i) target.path.push_back({.field = name[i]});
  return target;
}

Target Compilation::ReadTarget() {
  const Token& first = in.Peek();
  Target target = ReadVariable();
  if (const Variable& variable = program.variables[target.slot]; variable.constant) {
    in.Fail(At(static_cast<int>(first.begin), VariableIsConstant(variable)));
  }
  return target;
}

Targets Compilation::ReadTargets() {
  Targets targets;
  do {
    targets.push_back(ReadTarget());
  } while (in.Accept(","));
  return targets;
}

}  // namespace sql::plpgsql
