#include "sql/engine/expression/resolver/collations.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/text/growing_list.h"

namespace sql {
namespace {

constinit thread_local bool binds_stored_keys = false;

// A function that needs the collation of its arguments, besides the comparisons, min and max.
struct CollationUse {
  absl::string_view function;
  const char* purpose = "string comparison";
  bool needs_determinism = false;
};
constexpr CollationUse kCollationUses[] = {
    {"greatest"},
    {"least"},
    {"width_bucket"},
    {"citext_"},
    {"mode"},
    {"array_position"},
    {"array_positions"},
    {"array_remove"},
    {"array_replace"},
    {"@>"},
    {"<@"},
    {"&&"},
    {"lower", "lower() function"},
    {"upper", "upper() function"},
    {"initcap", "initcap() function"},
    {"~~", "LIKE", true},
    {"!~~", "LIKE", true},
    {"~~*", "ILIKE", true},
    {"!~~*", "ILIKE", true},
    {"~", "regular expressions", true},
    {"!~", "regular expressions", true},
    {"~*", "regular expressions", true},
    {"!~*", "regular expressions", true},
    {"regexp_", "regular expressions", true},
    {"^@", "substring searches", true},
    {"starts_with", "substring searches", true},
    {"position", "substring searches", true},
    {"strpos", "substring searches", true},
    {"replace", "substring searches", true},
    {"split_part", "substring searches", true},
    {"string_to_", "substring searches", true},
};

// A name that ends with an underscore is a prefix.
const CollationUse* CollationUseOf(const Function& function) {
  if (function.routine != nullptr) return nullptr;
  if (function.comparison != Comparison::kNone || function.Has(kLeast) || function.Has(kGreatest))
    return kCollationUses;
  if (binds_stored_keys &&
      (function.name == "width_bucket" || absl::StartsWith(function.name, "citext_"))) {
    return nullptr;
  }
  const auto* const found = std::ranges::find_if(kCollationUses, [&](const CollationUse& use) {
    return use.function.back() == '_' ? absl::StartsWith(function.name, use.function)
                                      : function.name == use.function;
  });
  return found == std::end(kCollationUses) ? nullptr : found;
}

bool TestsEquality(const Function& function) {
  return function.comparison == Comparison::kEqual || function.comparison == Comparison::kNotEqual;
}

// Whether the result depends on which of two different values is the lesser.
bool UsesOrder(const Function& function) {
  if (function.comparison != Comparison::kNone) return !TestsEquality(function);
  return function.routine == nullptr &&
         (function.Has(kLeast) || function.Has(kGreatest) || function.name == "greatest" ||
          function.name == "least" || function.name == "width_bucket");
}

// Like WithCollation(), but also for the strings inside a value.
Type WithOrder(Type type, CollationPtr collation) {
  if (IsCollatable(type) || MayHoldStrings(type)) type.collation = collation;
  return type;
}

Datum SameString(const Datum& value) { return value; }

std::string LowerByLocale(const Function& self, const std::string& text) {
  return self.result.collation->ToCase(Collation::Case::kLower, text);
}

// ILIKE and its indexes know only Unicode's general rules. Turkish and Lithuanian have their own.
void LowerForLocale(CollationPtr collation, std::vector<ExpressionPtr>* operands) {
  if (collation.compares_bytes() || collation->ToCase(Collation::Case::kLower, "IÌ") == "iì")
    return;
  static const auto* const lower = new Function{
      .name = "lower", .arguments = {kTextType}, .result = kTextType, .body = Wrap<LowerByLocale>};
  const Function* const function = FunctionUnder(lower, collation);
  for (ExpressionPtr& operand : *operands)
    operand = MakeExpression(WithCollation(operand->type, collation), Call{function, {operand}});
}

bool TakesCollation(const Expression& expression) {
  return IsCollatable(expression.type) || IsUnknown(expression.type);
}

// Returns what COLLATE names for the expression or for the strings from which it is computed.
CollationPtr WrittenCollationOf(const Expression& expression) {
  if (!TakesCollation(expression)) return {};
  if (expression.written_collation) return expression.written_collation;
  for (const ExpressionPtr& part : PartsOf(expression)) {
    if (const CollationPtr written = WrittenCollationOf(*part)) return written;
  }
  return {};
}

bool TakesDefaultCollation(const ExpressionPtr& value) {
  return TakesDatabaseOrder(value->type) && !WrittenCollationOf(*value);
}

// Implements Recollated(), also for the strings inside a value.
ExpressionPtr Reordered(const ExpressionPtr& operand, CollationPtr collation) {
  Expression::Node node = operand->node;
  if (operand->type.collation != collation && !IsConstant(operand) && !As<ParameterRef>(operand)) {
    static const auto* const convert =
        new Function{.name = "collate", .arguments = {}, .result = {}, .body = Wrap<SameString>};
    node = Call{FunctionUnder(convert, collation.compares_bytes() ? CollationPtr() : collation),
                {operand}};
  }
  return std::make_shared<const Expression>(Expression{WithOrder(operand->type, collation),
                                                       std::move(node), operand->position, 0,
                                                       operand->written_collation});
}

// "C" as the collation of a text that comes from a name. It yields to a column's own collation.
CollationPtr CollationOfNames() {
  static const CollationPtr of_names = Collation::Of({.name = "C"});
  return of_names;
}

// Returns "C" for a name that becomes another string, which would else take the database's order
// and letters.
CollationPtr CollationAfterCast(const Catalog* catalog, const Type& from, const Type& to) {
  if (from.id != TypeId::kName || from.collation || !IsCollatable(to) || !TakesDatabaseOrder(to) ||
      catalog == nullptr) {
    return from.collation;
  }
  const bool differs =
      catalog->default_collation() ? !binds_stored_keys : !ResultsOf(*catalog).former;
  return differs ? CollationOfNames() : CollationPtr();
}

// The database's order has the same equality as that of bytes. It stays unless the other side is a
// column too, so that an index serves `owner = current_user`.
CollationPtr CollationOfEquality(CollationPtr common, const std::vector<ExpressionPtr>& sides) {
  for (size_t i = 0; i < sides.size() && common.compares_bytes(); ++i) {
    const CollationPtr own = sides[i]->type.collation;
    const ExpressionPtr& other = sides[sides.size() - 1 - i];
    if (!own.compares_bytes() && own->spec().name == "default" && !As<ColumnRef>(other) &&
        !WrittenCollationOf(*other)) {
      return own;
    }
  }
  return common;
}

// Returns the database's collation if the call's result depends on it.
CollationPtr DefaultCollationFor(const Catalog* catalog, const Function& function,
                                 const std::vector<ExpressionPtr>& arguments) {
  if (catalog == nullptr || arguments.empty() || !TakesDefaultCollation(arguments[0]) ||
      TestsEquality(function)) {
    return {};
  }
  if (MayHoldStrings(arguments[0]->type) && (binds_stored_keys || !UsesOrder(function))) return {};
  const CollationPtr collation = catalog->default_collation();
  if (!collation || CollationUseOf(function) == nullptr) return {};
  const auto is_written = [](const ExpressionPtr& one) { return !!WrittenCollationOf(*one); };
  return std::ranges::any_of(arguments, is_written) ? CollationPtr() : collation;
}

// Level 1 accepts any mix of collations that compare bytes, so those never differ.
bool AreDifferentCollations(CollationPtr a, CollationPtr b) {
  return a && b && a != b && !a->IsNamedLike(*b.get());
}

}  // namespace

BindingStoredKeys::BindingStoredKeys() : outer_(std::exchange(binds_stored_keys, true)) {}

BindingStoredKeys::~BindingStoredKeys() { binds_stored_keys = outer_; }

absl::Status CheckCollatable(const Type& type, int position) {
  if (IsCollatable(type)) return absl::OkStatus();
  return SqlError(sqlstate::kDatatypeMismatch,
                  absl::StrCat("collations are not supported by type ", TypeName(type)), position);
}

absl::StatusOr<ExpressionPtr> Collated(const Catalog* catalog, ExpressionPtr operand,
                                       CollationPtr collation, int position) {
  if (!TakesCollation(*operand)) {
    // Level 1 accepts these on a value of any type.
    if (collation.compares_bytes()) return operand;
    return CheckCollatable(operand->type, position);
  }
  // A type without a collation has that order already, and shards of level 1 can read it. But
  // it lacks the letters of "C".
  const bool has_own_letters =
      catalog != nullptr && collation->spec().name != "default" && !ResultsOf(*catalog).former;
  if (operand->type.collation || !collation.compares_bytes() || has_own_letters)
    operand = Recollated(std::move(operand), collation);
  auto marked = std::make_shared<Expression>(*operand);
  marked->origin = 0;
  marked->written_collation = collation;
  return marked;
}

const Function* FunctionUnder(const Function* plain, CollationPtr collation) {
  struct Copy {
    const Function* plain;
    const Collation* collation;
    Function function;
  };
  static GrowingList<Copy> copies;
  const auto matches = [&](const Copy& copy) {
    return copy.plain == plain && copy.collation == collation.get();
  };
  const auto make = [&] {
    auto copy = std::make_unique<Copy>(Copy{plain, collation.get(), *plain});
    for (Type& type : copy->function.arguments) type = WithOrder(type, collation);
    copy->function.result = WithOrder(plain->result, collation);
    // Shards know only the plain record.
    copy->function.since = std::max(copy->function.since, runtime::Level::k2);
    return copy;
  };
  return &copies.FindOrAdd(matches, make).function;
}

ExpressionPtr Recollated(ExpressionPtr operand, CollationPtr collation) {
  if (!IsCollatable(operand->type) || operand->type.collation.get() == collation.get())
    return operand;
  return Reordered(operand, collation);
}

ExpressionPtr InDefaultOrder(const Catalog& catalog, ExpressionPtr key) {
  if (!TakesDefaultCollation(key)) return key;
  const CollationPtr collation = catalog.default_collation();
  return collation ? Reordered(key, collation) : key;
}

absl::StatusOr<ExpressionPtr> Resolver::Cast(ExpressionPtr operand, const Type& to,
                                             CastContext context, int position) {
  if (cast_observer_) cast_observer_(*operand, to, context);
  const CollationPtr own = CollationAfterCast(catalog_, operand->type, to);
  const CollationPtr written = operand->written_collation;
  if (!own && !written && !to.collation) return Convert(std::move(operand), to, context, position);
  ASSIGN_OR_RETURN(operand, Convert(std::move(operand), WithCollation(to, own), context, position));
  if (written && IsCollatable(to)) {
    ASSIGN_OR_RETURN(operand, Collated(catalog_, std::move(operand), written, position));
    if (context == CastContext::kExplicit) return operand;
  }
  return to.collation ? Recollated(std::move(operand), to.collation) : operand;
}

absl::StatusOr<CollationPtr> CommonCollation(absl::Span<const ExpressionPtr> operands) {
  CollationPtr common, of_name, of_database;
  bool matters = false;
  for (const ExpressionPtr& operand : operands) {
    const CollationPtr own = operand->type.collation;
    matters |= own || !operand->written_collation.compares_bytes();
    if (!own || own->spec().name == "default") {
      if (!own.compares_bytes()) of_database = own;
      continue;
    }
    if (own.get() == CollationOfNames().get()) {
      of_name = own;
      continue;
    }
    common = AreDifferentCollations(common, own) ? Collation::Undetermined()
             : common                            ? common
                                                 : own;
  }
  if (!common) common = of_name ? of_name : of_database;
  if (!matters) return common;
  CollationPtr written;
  for (const ExpressionPtr& operand : operands) {
    const CollationPtr own = WrittenCollationOf(*operand);
    if (AreDifferentCollations(written, own)) {
      return SqlError(sqlstate::kCollationMismatch,
                      absl::StrCat("collation mismatch between explicit collations \"",
                                   written->spec().name, "\" and \"", own->spec().name, "\""),
                      operand->position);
    }
    if (own) written = own;
  }
  return written ? written : common;
}

absl::StatusOr<const Function*> ApplyCollation(const Catalog* catalog, const Function* function,
                                               std::vector<ExpressionPtr>* arguments,
                                               Type* result) {
  ASSIGN_OR_RETURN(CollationPtr common, CommonCollation(*arguments));
  if (function->routine == nullptr && function->name == "pg_collation_for")
    return FunctionUnder(function, common ? common : WrittenCollationOf(*arguments->front()));
  if (!common) common = DefaultCollationFor(catalog, *function, *arguments);
  if (!common) return function;
  if (TestsEquality(*function)) common = CollationOfEquality(common, *arguments);
  if (UsesOrder(*function) && MayHoldStrings(arguments->front()->type)) {
    for (ExpressionPtr& argument : *arguments) argument = Reordered(argument, common);
    return FunctionUnder(function, common);
  }
  // A domain keeps a collation of its own.
  if (!result->collation || !IsDomain(*result)) *result = WithCollation(*result, common);
  const CollationUse* const use = CollationUseOf(*function);
  if (use == nullptr) return function;
  if (common.get() == Collation::Undetermined().get()) {
    return SqlError(
        {.sqlstate = sqlstate::kIndeterminateCollation,
         .message = absl::StrCat("could not determine which collation to use for ", use->purpose),
         .hint = "Use the COLLATE clause to set the collation explicitly."});
  }
  if (use->needs_determinism) {
    if (function->name.ends_with("~~*")) LowerForLocale(common, arguments);
    if (common->spec().deterministic) return function;
    return SqlError(
        sqlstate::kFeatureNotSupported,
        absl::StrCat("nondeterministic collations are not supported for ", use->purpose));
  }
  for (ExpressionPtr& argument : *arguments) argument = Recollated(std::move(argument), common);
  return common.compares_bytes() ? function : FunctionUnder(function, common);
}

}  // namespace sql
