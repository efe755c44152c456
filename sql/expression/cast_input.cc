// Conversions to and from text that depend on the session's time zone, clock or catalog.
#include "absl/algorithm/container.h"
#include "runtime/status_macros.h"
#include "sql/expression/casts.h"
#include "sql/expression/registered.h"
#include "sql/expression/type_category.h"
#include "sql/types/calendar.h"
#include "sql/types/format.h"
#include "sql/types/type_definition.h"

namespace sql {
namespace {

const FormatOptions& FormatOf(const Evaluation& in) {
  static const FormatOptions* const plain = new FormatOptions();
  return in.session == nullptr ? *plain : in.session->format();
}

bool IsRegisteredName(const Type& type) {
  return !type.array && IsRegistered(type.id) && type.id != TypeId::kOid;
}

// Whether some texts of this type mean different values in different sessions.
bool MayDependOnSession(const Type& type) {
  if (type.id == TypeId::kInterval) return type.modifier < 0;
  return CategoryOf({type.id}) == TypeCategory::kDateTime || IsRange(type.id) ||
         type.id == TypeId::kRecord;
}

bool HasObjectNames(const Type& type) {
  return IsRegisteredName({type.id}) ||
         absl::c_any_of(FieldsOf(type),
                        [](const RecordField& field) { return HasObjectNames(field.type); });
}

}  // namespace

const TimeZone& ZoneOf(const Evaluation& in) {
  static const TimeZone* const utc = new TimeZone();
  const TimeZone* const zone = FormatOf(in).time_zone;
  return zone == nullptr ? *utc : *zone;
}

absl::StatusOr<Datum> ReadText(const Type& type, absl::string_view text, const Evaluation& in) {
  if (!IsRegisteredName(type)) return FromText(type, text, FormatOf(in));
  ASSIGN_OR_RETURN(const int64_t oid, ReadRegistered(type.id, text, in));
  return Datum(oid);
}

std::string WriteText(const Type& type, const Datum& value, const Evaluation& in) {
  if (IsRegisteredName(type)) return WriteRegistered(type.id, value.integer(), in);
  return ToText(type, value, FormatOf(in));
}

std::string TextOf(const Type& type, const Datum& value, const Evaluation& in) {
  if (SameKind(type, kBooleanType)) return value.boolean() ? "true" : "false";
  return WriteText(type, value, in);
}

bool IsFixedText(const Type& type, absl::string_view text) {
  if (HasObjectNames(type)) return false;
  if (!MayDependOnSession(type)) return true;
  // The text is fixed if it parses to the same value with other settings and at another time.
  static const TimeZone* const elsewhere = new TimeZone(TimeZone::OfOffset(3600));
  constexpr int64_t kLater = 2 * kPerDay + 1;
  const absl::StatusOr<Datum> here = FromText(type, text, FormatOptions());
  if (!here.ok()) return true;  // Invalid text fails in every session.
  const absl::StatusOr<Datum> there = FromText(
      type, text,
      FormatOptions{
          .time_zone = elsewhere, .now = kLater, .interval_style = IntervalStyle::kSqlStandard});
  return there.ok() && Compare(type, *here, *there) == 0;
}

}  // namespace sql
