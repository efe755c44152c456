#include "sql/engine/expression/functions/objects/stored_tree.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/objects/system_row_type.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/rows/column_coding.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/type_definition.h"
#include "storage/coding.h"

namespace sql {
namespace {

// A value is encoded as in a row, so it survives ALTER TYPE as rows do.
class CatalogLeaves final : public syntax::LeafCoding {
 public:
  explicit CatalogLeaves(const Catalog* catalog) : catalog_(*catalog) {}

  std::string Encode(const Type& type) const override {
    const uint32_t defined = type.definition ? type.definition->oid : 0;
    std::string bytes;
    if (type == kUnknownType) return bytes;
    storage::AppendVarint(defined != 0 ? defined : OidOf(type), &bytes);
    if (defined != 0) {
      storage::AppendVarint(OidOf(type) == defined ? 0 : 1, &bytes);
    } else {
      storage::AppendVarint(static_cast<uint32_t>(type.modifier) + 1U, &bytes);
    }
    return bytes;
  }

  absl::StatusOr<Type> DecodeType(absl::string_view bytes) const override {
    if (bytes.empty()) return kUnknownType;
    storage::Decoder in(bytes);
    std::optional<Type> type = TypeOfOid(catalog_, static_cast<uint32_t>(in.TakeVarint()));
    const auto detail = static_cast<uint32_t>(in.TakeVarint());
    RETURN_IF_ERROR(in.Finish("the type in a definition"));
    if (!type) return absl::DataLossError("a definition has a type that does not exist");
    if (type->definition) return detail == 0 ? *type : ArrayTypeOf(*type);
    type->modifier = static_cast<int32_t>(detail - 1U);
    return *type;
  }

  std::string Encode(const Type& type, const Datum& value) const override {
    ColumnWriter writer;
    if (NamesFunction(type) && !value.is_null()) {
      const bool built_in =
          catalog_.FindRoutine(ObjectId(static_cast<uint64_t>(value.integer()))) == nullptr;
      writer.Append(
          ColumnId(1), kTextType,
          Datum(built_in ? WriteRegistered(TypeId::kRegprocedure, value.integer(), catalog_)
                         : std::to_string(value.integer())));
    } else {
      writer.Append(ColumnId(1), StoredAs(type), value);
    }
    return writer.Take();
  }

  absl::StatusOr<Datum> DecodeValue(const Type& type, absl::string_view bytes) const override {
    ColumnReader reader(bytes);
    if (!reader.Next()) {
      RETURN_IF_ERROR(reader.status());
      return Datum();
    }
    ASSIGN_OR_RETURN(Datum value, reader.Take(StoredAs(type)));
    if (!NamesFunction(type) || value.is_null()) return value;
    ASSIGN_OR_RETURN(const int64_t oid, ReadRegistered(TypeId::kRegprocedure, value.text(), {}));
    return Datum(oid);
  }

 private:
  // The OIDs of built-in functions differ between releases, so their signatures are stored.
  static bool NamesFunction(const Type& type) {
    return !type.array && (type.id == TypeId::kRegproc || type.id == TypeId::kRegprocedure);
  }
  static const Type& StoredAs(const Type& type) {
    return type == kUnknownType || NamesFunction(type) ? kTextType : type;
  }

  const Catalog& catalog_;
};

// Lists the objects of users that a tree depends on, by PostgreSQL's rules: a whole row depends on
// no column.
class UseCollector final : public syntax::TreeVisitor {
 public:
  UseCollector(const Catalog* catalog, const Table* table) : catalog_(*catalog) {
    if (table != nullptr) tables_[syntax::kOwnRange] = table->id;
  }

