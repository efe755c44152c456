#include "sql/engine/plan/bind/grouping.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/aggregates/aggregates.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

// Returns the position of a reference to `attribute` in the statement text, or -1.
int PositionOf(const ExpressionPtr& expression, Attribute attribute) {
  if (const auto* column = As<ColumnRef>(expression))
    return column->slot == attribute ? expression->position : -1;
  for (const ExpressionPtr& part : PartsOf(*expression)) {
    const int position = PositionOf(part, attribute);
    if (position >= 0) return position;
  }
  return -1;
}

std::string NameOf(const AttributeInfo& info) {
  return info.table == nullptr ? std::string(info.name)
                               : absl::StrCat(info.table->name, ".", std::string(info.name));
}

class FirstValueOfGroup final : public Accumulator {
 public:
  explicit FirstValueOfGroup(const Function& /*aggregate*/) {}

  absl::Status Add(absl::Span<const Datum> arguments) override {
    if (!value_) value_ = arguments[0];
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override { return value_.value_or(Datum()); }
  size_t bytes() const override { return sizeof(*this) + (value_ ? value_->bytes() : 0); }

 private:
  std::optional<Datum> value_;
};

// An aggregate that keeps nulls, so that all its calls take their values from one row.
const Function& FirstValueAggregate() {
  static const auto* const function = new Function{.name = "first_value",
                                                   .arguments = {kUnknownType},
                                                   .result = kUnknownType,
                                                   .body = Make<FirstValueOfGroup>,
                                                   .strict = false};
  return *function;
}

}  // namespace

size_t Grouping::FindGroup(const Expression& expression) const {
  const auto is_it = [&](const auto& group) { return AlikeButForType(*group.value, expression); };
  return std::ranges::find_if(grouped_.keys, is_it) - grouped_.keys.begin();
}

size_t Grouping::AddGroup(const ExpressionPtr& expression) {
  const size_t place = FindGroup(*expression);
  if (place < grouped_.keys.size()) return place;
  const ColumnRef* const column = As<ColumnRef>(expression);
  // A column of an outer query is treated as a computed key.
  const bool own = column != nullptr && input_.attributes.Has(column->slot);
  if (own) columns_.Add(column->slot);
  grouped_.keys.push_back(
      {.attribute = own ? column->slot : binding_.Add("group", expression->type),
       .value = expression});
  return place;
}

absl::Status Grouping::AddKeys(const syntax::Select& select,
                               const std::vector<ExpressionPtr>& keys) {
  std::vector<Attribute> attributes;
  attributes.reserve(keys.size());
  for (const ExpressionPtr& key : keys) {
    const size_t place = AddGroup(key);
    attributes.push_back(grouped_.keys[place].attribute);
  }
  if (!select.grouping.empty()) binding_.UsesGroupingSets();
  ASSIGN_OR_RETURN(grouped_.omitted, KeysOmittedBySets(select, attributes));
  for (const AttributeSet& omitted : grouped_.omitted) optional_.AddAll(omitted);
  return absl::OkStatus();
}

absl::Status Grouping::TakeCalls(std::vector<logical::Aggregation::Call> calls) {
  // Regroup() may add keys, which GROUPING must not find.
  for (logical::Aggregation::Call& call : calls) {
    if (call.plan.aggregate != &GroupingFunction()) {
      grouped_.calls.push_back(std::move(call));
      continue;
    }
    GroupingSets::Mask& mask = grouped_.masks.emplace_back(GroupingSets::Mask{call.result});
    for (const ExpressionPtr& argument : call.plan.arguments) {
      const size_t place = FindGroup(*argument);
      if (place == grouped_.keys.size()) {
        return SqlError(
            sqlstate::kGroupingError,
            "arguments to GROUPING must be grouping expressions of the associated query level",
            argument->position);
      }
      mask.keys.push_back(grouped_.keys[place].attribute);
    }
  }
  // NOLINTNEXTLINE(modernize-loop-convert): Regroup() may add calls too.
  for (size_t call = 0, count = grouped_.calls.size(); call < count; ++call) {
    for (size_t i = 0; i < grouped_.calls[call].plan.direct; ++i) {
      ExpressionPtr on_keys = grouped_.calls[call].plan.arguments[i];
      RETURN_IF_ERROR(Regroup(&on_keys));
      if (grouped_.omitted.size() > 1) grouped_.calls[call].plan.arguments[i] = std::move(on_keys);
    }
  }
  return absl::OkStatus();
}

