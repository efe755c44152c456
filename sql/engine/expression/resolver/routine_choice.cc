#include "sql/engine/expression/resolver/routine_choice.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/builtins/newer_names.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/expression/casts/user_casts.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/operator_lookup.h"
#include "sql/engine/expression/resolver/choose.h"
#include "sql/engine/expression/resolver/former_types.h"
#include "sql/engine/expression/resolver/missing_overloads.h"
#include "sql/engine/expression/resolver/polymorphism.h"
#include "sql/engine/expression/resolver/range_calls.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/print/piece.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

// A routine or a built-in function that takes the call's number of arguments.
struct CallCandidate {
  RoutineMatch match = {};  // Has no routine for a built-in function.
  // For each argument, the OID and the type of its parameter. A polymorphic type is kUnknown.
  std::vector<uint32_t> oids = {};
  std::vector<Type> types = {};
  size_t rank = 0;         // The position of its schema in the lookup path.
  bool ambiguous = false;  // Another candidate is just as good for every call of this shape.
  const UserOperator* user_operator = nullptr;
};

size_t RankOfSchema(const Catalog& catalog, absl::string_view schema) {
  const std::vector<std::string>& path = catalog.lookup_path();
  return std::ranges::find(path, schema) - path.begin();
}

// Assigns each argument to a parameter, by position or by name.
std::optional<RoutineMatch> AssignArguments(const Routine& routine, const CallShape& call) {
  std::vector<size_t> open;
  for (size_t i = 0; i < routine.parameters.size(); ++i) {
    if (routine.parameters[i].is_input() || call.of_procedure) open.push_back(i);
  }
  const bool variadic = routine.is_variadic() && !call.variadic;
  if (variadic && !call.names.empty()) return std::nullopt;
  RoutineMatch match{.routine = &routine, .gathers = variadic && call.types.size() >= open.size()};
  const size_t positional = call.types.size() - call.names.size();
  if (positional > open.size() && !match.gathers) return std::nullopt;
  for (size_t i = 0; i < positional; ++i)
    match.parameters.push_back(open[std::min(i, open.size() - 1)]);
  open.erase(open.begin(), open.begin() + std::min(std::ssize(match.parameters), std::ssize(open)));
  for (const std::string& name : call.names) {
    const auto named = std::ranges::find_if(
        open, [&](size_t parameter) { return routine.parameters[parameter].name == name; });
    if (named == open.end()) return std::nullopt;
    match.parameters.push_back(*named);
    open.erase(named);
  }
  const auto is_needed = [&](size_t i) { return routine.parameters[i].default_value.empty(); };
  if (std::ranges::any_of(open, is_needed)) return std::nullopt;
  return match;
}

absl::StatusOr<CallCandidate> CandidateOfRoutine(const Catalog& catalog, RoutineMatch match) {
  const Routine& routine = *match.routine;
  CallCandidate candidate{.match = std::move(match), .rank = RankOfSchema(catalog, routine.schema)};
  for (const size_t position : candidate.match.parameters) {
    const Routine::Parameter& parameter = routine.parameters[position];
    uint32_t oid = parameter.type;
    ASSIGN_OR_RETURN(Type type, DeclaredType(catalog, oid));
    if (candidate.match.gathers && parameter.mode == Routine::Parameter::Mode::kVariadic) {
      type = ElementTypeOf(type);
      oid = IsPolymorphic(oid) ? PolymorphicElementOf(oid) : OidOf(type);
    }
    candidate.oids.push_back(oid);
    candidate.types.push_back(std::move(type));
  }
  return candidate;
}

// If two candidates have the same types, the one in the earlier schema stays, or else the one that
// is not variadic.
void AddCandidate(CallCandidate added, std::vector<CallCandidate>* candidates) {
  const auto same = std::ranges::find(*candidates, added.oids, &CallCandidate::oids);
  if (same == candidates->end()) return candidates->push_back(std::move(added));
  const auto order = [](const CallCandidate& one) {
    return std::pair(one.rank, one.match.gathers);
  };
  if (order(added) < order(*same)) {
    *same = std::move(added);
  } else if (order(added) == order(*same) && added.match.routine != nullptr) {
    same->ambiguous = true;
  }
}

// Whether the call is one of this function of pg_catalog, but has named arguments or VARIADIC.
// BuiltInCandidates() compares only plain lists of arguments.
bool TakesSpecialCall(const Function& function, const CallShape& call) {
  if (call.of_procedure || !function.extension.empty()) return false;
  if (call.variadic) {
    return function.variadic && function.arguments.size() == call.types.size() &&
           function.arguments.back().id != TypeId::kUnknown;
  }
  return !call.names.empty() && std::ranges::all_of(call.names, [&](const std::string& name) {
    return std::ranges::count(function.parameters, name, &Function::Parameter::name) > 0;
  });
}

