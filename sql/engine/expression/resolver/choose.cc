#include "sql/engine/expression/resolver/choose.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/string_view.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/casts/user_casts.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/resolver/former_types.h"
#include "sql/engine/expression/resolver/range_calls.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

// Applies the resolution rules in turn to narrow down `left_`, the remaining candidates.
class Chooser {
 public:
  Chooser(absl::Span<const Signature> signatures, absl::Span<const Type> arguments)
      : signatures_(signatures), arguments_(arguments) {}

  std::optional<size_t> Exact(absl::Span<const Type> arguments) const {
    for (size_t i = 0; i < signatures_.size(); ++i) {
      if (EachMatches(signatures_[i], arguments, SameKind)) return i;
    }
    return std::nullopt;
  }

  Choice Best(bool all_fit = false) {
    for (size_t i = 0; i < signatures_.size(); ++i) {
      if (all_fit || Takes(signatures_[i], arguments_)) left_.push_back(i);
    }
    if (left_.empty()) return {};
    if (left_.size() == 1) return Found();

    KeepThoseWithMost([this](size_t argument, const Type& taken) {
      return !IsUnknown(arguments_[argument]) && SameKind(arguments_[argument], taken);
    });
    if (left_.size() == 1) return Found();
    KeepThoseWithMost([this](size_t argument, const Type& taken) {
      const Type& given = arguments_[argument];
      return !IsUnknown(given) && (SameKind(given, taken) ||
                                   (IsPreferred(taken) && CategoryOf(taken) == CategoryOf(given)));
    });
    if (left_.size() == 1) return Found();

    if (std::none_of(arguments_.begin(), arguments_.end(), IsUnknown)) return Ambiguous();
    KeepByUnknowns();
    if (left_.size() == 1) return Found();
    return AssumeKnownType();
  }

 private:
  template <typename Matches>
  static bool EachMatches(const Signature& signature, absl::Span<const Type> arguments,
                          Matches matches) {
    if (!signature.Takes(arguments.size())) return false;
    for (size_t i = 0; i < arguments.size(); ++i) {
      if (!matches(signature[i], arguments[i])) return false;
    }
    return true;
  }
  static bool Takes(const Signature& signature, absl::Span<const Type> arguments) {
    return EachMatches(signature, arguments, [](const Type& taken, const Type& given) {
      if (taken.id == TypeId::kUnknown && taken.array) return given.array || IsUnknown(given);
      return IsUnknown(taken) || Resolver::CanCast(given, taken, CastContext::kImplicit);
    });
  }

  Choice Found() const { return {Choice::Result::kFound, left_.front()}; }
  static Choice Ambiguous() { return {Choice::Result::kAmbiguous}; }

  // Keeps the candidates with the most arguments that satisfy `matches`.
  template <typename Matches>
  void KeepThoseWithMost(Matches matches) {
    std::vector<size_t> best;
    int most = 0;
    for (const size_t candidate : left_) {
      int count = 0;
      for (size_t i = 0; i < arguments_.size(); ++i) count += matches(i, signatures_[candidate][i]);
      if (count > most) best.clear();
      if (count >= most) best.push_back(candidate);
      most = std::max(most, count);
    }
    left_ = std::move(best);
  }

  // Selects a type category for each unknown argument: string if any candidate accepts it,
  // otherwise the category that all candidates agree on. Within it, candidates that accept the
  // preferred type win.
  void KeepByUnknowns() {
    std::vector<size_t> kept = left_;
    for (size_t i = 0; i < arguments_.size(); ++i) {
      if (!IsUnknown(arguments_[i])) continue;
      const auto category_of = [&](size_t candidate) {
        return CategoryOf(signatures_[candidate][i]);
      };
      TypeCategory category = category_of(left_.front());
      if (std::any_of(left_.begin(), left_.end(), [&](size_t candidate) {
            return category_of(candidate) == TypeCategory::kString;
          })) {
        category = TypeCategory::kString;
      } else if (std::any_of(left_.begin(), left_.end(), [&](size_t candidate) {
                   return category_of(candidate) != category;
                 })) {
        return;
      }
      const auto is_preferred = [&](size_t candidate) {
        return IsPreferred(signatures_[candidate][i]) && !IsDomain(signatures_[candidate][i]);
      };
      const bool has_preferred = std::any_of(left_.begin(), left_.end(), [&](size_t candidate) {
        return category_of(candidate) == category && is_preferred(candidate);
      });
      std::erase_if(kept, [&](size_t candidate) {
        return category_of(candidate) != category || (has_preferred && !is_preferred(candidate));
      });
    }
    if (!kept.empty()) left_ = std::move(kept);
  }

