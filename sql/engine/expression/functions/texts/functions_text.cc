// String functions. Lengths and positions count characters, and positions start at 1.
#include <algorithm>
#include <cstdint>
#include <cstring>
#include <limits>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/batches/function_loop.h"
#include "sql/engine/expression/letters.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/blanks.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

// Appends the first `bytes` bytes of an endless repetition of `text`.
absl::Status AppendRepeated(std::string* out, absl::string_view text, size_t bytes) {
  const size_t begin = out->size(), end = begin + bytes;
  out->reserve(end);
  out->append(text.data(), std::min(text.size(), bytes));
  // Each copy is a whole number of repetitions, of about a megabyte at most.
  const size_t step = text.empty() ? 0 : ((size_t{1} << 20) / text.size() + 1) * text.size();
  while (out->size() < end) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    out->append(*out, begin, std::min(step, end - out->size()));
  }
  return absl::OkStatus();
}

int64_t Length(absl::string_view text) { return static_cast<int64_t>(CharactersOf(text)); }
int64_t LengthWithoutBlanks(absl::string_view text) { return Length(WithoutBlanks(text)); }
int64_t Bytes(const std::string& text) { return static_cast<int64_t>(text.size()); }
int64_t Bits(const std::string& text) { return Bytes(text) * 8; }

template <auto kConvert>
absl::StatusOr<std::string> ConvertCase(const Function& self, const std::string& text) {
  if (const CollationPtr collation = self.result.collation) {
    RETURN_IF_ERROR(CheckValueBytes(3 * text.size()));  // No character grows more.
    return collation->ToCase(
        kConvert == ToLower ? Collation::Case::kLower : Collation::Case::kUpper, text);
  }
  constexpr size_t kPieceCharacters = 8192;
  if (text.size() <= kPieceCharacters) return kConvert(text);
  std::string result;
  for (absl::string_view rest = text; !rest.empty();) {
    const size_t bytes = OffsetOf(rest, kPieceCharacters);
    RETURN_IF_ERROR(AppendLimited(&result, {kConvert(rest.substr(0, bytes))}));
    rest.remove_prefix(bytes);
  }
  return result;
}
std::string InitialCapitals(const Function& self, const std::string& text) {
  const CollationPtr collation = self.result.collation;
  return collation ? collation->ToCase(Collation::Case::kTitle, text) : ToTitle(text);
}

// --- Substrings ---

// Returns the substring [begin, end). With `kBytes`, positions count bytes, as for bytea.
template <bool kBytes>
absl::string_view From(absl::string_view text, int64_t begin, int64_t end) {
  begin = std::max<int64_t>(begin, 1);
  if (end <= begin) return "";
  const auto offset = [&](int64_t position) {
    const auto index = static_cast<size_t>(position - 1);
    return kBytes ? std::min(index, text.size()) : OffsetOf(text, index);
  };
  const size_t first = offset(begin);
  return text.substr(first, offset(end) - first);
}
template <bool kBytes>
absl::string_view SubstringFrom(absl::string_view text, int64_t begin) {
  return From<kBytes>(text, begin, std::numeric_limits<int32_t>::max());
}
template <bool kBytes>
absl::StatusOr<absl::string_view> Substring(absl::string_view text, int64_t begin, int64_t length) {
  if (length < 0) return SqlError("22011", "negative substring length not allowed");
  return From<kBytes>(text, begin, begin + length);
}

// A negative count -n keeps all but the last n characters.
absl::string_view Left(absl::string_view text, int64_t count) {
  return From<false>(text, 1, (count < 0 ? Length(text) + count : count) + 1);
}
absl::string_view Right(absl::string_view text, int64_t count) {
  const int64_t length = Length(text);
  return From<false>(text, count < 0 ? 1 - count : length - count + 1, length + 1);
}

// Takes linear time. std::string::find() can take quadratic time, and cannot be interrupted.
size_t FindPart(absl::string_view text, absl::string_view part, size_t from = 0) {
  const void* const found =
      memmem(text.data() + from, text.size() - from, part.data(), part.size());
  return found == nullptr ? text.npos : static_cast<const char*>(found) - text.data();
}

int64_t PositionInText(const std::string& text, const std::string& part) {
  const size_t found = FindPart(text, part);
  if (found == text.npos) return 0;
  return static_cast<int64_t>(CharactersOf(absl::string_view(text).substr(0, found))) + 1;
}
int64_t BytePosition(const std::string& text, const std::string& part) {
  return static_cast<int64_t>(FindPart(text, part) + 1);  // Yields 0 if not found (npos + 1).
}
int64_t BitPosition(const std::string& bits, const std::string& part) {
  return bits.empty() ? 0 : BytePosition(bits, part);
}
bool StartsWith(const std::string& text, const std::string& prefix) {
  return text.compare(0, prefix.size(), prefix) == 0;
}

