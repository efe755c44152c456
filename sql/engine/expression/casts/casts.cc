#include "sql/engine/expression/casts/casts.h"

#include <array>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/extension_registrar.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

using enum CastContext;

struct Relabel {
  TypeId from;
  TypeId to;
  CastContext context;
};

// Casts that keep the value's representation.
constexpr Relabel kRelabels[] = {
    {TypeId::kSmallint, TypeId::kInteger, kImplicit},
    {TypeId::kSmallint, TypeId::kBigint, kImplicit},
    {TypeId::kInteger, TypeId::kBigint, kImplicit},
    {TypeId::kReal, TypeId::kDouble, kImplicit},
    {TypeId::kText, TypeId::kVarchar, kImplicit},
    {TypeId::kText, TypeId::kBpchar, kImplicit},
    {TypeId::kVarchar, TypeId::kText, kImplicit},
    {TypeId::kVarchar, TypeId::kBpchar, kImplicit},
    {TypeId::kName, TypeId::kText, kImplicit},
    {TypeId::kName, TypeId::kVarchar, kAssignment},
    {TypeId::kName, TypeId::kBpchar, kAssignment},
    {TypeId::kCidr, TypeId::kInet, kImplicit},
    {TypeId::kBit, TypeId::kVarbit, kImplicit},
    {TypeId::kVarbit, TypeId::kBit, kImplicit},
    {TypeId::kOid, TypeId::kBigint, kAssignment},
    {TypeId::kOid, TypeId::kRegclass, kImplicit},
    {TypeId::kOid, TypeId::kRegtype, kImplicit},
    {TypeId::kOid, TypeId::kRegproc, kImplicit},
    {TypeId::kOid, TypeId::kRegnamespace, kImplicit},
    {TypeId::kOid, TypeId::kRegrole, kImplicit},
    {TypeId::kRegclass, TypeId::kOid, kImplicit},
    {TypeId::kRegclass, TypeId::kBigint, kAssignment},
    {TypeId::kRegtype, TypeId::kOid, kImplicit},
    {TypeId::kRegtype, TypeId::kBigint, kAssignment},
    {TypeId::kRegproc, TypeId::kOid, kImplicit},
    {TypeId::kRegproc, TypeId::kBigint, kAssignment},
    {TypeId::kOid, TypeId::kRegprocedure, kImplicit},
    {TypeId::kRegproc, TypeId::kRegprocedure, kImplicit},
    {TypeId::kRegprocedure, TypeId::kRegproc, kImplicit},
    {TypeId::kRegprocedure, TypeId::kOid, kImplicit},
    {TypeId::kRegprocedure, TypeId::kBigint, kAssignment},
    {TypeId::kRegnamespace, TypeId::kOid, kImplicit},
    {TypeId::kRegrole, TypeId::kOid, kImplicit},
    {TypeId::kRegnamespace, TypeId::kBigint, kAssignment},
    {TypeId::kRegrole, TypeId::kBigint, kAssignment},
    {TypeId::kOid, TypeId::kRegoperator, kImplicit},
    {TypeId::kRegoperator, TypeId::kOid, kImplicit},
    {TypeId::kRegoperator, TypeId::kBigint, kAssignment},
    {TypeId::kOid, TypeId::kRegoper, kImplicit},
    {TypeId::kRegoper, TypeId::kOid, kImplicit},
    {TypeId::kRegoper, TypeId::kBigint, kAssignment},
    {TypeId::kRegoper, TypeId::kRegoperator, kImplicit},
    {TypeId::kRegoperator, TypeId::kRegoper, kImplicit},
    {TypeId::kOid, TypeId::kRegcollation, kImplicit},
    {TypeId::kRegcollation, TypeId::kOid, kImplicit},
    {TypeId::kRegcollation, TypeId::kBigint, kAssignment},
    {TypeId::kOid, TypeId::kRegconfig, kImplicit},
    {TypeId::kRegconfig, TypeId::kOid, kImplicit},
    {TypeId::kRegconfig, TypeId::kBigint, kAssignment},
    {TypeId::kOid, TypeId::kRegdictionary, kImplicit},
    {TypeId::kRegdictionary, TypeId::kOid, kImplicit},
    {TypeId::kRegdictionary, TypeId::kBigint, kAssignment},
};

