// Statistical aggregates: variance, standard deviation, covariance, correlation and regression.
#include <cmath>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/aggregates/aggregates.h"
#include "sql/engine/expression/functions/numbers/number_functions.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {
namespace {

using Values = absl::Span<const Datum>;

enum class Spread { kSampleVariance, kPopulationVariance, kSampleDeviation, kPopulationDeviation };

constexpr bool IsSample(Spread spread) {
  return spread == Spread::kSampleVariance || spread == Spread::kSampleDeviation;
}
constexpr bool IsDeviation(Spread spread) {
  return spread == Spread::kSampleDeviation || spread == Spread::kPopulationDeviation;
}

// Computes a variance or standard deviation from the exact sums of the values and their squares.
template <Spread kSpread>
class DecimalSpread : public Accumulator {
 public:
  explicit DecimalSpread(const Function& aggregate)
      : of_integers_(IsInteger(aggregate.arguments[0].id)) {}

  absl::Status Add(Values values) override {
    if (values[0].is_null()) return absl::OkStatus();
    const Decimal value = of_integers_ ? Decimal(values[0].integer()) : values[0].decimal();
    ++count_;
    sum_ = Decimal::UnlimitedSum(sum_, value);
    squares_ = Decimal::UnlimitedSum(squares_, Decimal::UnlimitedProduct(value, value));
    return absl::OkStatus();
  }

  absl::StatusOr<Datum> Finish() override {
    const int64_t free = IsSample(kSpread) ? count_ - 1 : count_;
    if (free <= 0) return Datum();
    const Decimal count(count_);
    const Decimal numerator =
        Decimal::UnlimitedSum(Decimal::UnlimitedProduct(count, squares_),
                              Decimal::UnlimitedProduct(sum_, sum_).Negated());
    if (numerator.is_number() && numerator.sign() <= 0) return Datum(Decimal(0));
    ASSIGN_OR_RETURN(const Decimal denominator, Decimal::Multiply(count, Decimal(free)));
    ASSIGN_OR_RETURN(Decimal variance, Decimal::Divide(numerator, denominator));
    if (!IsDeviation(kSpread) || !variance.is_number()) return Datum(std::move(variance));
    ASSIGN_OR_RETURN(Decimal deviation, DecimalSquareRootAt(variance, variance.scale()));
    return Datum(std::move(deviation));
  }
  size_t bytes() const override {
    return sizeof(*this) + sum_.heap_bytes() + squares_.heap_bytes();
  }

  // Each sum is saved as a numeric and a null, or as a null and a text if no numeric can hold it.
  size_t saved_values() const override { return 5; }
  bool saved_by_shards() const override { return false; }
  void Save(Row* values) const override {
    values->emplace_back(count_);
    for (const Decimal* const total : {&sum_, &squares_}) {
      const bool fits = total->IsWithinLimits();
      values->push_back(fits ? Datum(*total) : Datum());
      values->push_back(fits ? Datum() : Datum(total->ToText()));
    }
  }
  absl::Status Merge(Values values) override {
    count_ += values[0].integer();
    for (Decimal* const total : {&sum_, &squares_}) {
      ASSIGN_OR_RETURN(const Decimal saved, values[2].is_null()
                                                ? values[1].decimal()
                                                : Decimal::FromUnlimitedText(values[2].text()));
      *total = Decimal::UnlimitedSum(*total, saved);
      values.remove_prefix(2);
    }
    return absl::OkStatus();
  }

 private:
  const bool of_integers_;
  int64_t count_ = 0;
  Decimal sum_;
  Decimal squares_;
};

// The sums of two columns, and the sums of squares and products of their deviations from the mean.
// The Youngs-Cramer algorithm avoids losing precision when the values are large.
struct Moments {
  double count = 0;
  double sum_x = 0, sum_y = 0;
  double square_x = 0, square_y = 0, product = 0;

