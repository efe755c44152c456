#include "sql/engine/types/partition_hash.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>
#include <string>

#include "absl/strings/string_view.h"
#include "sql/engine/types/enum_value.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/network.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/numbers/unsigned_value.h"
#include "sql/engine/types/text/collation.h"

namespace sql {

namespace {

constexpr uint64_t kPartitionSeed = 0x7A5B22367996DCFD;

// Bob Jenkins' lookup3, with PostgreSQL's initial state and 64 bits of result.
class Lookup3 {
 public:
  static uint64_t Of(absl::string_view bytes, uint64_t seed = kPartitionSeed) {
    constexpr size_t kBlockBytes = 12;
    Lookup3 hash;
    hash.state_.fill(0x9e3779b9 + 3923095 + static_cast<uint32_t>(bytes.size()));
    if (seed != 0) hash.Mix({static_cast<uint32_t>(seed >> 32), static_cast<uint32_t>(seed)});
    for (; bytes.size() >= kBlockBytes; bytes.remove_prefix(kBlockBytes))
      hash.Mix(WordsOf(bytes.substr(0, kBlockBytes)));
    Words rest = WordsOf(bytes);
    rest[2] <<= 8;
    return hash.Finish(rest);
  }

 private:
  using Words = std::array<uint32_t, 3>;

  static Words WordsOf(absl::string_view bytes) {
    Words words = {};
    for (size_t i = 0; i < bytes.size(); ++i)
      words[i / 4] |= uint32_t{static_cast<uint8_t>(bytes[i])} << (i % 4 * 8);
    return words;
  }

  uint32_t& Word(size_t i) { return state_[i % 3]; }

  void Mix(const Words& input) {
    for (size_t i = 0; i < input.size(); ++i) state_[i] += input[i];
    for (size_t i = 0; const int bits : {4, 6, 8, 16, 19, 4}) {
      Word(i) = (Word(i) - Word(i + 2)) ^ std::rotl(Word(i + 2), bits);
      Word(i + 2) += Word(i + 1);
      ++i;
    }
  }

  uint64_t Finish(const Words& input) {
    for (size_t i = 0; i < input.size(); ++i) state_[i] += input[i];
    for (size_t i = 2; const int bits : {14, 11, 25, 16, 4, 14, 24}) {
      Word(i) = (Word(i) ^ Word(i + 2)) - std::rotl(Word(i + 2), bits);
      ++i;
    }
    return uint64_t{state_[1]} << 32 | state_[2];
  }

