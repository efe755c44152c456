#include "sql/engine/expression/functions/objects/trigger_text.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/print/names.h"

namespace sql {
namespace {

std::string ShownTriggerEvents(const Table& table, const Trigger& trigger) {
  std::vector<std::string> events;
  for (const Trigger::Event event : Trigger::kEvents) {
    if (!trigger.Has(event)) continue;
    std::string& text = events.emplace_back(KeywordOf(event));
    if (event != Trigger::kUpdate) continue;
    const char* separator = " OF ";
    for (const size_t column : table.PositionsOf(trigger.columns)) {
      absl::StrAppend(&text, separator, QuoteIdentifier(table.columns[column].name));
      separator = ", ";
    }
  }
  return absl::StrJoin(events, " OR ");
}

}  // namespace

const Routine* FindRoutineWithoutInputs(const Catalog& catalog, const std::string& schema,
                                        const std::string& name) {
  for (const std::string& each : schema.empty() ? catalog.search_path() : std::vector{schema}) {
    for (const Routine* const routine : catalog.FindRoutines(each, name)) {
      if (routine->InputTypes().empty() && !(schema.empty() && routine->temporary()))
        return routine;
    }
  }
  return nullptr;
}

const Function* FindBuiltInWithoutInputs(const Catalog& catalog, const std::string& name) {
  for (const Function* const function : LibraryOf(&catalog).Named("pg_catalog", name)) {
    if (function->arguments.empty()) return function;
  }
  // CREATE TRIGGER checks that the database has the extension.
  for (const Function* const function : LibraryOf(&catalog).OfExtensions(name)) {
    if (function->returns_trigger) return function;
  }
  return nullptr;
}

uint32_t FunctionOidOf(const Catalog& catalog, const Trigger& trigger) {
  const Function* const built_in = FindBuiltInWithoutInputs(catalog, trigger.built_in_function);
  return built_in != nullptr ? built_in->oid : static_cast<uint32_t>(trigger.function.value());
}

std::string ShownTrigger(const Display& display, const Table& table, const Trigger& trigger) {
  const Catalog& catalog = *display.catalog;
  std::string text = absl::StrCat(
      "CREATE ", trigger.constraint ? "CONSTRAINT " : "", "TRIGGER ", QuoteIdentifier(trigger.name),
      " ", KeywordOf(trigger.timing), " ", ShownTriggerEvents(table, trigger), " ON ",
      display.pretty ? ShownName(catalog, CatalogObject{&table}) : NameWithSchema(table));
  if (const Table* const from = catalog.FindTable(trigger.from_table))
    absl::StrAppend(&text, " FROM ", ShownName(catalog, CatalogObject{from}));
  if (trigger.constraint) {
    absl::StrAppend(&text, trigger.deferral == Deferral::kNotDeferrable ? " NOT" : "",
                    " DEFERRABLE INITIALLY ",
                    trigger.deferral == Deferral::kInitiallyDeferred ? "DEFERRED" : "IMMEDIATE");
  }
  if (trigger.has_transition_table()) text += " REFERENCING";
  if (!trigger.old_table.empty()) text += " OLD TABLE AS " + QuoteIdentifier(trigger.old_table);
  if (!trigger.new_table.empty()) text += " NEW TABLE AS " + QuoteIdentifier(trigger.new_table);
  text += trigger.for_each_row ? " FOR EACH ROW " : " FOR EACH STATEMENT ";
  if (!trigger.condition.empty())
    absl::StrAppend(&text, "WHEN (", ShownTriggerCondition(display, table, trigger), ") ");
  return text + ShownTriggerAction(catalog, trigger);
}

std::string ShownTriggerCondition(Display display, const Table& table, const Trigger& trigger) {
  display.old_and_new = true;
  return ShownText(display, &table, trigger.condition);
}

std::string ShownTriggerAction(const Catalog& catalog, const Trigger& trigger) {
  std::string name = trigger.built_in_function;
  if (const Function* const built_in = FindBuiltInWithoutInputs(catalog, name))
    name.insert(0, SchemaPrefix(catalog, built_in->extension));
  if (const Routine* const routine = catalog.FindRoutine(trigger.function)) {
    const Function* const rival = FindBuiltInWithoutInputs(catalog, routine->name);
    const bool visible = FindRoutineWithoutInputs(catalog, "", routine->name) == routine &&
                         (rival == nullptr || SchemaOfMember(catalog, rival->extension).empty());
    name =
        visible ? QuoteIdentifier(routine->name) : QuoteQualified(routine->schema, routine->name);
  }
  const auto quote = [](std::string* out, const std::string& argument) {
    absl::StrAppend(out, "'", absl::StrReplaceAll(argument, {{"'", "''"}}), "'");
  };
  return absl::StrCat("EXECUTE FUNCTION ", name, "(", absl::StrJoin(trigger.arguments, ", ", quote),
                      ")");
}

}  // namespace sql
