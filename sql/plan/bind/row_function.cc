#include "sql/plan/bind/row_function.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/status_macros.h"
#include "sql/plan/bind/function_signatures.h"
#include "sql/types/error.h"

namespace sql {
namespace {

constexpr Type kSeriesTimestamp{TypeId::kTimestamp};
constexpr Type kTimestamptzType{TypeId::kTimestamptz};
constexpr Type kIntervalType{TypeId::kInterval};

// The set-returning functions that ResolveRowFunction() builds. It checks their arguments itself.
constexpr std::string_view kRowFunctions[] = {
    "generate_series(int4, int4, int4?) setof int4",
    "generate_series(int8, int8, int8?) setof int8",
    "generate_series(numeric, numeric, numeric?) setof numeric",
    "generate_series(timestamp, timestamp, interval) setof timestamp",
    "generate_series(timestamptz, timestamptz, interval) setof timestamptz",
    "unnest(T[]...) setof T",
    "regexp_split_to_table(text, text, text?) setof text",
    "string_to_table(text, text, text?) setof text",
    "_pg_expandarray(T[]) setof x T, n int4",
    "pg_partition_ancestors(regclass) setof regclass",
};

using CallArguments = std::vector<ExpressionPtr>;

// Infers the element type of generate_series() from its arguments.
Type SeriesType(const CallArguments& arguments) {
  Type widest = kIntegerType;
  bool times = arguments.size() == 3 && arguments[2]->type.id == TypeId::kInterval;
  bool zoned = false;
  for (const ExpressionPtr& argument : arguments) {
    const TypeId id = argument->type.id;
    if (id == TypeId::kTimestamptz || id == TypeId::kDate) zoned = true;
    if (zoned || id == TypeId::kTimestamp) times = true;
    if (id == TypeId::kNumeric) widest = kNumericType;
    if (id == TypeId::kBigint && widest != kNumericType) widest = kBigintType;
  }
  if (!times) return widest;
  const bool plain = std::any_of(arguments.begin(), arguments.end(), [](const auto& argument) {
    return argument->type.id == TypeId::kTimestamp;
  });
  return zoned || !plain ? kTimestamptzType : kSeriesTimestamp;
}

absl::StatusOr<RowFunction> Series(Binding* binding, CallArguments arguments, int position) {
  const Type type = SeriesType(arguments);
  const bool times = type == kSeriesTimestamp || type == kTimestamptzType;
  if (arguments.size() > 3 || arguments.size() < (times ? 3 : 2))
    return NoSuchFunction("generate_series", arguments, position);
  CallArguments cast;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const Type& wanted = times && i == 2 ? kIntervalType : type;
    if (!Resolver::CanCast(arguments[i]->type, wanted, CastContext::kImplicit))
      return NoSuchFunction("generate_series", arguments, position);
    ASSIGN_OR_RETURN(
        ExpressionPtr argument,
        binding->resolver().Cast(arguments[i], wanted, CastContext::kImplicit, position));
    cast.push_back(std::move(argument));
  }
  return RowFunction{.function = "generate_series",
                     .arguments = std::move(cast),
                     .columns = {{.name = "generate_series", .type = type}}};
}

absl::StatusOr<RowFunction> Unnest(std::string_view name, CallArguments arguments, int position) {
  RowFunction function{.function = "unnest", .arguments = {}, .columns = {}};
  for (const ExpressionPtr& argument : arguments) {
    if (argument->type.id == TypeId::kUnknown) {
      return SqlError(sqlstate::kAmbiguousFunction,
                      absl::StrCat("function ", std::string(name), "(unknown) is not unique"),
                      position);
    }
    if (!argument->type.array) return NoSuchFunction(name, arguments, position);

    function.columns.push_back({.name = name, .type = ElementTypeOf(argument->type)});
  }
  if (arguments.empty()) return NoSuchFunction(name, arguments, position);
  function.arguments = std::move(arguments);
  return function;
}

// Builds unnest(array_function(arguments)).
absl::StatusOr<RowFunction> UnnestCall(Binding* binding, std::string_view name,
                                       const char* array_function, CallArguments arguments,
                                       int position) {
  ASSIGN_OR_RETURN(ExpressionPtr array,
                   binding->resolver().MakeCall(array_function, std::move(arguments), position));
  const Call* const call = As<Call>(array);
  const bool named = call != nullptr && !call->function->column.empty();
  ASSIGN_OR_RETURN(RowFunction function,
                   Unnest(named ? call->function->column : name, {array}, position));
  function.named_columns = named;
  if (name == "regexp_matches") function.columns[0].type = ArrayTypeOf(kTextType);
  return function;
}

// Binds a function of schema isochron. Arguments and result are text; the callee validates them.
absl::StatusOr<RowFunction> AskCluster(Binding* binding, const syntax::Name& name,
                                       CallArguments arguments, int position) {
  for (ExpressionPtr& argument : arguments) {
    ASSIGN_OR_RETURN(argument, binding->resolver().Cast(std::move(argument), kTextType,
                                                        CastContext::kExplicit, position));
  }
  return RowFunction{.function = absl::StrCat(name[0], ".", name[1]),
                     .arguments = std::move(arguments),
                     .columns = {{.name = name[1], .type = kTextType}}};
}

Function WaitingFunction(std::string name, const Type& result) {
  Function function{.name = std::move(name), .arguments = {}, .result = result};
  function.evaluate = [](const Function& self, Arguments, const Evaluation&, Datum*) {
    return NotSupported(absl::StrCat("a call of ", self.name, " in this clause"));
  };
  function.strict = false;
  function.volatility = Volatility::kVolatile;
  function.waits = true;
  return function;
}

}  // namespace

