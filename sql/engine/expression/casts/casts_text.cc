// Casts between the string types, and from boolean, which casts to "true" but is output as "t".
#include <cstdint>
#include <string>

#include "sql/engine/expression/batches/function_loop.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/blanks.h"

namespace sql {
namespace {

using enum CastContext;

// Truncates to the 63 bytes of a name, at a character boundary.
std::string TextToName(const std::string& text) {
  constexpr size_t kNameMax = 63;
  if (text.size() <= kNameMax) return text;
  size_t end = kNameMax;
  while (end > 0 && (static_cast<uint8_t>(text[end]) & 0xC0) == 0x80) --end;
  return text.substr(0, end);
}

std::string BpcharToName(const std::string& text) {
  return TextToName(std::string(WithoutBlanks(text)));
}

std::string BooleanToText(bool value) { return value ? "true" : "false"; }

absl::StatusOr<Datum> TextToChar(const std::string& text) {
  return FromText({TypeId::kChar}, text, {});
}
std::string CharToText(const Datum& value) { return ToText({TypeId::kChar}, value, {}); }
int64_t CharToInteger(const std::string& text) {
  return text.empty() ? 0 : static_cast<int8_t>(text[0]);
}
absl::StatusOr<std::string> IntegerToChar(int64_t value) {
  if (value < INT8_MIN || value > INT8_MAX) {
    return SqlError(sqlstate::kNumberOutOfRange, "\"char\" out of range");
  }
  return value == 0 ? std::string() : std::string(1, static_cast<char>(value));
}

absl::StatusOr<Datum> TextToRegclass(const Function& self, const Evaluation& in,
                                     const std::string& text) {
  return ReadText(self.result, text, in);
}

constexpr CastEntry kTextCasts[] = {
    {"text(bpchar) text", Wrap<WithoutBlanks>},
    {"varchar(bpchar) varchar", Wrap<WithoutBlanks>},
    {"name(text) name", Wrap<TextToName>},
    {"name(varchar) name", Wrap<TextToName>},
    {"name(bpchar) name", Wrap<BpcharToName>},

    {"text(bool) text", Wrap<BooleanToText>, kAssignment},
    {"varchar(bool) varchar", Wrap<BooleanToText>, kAssignment},
    {"bpchar(bool) bpchar", Wrap<BooleanToText>, kAssignment},

    {"char(text) char", Wrap<TextToChar>, kAssignment},
    {"char(varchar) char", Wrap<TextToChar>, kAssignment},
    {"char(bpchar) char", Wrap<TextToChar>, kAssignment},
    {"text(char) text", Wrap<CharToText>},
    {"varchar(char) varchar", Wrap<CharToText>, kAssignment},
    {"bpchar(char) bpchar", Wrap<CharToText>, kAssignment},
    {"int4(char) int4", Wrap<CharToInteger>, kExplicit},
    {"char(int4) char", Wrap<IntegerToChar>, kExplicit},

    {"regclass(text) regclass", Wrap<TextToRegclass>, kImplicit, kStable},
    {"regclass(varchar) regclass", Wrap<TextToRegclass>, kImplicit, kStable},
};

constexpr LoopEntry kTextCastLoops[] = {Looped<WithoutBlanks>()};

}  // namespace

absl::Span<const CastEntry> TextCasts() { return kTextCasts; }
LoopEntries TextCastLoops() { return kTextCastLoops; }

}  // namespace sql
