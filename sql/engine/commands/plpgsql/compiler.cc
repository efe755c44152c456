// The body as a whole, and the statements that contain other statements.
#include "sql/engine/commands/plpgsql/compiler.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/commands/plpgsql/compilation.h"
#include "sql/engine/commands/plpgsql/conditions.h"
#include "sql/engine/commands/plpgsql/declarations.h"
#include "sql/engine/commands/plpgsql/simple_statements.h"
#include "sql/engine/commands/plpgsql/sql_statements.h"
#include "sql/engine/types/stack_depth.h"

namespace sql::plpgsql {
namespace {

class BlockCompiler {
 public:
  explicit BlockCompiler(Compilation* compilation) : out_(*compilation), in_(compilation->in) {}

  void Body() {
    const std::string label = ReadLabel();
    out_.place = {in_.Peek().line, ""};
    Block(label);
    in_.Accept(";");
    if (!in_.at_end()) in_.RejectNext();
  }

 private:
  using When = Jump::When;

  std::string ReadLabel() {
    if (!in_.Accept("<<")) return "";
    std::string label = in_.TakeName();
    in_.Expect(">>");
    return label;
  }

  void EndLabel(const std::string& label) {
    if (!in_.Peek().is_name()) return;
    const Token& end = in_.Take();
    if (end.text == label) return;
    in_.Reject(absl::StrCat("end label \"", end.text, "\" ",
                            label.empty() ? "specified for unlabeled block"
                                          : "differs from block's label \"" + label + "\""),
               end);
  }

  void Statements() {
    const Place outer = out_.place;
    in_.Fail(CheckStackDepth());
    while (!in_.at_end() && (IsAssignment(in_) ||
                             !in_.Sees({"end", "else", "elsif", "elseif", "exception", "when"}))) {
      in_.Fail(runtime::CheckInterrupt());
      Statement();
      in_.Expect(";");
    }
    out_.place = outer;
  }

  void Statement() {
    const std::string label = ReadLabel();
    out_.place = {in_.Peek().line, ""};
    if (in_.Sees({"declare", "begin"})) return Block(label);
    if (in_.Accept("loop")) return Repeat(label, /*conditional=*/false);
    if (in_.Accept("while")) return Repeat(label, /*conditional=*/true);
    if (in_.Accept("for")) return For(label);
    if (in_.Accept("foreach")) return Foreach(label);
    if (!label.empty()) return in_.RejectNext();
    if (in_.Accept("if")) return If();
    if (in_.Accept("case")) return Case();
    if (!CompileSimpleStatement(&out_)) CompileSqlStatement(&out_);
  }

  // --- Blocks ---

  void Block(const std::string& label) {
    const Jump exit = out_.NewJump();
    out_.levels.push_back({.label = label, .exit = exit});
    if (in_.Accept("declare")) CompileDeclarations(&out_);
    out_.place = {in_.Peek().line, "during statement block entry"};
    in_.Expect("begin");
    const size_t first = out_.program.instructions.size();
    out_.Emit(Begin{});
    ++out_.scopes;
    Statements();
    out_.place.activity = "during statement block exit";
    out_.Emit(exit);
    if (in_.Accept("exception")) {
      Begin guard = Handlers(exit);
      out_.program.instructions[first].operation = std::move(guard);
    }
    --out_.scopes;
    in_.Expect("end");
    EndLabel(label);
    out_.levels.pop_back();
    out_.Land(exit);
  }

  Begin Handlers(const Jump& exit) {
    if (!in_.Sees({"when"})) in_.RejectNext();
    out_.levels.emplace_back();
    Begin guard{
        .sqlstate = out_.AddVariable({.name = "sqlstate", .type = kTextType, .constant = true}),
        .sqlerrm = out_.AddVariable({.name = "sqlerrm", .type = kTextType, .constant = true})};
    while (in_.Accept("when")) {
      const Jump start = out_.NewJump();
      guard.handlers.push_back({Conditions(), start.to});
      in_.Expect("then");
      out_.Land(start);
      Statements();
      out_.Emit(exit);
    }
    out_.levels.pop_back();
    return guard;
  }

  std::vector<std::string> Conditions() {
    std::vector<std::string> conditions;
    do {
      if (in_.Accept(kOthers)) {
        conditions.emplace_back(kOthers);
      } else {
        for (std::string& state : ReadCondition(&in_)) conditions.push_back(std::move(state));
      }
    } while (in_.Accept("or"));
    return conditions;
  }

  // --- Choices ---

  // Compiles THEN and its statements, which run if `condition` is true.
  void Branch(Slot condition, const Jump& end) {
    const Jump skip = out_.NewJump();
    out_.EmitIf(When::kNotTrue, condition, skip);
    in_.Expect("then");
    Statements();
    if (!in_.Sees({"end"}) || !in_.Sees({"if"}, 1)) out_.Emit(end);
    out_.Land(skip);
  }