  void Visit(syntax::ExpressionPtr* expression) override {
    const syntax::Expression::Node& node = (*expression)->node;
    if (const auto* const key = std::get_if<syntax::ColumnKey>(&node)) keys_.insert(*key);
    if (const auto* const constant = std::get_if<syntax::TypedValue>(&node)) Add(*constant);
    if (const auto* const collate = std::get_if<syntax::Collate>(&node)) Add(ObjectId(collate->id));
    AddCalled(node);
    const auto* const field = std::get_if<syntax::Field>(&node);
    if (field == nullptr || field->id == 0) return;
    if (!IsSystemRowType(field->row->type))
      used_[ObjectId(IdentityOf(field->row->type))].emplace(field->id);
  }
  void Visit(syntax::FromItem* item) override {
    if (const auto* const join = std::get_if<syntax::Join>(&item->node)) {
      keys_.insert(join->left_keys.begin(), join->left_keys.end());
      keys_.insert(join->right_keys.begin(), join->right_keys.end());
    }
    if (item->sample != nullptr && item->sample->method == "system_rows")
      AddExtension("tsm_system_rows");
    if (const auto* const function = std::get_if<syntax::FunctionTable>(&item->node)) {
      if (function->call != nullptr) NoteFields(function->call->type, {item->range, 0});
      for (uint32_t i = 0; i < function->rows_from.size(); ++i)
        NoteFields(function->rows_from[i].call->type,
                   {item->range, i * syntax::kColumnsPerFunction});
    }
    const auto* const name = std::get_if<syntax::TableName>(&item->node);
    if (name != nullptr && Add(ObjectId(name->id))) tables_[item->range] = TableId(name->id);
  }
  void Visit(syntax::TypeName* type) override { Add(type->resolved); }

  void AddWrittenColumns(const syntax::ResolvedChange& change) {
    for (const auto* columns : {&change.assigned, &change.columns, &change.key_columns}) {
      for (const uint32_t column : *columns) keys_.insert({change.clauses.from[0]->range, column});
    }
  }

  std::vector<Dependency> Finish(const std::vector<Dependency>& known) {
    for (const syntax::ColumnKey& key : keys_) {
      if (const auto field = fields_.find(key); field != fields_.end()) {
        const auto [type, column] = field->second;
        if (Add(type)) used_[type].insert(column);
      }
      const auto table = tables_.find(key.range);
      if (table != tables_.end() && key.column != syntax::ColumnKey::kWholeRow &&
          key.column != kTableOidNumber)
        used_[table->second].emplace(key.column);
    }
    std::set<TableId> primary_keys;
    for (const Dependency& use : known) {
      used_[use.object].insert(use.columns.begin(), use.columns.end());
      if (use.primary_key) primary_keys.insert(use.object);
    }
    std::vector<Dependency> uses;
    uses.reserve(used_.size());
    for (const auto& [object, columns] : used_)
      uses.push_back({object, {columns.begin(), columns.end()}, primary_keys.contains(object)});
    return uses;
  }

 private:
  bool Add(ObjectId object) {
    const bool stored = catalog_.Share(object) != nullptr;
    if (stored) used_.try_emplace(object);
    return stored;
  }
  // The keys of a function's columns count from `base`.
  void NoteFields(const Type& row, syntax::ColumnKey base) {
    if (row.array) return;
    for (const RecordField& field : FieldsOf(row))
      fields_[{base.range, base.column + field.id}] = {ObjectId(IdentityOf(row)),
                                                       ColumnId(field.id)};
  }
  void Add(const Type& type) {
    if (type.definition) Add(ObjectId(type.definition->oid));
    AddExtension(ExtensionOf(type));
  }

  void AddExtension(absl::string_view name) {
    const Object* const created = CreatedExtension(catalog_, name);
    if (created != nullptr && !FindKnownExtension(name)->always_present) Add(created->id);
  }

  void AddCalled(const syntax::Expression::Node& node) {
    std::vector<Type> types;
    if (const auto* const call = std::get_if<syntax::FunctionCall>(&node)) {
      for (const syntax::ExpressionPtr& argument : call->arguments) types.push_back(argument->type);
      if (call->routine != 0) Add(ObjectId(call->routine));
      if (call->name.front() == "pg_catalog")
        AddExtension(ExtensionOfCall(catalog_, call->name.back(), types));
    } else if (const auto* const operation = std::get_if<syntax::Operator>(&node)) {
      if (!operation->operators.ids.empty()) return;
      if (operation->left != nullptr) types.push_back(operation->left->type);
      types.push_back(operation->right->type);
      AddExtension(ExtensionOfCall(catalog_, operation->name, types));
    }
  }
  void Add(const syntax::TypedValue& constant) {
    Add(constant.type);
    if (constant.type.array || constant.value.is_null() || !IsRegistered(constant.type.id)) return;
    const auto oid = static_cast<uint32_t>(constant.value.integer());
    if (constant.type.id == TypeId::kRegnamespace || constant.type.id == TypeId::kRegproc ||
        constant.type.id == TypeId::kRegprocedure || constant.type.id == TypeId::kRegoperator ||
        constant.type.id == TypeId::kRegoper || constant.type.id == TypeId::kRegcollation ||
        IsSearchName(constant.type.id)) {
      Add(ObjectId(oid));
    }
    if (constant.type.id == TypeId::kRegtype) Add(TypeOfOid(catalog_, oid).value_or(kUnknownType));
    if (constant.type.id != TypeId::kRegclass) return;
    const Table* const relation = FindObject(catalog_, oid).table;
    if (relation != nullptr) Add(relation->id);
  }