absl::StatusOr<Datum> Input(const Function& self, const Evaluation& in, const std::string& text,
                            Arguments call) {
  return ReadText(NeedsDefinition(self.result.id) ? call.result_type() : self.result, text, in);
}

absl::StatusOr<std::string> Output(const Function& self, const Evaluation& in, const Datum& value) {
  if (SameKind(self.arguments[0], {TypeId::kBytea}))
    RETURN_IF_ERROR(CheckValueBytes(2 * value.text().size()));
  std::string text = WriteText(self.arguments[0], value, in);
  RETURN_IF_ERROR(CheckValueBytes(text.size()));
  return text;
}

absl::StatusOr<Datum> CastElements(const Function& self, const Evaluation& in, const Array& array,
                                   Arguments call) {
  const Type type = ElementTypeOf(call.result_type());
  return MapElements(array, [&](const Datum& element) -> absl::StatusOr<Datum> {
    if (element.is_null()) return element;
    const Datum* const argument = &element;
    Datum made;
    RETURN_IF_ERROR(
        self.element->plain()(*self.element, Arguments({&argument, 1}, &type), in, &made));
    return made;
  });
}

absl::StatusOr<Datum> FitModifier(const Function& self, const Datum& value, int64_t modifier,
                                  bool cut) {
  return ApplyModifier({self.result.id, self.result.array, static_cast<int32_t>(modifier)}, value,
                       cut);
}

// Settings change how bytea and floating-point numbers are written, but not how they are read.
Volatility InputVolatility(const Type& type) {
  const bool fixed = type.id == TypeId::kBytea || type.id == TypeId::kReal ||
                     type.id == TypeId::kDouble || IsSpatial(type.id);
  return fixed ? Volatility::kImmutable : TextVolatility(type);
}

// The casts between all pairs of types, including array types.
class CastTable {
 public:
  CastTable() {
    for (const Relabel& relabel : kRelabels) {
      At({relabel.from}, {relabel.to}) = {CastPath::Kind::kRelabel, relabel.context};
    }
    for (const auto& entries :
         {NumberCasts(), TextCasts(), TimeCasts(), JsonCasts(), NetworkCasts(), BitCasts(),
          FormerTypeCasts(), MoneyCasts(), MacaddrCasts(), TransactionIdCasts(), RangeCasts()}) {
      for (const CastEntry& entry : entries) Add(entry);
    }
    for (const auto& entries : RecordsOfExtensions<absl::Span<const CastEntry>>()) {
      for (const CastEntry& entry : entries) Add(entry);
    }
    for (const TypeId id : ElementTypes()) {
      AddTexts({id});
      AddTexts({id, /*array=*/true});
      AddModifier({id});
      AddModifier({id, /*array=*/true});
    }
    AddTexts({TypeId::kVoid});
    vector_texts_ = {TextOfVector(kInt2VectorType), TextOfVector(kOidVectorType)};
    for (const TypeId from : ElementTypes()) {
      for (const TypeId to : ElementTypes()) AddArrays(from, to);
    }
  }

  const CastPath& Find(const Type& from, const Type& to) const {
    // int2vector and oidvector cast like ordinary arrays, except to text.
    if (IsVector(from) && !to.array && IsText(to.id)) {
      return vector_texts_[from.id == TypeId::kOid ? 1 : 0];
    }
    return paths_[IndexOf(from)][IndexOf(to)];
  }
  const Function* Modifier(const Type& type) const { return modifiers_[IndexOf(type)]; }
  const Function* TextOf(const Type& type) const { return outputs_[IndexOf(type)]; }

 private:
  static constexpr size_t kKinds = 2 * (static_cast<size_t>(kLastTypeId) + 1);

  static size_t IndexOf(const Type& type) { return 2 * static_cast<size_t>(type.id) + type.array; }
  CastPath& At(const Type& from, const Type& to) { return paths_[IndexOf(from)][IndexOf(to)]; }

  const Function* Keep(Function function) {
    function.is_cast = true;
    functions_.push_back(std::move(function));
    return &functions_.back();
  }

  void Add(const CastEntry& entry) {
    for (Function& function : FunctionsOf({entry.signature, entry.evaluate, entry.traits})) {
      CastPath& path = At(function.arguments[0], function.result);
      path = {CastPath::Kind::kFunction, entry.context, Keep(std::move(function))};
    }
  }

