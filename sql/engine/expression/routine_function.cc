#include "sql/engine/expression/routine_function.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/functions/containers/range_constructors.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

struct KeptFunction final : DerivedList::Item, Function {
  explicit KeptFunction(Function function) : Function(std::move(function)) {}

  const uint64_t serial = NewExpressionId();
};

// Whether the output parameters are the fields of the result, and not the result itself.
bool OutputsAreFields(const Routine& routine) {
  const auto outputs = std::ranges::count_if(routine.parameters, &Routine::Parameter::is_output);
  return outputs > (routine.form == Routine::Form::kProcedure ? 0 : 1);
}

Function MakeFunctionOfRoutine(const Routine& routine, std::vector<Type> arguments, Type result) {
  Function function{.name = routine.name,
                    .arguments = std::move(arguments),
                    .result = std::move(result),
                    .body = WaitingBody(nullptr),
                    .strict = routine.strict,
                    .traits = kReadsRows,
                    .since = runtime::Level::k2,
                    .returns_set = routine.returns_set,
                    .schema = routine.schema,
                    .oid = OidOf(routine),
                    .routine = &routine};
  if (routine.volatility == Routine::Volatility::kStable) {
    function.volatility = Volatility::kStable;
    function.traits |= kStable;
  } else if (routine.volatility == Routine::Volatility::kVolatile) {
    function.volatility = Volatility::kVolatile;
    function.traits |= kVolatile | kWritesRows;
  }
  for (const Routine::Parameter& parameter : routine.parameters) {
    if (parameter.is_output() && !OutputsAreFields(routine)) function.column = parameter.name;
  }
  if (routine.is_range_constructor()) {
    function.body = RangeConstructorFor(function);
    function.traits = 0;
  }
  return function;
}

}  // namespace

const Function* FunctionOfRoutine(const Routine& routine, const std::vector<Type>& arguments,
                                  const Type& result) {
  while (true) {
    const DerivedList::Item* const first = routine.functions.first();
    for (const DerivedList::Item* item = first; item != nullptr; item = item->next) {
      const Function& known = *static_cast<const KeptFunction*>(item);
      if (known.arguments == arguments && known.result == result) return &known;
    }
    routine.functions.AddBefore(
        first, std::make_unique<KeptFunction>(MakeFunctionOfRoutine(routine, arguments, result)));
  }
}

uint64_t SerialOf(const Function& function) {
  return static_cast<const KeptFunction&>(function).serial;
}

absl::StatusOr<const Function*> DeclaredFunction(const Catalog& catalog, const Routine& routine) {
  std::vector<Type> parameters;
  std::vector<Type> arguments;
  for (const Routine::Parameter& parameter : routine.parameters) {
    ASSIGN_OR_RETURN(parameters.emplace_back(), DeclaredType(catalog, parameter.type));
    if (parameter.is_input()) arguments.push_back(parameters.back());
  }
  ASSIGN_OR_RETURN(Type result, DeclaredType(catalog, routine.result));
  return FunctionOfRoutine(routine, arguments,
                           ResultOfRoutine(routine, parameters, std::move(result)));
}

std::vector<Type> ParameterTypesOf(const Function& function) {
  const bool fields = OutputsAreFields(*function.routine);
  std::vector<Type> types;
  size_t input = 0;
  size_t output = 0;
  for (const Routine::Parameter& parameter : function.routine->parameters) {
    if (parameter.is_input()) {
      types.push_back(function.arguments[input++]);
    } else {
      types.push_back(fields ? FieldsOf(function.result)[output].type : function.result);
    }
    if (parameter.is_output()) ++output;
  }
  return types;
}

absl::StatusOr<Type> DeclaredType(const Catalog& catalog, uint32_t oid) {
  if (IsPolymorphic(oid)) return kUnknownType;
  if (oid == pseudo_type::kTrigger) return Type{TypeId::kRecord};
  if (std::optional<Type> type = TypeOfOid(catalog, oid)) return *std::move(type);
  return SqlError(sqlstate::kUndefinedObject,
                  absl::StrCat("type with OID ", oid, " does not exist"));
}

Type ResultOfRoutine(const Routine& routine, const std::vector<Type>& parameters, Type declared) {
  if (!OutputsAreFields(routine)) return declared;
  std::vector<RecordField> fields;
  for (size_t i = 0; i < parameters.size(); ++i) {
    const Routine::Parameter& parameter = routine.parameters[i];
    if (!parameter.is_output()) continue;
    fields.push_back(
        {parameter.name.empty() ? absl::StrCat("column", fields.size() + 1) : parameter.name,
         parameters[i]});
  }
  return AnonymousRecordType(std::move(fields));
}

}  // namespace sql