std::vector<CallCandidate> BuiltInCandidates(const Catalog& catalog, const Overloads& overloads,
                                             const CallShape& call) {
  std::vector<CallCandidate> candidates;
  if (!call.names.empty() || call.of_procedure) return candidates;
  for (const Function* const function : overloads.functions) {
    const Signature signature{function->arguments, function->variadic};
    if (!signature.Takes(call.types.size()) ||
        YieldsToRoutines(catalog, *function, overloads, call.types))
      continue;
    if (!RangesAgree(signature, call.types)) continue;
    CallCandidate& candidate = candidates.emplace_back();
    candidate.rank = RankOfSchema(catalog, SchemaOf(catalog, *function));
    for (size_t i = 0; i < call.types.size(); ++i) {
      // One function serves all enums or all records, where PostgreSQL's is polymorphic.
      const bool generic = signature[i].id == TypeId::kUnknown ||
                           IsPolymorphicId(signature[i].id) || IsMultirange(signature[i].id);
      candidate.oids.push_back(generic ? 0 : OidOf(signature[i]));
      candidate.types.push_back(signature[i]);
    }
  }
  return candidates;
}

bool ConvertsImplicitly(const Type& given, const Type& taken) {
  if (IsUnknown(given)) return true;
  if (taken.id == TypeId::kUnknown) return given.array || !taken.array;
  if (given.id == taken.id && NeedsDefinition(given.id)) {
    return given.array == taken.array && (IdentityOf(given) == IdentityOf(taken) ||
                                          IdentityOf(given) == 0 || IdentityOf(taken) == 0);
  }
  return Resolver::CanCast(given, taken, CastContext::kImplicit);
}

bool AcceptsTypes(const Catalog& catalog, const CallCandidate& candidate, const CallShape& call) {
  const std::vector<Type>& given = call.types;
  PolymorphicTypes polymorphic;
  for (size_t i = 0; i < given.size(); ++i) {
    if (IsPolymorphic(candidate.oids[i])) {
      polymorphic.Add(candidate.oids[i], given[i]);
    } else if (!ConvertsImplicitly(given[i], candidate.types[i]) &&
               !IsRowOfDescendant(catalog, given[i], candidate.types[i]) &&
               (call.casts == nullptr ||
                !call.casts->Allow(given[i], candidate.types[i], CastContext::kImplicit))) {
      return false;
    }
  }
  return polymorphic.Agree();
}

// Applies the rules for candidates that all accept the call. Returns null if none is best.
const CallCandidate* BestCandidate(const std::vector<CallCandidate>& candidates,
                                   std::vector<Type> given, bool all_fit = true) {
  const auto has_oid = [](const Type& type, uint32_t oid) { return OidOf(type) == oid; };
  for (const CallCandidate& candidate : candidates) {
    if (std::ranges::equal(given, candidate.oids, has_oid)) return &candidate;
  }
  std::vector<std::vector<Type>> taken;
  for (const CallCandidate& candidate : candidates) {
    std::vector<Type>& types = taken.emplace_back(candidate.types);
    // From here on the arguments count as their base types, so a domain never matches exactly.
    for (size_t i = 0; i < types.size(); ++i) {
      if (IsDomain(types[i]) && !IsUnknown(given[i])) types[i] = kUnknownType;
      if (candidate.oids[i] == pseudo_type::kRecord) types[i] = kUnknownType;
      if (!IsDomain(types[i])) types[i].definition = {};
    }
  }
  std::vector<Signature> signatures;
  signatures.reserve(taken.size());
  for (const std::vector<Type>& types : taken) signatures.push_back({types});
  for (Type& type : given) type.definition = {};
  const Choice choice = ChooseInexact(signatures, given, all_fit);
  if (choice.result == Choice::Result::kFound) return &candidates[choice.index];
  std::optional<std::vector<Type>> former = FormerTypesOf(given);
  return former ? BestCandidate(candidates, *std::move(former), /*all_fit=*/false) : nullptr;
}