const Function& ClusterCall() {
  static const Function kCall = WaitingFunction("isochron", kTextType);
  return kCall;
}

bool IsClusterFunction(const syntax::Name& name) {
  return name.size() > 1 && name[name.size() - 2] == "isochron";
}

absl::StatusOr<ExpressionPtr> MakeSleep(Binding* binding, std::vector<ExpressionPtr> arguments,
                                        int position) {
  static const Function kSleep = WaitingFunction("pg_sleep", {TypeId::kVoid});
  if (arguments.size() != 1) return NoSuchFunction("pg_sleep", arguments, position);
  ASSIGN_OR_RETURN(arguments[0], binding->resolver().Cast(std::move(arguments[0]), kDoubleType,
                                                          CastContext::kImplicit, position));
  return MakeExpression(kSleep.result, Call{&kSleep, std::move(arguments)});
}

absl::Status NoSuchFunction(std::string_view name, const std::vector<ExpressionPtr>& arguments,
                            int position) {
  const std::string types =
      absl::StrJoin(arguments, ", ", [](std::string* out, const ExpressionPtr& argument) {
        absl::StrAppend(out, TypeName(argument->type));
      });
  return SqlError(
      {.sqlstate = sqlstate::kUndefinedFunction,
       .message = absl::StrCat("function ", std::string(name), "(", types, ") does not exist"),
       .hint = "No function matches the given name and argument types. You might need to "
               "add explicit type casts.",
       .position = position});
}

absl::Status CheckPlainCall(const syntax::FunctionCall& node, int position) {
  if (!node.star && !node.distinct && node.order_by.empty() && node.filter == nullptr)
    return absl::OkStatus();
  const char* const what = node.star       ? "(*)"
                           : node.distinct ? "DISTINCT"
                           : node.filter   ? "FILTER"
                                           : "ORDER BY";
  return SqlError(
      sqlstate::kWrongObjectType,
      absl::StrCat(what, " specified, but ", node.name.back(), " is not an aggregate function"),
      position);
}

bool IsRowFunction(const syntax::Name& name) {
  if (IsClusterFunction(name) || ReturnsSet(name.back())) return true;
  return std::ranges::any_of(kRowFunctions, [&](std::string_view signature) {
    return signature.substr(0, signature.find('(')) == name.back();
  });
}

std::vector<std::string> RowFunctionSignatures() {
  return {std::begin(kRowFunctions), std::end(kRowFunctions)};
}

absl::StatusOr<std::string> FunctionName(const Binding& binding, const syntax::Name& name,
                                         int position) {
  if (name.size() == 1) return name[0];
  const std::string& schema = name[name.size() - 2];
  if (schema == "pg_catalog" || schema == "information_schema") return name.back();
  // The functions of extensions are built in, but are named with the extension's schema.
  for (const char* const extension : {"uuid-ossp", "pgcrypto"}) {
    const Table* const created = binding.catalog().FindExtension(extension);
    if (created != nullptr && created->schema == schema) return name.back();
  }
  if (!binding.catalog().HasSchema(schema)) {
    return SqlError(sqlstate::kInvalidSchema,
                    absl::StrCat("schema \"", schema, "\" does not exist"), position);
  }
  return SqlError(sqlstate::kUndefinedFunction,
                  absl::StrCat("function ", schema, ".", name.back(), " does not exist"), position);
}

absl::StatusOr<RowFunction> ResolveRowFunction(Binding* binding, const syntax::Name& name,
                                               std::vector<ExpressionPtr> arguments, int position) {
  if (IsClusterFunction(name)) return AskCluster(binding, name, std::move(arguments), position);
  ASSIGN_OR_RETURN(const std::string function, FunctionName(*binding, name, position));
  if (function == "generate_series") return Series(binding, std::move(arguments), position);

  if (function == "unnest") return Unnest("unnest", std::move(arguments), position);
  if (ReturnsSet(function))
    return UnnestCall(binding, name.back(), function.c_str(), std::move(arguments), position);
  if (function == "regexp_split_to_table") {
    return UnnestCall(binding, "regexp_split_to_table", "regexp_split_to_array",
                      std::move(arguments), position);
  }
  if (function == "pg_partition_ancestors") {
    return UnnestCall(binding, "pg_partition_ancestors", "pg_partition_ancestors",
                      std::move(arguments), position);
  }
  if (function == "string_to_table") {
    return UnnestCall(binding, "string_to_table", "string_to_array", std::move(arguments),
                      position);
  }
  ASSIGN_OR_RETURN(RowFunction expanded, Unnest("x", std::move(arguments), position));
  expanded.columns.push_back({.name = "n", .type = kIntegerType});
  expanded.with_ordinality = true;
  return expanded;
}

}  // namespace sql
