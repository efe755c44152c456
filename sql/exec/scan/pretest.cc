#include "sql/exec/scan/pretest.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/expression/evaluate.h"
#include "sql/plan/attribute.h"
#include "sql/plan/conditions.h"
#include "sql/types/internal_error.h"

namespace sql {
namespace {

class PretestingPass final : public txn::RowProgram::Pass {
 public:
  PretestingPass(ScanPassPtr pass, ExpressionPtr test, RowDecoder decoder, uint64_t* removed)
      : pass_(std::move(pass)),
        test_(std::move(test)),
        decoder_(std::move(decoder)),
        removed_(removed) {}

  void Add(absl::string_view key, absl::string_view value) override {
    // An error is left to the whole filter, in which another term may guard against it.
    if (credit_ > 0 && Guarded([&] { return Rejects(key, value); }).value_or(false)) {
      ++credit_;
      if (removed_ != nullptr) ++*removed_;
      return;
    }
    --credit_;
    pass_->Add(key, value);
  }
  std::vector<txn::ScannedRow> Finish() override { return pass_->Finish(); }

 private:
  absl::StatusOr<bool> Rejects(absl::string_view key, absl::string_view value) {
    ASSIGN_OR_RETURN(const bool own, decoder_.Decode(key, value, &row_));
    if (!own) return false;
    ASSIGN_OR_RETURN(const bool holds, Holds(*test_, {.row = &row_}));
    return !holds;
  }

  const ScanPassPtr pass_;
  const ExpressionPtr test_;
  const RowDecoder decoder_;
  uint64_t* const removed_;
  int64_t credit_ = 64;  // By how many the entries that pass may still outnumber the others.
  Row row_;
};

}  // namespace

ScanPassPtr WithPretest(ScanPassPtr pass, const ExpressionPtr& filter, const Table& table,
                        const std::vector<size_t>& columns, const IndexCodec* codec,
                        uint64_t* removed) {
  AttributeSet cheap;
  AttributeSet costly;
  for (size_t slot = 0; slot < columns.size(); ++slot) {
    const Datum::Kind kind = RepresentationOf(table.columns[columns[slot]].type);
    (kind == Datum::Kind::kInteger ? cheap : costly).Add(slot);
  }
  if (filter == nullptr || costly.empty()) return pass;
  Conditions all = TermsOf(filter);
  Conditions terms = TakeWithin(&all, cheap, costly);
  if (terms.empty()) return pass;
  std::vector<size_t> tested;
  ExpressionPtr test = OverColumns(MakeAnd(std::move(terms)), columns, &tested);
  return std::make_unique<PretestingPass>(std::move(pass), std::move(test),
                                          RowDecoder(codec, tested), removed);
}

ExpressionPtr OverColumns(const ExpressionPtr& expression, const std::vector<size_t>& from,
                          std::vector<size_t>* to) {
  return Rewrite(expression, [&](const ExpressionPtr& part) -> ExpressionPtr {
    const auto* const column = As<ColumnRef>(part);
    if (column == nullptr) return nullptr;
    return MakeColumnRef(part->type, PlaceAmong(to, from[column->slot]), column->name);
  });
}

size_t PlaceAmong(std::vector<size_t>* columns, size_t column) {
  const auto place = std::ranges::find(*columns, column) - columns->begin();
  if (place == std::ssize(*columns)) columns->push_back(column);
  return static_cast<size_t>(place);
}

}  // namespace sql