  CastPath TextOfVector(const Type& type) {
    return {CastPath::Kind::kFunction, kAssignment,
            Keep({.name = "text", .arguments = {type}, .result = kTextType, .body = Wrap<Output>})};
  }

  // Adds casts to and from the string types, where no specific cast exists.
  void AddTexts(const Type& type) {
    outputs_[IndexOf(type)] = Keep({.name = "text",
                                    .arguments = {type},
                                    .result = kTextType,
                                    .body = Wrap<Output>,
                                    .volatility = TextVolatility(type)});
    for (const TypeId text : ElementTypes()) {
      if (!IsCollatable({text}) || CategoryOf(type) == TypeCategory::kString) continue;
      if (CastPath& to = At(type, {text}); to.kind == CastPath::Kind::kNone) {
        to = {CastPath::Kind::kFunction, kAssignment, outputs_[IndexOf(type)]};
      }
      if (CastPath& from = At({text}, type); from.kind == CastPath::Kind::kNone) {
        from = {CastPath::Kind::kFunction, kExplicit,
                Keep({.name = KindName(type),
                      .arguments = {{text}},
                      .result = type,
                      .body = Wrap<Input>,
                      .volatility = InputVolatility(type)})};
      }
    }
  }

  void AddModifier(const Type& type) {
    modifiers_[IndexOf(type)] = Keep({.name = KindName(type),
                                      .arguments = {type, kIntegerType, kBooleanType},
                                      .result = type,
                                      .body = Wrap<FitModifier>});
  }

  void AddArrays(TypeId from, TypeId to) {
    const CastPath& element = At({from}, {to});
    CastPath& path = At({from, /*array=*/true}, {to, /*array=*/true});
    path = element;
    // A string or number can convert implicitly to a reg* type, but an array of them needs an
    // explicit cast.
    if (IsRegistered(to) && to != TypeId::kOid && !IsRegistered(from)) path.context = kExplicit;
    if (element.kind != CastPath::Kind::kFunction) return;
    path.function = Keep({.name = absl::StrCat(element.function->name, "[]"),
                          .arguments = {{from, /*array=*/true}},
                          .result = {to, /*array=*/true},
                          .body = Wrap<CastElements>,
                          .volatility = element.function->volatility,
                          .element = element.function});
  }

  std::deque<Function> functions_;
  std::array<std::array<CastPath, kKinds>, kKinds> paths_;
  std::array<CastPath, 2> vector_texts_;
  std::array<const Function*, kKinds> modifiers_{};
  std::array<const Function*, kKinds> outputs_{};
};

const CastTable& Casts() {
  static const CastTable table;
  return table;
}

}  // namespace

Volatility TextVolatility(const Type& type) {
  if (NeedsDefinition(type.id)) return Volatility::kStable;
  if (HasBounds(type.id)) return TextVolatility(SubtypeOf(type));
  switch (type.id) {
    case TypeId::kDate:
    case TypeId::kTime:
    case TypeId::kTimetz:
    case TypeId::kInterval:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
    case TypeId::kRegclass:
    case TypeId::kRegtype:
    case TypeId::kRegproc:
    case TypeId::kRegprocedure:
    case TypeId::kRegnamespace:
    case TypeId::kRegrole:
    case TypeId::kRegoperator:
    case TypeId::kRegoper:
    case TypeId::kRegcollation:
    case TypeId::kRegconfig:
    case TypeId::kRegdictionary:
    case TypeId::kReal:
    case TypeId::kDouble:
    case TypeId::kBytea:
      return Volatility::kStable;
    default:
      return IsSpatial(type.id) ? Volatility::kStable : Volatility::kImmutable;
  }
}

const CastPath& FindCast(const Type& from, const Type& to) { return Casts().Find(from, to); }

bool HasSpecificCast(const Type& from, const Type& to) {
  const CastPath& path = FindCast(from, to);
  if (path.kind == CastPath::Kind::kNone || (from.array && to.array)) return false;
  const PlainBody body = path.function != nullptr ? path.function->plain() : nullptr;
  return body != PlainBody{Wrap<Input>} && body != PlainBody{Wrap<Output>};
}

const Function* ModifierFunction(const Type& type) { return Casts().Modifier(type); }

const Function* OutputFunction(const Type& type) { return Casts().TextOf(type); }

}  // namespace sql