template <bool kBytes>
absl::StatusOr<std::string> Overlay(const std::string& text, const std::string& part, int64_t begin,
                                    int64_t length) {
  if (begin <= 0) return SqlError("22011", "negative substring length not allowed");
  if (begin + length > std::numeric_limits<int32_t>::max()) {
    return SqlError(sqlstate::kNumberOutOfRange, "integer out of range");
  }
  const absl::string_view source = text;
  const auto offset = [&](int64_t position) {
    const auto before = static_cast<size_t>(std::max<int64_t>(position - 1, 0));
    return kBytes ? std::min(before, text.size()) : OffsetOf(text, before);
  };
  const size_t head = offset(begin), tail = offset(begin + length);
  std::string result;
  RETURN_IF_ERROR(AppendLimited(&result, {source.substr(0, head), part, source.substr(tail)}));
  return result;
}
template <bool kBytes>
absl::StatusOr<std::string> OverlayAll(const std::string& text, const std::string& part,
                                       int64_t begin) {
  return Overlay<kBytes>(text, part, begin, kBytes ? std::ssize(part) : Length(part));
}

absl::StatusOr<std::string> SplitPart(const std::string& text, const std::string& separator,
                                      int64_t field) {
  if (field == 0) {
    return SqlError(sqlstate::kInvalidParameter, "field position must not be zero");
  }
  if (separator.empty()) return field == 1 || field == -1 ? text : std::string();
  const bool backward = field < 0;
  size_t begin = 0, end = text.size();
  for (int64_t left = std::abs(field);; --left) {
    size_t cut = std::string::npos;
    if (!backward) {
      cut = FindPart(text, separator, begin);
    } else if (end >= separator.size()) {
      cut = text.rfind(separator, end - separator.size());
    }
    if (left == 1) {
      if (cut == text.npos) return text.substr(begin, end - begin);
      return backward ? text.substr(cut + separator.size(), end - cut - separator.size())
                      : text.substr(begin, cut - begin);
    }
    if (cut == text.npos) return std::string();
    (backward ? end : begin) = backward ? cut : cut + separator.size();
  }
}

// --- Trimming and padding ---

enum Ends { kBegin = 1, kEnd = 2 };

template <int kEnds>
std::string Trim(const std::string& text, const std::string& characters) {
  absl::flat_hash_set<absl::string_view> cut;
  for (absl::string_view rest = characters; !rest.empty();) {
    const size_t bytes = std::min(rest.size(), CharacterBytes(rest[0]));
    cut.insert(rest.substr(0, bytes));
    rest.remove_prefix(bytes);
  }
  absl::string_view left = text;
  while ((kEnds & kBegin) && !left.empty()) {
    const absl::string_view first = left.substr(0, CharacterBytes(left[0]));
    if (!cut.contains(first)) break;
    left.remove_prefix(first.size());
  }
  while ((kEnds & kEnd) && !left.empty()) {
    size_t begin = left.size() - 1;
    while (begin > 0 && (static_cast<uint8_t>(left[begin]) & 0xC0) == 0x80) --begin;
    if (!cut.contains(left.substr(begin))) break;
    left.remove_suffix(left.size() - begin);
  }
  return std::string(left);
}
template <int kEnds>
std::string TrimBytes(const std::string& bytes, const std::string& cut) {
  const size_t begin = (kEnds & kBegin) ? std::min(bytes.find_first_not_of(cut), bytes.size()) : 0;
  const size_t end = (kEnds & kEnd) ? bytes.find_last_not_of(cut) + 1 : bytes.size();
  return begin < end ? bytes.substr(begin, end - begin) : std::string();
}
template <int kEnds>
std::string TrimBlanks(const std::string& text) {
  return TrimBytes<kEnds>(text, " ");
}

template <bool kLeft>
absl::StatusOr<std::string> Pad(const std::string& text, int64_t length, const std::string& fill) {
  const int64_t missing = length - Length(text);
  if (missing <= 0 || fill.empty()) return std::string(Left(text, std::max<int64_t>(length, 0)));
  const int64_t fill_length = std::max<int64_t>(Length(fill), 1);
  const size_t padding = static_cast<size_t>(missing / fill_length) * fill.size() +
                         OffsetOf(fill, static_cast<size_t>(missing % fill_length));
  RETURN_IF_ERROR(CheckValueBytes(text.size() + padding));
  std::string result;
  result.reserve(text.size() + padding);
  if (!kLeft) result += text;
  RETURN_IF_ERROR(AppendRepeated(&result, fill, padding));
  if (kLeft) result += text;
  return result;
}
template <bool kLeft>
absl::StatusOr<std::string> PadWithBlanks(const std::string& text, int64_t length) {
  return Pad<kLeft>(text, length, " ");
}

