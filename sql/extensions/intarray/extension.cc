#include "sql/extensions/intarray/extension.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/ltree/boolean_query.h"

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

constexpr TypeRecord kIntarrayTypeRecords[] = {
    {.id = TypeId::kQueryInt,
     .listing = {"query_int", 14'932, 14'933},
     .extension = "intarray",
     .text = {ParseWith<ParseQueryInt>, AppendHeldBooleanQuery},
     .binary = kSentAsText,
     .order = kHiddenByteOrder},
};

}  // namespace

void RegisterIntarray(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "intarray",
                    .version = "1.5",
                    .comment = "arrays of integers as lists and sets",
                    .since = runtime::Level::k3});
  to->Add(kIntarrayTypeRecords);
  to->Add(FunctionTable{
      .subject = "Extension intarray", .entries = IntarrayFunctions(), .extension = "intarray"});
  const Type integers{TypeId::kInteger, /*array=*/true};
  using enum IndexMethod;
  using enum IndexClass::Entries;
  to->Add(IndexClass{"gist__int_ops", kGist, integers, true, "intarray", kByTerms, kElementTerms,
                     10'343});
  to->Add(IndexClass{"gist__intbig_ops", kGist, integers, false, "intarray", kByTerms,
                     kElementTerms, 10'344});
  to->Add(IndexClass{"gin__int_ops", kGin, integers, false, "intarray", kByTerms, kElementTerms,
                     10'345});
}

void RegisterIntagg(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "intagg",
                    .version = "1.1",
                    .comment = "older names for array_agg and unnest",
                    .since = runtime::Level::k3,
                    .trusted = false});
  to->Add(FunctionTable{
      .subject = "Extension intagg", .entries = IntaggFunctions(), .extension = "intagg"});
}

}  // namespace sql
