#include "sql/engine/expression/functions/objects/partition_text.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/layout/partition_map.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/print/print.h"
#include "sql/engine/syntax/trees/resolved.h"
#include "sql/engine/types/format.h"

namespace sql {

namespace {

using Texts = std::vector<std::string>;

// Prints a constant without its type.
std::string BoundValueText(const Display& display, const Type& type, const Datum& value) {
  if (value.is_null()) return "NULL";
  if (type == kBooleanType) return value.boolean() ? "true" : "false";
  std::string text = ToText(type, value, display.format);
  const bool is_number = !type.array && !IsDomain(type) &&
                         absl::ascii_isdigit(static_cast<unsigned char>(text[0])) &&
                         (type.id == TypeId::kInteger ||
                          (type.id == TypeId::kNumeric && text.find('.') != std::string::npos));
  return is_number ? text : absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}}), "'");
}

std::string JoinedTerms(const Texts& terms, const char* word) {
  if (terms.size() <= 1) return terms.empty() ? "" : terms.front();
  return absl::StrCat("(", absl::StrJoin(terms, word), ")");
}

// Prints the conditions that one partitioned table imposes on its partitions.
class BoundPrinter {
 public:
  BoundPrinter(const Display* display, const Table* parent)
      : display_(*display), parent_(*parent), types_(PartitionKeyTypes(*parent)) {
    for (const size_t position : PartitionKeyColumns(*parent)) {
      const Column& key = parent->columns[position];
      keys_.push_back(key.hidden ? ShownText(*display, parent, key.generation)
                                 : ShownIndexColumn(*display, *parent, position));
    }
  }

  void AddTerms(const PartitionBound& bound, Texts* terms) const {
    if (bound.is_default) return AddDefault(terms);
    if (bound.modulus != 0) {
      return terms->push_back(absl::StrCat("satisfies_hash_partition('", OidOf(parent_), "'::oid, ",
                                           bound.modulus, ", ", bound.remainder, ", ",
                                           absl::StrJoin(keys_, ", "), ")"));
    }
    if (!bound.values.empty()) return AddList(bound.values, terms);
    AddNotNull(terms);
    AddRange(bound, terms);
  }

 private:
  std::string Literal(size_t key, const Datum& value) const {
    const syntax::Tree tree{std::make_unique<syntax::Expression>(
        syntax::Expression::Node(syntax::TypedValue{types_[key], value}), -1)};
    return PrintTree(tree, {.catalog = display_.catalog, .format = display_.format});
  }

  // The operators of varchar are those of text.
  std::string Operand(size_t key) const {
    const bool is_varchar = types_[key].id == TypeId::kVarchar && !types_[key].array;
    return is_varchar ? absl::StrCat("(", keys_[key], ")::text") : keys_[key];
  }

  std::string Test(size_t key, const char* comparison, const Datum& value) const {
    return absl::StrCat("(", Operand(key), " ", comparison, " ", Literal(key, value), ")");
  }

  void AddNotNull(Texts* terms) const {
    for (const std::string& key : keys_) terms->push_back(absl::StrCat("(", key, " IS NOT NULL)"));
  }

  void AddList(Row values, Texts* terms) const {
    const bool has_null = std::erase_if(values, [](const Datum& one) { return one.is_null(); }) > 0;
    Texts own = {absl::StrCat("(", keys_[0], has_null ? " IS NULL)" : " IS NOT NULL)")};
    if (values.size() == 1) own.push_back(Test(0, "=", values[0]));
    if (values.size() > 1) {
      Texts literals;
      for (const Datum& value : values) literals.push_back(Literal(0, value));
      own.push_back(
          absl::StrCat("(", Operand(0), " = ANY (ARRAY[", absl::StrJoin(literals, ", "), "]))"));
    }
    if (has_null) return terms->push_back(JoinedTerms(own, " OR "));
    terms->insert(terms->end(), own.begin(), own.end());
  }

