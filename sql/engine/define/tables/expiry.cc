#include "sql/engine/define/tables/expiry.h"

#include <optional>

#include "absl/strings/numbers.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/types/time/interval.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {
namespace {

constexpr char kExpireColumn[] = "expire_column";
constexpr char kExpireAfter[] = "expire_after";
constexpr char kExpireEvery[] = "expire_every";

absl::StatusOr<Interval> ReadExpiryInterval(const syntax::StorageParameter& parameter) {
  constexpr int32_t kYearsMax = 1000;  // The time that long ago is still a timestamp.
  constexpr int64_t kDay = 86'400'000'000;
  // As an interval, 30 is 30 seconds. A user who meant days would lose rows.
  if (double number = 0; absl::SimpleAtod(parameter.value, &number) && number != 0) {
    return Error(sqlstate::kInvalidParameter, parameter.name, " needs a unit, as in '",
                 parameter.value, " days'");
  }
  absl::StatusOr<Interval> read = ParseInterval({TypeId::kInterval}, parameter.value);
  if (read.ok() && read->months >= 0 && read->days >= 0 && read->microseconds >= 0 &&
      int64_t{read->months} * 30 + read->days + read->microseconds / kDay <=
          int64_t{kYearsMax} * 360) {
    return read;
  }
  return Error(sqlstate::kInvalidParameter, parameter.name, " must be an interval from 0 to ",
               kYearsMax, " years, not ", Quoted(parameter.value));
}

absl::StatusOr<int64_t> ReadExpiryPeriod(const syntax::StorageParameter& parameter) {
  constexpr int64_t kSecond = 1'000'000;
  constexpr int64_t kDay = 86'400 * kSecond;
  if (const absl::StatusOr<Interval> read = ReadExpiryInterval(parameter); read.ok()) {
    const int64_t every = (int64_t{read->months} * 30 + read->days) * kDay + read->microseconds;
    if (every >= kSecond && every <= 365 * kDay) return every;
  }
  return Error(sqlstate::kInvalidParameter, parameter.name,
               " must be an interval from 1 second to 365 days, not ", Quoted(parameter.value));
}

}  // namespace

absl::StatusOr<std::vector<syntax::StorageParameter>> SetExpiry(
    const std::vector<syntax::StorageParameter>& written, Table* table) {
  std::vector<syntax::StorageParameter> others;
  Expiry expiry = table->expiry.value_or(Expiry{});
  for (const syntax::StorageParameter& parameter : written) {
    if (parameter.name == kExpireColumn) {
      ASSIGN_OR_RETURN(const size_t position, RequireColumn(*table, parameter.value));
      expiry.column = table->columns[position].id;
    } else if (parameter.name == kExpireAfter) {
      ASSIGN_OR_RETURN(expiry.after, ReadExpiryInterval(parameter));
    } else if (parameter.name == kExpireEvery) {
      ASSIGN_OR_RETURN(expiry.every, ReadExpiryPeriod(parameter));
    } else {
      others.push_back(parameter);
    }
  }
  if (others.size() == written.size()) return others;
  if (table->temporary() || table->view)
    return NotSupported("expiry in a temporary table or a materialized view");
  if (expiry.column == ColumnId())
    return Error(sqlstate::kInvalidParameter, "rows cannot expire without ", kExpireColumn);
  table->expiry = expiry;
  return others;
}

void ResetExpiry(const syntax::StorageParameter& parameter, Table* table) {
  if (parameter.name == kExpireColumn) table->expiry.reset();
  if (!table->expiry) return;
  if (parameter.name == kExpireAfter) table->expiry->after = {};
  if (parameter.name == kExpireEvery) table->expiry->every = Expiry::kEveryByDefault;
}

absl::Status CheckExpiry(const Table& table) {
  if (!table.expiry) return absl::OkStatus();
  const std::optional<size_t> position = table.FindColumn(table.expiry->column);
  if (!position) {
    return SqlError({.sqlstate = sqlstate::kDependentObjects,
                     .message = "cannot drop the expire_column of table " + Quoted(table.name),
                     .hint = "Use ALTER TABLE ... RESET (expire_column) first."});
  }
  const Column& column = table.columns[*position];
  const TypeId type = column.type.id;
  if (!column.type.array &&
      (type == TypeId::kTimestamptz || type == TypeId::kTimestamp || type == TypeId::kDate)) {
    return absl::OkStatus();
  }
  return Error(sqlstate::kDatatypeMismatch, kExpireColumn, " ", Quoted(column.name),
               " must be of type timestamptz, timestamp or date, not ", TypeName(column.type));
}

}  // namespace sql::define