absl::StatusOr<std::string> Repeat(const std::string& text, int64_t count) {
  if (count <= 0) return std::string();
  const size_t bytes = text.size() * static_cast<size_t>(count);
  RETURN_IF_ERROR(CheckValueBytes(bytes));
  std::string result;
  RETURN_IF_ERROR(AppendRepeated(&result, text, bytes));
  return result;
}

// --- Replacing and converting ---

absl::StatusOr<std::string> ReplaceInText(const std::string& text, const std::string& from,
                                          const std::string& to) {
  if (from.empty()) return text;
  std::string result;
  absl::string_view rest = text;
  for (size_t at = FindPart(rest, from); at != rest.npos; at = FindPart(rest, from)) {
    RETURN_IF_ERROR(AppendLimited(&result, {rest.substr(0, at), to}));
    rest.remove_prefix(at + from.size());
  }
  RETURN_IF_ERROR(AppendLimited(&result, {rest}));
  return result;
}

absl::StatusOr<std::string> Translate(const std::string& text, const std::string& from,
                                      const std::string& to) {
  const auto take = [](absl::string_view* rest) {
    const absl::string_view character =
        rest->substr(0, rest->empty() ? 0 : CharacterBytes(rest->front()));
    rest->remove_prefix(character.size());
    return character;
  };
  absl::flat_hash_map<absl::string_view, absl::string_view> substitutes;
  for (absl::string_view old = from, added = to; !old.empty();) {
    substitutes.try_emplace(take(&old), take(&added));
  }
  std::string result;
  for (absl::string_view rest = text; !rest.empty();) {
    const absl::string_view character = take(&rest);
    const auto found = substitutes.find(character);
    RETURN_IF_ERROR(
        AppendLimited(&result, {found == substitutes.end() ? character : found->second}));
  }
  return result;
}

std::string Reverse(const std::string& text) {
  std::string result(text.size(), '\0');
  size_t end = text.size();
  for (size_t at = 0; at < text.size();) {
    const size_t bytes = std::min(CharacterBytes(text[at]), text.size() - at);
    end -= bytes;
    std::copy_n(text.begin() + static_cast<ptrdiff_t>(at), bytes,
                result.begin() + static_cast<ptrdiff_t>(end));
    at += bytes;
  }
  return result;
}

int64_t Ascii(const std::string& text) {
  return text.empty() ? 0 : static_cast<int64_t>(FirstCharacter(text));
}
absl::StatusOr<std::string> Chr(int64_t number) {
  if (number < 0) {
    return SqlError(sqlstate::kInvalidParameter, "character number must be positive");
  }
  if (number == 0) return SqlError(sqlstate::kLimitExceeded, "null character not permitted");
  const bool is_surrogate = number >= 0xD800 && number < 0xE000;
  if (number > 0x10FFFF || is_surrogate) {
    return SqlError(sqlstate::kLimitExceeded,
                    absl::StrCat("requested character not valid for encoding: ", number));
  }
  std::string text;
  AppendCharacter(&text, static_cast<char32_t>(number));
  return text;
}

std::string IntegerToHex(int64_t value) {
  return absl::StrCat(absl::Hex(static_cast<uint32_t>(value)));
}
std::string BigintToHex(int64_t value) { return absl::StrCat(absl::Hex(value)); }