  // `y` is absent for aggregates of one column.
  absl::Status Add(double x, std::optional<double> y) {
    const bool finite_x = std::isfinite(sum_x) && std::isfinite(x);
    const bool finite_y = std::isfinite(sum_y) && std::isfinite(y.value_or(0));
    count += 1;
    sum_x += x;
    sum_y += y.value_or(0);
    const double distance_x = x * count - sum_x, pairs = count * (count - 1);
    // The two branches round as PostgreSQL does for one column and for two.
    if (count > 1 && !y) {
      square_x += distance_x * distance_x / pairs;
    } else if (count > 1) {
      const double distance_y = *y * count - sum_y, scale = 1 / pairs;
      square_x += distance_x * distance_x * scale;
      square_y += distance_y * distance_y * scale;
      product += distance_x * distance_y * scale;
    }
    // An infinity or NaN has no distance from the mean.
    if (!finite_x) square_x = product = NAN;
    if (!finite_y) square_y = product = NAN;
    if ((finite_x && std::isinf(sum_x)) || (finite_y && std::isinf(sum_y)) ||
        std::isinf(square_x) || std::isinf(square_y) || std::isinf(product)) {
      return SqlError(sqlstate::kNumberOutOfRange, "value out of range: overflow");
    }
    return absl::OkStatus();
  }
};

template <Spread kSpread>
class RealSpread : public Accumulator {
 public:
  explicit RealSpread(const Function&) {}

  absl::Status Add(Values values) override {
    if (!values[0].is_null()) return moments_.Add(values[0].real(), std::nullopt);
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override {
    const double free = IsSample(kSpread) ? moments_.count - 1 : moments_.count;
    if (free <= 0) return Datum();
    const double variance = moments_.square_x / free;
    return Datum(IsDeviation(kSpread) ? std::sqrt(variance) : variance);
  }
  size_t bytes() const override { return sizeof(*this); }

 private:
  Moments moments_;
};

// An aggregate of pairs (y, x). `kResult` returns nothing where the result is NULL.
template <std::optional<double> (*kResult)(const Moments&)>
class OfPairs : public Accumulator {
 public:
  explicit OfPairs(const Function&) {}

  absl::Status Add(Values values) override {
    if (!values[0].is_null() && !values[1].is_null()) {
      return moments_.Add(values[1].real(), values[0].real());
    }
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override {
    if (moments_.count < 1) return Datum();
    const std::optional<double> result = kResult(moments_);
    return result ? Datum(*result) : Datum();
  }
  size_t bytes() const override { return sizeof(*this); }

 private:
  Moments moments_;
};

std::optional<double> PopulationCovariance(const Moments& m) { return m.product / m.count; }
std::optional<double> SampleCovariance(const Moments& m) {
  if (m.count < 2) return std::nullopt;
  return m.product / (m.count - 1);
}
std::optional<double> Correlation(const Moments& m) {
  if (m.square_x == 0 || m.square_y == 0) return std::nullopt;
  return m.product / std::sqrt(m.square_x * m.square_y);
}
std::optional<double> Slope(const Moments& m) {
  if (m.square_x == 0) return std::nullopt;
  return m.product / m.square_x;
}
std::optional<double> Intercept(const Moments& m) {
  if (m.square_x == 0) return std::nullopt;
  return (m.sum_y - m.sum_x * m.product / m.square_x) / m.count;
}
std::optional<double> Determination(const Moments& m) {
  if (m.square_x == 0) return std::nullopt;
  return m.square_y == 0 ? 1 : m.product * m.product / (m.square_x * m.square_y);
}

template <double Moments::* kSum>
std::optional<double> MomentOf(const Moments& m) {
  return m.*kSum;
}
template <double Moments::* kSum>
std::optional<double> MeanOf(const Moments& m) {
  return m.*kSum / m.count;
}

class CountPairs : public Accumulator {
 public:
  explicit CountPairs(const Function&) {}