  // If all known arguments have the same type, assumes that the unknown arguments have it too.
  Choice AssumeKnownType() {
    std::optional<Type> known;
    for (const Type& argument : arguments_) {
      if (IsUnknown(argument)) continue;
      if (known && !SameKind(*known, argument)) return Ambiguous();
      known = argument;
    }
    if (!known) return Ambiguous();
    const std::vector<Type> assumed(arguments_.size(), *known);
    std::erase_if(left_, [&](size_t candidate) { return !Takes(signatures_[candidate], assumed); });
    return left_.size() == 1 ? Found() : Ambiguous();
  }

  const absl::Span<const Signature> signatures_;
  const absl::Span<const Type> arguments_;
  std::vector<size_t> left_;
};

// Whether the arguments for "any enum" name exactly one enum.
bool EnumsAgree(const Signature& signature, const std::vector<Type>& types) {
  std::optional<uint32_t> identity;
  for (size_t i = 0; i < types.size(); ++i) {
    if (signature[i].id != TypeId::kEnum) continue;
    if (identity.value_or(0) == 0) identity = IdentityOf(types[i]);
    if (!IsUnknown(types[i]) && identity != IdentityOf(types[i])) return false;
  }
  return identity != 0U;
}

// The operators for all types or all arrays have an overload for each type here. In PostgreSQL they
// are polymorphic, and so lose to those that the operand's extension defines, like ltree || text.
Choice ChooseOfExtension(absl::Span<const Function* const> candidates,
                         const std::vector<Type>& types) {
  absl::string_view extension = ExtensionOf(types.front().id);
  if (extension.empty()) extension = ExtensionOf(types.back().id);
  if (extension.empty()) return {};
  std::vector<Signature> signatures(candidates.size());
  for (size_t i = 0; i < candidates.size(); ++i) {
    if (candidates[i]->extension == extension) signatures[i] = {candidates[i]->arguments};
  }
  return Choose(signatures, types, /*is_operator=*/true);
}

Choice ChooseAmong(absl::Span<const Function* const> candidates, const std::vector<Type>& types,
                   bool is_operator) {
  std::vector<Signature> signatures;
  signatures.reserve(candidates.size());
  for (const Function* const candidate : candidates) {
    const Signature signature{candidate->arguments, candidate->variadic};
    signatures.push_back(RangesAgree(signature, types) ? signature : Signature());
  }
  std::vector<Type> generic = types;
  for (Type& type : generic) type.definition = {};
  if (is_operator) {
    const Choice own = ChooseOfExtension(candidates, generic);
    if (own.result == Choice::Result::kFound) return own;
  }
  Choice choice = Choose(signatures, generic, is_operator);
  if (choice.result == Choice::Result::kAmbiguous) {
    // An overload that release 0.3.0 lacked must not make a call of its programs ambiguous.
    std::vector<Signature> older = signatures;
    for (size_t i = 0; i < candidates.size(); ++i) {
      if (candidates[i]->since > runtime::Level::k3) older[i] = Signature();
    }
    const Choice former = Choose(older, generic, is_operator);
    if (former.result == Choice::Result::kFound) choice = former;
  }
  for (size_t i = 0; i < candidates.size() && choice.result == Choice::Result::kAmbiguous; ++i) {
    const bool follows_first =
        !signatures[i].arguments.empty() && TakesCompatibleTypes(*candidates[i]) &&
        absl::c_none_of(generic, IsUnknown) && SameKind(signatures[i][0], generic[0]);
    if ((candidates[i]->Has(kPreferred) || follows_first) &&
        Choose({signatures[i]}, generic, is_operator).result == Choice::Result::kFound)
      return {Choice::Result::kFound, i};
  }
  const bool found = choice.result == Choice::Result::kFound;
  return found && !EnumsAgree(signatures[choice.index], types) ? Choice() : choice;
}

