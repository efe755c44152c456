#include "sql/engine/expression/routine_text.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/expression/operator_lookup.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/print/names.h"
#include "sql/engine/print/print.h"
#include "sql/engine/syntax/scanning/secret_text.h"

namespace sql {
namespace {

using ParameterMode = Routine::Parameter::Mode;

const char* KeywordOfMode(ParameterMode mode, bool of_procedure) {
  if (mode == ParameterMode::kIn) return of_procedure ? "IN " : "";
  if (mode == ParameterMode::kOut) return "OUT ";
  if (mode == ParameterMode::kInOut) return "INOUT ";
  return mode == ParameterMode::kVariadic ? "VARIADIC " : "";
}

std::string NameAndType(const Catalog& catalog, const Routine::Parameter& parameter) {
  return absl::StrCat(parameter.name.empty() ? "" : QuoteIdentifier(parameter.name) + " ",
                      DeclaredTypeName(catalog, parameter.type));
}

PrintOptions OptionsToPrintIn(const SessionFacts& session) {
  return {.catalog = &session.catalog(),
          .format = session.format(),
          .extension_of = ExtensionOfCall,
          .operator_schema = SchemaToPrintOperator};
}

// The schemas of a search path are stored as identifiers, and are shown as one literal each.
std::string SettingValueText(const Routine::Setting& setting) {
  std::vector<std::string> values = {setting.value};
  if (setting.name == "search_path") {
    values.assign(1, "");
    bool quoted = false;
    for (size_t i = 0; i < setting.value.size(); ++i) {
      const char c = setting.value[i];
      if (c == '"' && !(quoted && setting.value[i + 1] == '"')) {
        quoted = !quoted;
      } else if (c == ',' && !quoted) {
        values.emplace_back();
      } else if (c != ' ' || quoted) {
        values.back() += c;
        if (c == '"') ++i;
      }
    }
  }
  for (std::string& value : values) value = "'" + absl::StrReplaceAll(value, {{"'", "''"}}) + "'";
  return absl::StrJoin(values, ", ");
}

std::string RoutineOptionsText(const Catalog& catalog, const Routine& routine) {
  std::string text;
  if (routine.volatility == Routine::Volatility::kImmutable) text += " IMMUTABLE";
  if (routine.volatility == Routine::Volatility::kStable) text += " STABLE";
  if (routine.parallel == Routine::Parallel::kSafe) text += " PARALLEL SAFE";
  if (routine.parallel == Routine::Parallel::kRestricted) text += " PARALLEL RESTRICTED";
  if (routine.strict) text += " STRICT";
  if (routine.security_definer) text += " SECURITY DEFINER";
  if (routine.leakproof) text += " LEAKPROOF";
  if (routine.cost != RoutineBody().cost) absl::StrAppend(&text, " COST ", routine.cost);
  if (routine.returns_set && routine.rows != kDefaultRoutineRows)
    absl::StrAppend(&text, " ROWS ", routine.rows);
  if (!text.empty()) text += "\n";
  for (Routine::Setting setting : routine.settings) {
    if (!Rights(catalog).Owns(routine))
      setting.value = syntax::ValueUnlessSecret(setting.name, setting.value);
    absl::StrAppend(&text, " SET ", QuoteIdentifier(setting.name), " TO ",
                    SettingValueText(setting), "\n");
  }
  return text;
}

}  // namespace

std::string DeclaredTypeName(const Catalog& catalog, uint32_t type) {
  return WriteRegistered(TypeId::kRegtype, type, catalog);
}

std::string SignatureText(const Catalog& catalog, const Routine& routine) {
  std::vector<std::string> types;
  for (const uint32_t type : routine.InputTypes()) types.push_back(DeclaredTypeName(catalog, type));
  return absl::StrCat(ShownName(catalog, routine), "(", absl::StrJoin(types, ","), ")");
}

absl::StatusOr<std::string> ArgumentsText(const SessionFacts& session, const Routine& routine,
                                          bool defaults) {
  std::vector<std::string> texts;
  for (const Routine::Parameter& parameter : routine.parameters) {
    if (parameter.mode == ParameterMode::kTable) continue;
    texts.push_back(KeywordOfMode(parameter.mode, routine.form == Routine::Form::kProcedure) +
                    NameAndType(session.catalog(), parameter));
    if (!defaults || parameter.default_value.empty()) continue;
    ASSIGN_OR_RETURN(const std::string value, DefaultText(session, parameter));
    texts.back() += " DEFAULT " + value;
  }
  return absl::StrJoin(texts, ", ");
}

std::string ResultText(const Catalog& catalog, const Routine& routine) {
  std::vector<std::string> columns;
  for (const Routine::Parameter& parameter : routine.parameters) {
    if (parameter.mode == ParameterMode::kTable) columns.push_back(NameAndType(catalog, parameter));
  }
  if (!columns.empty()) return absl::StrCat("TABLE(", absl::StrJoin(columns, ", "), ")");
  return (routine.returns_set ? "SETOF " : "") + DeclaredTypeName(catalog, routine.result);
}

absl::StatusOr<std::string> DefaultText(const SessionFacts& session,
                                        const Routine::Parameter& parameter) {
  ASSIGN_OR_RETURN(const syntax::Tree tree, OpenTree(session.catalog(), parameter.default_value));
  ASSIGN_OR_RETURN(const Type type, DeclaredType(session.catalog(), parameter.type));
  PrintOptions options = OptionsToPrintIn(session);
  if (type != kUnknownType) options.assigned_to = &type;
  return PrintTree(tree, options);
}

absl::StatusOr<std::string> SqlBodyText(const SessionFacts& session, const Routine& routine) {
  PrintOptions options = OptionsToPrintIn(session);
  options.routine = &routine;
  std::string text;
  for (const Definition& statement : *routine.statements) {
    ASSIGN_OR_RETURN(const syntax::Tree tree, OpenTree(session.catalog(), statement));
    std::string printed = (tree.expression ? "RETURN " : "") + PrintTree(tree, options);
    if (!routine.atomic) return printed;
    absl::StrAppend(&text, tree.expression ? " " : "", printed, ";\n");
  }
  return "BEGIN ATOMIC\n" + text + "END";
}

absl::StatusOr<std::string> DefinitionText(const SessionFacts& session, const Routine& routine) {
  const Catalog& catalog = session.catalog();
  const bool procedure = routine.form == Routine::Form::kProcedure;
  ASSIGN_OR_RETURN(const std::string arguments, ArgumentsText(session, routine, /*defaults=*/true));
  std::string text = absl::StrCat(
      "CREATE OR REPLACE ", procedure ? "PROCEDURE " : "FUNCTION ",
      QuoteQualified(
          routine.schema == catalog.scope().temporary_schema ? "pg_temp" : routine.schema,
          routine.name),
      "(", arguments, ")\n");
  if (!procedure) absl::StrAppend(&text, " RETURNS ", ResultText(catalog, routine), "\n");
  absl::StrAppend(&text, " LANGUAGE ", LanguageName(routine), "\n",
                  RoutineOptionsText(catalog, routine));
  if (routine.statements) {
    ASSIGN_OR_RETURN(const std::string body, SqlBodyText(session, routine));
    return text + body + "\n";
  }
  std::string quote = procedure ? "$procedure" : "$function";
  while (absl::StrContains(routine.source, quote)) quote += 'x';
  return absl::StrCat(text, "AS ", quote, "$", routine.source, quote, "$\n");
}

const char* LanguageName(const Routine& routine) {
  if (routine.language == Routine::Language::kInternal) return "internal";
  return routine.language == Routine::Language::kSql ? "sql" : "plpgsql";
}

}  // namespace sql
