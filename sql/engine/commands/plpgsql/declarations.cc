#include "sql/engine/commands/plpgsql/declarations.h"

#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/syntax/parse.h"

namespace sql::plpgsql {
namespace {

TypeSource ReadCopiedType(Compilation* out) {
  TokenReader& in = out->in;
  syntax::Name name;
  do {
    name.push_back(in.Take().text);
  } while (in.Accept("."));
  in.Expect("%");
  if (in.Take().Is("rowtype")) return RowType{std::move(name)};
  const std::optional<Compilation::Found> found = out->Find(name);
  if (found && found->parts == name.size()) return VariableType{found->slot};
  if (name.size() == 1) return RowType{std::move(name)};
  return ColumnType{std::move(name)};
}

TypeSource ReadType(Compilation* out) {
  TokenReader& in = out->in;
  size_t after_name = 1;
  while (in.Sees({"."}, after_name)) after_name += 2;
  if (in.Sees({"%"}, after_name) && in.Sees({"type", "rowtype"}, after_name + 1)) {
    return ReadCopiedType(out);
  }
  const Token& first = in.Peek();
  const std::string text = in.TextOf(in.TakeUntil(
      {";", "collate", "not", "=", ":=", "default", ",", ")"}, "data type declaration"));
  const absl::StatusOr<syntax::ExpressionPtr> parsed = syntax::ParseExpression("NULL::" + text);
  const auto* const cast = parsed.ok() ? std::get_if<syntax::Cast>(&(*parsed)->node) : nullptr;
  if (cast == nullptr || !std::holds_alternative<syntax::Literal>(cast->operand->node)) {
    ErrorReport report{sqlstate::kSyntaxError, absl::StrCat("invalid type name \"", text, "\"")};
    if (!parsed.ok()) report = ReportOf(parsed.status());
    report.position = static_cast<int>(first.begin);
    in.Fail(SqlError(std::move(report)));
    return kUnknownType;
  }
  syntax::TypeName type = cast->type;
  type.position = -1;
  if (type.name.back() == "record" && !type.array) return kRecordType;
  return type;
}

std::string TakeNewName(Compilation* out) {
  const int position = static_cast<int>(out->in.Peek().begin);
  std::string name = out->in.TakeName();
  if (out->Find({name})) {
    out->shadows.push_back(
        {.sqlstate = sqlstate::kDuplicateAlias,
         .message = absl::StrCat("variable \"", name, "\" shadows a previously defined variable"),
         .position = position});
  }
  return name;
}

void DeclareAlias(const std::string& name, Compilation* out) {
  out->in.Expect("for");
  const int position = static_cast<int>(out->in.Peek().begin);
  const syntax::Name other = out->in.TakeQualifiedName();
  const std::optional<Compilation::Found> found = out->Find(other);
  if (found && found->parts == other.size()) return out->AddName(name, found->slot);
  out->in.Fail(SqlError(sqlstate::kUndefinedObject,
                        absl::StrCat("variable \"", absl::StrJoin(other, "."), "\" does not exist"),
                        position));
}

void DeclareCursor(const std::string& name, Compilation* out) {
  TokenReader& in = out->in;
  BoundCursor cursor{.scroll = !in.Accept("no")};
  in.Accept("scroll");
  in.Expect("cursor");
  out->levels.push_back({.label = name});
  if (in.Accept("(")) {
    do {
      Variable argument{.name = TakeNewName(out), .type = ReadType(out), .line = out->place.line};
      cursor.arguments.push_back(out->AddVariable(std::move(argument)));
      out->Emit(Declare{.slot = cursor.arguments.back(), .has_default = true});
    } while (in.Accept(","));
    in.Expect(")");
  }
  if (!in.Accept("is")) in.Expect("for");
  cursor.query = out->ReadQuery({";"});
  out->levels.pop_back();
  const Slot slot = out->AddVariable({.name = name, .type = kCursorType});
  out->cursors.emplace(slot, std::move(cursor));
  out->Emit(Declare{.slot = slot, .value = Datum(name)});
}

void DeclareVariable(const std::string& name, Compilation* out) {
  TokenReader& in = out->in;
  Variable variable{.name = name, .constant = in.Accept("constant"), .line = out->place.line};
  variable.type = ReadType(out);
  if (in.Accept("collate")) variable.collation = in.TakeQualifiedName();
  variable.not_null = in.Accept("not");
  if (variable.not_null) in.Expect("null");
  // The default does not see the variable itself.
  std::optional<Sql> value;
  if (in.Accept(":=") || in.Accept("=") || in.Accept("default")) value = out->ReadExpression({";"});
  if (variable.not_null && !value) {
    in.Fail(SqlError(sqlstate::kNullNotAllowed,
                     absl::StrCat("variable \"", name,
                                  "\" must have a default value, since it's declared NOT NULL"),
                     static_cast<int>(in.Peek().begin)));
  }
  const Slot slot = out->AddVariable(std::move(variable));
  out->Emit(Declare{.slot = slot, .has_default = value.has_value()});
  if (value) out->Emit(Compute{*std::move(value), {slot}});
}

}  // namespace

void CompileDeclarations(Compilation* out) {
  TokenReader& in = out->in;
  while (!in.at_end() && !in.Sees({"begin"})) {
    if (in.Accept("declare")) continue;
    if (in.Sees({"<<"}))
      in.Reject("block label must be placed before DECLARE, not after", in.Peek());
    if (out->levels.back().names.contains(in.Peek().text)) in.RejectNext("duplicate declaration");
    out->place = {in.Peek().line, "during statement block local variable initialization"};
    const std::string name = TakeNewName(out);
    if (in.Accept("alias")) {
      DeclareAlias(name, out);
    } else if (in.Sees({"cursor", "scroll"}) || (in.Sees({"no"}) && in.Sees({"scroll"}, 1))) {
      DeclareCursor(name, out);
    } else {
      DeclareVariable(name, out);
    }
    in.Expect(";");
  }
}

}  // namespace sql::plpgsql