// Whether PostgreSQL would not prefer the routine to its own functions that Isochron lacks.
bool LosesToMissingFunction(const Catalog& catalog, const CallCandidate& routine,
                            const CallShape& call) {
  std::vector<CallCandidate> candidates;
  for (const std::unique_ptr<Routine>& missing : MissingSignaturesOf(routine.match.routine->name)) {
    std::optional<RoutineMatch> match = AssignArguments(*missing, call);
    if (!match) continue;
    absl::StatusOr<CallCandidate> candidate = CandidateOfRoutine(catalog, *std::move(match));
    if (candidate.ok() && AcceptsTypes(catalog, *candidate, call))
      candidates.push_back(*std::move(candidate));
  }
  if (candidates.empty()) return false;
  candidates.push_back(routine);
  return BestCandidate(candidates, call.types) != &candidates.back();
}

// PostgreSQL has operators such as bigint = integer, where ours widen an operand. This gives
// `taken` PostgreSQL's types, so that a user's operator for the same types is no better match.
void UndoWidening(const std::string& name, const std::vector<Type>& given,
                  std::vector<Type>* taken) {
  if (given.size() != 2) return;
  print::Piece sides[2];
  for (size_t i = 0; i < 2; ++i) {
    sides[i].type = PlainTypeOf(given[i]);
    sides[i].converted = (*taken)[i];
  }
  print::DropWidening(name, &sides[0], &sides[1]);
  for (size_t i = 0; i < 2; ++i) (*taken)[i] = sides[i].converted.value_or(sides[i].type);
}

// Adds the built-in operator that fits best, or all that fit if none is best.
void AddBuiltInOperators(const Catalog& catalog, const std::string& written, const CallShape& call,
                         std::vector<CallCandidate>* candidates) {
  const auto [schema, name] = SplitOperatorName(written);
  const FunctionLibrary::List core = LibraryOf(&catalog).Operators(written);
  std::vector<const Function*> functions(core.begin(), core.end());
  AddExtensionFunctions(catalog, schema, name, &functions);
  const Choice choice = ChooseFunction(functions, {}, call.types, /*is_operator=*/true, call.casts);
  if (choice.result == Choice::Result::kNone) return;
  if (choice.result == Choice::Result::kFound) functions = {functions[choice.index]};
  for (const Function* const function : functions) {
    const absl::string_view home = SchemaOf(catalog, *function);
    if (function->arguments.size() != call.types.size() || home.empty()) continue;
    CallCandidate candidate{.oids = std::vector<uint32_t>(call.types.size()),
                            .types = function->arguments,
                            .rank = call.prefers_users ? SIZE_MAX : RankOfSchema(catalog, home)};
    if (choice.result != Choice::Result::kFound && !AcceptsTypes(catalog, candidate, call))
      continue;
    UndoWidening(name, call.types, &candidate.types);
    const bool of_arrays = std::ranges::any_of(function->arguments, &Type::array);
    for (size_t i = 0; i < call.types.size(); ++i) {
      // In text || anynonarray, the text is not polymorphic.
      if (StandsForPolymorphic(*function) && (of_arrays || candidate.types[i] != kTextType))
        candidate.types[i] = kUnknownType;
      if (!IsUnknown(candidate.types[i])) candidate.oids[i] = OidOf(candidate.types[i]);
    }
    AddCandidate(std::move(candidate), candidates);
  }
}

// A literal is first taken to have the type of the other operand, or the base type of that.
const CallCandidate* BestOperator(const std::vector<CallCandidate>& candidates,
                                  const std::vector<Type>& given) {
  if (IsUnknown(given.front()) != IsUnknown(given.back())) {
    const Type& known = IsUnknown(given.front()) ? given.back() : given.front();
    for (const uint32_t oid : {OidOf(known), OidOf(BaseTypeOf(known))}) {
      const auto exact = std::ranges::find(candidates, std::vector{oid, oid}, &CallCandidate::oids);
      if (exact != candidates.end()) return &*exact;
    }
  }
  return BestCandidate(candidates, given);
}

}  // namespace

bool YieldsToRoutines(const Catalog& catalog, const Function& function, const Overloads& overloads,
                      const std::vector<Type>& given) {
  // A call with a type that is as new as the function cannot come from an older program.
  const auto is_as_new = [&](const Type& type) { return SinceOf(type.id) >= function.since; };
  if (!IsNewerName(function.since) || std::ranges::any_of(given, is_as_new)) return false;
  if (!function.extension.empty()) return CreatedExtension(catalog, function.extension) == nullptr;
  // In PostgreSQL these two take no number, so a user's routine wins there too. But a bigint may be
  // a column such as datfrozenxid, which is an xid there.
  if ((function.name == "age" || function.name == "mxid_age") &&
      std::ranges::count(given, kBigintType) == 0)
    return true;
  return std::ranges::all_of(overloads.routines,
                             [&](const Routine* own) { return MayHideNewerName(catalog, *own); });
}