  void If() {
    out_.place.activity = "at IF";
    const Jump end = out_.NewJump();
    do {
      Branch(out_.ReadValue({"then"}, kBooleanType), end);
    } while (in_.Accept("elsif") || in_.Accept("elseif"));
    if (in_.Accept("else")) Statements();
    in_.Expect("end");
    in_.Expect("if");
    out_.Land(end);
  }

  void Case() {
    constexpr char kOperand[] = "CASE operand";
    out_.place.activity = "at CASE";
    const Jump end = out_.NewJump();
    out_.levels.emplace_back();
    const bool has_operand = !in_.Sees({"when"});
    if (has_operand) out_.AddName(kOperand, out_.ReadValue({"when"}));
    while (in_.Accept("when")) {
      const Tokens tokens = in_.TakeUntil({"then"}, "expression");
      std::string text = in_.TextOf(tokens);
      if (has_operand) text = absl::StrCat("\"", kOperand, "\" IN (", text, ")");
      const Slot condition = out_.AddTemporary(kBooleanType);
      out_.Emit(Compute{out_.MakeSql(Sql::Kind::kExpression, text, tokens), {condition}});
      Branch(condition, end);
    }
    if (in_.Accept("else")) {
      Statements();
    } else {
      out_.Emit(Fail{SqlError({.sqlstate = "20000",
                               .message = "case not found",
                               .hint = "CASE statement is missing ELSE part."})});
    }
    in_.Expect("end");
    in_.Expect("case");
    out_.levels.pop_back();
    out_.Land(end);
  }

  // --- Loops ---

  // Compiles what follows LOOP. The innermost level is that of the loop, and ends here.
  void LoopBody(const Jump& next, const Jump& exit) {
    out_.levels.back().next = next;
    out_.levels.back().exit = exit;
    Statements();
    out_.Emit(next);
    in_.Expect("end");
    in_.Expect("loop");
    EndLabel(out_.levels.back().label);
    out_.levels.pop_back();
    out_.Land(exit);
  }

  void Repeat(const std::string& label, bool conditional) {
    out_.place.activity = conditional ? "at WHILE" : "at LOOP";
    const Jump next = out_.NewJump();
    const Jump exit = out_.NewJump();
    out_.Land(next);
    if (conditional) {
      out_.EmitIf(When::kNotTrue, out_.ReadValue({"loop"}, kBooleanType), exit);
      in_.Expect("loop");
    }
    out_.levels.push_back({.label = label});
    LoopBody(next, exit);
  }

  // Compiles the rest of a loop whose scope the last instruction has opened. It assigns to `into`,
  // or else to `own`, a variable of its own.
  void Iterate(const std::string& label, Targets into, std::optional<Variable> own = {}) {
    out_.levels.push_back({.label = label});
    if (own) into.push_back({out_.AddVariable(*std::move(own))});
    const Jump exit = out_.NewJump();
    ++out_.scopes;
    const Jump next = out_.NewJump();
    out_.Land(next);
    out_.Emit(Next{std::move(into), exit.to});
    in_.Expect("loop");
    LoopBody(next, exit);
    --out_.scopes;
  }

  void For(const std::string& label) {
    // What follows IN says whether the loop declares its variable.
    const size_t targets = in_.position();
    in_.TakeUntil({"in"}, "statement");
    in_.Expect("in");
    const size_t source = in_.position();
    const std::optional<Slot> cursor = FindBoundCursor(out_);
    const bool dynamic = in_.Sees({"execute"});
    if (!cursor && !dynamic) in_.TakeUntil({"loop", ".."}, "expression");
    const bool counts = in_.Sees({".."});
    in_.Seek(targets);
    if (cursor || counts) {
      Variable own{.name = in_.TakeName(), .type = counts ? kIntegerType : kRecordType};
      if (in_.Sees({","})) {
        in_.Reject(absl::StrCat(counts ? "integer" : "cursor",
                                " FOR loop must have only one target variable"),
                   in_.Peek());
      }
      in_.Expect("in");
      out_.place.activity = counts ? "at FOR with integer loop variable" : "at FOR over cursor";
      if (counts) {
        Bounds();
      } else {
        CompileOpenBound(out_.ReadVariable().slot, /*loops=*/true, &out_);
      }
      return Iterate(label, {}, std::move(own));
    }
    if (!out_.Find({in_.Peek().text}) && !in_.Sees({"."}, 1)) {
      in_.Reject(
          "loop variable of loop over rows must be a record variable or list of scalar "
          "variables",
          in_.Peek());
    }
    Targets into = out_.ReadTargets();
    if (!in_.Sees({"in"})) in_.RejectNext();
    in_.Seek(source);
    out_.place.activity = dynamic ? "at FOR over EXECUTE statement" : "at FOR over SELECT rows";
    out_.Emit(Open{.source = ReadSource("loop", &out_),
                   .cursor = out_.AddTemporary(kCursorType),
                   .loops = true});
    Iterate(label, std::move(into));
  }

