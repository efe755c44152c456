// pg_trigger, and the standard views of triggers. Foreign keys have no triggers here.
#include <map>
#include <string>
#include <tuple>

#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/functions/objects/trigger_text.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace {

void FillTrigger(const SessionFacts& session, ViewRows* rows) {
  constexpr const char* kEnabledCodes[] = {"O", "D", "R", "A"};
  for (const Table* const table : rows->ListedObjects()) {
    for (const Trigger& trigger : table->triggers) {
      std::string arguments;
      for (const std::string& argument : trigger.arguments) arguments += argument + '\0';
      const unsigned type =
          static_cast<unsigned>(trigger.timing) | trigger.events | (trigger.for_each_row ? 1 : 0);
      rows->Add(
          {{"oid", Number(trigger.oid)},
           {"tgrelid", Number(OidOf(*table))},
           {"tgname", Text(trigger.name)},
           {"tgfoid", Number(FunctionOidOf(session.catalog(), trigger))},
           {"tgtype", Number(type)},
           {"tgenabled", Datum(kEnabledCodes[static_cast<size_t>(trigger.enabled)])},
           {"tgconstrrelid", Number(static_cast<uint32_t>(trigger.from_table.value()))},
           {"tgconstraint", Number(trigger.constraint ? trigger.oid : 0)},
           {"tgdeferrable", Datum(trigger.deferral != Deferral::kNotDeferrable)},
           {"tginitdeferred", Datum(trigger.deferral == Deferral::kInitiallyDeferred)},
           {"tgnargs", Number(std::ssize(trigger.arguments))},
           {"tgattr", AttributeNumbers(*table, table->PositionsOf(trigger.columns))},
           {"tgargs", Text(arguments)},
           {"tgqual", TextOrNull(ShownTriggerCondition(DisplayFor(session), *table, trigger))},
           {"tgoldtable", TextOrNull(trigger.old_table)},
           {"tgnewtable", TextOrNull(trigger.new_table)}});
      if (!trigger.inherited) continue;
      const Table& parent = *session.catalog().ParentOf(*table);
      rows->Amend({{"tgparentid", Number(parent.FindTrigger(trigger.name)->oid)}});
    }
  }
}

void AddStandardTrigger(const SessionFacts& session, const Table& table, const Trigger& trigger,
                        ViewRows* rows) {
  rows->Add({{"trigger_catalog", Text(session.database())},
             {"trigger_schema", Text(table.schema)},
             {"trigger_name", Text(trigger.name)},
             {"event_object_catalog", Text(session.database())},
             {"event_object_schema", Text(table.schema)},
             {"event_object_table", Text(table.name)}});
}

bool IsOthersTemporary(const Catalog& catalog, const Table& table) {
  return table.temporary() && table.schema != catalog.scope().temporary_schema;
}

void FillStandardTriggers(const SessionFacts& session, ViewRows* rows) {
  const Rights rights(session.catalog());
  for (const Table* const table : rows->ListedObjects()) {
    if (table->triggers.empty() || IsOthersTemporary(session.catalog(), *table)) continue;
    const bool owns = rights.Owns(*table);
    if (!owns &&
        !rights.HasOnColumn(*table, nullptr, static_cast<PrivilegeSet>(~privilege::kSelect)))
      continue;
    std::map<std::tuple<Trigger::Event, Trigger::Timing, bool>, int64_t> orders;
    for (const Trigger& trigger : table->triggers) {
      const std::string condition = ShownTriggerCondition(DisplayFor(session), *table, trigger);
      for (const Trigger::Event event : Trigger::kEvents) {
        if (!trigger.Has(event) || event == Trigger::kTruncate) continue;
        AddStandardTrigger(session, *table, trigger, rows);
        rows->Amend(
            {{"event_manipulation", Datum(KeywordOf(event))},
             {"action_order", Number(++orders[{event, trigger.timing, trigger.for_each_row}])},
             {"action_condition", owns ? TextOrNull(condition) : Datum()},
             {"action_statement", Text(ShownTriggerAction(session.catalog(), trigger))},
             {"action_orientation", Datum(trigger.for_each_row ? "ROW" : "STATEMENT")},
             {"action_timing", Datum(KeywordOf(trigger.timing))},
             {"action_reference_old_table", TextOrNull(trigger.old_table)},
             {"action_reference_new_table", TextOrNull(trigger.new_table)}});
      }
    }
  }
}

void FillTriggeredUpdateColumns(const SessionFacts& session, ViewRows* rows) {
  constexpr PrivilegeSet kShowing =
      privilege::kInsert | privilege::kUpdate | privilege::kReferences;
  const Rights rights(session.catalog());
  for (const Table* const table : rows->ListedObjects()) {
    if (IsOthersTemporary(session.catalog(), *table)) continue;
    for (const Trigger& trigger : table->triggers) {
      for (const size_t position : table->PositionsOf(trigger.columns)) {
        const Column& column = table->columns[position];
        if (!rights.Owns(*table) && !rights.HasOnColumn(*table, &column, kShowing)) continue;
        AddStandardTrigger(session, *table, trigger, rows);
        rows->Amend({{"event_object_column", Text(column.name)}});
      }
    }
  }
}

// clang-format off
constexpr SystemView kTriggerViews[] = {
    {2620, "pg_catalog", "pg_trigger",
     "oid oid, tgrelid oid, tgparentid oid, tgname name, tgfoid oid, tgtype int2, "
     "tgenabled char, tgisinternal bool, tgconstrrelid oid, tgconstrindid oid, "
     "tgconstraint oid, tgdeferrable bool, tginitdeferred bool, tgnargs int2, "
     "tgattr int2vector, tgargs bytea, tgqual text, tgoldtable name, tgnewtable name",
     FillTrigger, 0, {{"oid", ObjectWithOid}, {"tgrelid", ObjectWithOid}}},
    {12032, "information_schema", "triggers",
     "trigger_catalog name, trigger_schema name, trigger_name name, event_manipulation text, "
     "event_object_catalog name, event_object_schema name, event_object_table name, "
     "action_order int4, action_condition text, action_statement text, action_orientation text, "
     "action_timing text, action_reference_old_table name, action_reference_new_table name, "
     "action_reference_old_row name, action_reference_new_row name, created timestamptz",
     FillStandardTriggers, 0, {{"event_object_table", ObjectsNamed}}},
    {12132, "information_schema", "triggered_update_columns",
     "trigger_catalog name, trigger_schema name, trigger_name name, event_object_catalog name, "
     "event_object_schema name, event_object_table name, event_object_column name",
     FillTriggeredUpdateColumns, 0, {}, runtime::Level::k2},
};
// clang-format on

}  // namespace

SystemViews TriggerViews() { return kTriggerViews; }

}  // namespace sql