constexpr FunctionEntry kTextFunctions[] = {
    {"length(text) int4", Wrap<Length>},
    {"length(bpchar) int4", Wrap<LengthWithoutBlanks>},
    {"length(bytea) int4", Wrap<Bytes>},
    {"char_length(text) int4", Wrap<Length>},
    {"char_length(bpchar) int4", Wrap<LengthWithoutBlanks>},
    {"character_length(text) int4", Wrap<Length>},
    {"character_length(bpchar) int4", Wrap<LengthWithoutBlanks>},
    {"octet_length(text) int4", Wrap<Bytes>},
    {"octet_length(bpchar) int4", Wrap<Bytes>},
    {"octet_length(bytea) int4", Wrap<Bytes>},
    {"bit_length(text) int4", Wrap<Bits>},
    {"bit_length(bytea) int4", Wrap<Bits>},
    {"lower(text) text", Wrap<ConvertCase<ToLower>>},
    {"upper(text) text", Wrap<ConvertCase<ToUpper>>},
    {"initcap(text) text", Wrap<InitialCapitals>},

    {"substr(text, int4) text", Wrap<SubstringFrom<false>>},
    {"substr(text, int4, int4) text", Wrap<Substring<false>>},
    {"substr(bytea, int4) bytea", Wrap<SubstringFrom<true>>},
    {"substr(bytea, int4, int4) bytea", Wrap<Substring<true>>},
    {"substring(text, int4) text", Wrap<SubstringFrom<false>>},
    {"substring(text, int4, int4) text", Wrap<Substring<false>>},
    {"substring(bytea, int4) bytea", Wrap<SubstringFrom<true>>},
    {"substring(bytea, int4, int4) bytea", Wrap<Substring<true>>},
    {"left(text, int4) text", Wrap<Left>},
    {"right(text, int4) text", Wrap<Right>},
    {"position(text, text) int4", Wrap<PositionInText>},
    {"position(bytea, bytea) int4", Wrap<BytePosition>},
    {"strpos(text, text) int4", Wrap<PositionInText>},
    {"starts_with(text, text) bool", Wrap<StartsWith>, 0, runtime::Level::k1, &kStartsWithSupport},
    {"overlay(text, text, int4) text", Wrap<OverlayAll<false>>},
    {"overlay(text, text, int4, int4) text", Wrap<Overlay<false>>},
    {"overlay(bytea, bytea, int4) bytea", Wrap<OverlayAll<true>>, 0, runtime::Level::k2},
    {"overlay(bytea, bytea, int4, int4) bytea", Wrap<Overlay<true>>, 0, runtime::Level::k2},
    // A bit string is held as one byte for each bit.
    {"overlay(bit, bit, int4) bit", Wrap<OverlayAll<true>>, 0, runtime::Level::k2},
    {"overlay(bit, bit, int4, int4) bit", Wrap<Overlay<true>>, 0, runtime::Level::k2},
    {"substring(bit, int4) bit", Wrap<SubstringFrom<true>>, 0, runtime::Level::k2},
    {"substring(bit, int4, int4) bit", Wrap<Substring<true>>, 0, runtime::Level::k2},
    {"position(bit, bit) int4", Wrap<BitPosition>, 0, runtime::Level::k2},
    {"split_part(text, text, int4) text", Wrap<SplitPart>},

    {"btrim(text) text", Wrap<TrimBlanks<kBegin | kEnd>>},
    {"btrim(text, text) text", Wrap<Trim<kBegin | kEnd>>},
    {"ltrim(text) text", Wrap<TrimBlanks<kBegin>>},
    {"ltrim(text, text) text", Wrap<Trim<kBegin>>},
    {"rtrim(text) text", Wrap<TrimBlanks<kEnd>>},
    {"rtrim(text, text) text", Wrap<Trim<kEnd>>},
    {"btrim(bytea, bytea) bytea", Wrap<TrimBytes<kBegin | kEnd>>},
    {"ltrim(bytea, bytea) bytea", Wrap<TrimBytes<kBegin>>},
    {"rtrim(bytea, bytea) bytea", Wrap<TrimBytes<kEnd>>},
    {"lpad(text, int4) text", Wrap<PadWithBlanks<true>>},
    {"lpad(text, int4, text) text", Wrap<Pad<true>>},
    {"rpad(text, int4) text", Wrap<PadWithBlanks<false>>},
    {"rpad(text, int4, text) text", Wrap<Pad<false>>},
    {"repeat(text, int4) text", Wrap<Repeat>},

    {"replace(text, text, text) text", Wrap<ReplaceInText>},
    {"translate(text, text, text) text", Wrap<Translate>},
    {"reverse(text) text", Wrap<Reverse>},
    {"ascii(text) int4", Wrap<Ascii>},
    {"chr(int4) text", Wrap<Chr>},
    {"to_hex(int4) text", Wrap<IntegerToHex>},
    {"to_hex(int8) text", Wrap<BigintToHex>},
};

constexpr LoopEntry kTextFunctionLoops[] = {
    Looped<Length>(),
    Looped<LengthWithoutBlanks>(),
    Looped<SubstringFrom<false>>(),
    Looped<Substring<false>>(),
    Looped<Left>(),
    Looped<Right>(),
};

}  // namespace

FunctionEntries TextFunctions() { return kTextFunctions; }
LoopEntries TextFunctionLoops() { return kTextFunctionLoops; }

}  // namespace sql
