// The records of inet, cidr, macaddr and macaddr8 (type_record.h).
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/network.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

constexpr char kIpv4Family = 2, kIpv6Family = 3;

void AppendInet(TypeId type, const Inet& inet, std::string* out) {
  out->append({inet.width == 32 ? kIpv4Family : kIpv6Family, static_cast<char>(inet.prefix),
               static_cast<char>(type == TypeId::kCidr), static_cast<char>(inet.width / 8)});
  out->append(inet.AddressBytes());
}

absl::StatusOr<Datum> ReadInet(TypeId type, BinaryReader* in) {
  ASSIGN_OR_RETURN(const absl::string_view header, in->ReadBytes(4));
  const int size = header[0] == kIpv4Family ? 4 : 16;
  ASSIGN_OR_RETURN(const absl::string_view bytes, in->ReadBytes(size));
  const Inet inet = Inet::OfBytes(bytes, static_cast<uint8_t>(header[1]));
  if ((header[0] != kIpv4Family && header[0] != kIpv6Family) || header[3] != size ||
      inet.prefix > inet.width ||
      (type == TypeId::kCidr && (inet.address & inet.host_mask()) != 0)) {
    return InvalidBinary(absl::StrCat("invalid external \"", ShortTypeName(type), "\" value"));
  }
  return inet.ToDatum();
}

absl::StatusOr<Datum> ReadMacaddr(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const absl::string_view bytes, in->ReadBytes(kMacaddrBytes));
  return Datum(std::string(bytes));
}

constexpr size_t kMacaddr8Bytes = 8;

absl::StatusOr<Datum> ReadMacaddr8(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const absl::string_view bytes,
                   in->ReadBytes(in->left() == kMacaddrBytes ? kMacaddrBytes : kMacaddr8Bytes));
  return Datum(WidenedMacaddr(std::string(bytes)));
}

// A separator may follow any pair of digits, but all separators must be the same.
absl::StatusOr<std::string> ParseMacaddr8(absl::string_view text) {
  absl::string_view rest = absl::StripAsciiWhitespace(text);
  std::string bytes;
  char separator = 0;
  while (bytes.size() < kMacaddr8Bytes && rest.size() >= 2 && absl::ascii_isxdigit(rest[0]) &&
         absl::ascii_isxdigit(rest[1])) {
    bytes += absl::HexStringToBytes(rest.substr(0, 2));
    rest.remove_prefix(2);
    if (rest.empty() || !absl::StrContains(":-.", rest[0])) continue;
    if (separator == 0) separator = rest[0];
    if (rest[0] == separator) rest.remove_prefix(1);
  }
  bytes = WidenedMacaddr(bytes);
  if (rest.empty() && bytes.size() == kMacaddr8Bytes) return bytes;
  RETURN_IF_ERROR(CheckText(text));
  return SqlError(sqlstate::kInvalidText,
                  absl::StrCat("invalid input syntax for type macaddr8: \"", text, "\""));
}

constexpr TextFormat kInetText = {
    [](auto& type, auto text, auto&) { return ParseInet(type.id, text); },
    [](auto& type, auto& value, auto&, auto* out) {
      out->append(InetText(type.id, Inet::Of(value)));
    }};
constexpr BinaryFormat kSentAsInet = {
    [](auto& type, auto* in) { return ReadInet(type.id, in); },
    [](auto& type, auto& value, auto* out) { AppendInet(type.id, Inet::Of(value), out); }};

constexpr TypeRecord kNetworkTypeRecords[] = {
    {.id = TypeId::kInet,
     .listing = {"inet", 869, 1041, 910, -1, 'i', TypeCategory::kNetwork, /*preferred=*/true},
     .text = kInetText,
     .binary = kSentAsInet,
     .order = kByteOrder},
    {.id = TypeId::kCidr,
     .listing = {"cidr", 650, 651, 1267, -1, 'i', TypeCategory::kNetwork},
     .text = kInetText,
     .binary = kSentAsInet,
     .order = kByteOrder},
    {.id = TypeId::kMacaddr,
     .listing = {"macaddr", 829, 1040, 436, 6, 'i'},
     .text = {ParseWith<ParseMacaddr>,
              [](auto&, auto& value, auto&, auto* out) { out->append(MacaddrText(value.text())); }},
     .binary = {ReadMacaddr, SendHeldBytes},
     .order = kByteOrder},
    {.id = TypeId::kMacaddr8,
     .listing = {"macaddr8", 774, 775, 4110, 8, 'i'},
     .text = {ParseWith<ParseMacaddr8>,
              [](auto&, auto& value, auto&, auto* out) { out->append(MacaddrText(value.text())); }},
     .binary = {ReadMacaddr8, SendHeldBytes},
     .order = kByteOrder},
};

}  // namespace

absl::Span<const TypeRecord> NetworkTypes() { return kNetworkTypeRecords; }

}  // namespace sql
