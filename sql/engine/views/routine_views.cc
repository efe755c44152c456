// pg_proc, pg_aggregate and pg_language.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/function_text.h"
#include "sql/engine/expression/functions/objects/function_rights.h"
#include "sql/engine/expression/resolver/routine_choice.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/expression/routine_text.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace {

constexpr int64_t kInternalLanguageOid = 12, kSqlLanguageOid = 14, kPlpgsqlLanguageOid = 13'500;

template <typename Enum>
Datum LetterOf(Enum value) {
  return Datum(std::string(1, static_cast<char>(value)));
}

Datum ArrayIf(bool wanted, Array array) { return wanted ? Datum(std::move(array)) : Datum(); }

void AddBuiltInFunction(const Function& function, const Object& schema, ViewRows* rows) {
  std::vector<int64_t> types;
  types.reserve(function.arguments.size());
  for (const Type& type : function.arguments) types.push_back(DeclaredTypeOid(function, type));
  Array names;
  for (const Function::Parameter& parameter : function.parameters)
    names.elements.emplace_back(parameter.name);
  rows->Add({{"oid", Number(function.oid)},
             {"proname", Text(function.name)},
             {"pronamespace", Number(OidOf(schema))},
             {"proowner", Number(kOwnerOid)},
             {"prolang", Number(kInternalLanguageOid)},
             {"procost", Datum(1.0)},
             {"prokind", Datum(function.is_aggregate() ? "a"
                               : function.is_window()  ? "w"
                                                       : "f")},
             {"proisstrict", Datum(function.strict)},
             {"proretset", Datum(function.returns_set)},
             {"provolatile", LetterOf("isv"[static_cast<size_t>(function.volatility)])},
             {"proparallel", Datum("s")},
             {"pronargs", Number(std::ssize(function.arguments))},
             {"prorettype", Number(DeclaredTypeOid(function, function.result))},
             {"proargtypes", Numbers(types)},
             {"proargnames", ArrayIf(!function.parameters.empty(), std::move(names))},
             {"prosrc", Text(function.name)}});
}

void AmendWithParameters(const SessionFacts& session, const Routine& routine, ViewRows* rows) {
  using Mode = Routine::Parameter::Mode;
  std::vector<int64_t> inputs;
  std::vector<std::string> defaults;
  Array types, modes, names;
  bool has_modes = false, has_names = false;
  for (const Routine::Parameter& parameter : routine.parameters) {
    if (parameter.is_input()) inputs.push_back(parameter.type);
    types.elements.push_back(Number(parameter.type));
    modes.elements.push_back(LetterOf(parameter.mode));
    names.elements.emplace_back(parameter.name);
    has_modes |= parameter.mode != Mode::kIn;
    has_names |= !parameter.name.empty();
    if (!parameter.default_value.empty())
      defaults.push_back(DefaultText(session, parameter).value_or(""));
    if (parameter.mode != Mode::kVariadic) continue;
    const Type array = DeclaredType(session.catalog(), parameter.type).value_or(kUnknownType);
    rows->Amend(
        {{"provariadic", Number(IsPolymorphic(parameter.type) ? PolymorphicElementOf(parameter.type)
                                                              : OidOf(ElementTypeOf(array)))}});
  }
  rows->Amend({{"pronargs", Number(std::ssize(inputs))},
               {"pronargdefaults", Number(std::ssize(defaults))},
               {"proargtypes", Numbers(inputs)},
               {"proallargtypes", ArrayIf(has_modes, std::move(types))},
               {"proargmodes", ArrayIf(has_modes, std::move(modes))},
               {"proargnames", ArrayIf(has_names, std::move(names))},
               {"proargdefaults", TextOrNull(absl::StrJoin(defaults, ", "))}});
}

void AddRoutineRow(const SessionFacts& session, const Routine& routine, ViewRows* rows) {
  const bool aggregate = routine.form == Routine::Form::kAggregate;
  Array settings;
  for (const auto& [name, value] : routine.settings) {
    const bool shown = Rights(session.catalog()).Owns(routine);
    settings.elements.emplace_back(
        absl::StrCat(name, "=", shown ? value : syntax::ValueUnlessSecret(name, value)));
  }
  rows->Add(
      {{"oid", Number(OidOf(routine))},
       {"proname", Text(routine.name)},
       {"pronamespace", SchemaOidOf(session, routine)},
       {"proowner", OwnerOidOf(session, routine)},
       {"prolang", Number(routine.language == Routine::Language::kInternal ? kInternalLanguageOid
                          : routine.language == Routine::Language::kSql    ? kSqlLanguageOid
                                                                           : kPlpgsqlLanguageOid)},
       {"procost", Datum(double{routine.cost})},
       {"prorows", Datum(double{routine.rows})},
       {"prokind", LetterOf(routine.form)},
       {"prosecdef", Datum(routine.security_definer)},
       {"proleakproof", Datum(routine.leakproof)},
       {"proisstrict", Datum(routine.strict)},
       {"proretset", Datum(routine.returns_set)},
       {"provolatile", LetterOf(routine.volatility)},
       {"proparallel", LetterOf(routine.parallel)},
       {"prorettype", Number(routine.result)},
       {"prosrc", Text(aggregate ? "aggregate_dummy" : routine.source)},
       {"proconfig", ArrayIf(!routine.settings.empty(), std::move(settings))},
       {"proacl", PrivilegesOf(session, routine)}});
  if (routine.statements && rows->Wants("prosqlbody"))
    rows->Amend({{"prosqlbody", Text(SqlBodyText(session, routine).value_or(""))}});
  AmendWithParameters(session, routine, rows);
}

