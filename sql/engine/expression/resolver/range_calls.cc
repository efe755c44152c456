#include "sql/engine/expression/resolver/range_calls.h"

#include <algorithm>
#include <optional>
#include <variant>
#include <vector>

#include "sql/engine/catalog/objects/range_parts.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/types/containers/range.h"

namespace sql {
namespace {

bool NeedsTypedRange(const Type& taken) {
  return taken.id == TypeId::kRange || IsMultirange(taken.id);
}

}  // namespace

bool RangesAgree(const Signature& signature, absl::Span<const Type> arguments) {
  if (std::ranges::none_of(signature.arguments, NeedsTypedRange) ||
      !signature.Takes(arguments.size()))
    return true;
  std::optional<Type> range;
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (!NeedsTypedRange(signature[i]) || IsUnknown(arguments[i])) continue;
    if (arguments[i].id != signature[i].id) return false;
    if (range && !SameKind(*range, RangeTypeOf(arguments[i]))) return false;
    range = RangeTypeOf(arguments[i]);
  }
  if (!range) return false;
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (IsUnknown(signature[i]) &&
        !Resolver::CanCast(arguments[i], SubtypeOf(*range), CastContext::kImplicit))
      return false;
  }
  return true;
}

Type InRangeCall(const Catalog* catalog, const Type& given, Type declared) {
  if (IsUnknown(declared)) return BoundTypeOf(given);
  if (declared.id == given.id) {
    declared.definition = given.definition;
  } else if (declared.id == TypeId::kRange) {
    declared.definition = RangeTypeOf(given).definition;
  } else if (declared.id == TypeId::kMultirange && catalog != nullptr) {
    declared.definition = MultirangeTypeOf(*catalog, given).definition;
  }
  return declared;
}

const Function* SubtypeDiffOf(const Catalog& catalog, const Definition& call, const Type& subtype) {
  const absl::StatusOr<syntax::Tree> tree = OpenTree(catalog, call);
  const auto* const node =
      tree.ok() ? std::get_if<syntax::FunctionCall>(&tree->expression->node) : nullptr;
  if (node == nullptr) return nullptr;
  if (const Routine* const routine = catalog.FindRoutine(ObjectId(node->routine))) {
    if (routine->InputTypes() != std::vector(2, OidOf(subtype))) return nullptr;
    return DeclaredFunction(catalog, *routine).value_or(nullptr);
  }
  for (const Function* const function :
       LibraryOf(&catalog).Named("pg_catalog", node->name.back())) {
    if (function->arguments == std::vector(2, subtype)) return function;
  }
  return nullptr;
}

}  // namespace sql
