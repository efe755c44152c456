#include "workload/sql/script/functions.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <numbers>

#include "absl/numeric/int128.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"

namespace workload::script {
namespace {

using Arguments = const std::vector<Value>&;
using Result = absl::StatusOr<Value>;

bool HasDouble(Arguments values) {
  return std::ranges::any_of(values, [](const Value& v) { return holds_alternative<double>(v); });
}

Result Narrow(bool truth) { return Value(truth); }
Result Narrow(absl::int128 wide) {
  const auto narrow = static_cast<int64_t>(wide);
  if (narrow != wide) return absl::InvalidArgumentError("an integer is out of range");
  return Value(narrow);
}

template <auto Operation>
Result OnIntegers(Arguments values, Scope*) {
  ASSIGN_OR_RETURN(const int64_t a, ToInteger(values.front()));
  ASSIGN_OR_RETURN(const int64_t b, ToInteger(values.back()));
  return Narrow(Operation(absl::int128(a), absl::int128(b)));
}

// For a function of one argument, `Operation` gets that twice.
template <auto Operation>
Result OnDoubles(Arguments values, Scope*) {
  ASSIGN_OR_RETURN(const double a, ToDouble(values.front()));
  ASSIGN_OR_RETURN(const double b, ToDouble(values.back()));
  return Value(Operation(a, b));
}

template <auto Operation>
Result OnNumbers(Arguments values, Scope* scope) {
  return (HasDouble(values) ? OnDoubles<Operation> : OnIntegers<Operation>)(values, scope);
}

template <auto Operation>
Result Fold(Arguments values, Scope* scope) {
  Value result = values.front();
  for (const Value& value : values) {
    ASSIGN_OR_RETURN(result, OnNumbers<Operation>({result, value}, scope));
  }
  return result;
}

template <auto Operation>
Result DivideIntegers(Arguments values, Scope* scope) {
  if (ToInteger(values[1]).value_or(1) == 0) return absl::InvalidArgumentError("division by zero");
  return OnIntegers<Operation>(values, scope);
}

Result Divide(Arguments values, Scope* scope) {
  if (HasDouble(values)) return OnDoubles<std::divides{}>(values, scope);
  return DivideIntegers<std::divides{}>(values, scope);
}

// Applies `Operation` to the 64 bits of two integers.
template <uint64_t (*Operation)(uint64_t, uint64_t)>
absl::int128 Bitwise(absl::int128 a, absl::int128 b) {
  return static_cast<int64_t>(Operation(absl::Int128Low64(a), absl::Int128Low64(b)));
}

uint64_t ShiftLeft(uint64_t a, uint64_t b) { return a << (b % 64); }
uint64_t ShiftRight(uint64_t a, uint64_t b) { return static_cast<int64_t>(a) >> (b % 64); }

uint64_t Fnv1a(uint64_t value, uint64_t seed) {
  uint64_t hash = 0xcbf29ce484222325 ^ seed;
  for (int bit = 0; bit < 64; bit += 8) hash = (hash ^ ((value >> bit) & 0xff)) * 0x100000001b3;
  return hash;
}

// Appleby's MurmurHash64A of eight bytes.
uint64_t Murmur2(uint64_t value, uint64_t seed) {
  constexpr uint64_t kFactor = 0xc6a4a7935bd1e995;
  const auto mix = [](uint64_t x) { return (x * kFactor) ^ ((x * kFactor) >> 47); };
  return mix(mix(seed ^ (8 * kFactor) ^ (mix(value) * kFactor)));
}

// A Feistel network permutes the next power of four. It is repeated until the result is in range.
Result Permute(Arguments values, Scope*) {
  ASSIGN_OR_RETURN(const int64_t index, ToInteger(values[0]));
  ASSIGN_OR_RETURN(const int64_t size, ToInteger(values[1]));
  ASSIGN_OR_RETURN(const int64_t seed, ToInteger(values[2]));
  if (size <= 0) return absl::InvalidArgumentError("the size for permute() must be above 0");
  const auto end = static_cast<uint64_t>(size);
  const auto half = (std::bit_width(end) + 1) / 2;
  const uint64_t mask = (uint64_t{1} << half) - 1;
  uint64_t x = static_cast<uint64_t>(index) % end;
  do {
    for (uint64_t round = 0; round < 6; ++round) {
      const uint64_t noise = Murmur2(x & mask, Murmur2(round, seed));
      x = (x & mask) << half | (((x >> half) ^ noise) & mask);
    }
  } while (x >= end);
  return Value(static_cast<int64_t>(x));
}

// A distribution draws from 0 to `size` - 1.
using Drawn = absl::StatusOr<int64_t>;

int64_t Scale(double fraction, int64_t size) {
  const auto scaled = static_cast<uint64_t>(fraction * static_cast<double>(size));
  return static_cast<int64_t>(std::min<uint64_t>(scaled, size - 1));
}

Drawn Uniform(int64_t size, double, runtime::Random* random) {
  return random->Uniform(0, size - 1);
}

Drawn Exponential(int64_t size, double rate, runtime::Random* random) {
  if (!(rate > 0)) return absl::InvalidArgumentError("an exponential parameter must be above 0");
  return Scale(-std::log1p(random->Fraction() * std::expm1(-rate)) / rate, size);
}

// The Box-Muller transform, cut off at `limit` standard deviations.
Drawn Gaussian(int64_t size, double limit, runtime::Random* random) {
  if (!(limit >= 2)) return absl::InvalidArgumentError("a Gaussian parameter must be at least 2");
  while (true) {
    const double radius = std::sqrt(-2 * std::log1p(-random->Fraction()));
    const double normal = radius * std::cos(2 * std::numbers::pi * random->Fraction());
    if (std::abs(normal) < limit) return Scale((normal / limit + 1) / 2, size);
  }
}

// Rejection sampling from a Pareto distribution that is cut off after `size`.
Drawn Zipfian(int64_t size, double skew, runtime::Random* random) {
  if (!(skew >= 1.001 && skew <= 1000))
    return absl::InvalidArgumentError("a Zipfian parameter must be from 1.001 to 1000");
  const auto below = [skew](double step) { return -std::expm1((1 - skew) * std::log1p(step)); };
  const auto last = static_cast<double>(size);
  while (true) {
    const double rank = std::floor(std::pow(1 - random->Fraction() * below(last), 1 / (1 - skew)));
    if (rank <= last && random->Fraction() * rank * below(1 / rank) <= below(1))
      return Scale((rank - 0.5) / last, size);
  }
}

template <auto Distribution>
Result Draw(Arguments values, Scope* scope) {
  ASSIGN_OR_RETURN(const int64_t low, ToInteger(values[0]));
  ASSIGN_OR_RETURN(const int64_t high, ToInteger(values[1]));
  ASSIGN_OR_RETURN(const double parameter, ToDouble(values.back()));
  if (low > high || !Narrow(absl::int128(high) - low + 1).ok()) {
    return absl::InvalidArgumentError(absl::StrCat("the random range from ", low, " to ", high,
                                                   low > high ? " is empty" : " is too large"));
  }
  ASSIGN_OR_RETURN(const int64_t drawn, Distribution(high - low + 1, parameter, &scope->random));
  return Value(low + drawn);
}

Result Debug(Arguments values, Scope* scope) {
  if (scope->debug) scope->debug(ToText(values[0]));
  return values[0];
}

constexpr size_t kAny = std::numeric_limits<size_t>::max();
constexpr auto kPower = [](double a, double b) { return std::pow(a, b); };

constexpr Function kFunctions[] = {
    {"+", 2, 2, OnNumbers<std::plus{}>},
    {"-", 2, 2, OnNumbers<std::minus{}>},
    {"*", 2, 2, OnNumbers<std::multiplies{}>},
    {"/", 2, 2, Divide},
    {"%", 2, 2, DivideIntegers<std::modulus{}>},
    {"=", 2, 2, OnNumbers<std::equal_to{}>},
    {"<>", 2, 2, OnNumbers<std::not_equal_to{}>},
    {"!=", 2, 2, OnNumbers<std::not_equal_to{}>},
    {"<", 2, 2, OnNumbers<std::less{}>},
    {"<=", 2, 2, OnNumbers<std::less_equal{}>},
    {">", 2, 2, OnNumbers<std::greater{}>},
    {">=", 2, 2, OnNumbers<std::greater_equal{}>},
    {"&", 2, 2, OnIntegers<std::bit_and{}>},
    {"|", 2, 2, OnIntegers<std::bit_or{}>},
    {"#", 2, 2, OnIntegers<std::bit_xor{}>},
    {"<<", 2, 2, OnIntegers<Bitwise<ShiftLeft>>},
    {">>", 2, 2, OnIntegers<Bitwise<ShiftRight>>},
    {"not", 1, 1, [](Arguments values, Scope*) { return Narrow(!IsTrue(values[0])); }},
    {"is", 2, 2, [](Arguments values, Scope*) { return Narrow(values[0] == values[1]); }, false},
    {"abs", 1, 1, OnNumbers<[](auto a, auto) { return a < 0 ? -a : a; }>},
    {"debug", 1, 1, Debug, false},
    {"double", 1, 1, OnDoubles<[](double a, double) { return a; }>},
    {"exp", 1, 1, OnDoubles<[](double a, double) { return std::exp(a); }>},
    {"greatest", 1, kAny, Fold<std::ranges::max>},
    {"hash", 1, 2, OnIntegers<Bitwise<Murmur2>>, true, true},
    {"hash_fnv1a", 1, 2, OnIntegers<Bitwise<Fnv1a>>, true, true},
    {"hash_murmur2", 1, 2, OnIntegers<Bitwise<Murmur2>>, true, true},
    {"int", 1, 1, OnIntegers<[](absl::int128 a, absl::int128) { return a; }>},
    {"least", 1, kAny, Fold<std::ranges::min>},
    {"ln", 1, 1, OnDoubles<[](double a, double) { return std::log(a); }>},
    {"mod", 2, 2, DivideIntegers<std::modulus{}>},
    {"permute", 2, 3, Permute, true, true},
    {"pi", 0, 0, [](Arguments, Scope*) -> Result { return Value(std::numbers::pi); }},
    {"pow", 2, 2, OnDoubles<kPower>},
    {"power", 2, 2, OnDoubles<kPower>},
    {"random", 2, 2, Draw<Uniform>},
    {"random_exponential", 3, 3, Draw<Exponential>},
    {"random_gaussian", 3, 3, Draw<Gaussian>},
    {"random_zipfian", 3, 3, Draw<Zipfian>},
    {"sqrt", 1, 1, OnDoubles<[](double a, double) { return std::sqrt(a); }>},
};

}  // namespace

const Function* FindFunction(absl::string_view name) {
  const auto* const found = std::ranges::find(kFunctions, name, &Function::name);
  return found == std::end(kFunctions) ? nullptr : found;
}

}  // namespace workload::script