void FillProc(const SessionFacts& session, ViewRows* rows) {
  const Catalog& catalog = session.catalog();
  const Row* const oids = rows->KeysOf("oid");
  const Row* const names = rows->KeysOf("proname");
  const auto wanted = [&](int64_t oid, const std::string& name) {
    if (oids != nullptr) return std::ranges::count(*oids, oid, &Datum::integer) > 0;
    return names == nullptr || std::ranges::count(*names, name, &Datum::text) > 0;
  };
  for (const Function* const function : LibraryOf(&catalog).numbered()) {
    if (!wanted(function->oid, function->name)) continue;
    if (const Object* const schema =
            catalog.FindSchema(std::string(SchemaOf(catalog, *function)))) {
      AddBuiltInFunction(*function, *schema, rows);
      if (rows->Wants("proacl"))
        rows->Amend({{"proacl", PrivilegesOf(session, SecurableOf(catalog, *function))}});
    }
  }
  for (const Routine* const routine : catalog.routines()) {
    if (wanted(OidOf(*routine), routine->name)) AddRoutineRow(session, *routine, rows);
  }
}

// A built-in function is stored by name, so any of its overloads stands for it.
Datum OidOfSupport(const Catalog& catalog, const Routine::Support& support) {
  if (support.built_in.empty()) return Number(static_cast<uint32_t>(support.routine.value()));
  ParameterTypes none;
  const Overloads found = Resolver(&none, &catalog)
                              .FindFunctions({"pg_catalog", support.built_in}, -1)
                              .value_or(Overloads());
  const auto numbered = std::ranges::find_if(found.functions, &Function::oid);
  return Number(numbered != found.functions.end() ? (*numbered)->oid : 0);
}

void FillAggregates(const SessionFacts& session, ViewRows* rows) {
  for (const Routine* const routine : session.catalog().routines()) {
    if (routine->form != Routine::Form::kAggregate) continue;
    const Routine::Aggregate& aggregate = routine->aggregate;
    const Routine::Aggregate& moving = routine->moving;
    rows->Add({{"aggfnoid", Number(OidOf(*routine))},
               {"aggkind", Datum("n")},
               {"aggtransfn", OidOfSupport(session.catalog(), aggregate.transition)},
               {"aggfinalfn", OidOfSupport(session.catalog(), aggregate.final)},
               {"aggfinalextra", Datum(aggregate.final_extra)},
               {"aggmtransfn", OidOfSupport(session.catalog(), moving.transition)},
               {"aggminvtransfn", OidOfSupport(session.catalog(), moving.inverse)},
               {"aggmfinalfn", OidOfSupport(session.catalog(), moving.final)},
               {"aggmfinalextra", Datum(moving.final_extra)},
               {"aggmtranstype", Number(moving.state_type)},
               {"aggminitval", moving.initial_state ? Text(*moving.initial_state) : Datum()},
               {"aggfinalmodify", Datum("r")},
               {"aggmfinalmodify", Datum("r")},
               {"aggtranstype", Number(aggregate.state_type)},
               {"agginitval", aggregate.initial_state ? Text(*aggregate.initial_state) : Datum()}});
  }
}

void FillLanguages(const SessionFacts& session, ViewRows* rows) {
  const auto add = [&](int64_t oid, const char* name) {
    const bool trusted = oid != kInternalLanguageOid;
    rows->Add(
        {{"oid", Number(oid)},
         {"lanname", Datum(name)},
         {"lanowner", Number(kOwnerOid)},
         {"lanacl",
          PrivilegesOf(session, BuiltInSecurable(session.catalog(), AclKind::kLanguage, name))},
         {"lanispl", Datum(oid == kPlpgsqlLanguageOid)},
         {"lanpltrusted", Datum(trusted)},
         {"lanacl",
          PrivilegesOf(session, BuiltInSecurable(session.catalog(), AclKind::kLanguage, name))}});
  };
  add(kInternalLanguageOid, "internal");
  add(kSqlLanguageOid, "sql");
  add(kPlpgsqlLanguageOid, "plpgsql");
}

// clang-format off
constexpr SystemView kRoutineViews[] = {
    {1255, "pg_catalog", "pg_proc",
     "oid oid, proname name, pronamespace oid, proowner oid, prolang oid, procost float4, "
     "prorows float4, provariadic oid, prosupport regproc, prokind char, prosecdef bool, "
     "proleakproof bool, proisstrict bool, proretset bool, provolatile char, proparallel char, "
     "pronargs int2, pronargdefaults int2, prorettype oid, proargtypes oidvector, "
     "proallargtypes oid[], proargmodes char[], proargnames text[], proargdefaults text, "
     "protrftypes oid[], prosrc text, probin text, prosqlbody text, proconfig text[], "
     "proacl text[]",
     FillProc, kReadsOwners, {{"oid", NoTables}, {"proname", NoTables}}},
    {2600, "pg_catalog", "pg_aggregate",
     "aggfnoid regproc, aggkind char, aggnumdirectargs int2, aggtransfn regproc, "
     "aggfinalfn regproc, aggcombinefn regproc, aggserialfn regproc, aggdeserialfn regproc, "
     "aggmtransfn regproc, aggminvtransfn regproc, aggmfinalfn regproc, aggfinalextra bool, "
     "aggmfinalextra bool, aggfinalmodify char, aggmfinalmodify char, aggsortop oid, "
     "aggtranstype oid, aggtransspace int4, aggmtranstype oid, aggmtransspace int4, "
     "agginitval text, aggminitval text",
     FillAggregates},
    {2612, "pg_catalog", "pg_language",
     "oid oid, lanname name, lanowner oid, lanispl bool, lanpltrusted bool, lanplcallfoid oid, "
     "laninline oid, lanvalidator oid, lanacl text[]",
     FillLanguages},
};
// clang-format on

}  // namespace

SystemViews RoutineViews() { return kRoutineViews; }

}  // namespace sql
