// CREATE AGGREGATE.
//
// The transition and final functions are chosen as in a call. In that trial, a sample type stands
// for each polymorphic one.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/routines/routine_names.h"
#include "sql/engine/define/routines/routines.h"
#include "sql/engine/expression/functions/objects/function_rights.h"
#include "sql/engine/expression/resolver/routine_choice.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/expression/routine_text.h"
#include "sql/engine/plan/bind/routine_aggregate.h"
#include "sql/engine/types/format.h"

namespace sql::define {
namespace {

constexpr Type kSampleElement{TypeId::kDate};

absl::StatusOr<Type> SampleOfType(const Catalog& catalog, uint32_t type) {
  if (type == pseudo_type::kAnyEnum) return Type{TypeId::kEnum};
  if (IsAnyRange(type)) return Type{TypeId::kDateRange};
  if (IsAnyMultirange(type)) return Type{TypeId::kDateMultirange};
  if (PolymorphicElementOf(type) != type) return ArrayTypeOf(kSampleElement);
  return IsPolymorphic(type) ? kSampleElement : DeclaredType(catalog, type);
}

struct ChosenSupport {
  Routine::Support support;
  Type result = {};  // In the trial.
  bool strict = false;
};

absl::StatusOr<ChosenSupport> ChooseSupport(const Editor& editor, const syntax::Name& name,
                                            const std::vector<uint32_t>& declared) {
  Binding binding(editor.catalog(), {});
  CallShape shape{.types = {}, .variadic = true};
  for (const uint32_t type : declared) {
    ASSIGN_OR_RETURN(shape.types.emplace_back(), SampleOfType(editor.catalog(), type));
  }
  const Rights rights = editor.rights();
  if (name.size() > 1 && name[name.size() - 2] != "pg_catalog")
    RETURN_IF_ERROR(rights.RequireOnSchema(name[name.size() - 2], privilege::kUsage));
  ASSIGN_OR_RETURN(const Overloads overloads, binding.resolver().FindFunctions(name, -1));
  ASSIGN_OR_RETURN(const std::optional<RoutineMatch> match,
                   ChooseRoutine(editor.catalog(), overloads, shape));
  const std::string signature = SignatureInError(editor, overloads.name, declared);
  absl::Status missing =
      Error(sqlstate::kUndefinedFunction, "function ", signature, " does not exist");
  if (match
          ? match->routine->form != Routine::Form::kFunction
          : overloads.functions.empty() || overloads.are_aggregates() || overloads.are_windows()) {
    return missing;
  }
  if (match ? match->routine->returns_set : overloads.return_sets())
    return Error(sqlstate::kDatatypeMismatch, "function ", signature, " returns a set");
  for (size_t i = 0; match && i < declared.size(); ++i) {
    const uint32_t taken = match->routine->parameters[match->parameters[i]].type;
    ASSIGN_OR_RETURN(const Type type, DeclaredType(editor.catalog(), taken));
    const bool is_relabelled = SameKind(type, shape.types[i]) ||
                               (type == kTextType && shape.types[i] == Type{TypeId::kVarchar});
    if (IsPolymorphic(taken) || is_relabelled) continue;
    return Error(sqlstate::kDatatypeMismatch, "function ",
                 SignatureInError(editor, overloads.name, match->routine->InputTypes()),
                 " requires run-time type coercion");
  }
  ChosenSupport chosen{match ? Routine::Support{match->routine->id}
                             : Routine::Support{.built_in = name.back()}};
  const absl::StatusOr<ExpressionPtr> call =
      BindSupportCall(&binding, chosen.support, shape.types, &chosen.strict);
  if (!call.ok()) return missing;
  if (match) RETURN_IF_ERROR(rights.Require(*match->routine, privilege::kExecute));
  for (const Function* called : binding.resolver().called())
    RETURN_IF_ERROR(rights.Require(SecurableOf(editor.catalog(), *called), privilege::kExecute));
  chosen.result = (*call)->type;
  return chosen;
}

// Returns the declared result of an aggregate whose final function gave `result` in the trial.
uint32_t ResultOfFinal(const RoutineBody& body, const Type& result) {
  for (const uint32_t type : body.InputTypes()) {
    if (IsAnyRange(type) || IsAnyMultirange(type)) {
      if (result == Type{TypeId::kDateRange})
        return IsAnyCompatible(type) ? pseudo_type::kAnyCompatibleRange : pseudo_type::kAnyRange;
      if (result == Type{TypeId::kDateMultirange})
        return IsAnyCompatible(type) ? pseudo_type::kAnyCompatibleMultirange
                                     : pseudo_type::kAnyMultirange;
    }
    if (!IsPolymorphic(type) || result.id != kSampleElement.id) continue;
    if (IsAnyCompatible(type))
      return result.array ? pseudo_type::kAnyCompatibleArray : pseudo_type::kAnyCompatible;
    return result.array ? pseudo_type::kAnyArray : pseudo_type::kAnyElement;
  }
  return OidOf(result);
}

// Chooses a function that computes the next state from the state and a row's arguments.
absl::StatusOr<ChosenSupport> ChooseTransition(const Editor& editor, const syntax::Name& name,
                                               const RoutineBody& body, uint32_t state_type) {
  std::vector<uint32_t> types = body.InputTypes();
  types.insert(types.begin(), state_type);
  ASSIGN_OR_RETURN(ChosenSupport chosen, ChooseSupport(editor, name, types));
  ASSIGN_OR_RETURN(const Type state, SampleOfType(editor.catalog(), state_type));
  if (SameKind(chosen.result, state)) return chosen;
  return Error(sqlstate::kDatatypeMismatch, "return type of transition function ", name.back(),
               " is not ", DeclaredTypeName(editor.catalog(), state_type));
}

struct DefinedAggregateMode {
  Routine::Aggregate mode;
  uint32_t result = 0;
  bool strict = false;  // Whether the transition function is strict.
};

absl::StatusOr<DefinedAggregateMode> DefineAggregateMode(const syntax::AggregateMode& written,
                                                         const Editor& editor,
                                                         const RoutineBody& body) {
  ASSIGN_OR_RETURN(const uint32_t state_type, ResolveRoutineType(editor, *written.state));
  if (!DeclaredType(editor.catalog(), state_type).ok() || state_type == pseudo_type::kRecord) {
    return Error(sqlstate::kInvalidFunctionDefinition, "aggregate transition data type cannot be ",
                 DeclaredTypeName(editor.catalog(), state_type));
  }
  RETURN_IF_ERROR(CheckDetermined(editor, body, state_type, "transition"));
  ASSIGN_OR_RETURN(const ChosenSupport transition,
                   ChooseTransition(editor, written.transition, body, state_type));
  std::vector<uint32_t> types = body.InputTypes();
  if (written.initial_state) {
    ASSIGN_OR_RETURN(const Type state, SampleOfType(editor.catalog(), state_type));
    if (!IsPolymorphic(state_type))
      RETURN_IF_ERROR(FromText(state, *written.initial_state, {}).status());
  } else if (transition.strict && (types.empty() || types[0] != state_type)) {
    return Error(
        sqlstate::kInvalidFunctionDefinition,
        "must not omit initial value when transition function is strict and transition type is not "
        "compatible with input type");
  }
  DefinedAggregateMode defined{.mode = {.transition = transition.support,
                                        .state_type = state_type,
                                        .initial_state = written.initial_state,
                                        .final_extra = written.final_extra},
                               .result = state_type,
                               .strict = transition.strict};
  if (written.final.empty()) return defined;
  if (!written.final_extra) types.clear();
  types.insert(types.begin(), state_type);
  ASSIGN_OR_RETURN(const ChosenSupport last, ChooseSupport(editor, written.final, types));
  if (last.strict && written.final_extra) {
    return Error(sqlstate::kInvalidFunctionDefinition,
                 "final function with extra arguments must not be declared STRICT");
  }
  defined.mode.final = last.support;
  defined.result = ResultOfFinal(body, last.result);
  return defined;
}

// After an error, `body` is unchanged.
absl::Status DefineMovingMode(const syntax::MovingMode& written, const Editor& editor,
                              RoutineBody* body) {
  const auto refuse = [](const char* why) {
    return Error(sqlstate::kInvalidFunctionDefinition, why);
  };
  if (editor.context().level < runtime::Level::k3) return refuse("it needs cluster level 3");
  if (!written.state || written.transition.empty() || written.inverse.empty())
    return refuse("it needs all of MSTYPE, MSFUNC and MINVFUNC");
  ASSIGN_OR_RETURN(const DefinedAggregateMode moving, DefineAggregateMode(written, editor, *body));
  ASSIGN_OR_RETURN(const ChosenSupport inverse,
                   ChooseTransition(editor, written.inverse, *body, moving.mode.state_type));
  if (inverse.strict != moving.strict) return refuse("only one of MSFUNC and MINVFUNC is strict");
  if (moving.result != body->result) return refuse("it returns another type than the plain mode");
  body->moving = moving.mode;
  body->moving.inverse = inverse.support;
  return absl::OkStatus();
}

}  // namespace

absl::Status Apply(const syntax::CreateAggregate& written, Editor* editor) {
  RoutineBody body{.form = Routine::Form::kAggregate,
                   .language = Routine::Language::kInternal,
                   .volatility = Routine::Volatility::kImmutable,
                   .cost = 1};
  RETURN_IF_ERROR(DefineParameters(written.parameters, editor, &body));
  RETURN_IF_ERROR(SetRoutineOptions(written.options, *editor, &body));
  ASSIGN_OR_RETURN(const DefinedAggregateMode plain,
                   DefineAggregateMode(written.plain, *editor, body));
  body.aggregate = plain.mode;
  body.result = plain.result;
  if (written.moving != nullptr) {
    if (absl::Status status = DefineMovingMode(*written.moving, *editor, &body); !status.ok()) {
      const auto report = ReportOf(status);
      if (report.sqlstate == sqlstate::kInsufficientPrivilege) return status;
      // Release 0.2.0 accepts any moving mode, and the plain mode can serve every window.
      editor->result().notices.push_back(
          {.sqlstate = sqlstate::kWarning,
           .message = "the aggregate's moving mode is left out: " + report.message});
    }
  }
  return StoreRoutine(written.name, written.replace, std::move(body), editor).status();
}

}  // namespace sql::define