Choice ChooseWithUserCasts(absl::Span<const Function* const> candidates,
                           const std::vector<Type>& types, const UserCasts& casts) {
  std::vector<Signature> fitting;
  std::vector<size_t> places;
  for (size_t place = 0; place < candidates.size(); ++place) {
    const Signature signature{candidates[place]->arguments, candidates[place]->variadic};
    if (!signature.Takes(types.size())) continue;
    std::vector<Type> converted = types;
    for (size_t i = 0; i < types.size(); ++i) {
      if (casts.Allow(types[i], signature[i], CastContext::kImplicit)) converted[i] = signature[i];
    }
    if (converted == types ||
        ChooseAmong({candidates[place]}, converted, false).result != Choice::Result::kFound)
      continue;
    fitting.push_back(signature);
    places.push_back(place);
  }
  Choice choice = ChooseInexact(fitting, types, /*all_fit=*/true);
  if (choice.result == Choice::Result::kFound) choice.index = places[choice.index];
  return choice;
}

// Whether the text of a position is a valid input for the type.
bool TakesTextOfLsn(TypeId id) {
  return IsText(id) || id == TypeId::kChar || id == TypeId::kBytea || id == TypeId::kTsvector ||
         id == TypeId::kTsquery;
}

}  // namespace

bool Resolver::CanCast(const Type& from, const Type& to, CastContext context) {
  if (SameKind(from, to) || IsUnknown(from)) return true;
  if (from.id == TypeId::kRecord && to.id == TypeId::kRecord) return from.array == to.array;
  if (from.id == TypeId::kRange && to.id == TypeId::kMultirange &&
      !SameKind(RangeTypeOf(from), RangeTypeOf(to)))
    return false;
  const CastPath& path = FindCast(from, to);
  if (path.kind != CastPath::Kind::kNone && path.context <= context) return true;
  const std::optional<Type> former = FormerTypeOf(from);
  return former && (from.id == TypeId::kXid8 || TakesTextOfLsn(to.id)) &&
         CanCast(*former, to, context);
}

Choice Choose(absl::Span<const Signature> signatures, absl::Span<const Type> arguments,
              bool is_operator) {
  Chooser chooser(signatures, arguments);
  std::vector<Type> tried(arguments.begin(), arguments.end());
  if (is_operator && tried.size() == 2) {
    if (IsUnknown(tried[0])) tried[0] = tried[1];
    if (IsUnknown(tried[1])) tried[1] = tried[0];
  }
  if (const std::optional<size_t> exact = chooser.Exact(tried)) {
    return {Choice::Result::kFound, *exact};
  }
  const Choice best = chooser.Best();
  if (best.result == Choice::Result::kFound) return best;
  // A pg_lsn or an xid8 that fits no candidate best counts as a value of its former type.
  const std::optional<std::vector<Type>> former = FormerTypesOf(arguments);
  return former ? Choose(signatures, *former, is_operator) : best;
}

Choice ChooseInexact(absl::Span<const Signature> signatures, absl::Span<const Type> arguments,
                     bool all_fit) {
  return Chooser(signatures, arguments).Best(all_fit);
}

Choice ChooseFunction(absl::Span<const Function* const> candidates,
                      const std::vector<ExpressionPtr>& arguments, const std::vector<Type>& types,
                      bool is_operator, const UserCasts* casts) {
  const Choice choice = ChooseAmong(candidates, types, is_operator);
  if (choice.result == Choice::Result::kNone && casts != nullptr)
    return ChooseWithUserCasts(candidates, types, *casts);
  const std::optional<std::vector<Type>> former = FormerTypesOf(types);
  if (!former || choice.result != Choice::Result::kFound) return choice;
  // A value also counts as a text if it meets a literal that its own type cannot read.
  const Signature chosen{candidates[choice.index]->arguments, candidates[choice.index]->variadic};
  bool needs_text = false;
  for (size_t i = 0; i < arguments.size(); ++i)
    needs_text |= IsLiteralOnlyForText(arguments[i], chosen[i]);
  if (!needs_text || absl::c_any_of(arguments, IsMeantAsLsn)) return choice;
  const Choice as_text = ChooseAmong(candidates, *former, is_operator);
  return as_text.result == Choice::Result::kFound ? as_text : choice;
}

bool TakesCompatibleTypes(const Function& function) {
  constexpr absl::string_view kNames[] = {"array_append",    "array_cat",     "array_position",
                                          "array_positions", "array_prepend", "array_remove",
                                          "array_replace",   "width_bucket",  "||"};
  return absl::c_linear_search(kNames, function.name) &&
         absl::c_any_of(function.arguments, [](const Type& type) { return type.array; });
}

}  // namespace sql