  // Compares the keys from `first` on with one end of a range.
  void AddEnd(const PartitionEnd& end, bool is_lower, size_t first, Texts* terms) const {
    Texts choices;
    for (size_t last = first; last < end.values.size(); ++last) {
      Texts tests;
      for (size_t key = first; key < last; ++key) tests.push_back(Test(key, "=", end.values[key]));
      const bool inclusive = last + 1 == end.values.size() && end.above != is_lower;
      const char* const comparison = is_lower ? (inclusive ? ">=" : ">") : (inclusive ? "<=" : "<");
      tests.push_back(Test(last, comparison, end.values[last]));
      choices.push_back(JoinedTerms(tests, " AND "));
    }
    if (!choices.empty()) terms->push_back(JoinedTerms(choices, " OR "));
  }

  void AddRange(const PartitionBound& bound, Texts* terms) const {
    const Row& lower = bound.lower.values;
    const Row& upper = bound.upper.values;
    size_t key = 0;
    for (; key < std::min(lower.size(), upper.size()); ++key) {
      if (Compare(types_[key], lower[key], upper[key]) != 0) break;
      terms->push_back(Test(key, "=", lower[key]));
    }
    AddEnd(bound.lower, /*is_lower=*/true, key, terms);
    AddEnd(bound.upper, /*is_lower=*/false, key, terms);
  }

  void AddDefault(Texts* terms) const {
    const PartitionMap map(parent_, display_.catalog->PartitionsOf(parent_));
    if (map.partitions().size() == 1) return;
    Texts others;
    if (map.strategy() == Partitioning::Strategy::kList) {
      Row values;
      for (const auto& [value, partition] : map.values()) values.push_back(value);
      if (map.Find(Row(1)) != map.default_partition()) values.emplace_back();
      AddList(std::move(values), &others);
    } else {
      Texts ranges;
      for (const Table* sibling : map.partitions()) {
        Texts tests;
        AddRange(*sibling->partition, &tests);
        if (!tests.empty()) ranges.push_back(JoinedTerms(tests, " AND "));
      }
      AddNotNull(&others);
      if (!ranges.empty()) others.push_back(JoinedTerms(ranges, " OR "));
    }
    terms->push_back(absl::StrCat("(NOT ", JoinedTerms(others, " AND "), ")"));
  }

  const Display& display_;
  const Table& parent_;
  const std::vector<Type> types_;
  Texts keys_;
};

}  // namespace

std::string ShownPartitionKey(const Display& display, const Table& table) {
  constexpr const char* kStrategies[] = {"LIST", "RANGE", "HASH"};
  Texts keys;
  for (const auto& [column, operator_class] : table.partitioning->keys) {
    keys.push_back(absl::StrCat(ShownIndexColumn(display, table, *table.FindColumn(column)),
                                operator_class.empty() ? "" : " ", operator_class));
  }
  return absl::StrCat(kStrategies[static_cast<size_t>(table.partitioning->strategy)], " (",
                      absl::StrJoin(keys, ", "), ")");
}

std::string ShownRangeBound(const Display& display, const std::vector<Type>& types,
                            const PartitionEnd& bound) {
  Texts values(types.size(), bound.above ? "MAXVALUE" : "MINVALUE");
  for (size_t i = 0; i < bound.values.size(); ++i)
    values[i] = BoundValueText(display, types[i], bound.values[i]);
  return absl::StrCat("(", absl::StrJoin(values, ", "), ")");
}

std::string ShownBound(const Display& display, const PartitionBound& bound) {
  if (bound.is_default) return "DEFAULT";
  if (bound.modulus != 0) {
    return absl::StrCat("FOR VALUES WITH (modulus ", bound.modulus, ", remainder ", bound.remainder,
                        ")");
  }
  if (bound.values.empty()) {
    return absl::StrCat("FOR VALUES FROM ", ShownRangeBound(display, bound.types, bound.lower),
                        " TO ", ShownRangeBound(display, bound.types, bound.upper));
  }
  Texts values;
  for (const Datum& value : bound.values)
    values.push_back(BoundValueText(display, bound.types[0], value));
  return absl::StrCat("FOR VALUES IN (", absl::StrJoin(values, ", "), ")");
}

std::string ShownPartitionConstraint(const Display& display, const Table& partition) {
  std::vector<const Table*> path;
  for (const Table* table = &partition; table->partition; table = display.catalog->ParentOf(*table))
    path.insert(path.begin(), table);
  Texts terms;
  for (const Table* table : path)
    BoundPrinter(&display, display.catalog->ParentOf(*table)).AddTerms(*table->partition, &terms);
  return JoinedTerms(terms, " AND ");
}

}  // namespace sql
