#include "sql/engine/types/text/charset.h"

#include <unicode/ucnv.h>
#include <unicode/utf8.h>

#include <cstdint>
#include <memory>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/growing_list.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

constexpr int kAsciiCharacters = 128;

struct CharsetNames {
  const char* name;
  const char* icu_name;  // PostgreSQL takes this name too. It is empty if nothing is converted.
};
constexpr CharsetNames kCharsetNames[] = {{"UTF8", ""},
                                          {"UNICODE", ""},
                                          {"SQL_ASCII", ""},
                                          {"LATIN1", "ISO-8859-1"},
                                          {"LATIN2", "ISO-8859-2"},
                                          {"LATIN3", "ISO-8859-3"},
                                          {"LATIN4", "ISO-8859-4"},
                                          {"LATIN5", "ISO-8859-9"},
                                          {"LATIN6", "ISO-8859-10"},
                                          {"LATIN7", "ISO-8859-13"},
                                          {"LATIN8", "ISO-8859-14"},
                                          {"LATIN9", "ISO-8859-15"},
                                          {"ISO_8859_5", "ISO-8859-5"},
                                          {"ISO_8859_6", "ISO-8859-6"},
                                          {"ISO_8859_7", "ISO-8859-7"},
                                          {"ISO_8859_8", "ISO-8859-8"},
                                          {"KOI8R", "KOI8-R"},
                                          {"KOI8U", "KOI8-U"},
                                          {"WIN866", "windows-866"},
                                          {"WIN874", "windows-874"},
                                          {"WIN1250", "windows-1250"},
                                          {"WIN1251", "windows-1251"},
                                          {"WIN1252", "windows-1252"},
                                          {"WIN1253", "windows-1253"},
                                          {"WIN1254", "windows-1254"},
                                          {"WIN1255", "windows-1255"},
                                          {"WIN1256", "windows-1256"},
                                          {"WIN1257", "windows-1257"},
                                          {"WIN1258", "windows-1258"}};
constexpr char kMissingCharsets[] =
    "big5 euccn eucjis2004 eucjp euckr euctw gb18030 gbk iso885916 johab latin10 muleinternal "
    "shiftjis shiftjis2004 sjis uhc";

// Case and punctuation do not count in a name.
std::string BareCharsetName(absl::string_view name) {
  std::string bare = absl::AsciiStrToLower(name);
  std::erase_if(bare, [](char c) { return !absl::ascii_isalnum(c); });
  return bare;
}

absl::Status Untranslatable(absl::string_view bytes, absl::string_view from, absl::string_view to) {
  return SqlError("22P05", absl::StrCat("character with byte sequence 0x",
                                        absl::BytesToHexString(bytes), " in encoding \"", from,
                                        "\" has no equivalent in encoding \"", to, "\""));
}

}  // namespace

Charset::Charset(absl::string_view name, const char* icu_name) : name_(name) {
  if (*icu_name == '\0') return;
  UErrorCode opened = U_ZERO_ERROR;
  const std::unique_ptr<UConverter, void (*)(UConverter*)> converter(ucnv_open(icu_name, &opened),
                                                                     ucnv_close);
  // ICU maps the unused bytes of Windows to control characters or to private ones.
  const char16_t lowest = absl::StartsWith(name, "WIN") ? 0xA0 : kAsciiCharacters;
  constexpr char16_t kFirstPrivate = 0xE000;
  for (int i = 0; i < kAsciiCharacters; ++i) {
    const auto byte = static_cast<char>(kAsciiCharacters + i);
    UChar character = 0;
    UErrorCode status = opened;
    ucnv_toUChars(converter.get(), &character, 1, &byte, 1, &status);
    upper_half_.push_back(character >= lowest && character < kFirstPrivate ? character : 0);
  }
}

absl::StatusOr<const Charset*> Charset::Find(absl::string_view name) {
  static GrowingList<Charset> all;
  const std::string bare = BareCharsetName(name);
  for (const CharsetNames& names : kCharsetNames) {
    if (bare.empty() ||
        (bare != BareCharsetName(names.name) && bare != BareCharsetName(names.icu_name)))
      continue;
    return &all.FindOrAdd(
        [&names](const Charset& known) { return known.name_ == names.name; },
        [&names] { return std::make_unique<const Charset>(Charset(names.name, names.icu_name)); });
  }
  if (absl::c_linear_search(absl::StrSplit(kMissingCharsets, ' '), bare))
    return NotSupported(absl::StrCat("the encoding \"", name, "\""));
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("invalid encoding name \"", name, "\""));
}

absl::StatusOr<std::string> Charset::Decode(std::string bytes) const {
  if (upper_half_.empty()) return bytes;
  std::string text;
  for (const char byte : bytes) {
    char32_t character = static_cast<uint8_t>(byte);
    if (character >= kAsciiCharacters) {
      character = upper_half_[character - kAsciiCharacters];
      if (character == 0) return Untranslatable({&byte, 1}, name_, "UTF8");
      RETURN_IF_ERROR(CheckValueBytes(text.size()));
    }
    AppendCharacter(&text, character);
  }
  return text;
}

absl::StatusOr<std::string> Charset::Encode(std::string text) const {
  if (upper_half_.empty()) return text;
  std::string bytes;
  for (size_t next = 0; next < text.size();) {
    const size_t begin = next;
    UChar32 character = 0;
    // NOLINTNEXTLINE(bugprone-inc-dec-in-conditions): the macro is ICU's.
    U8_NEXT_OR_FFFD(text, next, text.size(), character);
    if (character < kAsciiCharacters) {
      bytes.push_back(text[begin]);
      continue;
    }
    const size_t found = upper_half_.find(static_cast<char32_t>(character));
    if (found == std::u32string::npos)
      return Untranslatable(text.substr(begin, next - begin), "UTF8", name_);
    bytes.push_back(static_cast<char>(kAsciiCharacters + found));
  }
  return bytes;
}

}  // namespace sql
