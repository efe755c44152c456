// =, <>, <, <=, >, >= of all types, and greatest() and least().
#include <cstdint>
#include <vector>

#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"

namespace sql {
namespace {

bool CompareValues(const Function& self, const Datum& a, const Datum& b) {
  return Satisfies(self.comparison, Compare(self.arguments[0], a, b));
}

struct Operator {
  const char* name;
  Comparison comparison;
};
constexpr Operator kComparisonOperators[] = {
    {"=", Comparison::kEqual},   {"<>", Comparison::kNotEqual},
    {"<", Comparison::kLess},    {"<=", Comparison::kLessEqual},
    {">", Comparison::kGreater}, {">=", Comparison::kGreaterEqual},
};

// varchar uses the operators of text, cidr those of inet, and the reg* types use those of oid.
bool HasOwnOperators(TypeId type) {
  return type != TypeId::kVarchar && type != TypeId::kCidr &&
         (!IsRegistered(type) || type == TypeId::kOid);
}

const IndexSupport* SupportOfComparison(const Type& type, Comparison comparison) {
  const bool equal = comparison == Comparison::kEqual;
  if (type.array) return equal ? &kArraysEqualSupport : nullptr;
  if (equal && type == kTextType) return &kTextsEqualSupport;
  return comparison == Comparison::kNotEqual ? nullptr : &kComparisonSupport;
}

// Implements greatest() and least(), which ignore nulls.
template <int kSign>
Datum Extreme(const Function& self, Arguments values) {
  const Datum* extreme = &values[0];
  for (size_t i = 1; i < values.size(); ++i) {
    if (values[i].is_null()) continue;
    if (extreme->is_null() || Compare(self.result, values[i], *extreme) * kSign > 0) {
      extreme = &values[i];
    }
  }
  return *extreme;
}

int64_t CountNulls(Arguments values) {
  int64_t count = 0;
  for (size_t i = 0; i < values.size(); ++i) count += values[i].is_null();
  return count;
}
int64_t CountValues(Arguments values) {
  return static_cast<int64_t>(values.size()) - CountNulls(values);
}

constexpr FunctionEntry kFunctions[] = {
    {"greatest(T...) T", Wrap<Extreme<1>>, kTakesNulls | kCommonType},
    {"greatest(T[]...) T[]", Wrap<Extreme<1>>, kTakesNulls | kCommonType},
    {"least(T...) T", Wrap<Extreme<-1>>, kTakesNulls | kCommonType},
    {"least(T[]...) T[]", Wrap<Extreme<-1>>, kTakesNulls | kCommonType},
    {"num_nulls(any...) int4", Wrap<CountNulls>, kTakesNulls},
    {"num_nonnulls(any...) int4", Wrap<CountValues>, kTakesNulls},
};

}  // namespace

FunctionEntries ComparisonFunctions() { return kFunctions; }

std::vector<Function> ComparisonOperators() {
  std::vector<Function> functions;
  const auto add = [&](const Type& left, const Type& right) {
    for (const Operator& operation : kComparisonOperators) {
      functions.push_back({.name = operation.name,
                           .arguments = {left, right},
                           .result = kBooleanType,
                           .body = Wrap<CompareValues>,
                           .comparison = operation.comparison,
                           .is_operator = true,
                           .index = SupportOfComparison(left, operation.comparison),
                           .extension = left.array ? "" : ExtensionOf(left.id)});
    }
  };
  for (const TypeId type : ElementTypes()) {
    if (!IsComparable({type})) continue;
    if (HasOwnOperators(type)) add({type}, {type});
    add({type, /*array=*/true}, {type, /*array=*/true});
  }
  // Mixed-width comparisons let both operands stay uncast.
  const auto add_mixed = [&](absl::Span<const TypeId> widths) {
    for (const TypeId left : widths) {
      for (const TypeId right : widths) {
        if (left != right) add({left}, {right});
      }
    }
  };
  add_mixed({TypeId::kSmallint, TypeId::kInteger, TypeId::kBigint});
  add_mixed({TypeId::kReal, TypeId::kDouble});
  return functions;
}

}  // namespace sql