  absl::Status Add(Values values) override {
    count_ += !values[0].is_null() && !values[1].is_null();
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override { return Datum(count_); }
  size_t bytes() const override { return sizeof(*this); }

  size_t saved_values() const override { return 1; }
  bool saved_by_shards() const override { return false; }
  void Save(Row* values) const override { values->emplace_back(count_); }
  absl::Status Merge(Values values) override {
    count_ += values[0].integer();
    return absl::OkStatus();
  }

 private:
  int64_t count_ = 0;
};

constexpr FunctionEntry kStatisticAggregates[] = {
    {"variance(int2) numeric", Make<DecimalSpread<Spread::kSampleVariance>>},
    {"variance(int4) numeric", Make<DecimalSpread<Spread::kSampleVariance>>},
    {"variance(int8) numeric", Make<DecimalSpread<Spread::kSampleVariance>>},
    {"variance(numeric) numeric", Make<DecimalSpread<Spread::kSampleVariance>>},
    {"variance(float8) float8", Make<RealSpread<Spread::kSampleVariance>>},
    {"var_samp(int2) numeric", Make<DecimalSpread<Spread::kSampleVariance>>},
    {"var_samp(int4) numeric", Make<DecimalSpread<Spread::kSampleVariance>>},
    {"var_samp(int8) numeric", Make<DecimalSpread<Spread::kSampleVariance>>},
    {"var_samp(numeric) numeric", Make<DecimalSpread<Spread::kSampleVariance>>},
    {"var_samp(float8) float8", Make<RealSpread<Spread::kSampleVariance>>},
    {"var_pop(int2) numeric", Make<DecimalSpread<Spread::kPopulationVariance>>},
    {"var_pop(int4) numeric", Make<DecimalSpread<Spread::kPopulationVariance>>},
    {"var_pop(int8) numeric", Make<DecimalSpread<Spread::kPopulationVariance>>},
    {"var_pop(numeric) numeric", Make<DecimalSpread<Spread::kPopulationVariance>>},
    {"var_pop(float8) float8", Make<RealSpread<Spread::kPopulationVariance>>},
    {"stddev(int2) numeric", Make<DecimalSpread<Spread::kSampleDeviation>>},
    {"stddev(int4) numeric", Make<DecimalSpread<Spread::kSampleDeviation>>},
    {"stddev(int8) numeric", Make<DecimalSpread<Spread::kSampleDeviation>>},
    {"stddev(numeric) numeric", Make<DecimalSpread<Spread::kSampleDeviation>>},
    {"stddev(float8) float8", Make<RealSpread<Spread::kSampleDeviation>>},
    {"stddev_samp(int2) numeric", Make<DecimalSpread<Spread::kSampleDeviation>>},
    {"stddev_samp(int4) numeric", Make<DecimalSpread<Spread::kSampleDeviation>>},
    {"stddev_samp(int8) numeric", Make<DecimalSpread<Spread::kSampleDeviation>>},
    {"stddev_samp(numeric) numeric", Make<DecimalSpread<Spread::kSampleDeviation>>},
    {"stddev_samp(float8) float8", Make<RealSpread<Spread::kSampleDeviation>>},
    {"stddev_pop(int2) numeric", Make<DecimalSpread<Spread::kPopulationDeviation>>},
    {"stddev_pop(int4) numeric", Make<DecimalSpread<Spread::kPopulationDeviation>>},
    {"stddev_pop(int8) numeric", Make<DecimalSpread<Spread::kPopulationDeviation>>},
    {"stddev_pop(numeric) numeric", Make<DecimalSpread<Spread::kPopulationDeviation>>},
    {"stddev_pop(float8) float8", Make<RealSpread<Spread::kPopulationDeviation>>},

    {"covar_pop(float8, float8) float8", Make<OfPairs<PopulationCovariance>>},
    {"covar_samp(float8, float8) float8", Make<OfPairs<SampleCovariance>>},
    {"corr(float8, float8) float8", Make<OfPairs<Correlation>>},
    {"regr_slope(float8, float8) float8", Make<OfPairs<Slope>>},
    {"regr_intercept(float8, float8) float8", Make<OfPairs<Intercept>>},
    {"regr_r2(float8, float8) float8", Make<OfPairs<Determination>>},
    {"regr_avgx(float8, float8) float8", Make<OfPairs<MeanOf<&Moments::sum_x>>>},
    {"regr_avgy(float8, float8) float8", Make<OfPairs<MeanOf<&Moments::sum_y>>>},
    {"regr_sxx(float8, float8) float8", Make<OfPairs<MomentOf<&Moments::square_x>>>},
    {"regr_syy(float8, float8) float8", Make<OfPairs<MomentOf<&Moments::square_y>>>},
    {"regr_sxy(float8, float8) float8", Make<OfPairs<MomentOf<&Moments::product>>>},
    {"regr_count(float8, float8) int8", Make<CountPairs>},
};

}  // namespace

FunctionEntries StatisticAggregates() { return kStatisticAggregates; }

}  // namespace sql
