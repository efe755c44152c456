// Conversions to and from text that depend on the session's time zone, clock or catalog.
#include <utility>

#include "absl/algorithm/container.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/type_definition.h"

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
  return CategoryOf({type.id}) == TypeCategory::kDateTime || HasBounds(type.id) ||
         type.id == TypeId::kRecord;
}

bool HasObjectNames(const Type& type) {
  return IsRegisteredName({type.id}) ||
         absl::c_any_of(FieldsOf(type),
                        [](const RecordField& field) { return HasObjectNames(field.type); });
}

// Settings and a time that differ from those of FormatOptions().
FormatOptions Elsewhere(DateOrder order) {
  static const TimeZone* const zone = new TimeZone(TimeZone::OfOffset(3600));
  return {.time_zone = zone,
          .now = 2 * kPerDay + 1,
          .interval_style = IntervalStyle::kSqlStandard,
          .date_order = order};
}

Type WithoutZone(Type type) {
  if (type.id == TypeId::kTimestamptz) type.id = TypeId::kTimestamp;
  if (type.id == TypeId::kTstzRange) type.id = TypeId::kTsRange;
  if (type.id == TypeId::kTstzMultirange) type.id = TypeId::kTsMultirange;
  if (HasBounds(type.id) && type.definition) {
    TypeDefinition definition = *type.definition;
    definition.base = WithoutZone(definition.base);
    type.definition = DefinitionPtr(std::move(definition));
  }
  return type;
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
  if (type.id == TypeId::kXml)
    return FromText(type, text, {.xml_documents = true}).ok() || !FromText(type, text, {}).ok();
  if (!MayDependOnSession(type)) return true;
  // The text is fixed if it parses to the same value with other settings and at another time.
  const absl::StatusOr<Datum> here = FromText(type, text, FormatOptions());
  if (!here.ok()) return true;  // Invalid text fails in every session.
  const absl::StatusOr<Datum> there = FromText(type, text, Elsewhere(DateOrder::kMdy));
  return there.ok() && Compare(type, *here, *there) == 0;
}

absl::StatusOr<std::optional<std::string>> WithIsoDates(const Type& type, absl::string_view text,
                                                        DateOrder order) {
  const bool year_first = text.find_first_not_of("0123456789") == 4 && text[4] == '-';
  const bool has_dates = MayDependOnSession(type) && type.id != TypeId::kInterval;
  if (year_first || !has_dates || HasObjectNames(type)) return std::nullopt;
  const absl::StatusOr<Datum> meant = FromText(type, text, Elsewhere(order));
  if (!meant.ok()) {
    if (FromText(type, text, FormatOptions()).ok()) return meant.status();
    return std::nullopt;
  }
  const auto means_the_same = [&](absl::string_view other, DateOrder in) {
    const absl::StatusOr<Datum> value = FromText(type, other, Elsewhere(in));
    return value.ok() && Compare(type, *value, *meant) == 0;
  };
  if (means_the_same(text, DateOrder::kMdy) && means_the_same(text, DateOrder::kDmy) &&
      means_the_same(text, DateOrder::kYmd)) {
    return std::nullopt;
  }
  // A local time must stay local, because the session's time zone applies to it later.
  for (const Type& written_as : {type, WithoutZone(type)}) {
    const absl::StatusOr<Datum> value = FromText(written_as, text, {.date_order = order});
    if (!value.ok()) continue;
    std::string iso = ToText(written_as, *value, FormatOptions());
    if (means_the_same(iso, order)) return iso;
  }
  return std::nullopt;
}

}  // namespace sql
