#include "sql/extensions/geometry/extension.h"

#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/expression/resolver/subscripts.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/geometry/shape.h"

namespace sql {
namespace {

// The arguments are a shape and its subscripts.
Datum ReadInShape(Arguments given) {
  if (given.size() > 2) return {};
  return geometry::PartOfShape(given[0], given.result_type().id, given[1].integer());
}

// The arguments are a shape, its new part and the subscripts. A null part changes nothing.
absl::StatusOr<Datum> AssignInShape(Arguments given) {
  if (given[2].is_null())
    return SqlError(sqlstate::kNullNotAllowed, "array subscript in assignment must not be null");
  if (given[0].is_null() || given[1].is_null()) return given[0];
  if (given.size() > 3)
    return SqlError(sqlstate::kArraySubscriptError, "wrong number of array subscripts");
  return geometry::ShapeWithPart(given[0], given[2].integer(), given[1]);
}

absl::StatusOr<ExpressionPtr> BindPartOfShape(Resolver* resolver, ExpressionPtr shape,
                                              const std::vector<BoundSubscript>& subscripts,
                                              int position) {
  if (HasSlice(subscripts)) return NotSupported("a slice of a geometric value", position);
  const Type part{RecordOf(shape->type.id).listing.part};
  std::vector<ExpressionPtr> given = {std::move(shape)};
  RETURN_IF_ERROR(AppendSubscriptBounds(resolver, subscripts, position, &given));
  return InternalCall<ReadInShape, true>("element", part, std::move(given));
}

absl::StatusOr<ExpressionPtr> BindShapeWithPart(Resolver* resolver, ExpressionPtr shape,
                                                const std::vector<BoundSubscript>& subscripts,
                                                ExpressionPtr value, int position) {
  if (HasSlice(subscripts)) return NotSupported("a slice of a geometric value", position);
  const Type type = BaseTypeOf(shape->type);
  const Type part{RecordOf(type.id).listing.part};
  ASSIGN_OR_RETURN(value, CastToPart(resolver, std::move(value), part, position));
  std::vector<ExpressionPtr> given = {std::move(shape), std::move(value)};
  RETURN_IF_ERROR(AppendSubscriptBounds(resolver, subscripts, position, &given));
  return InternalCall<AssignInShape, false>("assign", type, std::move(given));
}

}  // namespace

void RegisterGeometry(ExtensionRegistrar* to) {
  to->Add(ShapeTypes());
  to->Add(FunctionTable{.subject = "Geometry",
                        .entries = ShapeFunctions(),
                        .since = runtime::Level::k3,
                        .slot = FunctionSlot::kAfterNetworks});
  to->Add(ShapeCasts());
  for (const TypeRecord& shape : ShapeTypes()) {
    if (shape.listing.part != TypeId::kUnknown)
      to->Add(SubscriptRules{shape.id, BindPartOfShape, BindShapeWithPart});
  }
  using enum IndexMethod;
  using enum IndexClass::Entries;
  to->Add(
      IndexClass{"point_ops", kGist, {TypeId::kPoint}, true, "", kByExtent, kValueTerms, 10'016});
  to->Add(IndexClass{"box_ops", kGist, {TypeId::kBox}, true, "", kByExtent, kValueTerms, 10'017});
  to->Add(
      IndexClass{"poly_ops", kGist, {TypeId::kPolygon}, true, "", kByExtent, kValueTerms, 10'018});
  to->Add(
      IndexClass{"circle_ops", kGist, {TypeId::kCircle}, true, "", kByExtent, kValueTerms, 10'019});
  to->Add(IndexClass{
      "quad_point_ops", kSpgist, {TypeId::kPoint}, true, "", kByExtent, kValueTerms, 10'021});
  to->Add(IndexClass{
      "kd_point_ops", kSpgist, {TypeId::kPoint}, false, "", kByExtent, kValueTerms, 10'022});
  to->Add(IndexClass{"box_ops", kSpgist, {TypeId::kBox}, true, "", kByExtent, kValueTerms, 10'023});
  to->Add(IndexClass{
      "poly_ops", kSpgist, {TypeId::kPolygon}, true, "", kByExtent, kValueTerms, 10'024});
  to->Add(IndexClass{
      "box_inclusion_ops", kBrin, {TypeId::kBox}, true, "", kByExtent, kValueTerms, 10'025});
}

}  // namespace sql
