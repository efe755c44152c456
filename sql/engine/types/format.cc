#include "sql/engine/types/format.h"

#include "sql/engine/types/containers/array_text.h"
#include "sql/engine/types/type_record.h"

namespace sql {

void AppendText(const Type& type, const Datum& value, const FormatOptions& options,
                std::string* out) {
  if (type.array) return AppendArray(type, value.array(), options, out);
  RecordOf(type.id).text.append(type, value, options, out);
}

std::string ToText(const Type& type, const Datum& value, const FormatOptions& options) {
  std::string text;
  AppendText(type, value, options, &text);
  return text;
}

absl::StatusOr<Datum> FromText(const Type& type, absl::string_view text,
                               const FormatOptions& options) {
  if (type.array) return DatumOrError(ParseArray(type, text, options));
  return RecordOf(type.id).text.parse(type, text, options);
}

}  // namespace sql
