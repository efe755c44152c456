#include "sql/engine/commands/plpgsql/simple_statements.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/commands/plpgsql/conditions.h"
#include "sql/engine/commands/plpgsql/sql_statements.h"

namespace sql::plpgsql {
namespace {

// A field of an error, with its names in RAISE ... USING and in GET STACKED DIAGNOSTICS.
struct NamedField {
  ReportField field;
  absl::string_view option;
  absl::string_view item;
};
constexpr NamedField kNamedFields[] = {
    {&ErrorReport::sqlstate, "errcode", "returned_sqlstate"},
    {&ErrorReport::message, "message", "message_text"},
    {&ErrorReport::detail, "detail", "pg_exception_detail"},
    {&ErrorReport::hint, "hint", "pg_exception_hint"},
    {&ErrorReport::column, "column", "column_name"},
    {&ErrorReport::constraint, "constraint", "constraint_name"},
    {&ErrorReport::data_type, "datatype", "pg_datatype_name"},
    {&ErrorReport::table, "table", "table_name"},
    {&ErrorReport::schema, "schema", "schema_name"},
    {&ErrorReport::context, "", "pg_exception_context"},
};

// Returns null if the next token is not the name of a field.
ReportField FindField(const TokenReader& in, absl::string_view NamedField::* name) {
  const auto* const found = std::ranges::find(kNamedFields, in.Peek().text, name);
  return found == std::end(kNamedFields) || in.at_end() ? nullptr : found->field;
}

void ExpectEquals(TokenReader* in) {
  if (!in->Accept(":=")) in->Expect("=");
}

bool SeesUntypedBound(const TokenReader& in) {
  return (in.Peek().kind == Token::Kind::kString || in.Sees({"null"})) && in.Sees({"]", ":"}, 1);
}

Target::Part ReadSubscript(Compilation* out) {
  TokenReader& in = out->in;
  Target::Part part{.untyped_upper = SeesUntypedBound(in)};
  if (!in.Sees({":"})) part.upper = out->ReadValue({"]", ":"});
  part.slice = in.Accept(":");
  if (part.slice) {
    part.lower = std::exchange(part.upper, std::nullopt);
    part.untyped_lower = std::exchange(part.untyped_upper, SeesUntypedBound(in));
    if (!in.Sees({"]"})) part.upper = out->ReadValue({"]"});
  }
  in.Expect("]");
  return part;
}

// Returns the first operand if the query is nothing but `a || x`, or a call of a function that does
// the same for arrays.
const syntax::Expression* AppendedTo(const syntax::Select& query) {
  if (query.items.size() != 1 || !query.from.empty() || query.where != nullptr ||
      query.has_group_by() || query.having != nullptr || !query.order_by.empty() ||
      query.distinct) {
    return nullptr;
  }
  const auto& node = query.items.front().expression->node;
  if (const auto* const operation = std::get_if<syntax::Operator>(&node))
    return operation->name == "||" ? operation->left.get() : nullptr;
  const auto* const call = std::get_if<syntax::FunctionCall>(&node);
  const bool appends = call != nullptr && call->name.size() == 1 && call->arguments.size() == 2 &&
                       std::ranges::count(kAppendingFunctions, call->name.front()) > 0;
  return appends ? call->arguments.front().get() : nullptr;
}

// Sets Compute::head if the assignment appends to its target.
void SeparateHead(Compute* compute, Compilation* out) {
  Sql& sql = compute->sql;
  if (sql.parsed == nullptr || !compute->target.path.empty()) return;
  const syntax::Expression* const first =
      AppendedTo(std::get<syntax::Select>(sql.parsed->statement().node));
  const auto* const name =
      first != nullptr ? std::get_if<syntax::ColumnName>(&first->node) : nullptr;
  if (name == nullptr || name->variable.parameter == 0 ||
      name->variable.parts != name->name.size() ||
      sql.parameters[static_cast<size_t>(name->variable.parameter) - 1] != compute->target.slot) {
    return;
  }
  compute->head = out->AddTemporary(kUnknownType);
  sql.parameters.push_back(*compute->head);
  // Nothing else has seen the tree yet.
  const_cast<syntax::ColumnName*>(name)->variable.parameter =
      static_cast<int>(sql.parameters.size());
}

void CompileAssignment(Compilation* out) {
  TokenReader& in = out->in;
  out->place.activity = "at assignment";
  const size_t start = in.position();
  Target target = out->ReadTarget();
  while (in.Sees({"[", "."})) {
    target.path.push_back(in.Take().Is("[") ? ReadSubscript(out)
                                            : Target::Part{.field = in.Take().text});
  }
  ExpectEquals(&in);
  const Tokens value = in.TakeUntil({";"}, "expression");
  Compute compute{out->MakeSql(Sql::Kind::kAssignment, in.TextOf(value), value, in.Since(start)),
                  std::move(target)};
  SeparateHead(&compute, out);
  out->Emit(std::move(compute));
}

void CompileExit(Compilation* out) {
  TokenReader& in = out->in;
  const Token& keyword = in.Take();
  const bool exits = keyword.Is("exit");
  out->place.activity = exits ? "at EXIT" : "at CONTINUE";
  const std::string label = in.Peek().is_name() ? in.Take().text : "";
  const auto level = std::find_if(out->levels.rbegin(), out->levels.rend(), [&](const Level& one) {
    return label.empty() ? one.next.has_value() : one.label == label && one.exit.has_value();
  });
  if (level == out->levels.rend()) {
    return in.Reject(!label.empty()
                         ? "there is no label \"" + label +
                               "\" attached to any block or loop enclosing this statement"
                     : exits ? "EXIT cannot be used outside a loop, unless it has a label"
                             : "CONTINUE cannot be used outside a loop",
                     keyword);
  }
  const std::optional<Jump> jump = exits ? level->exit : level->next;
  if (!jump) {
    return in.Reject("block label \"" + label + "\" cannot be used in CONTINUE", keyword);
  }
  if (!in.Accept("when")) return out->Emit(*jump);
  out->EmitIf(Jump::When::kTrue, out->ReadValue({";"}, kBooleanType), *jump);
}

// --- RETURN ---

void RefuseOperand(absl::string_view message, TokenReader* in, const char* hint = "",
                   const char* state = sqlstate::kDatatypeMismatch) {
  if (in->Sees({";"})) return;
  in->Fail(SqlError({.sqlstate = state,
                     .message = std::string(message),
                     .hint = hint,
                     .position = static_cast<int>(in->Peek().begin)}));
}

void CompileReturnOfRows(Compilation* out) {
  TokenReader& in = out->in;
  const bool is_query = in.Peek().Is("query");
  if (!out->routine.returns_set) {
    RefuseOperand(
        absl::StrCat("cannot use RETURN ", is_query ? "QUERY" : "NEXT", " in a non-SETOF function"),
        &in);
  }
  in.Take();
  out->place.activity = is_query ? "at RETURN QUERY" : "at RETURN NEXT";
  if (is_query) return out->Emit(Run{ReadSource(";", out), Run::Use::kReturnQuery});
  if (out->program.outputs.empty()) {
    out->Emit(Compute{out->ReadExpression({";"}), {out->program.returned}});
  }
  RefuseOperand("RETURN NEXT cannot have a parameter in function with OUT parameters", &in);
  out->Emit(MakeResult{});
  out->Emit(AddResult{});
}

void CompileReturn(Compilation* out) {
  TokenReader& in = out->in;
  const RoutineBody& routine = out->routine;
  // These two words may also begin an expression with a variable.
  if (in.Sees({"next", "query"}) && (routine.returns_set || !out->Find({in.Peek().text}))) {
    return CompileReturnOfRows(out);
  }
  out->place.activity = "at RETURN";
  if (routine.returns_set) {
    RefuseOperand("RETURN cannot have a parameter in function returning set", &in,
                  "Use RETURN NEXT or RETURN QUERY.");
  } else if (routine.result == pseudo_type::kVoid &&
             routine.form == RoutineBody::Form::kProcedure) {
    RefuseOperand("RETURN cannot have a parameter in a procedure", &in, "", sqlstate::kSyntaxError);
  } else if (routine.result == pseudo_type::kVoid) {
    RefuseOperand("RETURN cannot have a parameter in function returning void", &in);
  } else if (!out->program.outputs.empty()) {
    RefuseOperand("RETURN cannot have a parameter in function with OUT parameters", &in);
  } else {
    out->Emit(Compute{out->ReadExpression({";"}), {out->program.returned}});
  }
  out->Emit(out->to_end);
}

// --- RAISE and ASSERT ---

void ReadMessage(Raise* raise, Compilation* out) {
  TokenReader& in = out->in;
  const std::string format = in.TakeString();
  raise->format.emplace_back();
  for (size_t i = 0; i < format.size(); ++i) {
    if (format[i] == '%' && format[i + 1] != '%') {
      raise->format.emplace_back();
    } else {
      raise->format.back().push_back(format[i]);
      if (format[i] == '%') ++i;
    }
  }
  while (in.Accept(",")) raise->arguments.push_back(out->ReadValue({";", ",", "using"}));
  const size_t expected = raise->format.size() - 1;
  if (raise->arguments.size() == expected) return;
  in.Fail(SqlError(sqlstate::kSyntaxError,
                   absl::StrCat("too ", raise->arguments.size() < expected ? "few" : "many",
                                " parameters specified for RAISE")));
}

void ReadRaiseOptions(Raise* raise, Compilation* out) {
  TokenReader& in = out->in;
  do {
    const ReportField field = FindField(in, &NamedField::option);
    if (field == nullptr) return in.RejectNext("unrecognized RAISE statement option");
    const std::string name = absl::AsciiStrToUpper(in.Take().text);
    ExpectEquals(&in);
    const Slot value = out->ReadValue({";", ","});
    if (std::ranges::count(raise->options, field, &Raise::Option::field) > 0 ||
        (field == &ErrorReport::sqlstate && !raise->report.sqlstate.empty()) ||
        (field == &ErrorReport::message && !raise->format.empty())) {
      out->Emit(Fail{SqlError(sqlstate::kSyntaxError, "RAISE option already specified: " + name)});
    }
    raise->options.push_back({field, value});
  } while (in.Accept(","));
}

void CompileRaise(Compilation* out) {
  TokenReader& in = out->in;
  out->place.activity = "at RAISE";
  if (in.Sees({";"})) return out->Emit(Reraise{});
  Raise raise;
  if (in.Sees({"debug", "log", "info", "notice", "warning"})) {
    raise.report.severity = absl::AsciiStrToUpper(in.Take().text);
  } else {
    in.Accept("exception");
  }
  if (in.Peek().kind == Token::Kind::kString) {
    ReadMessage(&raise, out);
  } else if (!in.Sees({"using"})) {
    const std::string name = in.Peek().text;
    raise.report.sqlstate = ReadCondition(&in).front();
    raise.report.message = name == "sqlstate" ? raise.report.sqlstate : name;
  }
  if (in.Accept("using")) ReadRaiseOptions(&raise, out);
  out->Emit(std::move(raise));
}

void CompileAssert(Compilation* out) {
  out->place.activity = "at ASSERT";
  const Jump end = out->NewJump();
  out->EmitIf(Jump::When::kAssertsAreOff, 0, end);
  out->EmitIf(Jump::When::kTrue, out->ReadValue({";", ","}, kBooleanType), end);
  Raise raise{.report = {kAssertFailure, "assertion failed"}, .ignores_null_options = true};
  if (out->in.Accept(",")) raise.options.push_back({&ErrorReport::message, out->ReadValue({";"})});
  out->Emit(std::move(raise));
  out->Land(end);
}

void CompileDiagnostics(Compilation* out) {
  using Item = Diagnose::Item;
  TokenReader& in = out->in;
  const bool stacked = in.Accept("stacked");
  if (!stacked) in.Accept("current");
  in.Expect("diagnostics");
  out->place.activity = stacked ? "at GET STACKED DIAGNOSTICS" : "at GET DIAGNOSTICS";
  do {
    Target target = out->ReadTarget();
    ExpectEquals(&in);
    const ReportField field = FindField(in, &NamedField::item);
    if (field == nullptr && !in.Sees({"row_count", "pg_context"})) {
      return in.RejectNext("unrecognized GET DIAGNOSTICS item");
    }
    const Token& name = in.Take();
    const Item item = field != nullptr       ? Item::kOfError
                      : name.Is("row_count") ? Item::kRowCount
                                             : Item::kContext;
    if (item == (stacked ? Item::kRowCount : Item::kOfError)) {
      in.Reject(
          absl::StrCat("diagnostics item ", absl::AsciiStrToUpper(name.text),
                       " is not allowed in GET ", stacked ? "STACKED" : "CURRENT", " DIAGNOSTICS"),
          name);
    }
    out->Emit(Diagnose{std::move(target), item, field});
  } while (in.Accept(","));
}

}  // namespace

bool IsAssignment(const TokenReader& in) {
  return in.Peek().is_name() && in.Sees({":=", "=", "[", "."}, 1);
}

bool CompileSimpleStatement(Compilation* out) {
  TokenReader& in = out->in;
  if (IsAssignment(in)) {
    CompileAssignment(out);
  } else if (in.Sees({"exit", "continue"})) {
    CompileExit(out);
  } else if (in.Accept("return")) {
    CompileReturn(out);
  } else if (in.Accept("raise")) {
    CompileRaise(out);
  } else if (in.Accept("assert")) {
    CompileAssert(out);
  } else if (in.Accept("get")) {
    CompileDiagnostics(out);
  } else {
    return in.Accept("null");
  }
  return true;
}

std::vector<std::string> ReadCondition(TokenReader* in) {
  if (in->Accept("sqlstate")) {
    const size_t position = in->position();
    std::string state = in->TakeString();
    if (!IsSqlstate(state)) {
      in->Seek(position);
      in->RejectNext("invalid SQLSTATE code");
    }
    return {std::move(state)};
  }
  absl::StatusOr<std::vector<std::string>> states = SqlstatesNamed(in->TakeName());
  if (states.ok()) return *std::move(states);
  in->Fail(states.status());
  return {kRaiseException};
}

}  // namespace sql::plpgsql
