// The records of text, bytea, bit strings, uuid, enums and void (type_record.h).
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/enum_value.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/text/blanks.h"
#include "sql/engine/types/text/bytes_text.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/type_record.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

constexpr size_t kNameBytes = 63;

// A "char" is one byte. Beyond ASCII its text is an octal escape, which keeps the text valid UTF-8.
std::string ParseChar(absl::string_view text) {
  if (text.size() != 4 || text[0] != '\\' || text.find_first_not_of("01234567", 1) != text.npos) {
    return std::string(text.substr(0, 1));
  }
  const auto byte = static_cast<char>((text[1] - '0') * 64 + (text[2] - '0') * 8 + (text[3] - '0'));
  return byte == '\0' ? std::string() : std::string(1, byte);
}

std::string CharText(const std::string& value) {
  const auto byte = static_cast<uint8_t>(value[0]);
  return byte < 0x80 ? value : absl::StrFormat("\\%03o", byte);
}

absl::StatusOr<Datum> StringFromText(const Type& type, absl::string_view text,
                                     const FormatOptions& /*options*/) {
  RETURN_IF_ERROR(CheckText(text));
  if (type.id == TypeId::kChar) return Datum(ParseChar(text));
  if (type.id == TypeId::kName && text.size() > kNameBytes) {
    // Truncate at a character boundary.
    size_t end = kNameBytes;
    while (end > 0 && (text[end] & 0xC0) == 0x80) --end;
    return Datum(std::string(text.substr(0, end)));
  }
  return Datum(std::string(text));
}

// A "char" is any byte, even one that is not UTF-8. The zero byte is the empty value.
absl::StatusOr<Datum> ReadChar(const Type& type, BinaryReader* in) {
  if (in->left() != 1) return ReceiveText(type, in);
  const char byte = in->ReadRest()[0];
  return Datum(std::string(byte == '\0' ? 0 : 1, byte));
}

void SendChar(const Type& /*type*/, const Datum& value, std::string* out) {
  out->push_back(value.text().empty() ? '\0' : value.text()[0]);
}

absl::StatusOr<Datum> ReadBytea(const Type& /*type*/, BinaryReader* in) {
  return Datum(std::string(in->ReadRest()));
}

absl::StatusOr<Datum> ReadUuid(const Type& /*type*/, BinaryReader* in) {
  Uuid uuid;
  ASSIGN_OR_RETURN(const absl::string_view bytes, in->ReadBytes(uuid.size()));
  std::ranges::copy(bytes, uuid.begin());
  return Datum(uuid);
}

absl::string_view BytesOfUuid(const Datum& value) {
  return {reinterpret_cast<const char*>(value.uuid().data()), value.uuid().size()};
}

void AppendBits(absl::string_view bits, std::string* out) {
  AppendBigEndian(static_cast<int32_t>(bits.size()), out);
  for (size_t i = 0; i < bits.size(); ++i) {
    if (i % 8 == 0) out->push_back(0);
    if (bits[i] == '1') out->back() = static_cast<char>(out->back() | 0x80 >> i % 8);
  }
}

absl::StatusOr<Datum> ReadBits(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const size_t count, in->Read<uint32_t>());
  RETURN_IF_ERROR(CheckValueBytes(count));
  ASSIGN_OR_RETURN(const absl::string_view bytes, in->ReadBytes((count + 7) / 8));
  std::string bits;
  for (size_t i = 0; i < count; ++i)
    bits.push_back((bytes[i / 8] & 0x80 >> i % 8) != 0 ? '1' : '0');
  return Datum(std::move(bits));
}

constexpr TextFormat kStringText = {StringFromText, AppendHeldText};
constexpr BinaryFormat kSentAsString = {ReceiveText, SendHeldBytes};
constexpr BinaryFormat kSentAsBits = {
    ReadBits, [](auto&, auto& value, auto* out) { AppendBits(value.text(), out); }};

