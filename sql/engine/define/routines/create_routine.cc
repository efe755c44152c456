// CREATE FUNCTION and CREATE PROCEDURE.
#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/objects/system_row_type.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/extension_members.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/routines/routine_names.h"
#include "sql/engine/define/routines/routines.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/expression/routine_text.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/definitions/definition_level.h"
#include "sql/engine/plan/definitions/sql_body.h"
#include "sql/engine/print/names.h"
#include "sql/engine/types/standard_domains.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {
namespace {

using RoutineMode = Routine::Parameter::Mode;

constexpr size_t kRoutineArgumentsMax = 100;

template <typename... Pieces>
absl::Status InvalidRoutine(const Pieces&... pieces) {
  return Error(sqlstate::kInvalidFunctionDefinition, pieces...);
}

absl::StatusOr<Routine::Language> FindLanguage(const std::string& name) {
  if (name == "sql") return Routine::Language::kSql;
  if (name == "plpgsql") return Routine::Language::kPlpgsql;
  if (name == "c" || name == "internal" || name.starts_with("pl"))
    return NotSupported("the language " + name);
  return Error(sqlstate::kUndefinedObject, "language ", Quoted(name), " does not exist");
}

// Schemas declare the C function of unaccent() again, in order to have an IMMUTABLE one.
bool NamesUnaccentInC(const syntax::CreateRoutine& written) {
  return written.language == "c" && written.link_symbol == "unaccent_dict" &&
         (written.source == "$libdir/unaccent" || written.source == "unaccent");
}

// Such a declaration becomes a function in SQL.
absl::Status DefineLanguage(const syntax::CreateRoutine& written, const Editor& editor,
                            RoutineBody* body) {
  if (written.language == "c")
    RETURN_IF_ERROR(editor.rights().RequireSuperuser("create a function in the language c"));
  const ExtensionDefinition* const unaccent = CreatedExtension(editor.catalog(), "unaccent");
  if (unaccent != nullptr && NamesUnaccentInC(written)) {
    body->language = Routine::Language::kSql;
    body->source = absl::StrCat("SELECT ", QuoteQualified(unaccent->schema, "unaccent"),
                                written.parameters.size() == 1 ? "($1)" : "($1, $2)");
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(body->language, FindLanguage(written.language));
  return editor.rights().Require(
      BuiltInSecurable(editor.catalog(), AclKind::kLanguage, written.language), privilege::kUsage);
}

// Refuses the pseudo-types that the language has no values for.
absl::Status CheckTypeInLanguage(const Editor& editor, const RoutineBody& body, uint32_t type,
                                 bool is_result) {
  const bool is_sql = body.language == Routine::Language::kSql;
  const bool refused = type == pseudo_type::kVoid     ? !is_result
                       : type == pseudo_type::kRecord ? !is_result && is_sql
                       : type == pseudo_type::kTrigger
                           ? !is_result || is_sql
                           : FindSignatureType(type) != nullptr && !IsPolymorphic(type);
  if (!refused) return absl::OkStatus();
  const std::string name = DeclaredTypeName(editor.catalog(), type);
  if (is_sql)
    return InvalidRoutine("SQL functions cannot ", is_result ? "return" : "have arguments of",
                          " type ", name);
  if (body.form == Routine::Form::kAggregate) return NotSupported("an aggregate of type " + name);
  return Error(sqlstate::kFeatureNotSupported, "PL/pgSQL functions cannot ",
               is_result ? "return" : "accept", " type ", name);
}

absl::StatusOr<uint32_t> DeclareRoutineType(const syntax::RoutineType& written, Editor* editor) {
  ASSIGN_OR_RETURN(const uint32_t type, ResolveRoutineType(*editor, written));
  if (written.of_column) {
    editor->Notice(absl::StrCat("type reference ", absl::StrJoin(written.type.name, "."),
                                "%TYPE converted to ", DeclaredTypeName(editor->catalog(), type)));
  }
  return type;
}

absl::StatusOr<Definition> DefineParameterDefault(const Editor& editor, const std::string& text,
                                                  const Type& type) {
  ASSIGN_OR_RETURN(const StoredExpression plain,
                   StoreExpression(editor, text, nullptr, kUnknownType));
  const Type& given = plain.bound->type;
  const bool may_be_literal = given == kTextType && As<Constant>(plain.bound) != nullptr;
  if (type == kUnknownType) return plain.definition;
  if (!may_be_literal &&
      !Binding(editor.catalog(), {}).resolver().Converts(given, type, CastContext::kAssignment)) {
    return Error(sqlstate::kDatatypeMismatch, "argument of DEFAULT must be type ", KindName(type),
                 ", not type ", KindName(given));
  }
  ASSIGN_OR_RETURN(StoredExpression converted, StoreExpression(editor, text, nullptr, type));
  return std::move(converted.definition);
}

// Checks a parameter against one that precedes it.
absl::Status CheckParameterOrder(const Routine::Parameter& earlier, const Routine::Parameter& later,
                                 bool of_procedure) {
  if (earlier.mode == RoutineMode::kVariadic && later.is_input())
    return InvalidRoutine("VARIADIC parameter must be the last input parameter");
  if (earlier.mode == RoutineMode::kVariadic && of_procedure)
    return InvalidRoutine("VARIADIC parameter must be the last parameter");
  if (!later.name.empty() && earlier.name == later.name &&
      ((earlier.is_input() && later.is_input()) || (earlier.is_output() && later.is_output()))) {
    return InvalidRoutine("parameter name ", Quoted(later.name), " used more than once");
  }
  if (earlier.default_value.empty() || !later.default_value.empty()) return absl::OkStatus();
  if (later.is_input())
    return InvalidRoutine(
        "input parameters after one with a default value must also have defaults");
  return of_procedure ? InvalidRoutine(
                            "procedure OUT parameters cannot appear after one with a default value")
                      : absl::OkStatus();
}

absl::Status DefineResult(const syntax::CreateRoutine& written, Editor* editor, RoutineBody* body) {
  std::vector<uint32_t> outputs;
  for (const Routine::Parameter& parameter : body->parameters) {
    if (parameter.is_output()) outputs.push_back(parameter.type);
  }
  const bool procedure = body->form == Routine::Form::kProcedure;
  if (!outputs.empty())
    body->result = outputs.size() == 1 && !procedure ? outputs[0] : pseudo_type::kRecord;
  if (written.result) {
    ASSIGN_OR_RETURN(const uint32_t declared, DeclareRoutineType(*written.result, editor));
    if (!outputs.empty() && declared != body->result) {
      return InvalidRoutine("function result type must be ",
                            DeclaredTypeName(editor->catalog(), body->result),
                            " because of OUT parameters");
    }
    body->result = declared;
  } else if (outputs.empty() && !procedure) {
    return InvalidRoutine("function result type must be specified");
  }
  outputs.push_back(body->result);
  for (const uint32_t type : outputs)
    RETURN_IF_ERROR(CheckDetermined(*editor, *body, type, "result"));
  if (body->result == pseudo_type::kTrigger && body->language == Routine::Language::kPlpgsql &&
      !body->parameters.empty()) {
    return SqlError(
        {.sqlstate = sqlstate::kInvalidFunctionDefinition,
         .message = "trigger functions cannot have declared arguments",
         .hint =
             "The arguments of the trigger can be accessed through TG_NARGS and TG_ARGV instead."});
  }
  return CheckTypeInLanguage(*editor, *body, body->result, /*is_result=*/true);
}

// Below level 3, it first tries the former types, as a view does.
absl::StatusOr<Definition> ResolveWithTypesOfLevel(const DefinitionSource& source,
                                                   const Routine& routine,
                                                   const syntax::BodyStatement& statement) {
  if (source.former_types == DefinitionSource::FormerTypes::kIfPossible) {
    DefinitionSource former = source;
    former.former_types = DefinitionSource::FormerTypes::kOnly;
    if (auto resolved = ResolveBodyStatement(former, routine, statement); resolved.ok())
      return resolved;
  }
  return ResolveBodyStatement(source, routine, statement);
}

absl::Status DefineStatements(const syntax::CreateRoutine& written, Editor* editor,
                              RoutineBody* body) {
  const Routine named{{.id = {}, .name = written.name.back(), .kind = Object::Kind::kRoutine},
                      *body};
  DefinitionSource source = SourceOf(*editor);
  for (const uint32_t type : named.InputTypes()) {
    if (IsPolymorphic(type))
      return InvalidRoutine(
          "SQL function with unquoted function body cannot have polymorphic arguments");
    ASSIGN_OR_RETURN(source.parameters.emplace_back(), DeclaredType(editor->catalog(), type));
  }
  body->atomic = written.atomic;
  body->statements.emplace();
  for (const syntax::BodyStatement& statement : *written.statements) {
    absl::StatusOr<Definition> resolved = ResolveWithTypesOfLevel(source, named, statement);
    if (!resolved.ok()) return Relocated(resolved.status(), statement.position);
    if (editor->context().level < runtime::kNewestLevel) {
      ASSIGN_OR_RETURN(const LevelNeed need, NeedOfBodyStatement(source, *resolved));
      editor->result().need.Add(need.level, need.what + " in a definition");
    }
    body->statements->push_back(*std::move(resolved));
  }
  return absl::OkStatus();
}

// Returns the names and types of the output parameters, if they make a record.
std::vector<std::pair<std::string, uint32_t>> OutputFields(const RoutineBody& body) {
  std::vector<std::pair<std::string, uint32_t>> fields;
  for (const Routine::Parameter& parameter : body.parameters) {
    if (parameter.is_output() && body.result == pseudo_type::kRecord)
      fields.emplace_back(parameter.name, parameter.type);
  }
  return fields;
}

// What calls the routine must keep its meaning.
absl::Status CheckReplacement(const Editor& editor, const Routine& old, const RoutineBody& body) {
  const char* const noun = old.form == Routine::Form::kAggregate   ? "aggregate"
                           : old.form == Routine::Form::kProcedure ? "procedure"
                                                                   : "function";
  if (old.is_range_constructor()) return NotSupported("replacing the constructor of a range type");
  if (old.form != body.form) {
    return SqlError({.sqlstate = sqlstate::kWrongObjectType,
                     .message = "cannot change routine kind",
                     .detail = absl::StrCat(Quoted(old.name),
                                            old.form == Routine::Form::kAggregate
                                                ? " is an aggregate function"
                                                : absl::StrCat(" is a ", noun),
                                            ".")});
  }
  const auto refuse = [&](std::string message, std::string detail = "") {
    return SqlError({.sqlstate = sqlstate::kInvalidFunctionDefinition,
                     .message = std::move(message),
                     .detail = std::move(detail),
                     .hint = absl::StrCat("Use DROP ", absl::AsciiStrToUpper(noun), " ",
                                          SignatureText(editor.catalog(), old), " first.")});
  };
  constexpr char kOtherResult[] = "cannot change return type of existing function";
  if (old.result != body.result || old.returns_set != body.returns_set) {
    return refuse(old.form == Routine::Form::kProcedure
                      ? "cannot change whether a procedure has output parameters"
                      : kOtherResult);
  }
  if (OutputFields(old) != OutputFields(body))
    return refuse(kOtherResult, "Row type defined by OUT parameters is different.");
  auto input = body.parameters.begin();
  for (const Routine::Parameter& parameter : old.parameters) {
    if (!parameter.is_input()) continue;
    input = std::find_if(input, body.parameters.end(), std::mem_fn(&Routine::Parameter::is_input));
    if (!parameter.name.empty() && parameter.name != input->name)
      return refuse("cannot change name of input parameter " + Quoted(parameter.name));
    if (!parameter.default_value.empty() && input->default_value.empty())
      return refuse("cannot remove parameter defaults from existing function");
    ++input;
  }
  return absl::OkStatus();
}

absl::Status NoteUsedTypes(const Catalog& catalog, RoutineBody* body) {
  std::vector<uint32_t> oids = {body->result};
  if (body->form == Routine::Form::kAggregate) oids.push_back(body->aggregate.state_type);
  if (!body->moving.inverse.empty()) oids.push_back(body->moving.state_type);
  for (const Routine::Parameter& parameter : body->parameters) oids.push_back(parameter.type);
  std::set<ObjectId> used;
  for (const uint32_t oid : oids) {
    ASSIGN_OR_RETURN(const Type type, DeclaredType(catalog, oid));
    if (type.definition && !IsStandardDomain(type) && !IsSystemRowType(type))
      used.emplace(type.definition->oid);
    if (const Object* const extension = CreatedExtension(catalog, ExtensionOf(type)))
      used.insert(extension->id);
  }
  body->used_types.assign(used.begin(), used.end());
  return absl::OkStatus();
}

}  // namespace

absl::Status DefineParameters(const std::vector<syntax::RoutineParameter>& written, Editor* editor,
                              RoutineBody* body) {
  for (const syntax::RoutineParameter& each : written) {
    Routine::Parameter parameter{.name = each.name,
                                 .mode = static_cast<RoutineMode>(each.mode.value_or('i'))};
    const absl::StatusOr<uint32_t> oid = DeclareRoutineType(each.type, editor);
    if (HasState(oid.status(), sqlstate::kUndefinedObject))
      return Error(sqlstate::kUndefinedObject, "type ", absl::StrJoin(each.type.type.name, "."),
                   " does not exist");
    ASSIGN_OR_RETURN(parameter.type, oid);
    RETURN_IF_ERROR(CheckTypeInLanguage(*editor, *body, parameter.type, !parameter.is_input()));
    ASSIGN_OR_RETURN(const Type type, DeclaredType(editor->catalog(), parameter.type));
    if (parameter.mode == RoutineMode::kVariadic && (!type.array || IsDomain(type)) &&
        parameter.type != pseudo_type::kAnyArray &&
        parameter.type != pseudo_type::kAnyCompatibleArray) {
      return InvalidRoutine("VARIADIC parameter must be an array");
    }
    if (!each.default_text.empty()) {
      if (!parameter.is_input())
        return InvalidRoutine("only input parameters can have default values");
      ASSIGN_OR_RETURN(parameter.default_value,
                       DefineParameterDefault(*editor, each.default_text, type));
    }
    for (const Routine::Parameter& earlier : body->parameters)
      RETURN_IF_ERROR(
          CheckParameterOrder(earlier, parameter, body->form == Routine::Form::kProcedure));
    body->parameters.push_back(std::move(parameter));
  }
  const size_t inputs = std::ranges::count_if(body->parameters, &Routine::Parameter::is_input);
  if (inputs <= kRoutineArgumentsMax) return absl::OkStatus();
  return Error("54023", "functions cannot have more than ", kRoutineArgumentsMax, " arguments");
}

absl::Status CheckDetermined(const Editor& editor, const RoutineBody& body, uint32_t type,
                             const char* role) {
  const bool compatible = IsAnyCompatible(type);
  const bool range = IsAnyRange(type) || IsAnyMultirange(type);
  const auto determines = [&](const Routine::Parameter& parameter) {
    return parameter.is_input() && IsPolymorphic(parameter.type) &&
           IsAnyCompatible(parameter.type) == compatible &&
           (!range || IsAnyRange(parameter.type) || IsAnyMultirange(parameter.type));
  };
  if (!IsPolymorphic(type) || std::ranges::any_of(body.parameters, determines))
    return absl::OkStatus();
  const char* const inputs =
      range ? (compatible ? "anycompatiblerange or anycompatiblemultirange"
                          : "anyrange or anymultirange")
      : compatible
          ? "anycompatible, anycompatiblearray, anycompatiblenonarray, anycompatiblerange, or "
            "anycompatiblemultirange"
          : "anyelement, anyarray, anynonarray, anyenum, anyrange, or anymultirange";
  return SqlError(
      {.sqlstate = sqlstate::kInvalidFunctionDefinition,
       .message = absl::StrCat("cannot determine ", role, " data type"),
       .detail = absl::StrCat("A result of type ", DeclaredTypeName(editor.catalog(), type),
                              " requires at least one input of type ", inputs, ".")});
}

absl::StatusOr<Routine*> StoreRoutine(const syntax::Name& name, bool replace, RoutineBody body,
                                      Editor* editor) {
  ASSIGN_OR_RETURN(const std::string schema, CreationSchema(name, /*temporary=*/false, editor));
  RETURN_IF_ERROR(NoteUsedTypes(editor->catalog(), &body));
  const Routine* const old = FindNamesake(*editor, schema, name.back(), body.InputTypes());
  Object* object = nullptr;
  if (old == nullptr) {
    ASSIGN_OR_RETURN(object, editor->CreateObject(Object::Kind::kRoutine, schema, name.back()));
  } else if (replace) {
    RETURN_IF_ERROR(Rights(editor->original()).RequireOwner(*old));
    RETURN_IF_ERROR(CheckScriptMayReuse(*editor, old));
    RETURN_IF_ERROR(CheckReplacement(*editor, *old, body));
    object = editor->Edit<Object>(old->id);
  } else {
    return Error(sqlstate::kDuplicateFunction, "function ", Quoted(name.back()),
                 " already exists with same argument types");
  }
  Routine* const routine = object->As<Routine>();
  static_cast<RoutineBody&>(*routine) = std::move(body);
  return routine;
}

absl::Status Apply(const syntax::CreateRoutine& written, Editor* editor) {
  RoutineBody body{.form = written.kind == syntax::RoutineKind::kProcedure
                               ? Routine::Form::kProcedure
                               : Routine::Form::kFunction,
                   .returns_set = written.returns_set,
                   .source = written.source.value_or(""),
                   .rows = written.returns_set ? kDefaultRoutineRows : 0};
  RETURN_IF_ERROR(DefineLanguage(written, *editor, &body));
  RETURN_IF_ERROR(DefineParameters(written.parameters, editor, &body));
  RETURN_IF_ERROR(DefineResult(written, editor, &body));
  RETURN_IF_ERROR(SetRoutineOptions(written.options, *editor, &body));
  if (written.statements) RETURN_IF_ERROR(DefineStatements(written, editor, &body));
  ASSIGN_OR_RETURN(const Routine* const routine,
                   StoreRoutine(written.name, written.replace, std::move(body), editor));
  editor->result().new_body = routine->id;
  return absl::OkStatus();
}

}  // namespace sql::define
