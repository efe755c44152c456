// information_schema: the SQL standard's views of the catalog, which use names instead of oids.
#include <algorithm>
#include <functional>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/object.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/expression/routine_text.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/views/catalog_rows.h"
#include "sql/engine/views/type_measures.h"
#include "sql/engine/views/updatable.h"

namespace sql {
namespace {

// The standard knows neither materialized views nor the temporary tables of other sessions. It
// lists only what the user owns or has a privilege on.
void ForEachStandardTable(const SessionFacts& session, const ViewRows& rows,
                          const std::function<void(const Table&)>& visit) {
  const Rights rights(session.catalog());
  ForEachTable(rows, [&](const Table& table) {
    if (table.sequence || table.is_type() || table.is_materialized_view()) return;
    if (!rights.Owns(table) && !rights.HasOnColumn(table, nullptr, AllPrivileges(AclKind::kTable)))
      return;
    if (!table.temporary() || table.schema == session.catalog().scope().temporary_schema)
      visit(table);
  });
}

Datum TakesWrites(const Catalog& catalog, const Table& table) {
  return YesOrNo(IsUpdatable(catalog, table));
}

void FillSchemata(const SessionFacts& session, ViewRows* rows) {
  for (const Object* const schema : session.catalog().schemas()) {
    if (const Rights rights(session.catalog()); !rights.Owns(*schema) && rights.On(*schema) == 0)
      continue;
    rows->Add({{"catalog_name", Text(session.database())},
               {"schema_name", Text(schema->name)},
               {"schema_owner", OwnerNameOf(session, *schema)}});
  }
}

void FillSchemaTables(const SessionFacts& session, ViewRows* rows) {
  ForEachStandardTable(session, *rows, [&](const Table& table) {
    rows->Add({{"table_catalog", Text(session.database())},
               {"table_schema", Text(table.schema)},
               {"table_name", Text(table.name)},
               {"table_type", Datum(table.temporary() ? "LOCAL TEMPORARY"
                                    : IsView(table)   ? "VIEW"
                                                      : "BASE TABLE")},
               {"is_insertable_into", TakesWrites(session.catalog(), table)},
               {"is_typed", Datum("NO")}});
  });
}

void FillSchemaViews(const SessionFacts& session, ViewRows* rows) {
  ForEachStandardTable(session, *rows, [&](const Table& table) {
    if (!IsView(table)) return;
    const Datum takes_writes = TakesWrites(session.catalog(), table);
    rows->Add({{"table_catalog", Text(session.database())},
               {"table_schema", Text(table.schema)},
               {"table_name", Text(table.name)},
               {"check_option", Datum("NONE")},
               {"is_updatable", takes_writes},
               {"is_insertable_into", takes_writes},
               {"is_trigger_updatable", YesOrNo(table.HasInsteadTrigger(Trigger::kUpdate))},
               {"is_trigger_deletable", YesOrNo(table.HasInsteadTrigger(Trigger::kDelete))},
               {"is_trigger_insertable_into", YesOrNo(table.HasInsteadTrigger(Trigger::kInsert))}});
    if (!table.view) return;
    constexpr const char* kCheckOptions[] = {"NONE", "LOCAL", "CASCADED"};
    rows->Amend(
        {{"view_definition", Text(ShownViewQuery(DisplayFor(session), table))},
         {"check_option", Datum(kCheckOptions[static_cast<size_t>(table.view->check_option)])}});
  });
}

Datum IdentityGeneration(const Column& column) {
  if (column.identity == Column::Identity::kNone) return Datum();
  return Datum(column.identity == Column::Identity::kAlways ? "ALWAYS" : "BY DEFAULT");
}

// Sets the columns that the views columns, domains, attributes and element_types have in common.
void AmendWithType(const SessionFacts& session, const Type& type, ViewRows* rows,
                   const std::string& prefix = "udt_") {
  const Measures measures = MeasuresOf(type);
  const bool is_named = type.definition && type.definition->oid != 0;
  const absl::string_view schema =
      is_named ? type.definition->schema : SchemaOfMember(session.catalog(), ExtensionOf(type));
  rows->Amend({{"data_type", Text(type.array                               ? "ARRAY"
                                  : is_named || !ExtensionOf(type).empty() ? "USER-DEFINED"
                                                                           : TypeName({type.id}))},
               {"character_maximum_length", measures.characters},
               {"character_octet_length", measures.bytes},
               {"numeric_precision", measures.precision},
               {"numeric_precision_radix", measures.radix},
               {"numeric_scale", measures.scale},
               {"datetime_precision", measures.second_digits},
               {"interval_type", measures.interval_fields},
               {prefix + "catalog", Text(session.database())},
               {prefix + "schema", Text(schema)},
               {prefix + "name", Text(InternalNameOf(type))}});
  if (!type.collation || type.collation->spec().name == "default") return;
  const Object* const created = session.catalog().Find(CollationObjectOf(type));
  rows->Amend(
      {{"collation_catalog", Text(session.database())},
       {"collation_schema", Text(created != nullptr ? created->schema : "pg_catalog")},
       {"collation_name", Text(created != nullptr ? created->name : type.collation->spec().name)}});
}

void AmendWithDomain(const SessionFacts& session, const TypeDefinition& domain, ViewRows* rows) {
  rows->Amend({{"domain_catalog", Text(session.database())},
               {"domain_schema", Text(domain.schema)},
               {"domain_name", Text(domain.name)}});
  AmendWithType(session, domain.base, rows);
}

Datum Digits(int64_t number) { return Datum(absl::StrCat(number)); }

void AddColumn(const SessionFacts& session, const Table& table, const Column& column,
               ViewRows* rows) {
  const Datum expression = TextOrNull(ShownDefault(DisplayFor(session), table, column));
  const bool not_null =
      column.not_null || (IsDomain(column.type) && column.type.definition->not_null);
  rows->Add({{"table_catalog", Text(session.database())},
             {"table_schema", Text(table.schema)},
             {"table_name", Text(table.name)},
             {"column_name", Text(column.name)},
             {"ordinal_position", Number(column.id.value())},
             {"column_default", column.generated() ? Datum() : expression},
             {"is_nullable", YesOrNo(!not_null)},
             {"dtd_identifier", Digits(column.id.value())},
             {"is_self_referencing", Datum("NO")},
             {"is_identity", YesOrNo(column.identity != Column::Identity::kNone)},
             {"identity_generation", IdentityGeneration(column)},
             {"identity_cycle", Datum("NO")},
             {"is_generated", Datum(column.generated() ? "ALWAYS" : "NEVER")},
             {"generation_expression", column.generated() ? expression : Datum()}});
  if (IsDomain(column.type)) {
    AmendWithDomain(session, *column.type.definition, rows);
  } else {
    AmendWithType(session, column.type, rows);
  }
  if (column.identity == Column::Identity::kNone) return;
  if (const Table* const owned = session.catalog().FindOwnedSequence(table.id, column.id)) {
    const SequenceDefinition& sequence = *owned->sequence;
    rows->Amend({{"identity_start", Digits(sequence.start)},
                 {"identity_increment", Digits(sequence.increment)},
                 {"identity_maximum", Digits(sequence.max)},
                 {"identity_minimum", Digits(sequence.min)},
                 {"identity_cycle", YesOrNo(sequence.cycle)}});
  }
}

void FillColumns(const SessionFacts& session, ViewRows* rows) {
  ForEachStandardTable(session, *rows, [&](const Table& table) {
    const Rights rights(session.catalog());
    for (const Column& column : table.columns) {
      if (column.hidden || !(rights.Owns(table) ||
                             rights.HasOnColumn(table, &column, AllPrivileges(AclKind::kColumn))))
        continue;
      AddColumn(session, table, column, rows);
      if (rows->Wants("is_updatable"))
        rows->Amend({{"is_updatable", YesOrNo(IsUpdatable(session.catalog(), table, &column))}});
    }
  });
}

void FillElementTypes(const SessionFacts& session, ViewRows* rows) {
  ForEachStandardTable(session, *rows, [&](const Table& table) {
    for (const Column& column : table.columns) {
      if (column.hidden || !column.type.array) continue;
      rows->Add({{"object_catalog", Text(session.database())},
                 {"object_schema", Text(table.schema)},
                 {"object_name", Text(table.name)},
                 {"object_type", Datum("TABLE")},
                 {"collection_type_identifier", Digits(column.id.value())},
                 {"dtd_identifier", Text(absl::StrCat("a", column.id.value()))}});
      AmendWithType(session, ElementTypeOf(column.type), rows);
    }
  });
}

void FillDomains(const SessionFacts& session, ViewRows* rows) {
  for (const auto* object : session.catalog().database_objects()) {
    if (object->kind != Table::Kind::kDomain) continue;
    rows->Add({{"domain_default",
                TextOrNull(ShownDefault(DisplayFor(session), *object, object->columns.front()))},
               {"dtd_identifier", Digits(1)}});
    AmendWithDomain(session, *object->type.definition, rows);
  }
}

void FillDomainConstraints(const SessionFacts& session, ViewRows* rows) {
  for (const auto* object : session.catalog().database_objects()) {
    if (object->kind != Table::Kind::kDomain) continue;
    for (const Check& check : object->checks) {
      rows->Add({{"constraint_catalog", Text(session.database())},
                 {"constraint_schema", Text(object->schema)},
                 {"constraint_name", Text(check.name)},
                 {"domain_catalog", Text(session.database())},
                 {"domain_schema", Text(object->schema)},
                 {"domain_name", Text(object->name)},
                 {"is_deferrable", YesOrNo(false)},
                 {"initially_deferred", YesOrNo(false)}});
    }
  }
}

void FillTypeAttributes(const SessionFacts& session, ViewRows* rows) {
  for (const auto* object : session.catalog().database_objects()) {
    if (object->kind != Table::Kind::kComposite) continue;
    for (const Column& column : object->columns) {
      rows->Add({{"attribute_name", Text(column.name)},
                 {"ordinal_position", Number(column.id.value())},
                 {"is_nullable", YesOrNo(true)},
                 {"dtd_identifier", Digits(column.id.value())},
                 {"is_derived_reference_attribute", YesOrNo(false)}});
      AmendWithType(session, column.type, rows, "attribute_udt_");
      rows->Amend({{"udt_catalog", Text(session.database())},
                   {"udt_schema", Text(object->schema)},
                   {"udt_name", Text(object->name)}});
    }
  }
}

void FillCharacterSets(const SessionFacts& session, ViewRows* rows) {
  rows->Add({{"character_set_name", Datum("UTF8")},
             {"character_repertoire", Datum("UCS")},
             {"form_of_use", Datum("UTF8")},
             {"default_collate_catalog", Text(session.database())},
             {"default_collate_schema", Datum("pg_catalog")},
             {"default_collate_name", Datum("C")}});
}

void FillStandardCollations(const SessionFacts& session, ViewRows* rows) {
  const auto add = [&](absl::string_view schema, absl::string_view name) {
    rows->Add({{"collation_catalog", Text(session.database())},
               {"collation_schema", Text(schema)},
               {"collation_name", Text(name)},
               {"pad_attribute", Datum("NO PAD")}});
  };
  for (const BuiltInCollation& built_in : BuiltInCollations())
    add("pg_catalog", built_in.spec.name);
  for (const auto* created : session.catalog().collations()) add(created->schema, created->name);
}

void FillCatalogName(const SessionFacts& session, ViewRows* rows) {
  rows->Add({{"catalog_name", Text(session.database())}});
}

void FillCompositeTypes(const SessionFacts& session, ViewRows* rows) {
  const Rights rights(session.catalog());
  for (const auto* type : session.catalog().database_objects()) {
    if (type->kind != Table::Kind::kComposite || (!rights.Owns(*type) && rights.On(*type) == 0))
      continue;
    rows->Add({{"user_defined_type_catalog", Text(session.database())},
               {"user_defined_type_schema", Text(type->schema)},
               {"user_defined_type_name", Text(type->name)},
               {"user_defined_type_category", Datum("STRUCTURED")},
               {"is_instantiable", YesOrNo(true)}});
  }
}

void FillSchemaSequences(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(*rows, [&](const Table& table) {
    if (!table.sequence || table.sequence->identity) return;
    const SequenceDefinition& sequence = *table.sequence;
    const Measures measures = MeasuresOf({sequence.type});
    rows->Add({{"sequence_catalog", Text(session.database())},
               {"sequence_schema", Text(table.schema)},
               {"sequence_name", Text(table.name)},
               {"data_type", Text(TypeName({sequence.type}))},
               {"numeric_precision", measures.precision},
               {"numeric_precision_radix", measures.radix},
               {"numeric_scale", measures.scale},
               {"start_value", Digits(sequence.start)},
               {"minimum_value", Digits(sequence.min)},
               {"maximum_value", Digits(sequence.max)},
               {"increment", Digits(sequence.increment)},
               {"cycle_option", YesOrNo(sequence.cycle)}});
  });
}

void AddSpecificName(const SessionFacts& session, const Routine& routine, ViewRows* rows) {
  rows->Add({{"specific_catalog", Text(session.database())},
             {"specific_schema", Text(routine.schema)},
             {"specific_name", Text(absl::StrCat(routine.name, "_", OidOf(routine)))}});
}

// Sets `data_type`, and the three columns whose names start with `prefix`.
void AmendWithDeclaredType(const SessionFacts& session, uint32_t oid, const std::string& prefix,
                           ViewRows* rows) {
  const Catalog& catalog = session.catalog();
  const bool pseudo = IsPolymorphic(oid) || oid == pseudo_type::kTrigger;
  const Type type = DeclaredType(catalog, oid).value_or(kUnknownType);
  const std::string name = DeclaredTypeName(catalog, oid);
  const absl::string_view schema =
      type.definition ? type.definition->schema : SchemaOfMember(catalog, ExtensionOf(type));
  rows->Amend({{"data_type", Text(type.array && !IsDomain(type) ? "ARRAY"
                                  : schema != "pg_catalog"      ? "USER-DEFINED"
                                                                : name)},
               {prefix + "catalog", Text(session.database())},
               {prefix + "schema", Text(schema)},
               {prefix + "name", Text(pseudo ? name : InternalNameOf(type))}});
}

void AddUsersRoutine(const SessionFacts& session, const Routine& routine, ViewRows* rows) {
  const bool procedure = routine.form == Routine::Form::kProcedure;
  const bool aggregate = routine.form == Routine::Form::kAggregate;
  AddSpecificName(session, routine, rows);
  rows->Amend(
      {{"routine_catalog", Text(session.database())},
       {"routine_schema", Text(routine.schema)},
       {"routine_name", Text(routine.name)},
       {"routine_type", aggregate ? Datum() : Datum(procedure ? "PROCEDURE" : "FUNCTION")},
       {"dtd_identifier", procedure ? Datum() : Datum("0")},
       {"routine_body", Datum(routine.language == Routine::Language::kSql ? "SQL" : "EXTERNAL")},
       {"routine_definition", Text(aggregate ? "aggregate_dummy" : routine.source)},
       {"external_language", Text(absl::AsciiStrToUpper(LanguageName(routine)))},
       {"parameter_style", Datum("GENERAL")},
       {"is_deterministic", YesOrNo(routine.volatility == Routine::Volatility::kImmutable)},
       {"sql_data_access", Datum("MODIFIES")},
       {"is_null_call", procedure ? Datum() : YesOrNo(routine.strict)},
       {"schema_level_routine", YesOrNo(true)},
       {"max_dynamic_result_sets", Number(0)},
       {"security_type", Datum(routine.security_definer ? "DEFINER" : "INVOKER")},
       {"as_locator", YesOrNo(false)},
       {"is_udt_dependent", YesOrNo(false)}});
  if (!procedure) AmendWithDeclaredType(session, routine.result, "type_udt_", rows);
}

void AddParametersOfRoutine(const SessionFacts& session, const Routine& routine, ViewRows* rows) {
  for (int64_t position = 0; const Routine::Parameter& parameter : routine.parameters) {
    ++position;
    AddSpecificName(session, routine, rows);
    rows->Amend({{"ordinal_position", Number(position)},
                 {"parameter_mode", Datum(!parameter.is_output() ? "IN"
                                          : parameter.is_input() ? "INOUT"
                                                                 : "OUT")},
                 {"is_result", YesOrNo(false)},
                 {"as_locator", YesOrNo(false)},
                 {"parameter_name", TextOrNull(parameter.name)},
                 {"dtd_identifier", Text(absl::StrCat(position))}});
    AmendWithDeclaredType(session, parameter.type, "udt_", rows);
    if (!parameter.default_value.empty())
      rows->Amend({{"parameter_default", Text(DefaultText(session, parameter).value_or(""))}});
  }
}

void FillRoutines(const SessionFacts& session, ViewRows* rows) {
  for (const Routine* const routine : session.catalog().routines())
    AddUsersRoutine(session, *routine, rows);
  for (const Function* const function : LibraryOf(&session.catalog()).numbered()) {
    const absl::string_view schema = SchemaOf(session.catalog(), *function);
    if (schema.empty()) continue;
    const bool is_plain = !function->is_aggregate() && !function->is_window();
    rows->Add({{"specific_catalog", Text(session.database())},
               {"specific_schema", Text(schema)},
               {"specific_name", Text(absl::StrCat(function->name, "_", function->oid))},
               {"routine_catalog", Text(session.database())},
               {"routine_schema", Text(schema)},
               {"routine_name", Text(function->name)},
               {"routine_type", is_plain ? Datum("FUNCTION") : Datum()},
               {"data_type", Text(function->result.array ? "ARRAY" : TypeName(function->result))},
               {"type_udt_name", Text(InternalNameOf(function->result))},
               {"routine_body", Datum("EXTERNAL")},
               {"external_language", Datum("INTERNAL")}});
  }
}

void FillParameters(const SessionFacts& session, ViewRows* rows) {
  for (const Routine* const routine : session.catalog().routines())
    AddParametersOfRoutine(session, *routine, rows);
  for (const Function* const function : LibraryOf(&session.catalog()).numbered()) {
    const absl::string_view schema = SchemaOf(session.catalog(), *function);
    if (schema.empty()) continue;
    for (int64_t position = 0; const Type& type : function->arguments) {
      rows->Add({{"specific_catalog", Text(session.database())},
                 {"specific_schema", Text(schema)},
                 {"specific_name", Text(absl::StrCat(function->name, "_", function->oid))},
                 {"ordinal_position", Number(++position)},
                 {"parameter_mode", Datum("IN")}});
      AmendWithType(session, type.id == TypeId::kUnknown ? kUnknownType : type, rows);
    }
  }
}

// clang-format off
constexpr SystemView kInformationSchema[] = {
    {12013, "information_schema", "schemata",
     "catalog_name name, schema_name name, schema_owner name, "
     "default_character_set_catalog name, default_character_set_schema name, "
     "default_character_set_name name, sql_path text",
     FillSchemata, kReadsOwners},
    {12014, "information_schema", "tables",
     "table_catalog name, table_schema name, table_name name, table_type text, "
     "self_referencing_column_name name, reference_generation text, "
     "user_defined_type_catalog name, user_defined_type_schema name, "
     "user_defined_type_name name, is_insertable_into text, is_typed text, commit_action text",
     FillSchemaTables, 0, {{"table_name", ObjectsNamed}}},
    {12016, "information_schema", "views",
     "table_catalog name, table_schema name, table_name name, view_definition text, "
     "check_option text, is_updatable text, is_insertable_into text, is_trigger_updatable text, "
     "is_trigger_deletable text, is_trigger_insertable_into text",
     FillSchemaViews, 0, {{"table_name", ObjectsNamed}}},
    {12015, "information_schema", "columns",
     "table_catalog name, table_schema name, table_name name, column_name name, "
     "ordinal_position int4, column_default text, is_nullable text, data_type text, "
     "character_maximum_length int4, character_octet_length int4, numeric_precision int4, "
     "numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, "
     "interval_type text, interval_precision int4, character_set_catalog name, "
     "character_set_schema name, character_set_name name, collation_catalog name, "
     "collation_schema name, collation_name name, domain_catalog name, domain_schema name, "
     "domain_name name, udt_catalog name, udt_schema name, udt_name name, scope_catalog name, "
     "scope_schema name, scope_name name, maximum_cardinality int4, dtd_identifier name, "
     "is_self_referencing text, is_identity text, identity_generation text, "
     "identity_start text, identity_increment text, identity_maximum text, "
     "identity_minimum text, identity_cycle text, is_generated text, "
     "generation_expression text, is_updatable text",
     FillColumns, 0, {{"table_name", ObjectsNamed}}},
    {12031, "information_schema", "element_types",
     "object_catalog name, object_schema name, object_name name, object_type text, "
     "collection_type_identifier name, data_type text, character_maximum_length int4, "
     "character_octet_length int4, character_set_catalog name, character_set_schema name, "
     "character_set_name name, collation_catalog name, collation_schema name, "
     "collation_name name, numeric_precision int4, numeric_precision_radix int4, "
     "numeric_scale int4, datetime_precision int4, interval_type text, interval_precision int4, "
     "domain_default text, udt_catalog name, udt_schema name, udt_name name, "
     "scope_catalog name, scope_schema name, scope_name name, maximum_cardinality int4, "
     "dtd_identifier name",
     FillElementTypes},
    {12030, "information_schema", "domains",
     "domain_catalog name, domain_schema name, domain_name name, data_type text, "
     "character_maximum_length int4, character_octet_length int4, character_set_catalog name, "
     "character_set_schema name, character_set_name name, collation_catalog name, "
     "collation_schema name, collation_name name, numeric_precision int4, "
     "numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, "
     "interval_type text, interval_precision int4, domain_default text, udt_catalog name, "
     "udt_schema name, udt_name name, scope_catalog name, scope_schema name, scope_name name, "
     "maximum_cardinality int4, dtd_identifier name",
     FillDomains},
    {12022, "information_schema", "sequences",
     "sequence_catalog name, sequence_schema name, sequence_name name, data_type text, "
     "numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, "
     "start_value text, minimum_value text, maximum_value text, increment text, "
     "cycle_option text",
     FillSchemaSequences},
    {12033, "information_schema", "routines",
     "specific_catalog name, specific_schema name, specific_name name, routine_catalog name, "
     "routine_schema name, routine_name name, routine_type text, module_catalog name, "
     "module_schema name, module_name name, udt_catalog name, udt_schema name, udt_name name, "
     "data_type text, character_maximum_length int4, character_octet_length int4, "
     "character_set_catalog name, character_set_schema name, character_set_name name, "
     "collation_catalog name, collation_schema name, collation_name name, "
     "numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, "
     "datetime_precision int4, interval_type text, interval_precision int4, "
     "type_udt_catalog name, type_udt_schema name, type_udt_name name, scope_catalog name, "
     "scope_schema name, scope_name name, maximum_cardinality int4, dtd_identifier name, "
     "routine_body text, routine_definition text, external_name text, external_language text, "
     "parameter_style text, is_deterministic text, sql_data_access text, is_null_call text, "
     "sql_path text, schema_level_routine text, max_dynamic_result_sets int4, "
     "is_user_defined_cast text, is_implicitly_invocable text, security_type text, "
     "to_sql_specific_catalog name, to_sql_specific_schema name, to_sql_specific_name name, "
     "as_locator text, created timestamptz, last_altered timestamptz, new_savepoint_level text, "
     "is_udt_dependent text, result_cast_from_data_type text, result_cast_as_locator text, "
     "result_cast_char_max_length int4, result_cast_char_octet_length int4, "
     "result_cast_char_set_catalog name, result_cast_char_set_schema name, "
     "result_cast_char_set_name name, result_cast_collation_catalog name, "
     "result_cast_collation_schema name, result_cast_collation_name name, "
     "result_cast_numeric_precision int4, result_cast_numeric_precision_radix int4, "
     "result_cast_numeric_scale int4, result_cast_datetime_precision int4, "
     "result_cast_interval_type text, result_cast_interval_precision int4, "
     "result_cast_type_udt_catalog name, result_cast_type_udt_schema name, "
     "result_cast_type_udt_name name, result_cast_scope_catalog name, "
     "result_cast_scope_schema name, result_cast_scope_name name, "
     "result_cast_maximum_cardinality int4, result_cast_dtd_identifier name",
     FillRoutines},
    {12034, "information_schema", "parameters",
     "specific_catalog name, specific_schema name, specific_name name, ordinal_position int4, "
     "parameter_mode text, is_result text, as_locator text, parameter_name name, "
     "data_type text, character_maximum_length int4, character_octet_length int4, "
     "character_set_catalog name, character_set_schema name, character_set_name name, "
     "collation_catalog name, collation_schema name, collation_name name, "
     "numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, "
     "datetime_precision int4, interval_type text, interval_precision int4, udt_catalog name, "
     "udt_schema name, udt_name name, scope_catalog name, scope_schema name, scope_name name, "
     "maximum_cardinality int4, dtd_identifier name, parameter_default text",
     FillParameters},
    {12429, "information_schema", "attributes",
     "udt_catalog name, udt_schema name, udt_name name, attribute_name name, "
     "ordinal_position int4, attribute_default text, is_nullable text, data_type text, "
     "character_maximum_length int4, character_octet_length int4, character_set_catalog name, "
     "character_set_schema name, character_set_name name, collation_catalog name, "
     "collation_schema name, collation_name name, numeric_precision int4, "
     "numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, "
     "interval_type text, interval_precision int4, attribute_udt_catalog name, "
     "attribute_udt_schema name, attribute_udt_name name, scope_catalog name, "
     "scope_schema name, scope_name name, maximum_cardinality int4, dtd_identifier name, "
     "is_derived_reference_attribute text",
     FillTypeAttributes, 0, {}, runtime::Level::k2},
    {12430, "information_schema", "domain_constraints",
     "constraint_catalog name, constraint_schema name, constraint_name name, "
     "domain_catalog name, domain_schema name, domain_name name, is_deferrable text, "
     "initially_deferred text",
     FillDomainConstraints, 0, {}, runtime::Level::k2},
    {12431, "information_schema", "character_sets",
     "character_set_catalog name, character_set_schema name, character_set_name name, "
     "character_repertoire name, form_of_use name, default_collate_catalog name, "
     "default_collate_schema name, default_collate_name name",
     FillCharacterSets, 0, {}, runtime::Level::k2},
    {12538, "information_schema", "information_schema_catalog_name",
     "catalog_name name",
     FillCatalogName, 0, {}, runtime::Level::k3},
    {12539, "information_schema", "user_defined_types",
     "user_defined_type_catalog name, user_defined_type_schema name, "
     "user_defined_type_name name, user_defined_type_category text, is_instantiable text, "
     "is_final text, ordering_form text, ordering_category text, ordering_routine_catalog name, "
     "ordering_routine_schema name, ordering_routine_name name, reference_type text, "
     "data_type text, character_maximum_length int4, character_octet_length int4, "
     "character_set_catalog name, character_set_schema name, character_set_name name, "
     "collation_catalog name, collation_schema name, collation_name name, "
     "numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, "
     "datetime_precision int4, interval_type text, interval_precision int4, "
     "source_dtd_identifier name, ref_dtd_identifier name",
     FillCompositeTypes, 0, {}, runtime::Level::k3},
    {12540, "information_schema", "collations",
     "collation_catalog name, collation_schema name, collation_name name, pad_attribute text",
     FillStandardCollations, 0, {}, runtime::Level::k3},
};
// clang-format on

}  // namespace

SystemViews InformationSchema() { return kInformationSchema; }

}  // namespace sql