absl::StatusOr<std::optional<RoutineMatch>> ChooseRoutine(const Catalog& catalog,
                                                          const Overloads& overloads,
                                                          const CallShape& call) {
  // A routine that does not accept the call has no say in whether a built-in function yields.
  Overloads accepting{overloads.name, overloads.functions};
  std::vector<CallCandidate> routines;
  const bool is_special = std::ranges::any_of(
      overloads.functions, [&call](const Function* one) { return TakesSpecialCall(*one, call); });
  for (const Routine* const routine : overloads.routines) {
    if (is_special && !MayHideNewerName(catalog, *routine)) continue;
    std::optional<RoutineMatch> match = AssignArguments(*routine, call);
    if (!match) continue;
    ASSIGN_OR_RETURN(CallCandidate candidate, CandidateOfRoutine(catalog, *std::move(match)));
    if (!AcceptsTypes(catalog, candidate, call)) continue;
    // A name with a schema is not searched on the path.
    if (overloads.name == routine->name && LosesToMissingFunction(catalog, candidate, call) &&
        !MayHideNewerName(catalog, *routine)) {
      continue;
    }
    accepting.routines.push_back(routine);
    routines.push_back(std::move(candidate));
  }
  if (routines.empty()) return std::nullopt;
  std::vector<CallCandidate> candidates = BuiltInCandidates(catalog, accepting, call);
  for (CallCandidate& routine : routines) AddCandidate(std::move(routine), &candidates);
  std::erase_if(candidates, [&](const auto& one) { return !AcceptsTypes(catalog, one, call); });
  const auto is_routine = [](const CallCandidate& one) { return one.match.routine != nullptr; };
  if (std::ranges::none_of(candidates, is_routine)) return std::nullopt;
  const CallCandidate* const best = BestCandidate(candidates, call.types);
  if (best != nullptr && !best->ambiguous)
    return is_routine(*best) ? std::optional(best->match) : std::nullopt;
  const char* const kind = call.of_procedure ? "procedure" : "function";
  return SqlError(
      {.sqlstate = sqlstate::kAmbiguousFunction,
       .message = absl::StrCat(kind, " ", CallText(overloads.name, call), " is not unique"),
       .hint = absl::StrCat("Could not choose a best candidate ", kind,
                            ". You might need to add explicit type casts."),
       .position = call.position});
}

absl::StatusOr<const UserOperator*> ChooseUserOperator(
    const Catalog& catalog, const std::string& name, const std::vector<const UserOperator*>& users,
    const CallShape& call) {
  std::vector<CallCandidate> candidates;
  for (const UserOperator* const own : users) {
    if (own->types.size() != call.types.size()) continue;
    CallCandidate candidate{
        .oids = own->types, .rank = RankOfSchema(catalog, own->schema), .user_operator = own};
    for (const uint32_t oid : own->types) {
      ASSIGN_OR_RETURN(candidate.types.emplace_back(), DeclaredType(catalog, oid));
    }
    if (AcceptsTypes(catalog, candidate, call)) AddCandidate(std::move(candidate), &candidates);
  }
  if (candidates.empty()) return nullptr;
  AddBuiltInOperators(catalog, name, call, &candidates);
  const CallCandidate* const best = BestOperator(candidates, call.types);
  if (best != nullptr && (best->user_operator == nullptr || !best->user_operator->is_shell()))
    return best->user_operator;
  const std::string text = absl::StrCat(call.types.size() == 1 ? "" : KindName(call.types[0]) + " ",
                                        name, " ", KindName(call.types.back()));
  if (best != nullptr)
    return SqlError(sqlstate::kUndefinedFunction, "operator is only a shell: " + text,
                    call.position);
  return SqlError({.sqlstate = sqlstate::kAmbiguousFunction,
                   .message = "operator is not unique: " + text,
                   .hint = "Could not choose a best candidate operator. You might need to add "
                           "explicit type casts.",
                   .position = call.position});
}

uint32_t PolymorphicElementOf(uint32_t array) {
  if (array == pseudo_type::kAnyArray) return pseudo_type::kAnyElement;
  return array == pseudo_type::kAnyCompatibleArray ? pseudo_type::kAnyCompatible : array;
}

std::string CallText(const std::string& name, const CallShape& call) {
  const size_t positional = call.types.size() - call.names.size();
  std::string text = name + "(";
  for (size_t i = 0; i < call.types.size(); ++i) {
    absl::StrAppend(&text, i > 0 ? ", " : "",
                    i < positional ? "" : call.names[i - positional] + " => ",
                    KindName(call.types[i]));
  }
  return text + ")";
}

}  // namespace sql
