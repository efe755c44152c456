// The dependencies between objects. pg_dump orders its output by them, and ORMs use them to find
// the sequence of a column.
#include <algorithm>
#include <string>
#include <vector>

#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/range_parts.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {

namespace {

// The values of pg_depend.deptype.
constexpr char kNormal[] = "n", kAutomatic[] = "a", kInternal[] = "i", kMember[] = "e";

ObjectAddress AddressOf(const Object& object) { return {ListingOf(object), OidOf(object)}; }

ObjectAddress AddressOf(TableId table, ColumnId column) {
  return {ObjectClass::kRelation, static_cast<uint32_t>(table.value()), column.value()};
}

class DependencyRows {
 public:
  DependencyRows(const Catalog* catalog, ViewRows* rows) : catalog_(*catalog), rows_(*rows) {}

  void Add(const ObjectAddress& object, const ObjectAddress& needed, const char* type) {
    rows_.Add({{"classid", Number(static_cast<int64_t>(object.kind))},
               {"objid", Number(object.oid)},
               {"objsubid", Number(object.column)},
               {"refclassid", Number(static_cast<int64_t>(needed.kind))},
               {"refobjid", Number(needed.oid)},
               {"refobjsubid", Number(needed.column)},
               {"deptype", Datum(type)}});
  }

  // Adds what a definition uses, apart from the columns of its own table.
  void AddUses(const ObjectAddress& object, const Object& owner, const Definition& definition) {
    for (const Dependency& used : definition.uses) {
      const Object* const needed = catalog_.Find(used.object);
      if (needed == nullptr || used.object == owner.id) continue;
      if (used.columns.empty()) Add(object, AddressOf(*needed), kNormal);
      for (const ColumnId column : used.columns)
        Add(object, AddressOf(used.object, column), kNormal);
      const Table* const table = needed->As<Table>();
      if (used.primary_key)
        Add(object, {ObjectClass::kConstraint, OidOf(*table, table->primary())}, kNormal);
    }
  }

  void AddSchemaOf(const Object& object) {
    if (const Object* const schema = catalog_.FindSchema(object.schema))
      Add(AddressOf(object), AddressOf(*schema), kNormal);
  }

  // A relation among `ids` stands for its row type.
  void AddUsed(const ObjectAddress& self, const std::vector<ObjectId>& ids) {
    for (const ObjectId id : ids) {
      const Object& used = *catalog_.Find(id);
      Add(self,
          used.is_relation() ? ObjectAddress{ObjectClass::kType, OidOf(used)} : AddressOf(used),
          kNormal);
    }
  }

  // pg_dump leaves out the members of an extension.
  void AddMember(const ObjectAddress& member, absl::string_view extension) {
    const Object* const created = CreatedExtension(catalog_, extension);
    if (created != nullptr && !FindKnownExtension(extension)->always_present)
      Add(member, AddressOf(*created), kMember);
  }

  void AddMembers() {
    for (const TypeId id : ElementTypes()) {
      AddMember({ObjectClass::kType, OidOf(Type{id})}, ExtensionOf(id));
      AddMember({ObjectClass::kType, OidOf(Type{id, /*array=*/true})}, ExtensionOf(id));
    }
    for (const Function* const function : LibraryOf(&catalog_).numbered())
      AddMember({ObjectClass::kFunction, function->oid}, function->extension);
    for (const IndexClass& each : IndexClasses())
      AddMember({ObjectClass::kOperatorClass, each.oid}, each.extension);
    for (uint32_t oid = kFirstOperator; const Function* const each : CoreFunctions().operators())
      AddMember({ObjectClass::kOperator, oid++}, each->extension);
  }

  void AddExtension(const ExtensionDefinition& extension) {
    const ObjectAddress self = AddressOf(extension);
    for (const auto& [id, acls] : extension.members)
      Add(AddressOf(*catalog_.Find(id)), self, kMember);
  }

