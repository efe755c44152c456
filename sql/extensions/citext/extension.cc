#include "sql/extensions/citext/extension.h"

#include <string>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/aggregates/aggregates.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/text/folded_text.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

absl::StatusOr<std::string> ParseCitext(absl::string_view text) {
  RETURN_IF_ERROR(CheckText(text));
  return std::string(text);
}

constexpr TypeRecord kCitextTypeRecords[] = {
    {.id = TypeId::kCitext,
     .listing = {"citext", 14'900, 14'901, 46, -1, 'i', TypeCategory::kString},
     .extension = "citext",
     .text = {ParseWith<ParseCitext>, AppendHeldText},
     .binary = {ReceiveText, SendHeldBytes},
     .order = {[](auto&, auto& a, auto& b) { return CompareFolded(a.text(), b.text()); },
               [](auto&, auto& value) { return HashOfText(FoldedText(value.text())); },
               KeyForm::kFolded}},
};

}  // namespace

void RegisterCitext(ExtensionRegistrar* to) {
  static const FunctionEntry kAggregates[] = {
      {"min(citext) citext", BodyOfMin(), kIgnoresOrder | kLeast},
      {"max(citext) citext", BodyOfMax(), kIgnoresOrder | kGreatest},
  };
  to->Add(Extension{
      .name = "citext", .version = "1.6", .comment = "text that compares without regard to case"});
  to->Add(kCitextTypeRecords);
  to->Add(FunctionTable{
      .subject = "Extension citext", .entries = CitextFunctions(), .extension = "citext"});
  to->Add(
      FunctionTable{.subject = "Extension citext", .entries = kAggregates, .extension = "citext"});
  to->Add(CitextCasts());
}

}  // namespace sql