logical::RelationPtr Grouping::Apply(logical::RelationPtr rows) && {
  return AggregateSets(&binding_, std::move(grouped_), std::move(rows));
}

bool Grouping::IsOfFirstRow(Attribute attribute) const {
  return std::ranges::count(grouped_.calls, attribute, &logical::Aggregation::Call::result) > 0;
}

void Grouping::TakeFromFirstRow(Attribute attribute) {
  grouped_.calls.push_back(
      {attribute, {.aggregate = &FirstValueAggregate(), .arguments = {binding_.Ref(attribute)}}});
}

bool Grouping::IsGrouped(Attribute attribute) {
  if (columns_.Has(attribute) || IsOfFirstRow(attribute)) return true;
  if (const auto derived = derived_.find(attribute); derived != derived_.end()) {
    bool determined = true;
    bool varies = false;
    derived->second.ForEach([&](Attribute source) {
      determined &= !input_.attributes.Has(source) || (IsGrouped(source) && !optional_.Has(source));
      varies |= IsOfFirstRow(source);
    });
    if (determined && varies) TakeFromFirstRow(attribute);
    if (determined && !varies) AddGroup(binding_.Ref(attribute));
    return determined;
  }
  const AttributeInfo& info = binding_.Info(attribute);
  if (info.table == nullptr || info.table->indexes.empty()) return false;
  const Attribute first = attribute - info.column;
  // As in PostgreSQL, the key of a parent counts here, although its children may repeat a value.
  const Table& table =
      info.table->is_union() ? *binding_.catalog().FindTable(info.table->id) : *info.table;
  const auto& key = table.primary().columns;
  const bool depends = std::all_of(key.begin(), key.end(), [&](const IndexColumn& column) {
    return columns_.Has(first + column.column) && !optional_.Has(first + column.column);
  });
  if (!depends) return false;
  if (Resolution* const resolution = binding_.resolution()) resolution->NotePrimaryKey(*info.table);
  if (info.table->is_union()) {
    TakeFromFirstRow(attribute);
  } else {
    // The column depends on the grouped primary key, so adding it leaves the groups unchanged.
    AddGroup(binding_.Ref(attribute));
  }
  return true;
}

absl::Status Grouping::Regroup(ExpressionPtr* expression) {
  if (*expression == nullptr) return absl::OkStatus();
  *expression = Rewrite(*expression, [&](const ExpressionPtr& part) -> ExpressionPtr {
    for (const logical::Computed& group : grouped_.keys) {
      // A set may turn a constant key into NULL, but not an equal constant within an expression.
      if (IsConstant(group.value) && part != *expression) continue;
      if (!columns_.Has(group.attribute) && AlikeButForType(*group.value, *part))
        return Relabelled(binding_.Ref(group.attribute), part->type);
    }
    return nullptr;
  });
  absl::Status status;
  AnyPart(**expression, [&](const Expression& part) {
    if (std::holds_alternative<SubqueryExpression>(part.node)) status = Check(AttributesOf(part));
    return !status.ok();
  });
  AttributesOf(**expression).ForEach([&](Attribute attribute) {
    if (!status.ok() || !input_.attributes.Has(attribute) || IsGrouped(attribute)) return;
    status = SqlError(sqlstate::kGroupingError,
                      absl::StrCat("column \"", NameOf(binding_.Info(attribute)),
                                   "\" must appear in the GROUP BY clause or be used in an "
                                   "aggregate function"),
                      PositionOf(*expression, attribute));
  });
  return status;
}

absl::Status Grouping::Regroup(std::vector<ExpressionPtr>* expressions) {
  for (ExpressionPtr& expression : *expressions) RETURN_IF_ERROR(Regroup(&expression));
  return absl::OkStatus();
}

absl::Status Grouping::Regroup(std::vector<SortKey>* keys) {
  for (SortKey& key : *keys) RETURN_IF_ERROR(Regroup(&key.expression));
  return absl::OkStatus();
}

absl::Status Grouping::Check(const AttributeSet& outer) {
  absl::Status status;
  outer.ForEach([&](Attribute attribute) {
    if (!status.ok() || !input_.attributes.Has(attribute) || IsGrouped(attribute)) return;
    status = SqlError(sqlstate::kGroupingError,
                      absl::StrCat("subquery uses ungrouped column \"",
                                   NameOf(binding_.Info(attribute)), "\" from outer query"));
  });
  return status;
}

}  // namespace sql
