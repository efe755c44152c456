#include "sql/engine/commands/interpreter/interpreter.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/ascii.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/commands/interpreter/machine.h"
#include "sql/engine/commands/interpreter/raise.h"
#include "sql/engine/commands/plpgsql/compiler.h"
#include "sql/engine/exec/trigger_call.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/transaction/transaction_block.h"

namespace sql::plpgsql {

using runtime::Task;

namespace {

constexpr size_t kProgramsMax = 1000;
constexpr char kNameOfDoBlock[] = "inline_code_block";

absl::StatusOr<std::shared_ptr<const Compiled>> CompileFor(
    const Frame& frame, const RoutineBody& routine, const std::string& name, std::string signature,
    bool may_end_transaction, std::vector<ErrorReport>* shadows = nullptr) {
  const CompilerOptions options{
      .variable_conflict =
          absl::AsciiStrToLower(frame.Setting("plpgsql.variable_conflict").value_or("")),
      .print_strict_params = IsSettingOn(frame, "plpgsql.print_strict_params", false),
      .shadows = shadows};
  ASSIGN_OR_RETURN(std::shared_ptr<const Program> program, Compile(routine, name, options));
  return std::make_shared<const Compiled>(
      Compiled{routine, name, std::move(signature), std::move(program), may_end_transaction});
}

bool IsCompiledFrom(const Compiled& compiled, const Routine& routine) {
  const RoutineBody& old = compiled.routine;
  const auto is_same = [](const RoutineBody::Parameter& a, const RoutineBody::Parameter& b) {
    return a.name == b.name && a.mode == b.mode && a.type == b.type;
  };
  return compiled.name == routine.name && old.source == routine.source &&
         old.form == routine.form && old.result == routine.result &&
         old.returns_set == routine.returns_set &&
         old.security_definer == routine.security_definer &&
         old.settings.size() == routine.settings.size() &&
         std::ranges::equal(old.parameters, routine.parameters, is_same);
}

// Gives the variables of a trigger function their values, or with a null `call` only their types.
absl::Status GiveTriggerVariables(const TriggerCall* call, Variables* variables) {
  constexpr Type kName{TypeId::kName};
  const Type row = call != nullptr ? call->row_type : kRecordType;
  const Type types[] = {row,       row,       kName,          kTextType,
                        kTextType, kTextType, {TypeId::kOid}, kName,
                        kName,     kName,     kIntegerType,   ArrayTypeOf(kTextType)};
  static_assert(std::size(types) == std::size(kTriggerVariables));
  Row values(std::size(types));
  if (call != nullptr) {
    const Trigger& trigger = *call->trigger;
    const Table& table = *call->table;
    Array arguments;
    for (const std::string& argument : trigger.arguments) arguments.elements.emplace_back(argument);
    const int64_t count = std::ssize(trigger.arguments);
    values = {call->new_row,
              call->old_row,
              Datum(trigger.name),
              Datum(KeywordOf(trigger.timing)),
              Datum(trigger.for_each_row ? "ROW" : "STATEMENT"),
              Datum(KeywordOf(call->event)),
              Datum(static_cast<int64_t>(OidOf(table))),
              Datum(table.name),
              Datum(table.name),
              Datum(table.schema),
              Datum(count),
              count == 0 ? Datum() : Datum(AsVector(std::move(arguments)))};
  }
  for (Slot slot = 0; slot < values.size(); ++slot) {
    RETURN_IF_ERROR(variables->Give(slot, types[slot], std::move(values[slot])));
  }
  return absl::OkStatus();
}

// Without `arguments`, all parameters are null.
absl::Status GiveParameters(const Program& program, const Function& function, Row arguments,
                            const TriggerCall* trigger, Variables* variables) {
  const Routine& routine = *function.routine;
  if (routine.result == pseudo_type::kTrigger) {
    RETURN_IF_ERROR(GiveTriggerVariables(trigger, variables));
  }
  const std::vector<Type> types = ParameterTypesOf(function);
  auto argument = arguments.begin();
  for (Slot slot = 0; slot < types.size(); ++slot) {
    const bool is_given = routine.parameters[slot].is_input() && argument != arguments.end();
    RETURN_IF_ERROR(
        variables->Give(slot, types[slot], is_given ? std::move(*argument++) : Datum()));
  }
  RETURN_IF_ERROR(variables->Give(program.zero, function.result, Datum()));
  return variables->Give(program.result.slot, function.result, Datum());
}

// Resolves the types of all variables.
absl::Status CheckDeclarations(const Compiled& compiled, Variables* variables) {
  RETURN_IF_ERROR(variables->UseCatalogOfFrame());
  for (const Instruction& instruction : compiled.program->instructions) {
    const auto* const declare = std::get_if<Declare>(&instruction.operation);
    if (declare == nullptr) continue;
    RETURN_IF_ERROR(WithContext(variables->Declare({.slot = declare->slot, .has_default = true}),
                                CompilationContext(compiled.name, instruction.place.line)));
  }
  return absl::OkStatus();
}

// Makes the position of a syntax error refer to the client's statement, if that quotes the body.
absl::Status InStatementOf(const Frame& frame, absl::Status error) {
  if (error.ok()) return error;
  ErrorReport report = ReportOf(error);
  const size_t offset = frame.statement().statement->text.find(report.query);
  if (report.query.empty() || offset == std::string::npos) return error;
  report.position += static_cast<int>(offset);
  report.query.clear();
  return SqlError(std::move(report));
}

Task<absl::StatusOr<Datum>> RunInBlock(Machine* machine, Frame* frame) {
  const bool alone = !frame->block().open();
  frame->block().Open(/*is_explicit=*/false, frame->session().DefaultOptions());
  CO_ASSIGN_OR_RETURN(Datum result, co_await machine->Run());
  if (alone) CO_RETURN_IF_ERROR(co_await CommitBlock(frame));
  co_return result;
}

Task<absl::StatusOr<Datum>> Start(Machine* machine, Frame* frame) {
  return frame->transaction() != nullptr ? machine->Run() : RunInBlock(machine, frame);
}

}  // namespace

Interpreter::Interpreter(Portals* portals)
    : session_(std::make_shared<MachineSession>(MachineSession{.portals = portals})) {}

// --- Routines ---

absl::Status Interpreter::Check(Frame* frame, const Function& function) {
  const Routine& routine = *function.routine;
  std::vector<ErrorReport> shadows;
  const absl::StatusOr<CompiledPtr> compiled =
      CompileFor(*frame, routine, routine.name, "", /*may_end_transaction=*/false, &shadows);
  RETURN_IF_ERROR(InStatementOf(*frame, compiled.status()));
  for (ErrorReport& shadow : shadows) {
    const absl::Status checked = ReportExtraCheck(*frame, "shadowed_variables", std::move(shadow));
    if (!checked.ok()) return InStatementOf(*frame, InQuery(checked, routine.source, ""));
  }
  const Program& program = *(*compiled)->program;
  Variables variables(&program, frame);
  RETURN_IF_ERROR(GiveParameters(program, function, {}, nullptr, &variables));
  return CheckDeclarations(**compiled, &variables);
}

absl::StatusOr<Interpreter::CompiledPtr> Interpreter::Find(const Frame& frame,
                                                           const Function& function,
                                                           TableId table) {
  const Routine& routine = *function.routine;
  const std::pair key(routine.id, table);
  const auto found = programs_.find(key);
  if (found != programs_.end() && IsCompiledFrom(*found->second, routine)) return found->second;
  const bool may_end_transaction = routine.form == Routine::Form::kProcedure &&
                                   !routine.security_definer && routine.settings.empty();
  const Datum oid(static_cast<int64_t>(function.oid));
  ASSIGN_OR_RETURN(
      CompiledPtr compiled,
      CompileFor(frame, routine, routine.name, ToText({TypeId::kRegprocedure}, oid, frame.format()),
                 may_end_transaction));
  if (programs_.size() >= kProgramsMax) programs_.clear();
  return programs_[key] = std::move(compiled);
}

absl::StatusOr<bool> Interpreter::ControlsSession(const Frame& frame, const Function& procedure) {
  ASSIGN_OR_RETURN(const CompiledPtr compiled, Find(frame, procedure, TableId()));
  return compiled->program->controls_session;
}

Task<absl::StatusOr<Datum>> Interpreter::RunBody(Frame* frame, RoutineCall* call) {
  const Function& function = *call->function;
  const bool is_trigger = function.routine->result == pseudo_type::kTrigger;
  const TriggerCall* const trigger = is_trigger ? frame->trigger() : nullptr;
  if (is_trigger && trigger == nullptr) {
    co_return SqlError(sqlstate::kFeatureNotSupported,
                       "trigger functions can only be called as triggers");
  }
  CO_ASSIGN_OR_RETURN(const CompiledPtr compiled,
                      Find(*frame, function, is_trigger ? trigger->table->id : TableId()));
  Machine machine(compiled.get(), frame, session_.get(), function.result);
  CO_RETURN_IF_ERROR(GiveParameters(*compiled->program, function, std::move(call->arguments),
                                    trigger, &machine.variables()));
  co_return co_await Start(&machine, frame);
}

// --- DO ---

Task<absl::Status> Interpreter::RunDo(Frame* frame, ResultSink* sink) {
  RoutineBody body{.source = frame->node<syntax::Do>().body};
  const absl::StatusOr<CompiledPtr> block =
      CompileFor(*frame, body, kNameOfDoBlock, kNameOfDoBlock, /*may_end_transaction=*/true);
  CO_RETURN_IF_ERROR(InStatementOf(*frame, block.status()));
  if ((*block)->program->controls_session) {
    CO_RETURN_IF_ERROR(co_await RunDoBlock(*block, frame, sink));
  } else {
    // The client sees nothing before the end, so one step can be repeated whatever it then reads.
    BlockStep step{.work = std::bind_front(&Interpreter::RunDoBlock, this, *block),
                   .statement = &frame->statement()};
    CO_RETURN_IF_ERROR(co_await Transact(frame, std::move(step), /*writes=*/true, sink));
  }
  co_return co_await sink->Complete("DO");
}

Task<absl::Status> Interpreter::RunDoBlock(CompiledPtr block, Frame* frame, ResultSink*) {
  CO_RETURN_IF_ERROR(co_await SettleRights(frame));
  CO_RETURN_IF_ERROR(Rights(frame->catalog())
                         .Require(BuiltInSecurable(frame->catalog(), AclKind::kLanguage, "plpgsql"),
                                  privilege::kUsage));
  Machine machine(block.get(), frame, session_.get(), {TypeId::kVoid});
  CO_RETURN_IF_ERROR(CheckDeclarations(*block, &machine.variables()));
  co_return (co_await Start(&machine, frame)).status();
}

}  // namespace sql::plpgsql
