// The records of json, jsonb and jsonpath (type_record.h).
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/json/json_text.h"
#include "sql/engine/types/json/jsonb.h"
#include "sql/engine/types/json/jsonpath.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

absl::StatusOr<Datum> JsonFromText(const Type& type, absl::string_view text,
                                   const FormatOptions& /*options*/) {
  if (type.id == TypeId::kJsonpath) {
    ASSIGN_OR_RETURN(const JsonPath path, ParseJsonPath(text));
    // The normalized text has more parentheses, and must still be within the parser's limit.
    std::string normalized = JsonPathText(path);
    RETURN_IF_ERROR(ParseJsonPath(normalized).status());
    return Datum(std::move(normalized));
  }
  RETURN_IF_ERROR(CheckText(text));
  if (type.id == TypeId::kJsonb) return DatumOrError(ParseJsonb(text));
  RETURN_IF_ERROR(CheckJson(text));
  return Datum(std::string(text));
}

constexpr TypeRecord kJsonTypeRecords[] = {
    {.id = TypeId::kJson,
     .listing = {"json", 114, 199, 321, -1, 'i'},
     .text = {JsonFromText, AppendHeldText},
     .binary = kSentAsText,
     .order = kHiddenByteOrder},
    {.id = TypeId::kJsonb,
     .listing = {"jsonb", 3802, 3807, 3806, -1, 'i'},
     .text = {JsonFromText, [](auto&, auto& value, auto&,
                               auto* out) { out->append(JsonbText(Jsonb(value.text()))); }},
     .binary = kSentAsVersionedText,
     .order = {[](auto&, auto& a, auto& b) {
                 return a.Shares(b) ? 0 : CompareJsonb(Jsonb(a.text()), Jsonb(b.text()));
               },
               [](auto&, auto& value) { return MixBits(HashJsonb(Jsonb(value.text()))); },
               KeyForm::kNested}},
    {.id = TypeId::kJsonpath,
     .listing = {"jsonpath", 4072, 4073, 4001, -1, 'i'},
     .text = {JsonFromText, AppendHeldText},
     .binary = kSentAsVersionedText,
     .order = kHiddenByteOrder},
};

}  // namespace

absl::Span<const TypeRecord> JsonTypes() { return kJsonTypeRecords; }

}  // namespace sql