constexpr TypeRecord kStringTypeRecords[] = {
    {.id = TypeId::kUnknown,
     .listing = {"unknown", 705, 0, 109, -2, 'c', TypeCategory::kUnknown},
     .text = kStringText,
     .binary = kSentAsString,
     .order = {CompareAsBytes, HashAsBytes}},
    {.id = TypeId::kText,
     .listing = {"text", 25, 1009, 46, -1, 'i', TypeCategory::kString, /*preferred=*/true},
     .text = kStringText,
     .binary = kSentAsString,
     .order = kByteOrder},
    {.id = TypeId::kVarchar,
     .listing = {"varchar", 1043, 1015, 1046, -1, 'i', TypeCategory::kString},
     .display_name = "character varying",
     .text = kStringText,
     .binary = kSentAsString,
     .order = kByteOrder,
     .modifiers = &kStringModifiers},
    {.id = TypeId::kBpchar,
     .listing = {"bpchar", 1042, 1014, 1044, -1, 'i', TypeCategory::kString},
     .display_name = "character",
     .text = kStringText,
     .binary = kSentAsString,
     .order = {[](auto&, auto& a, auto& b) {
                 return WithoutBlanks(a.text()).compare(WithoutBlanks(b.text()));
               },
               [](auto&, auto& value) { return HashOfText(WithoutBlanks(value.text())); },
               KeyForm::kBlankPadded},
     .modifiers = &kStringModifiers},
    {.id = TypeId::kName,
     .listing = {"name", 19, 1003, 34, 64, 'c', TypeCategory::kString},
     .text = kStringText,
     .binary = kSentAsString,
     .order = kByteOrder},
    {.id = TypeId::kChar,
     .listing = {"char", 18, 1002, 1245, 1, 'c', TypeCategory::kInternal},
     .display_name = "\"char\"",
     .text = {StringFromText,
              [](auto&, auto& value, auto&, auto* out) { out->append(CharText(value.text())); }},
     .binary = {ReadChar, SendChar},
     .order = kByteOrder},
    {.id = TypeId::kRefcursor,
     .listing = {"refcursor", 1790, 2201, 46, -1, 'i'},
     .text = kStringText,
     .binary = kSentAsString,
     .order = kHiddenByteOrder},
    {.id = TypeId::kBytea,
     .listing = {"bytea", 17, 1001, 1244, -1, 'i'},
     .text = {ParseWith<ParseBytea>,
              [](auto&, auto& value, auto& options, auto* out) {
                AppendBytea(value.text(), options.bytea_escape, out);
              }},
     .binary = {ReadBytea, SendHeldBytes},
     .order = kByteOrder},
    {.id = TypeId::kBit,
     .listing = {"bit", 1560, 1561, 1564, -1, 'i', TypeCategory::kBitString},
     .text = {ParseWith<ParseBits>, AppendHeldText},
     .binary = kSentAsBits,
     .order = kByteOrder,
     .modifiers = &kBitModifiers},
    {.id = TypeId::kVarbit,
     .listing = {"varbit", 1562, 1563, 1579, -1, 'i', TypeCategory::kBitString, /*preferred=*/true},
     .display_name = "bit varying",
     .text = {ParseWith<ParseBits>, AppendHeldText},
     .binary = kSentAsBits,
     .order = kByteOrder,
     .modifiers = &kBitModifiers},
    {.id = TypeId::kUuid,
     .listing = {"uuid", 2950, 2951, 2952, 16, 'c'},
     .held_as = Datum::Kind::kUuid,
     .text = {ParseWith<ParseUuid>,
              [](auto&, auto& value, auto&, auto* out) { AppendUuid(value.uuid(), out); }},
     .binary = {ReadUuid,
                [](auto&, auto& value, auto* out) { absl::StrAppend(out, BytesOfUuid(value)); }},
     .order = {[](auto&, auto& a, auto& b) { return ComparePlain(a.uuid(), b.uuid()); },
               [](auto&, auto& value) { return HashOfText(BytesOfUuid(value)); }, KeyForm::kUuid}},
    {.id = TypeId::kEnum,
     .listing = {"anyenum", 3500, 0, 3506, 4, 'i', TypeCategory::kEnum},
     .text = {
         [](auto& type, auto text, auto&) { return EnumOfName(type, text); },
         [](auto&, auto& value, auto&, auto* out) { absl::StrAppend(out, EnumNameOf(value)); }},
     .binary = kSentAsText,
     .order = {[](auto&, auto& a, auto& b) { return EnumKeyOf(a).compare(EnumKeyOf(b)); },
               [](auto&, auto& value) { return HashOfText(EnumKeyOf(value)); }, KeyForm::kEnum}},
    {.id = TypeId::kVoid,
     .listing = {"void", 2278, 0, 2298, 4, 'i', TypeCategory::kPseudo},
     .text = {[](auto&, auto, auto&) { return absl::StatusOr<Datum>(Datum("")); },
              [](auto&, auto&, auto&, auto*) {}},
     .binary = kSentAsText,
     .order = {[](auto&, auto&, auto&) { return 0; }, [](auto&, auto&) { return size_t{0}; }}},
};

}  // namespace

absl::Span<const TypeRecord> StringTypes() { return kStringTypeRecords; }

}  // namespace sql
