// The triggers of the extensions autoinc, lo and tcn.
#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/trigger_call.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/value_coding.h"
#include "sql/extensions/triggers/extension.h"

namespace sql::module_triggers {
namespace {

using runtime::Task;

absl::Status Misused(const Function& self, const char* how) {
  return SqlError("39P01", absl::StrCat(self.name, ": must be called ", how));
}

absl::StatusOr<size_t> FieldNamed(const TriggerCall& call, const std::string& name) {
  const std::vector<RecordField>& fields = FieldsOf(call.row_type);
  const auto field = std::ranges::find(fields, name, &RecordField::name);
  if (field != fields.end()) return field - fields.begin();
  return SqlError("09000", absl::StrCat("\"", call.table->name, "\" has no column \"", name, "\""));
}

std::string TextOfField(const Frame& frame, const Record& row, size_t field) {
  return WriteText(FieldsOf(row.type)[field].type, row.fields[field], {.session = &frame});
}

// Calls a function of pg_catalog that waits, with all its checks.
Task<absl::StatusOr<Datum>> CallBuiltIn(Frame* frame, const char* name, Row arguments) {
  return frame->Call(LibraryOf(&frame->catalog()).Named("pg_catalog", name).front(),
                     std::move(arguments));
}

// Gives each named column the next value of its sequence, if it is null or 0.
Task<absl::StatusOr<Datum>> FillFromSequences(const Function* self, Row, Frame* frame) {
  const TriggerCall* const call = frame->trigger();
  if (call == nullptr || call->trigger->timing != Trigger::Timing::kBefore ||
      call->new_row.is_null())
    co_return Misused(*self, "before INSERT or UPDATE, for each row");
  const std::vector<std::string>& names = call->trigger->arguments;
  if (names.empty() || names.size() % 2 != 0)
    co_return Misused(*self, "with pairs of a column and a sequence");
  Record row = call->new_row.record();
  for (size_t i = 0; i < names.size(); i += 2) {
    CO_ASSIGN_OR_RETURN(const size_t field, FieldNamed(*call, names[i]));
    if (FieldsOf(row.type)[field].type != kIntegerType)
      co_return SqlError("09000", absl::StrCat("column \"", names[i], "\" must be an integer"));
    Datum& value = row.fields[field];
    for (int draws = 0; draws < 2 && (value.is_null() || value.integer() == 0); ++draws) {
      CO_ASSIGN_OR_RETURN(const Datum sequence,
                          ReadText({TypeId::kRegclass}, names[i + 1], {.session = frame}));
      CO_ASSIGN_OR_RETURN(value, co_await CallBuiltIn(frame, "nextval", Row(1, sequence)));
    }
    if (!std::in_range<int32_t>(value.integer()))
      co_return SqlError(sqlstate::kNumberOutOfRange, "integer out of range");
  }
  co_return Datum(std::move(row));
}

// Unlinks the large object that the named column no longer refers to.
Task<absl::StatusOr<Datum>> UnlinkOldObject(const Function* self, Row, Frame* frame) {
  const TriggerCall* const call = frame->trigger();
  if (call == nullptr || !call->trigger->for_each_row || call->trigger->arguments.empty())
    co_return Misused(*self, "for each row, with the name of a column");
  CO_ASSIGN_OR_RETURN(const size_t field, FieldNamed(*call, call->trigger->arguments[0]));
  const auto value_in = [field](const Datum& row) {
    return row.is_null() ? row : row.record().fields[field];
  };
  const Datum old = value_in(call->old_row);
  if (!old.is_null() && !AreIdentical(old, value_in(call->new_row))) {
    const std::string text = TextOfField(*frame, call->old_row.record(), field);
    CO_ASSIGN_OR_RETURN(const Datum oid, FromText({TypeId::kOid}, text, {}));
    CO_RETURN_IF_ERROR((co_await CallBuiltIn(frame, "lo_unlink", Row(1, oid))).status());
  }
  co_return call->new_row.is_null() ? call->old_row : call->new_row;
}

std::string Enclosed(const std::string& text, const std::string& quote) {
  return quote + absl::StrReplaceAll(text, {{quote, quote + quote}}) + quote;
}

// Sends the table, the kind of change and the row's primary key: "orders",U,"id"='7'
Task<absl::StatusOr<Datum>> NotifyOfChange(const Function* self, Row, Frame* frame) {
  const TriggerCall* const call = frame->trigger();
  if (call == nullptr || call->trigger->timing != Trigger::Timing::kAfter ||
      !call->trigger->for_each_row || call->trigger->arguments.size() > 1)
    co_return Misused(*self, "after the change, for each row, with at most one argument");
  const Table& table = *call->table;
  const Index& key = table.primary();
  if (!key.constraint) co_return Misused(*self, "on a table with a primary key");
  const bool inserts = call->event == Trigger::kInsert;
  const Record& row = (inserts ? call->new_row : call->old_row).record();
  std::string payload = Enclosed(table.name, "\"");
  payload += inserts ? ",I" : call->event == Trigger::kUpdate ? ",U" : ",D";
  for (const IndexColumn& part : key.WrittenColumns()) {
    const std::string& name = table.columns[part.column].name;
    CO_ASSIGN_OR_RETURN(const size_t field, FieldNamed(*call, name));
    absl::StrAppend(&payload, ",", Enclosed(name, "\""), "=",
                    Enclosed(TextOfField(*frame, row, field), "'"));
  }
  const std::vector<std::string>& channel = call->trigger->arguments;
  Row message = {Datum(channel.empty() ? "tcn" : channel[0]), Datum(std::move(payload))};
  CO_RETURN_IF_ERROR((co_await CallBuiltIn(frame, "pg_notify", std::move(message))).status());
  co_return Datum();
}

constexpr FunctionEntry kAutoinc[] = {{"autoinc() trigger", FillFromSequences, kOnAnyNode}};
constexpr FunctionEntry kLo[] = {
    {"lo_manage() trigger", UnlinkOldObject, kInTransaction | kReadsRows | kWritesRows}};
constexpr FunctionEntry kTcn[] = {
    {"triggered_change_notification() trigger", NotifyOfChange, kInTransaction}};

}  // namespace
}  // namespace sql::module_triggers

sql::FunctionEntries sql::AutoincFunctions() { return module_triggers::kAutoinc; }
sql::FunctionEntries sql::LoFunctions() { return module_triggers::kLo; }
sql::FunctionEntries sql::TcnFunctions() { return module_triggers::kTcn; }