  const Catalog& catalog_;
  std::map<uint32_t, TableId> tables_;  // By range.
  // The columns of functions in FROM that are fields of a composite type.
  std::map<syntax::ColumnKey, std::pair<ObjectId, ColumnId>> fields_;
  std::set<syntax::ColumnKey> keys_;
  std::map<ObjectId, std::set<ColumnId>> used_;
};

// Gives each ROW(...) that is cast to a composite type the fields that the type has now.
struct RowAdapter final : syntax::TreeVisitor {
  void Visit(syntax::ExpressionPtr* expression) override {
    auto* const cast = std::get_if<syntax::Cast>(&(*expression)->node);
    auto* const row = cast == nullptr ? nullptr : std::get_if<syntax::RowOf>(&cast->operand->node);
    if (row == nullptr || row->field_ids.empty()) return;
    syntax::RowOf stored = std::exchange(*row, {});
    for (const RecordField& field : FieldsOf(cast->type.resolved)) {
      const size_t place = std::ranges::find(stored.field_ids, field.id) - stored.field_ids.begin();
      row->field_ids.push_back(field.id);
      row->elements.push_back(place < stored.elements.size()
                                  ? std::move(stored.elements[place])
                                  : std::make_unique<syntax::Expression>(syntax::TypedValue(), -1));
    }
  }
};

}  // namespace

Definition StoreTree(const Catalog& catalog, syntax::Tree* tree, const Table* table,
                     const std::vector<Dependency>& known) {
  UseCollector uses(&catalog, table);
  syntax::Walk(tree, &uses);
  if (tree->change != nullptr) uses.AddWrittenColumns(*tree->change);
  return {.tree = syntax::EncodeTree(tree, CatalogLeaves(&catalog)), .uses = uses.Finish(known)};
}

absl::StatusOr<syntax::Tree> OpenTree(const Catalog& catalog, const Definition& definition) {
  ASSIGN_OR_RETURN(syntax::Tree tree, syntax::DecodeTree(definition.tree, CatalogLeaves(&catalog)));
  RowAdapter rows;
  syntax::Walk(&tree, &rows);
  std::vector<uint64_t> uses;
  uses.reserve(definition.uses.size());
  for (const Dependency& use : definition.uses) uses.push_back(use.object.value());
  syntax::MarkAsStored(&tree, std::move(uses));
  return tree;
}

absl::StatusOr<syntax::Tree> OpenExpression(const Catalog& catalog, const Definition& definition) {
  if (definition.resolved()) return OpenTree(catalog, definition);
  ASSIGN_OR_RETURN(syntax::ExpressionPtr parsed, syntax::ParseExpression(definition.text));
  return syntax::Tree{.expression = std::move(parsed)};
}

absl::StatusOr<syntax::Tree> OpenQuery(const Catalog& catalog, const Definition& definition) {
  return definition.resolved() ? OpenTree(catalog, definition)
                               : ParseQuery(definition.text, nullptr);
}

absl::StatusOr<syntax::Tree> ParseQuery(const std::string& text,
                                        const syntax::VariableFinder& finder) {
  ASSIGN_OR_RETURN(std::vector<syntax::Statement> parsed, syntax::Parse(text, finder));
  auto* const query = parsed.size() == 1 ? std::get_if<syntax::Select>(&parsed[0].node) : nullptr;
  if (query == nullptr) return InternalError("the text of a definition is not a query");
  return syntax::Tree{.query = std::make_unique<syntax::Select>(std::move(*query))};
}

}  // namespace sql
