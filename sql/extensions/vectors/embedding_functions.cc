// The functions, operators, aggregates and casts of the extension vector.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/vectors/distances.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/extensions/vectors/embedding.h"
#include "sql/extensions/vectors/extension.h"

namespace sql {
namespace vectors {
namespace {

Embedding OperandOf(const Function& self, const Datum& value) {
  return Embedding::Of(self.arguments[0].id, value);
}

absl::Status CheckSameDimensions(const Function& self, size_t a, size_t b) {
  if (a == b) return absl::OkStatus();
  return SqlError(sqlstate::kDataException,
                  absl::StrCat("different ", ShortTypeName(self.arguments[0].id), " dimensions ", a,
                               " and ", b));
}

// --- Distances ---

double Squared(FloatSpan a, FloatSpan b) { return SquaredDistance(a, b); }
double Euclidean(FloatSpan a, FloatSpan b) { return std::sqrt(Squared(a, b)); }
double Product(FloatSpan a, FloatSpan b) { return InnerProduct(a, b); }
double NegativeProduct(FloatSpan a, FloatSpan b) { return -Product(a, b); }
double Taxicab(FloatSpan a, FloatSpan b) { return TaxicabDistance(a, b); }
double Cosine(FloatSpan a, FloatSpan b) {
  return 1 - std::clamp(Product(a, b) / std::sqrt(Product(a, a) * Product(b, b)), -1.0, 1.0);
}

// Gives two sparse vectors a value at each position at which either has one.
void Align(Embedding* a, Embedding* b) {
  std::vector<uint32_t> all;
  std::ranges::set_union(a->positions, b->positions, std::back_inserter(all));
  for (Embedding* const vector : {a, b}) {
    std::vector<float> values(all.size());
    for (size_t i = 0, next = 0; next < vector->positions.size(); ++i) {
      if (all[i] == vector->positions[next]) values[i] = vector->values[next++];
    }
    vector->values = std::move(values);
    vector->positions = all;
  }
}

template <double (*kMeasure)(FloatSpan, FloatSpan)>
absl::StatusOr<double> Distance(const Function& self, const Datum& left, const Datum& right) {
  Embedding a = OperandOf(self, left);
  Embedding b = OperandOf(self, right);
  RETURN_IF_ERROR(CheckSameDimensions(self, a.dimensions, b.dimensions));
  if (a.sparse() || b.sparse()) Align(&a, &b);
  const double distance = kMeasure(a.values, b.values);
  return std::isnan(distance) ? NAN : distance;  // Processors differ in the sign of a NaN.
}

template <double (*kMeasure)(absl::string_view, absl::string_view)>
absl::StatusOr<double> BitDistance(const std::string& a, const std::string& b) {
  if (a.size() == b.size()) return kMeasure(PackBits(a), PackBits(b));
  return SqlError(sqlstate::kDataException,
                  absl::StrCat("different bit lengths ", a.size(), " and ", b.size()));
}

// --- Arithmetic ---

float RoundedFor(TypeId type, float value) {
  return type == TypeId::kHalfvec ? FloatOfHalf(HalfOf(value)) : value;
}

absl::Status OutOfRange(absl::string_view how) {
  return SqlError(sqlstate::kNumberOutOfRange, absl::StrCat("value out of range: ", how));
}

template <char kOperator>
absl::StatusOr<Datum> Combine(const Function& self, const Datum& left, const Datum& right) {
  Embedding result = OperandOf(self, left);
  const Embedding other = OperandOf(self, right);
  RETURN_IF_ERROR(CheckSameDimensions(self, result.dimensions, other.dimensions));
  for (size_t i = 0; i < result.dimensions; ++i) {
    const float a = result.values[i];
    const float b = other.values[i];
    const float value = RoundedFor(self.result.id, kOperator == '+'   ? a + b
                                                   : kOperator == '-' ? a - b
                                                                      : a * b);
    if (std::isinf(value)) return OutOfRange("overflow");
    if (kOperator == '*' && value == 0 && a != 0 && b != 0) return OutOfRange("underflow");
    result.values[i] = value;
  }
  return result.ToDatum(self.result.id);
}

int64_t CountDimensions(const Function& self, const Datum& value) {
  return static_cast<int64_t>(DimensionsOf(self.arguments[0].id, value));
}

absl::StatusOr<std::string> Concatenate(const Function& self, const Datum& a, const Datum& b) {
  RETURN_IF_ERROR(
      CheckDimensions(self.result.id, CountDimensions(self, a) + CountDimensions(self, b)));
  return a.text() + b.text();
}

double NormOf(const Function& self, const Datum& value) {
  return Norm(OperandOf(self, value).values);
}

absl::StatusOr<Datum> Normalize(const Function& self, const Datum& value) {
  Embedding vector = OperandOf(self, value);
  const double norm = Norm(vector.values);
  for (float& element : vector.values) element = norm > 0 ? static_cast<float>(element / norm) : 0;
  return vector.ToDatum(self.result.id);
}

std::string SignsOf(const Function& self, const Datum& value) {
  const Embedding vector = OperandOf(self, value);
  std::string bits;
  for (const float element : vector.values) bits.push_back(element > 0 ? '1' : '0');
  return bits;
}

absl::StatusOr<Datum> Subvector(const Function& self, const Datum& value, int64_t start,
                                int64_t count) {
  const std::vector<float> all = OperandOf(self, value).values;
  const int64_t first = std::max<int64_t>(start - 1, 0);
  const int64_t end = std::min<int64_t>(start - 1 + count, std::ssize(all));
  RETURN_IF_ERROR(CheckDimensions(self.result.id, end - first));
  return Embedding::Dense({all.begin() + first, all.begin() + end}).ToDatum(self.result.id);
}

int64_t OrderOf(const Function& self, const Datum& a, const Datum& b) {
  return std::clamp(Compare(self.arguments[0], a, b), -1, 1);
}

std::string BinaryOf(const Function& self, const Datum& value) {
  return ToBinary(self.arguments[0], value);
}

// avg() adds with double precision, and sum() with that of its type.
class Total final : public Accumulator {
 public:
  explicit Total(const Function* self) : self_(*self), averages_(self->name == "avg") {}

