// The functions, operators and casts of bit strings, and access to the bytes of a bytea.
#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

int64_t BitLength(const std::string& bits) { return std::ssize(bits); }
int64_t BytesOfBits(const std::string& bits) { return (std::ssize(bits) + 7) / 8; }
int64_t CountOnesInBytes(const std::string& bytes) {
  int64_t ones = 0;
  for (const char byte : bytes) ones += std::popcount(static_cast<uint8_t>(byte));
  return ones;
}
int64_t CountOnes(const std::string& bits) { return absl::c_count(bits, '1'); }

absl::StatusOr<std::string> ConcatenateBits(const std::string& a, const std::string& b) {
  RETURN_IF_ERROR(CheckValueBytes(a.size() + b.size()));
  return a + b;
}

template <typename Operation>
absl::StatusOr<std::string> CombineBits(std::string a, const std::string& b) {
  if (a.size() != b.size())
    return SqlError(sqlstate::kStringLengthMismatch,
                    "cannot combine bit strings of different sizes");
  for (size_t i = 0; i < a.size(); ++i) a[i] = Operation()(a[i] == '1', b[i] == '1') ? '1' : '0';
  return a;
}

std::string InvertBits(std::string bits) {
  for (char& bit : bits) bit = bit == '1' ? '0' : '1';
  return bits;
}

template <bool kLeft>
std::string ShiftBits(const std::string& bits, int64_t distance) {
  const std::string zeros(std::min<size_t>(std::abs(distance), bits.size()), '0');
  if (kLeft == (distance > 0)) return bits.substr(zeros.size()) + zeros;
  return zeros + bits.substr(0, bits.size() - zeros.size());
}

absl::StatusOr<int64_t> GetByte(const std::string& bytes, int64_t index) {
  if (index >= 0 && index < std::ssize(bytes)) return static_cast<uint8_t>(bytes[index]);
  return SqlError(sqlstate::kArraySubscriptError,
                  absl::StrCat("index ", index, " out of valid range, 0..", std::ssize(bytes) - 1));
}
absl::StatusOr<std::string> SetByte(std::string bytes, int64_t index, int64_t value) {
  RETURN_IF_ERROR(GetByte(bytes, index).status());
  bytes[index] = static_cast<char>(value);
  return bytes;
}
absl::StatusOr<int64_t> GetBit(const std::string& bits, int64_t index) {
  ASSIGN_OR_RETURN(const int64_t digit, GetByte(bits, index));
  return digit - '0';
}
absl::StatusOr<std::string> SetBit(const std::string& bits, int64_t index, int64_t value) {
  if (value != 0 && value != 1)
    return SqlError(sqlstate::kInvalidParameter, "new bit must be 0 or 1");
  return SetByte(bits, index, '0' + value);
}
// The bits of each byte are numbered from the least significant one.
absl::StatusOr<int64_t> GetBitOfBytes(const std::string& bytes, int64_t index) {
  const int64_t bits = 8 * std::ssize(bytes);
  if (index >= 0 && index < bits) return static_cast<uint8_t>(bytes[index / 8]) >> index % 8 & 1;
  return SqlError(sqlstate::kArraySubscriptError,
                  absl::StrCat("index ", index, " out of valid range, 0..", bits - 1));
}
absl::StatusOr<std::string> SetBitOfBytes(const std::string& bytes, int64_t index, int64_t value) {
  ASSIGN_OR_RETURN(const int64_t old, GetBitOfBytes(bytes, index));
  if (value != 0 && value != 1)
    return SqlError(sqlstate::kInvalidParameter, "new bit must be 0 or 1");
  return SetByte(bytes, index / 8,
                 static_cast<uint8_t>(bytes[index / 8]) ^ (old ^ value) << index % 8);
}

absl::StatusOr<int64_t> BitsToInteger(const Function& self, const std::string& bits) {
  const bool is_wide = self.result.id == TypeId::kBigint;
  if (bits.size() > (is_wide ? 64 : 32))
    return SqlError(sqlstate::kNumberOutOfRange,
                    absl::StrCat(TypeName(self.result), " out of range"));
  uint64_t value = 0;
  for (const char bit : bits) value = 2 * value + (bit == '1');
  return is_wide ? static_cast<int64_t>(value) : static_cast<int32_t>(value);
}

std::string LastBits(int64_t value, int64_t count) {
  std::string bits;
  for (int64_t i = count - 1; i >= 0; --i)
    bits.push_back((value >> std::min<int64_t>(i, 63) & 1) != 0 ? '1' : '0');
  return bits;
}
std::string LastBit(int64_t value) { return LastBits(value, 1); }

constexpr FunctionEntry kBitFunctions[] = {
    {"length(bit) int4", Wrap<BitLength>},
    {"bit_length(bit) int4", Wrap<BitLength>},
    {"bit_count(bit) int8", Wrap<CountOnes>},
    {"get_bit(bit, int4) int4", Wrap<GetBit>},
    {"set_bit(bit, int4, int4) bit", Wrap<SetBit>},
    {"octet_length(bit) int4", Wrap<BytesOfBits>, 0, runtime::Level::k2},
    {"bit_count(bytea) int8", Wrap<CountOnesInBytes>, 0, runtime::Level::k2},
    {"get_bit(bytea, int8) int4", Wrap<GetBitOfBytes>, 0, runtime::Level::k2},
    {"set_bit(bytea, int8, int4) bytea", Wrap<SetBitOfBytes>, 0, runtime::Level::k2},
    {"get_byte(bytea, int4) int4", Wrap<GetByte>},
    {"set_byte(bytea, int4, int4) bytea", Wrap<SetByte>},

    {"||(bit, bit) varbit", Wrap<ConcatenateBits>},
    {"||(varbit, varbit) varbit", Wrap<ConcatenateBits>},
    {"&(bit, bit) bit", Wrap<CombineBits<std::logical_and<>>>},
    {"|(bit, bit) bit", Wrap<CombineBits<std::logical_or<>>>},
    {"#(bit, bit) bit", Wrap<CombineBits<std::not_equal_to<>>>},
    {"~(bit) bit", Wrap<InvertBits>},
    {"<<(bit, int4) bit", Wrap<ShiftBits<true>>},
    {">>(bit, int4) bit", Wrap<ShiftBits<false>>},
};

constexpr CastEntry kBitCasts[] = {
    {"int4(bit) int4", Wrap<BitsToInteger>, CastContext::kExplicit},
    {"bit(int4) bit", Wrap<LastBit>, CastContext::kExplicit},
    {"int8(bit) int8", Wrap<BitsToInteger>, CastContext::kExplicit},
    {"bit(int8) bit", Wrap<LastBit>, CastContext::kExplicit},
};

}  // namespace

FunctionEntries BitFunctions() { return kBitFunctions; }
absl::Span<const CastEntry> BitCasts() { return kBitCasts; }

ExpressionPtr IntegerAsBits(ExpressionPtr integer, const Type& to) {
  const Datum count(std::max<int64_t>(to.modifier, 1));
  return InternalCall<LastBits, true>("bit", to,
                                      {std::move(integer), MakeConstant(kIntegerType, count)});
}

}  // namespace sql
