// Arithmetic and bitwise operators.
#include <cmath>
#include <cstdint>

#include "sql/engine/expression/arithmetic.h"
#include "sql/engine/expression/batches/function_loop.h"
#include "sql/engine/expression/batches/number_loops.h"
#include "sql/engine/expression/functions/numbers/number_functions.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {
namespace {

// --- Integers. Mixed widths are cast to the wider type, at no cost ---

template <typename Width>
absl::StatusOr<int64_t> Negate(int64_t value) {
  return SubtractIntegers<Width>(0, value);
}
int64_t UnaryPlus(int64_t value) { return value; }
int64_t And(int64_t a, int64_t b) { return a & b; }
int64_t Or(int64_t a, int64_t b) { return a | b; }
int64_t Xor(int64_t a, int64_t b) { return a ^ b; }
int64_t Not(int64_t value) { return ~value; }

// The shift count is taken modulo the width, as the hardware does.
template <typename Width>
int64_t ShiftLeft(int64_t value, int64_t bits) {
  constexpr int64_t kMask = sizeof(Width) * 8 - 1;
  return static_cast<Width>(static_cast<uint64_t>(value) << (bits & kMask));
}
template <typename Width>
int64_t ShiftRight(int64_t value, int64_t bits) {
  constexpr int64_t kMask = sizeof(Width) * 8 - 1;
  return value >> (bits & kMask);
}

// --- Floating point ---

template <typename Width>
absl::StatusOr<double> AddReals(double a, double b) {
  return CheckReal<Width>(a + b, std::isinf(a) || std::isinf(b), true);
}
template <typename Width>
absl::StatusOr<double> SubtractReals(double a, double b) {
  return CheckReal<Width>(a - b, std::isinf(a) || std::isinf(b), true);
}
template <typename Width>
absl::StatusOr<double> MultiplyReals(double a, double b) {
  return CheckReal<Width>(a * b, std::isinf(a) || std::isinf(b), a == 0 || b == 0);
}
template <typename Width>
absl::StatusOr<double> DivideReals(double a, double b) {
  if (b == 0 && !std::isnan(a)) return DivisionByZero();
  return CheckReal<Width>(a / b, std::isinf(a), a == 0 || std::isinf(b));
}
double NegateReal(double value) { return -value; }
double SameReal(double value) { return value; }

Decimal NegateDecimal(const Decimal& value) { return value.Negated(); }
Decimal SameDecimal(const Decimal& value) { return value; }

constexpr FunctionEntry kNumberOperators[] = {
    {"+(int2, int2) int2", Wrap<AddIntegers<int16_t>>},
    {"+(int4, int4) int4", Wrap<AddIntegers<int32_t>>},
    {"+(int8, int8) int8", Wrap<AddIntegers<int64_t>>},
    {"-(int2, int2) int2", Wrap<SubtractIntegers<int16_t>>},
    {"-(int4, int4) int4", Wrap<SubtractIntegers<int32_t>>},
    {"-(int8, int8) int8", Wrap<SubtractIntegers<int64_t>>},
    {"*(int2, int2) int2", Wrap<MultiplyIntegers<int16_t>>},
    {"*(int4, int4) int4", Wrap<MultiplyIntegers<int32_t>>},
    {"*(int8, int8) int8", Wrap<MultiplyIntegers<int64_t>>},
    {"/(int2, int2) int2", Wrap<DivideIntegers<int16_t>>},
    {"/(int4, int4) int4", Wrap<DivideIntegers<int32_t>>},
    {"/(int8, int8) int8", Wrap<DivideIntegers<int64_t>>},
    {"%(int2, int2) int2", Wrap<IntegerRemainder>},
    {"%(int4, int4) int4", Wrap<IntegerRemainder>},
    {"%(int8, int8) int8", Wrap<IntegerRemainder>},
    {"+(int2) int2", Wrap<UnaryPlus>},
    {"+(int4) int4", Wrap<UnaryPlus>},
    {"+(int8) int8", Wrap<UnaryPlus>},
    {"-(int2) int2", Wrap<Negate<int16_t>>},
    {"-(int4) int4", Wrap<Negate<int32_t>>},
    {"-(int8) int8", Wrap<Negate<int64_t>>},
    {"@(int2) int2", Wrap<AbsoluteInteger<int16_t>>},
    {"@(int4) int4", Wrap<AbsoluteInteger<int32_t>>},
    {"@(int8) int8", Wrap<AbsoluteInteger<int64_t>>},

    {"&(int2, int2) int2", Wrap<And>},
    {"&(int4, int4) int4", Wrap<And>},
    {"&(int8, int8) int8", Wrap<And>},
    {"|(int2, int2) int2", Wrap<Or>},
    {"|(int4, int4) int4", Wrap<Or>},
    {"|(int8, int8) int8", Wrap<Or>},
    {"#(int2, int2) int2", Wrap<Xor>},
    {"#(int4, int4) int4", Wrap<Xor>},
    {"#(int8, int8) int8", Wrap<Xor>},
    {"~(int2) int2", Wrap<Not>},
    {"~(int4) int4", Wrap<Not>},
    {"~(int8) int8", Wrap<Not>},
    {"<<(int2, int4) int2", Wrap<ShiftLeft<int16_t>>},
    {"<<(int4, int4) int4", Wrap<ShiftLeft<int32_t>>},
    {"<<(int8, int4) int8", Wrap<ShiftLeft<int64_t>>},
    {">>(int2, int4) int2", Wrap<ShiftRight<int16_t>>},
    {">>(int4, int4) int4", Wrap<ShiftRight<int32_t>>},
    {">>(int8, int4) int8", Wrap<ShiftRight<int64_t>>},

    {"+(float4, float4) float4", Wrap<AddReals<float>>},
    {"+(float4, float8) float8", Wrap<AddReals<double>>},
    {"+(float8, float4) float8", Wrap<AddReals<double>>},
    {"+(float8, float8) float8", Wrap<AddReals<double>>},
    {"-(float4, float4) float4", Wrap<SubtractReals<float>>},
    {"-(float4, float8) float8", Wrap<SubtractReals<double>>},
    {"-(float8, float4) float8", Wrap<SubtractReals<double>>},
    {"-(float8, float8) float8", Wrap<SubtractReals<double>>},
    {"*(float4, float4) float4", Wrap<MultiplyReals<float>>},
    {"*(float4, float8) float8", Wrap<MultiplyReals<double>>},
    {"*(float8, float4) float8", Wrap<MultiplyReals<double>>},
    {"*(float8, float8) float8", Wrap<MultiplyReals<double>>},
    {"/(float4, float4) float4", Wrap<DivideReals<float>>},
    {"/(float4, float8) float8", Wrap<DivideReals<double>>},
    {"/(float8, float4) float8", Wrap<DivideReals<double>>},
    {"/(float8, float8) float8", Wrap<DivideReals<double>>},
    {"^(float8, float8) float8", Wrap<Power>},
    {"+(float4) float4", Wrap<SameReal>},
    {"+(float8) float8", Wrap<SameReal>},
    {"-(float4) float4", Wrap<NegateReal>},
    {"-(float8) float8", Wrap<NegateReal>},
    {"@(float4) float4", Wrap<AbsoluteReal>},
    {"@(float8) float8", Wrap<AbsoluteReal>},
    {"|/(float8) float8", Wrap<SquareRoot>},
    {"||/(float8) float8", Wrap<CubeRoot>},

    {"+(numeric, numeric) numeric", Wrap<Decimal::Add>},
    {"-(numeric, numeric) numeric", Wrap<Decimal::Subtract>},
    {"*(numeric, numeric) numeric", Wrap<Decimal::Multiply>},
    {"/(numeric, numeric) numeric", Wrap<Decimal::Divide>},
    {"%(numeric, numeric) numeric", Wrap<Decimal::Remainder>},
    {"^(numeric, numeric) numeric", Wrap<DecimalPower>},
    {"+(numeric) numeric", Wrap<SameDecimal>},
    {"-(numeric) numeric", Wrap<NegateDecimal>},
    {"@(numeric) numeric", Wrap<AbsoluteDecimal>},
};

constexpr LoopEntry kNumberOperatorLoops[] = {
    Looped<AddIntegers<int16_t>, CombineIntegerColumns<simd::Add, int16_t>>(),
    Looped<AddIntegers<int32_t>, CombineIntegerColumns<simd::Add, int32_t>>(),
    Looped<AddIntegers<int64_t>, CombineIntegerColumns<simd::Add, int64_t>>(),
    Looped<SubtractIntegers<int16_t>, CombineIntegerColumns<simd::Subtract, int16_t>>(),
    Looped<SubtractIntegers<int32_t>, CombineIntegerColumns<simd::Subtract, int32_t>>(),
    Looped<SubtractIntegers<int64_t>, CombineIntegerColumns<simd::Subtract, int64_t>>(),
    Looped<MultiplyIntegers<int16_t>, CombineIntegerColumns<simd::Multiply, int16_t>>(),
    Looped<MultiplyIntegers<int32_t>, CombineIntegerColumns<simd::Multiply, int32_t>>(),
    Looped<MultiplyIntegers<int64_t>, CombineIntegerColumns<simd::Multiply, int64_t>>(),
    Looped<DivideIntegers<int16_t>>(),
    Looped<DivideIntegers<int32_t>>(),
    Looped<DivideIntegers<int64_t>>(),
    Looped<Negate<int16_t>>(),
    Looped<Negate<int32_t>>(),
    Looped<Negate<int64_t>>(),
    Looped<AbsoluteInteger<int16_t>>(),
    Looped<AbsoluteInteger<int32_t>>(),
    Looped<AbsoluteInteger<int64_t>>(),
    Looped<IntegerRemainder>(),
    Looped<And>(),
    Looped<AddReals<float>>(),
    Looped<AddReals<double>>(),
    Looped<SubtractReals<float>>(),
    Looped<SubtractReals<double>>(),
    Looped<MultiplyReals<float>>(),
    Looped<MultiplyReals<double>>(),
    Looped<DivideReals<float>>(),
    Looped<DivideReals<double>>(),
    Looped<NegateReal>(),
    Looped<AbsoluteReal>(),
    Looped<Decimal::Add, AddDecimalColumns>(),
    Looped<Decimal::Subtract, SubtractDecimalColumns>(),
    Looped<Decimal::Multiply, MultiplyDecimalColumns>(),
    Looped<Decimal::Divide>(),
    Looped<NegateDecimal>(),
    Looped<AbsoluteDecimal>(),
};

}  // namespace

FunctionEntries NumberOperators() { return kNumberOperators; }
LoopEntries NumberOperatorLoops() { return kNumberOperatorLoops; }

}  // namespace sql
