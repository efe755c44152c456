// The records of the types of ltree and intarray (type_record.h).
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "sql/extensions/ltree/boolean_query.h"
#include "sql/extensions/ltree/ltree.h"
#include "sql/types/binary_format.h"
#include "sql/types/type_record.h"

namespace sql {
namespace {

// As in PostgreSQL, a number with a leading zero is octal.
absl::StatusOr<std::string> ParseNumberOfQuery(absl::string_view word) {
  const absl::string_view digits = absl::StripPrefix(word, "-");
  const int64_t number = std::strtoll(std::string(word).c_str(), nullptr, 0);
  if (digits.empty() || !std::ranges::all_of(digits, absl::ascii_isdigit) ||
      !std::in_range<int32_t>(number))
    return SqlError(sqlstate::kSyntaxError, "syntax error: query_int takes only integers");
  return absl::StrCat(number);
}

absl::StatusOr<std::string> ParseQueryInt(absl::string_view text) {
  return ParseBooleanQuery(text, ParseNumberOfQuery);
}

void AppendHeldBooleanQuery(const Type&, const Datum& query, const FormatOptions&,
                            std::string* out) {
  AppendBooleanQueryText(query.text(), out);
}

constexpr TypeRecord kModuleTypeRecords[] = {
    {.id = TypeId::kLtree,
     .listing = {"ltree", 14'926, 14'927},
     .extension = "ltree",
     .text = {ParseWith<ltree::ParsePath>, AppendHeldText},
     .binary = kSentAsVersionedText,
     .order = kByteOrder},
    {.id = TypeId::kLquery,
     .listing = {"lquery", 14'928, 14'929},
     .extension = "ltree",
     .text = {ParseWith<ltree::ParseLquery>, AppendHeldText},
     .binary = kSentAsVersionedText,
     .order = kHiddenByteOrder},
    {.id = TypeId::kLtxtquery,
     .listing = {"ltxtquery", 14'930, 14'931},
     .extension = "ltree",
     .text = {ParseWith<ltree::ParseLtxtquery>, AppendHeldBooleanQuery},
     .binary = kSentAsVersionedText,
     .order = kHiddenByteOrder},
    {.id = TypeId::kQueryInt,
     .listing = {"query_int", 14'932, 14'933},
     .extension = "intarray",
     .text = {ParseWith<ParseQueryInt>, AppendHeldBooleanQuery},
     .binary = kSentAsText,
     .order = kHiddenByteOrder},
};

}  // namespace

absl::Span<const TypeRecord> ModuleTypes() { return kModuleTypeRecords; }

}  // namespace sql