  void AddObject(const Table& object) {
    const ObjectAddress self = AddressOf(object);
    AddSchemaOf(object);
    if (object.partition) Add(self, AddressOf(*catalog_.ParentOf(object)), kAutomatic);
    for (const TableId id : object.parents) Add(self, AddressOf(*catalog_.FindTable(id)), kNormal);
    if (DefinesType(object)) {
      const ObjectAddress type{ObjectClass::kType, self.oid};
      Add({ObjectClass::kType, OidOfArrayType(object)}, type, kInternal);
      if (!object.is_type()) Add(type, self, kInternal);
    }
    if (object.kind == Table::Kind::kComposite)
      Add({ObjectClass::kRelation, self.oid}, self, kInternal);
    if (object.kind == Table::Kind::kDomain || object.kind == Table::Kind::kRange)
      AddUses(self, object, object.columns.back().default_value);
    for (const Column& column : object.columns) {
      if (column.hidden || (!column.type.definition && ExtensionOf(column.type).empty())) continue;
      Add(object.is_relation() ? AddressOf(object.id, column.id) : self,
          {ObjectClass::kType, OidOf(column.type)},
          TypeThatRequires(object) != ObjectId() ? kInternal : kNormal);
    }
    for (const Column& column : object.columns) {
      const Object* const collation =
          column.hidden ? nullptr : catalog_.Find(CollationObjectOf(column.type));
      if (collation != nullptr)
        Add(object.is_relation() ? AddressOf(object.id, column.id) : self, AddressOf(*collation),
            kNormal);
    }
    if (const auto& sequence = object.sequence; sequence && sequence->owner_table) {
      Add(self, AddressOf(*sequence->owner_table, sequence->owner_column),
          sequence->identity ? kInternal : kAutomatic);
    }
    for (const Trigger& trigger : object.triggers) AddTrigger(object, trigger);
    for (const Policy& policy : object.row_security.policies) {
      const ObjectAddress address{ObjectClass::kPolicy, policy.oid};
      Add(address, self, kAutomatic);
      AddUses(address, object, policy.visible);
      AddUses(address, object, policy.check);
    }
    if (!object.view) return;
    const ObjectAddress rule{ObjectClass::kRule, self.oid};
    Add(rule, self, kInternal);
    AddUses(rule, object, object.view->query);
  }

  void AddTrigger(const Table& table, const Trigger& trigger) {
    const ObjectAddress self{ObjectClass::kTrigger, trigger.oid};
    Add(self, AddressOf(table), kAutomatic);
    if (const Object* const function = catalog_.Find(trigger.function))
      Add(self, AddressOf(*function), kNormal);
    if (const Object* const from = catalog_.Find(trigger.from_table))
      Add(self, AddressOf(*from), kAutomatic);
    for (const Column& column : table.columns) {
      if (std::ranges::count(trigger.columns, column.id) > 0 ||
          trigger.condition.Reads(table.id, column.id))
        Add(self, AddressOf(table.id, column.id), kNormal);
    }
    AddUses(self, table, trigger.condition);
  }

  void AddRoutine(const Routine& routine) {
    const ObjectAddress self = AddressOf(routine);
    AddSchemaOf(routine);
    AddUsed(self, routine.used_types);
    if (routine.is_range_constructor()) Add(self, {ObjectClass::kType, routine.result}, kInternal);
    for (const ObjectId support : routine.SupportRoutines()) {
      if (const Routine* const used = catalog_.FindRoutine(support))
        Add(self, AddressOf(*used), kNormal);
    }
    ForEachDefinitionOfRoutine(routine,
                               [&](const Definition& each) { AddUses(self, routine, each); });
  }

  void AddIndex(const Table& table, const Index& index) {
    const ObjectAddress self{ObjectClass::kRelation, OidOf(table, index)};
    if (index.constraint) Add(self, {ObjectClass::kConstraint, self.oid}, kInternal);
    for (const IndexColumn& part : index.columns) {
      const Column& column = table.columns[part.column];
      if (!part.extension.empty()) {
        const int64_t oid = OperatorClassOf(index.method, part.operator_class, column.type);
        Add(self, {ObjectClass::kOperatorClass, static_cast<uint32_t>(oid)}, kNormal);
      }
      if (!index.constraint)
        Add(self, column.hidden ? AddressOf(table) : AddressOf(table.id, column.id), kAutomatic);
      if (column.hidden) AddUses(self, table, column.generation);
    }
    AddUses(self, table, index.predicate);
  }

  void AddSearchObjects() {
    for (const auto kind : {Object::Kind::kSearchDictionary, Object::Kind::kSearchConfiguration}) {
      for (const Object* const object : SearchObjects(catalog_, kind)) {
        if (catalog_.Find(object->id) != object) continue;  // It is built in.
        if (UsesUnaccent(*object))
          Add(AddressOf(*object), AddressOf(*catalog_.FindExtension("unaccent")), kNormal);
      }
    }
    const Object* const unaccent = catalog_.FindExtension("unaccent");
    if (unaccent == nullptr) return;
    Add({ObjectClass::kSearchDictionary, kUnaccentDictionaryOid}, AddressOf(*unaccent), kMember);
    Add({ObjectClass::kSearchTemplate,
         static_cast<uint32_t>(SearchDictionary::Template::kUnaccent)},
        AddressOf(*unaccent), kMember);
  }

