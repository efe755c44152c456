#include "sql/engine/plan/term_tests.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sql/engine/expression/terms/inverted_index.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/optimize/implication.h"

namespace sql {
namespace {

bool IsRangeSearch(const KeySpan::Search& search) {
  return search.test != nullptr && search.test->comparison > Comparison::kNotEqual;
}

double SelectivityOfSearch(const KeySpan::Search& search) {
  if (search.test != nullptr) return IsRangeSearch(search) ? kRangeSelectivity : kEqualSelectivity;
  double share = search.any ? 0 : 1;
  for (const KeySpan::Search& part : search.parts)
    share = search.any ? share + SelectivityOfSearch(part) : share * SelectivityOfSearch(part);
  return std::min(share, 1.0);
}

class TermTestFinder {
 public:
  using Found = std::optional<KeySpan::Search>;

  TermTestFinder(const TableColumns* table, const Index* index)
      : table_(*table), index_(*index), classes_(*table->table, *index) {}

  Found FindAll(absl::Span<const ExpressionPtr> conditions) {
    KeySpan::Search all;
    for (const ExpressionPtr& condition : conditions) {
      if (Found part = Find(condition)) all.parts.push_back(*std::move(part));
    }
    // A range of values has many posting lists. It is not worth reading beside a single one.
    if (!std::ranges::all_of(all.parts, IsRangeSearch)) std::erase_if(all.parts, IsRangeSearch);
    if (all.parts.empty()) return std::nullopt;
    return all.parts.size() == 1 ? std::move(all.parts.front()) : std::move(all);
  }

  std::vector<ExpressionPtr> TakeValues() { return std::move(values_); }

 private:
  Found Find(const ExpressionPtr& condition) {
    if (const auto* const all = As<AndExpression>(condition)) return FindAll(all->terms);
    if (const auto* const any = As<OrExpression>(condition))
      return FindAny(any->terms, [&](const ExpressionPtr& term) { return Find(term); });
    if (const auto* const in = As<InExpression>(condition)) {
      return FindAny(in->values, [&](const ExpressionPtr& value) {
        return FindTest({.test = in->equal}, in->operand, value);
      });
    }
    if (const auto* const any = As<ArrayComparisonExpression>(condition); any && !any->all)
      return FindTest({.test = any->function, .any = true}, any->operand, any->array);
    const Call* const call = As<Call>(condition);
    if (call == nullptr || call->arguments.size() != 2) return std::nullopt;
    const std::vector<ExpressionPtr>& operands = call->arguments;
    if (Found found = FindTest({.test = call->function}, operands[0], operands[1])) return found;
    return FindTest({.test = call->function, .column_first = false}, operands[1], operands[0]);
  }

  Found FindAny(const std::vector<ExpressionPtr>& choices,
                absl::FunctionRef<Found(const ExpressionPtr&)> find) {
    const size_t values = values_.size();
    KeySpan::Search any{.any = true};
    for (const ExpressionPtr& choice : choices) {
      Found part = find(choice);
      if (!part) {
        values_.resize(values);
        return std::nullopt;
      }
      any.parts.push_back(*std::move(part));
    }
    return any;
  }

  // Completes `search` if the index has `operand` with terms that serve its operator.
  Found FindTest(KeySpan::Search search, const ExpressionPtr& operand, const ExpressionPtr& value) {
    for (const IndexSupport* support = search.test->index; support; support = support->next) {
      search.query = search.column_first ? support->left : support->right;
      for (search.column = 0; search.column < index_.columns.size(); ++search.column) {
        if (search.query == nullptr || !classes_.Has(search.column, support->terms) ||
            !IsIndexed(search.column, operand) || !IsKnown(table_, value) ||
            IsFutile(search, value) || IsCollated(search))
          continue;
        search.value = values_.size();
        values_.push_back(value);
        return search;
      }
    }
    return std::nullopt;
  }

  // Whether `operand` is this column of the index, or the expression that it stands for.
  bool IsIndexed(size_t place, const ExpressionPtr& operand) const {
    const size_t column = index_.columns[place].column;
    if (const ColumnRef* const read = As<ColumnRef>(operand))
      return read->slot == table_.first + column;
    return table_.rules != nullptr &&
           std::ranges::any_of(table_.rules->Of(index_).expressions, [&](const auto& key) {
             return key.column == column &&
                    AlikeButForType(*operand, *OnAttributes(key.value, table_.first));
           });
  }

  // Terms are compared by their bytes.
  bool IsCollated(const KeySpan::Search& search) const {
    return search.test->comparison != Comparison::kNone &&
           (!search.test->arguments.front().collation.compares_bytes() ||
            !classes_.TypeOf(search.column).collation.compares_bytes());
  }

  // Whether the value is a constant that rules out no row, such as the pattern '%a%'.
  bool IsFutile(const KeySpan::Search& search, const ExpressionPtr& value) const {
    const Constant* const constant = As<Constant>(value);
    if (constant == nullptr || constant->value.is_null() || search.any ||
        search.test->volatility != Volatility::kImmutable)
      return false;
    absl::StatusOr<TermQuery> query = search.query(
        {*search.test, search.column, classes_.TypeOf(search.column), constant->value, {}});
    return query.ok() && Simplified(*std::move(query)).holds_always();
  }

  const TableColumns& table_;
  const Index& index_;
  const InvertedIndex classes_;
  std::vector<ExpressionPtr> values_;
};

}  // namespace

std::optional<TermSpan> TermSpanFor(const TableColumns& table, const Index& index,
                                    absl::Span<const ExpressionPtr> conditions) {
  TermTestFinder finder(&table, &index);
  std::optional<KeySpan::Search> search = finder.FindAll(conditions);
  if (!search) return std::nullopt;
  const double selectivity = SelectivityOfSearch(*search);
  return TermSpan{{.prefix = finder.TakeValues(), .search = std::move(search)}, selectivity};
}

}  // namespace sql
