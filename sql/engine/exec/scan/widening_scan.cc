#include "sql/engine/exec/scan/widening_scan.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/scan/inverted_scan.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

// Returns the distance of a row of the scan from the target.
ExpressionPtr DistanceInRowsOf(const ScanPlan& plan) {
  const NearestSearch& search = *plan.nearest;
  std::vector<ExpressionPtr> sides(2);
  sides[search.side] = Rewrite(search.vector, [&](const ExpressionPtr& part) -> ExpressionPtr {
    const ColumnRef* const column = As<ColumnRef>(part);
    if (column == nullptr) return nullptr;
    const auto found = std::ranges::find(plan.columns, column->slot);
    if (found == plan.columns.end()) BrokenInvariant("a search does not read its column");
    return MakeColumnRef(part->type, static_cast<size_t>(found - plan.columns.begin()), {});
  });
  sides[1 - search.side] =
      MakeExpression(search.distance->arguments[1 - search.side], VariableRef{search.target});
  return MakeExpression(search.distance->result, Call{search.distance, std::move(sides)});
}

class WideningCursor final : public Cursor {
 public:
  WideningCursor(const ScanPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        search_(*plan->nearest),
        context_(*context),
        distance_(DistanceInRowsOf(*plan)) {}

  runtime::Task<absl::StatusOr<Batch>> Next() override {
    while (true) {
      Batch rows = TakeBatch(&found_, &next_found_);
      if (rows.empty() && table_scan_ == nullptr) {
        if (IsDone()) co_return Batch();
        CO_RETURN_IF_ERROR(co_await Widen());
        continue;
      }
      if (rows.empty()) {
        CO_ASSIGN_OR_RETURN(rows, co_await table_scan_->Next());
        if (rows.empty()) co_return Batch();
      }
      CO_RETURN_IF_ERROR(Guarded([&] { return KeepNewRows(&rows); }));
      if (!rows.empty()) co_return rows;
      CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
    }
  }

 private:
  static constexpr double kEverywhere = std::numeric_limits<double>::infinity();
  // All rounds together read at most these rows, and more for each row that the sort wants. So a
  // search that does not pay adds little to the scan of the table.
  static constexpr uint64_t kRowsMax = 8192;
  static constexpr uint64_t kRowsPerResult = 16;
  static constexpr size_t kRoundBytesMax = 32 << 20;

  bool IsDone() const {
    const Datum& cutoff = context_.variables[search_.cutoff];
    return !cutoff.is_null() && cutoff.real() <= radius_;
  }

  // An index of extents has a round for each scale, so the scan skips some until it finds a row.
  std::optional<Vicinity> NextVicinity() {
    const Datum& target = context_.variables[search_.target];
    if (target.is_null() || context_.variables[search_.count].is_null()) return std::nullopt;
    if (!plan_.index->inverted && rounds_ > 0 && read_ == 0) ++rounds_;
    return search_.distance->index->around(search_.distance->arguments[1 - search_.side], target,
                                           rounds_++);
  }

  // The scan has no filter, so that its rows tell what it has cost.
  CursorPtr OpenRound(const std::optional<Vicinity>& vicinity) {
    round_plan_ = vicinity ? plan_ : OnWholeTable(plan_);
    round_plan_.nearest = nullptr;
    round_plan_.filter = nullptr;
    round_plan_.filter_at_shards = false;
    if (vicinity) {
      KeySpan& span = round_plan_.spans.at(0);
      ExpressionPtr value = MakeConstant(vicinity->type, vicinity->value);
      (span.search ? span.prefix.at(0) : span.low.at(0).value) = std::move(value);
    }
    radius_ = vicinity ? vicinity->radius : kEverywhere;
    return OpenScan(round_plan_, &context_);
  }

  // Reads a round into `found_`. Returns false if it is too large, or if there is none.
  runtime::Task<absl::StatusOr<bool>> ReadRound() {
    CursorPtr round;
    CO_RETURN_IF_ERROR(Guarded([&] {
      if (const std::optional<Vicinity> vicinity = NextVicinity()) round = OpenRound(vicinity);
    }));
    if (round == nullptr) co_return false;
    const auto wanted = static_cast<uint64_t>(context_.variables[search_.count].integer());
    size_t bytes = 0;
    while (read_ <= kRowsMax + (kRowsPerResult * wanted) && bytes <= kRoundBytesMax) {
      CO_ASSIGN_OR_RETURN(Batch rows, co_await round->Next());
      if (rows.empty()) co_return true;
      read_ += rows.size();
      for (Row& row : rows) {
        for (const Datum& value : row) bytes += value.bytes();
        found_.push_back(std::move(row));
      }
    }
    co_return false;
  }

  // No row of a round leaves before its end, so the scan of the table can take its place.
  runtime::Task<absl::Status> Widen() {
    searched_ = radius_;
    found_.clear();
    next_found_ = 0;
    CO_ASSIGN_OR_RETURN(const bool is_whole, co_await ReadRound());
    if (is_whole) co_return absl::OkStatus();
    found_ = {};
    co_return Guarded([&] { table_scan_ = OpenRound(std::nullopt); });
  }

  // A distance that fails is left to the sort, which sees the row only if it passes the filter.
  double DistanceOf(const Row& row) const {
    const absl::StatusOr<Datum> distance = Evaluate(*distance_, On(&context_, &row));
    const bool known = distance.ok() && !distance->is_null() && !std::isnan(distance->real());
    return known ? distance->real() : kEverywhere;
  }

  absl::Status KeepNewRows(Batch* rows) const {
    Batch kept;
    for (Row& row : *rows) {
      const double distance = DistanceOf(row);
      if (distance <= searched_ || distance > radius_) continue;
      bool passes = true;
      if (plan_.filter != nullptr) {
        ASSIGN_OR_RETURN(passes, Holds(*plan_.filter, On(&context_, &row)));
      }
      if (passes) kept.push_back(std::move(row));
    }
    *rows = std::move(kept);
    return absl::OkStatus();
  }

  const ScanPlan& plan_;
  const NearestSearch& search_;
  ExecutionContext& context_;
  const ExpressionPtr distance_;

  size_t rounds_ = 0;
  // The round returns the rows beyond `searched_`, up to `radius_`.
  double searched_ = -kEverywhere;
  double radius_ = -kEverywhere;
  uint64_t read_ = 0;
  ScanPlan round_plan_;
  std::vector<Row> found_;
  size_t next_found_ = 0;
  CursorPtr table_scan_;  // Set for the last round.
};

}  // namespace

CursorPtr OpenWideningScan(const ScanPlan& node, ExecutionContext* context) {
  return std::make_unique<WideningCursor>(&node, context);
}

}  // namespace sql
