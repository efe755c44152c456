#include "sql/engine/commands/interpreter/conversion.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/resolver/subscripts.h"
#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/types/stack_depth.h"
#include "sql/engine/types/type_definition.h"

namespace sql::plpgsql {
namespace {

class ConversionBuilder {
 public:
  using Built = absl::StatusOr<ExpressionPtr>;

  ConversionBuilder(const Catalog& catalog, const std::vector<Type>* types)
      : binding_(catalog, {}), types_(*types) {}

  ExpressionPtr Reference(std::optional<Slot> slot) const {
    return slot ? MakeExpression(types_[*slot], VariableRef{*slot}) : nullptr;
  }

  // Returns `whole` with `value` in place of the part that `path` leads to.
  Built Replace(const ExpressionPtr& whole, absl::Span<const Target::Part> path,
                const ExpressionPtr& value) {
    RETURN_IF_ERROR(CheckStackDepth());
    if (path.empty()) return Cast(value, whole->type);
    Resolver& resolver = binding_.resolver();
    ExpressionPtr changed;
    if (const std::string& field = path.front().field; !field.empty()) {
      ASSIGN_OR_RETURN(ExpressionPtr part, Resolver::MakeField(whole, field, -1));
      ASSIGN_OR_RETURN(part, Replace(part, path.subspan(1), value));
      ASSIGN_OR_RETURN(changed, resolver.AssignField(whole, field, part, -1));
    } else {
      ASSIGN_OR_RETURN(const std::vector<BoundSubscript> subscripts,
                       TakeSubscripts(whole->type, &path));
      ASSIGN_OR_RETURN(ExpressionPtr part, resolver.MakeSubscripts(whole, subscripts, -1));
      ASSIGN_OR_RETURN(part, Replace(part, path, value));
      ASSIGN_OR_RETURN(changed, resolver.AssignSubscripts(whole, subscripts, part, -1));
    }
    if (!IsDomain(whole->type)) return changed;
    return resolver.Cast(Relabelled(changed, BaseTypeOf(whole->type)), whole->type,
                         CastContext::kAssignment, -1);
  }

  // Returns a record of the element or slice that `path` leads into, with `value` in it, and its
  // subscripts.
  Built ReplaceInArray(const ExpressionPtr& array, absl::Span<const Target::Part> path,
                       const ExpressionPtr& value) {
    Resolver& resolver = binding_.resolver();
    ASSIGN_OR_RETURN(const std::vector<BoundSubscript> subscripts,
                     TakeSubscripts(array->type, &path));
    ASSIGN_OR_RETURN(ExpressionPtr part, resolver.MakeSubscripts(array, subscripts, -1));
    ASSIGN_OR_RETURN(part, Replace(part, path, value));
    std::vector<ExpressionPtr> values = {part};
    RETURN_IF_ERROR(AppendSubscriptBounds(&resolver, subscripts, -1, &values));
    std::vector<RecordField> fields;
    fields.reserve(values.size());
    for (const ExpressionPtr& each : values) fields.push_back({"", each->type});
    return MakeRecord(AnonymousRecordType(std::move(fields)), std::move(values));
  }

 private:
  absl::StatusOr<std::vector<BoundSubscript>> TakeSubscripts(const Type& container,
                                                             absl::Span<const Target::Part>* path) {
    const auto bound = [&](std::optional<Slot> slot, bool untyped) -> Built {
      if (!untyped || !BaseTypeOf(container).array) return Reference(slot);
      return Cast(Reference(slot), kIntegerType);
    };
    std::vector<BoundSubscript> subscripts;
    for (; !path->empty() && path->front().field.empty(); path->remove_prefix(1)) {
      const Target::Part& part = path->front();
      ASSIGN_OR_RETURN(ExpressionPtr lower, bound(part.lower, part.untyped_lower));
      ASSIGN_OR_RETURN(ExpressionPtr upper, bound(part.upper, part.untyped_upper));
      subscripts.push_back({part.slice, std::move(lower), std::move(upper)});
    }
    return subscripts;
  }

  Built Cast(ExpressionPtr value, const Type& to) {
    Resolver& resolver = binding_.resolver();
    const Type from = value->type;
    if (IsRowType(to) && !to.definition && IsRowType(from)) return value;
    if (IsRowType(from) && IsRowType(to) && from.definition && BaseTypeOf(from) != BaseTypeOf(to)) {
      ASSIGN_OR_RETURN(value, CastFields(value, BaseTypeOf(to)));
    } else if (!resolver.Converts(from, to, CastContext::kAssignment)) {
      const UserCasts::Only built_in(&binding_.user_casts(), UserCasts::None());
      ASSIGN_OR_RETURN(value, resolver.Cast(value, kTextType, CastContext::kExplicit, -1));
      ASSIGN_OR_RETURN(value, resolver.Cast(value, PlainTypeOf(to), CastContext::kExplicit, -1));
    }
    return resolver.Cast(std::move(value), to, CastContext::kAssignment, -1);
  }

  Built CastFields(const ExpressionPtr& row, const Type& to) {
    std::vector<ExpressionPtr> fields;
    for (const RecordField& field : FieldsOf(to)) {
      const size_t index = fields.size();
      const ExpressionPtr value = index < FieldsOf(row->type).size()
                                      ? MakeFieldAt(row, index)
                                      : MakeConstant(kUnknownType, Datum());
      ASSIGN_OR_RETURN(fields.emplace_back(), Cast(value, field.type));
    }
    const ExpressionPtr is_null = MakeExpression(kBooleanType, IsNullExpression{row});
    return MakeExpression(to, CaseExpression{{{is_null, MakeConstant(to, Datum())}},
                                             MakeRecord(to, std::move(fields))});
  }

  Binding binding_;
  const std::vector<Type>& types_;
};

}  // namespace

bool IsInArray(const Target& target, const Type& type) {
  if (target.path.empty() || !target.path.front().field.empty()) return false;
  const Type base = BaseTypeOf(type);
  return base.array && !IsVector(base);
}

bool IsSlice(const Target& target) {
  for (const Target::Part& part : target.path) {
    if (!part.field.empty()) break;
    if (part.slice) return true;
  }
  return false;
}

absl::StatusOr<ExpressionPtr> MakeConversion(const Catalog& catalog, const Target& target,
                                             const std::string& name, const Type& from,
                                             const std::vector<Type>& types) {
  const Type& type = types[target.slot];
  if (!target.path.empty() && IsRowType(type)) {
    const std::string& field = target.path.front().field;
    if (!type.definition) return RecordNotAssigned(name);
    if (!field.empty() && std::ranges::count(FieldsOf(type), field, &RecordField::name) == 0) {
      return RecordHasNoField(name, field);
    }
  }
  ConversionBuilder builder(catalog, &types);
  const ExpressionPtr whole = builder.Reference(target.slot);
  const ExpressionPtr value =
      from == kUnknownType ? MakeConstant(from, Datum()) : MakeColumnRef(from, 0, "");
  return IsInArray(target, type) ? builder.ReplaceInArray(whole, target.path, value)
                                 : builder.Replace(whole, target.path, value);
}

}  // namespace sql::plpgsql