  absl::Status Add(absl::Span<const Datum> arguments) override {
    if (arguments[0].is_null()) return absl::OkStatus();
    const Embedding vector = OperandOf(self_, arguments[0]);
    if (count_++ == 0) {
      sums_.assign(vector.values.begin(), vector.values.end());
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(CheckSameDimensions(self_, sums_.size(), vector.dimensions));
    for (size_t i = 0; i < sums_.size(); ++i) {
      sums_[i] = averages_
                     ? sums_[i] + vector.values[i]
                     : RoundedFor(self_.result.id, static_cast<float>(sums_[i]) + vector.values[i]);
      if (std::isinf(sums_[i])) return OutOfRange("overflow");
    }
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override {
    if (count_ == 0) return Datum();
    std::vector<float> values;
    values.reserve(sums_.size());
    for (const double sum : sums_)
      values.push_back(static_cast<float>(averages_ ? sum / static_cast<double>(count_) : sum));
    return Embedding::Dense(std::move(values)).ToDatum(self_.result.id);
  }
  size_t bytes() const override { return sizeof(*this) + sums_.size() * sizeof(double); }
  bool rounds() const override { return true; }

 private:
  const Function& self_;
  const bool averages_;
  int64_t count_ = 0;
  std::vector<double> sums_;
};

std::unique_ptr<Accumulator> MakeTotal(const Function& self) {
  return std::make_unique<Total>(&self);
}

// --- Casts ---

absl::StatusOr<Datum> Convert(const Function& self, const Datum& value) {
  return OperandOf(self, value).ToDatum(self.result.id);
}

absl::StatusOr<Datum> FromArray(const Function& self, const Array& array) {
  if (array.shape.size() > 1) return SqlError(sqlstate::kDataException, "array must be 1-D");
  const TypeId from = self.arguments[0].id;
  std::vector<float> values;
  for (const Datum& element : array.elements) {
    if (element.is_null())
      return SqlError(sqlstate::kNullNotAllowed, "array must not contain nulls");
    values.push_back(from == TypeId::kInteger
                         ? static_cast<float>(element.integer())
                         : static_cast<float>(from == TypeId::kNumeric
                                                  ? element.decimal().ToDouble()
                                                  : element.real()));
  }
  return Embedding::Dense(std::move(values)).ToDatum(self.result.id);
}

Array ToArray(const Function& self, const Datum& value) {
  const Embedding vector = OperandOf(self, value);
  Array array;
  for (const double element : vector.values) array.elements.emplace_back(element);
  return array;
}

constexpr FunctionEntry kEmbeddingFunctions[] = {
    {"<->(vector, vector) float8", Wrap<Distance<Euclidean>>},
    {"l2_distance(vector, vector) float8", Wrap<Distance<Euclidean>>},
    {"<#>(vector, vector) float8", Wrap<Distance<NegativeProduct>>},
    {"vector_negative_inner_product(vector, vector) float8", Wrap<Distance<NegativeProduct>>},
    {"<=>(vector, vector) float8", Wrap<Distance<Cosine>>},
    {"cosine_distance(vector, vector) float8", Wrap<Distance<Cosine>>},
    {"<+>(vector, vector) float8", Wrap<Distance<Taxicab>>},
    {"l1_distance(vector, vector) float8", Wrap<Distance<Taxicab>>},
    {"inner_product(vector, vector) float8", Wrap<Distance<Product>>},
    {"vector_l2_squared_distance(vector, vector) float8", Wrap<Distance<Squared>>},
    {"vector_norm(vector) float8", Wrap<NormOf>},
    {"l2_normalize(vector) vector", Wrap<Normalize>},
    {"vector_cmp(vector, vector) int4", Wrap<OrderOf>},
    {"vector_send(vector) bytea", Wrap<BinaryOf>},
    {"+(vector, vector) vector", Wrap<Combine<'+'>>},
    {"vector_add(vector, vector) vector", Wrap<Combine<'+'>>},
    {"-(vector, vector) vector", Wrap<Combine<'-'>>},
    {"vector_sub(vector, vector) vector", Wrap<Combine<'-'>>},
    {"*(vector, vector) vector", Wrap<Combine<'*'>>},
    {"vector_mul(vector, vector) vector", Wrap<Combine<'*'>>},
    {"||(vector, vector) vector", Wrap<Concatenate>},
    {"vector_concat(vector, vector) vector", Wrap<Concatenate>},
    {"vector_dims(vector) int4", Wrap<CountDimensions>},
    {"binary_quantize(vector) bit", Wrap<SignsOf>},
    {"subvector(vector, int4, int4) vector", Wrap<Subvector>},
    {"avg(vector) vector", MakeTotal},
    {"sum(vector) vector", MakeTotal},
    {"<->(halfvec, halfvec) float8", Wrap<Distance<Euclidean>>},
    {"l2_distance(halfvec, halfvec) float8", Wrap<Distance<Euclidean>>},
    {"<#>(halfvec, halfvec) float8", Wrap<Distance<NegativeProduct>>},
    {"halfvec_negative_inner_product(halfvec, halfvec) float8", Wrap<Distance<NegativeProduct>>},
    {"<=>(halfvec, halfvec) float8", Wrap<Distance<Cosine>>},
    {"cosine_distance(halfvec, halfvec) float8", Wrap<Distance<Cosine>>},
    {"<+>(halfvec, halfvec) float8", Wrap<Distance<Taxicab>>},
    {"l1_distance(halfvec, halfvec) float8", Wrap<Distance<Taxicab>>},
    {"inner_product(halfvec, halfvec) float8", Wrap<Distance<Product>>},
    {"halfvec_l2_squared_distance(halfvec, halfvec) float8", Wrap<Distance<Squared>>},
    {"l2_norm(halfvec) float8", Wrap<NormOf>},
    {"l2_normalize(halfvec) halfvec", Wrap<Normalize>},
    {"halfvec_cmp(halfvec, halfvec) int4", Wrap<OrderOf>},
    {"halfvec_send(halfvec) bytea", Wrap<BinaryOf>},
    {"+(halfvec, halfvec) halfvec", Wrap<Combine<'+'>>},
    {"halfvec_add(halfvec, halfvec) halfvec", Wrap<Combine<'+'>>},
    {"-(halfvec, halfvec) halfvec", Wrap<Combine<'-'>>},
    {"halfvec_sub(halfvec, halfvec) halfvec", Wrap<Combine<'-'>>},
    {"*(halfvec, halfvec) halfvec", Wrap<Combine<'*'>>},
    {"halfvec_mul(halfvec, halfvec) halfvec", Wrap<Combine<'*'>>},
    {"||(halfvec, halfvec) halfvec", Wrap<Concatenate>},
    {"halfvec_concat(halfvec, halfvec) halfvec", Wrap<Concatenate>},
    {"vector_dims(halfvec) int4", Wrap<CountDimensions>},
    {"binary_quantize(halfvec) bit", Wrap<SignsOf>},
    {"subvector(halfvec, int4, int4) halfvec", Wrap<Subvector>},
    {"avg(halfvec) halfvec", MakeTotal},
    {"sum(halfvec) halfvec", MakeTotal},
    {"<->(sparsevec, sparsevec) float8", Wrap<Distance<Euclidean>>},
    {"l2_distance(sparsevec, sparsevec) float8", Wrap<Distance<Euclidean>>},
    {"<#>(sparsevec, sparsevec) float8", Wrap<Distance<NegativeProduct>>},
    {"sparsevec_negative_inner_product(sparsevec, sparsevec) float8",
     Wrap<Distance<NegativeProduct>>},
    {"<=>(sparsevec, sparsevec) float8", Wrap<Distance<Cosine>>},
    {"cosine_distance(sparsevec, sparsevec) float8", Wrap<Distance<Cosine>>},
    {"<+>(sparsevec, sparsevec) float8", Wrap<Distance<Taxicab>>},
    {"l1_distance(sparsevec, sparsevec) float8", Wrap<Distance<Taxicab>>},
    {"inner_product(sparsevec, sparsevec) float8", Wrap<Distance<Product>>},
    {"sparsevec_l2_squared_distance(sparsevec, sparsevec) float8", Wrap<Distance<Squared>>},
    {"l2_norm(sparsevec) float8", Wrap<NormOf>},
    {"l2_normalize(sparsevec) sparsevec", Wrap<Normalize>},
    {"sparsevec_cmp(sparsevec, sparsevec) int4", Wrap<OrderOf>},
    {"sparsevec_send(sparsevec) bytea", Wrap<BinaryOf>},
    {"<~>(bit, bit) float8", Wrap<BitDistance<HammingDistance>>},
    {"hamming_distance(bit, bit) float8", Wrap<BitDistance<HammingDistance>>},
    {"<%>(bit, bit) float8", Wrap<BitDistance<JaccardDistance>>},
    {"jaccard_distance(bit, bit) float8", Wrap<BitDistance<JaccardDistance>>},
};

constexpr CastEntry kEmbeddingCasts[] = {
    {"float4(vector) float4[]", Wrap<ToArray>},
    {"vector(int4[]) vector", Wrap<FromArray>, CastContext::kAssignment},
    {"vector(float4[]) vector", Wrap<FromArray>, CastContext::kAssignment},
    {"vector(float8[]) vector", Wrap<FromArray>, CastContext::kAssignment},
    {"vector(numeric[]) vector", Wrap<FromArray>, CastContext::kAssignment},
    {"float4(halfvec) float4[]", Wrap<ToArray>, CastContext::kAssignment},
    {"halfvec(int4[]) halfvec", Wrap<FromArray>, CastContext::kAssignment},
    {"halfvec(float4[]) halfvec", Wrap<FromArray>, CastContext::kAssignment},
    {"halfvec(float8[]) halfvec", Wrap<FromArray>, CastContext::kAssignment},
    {"halfvec(numeric[]) halfvec", Wrap<FromArray>, CastContext::kAssignment},
    {"sparsevec(int4[]) sparsevec", Wrap<FromArray>, CastContext::kAssignment},
    {"sparsevec(float4[]) sparsevec", Wrap<FromArray>, CastContext::kAssignment},
    {"sparsevec(float8[]) sparsevec", Wrap<FromArray>, CastContext::kAssignment},
    {"sparsevec(numeric[]) sparsevec", Wrap<FromArray>, CastContext::kAssignment},
    {"halfvec(vector) halfvec", Wrap<Convert>},
    {"sparsevec(vector) sparsevec", Wrap<Convert>},
    {"vector(halfvec) vector", Wrap<Convert>, CastContext::kAssignment},
    {"sparsevec(halfvec) sparsevec", Wrap<Convert>},
    {"vector(sparsevec) vector", Wrap<Convert>, CastContext::kAssignment},
    {"halfvec(sparsevec) halfvec", Wrap<Convert>, CastContext::kAssignment},
};

}  // namespace
}  // namespace vectors

FunctionEntries EmbeddingFunctions() { return vectors::kEmbeddingFunctions; }
absl::Span<const CastEntry> EmbeddingCasts() { return vectors::kEmbeddingCasts; }

}  // namespace sql
