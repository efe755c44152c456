#include "sql/engine/expression/resolver/unknown_literals.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/literals.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"

namespace sql {
namespace {

struct LiteralMeaning {
  Datum value;
  bool needs_session = false;  // The value is a text, which each run must read.
};

absl::StatusOr<LiteralMeaning> MeaningOfLiteral(const std::string& written, const Type& type,
                                                DateOrder order) {
  ASSIGN_OR_RETURN(const std::optional<std::string> iso, WithIsoDates(type, written, order));
  const std::string& text = iso ? *iso : written;
  if (!IsFixedText(type, text)) return LiteralMeaning{Datum(text), /*needs_session=*/true};
  ASSIGN_OR_RETURN(Datum value, FromText(type, text, FormatOptions()));
  return LiteralMeaning{std::move(value)};
}

// Returns the computation of a meaning like `first` from the literal of another text.
OpenLiterals::Computation ReadingLike(const LiteralMeaning& first, size_t index, const Type& type,
                                      DateOrder order) {
  return [needs_session = first.needs_session, index, type,
          order](const Row& parameters) -> absl::StatusOr<Datum> {
    ASSIGN_OR_RETURN(LiteralMeaning meaning,
                     MeaningOfLiteral(parameters[index].text(), type, order));
    if (meaning.needs_session == needs_session) return std::move(meaning.value);
    return absl::FailedPreconditionError("only one of the literals depends on the session");
  };
}

}  // namespace

absl::StatusOr<ExpressionPtr> ReadUnknownLiteral(const ExpressionPtr& literal, const Type& to,
                                                 int position, const Catalog* catalog) {
  // Only the reading takes the modifier: it gives the unit of the number in interval '5' hour.
  Type type = to;
  type.modifier = -1;
  if (IsNullConstant(literal)) return MakeExpression(type, Constant{}, literal->position);
  if (!to.array && IsSearchName(to.id)) {
    // The name of a configuration becomes a constant at once, so that the call matches an index.
    const absl::StatusOr<int64_t> oid =
        ReadSearchName(to.id, As<Constant>(literal)->value.text(), catalog);
    if (!oid.ok()) return At(literal->position, oid.status());
    return MakeExpression(to, Constant{Datum(*oid)}, literal->position);
  }
  if (literal->position >= 0) position = literal->position;
  if (!to.array && IsText(to.id) && to.id != TypeId::kName)
    return MakeExpression(type, literal->node, position);

  const DateOrder order = catalog == nullptr ? DateOrder::kMdy : catalog->scope().date_order;
  const std::shared_ptr<OpenLiterals> literals = OpenLiterals::Of(*literal);
  const size_t index = literals != nullptr ? As<ParameterRef>(literal)->index : 0;
  const Datum& text =
      literals != nullptr ? literals->values()[index] : As<Constant>(literal)->value;
  const absl::StatusOr<LiteralMeaning> meaning = MeaningOfLiteral(text.text(), to, order);
  if (!meaning.ok()) return At(position, meaning.status());
  ExpressionPtr value = meaning->needs_session
                            ? MakeConstant(kTextType, meaning->value)
                            : MakeExpression(type, Constant{meaning->value}, position);
  if (literals != nullptr) {
    ASSIGN_OR_RETURN(value, literals->Derive(value->type, value->position,
                                             ReadingLike(*meaning, index, to, order)));
  }
  if (!meaning->needs_session) return value;
  const CastPath& path = FindCast(kTextType, type);
  if (path.kind != CastPath::Kind::kFunction)
    return NotSupported(absl::StrCat("a literal of type ", KindName(type)), position);
  return MakeExpression(type, Call{path.function, {std::move(value)}}, position);
}

}  // namespace sql
