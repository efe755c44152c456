#include "sql/engine/catalog/records/trigger_records.h"

#include "sql/engine/catalog/records/definition_records.h"

namespace sql {

void EncodeTrigger(const Trigger& trigger, isochron::sql::Trigger* out) {
  out->set_name(trigger.name);
  out->set_oid(trigger.oid);
  out->set_timing(static_cast<uint32_t>(trigger.timing));
  out->set_events(trigger.events);
  out->set_for_each_row(trigger.for_each_row);
  for (const ColumnId column : trigger.columns) out->add_columns(column.value());
  if (trigger.condition.resolved()) EncodeResolved(trigger.condition, out->mutable_condition());
  out->set_function(trigger.function.value());
  out->set_built_in_function(trigger.built_in_function);
  for (const std::string& argument : trigger.arguments) out->add_arguments(argument);
  out->set_old_table(trigger.old_table);
  out->set_new_table(trigger.new_table);
  out->set_enabled(static_cast<uint32_t>(trigger.enabled));
  out->set_constraint(trigger.constraint);
  out->set_deferral(static_cast<uint32_t>(trigger.deferral));
  out->set_from_table(trigger.from_table.value());
  out->set_inherited(trigger.inherited);
}

Trigger DecodeTrigger(const isochron::sql::Trigger& in) {
  Trigger trigger{.name = in.name(),
                  .oid = in.oid(),
                  .timing = static_cast<Trigger::Timing>(in.timing()),
                  .events = in.events(),
                  .for_each_row = in.for_each_row(),
                  .condition = DecodeResolved(in.condition()),
                  .function = ObjectId(in.function()),
                  .built_in_function = in.built_in_function(),
                  .arguments = {in.arguments().begin(), in.arguments().end()},
                  .old_table = in.old_table(),
                  .new_table = in.new_table(),
                  .enabled = static_cast<Trigger::Enabled>(in.enabled()),
                  .constraint = in.constraint(),
                  .deferral = static_cast<Deferral>(in.deferral()),
                  .from_table = TableId(in.from_table())};
  trigger.inherited = in.inherited();
  for (const uint32_t column : in.columns()) trigger.columns.emplace_back(column);
  return trigger;
}

}  // namespace sql
