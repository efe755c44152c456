// The aggregates with WITHIN GROUP. None of them keeps its rows: the executor sorts those, and can
// spill them.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/aggregates/aggregates.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/time/interval.h"

namespace sql {
namespace {

// The arguments are a fraction or an array of fractions, and the value. Preview() counts the
// values, so Add() knows which of them the result needs.
template <bool kInterpolates>
class Percentile : public Accumulator {
 public:
  explicit Percentile(const Function& aggregate)
      : of_array_(aggregate.arguments[0].array),
        of_intervals_(aggregate.result.id == TypeId::kInterval) {}

  void Preview(absl::Span<const Datum> arguments) override {
    if (!arguments[1].is_null()) ++count_;
  }
  absl::Status Add(absl::Span<const Datum> arguments) override {
    if (!std::exchange(begun_, true)) RETURN_IF_ERROR(Begin(arguments[0]));
    if (arguments[1].is_null()) return absl::OkStatus();
    if (const auto wanted = wanted_.find(next_++); wanted != wanted_.end()) {
      wanted->second = arguments[1];
      bytes_ += arguments[1].bytes();
    }
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override {
    if (count_ == 0 || fractions_.is_null()) return Datum();
    if (!of_array_) return ValueAt(fractions_);
    return MapElements(fractions_.array(), [this](const Datum& one) { return ValueAt(one); });
  }
  size_t bytes() const override { return sizeof(*this) + bytes_; }

 private:
  absl::Status Begin(const Datum& fractions) {
    fractions_ = fractions;
    bytes_ = fractions.bytes();
    if (!of_array_ || fractions.is_null()) return Want(fractions);
    for (const Datum& fraction : fractions.array().elements) RETURN_IF_ERROR(Want(fraction));
    return absl::OkStatus();
  }
  absl::Status Want(const Datum& fraction) {
    if (fraction.is_null()) return absl::OkStatus();
    if (std::isnan(fraction.real()) || fraction.real() < 0 || fraction.real() > 1) {
      return SqlError(
          sqlstate::kNumberOutOfRange,
          absl::StrFormat("percentile value %g is not between 0 and 1", fraction.real()));
    }
    wanted_.try_emplace(std::floor(PositionOf(fraction)));
    wanted_.try_emplace(std::ceil(PositionOf(fraction)));
    return absl::OkStatus();
  }
  // It counts from 0, and may lie between two values.
  double PositionOf(const Datum& fraction) const {
    if (kInterpolates) return fraction.real() * (count_ - 1);
    return std::max(0.0, std::ceil(fraction.real() * count_) - 1);
  }
  absl::StatusOr<Datum> ValueAt(const Datum& fraction) {
    if (fraction.is_null()) return Datum();
    const double position = PositionOf(fraction);
    const double share = position - std::floor(position);
    const Datum& low = wanted_[std::floor(position)];
    if (share == 0) return low;
    const Datum& high = wanted_[std::ceil(position)];
    if (!of_intervals_) return Datum(low.real() + share * (high.real() - low.real()));
    ASSIGN_OR_RETURN(Interval step, Subtract(high.interval(), low.interval()));
    ASSIGN_OR_RETURN(step, Multiply(step, share));
    ASSIGN_OR_RETURN(const Interval sum, sql::Add(step, low.interval()));
    return Datum(sum);
  }

  const bool of_array_;
  const bool of_intervals_;
  bool begun_ = false;
  Datum fractions_;
  double count_ = 0;
  double next_ = 0;
  std::map<double, Datum> wanted_;  // By position.
  size_t bytes_ = 0;
};

// The first of several equally frequent values wins.
class MostFrequent : public Accumulator {
 public:
  explicit MostFrequent(const Function& aggregate) : type_(aggregate.result) {}

  absl::Status Add(absl::Span<const Datum> arguments) override {
    if (arguments[0].is_null()) return absl::OkStatus();
    if (last_.count == 0 || Compare(type_, arguments[0], last_.value) != 0) last_ = {arguments[0]};
    if (++last_.count > best_.count) best_ = last_;
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override { return best_.value; }
  size_t bytes() const override {
    return sizeof(*this) + last_.value.bytes() + best_.value.bytes();
  }

 private:
  struct Run {
    Datum value = {};
    int64_t count = 0;
  };

  const Type type_;
  Run last_;
  Run best_;
};

constexpr FunctionEntry kOrderedSetAggregates[] = {
    {"percentile_cont(float8, float8) float8", Make<Percentile<true>>},
    {"percentile_cont(float8, interval) interval", Make<Percentile<true>>},
    {"percentile_cont(float8[], float8) float8[]", Make<Percentile<true>>},
    {"percentile_cont(float8[], interval) interval[]", Make<Percentile<true>>},
    {"percentile_disc(float8, T) T", Make<Percentile<false>>},
    {"percentile_disc(float8, T[]) T[]", Make<Percentile<false>>},
    {"percentile_disc(float8[], T) T[]", Make<Percentile<false>>},
    {"mode(T) T", Make<MostFrequent>},
    {"mode(T[]) T[]", Make<MostFrequent>},
};

enum class RankMeasure : uint8_t { kRank, kPercent, kCumulative };

// Counts the rows that sort before the hypothetical one, so it needs them in no order.
template <RankMeasure kMeasure>
class HypotheticalRank : public Accumulator {
 public:
  explicit HypotheticalRank(const Function& aggregate) : keys_(aggregate.arguments) {}

  absl::Status Add(absl::Span<const Datum> arguments) override {
    const size_t count = keys_.size();
    int comparison = 0;
    for (size_t i = 0; i < count && comparison == 0; ++i) {
      const int64_t bits = arguments[2 * count + i].integer();
      const SortOrder order{.descending = bits % 2 == 1, .nulls_first = bits / 2 == 1};
      comparison = CompareForSort(keys_[i], order, arguments[count + i], arguments[i]);
    }
    ++rows_;
    if (comparison < 0 || (comparison == 0 && kMeasure == RankMeasure::kCumulative)) ++before_;
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override {
    if (kMeasure == RankMeasure::kRank) return Datum(static_cast<int64_t>(before_) + 1);
    if (kMeasure == RankMeasure::kPercent) return Datum(before_ / std::max(rows_, 1.0));
    return Datum((before_ + 1) / (rows_ + 1));
  }
  size_t bytes() const override { return sizeof(*this); }

 private:
  const std::vector<Type>& keys_;
  double rows_ = 0;
  double before_ = 0;
};

}  // namespace

FunctionEntries OrderedSetAggregates() { return kOrderedSetAggregates; }

std::optional<Function> HypotheticalSetAggregate(absl::string_view name, std::vector<Type> keys) {
  Function aggregate{.name = std::string(name),
                     .arguments = std::move(keys),
                     .result = kDoubleType,
                     .traits = kIgnoresOrder,
                     .since = runtime::Level::k2};
  if (name == "rank" || name == "dense_rank") {
    aggregate.result = kBigintType;
    aggregate.body = Make<HypotheticalRank<RankMeasure::kRank>>;
  } else if (name == "percent_rank") {
    aggregate.body = Make<HypotheticalRank<RankMeasure::kPercent>>;
  } else if (name == "cume_dist") {
    aggregate.body = Make<HypotheticalRank<RankMeasure::kCumulative>>;
  } else {
    return std::nullopt;
  }
  return aggregate;
}

ExpressionPtr OrderAsArgument(SortOrder order) {
  const int64_t bits = (order.descending ? 1 : 0) + (order.nulls_first ? 2 : 0);
  return MakeConstant(kIntegerType, Datum(bits));
}

}  // namespace sql
