#include "sql/engine/exec/write/index_rows.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_coding.h"

namespace sql {

absl::StatusOr<IndexRows> IndexRows::Make(const Catalog& catalog, const Table& table,
                                          const Index& index, const SessionFacts* session) {
  ASSIGN_OR_RETURN(IndexRules rules, BindIndexRules(catalog, table, index));
  return IndexRows(std::move(rules), session);
}

IndexRows::IndexRows(IndexRules rules, const SessionFacts* session)
    : rules_(std::move(rules)), session_(session) {
  waits_ = rules_.predicate != nullptr && Waits(*rules_.predicate);
  for (const ComputedColumn& key : rules_.expressions) waits_ |= Waits(*key.value);
}

std::string IndexRows::InputsOf(const Row& row) const {
  std::string inputs;
  rules_.inputs.ForEach([&](size_t column) { AppendDatum(row[column], &inputs); });
  return inputs;
}

runtime::Task<absl::Status> IndexRows::Learn(Use use, std::vector<const Row*> rows) {
  learned_[use].clear();
  for (const Row* const row : rows) {
    if (row == nullptr) continue;
    const auto [entry, is_new] = learned_[use].try_emplace(InputsOf(*row));
    if (!is_new) continue;
    std::optional<Row>& values = entry->second;
    const Evaluation in{.row = row, .session = session_};
    if (rules_.predicate != nullptr) {
      Evaluator predicate(*rules_.predicate, in, Evaluator::Use::kFilter);
      if (!predicate.Run()) co_await predicate.Finish();
      CO_ASSIGN_OR_RETURN(const bool included, predicate.TakeIsTrue());
      if (!included) continue;
    }
    values.emplace();
    for (const ComputedColumn& key : rules_.expressions) {
      Evaluator value(*key.value, in);
      if (!value.Run()) co_await value.Finish();
      CO_ASSIGN_OR_RETURN(values->emplace_back(), value.TakeValue());
    }
  }
  co_return absl::OkStatus();
}

absl::StatusOr<bool> IndexRows::CompleteAsLearned(Row* row) const {
  const std::string inputs = InputsOf(*row);
  for (const auto& learned : learned_) {
    const auto found = learned.find(inputs);
    if (found == learned.end()) continue;
    if (!found->second) return false;
    for (size_t i = 0; i < rules_.expressions.size(); ++i)
      (*row)[rules_.expressions[i].column] = (*found->second)[i];
    return true;
  }
  return NotSupported("a routine that is not inlined in this kind of index");
}

absl::StatusOr<bool> IndexRows::Includes(const Row& row) const {
  if (rules_.predicate == nullptr) return true;
  return Holds(*rules_.predicate, {.row = &row, .session = session_});
}

absl::StatusOr<bool> IndexRows::Complete(Row* row) const {
  if (waits_) return CompleteAsLearned(row);
  // The predicate comes first, because the expressions may fail on the rows that it excludes.
  ASSIGN_OR_RETURN(const bool included, Includes(*row));
  if (!included) return false;
  for (const ComputedColumn& key : rules_.expressions) {
    ASSIGN_OR_RETURN((*row)[key.column], Evaluate(*key.value, {.row = row, .session = session_}));
  }
  return true;
}

absl::StatusOr<const Row*> IndexRows::Completed(const Row* row, Row* place) const {
  if (row == nullptr) return row;
  if (rules_.expressions.empty() && !waits_) {
    ASSIGN_OR_RETURN(const bool included, Includes(*row));
    return included ? row : nullptr;
  }
  *place = *row;
  ASSIGN_OR_RETURN(const bool included, Complete(place));
  return included ? place : nullptr;
}

}  // namespace sql