  Words state_ = {};
};

void AppendLowBytes(uint64_t value, size_t count, std::string* out) {
  for (size_t i = 0; i < count; ++i) out->push_back(static_cast<char>(value >> (8 * i)));
}

uint64_t HashLowBytes(uint64_t value, size_t count) {
  std::string bytes;
  AppendLowBytes(value, count, &bytes);
  return Lookup3::Of(bytes);
}

// A number that fits in 32 bits has the hash of those bits.
uint64_t HashFolded(int64_t value) {
  const auto bits = static_cast<uint64_t>(value);
  return HashLowBytes(bits ^ (value < 0 ? ~bits : bits) >> 32, 4);
}

// PostgreSQL hashes the digits in base 10,000 and the weight of the first, but not the sign.
uint64_t HashBase10000(const Decimal& number) {
  if (!number.is_number()) return kPartitionSeed;
  if (number.sign() == 0) return kPartitionSeed - 1;
  const int fraction_groups = (number.scale() + 3) / 4;
  std::string digits = number.digits();
  digits.append(static_cast<size_t>(4 * fraction_groups - number.scale()), '0');
  digits.insert(0, (4 - digits.size() % 4) % 4, '0');
  const int64_t weight = std::ssize(digits) / 4 - fraction_groups - 1;
  while (digits.ends_with("0000")) digits.resize(digits.size() - 4);
  std::string bytes;
  for (size_t i = 0; i < digits.size(); i += 4) {
    uint64_t group = 0;
    for (const char digit : digits.substr(i, 4)) group = 10 * group + (digit - '0');
    AppendLowBytes(group, 2, &bytes);
  }
  return Lookup3::Of(bytes) ^ static_cast<uint64_t>(weight);
}

uint64_t HashKeyValue(const Type& type, const Datum& value) {
  if (type.array) {
    uint64_t hash = 1;
    for (const Datum& element : value.array().elements)
      hash = 31 * hash + (element.is_null() ? 0 : HashKeyValue(ElementTypeOf(type), element));
    return hash;
  }
  switch (type.id) {
    case TypeId::kBoolean:
      return HashFolded(value.boolean() ? 1 : 0);
    case TypeId::kDate:  // The infinities are the extremes of 32 bits there.
      return HashFolded(std::clamp<int64_t>(value.integer(), INT32_MIN, INT32_MAX));
    case TypeId::kReal:
    case TypeId::kDouble:
      if (value.real() == 0) return kPartitionSeed;
      return HashLowBytes(std::bit_cast<uint64_t>(std::isnan(value.real())
                                                      ? std::numeric_limits<double>::quiet_NaN()
                                                      : value.real()),
                          8);
    case TypeId::kNumeric:
      return HashBase10000(value.decimal());
    case TypeId::kInterval: {
      constexpr uint64_t kMicrosecondsPerDay = 86'400'000'000;
      const Interval& span = value.interval();
      const auto days = static_cast<uint64_t>(int64_t{span.months} * 30 + span.days);
      return HashFolded(static_cast<int64_t>(days * kMicrosecondsPerDay +
                                             static_cast<uint64_t>(span.microseconds)));
    }
    case TypeId::kChar:
      return HashFolded(value.text().empty() ? 0 : static_cast<int8_t>(value.text()[0]));
    case TypeId::kBpchar:
      return Lookup3::Of(value.text().substr(0, value.text().find_last_not_of(' ') + 1));
    case TypeId::kPgLsn:
    case TypeId::kXid8:
      return HashFolded(static_cast<int64_t>(UnsignedOf(value)));
    case TypeId::kEnum:
      return Lookup3::Of(EnumKeyOf(value));
    case TypeId::kUuid:
    case TypeId::kMacaddr:
      return Lookup3::Of(ToBinary(type, value));
    case TypeId::kInet:
    case TypeId::kCidr: {
      const Inet inet = Inet::Of(value);
      const std::string head = {inet.width == 32 ? '\2' : '\3', static_cast<char>(inet.prefix)};
      return Lookup3::Of(head + inet.AddressBytes());
    }
    default:
      return value.kind() == Datum::Kind::kText ? Lookup3::Of(value.text())
                                                : HashFolded(value.integer());
  }
}

}  // namespace

uint64_t HashOfBytes(absl::string_view bytes, uint64_t seed) { return Lookup3::Of(bytes, seed); }

bool HasPartitionHash(const Type& type) {
  if (type.collation && !type.collation->spec().deterministic) return false;
  // TypeId starts with the numbers, the strings, the times and uuid.
  return (type.id > TypeId::kUnknown && type.id <= TypeId::kUuid) || type.id == TypeId::kOid ||
         type.id == TypeId::kEnum || type.id == TypeId::kInet || type.id == TypeId::kCidr ||
         type.id == TypeId::kMacaddr || type.id == TypeId::kMacaddr8 || type.id == TypeId::kXid ||
         type.id == TypeId::kPgLsn || type.id == TypeId::kXid8;
}

uint64_t PartitionHash(const std::vector<Type>& types, const Row& key) {
  uint64_t hash = 0;
  for (size_t i = 0; i < key.size(); ++i) {
    if (key[i].is_null()) continue;
    hash ^= HashKeyValue(types[i], key[i]) + 0x49a0f4dd15e5a8e3 + (hash << 54) + (hash >> 7);
  }
  return hash;
}

}  // namespace sql
