// The view and the function that read the audit trail.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/system/time_values.h"
#include "sql/engine/types/error.h"
#include "sql/engine/views/view_rows.h"
#include "sql/services/audit/audit_rows.h"
#include "sql/services/audit/registration.h"

namespace sql {

using runtime::Task;

namespace {

constexpr size_t kAuditRowsPerTurn = 200;

Row RowOfAuditRecord(const AuditRecord& record, bool with_line) {
  Array objects;
  for (const std::string& object : record.objects) objects.elements.push_back(Text(object));
  return {TimestamptzValue(record.time),
          Text(record.event),
          TextOrNull(record.user),
          TextOrNull(record.role),
          TextOrNull(record.database),
          TextOrNull(record.client_address),
          TextOrNull(record.application_name),
          Number(record.node),
          record.process_id != 0 ? Number(record.process_id) : Datum(),
          TextOrNull(record.command),
          record.objects.empty() ? Datum() : Datum(std::move(objects)),
          TextOrNull(record.statement),
          TextOrNull(record.detail),
          record.of_change ? Text(ExactText(record.time)) : Datum(),
          Text(record.id()),
          with_line ? Text(AuditLine(record)) : Datum()};
}

absl::Status KeepAuditRecord(MemoryBudget* memory, std::vector<AuditRecord>* records,
                             AuditRecord record) {
  // The record, its row and its line each have a copy of the texts.
  size_t bytes = sizeof(record) + record.statement.size() + record.detail.size();
  for (const std::string& object : record.objects) bytes += sizeof(Datum) + object.size();
  if (const absl::Status taken = memory->Take(3 * bytes); !taken.ok()) {
    ErrorReport report = ReportOf(taken);
    report.hint = "Read a shorter time with isochron.audit_between().";
    return SqlError(std::move(report));
  }
  records->push_back(std::move(record));
  return absl::OkStatus();
}

Task<absl::StatusOr<std::vector<Row>>> ReadAuditRows(Frame* frame, runtime::Timestamp since,
                                                     runtime::Timestamp until, bool with_lines) {
  MemoryBudget memory(frame->memory_limits());
  std::vector<AuditRecord> records;
  CO_RETURN_IF_ERROR(
      co_await ReadAuditRecords(&frame->session().database.gateway(), since, until,
                                std::bind_front(KeepAuditRecord, &memory, &records)));
  std::ranges::sort(records, {}, [](const AuditRecord& record) {
    return std::tie(record.time, record.source, record.number);
  });
  std::vector<Row> rows;
  rows.reserve(records.size());
  for (const AuditRecord& record : records) {
    rows.push_back(RowOfAuditRecord(record, with_lines));
    if (rows.size() % kAuditRowsPerTurn == 0) CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  co_return rows;
}

Task<absl::Status> FillAuditTrail(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(std::vector<Row> all,
                      co_await ReadAuditRows(frame, runtime::Timestamp::Min(),
                                             runtime::Timestamp::Max(), rows->Wants("line")));
  rows->AddAll(std::move(all));
  co_return absl::OkStatus();
}

// Returns the first nanosecond of a timestamptz, within the range of timestamps.
runtime::Timestamp StartOfMicrosecond(const Datum& time) {
  const int64_t epoch = ToTimestamptz(runtime::Timestamp(0));
  if (time.integer() >= ToTimestamptz(runtime::Timestamp::Max())) return runtime::Timestamp::Max();
  return runtime::Timestamp((std::max(time.integer(), epoch) - epoch) * 1000);
}

Task<absl::StatusOr<Datum>> ListAuditBetween(const Function* self, Row arguments, Frame* frame) {
  const runtime::Timestamp until =
      arguments.size() > 1 ? StartOfMicrosecond(arguments[1]) : runtime::Timestamp::Max();
  CO_ASSIGN_OR_RETURN(
      std::vector<Row> rows,
      co_await ReadAuditRows(frame, StartOfMicrosecond(arguments[0]), until, /*with_lines=*/true));
  Array records;
  for (Row& row : rows) records.elements.emplace_back(Record{self->result, std::move(row)});
  co_return Datum(std::move(records));
}

#define ISOCHRON_AUDIT_COLUMNS                                                      \
  "time timestamptz, event text, user_name text, role_name text, database text, "   \
  "client_address text, application_name text, node int4, pid int4, command text, " \
  "objects text[], statement text, detail text, commit_timestamp text, id text, line text"

constexpr FunctionEntry kAuditFunctions[] = {
    {"audit_between(since timestamptz, until timestamptz = infinity) setof " ISOCHRON_AUDIT_COLUMNS,
     ListAuditBetween},
};

constexpr SystemView kAuditViews[] = {
    {15400,
     "isochron",
     "audit_trail",
     ISOCHRON_AUDIT_COLUMNS,
     FillAuditTrail,
     kForSuperusers,
     {},
     runtime::Level::k3},
};

#undef ISOCHRON_AUDIT_COLUMNS

}  // namespace

FunctionEntries AuditFunctions() { return kAuditFunctions; }
SystemViews AuditViews() { return kAuditViews; }

}  // namespace sql