  void AddConstraint(const ListedConstraint& listed) {
    const auto [table, index, check, key, trigger] = listed.object;
    const ObjectAddress self{ObjectClass::kConstraint, listed.oid};
    if (trigger != nullptr) return Add(self, {ObjectClass::kTrigger, listed.oid}, kInternal);
    if (listed.columns.empty()) Add(self, AddressOf(*table), kAutomatic);
    for (const size_t column : listed.columns)
      if (!table->columns[column].hidden)
        Add(self, AddressOf(table->id, table->columns[column].id), kAutomatic);
    if (check != nullptr) AddUses(self, *table, check->condition);
    if (key == nullptr) return;
    const Table& parent = *catalog_.FindTable(key->referenced_table);
    for (const ColumnId column : key->referenced_columns)
      Add(self, AddressOf(parent.id, column), kNormal);
    const Index& unique = *parent.FindUniqueKey(key->referenced_columns);
    Add(self, {ObjectClass::kRelation, OidOf(parent, unique)}, kNormal);
  }

 private:
  const Catalog& catalog_;
  ViewRows& rows_;
};

void FillDepend(const SessionFacts& session, ViewRows* rows) {
  const Catalog& catalog = session.catalog();
  DependencyRows dependencies(&catalog, rows);
  const ObjectAddress isochron{ObjectClass::kExtension, kIsochronExtension};
  dependencies.Add({ObjectClass::kSchema, OidOfSchema("isochron")}, isochron, kMember);
  for (const auto& view : catalog.system_views()) {
    if (view->schema == "isochron") dependencies.Add(AddressOf(*view), isochron, kMember);
  }
  for (const Function* const function : LibraryOf(&catalog).numbered()) {
    if (function->schema == "isochron")
      dependencies.Add({ObjectClass::kFunction, function->oid}, isochron, kMember);
  }
  dependencies.AddMembers();
  dependencies.AddSearchObjects();
  for (const auto* object : catalog.database_objects()) dependencies.AddObject(*object);
  for (const Routine* routine : catalog.routines()) dependencies.AddRoutine(*routine);
  for (const auto* extension : catalog.extensions()) dependencies.AddExtension(*extension);
  for (const KindRecord& record : KindRecords()) {
    if (Table::HasKind(record.kind) || Routine::HasKind(record.kind)) continue;
    for (const Object* object : catalog.OfKind(record.kind)) {
      dependencies.AddSchemaOf(*object);
      dependencies.AddUsed(AddressOf(*object), ObjectsUsedBy(*object));
    }
  }
  for (const ListedConstraint& listed : ListConstraints(*rows)) dependencies.AddConstraint(listed);
  ForEachIndex(*rows, std::bind_front(&DependencyRows::AddIndex, &dependencies));
  ForEachDefault(session, *rows, [&](const Table& table, const Column& column, uint32_t oid) {
    const ObjectAddress self{ObjectClass::kDefault, oid};
    dependencies.Add(self, AddressOf(table.id, column.id),
                     column.generated() ? kInternal : kAutomatic);
    dependencies.AddUses(self, table,
                         column.generated() ? column.generation : column.default_value);
  });
}

void FillViewTableUsage(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(*rows, [&](const Table& view) {
    if (view.kind != Table::Kind::kView) return;
    for (const Dependency& used : view.view->query.uses) {
      const Table* const table = session.catalog().FindTable(used.object);
      if (table == nullptr || table->is_type() || table->sequence) continue;
      rows->Add({{"view_catalog", Text(session.database())},
                 {"view_schema", Text(view.schema)},
                 {"view_name", Text(view.name)},
                 {"table_catalog", Text(session.database())},
                 {"table_schema", Text(table->schema)},
                 {"table_name", Text(table->name)}});
    }
  });
}

// clang-format off
constexpr SystemView kDependencyViews[] = {
    {2608, "pg_catalog", "pg_depend",
     "classid oid, objid oid, objsubid int4, refclassid oid, refobjid oid, refobjsubid int4, "
     "deptype char",
     FillDepend},
    {12035, "information_schema", "view_table_usage",
     "view_catalog name, view_schema name, view_name name, table_catalog name, "
     "table_schema name, table_name name",
     FillViewTableUsage},
};
// clang-format on

}  // namespace

SystemViews DependencyViews() { return kDependencyViews; }

}  // namespace sql
