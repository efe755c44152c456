// The triggers of the extensions moddatetime and insert_username.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/trigger_call.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"
#include "sql/extensions/triggers/extension.h"

namespace sql {
namespace {

// Returns NEW with a value in the column that is the trigger's argument. `values` has the value for
// each type that the column may have.
absl::StatusOr<Datum> WithColumnOfTrigger(const Function& self, const TriggerCall* call,
                                          bool also_on_insert,
                                          const std::map<TypeId, Datum>& values) {
  if (call == nullptr || call->trigger->timing != Trigger::Timing::kBefore ||
      call->new_row.is_null() || (call->event == Trigger::kInsert && !also_on_insert) ||
      call->trigger->arguments.size() != 1) {
    return SqlError("39P01", absl::StrCat(self.name, ": must be called before ",
                                          also_on_insert ? "INSERT or " : "",
                                          "UPDATE, for each row, with one argument"));
  }
  const std::string& name = call->trigger->arguments[0];
  Record row = call->new_row.record();
  const std::vector<RecordField>& fields = FieldsOf(row.type);
  const auto field = std::ranges::find(fields, name, &RecordField::name);
  if (field == fields.end() || field->type.array || IsDomain(field->type) ||
      !values.contains(field->type.id)) {
    const auto type_name = [](std::string* out, const auto& each) {
      *out += TypeName({each.first});
    };
    return SqlError("09000", absl::StrCat("\"", call->table->name, "\" has no column \"", name,
                                          "\" of type ", absl::StrJoin(values, " or ", type_name)));
  }
  row.fields[field - fields.begin()] = values.at(field->type.id);
  return Datum(std::move(row));
}

runtime::Task<absl::StatusOr<Datum>> RecordTimeOfChange(const Function* self, Row, Frame* frame) {
  CO_ASSIGN_OR_RETURN(const Datum local, FromText({TypeId::kTimestamp}, "now", frame->format()));
  co_return WithColumnOfTrigger(
      *self, frame->trigger(), /*also_on_insert=*/false,
      {{TypeId::kTimestamp, local}, {TypeId::kTimestamptz, Datum(frame->transaction_start())}});
}

runtime::Task<absl::StatusOr<Datum>> RecordUserOfChange(const Function* self, Row, Frame* frame) {
  co_return WithColumnOfTrigger(*self, frame->trigger(), /*also_on_insert=*/true,
                                {{TypeId::kText, Datum(frame->user())}});
}

constexpr FunctionEntry kModdatetimeFunctions[] = {
    {"moddatetime() trigger", RecordTimeOfChange, kOnAnyNode}};
constexpr FunctionEntry kUsernameFunctions[] = {
    {"insert_username() trigger", RecordUserOfChange, kOnAnyNode}};

}  // namespace

FunctionEntries ModdatetimeFunctions() { return kModdatetimeFunctions; }
FunctionEntries UsernameFunctions() { return kUsernameFunctions; }

}  // namespace sql