  void Bounds() {
    const bool reverse = in_.Accept("reverse");
    const Slot first = out_.ReadValue({".."}, kIntegerType);
    in_.Expect("..");
    const Slot last = out_.ReadValue({"loop", "by"}, kIntegerType);
    std::optional<Slot> step;
    if (in_.Accept("by")) step = out_.ReadValue({"loop"}, kIntegerType);
    out_.Emit(Count{first, last, step, reverse});
  }

  void Foreach(const std::string& label) {
    out_.place.activity = "at FOREACH over array";
    Targets into = out_.ReadTargets();
    size_t slice = 0;
    if (in_.Accept("slice")) {
      if (!absl::SimpleAtoi(in_.Peek().text, &slice)) in_.RejectNext();
      in_.Take();
    }
    in_.Expect("in");
    in_.Expect("array");
    out_.Emit(Traverse{out_.ReadValue({"loop"}), slice});
    Iterate(label, std::move(into));
  }

  Compilation& out_;
  TokenReader& in_;
};

void ReadOptions(CompilerOptions options, Compilation* out) {
  TokenReader& in = out->in;
  while (in.Accept("#")) {
    if (in.Accept("variable_conflict")) {
      if (!in.Sees({"error", "use_variable", "use_column"})) in.RejectNext();
      options.variable_conflict = in.Take().text;
    } else {
      in.Expect("print_strict_params");
      if (!in.Sees({"on", "off"})) in.RejectNext();
      options.print_strict_params = in.Take().Is("on");
    }
  }
  using Conflict = syntax::VariableUse::Conflict;
  if (options.variable_conflict == "use_variable") out->conflict = Conflict::kUseVariable;
  if (options.variable_conflict == "use_column") out->conflict = Conflict::kUseColumn;
  out->program.prints_strict_parameters = options.print_strict_params;
}

// Declares the variables that the body has from the start.
void DeclareParameters(Compilation* out) {
  const RoutineBody& routine = out->routine;
  Program& program = out->program;
  if (routine.result == pseudo_type::kTrigger) {
    if (!routine.parameters.empty()) {
      out->in.Fail(SqlError({.sqlstate = "42P13",
                             .message = "trigger functions cannot have declared arguments",
                             .hint = "The arguments of the trigger can be accessed through "
                                     "TG_NARGS and TG_ARGV instead."}));
    }
    for (const char* const name : kTriggerVariables) out->AddVariable({.name = name});
  }
  for (const RoutineBody::Parameter& parameter : routine.parameters) {
    const std::string number = absl::StrCat("$", program.variables.size() + 1);
    if (out->Find({parameter.name})) {
      out->in.Fail(SqlError(
          "42P13", absl::StrCat("parameter name \"", parameter.name, "\" used more than once")));
    }
    const Slot slot = out->AddVariable({.name = parameter.name.empty() ? number : parameter.name});
    out->AddName(number, slot);
    if (parameter.is_output()) program.outputs.push_back(slot);
  }
  program.found = out->AddVariable({.name = "found", .type = kBooleanType});
  program.returned = out->AddTemporary();
  program.result.slot = out->AddTemporary();
  program.zero = out->AddVariable({.name = IsPolymorphic(routine.result) ? "$0" : ""});
}

}  // namespace

absl::StatusOr<std::shared_ptr<const Program>> Compile(const RoutineBody& routine,
                                                       const std::string& name,
                                                       const CompilerOptions& options) {
  Compilation out(routine);
  out.levels.push_back({.label = name});
  DeclareParameters(&out);
  out.to_end = out.NewJump();
  ReadOptions(options, &out);
  BlockCompiler(&out).Body();
  if (!out.in.status().ok()) {
    return InQuery(out.in.status(), routine.source, CompilationContext(name, out.in.error_line()));
  }
  if (options.shadows != nullptr) *options.shadows = std::move(out.shadows);
  const bool has_value = routine.result != pseudo_type::kVoid && !routine.returns_set;
  out.place = {};
  if (has_value && out.program.outputs.empty()) {
    const bool is_trigger = routine.result == pseudo_type::kTrigger;
    out.Emit(Fail{SqlError(
        "2F005", absl::StrCat("control reached end of ",
                              is_trigger ? "trigger procedure" : "function", " without RETURN"))});
  }
  out.Land(out.to_end);
  out.place.activity = "while casting return value to function's return type";
  if (has_value) out.Emit(MakeResult{});
  return std::make_shared<const Program>(std::move(out.program));
}

std::string CompilationContext(const std::string& name, int line) {
  return absl::StrCat("compilation of PL/pgSQL function \"", name, "\" near line ", line);
}

}  // namespace sql::plpgsql
