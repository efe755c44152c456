#include "sql/engine/define/tables/indexes.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/across_partitions.h"
#include "sql/engine/catalog/layout/buckets.h"
#include "sql/engine/define/collations.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/placements/placements.h"
#include "sql/engine/define/tables/bucketing.h"
#include "sql/engine/define/tables/index_methods.h"
#include "sql/engine/define/tables/inherited_parts.h"
#include "sql/engine/define/tables/interleaving.h"
#include "sql/engine/define/tables/partitions.h"
#include "sql/engine/define/tables/storage_hints.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/plan/bind/column_name.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/rows/key_datum.h"
#include "sql/engine/syntax/parse.h"

namespace sql::define {
namespace {

constexpr size_t kIndexColumnsMax = 32;
constexpr char kRowIdColumn[] = "isochron_row_id";

IndexId TakeIndexId(Table* table) {
  return std::exchange(table->next_index, IndexId(table->next_index.value() + 1));
}

// Returns the word that stands for the column in a generated index name.
std::string LabelOf(const Editor& editor, const Table& table, const Column& column) {
  if (!column.is_index_expression()) return column.name;
  const absl::StatusOr<syntax::ExpressionPtr> parsed =
      syntax::ParseExpression(ExpressionText(editor, table, column.generation).value_or(""));
  if (!parsed.ok() || ColumnNameOf(**parsed) == "?column?") return "expr";
  return std::string(ColumnNameOf(**parsed));
}

std::string MakeIndexName(const Editor& editor, const Table& table, const Index& index,
                          bool primary) {
  if (primary) return MakeName(editor, table, {}, "pkey");
  std::vector<std::string> labels;
  const auto add = [&](size_t column) {
    const std::string plain = LabelOf(editor, table, table.columns[column]);
    std::string label = plain;
    for (int i = 1; std::ranges::count(labels, label) > 0; ++i) label = absl::StrCat(plain, i);
    labels.push_back(std::move(label));
  };
  for (const IndexColumn& key : index.WrittenColumns()) add(key.column);
  for (const size_t column : index.WrittenInclude()) add(column);
  return MakeName(editor, table, labels,
                  index.excludes()   ? "excl"
                  : index.constraint ? "key"
                                     : "idx");
}

absl::Status SetPrimaryIndex(Index index, Table* table, Editor* editor) {
  for (const IndexColumn& key : index.columns) table->columns[key.column].not_null = true;
  if (table->indexes.empty()) {
    table->indexes.push_back(std::move(index));
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(CheckKeyMayChange(*editor, *table));
  table->indexes.front() = std::move(index);
  table->split_at.clear();  // The split points were values of the old key.
  EraseUnusedHiddenColumns(table);
  RewriteRows(table, editor);
  return absl::OkStatus();
}

// Gives the index its id and, if it has none, its name.
absl::Status AddIndex(Index index, bool primary, Table* table, Editor* editor) {
  if (primary && table->FindPrimaryKey() != nullptr) {
    return Error(sqlstate::kInvalidTableDefinition, "multiple primary keys for table ",
                 Quoted(table->name), " are not allowed");
  }
  if (index.WrittenColumns().size() > kIndexColumnsMax) {
    return Error(sqlstate::kLimitExceeded, "cannot use more than ", kIndexColumnsMax,
                 " columns in an index");
  }
  RETURN_IF_ERROR(CheckMethodAllows(index));
  RETURN_IF_ERROR(CheckBucketsSuit(index));
  RETURN_IF_ERROR(ChooseClasses(*editor, *table, &index));
  // A new table gets the partitions of its interleaving parent last, and its keys are checked then.
  const bool follows_later = table->interleave_in && !table->partition && !table->partitioning &&
                             editor->Find(*table->interleave_in)->partitioning;
  if (!follows_later) RETURN_IF_ERROR(CheckCoversPartitionKey(*table, index, primary));
  if (index.name.empty()) index.name = MakeIndexName(*editor, *table, index, primary);
  RETURN_IF_ERROR(CheckRelationNameFree(*editor, table->schema, index.name));
  if (index.constraint) RETURN_IF_ERROR(CheckConstraintNameFree(*table, index.name));
  if (index.id == IndexId()) index.id = TakeIndexId(table);
  if (primary) {
    if (!index.deferrable()) return SetPrimaryIndex(std::move(index), table, editor);
    for (const IndexColumn& key : index.columns) table->columns[key.column].not_null = true;
    index.deferrable_primary_key = true;
  }
  table->indexes.push_back(std::move(index));
  return absl::OkStatus();
}

// Returns the column's position in the keys followed by the included columns, if it is among them.
std::optional<size_t> FindInIndex(const Index& index, size_t column) {
  const auto key = std::ranges::find(index.columns, column, &IndexColumn::column);
  if (key != index.columns.end()) return key - index.columns.begin();
  const auto included = std::ranges::find(index.include, column);
  if (included == index.include.end()) return std::nullopt;
  return index.columns.size() + (included - index.include.begin());
}

absl::Status AddIncluded(const std::vector<std::string>& names, const Table& table, Index* index) {
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const size_t column, RequireColumn(table, name));
    if (const std::optional<size_t> source = FindInIndex(*index, column)) {
      index->repeated.push_back({*source, /*included=*/true, index->WrittenInclude().size()});
    } else {
      index->include.push_back(column);
    }
  }
  return absl::OkStatus();
}

// Returns the position of the column that holds the expression's value.
absl::StatusOr<size_t> AddIndexExpression(const Editor& editor, const Definition& expression,
                                          Table* table) {
  Column column{.id = {},
                .name = absl::StrCat("isochron_expression_", table->next_column.value()),
                .type = {},
                .hidden = true,
                .generation = expression};
  RETURN_IF_ERROR(DefineIndexExpression(editor, *table, &column));
  ASSIGN_OR_RETURN(const syntax::Tree tree, OpenTree(editor.catalog(), column.generation));
  if (const auto* const plain = std::get_if<syntax::ColumnKey>(&tree.expression->node))
    return RequireColumn(*table, FindColumnByNumber(*table, plain->column)->name);
  RETURN_IF_ERROR(AppendColumn(std::move(column), table));
  return table->columns.size() - 1;
}

// With an operator class of text, an index tells upper from lower case in a citext.
bool ComparesCitextAsText(const syntax::Name& operator_class, const Type& type) {
  if (operator_class.empty() || !IgnoresCase(ClassTypeOf(type).id)) return false;
  const IndexClass* const found = FindIndexClass(IndexMethod::kBtree, operator_class.back(), type);
  return found != nullptr && found->type == kTextType;
}

absl::Status AddIndexColumn(const Editor& editor, const syntax::ColumnOrder& written, Table* table,
                            Index* index) {
  ASSIGN_OR_RETURN(const size_t column, ColumnToIndex(editor, written, table));
  ASSIGN_OR_RETURN(IndexColumn key, DefineIndexColumn(editor, *index, written, column));
  const std::optional<size_t> source = FindInIndex(*index, column);
  if (!source) {
    index->columns.push_back(std::move(key));
  } else if (key.exclusion_operator.empty()) {
    index->repeated.push_back({*source, /*included=*/false, index->WrittenColumns().size(),
                               key.order, key.operator_class});
  } else {
    return NotSupported("an exclusion constraint that lists a column twice");
  }
  return absl::OkStatus();
}

// Applies across_partitions, and removes it from `storage`.
absl::Status TakeAcrossPartitions(std::vector<syntax::StorageParameter>* storage, Index* index) {
  for (const syntax::StorageParameter& parameter : *storage) {
    if (parameter.name != kAcrossPartitions) continue;
    ASSIGN_OR_RETURN(index->across_partitions, ReadBooleanParameter(parameter));
  }
  std::erase_if(*storage, [](const auto& each) { return each.name == kAcrossPartitions; });
  return absl::OkStatus();
}

// Applies WITH (...) to a secondary index that has its columns.
absl::Status ReadIndexStorage(const Editor& editor, std::vector<syntax::StorageParameter> storage,
                              const Table& table, Index* index) {
  RETURN_IF_ERROR(TakeAcrossPartitions(&storage, index));
  RETURN_IF_ERROR(TakeBuckets(editor, &storage, index));
  const auto ancestor =
      std::ranges::find(storage, "interleave_in", &syntax::StorageParameter::name);
  if (ancestor != storage.end()) {
    RETURN_IF_ERROR(InterleaveIndex(editor, ancestor->value, table, index));
    storage.erase(ancestor);
  }
  return SetIndexParameters(storage, index);
}

// Builds the index of CREATE INDEX or EXCLUDE. `index` has what the two do not share.
template <typename Written>
absl::Status AddWrittenIndex(Index index, const Written& written,
                             const std::vector<syntax::ColumnOrder>& columns, Table* table,
                             Editor* editor) {
  index.name = written.name;
  ASSIGN_OR_RETURN(index.method, RequireMethod(*editor, written.method));
  for (const syntax::ColumnOrder& column : columns)
    RETURN_IF_ERROR(AddIndexColumn(*editor, column, table, &index));
  RETURN_IF_ERROR(ReadIndexStorage(*editor, written.storage, *table, &index));
  RETURN_IF_ERROR(AddIncluded(written.include, *table, &index));
  RETURN_IF_ERROR(DefinePredicate(*editor, *table, &index));
  RETURN_IF_ERROR(PlaceIndex(written.storage, /*primary=*/false, &index, editor));
  return AddIndex(std::move(index), /*primary=*/false, table, editor);
}

absl::StatusOr<Index> KeyOnColumns(const syntax::Constraint& written, bool primary,
                                   const Table& table) {
  Index index;
  for (const std::string& name : written.columns) {
    const absl::StatusOr<size_t> column = RequireColumn(table, name);
    if (!column.ok()) {
      return Error(sqlstate::kUndefinedColumn, "column ", Quoted(name),
                   " named in key does not exist");
    }
    if (HasKeyColumn(index, *column)) {
      return Error(sqlstate::kDuplicateColumn, "column ", Quoted(name), " appears twice in ",
                   primary ? "primary key" : "unique", " constraint");
    }
    index.columns.push_back({*column});
  }
  RETURN_IF_ERROR(AddIncluded(written.include, table, &index));
  return index;
}

// For USING INDEX: removes the index from the table and returns it.
absl::StatusOr<Index> TakeIndexForKey(const std::string& name, Table* table) {
  const auto found = std::ranges::find(table->indexes, name, &Index::name);
  if (found == table->indexes.end()) {
    return Error(sqlstate::kUndefinedObject, "index ", Quoted(name), " does not exist");
  }
  if (found->constraint) {
    return Error(sqlstate::kNotInPrerequisiteState, "index ", Quoted(name),
                 " is already associated with a constraint");
  }
  if (!found->unique || found->partial()) {
    return Error(sqlstate::kWrongObjectType, Quoted(name),
                 found->unique ? " is a partial index" : " is not a unique index");
  }
  for (const IndexColumn& key : found->columns) {
    const bool expression = table->columns[key.column].hidden;
    if (!expression && !key.order.descending && !key.order.nulls_first) continue;
    return Error(sqlstate::kWrongObjectType, "index ", Quoted(name),
                 expression ? " contains expressions" : " does not have default sorting behavior");
  }
  Index index = std::move(*found);
  table->indexes.erase(found);
  return index;
}

}  // namespace

Deferral DeferralOf(const syntax::Deferrability& timing) {
  if (timing.initially_deferred) return Deferral::kInitiallyDeferred;
  return timing.deferrable ? Deferral::kInitiallyImmediate : Deferral::kNotDeferrable;
}

bool HasKeyColumn(const Index& index, size_t column) {
  return std::ranges::count(index.columns, column, &IndexColumn::column) > 0;
}

bool HasPrimaryKey(const Table& table) {
  return !table.indexes.empty() && !table.columns[table.primary().columns[0].column].hidden;
}

absl::Status CheckKeyType(const Type& type) {
  if (IsKeyType(type)) return absl::OkStatus();
  return NotSupported(absl::StrCat("an index on a column of type ", TypeName(type)));
}

absl::Status DefineIndexExpression(const Editor& editor, const Table& table, Column* column) {
  const BindingStoredKeys stored_keys;
  ASSIGN_OR_RETURN(StoredExpression stored,
                   StoreCopy(editor, table, column->generation, table, kUnknownType));
  if (!stored.immutable()) {
    return Error(sqlstate::kInvalidObjectDefinition,
                 "functions in index expression must be marked IMMUTABLE");
  }
  column->generation = std::move(stored.definition);
  column->type = stored.bound->type;
  return absl::OkStatus();
}

// A collation with another order than the column's makes it an expression.
absl::StatusOr<size_t> ColumnToIndex(const Editor& editor, const syntax::ColumnOrder& written,
                                     Table* table) {
  const bool plain = written.expression_text.empty();
  ASSIGN_OR_RETURN(const size_t column,
                   plain ? RequireColumn(*table, written.column)
                         : AddIndexExpression(editor, {.text = written.expression_text}, table));
  const Type type = table->columns[column].type;
  const std::string text = plain ? QuoteIdentifier(written.column) : written.expression_text;
  if (ComparesCitextAsText(written.operator_class, type)) {
    if (table->columns[column].hidden) EraseColumn(column, table);
    syntax::ColumnOrder cast = written;
    cast.expression_text = absl::StrCat("(", text, ")::pg_catalog.text");
    return ColumnToIndex(editor, cast, table);
  }
  if (written.collation.empty()) return column;
  ASSIGN_OR_RETURN(const CollationPtr collation,
                   CollationOfColumn(editor, written.collation, type));
  if (collation == type.collation) return column;
  if (table->columns[column].hidden) EraseColumn(column, table);
  const std::string name = absl::StrJoin(
      written.collation, ".",
      [](std::string* out, const std::string& part) { *out += QuoteIdentifier(part); });
  return AddIndexExpression(editor, {.text = absl::StrCat("(", text, ") COLLATE ", name)}, table);
}

absl::Status DefinePredicate(const Editor& editor, const Table& table, Index* index) {
  if (!index->partial()) return absl::OkStatus();
  ASSIGN_OR_RETURN(StoredExpression predicate,
                   StoreCopy(editor, table, index->predicate, table, kBooleanType));
  if (!predicate.immutable()) {
    return Error(sqlstate::kInvalidObjectDefinition,
                 "functions in index predicate must be marked IMMUTABLE");
  }
  index->predicate = std::move(predicate.definition);
  return absl::OkStatus();
}

absl::Status AddKey(const syntax::Constraint& written, Table* table, Editor* editor) {
  const bool primary = written.kind == syntax::Constraint::Kind::kPrimaryKey;
  if (written.timing.deferrable && !written.using_index.empty())
    return NotSupported("DEFERRABLE with USING INDEX");
  ASSIGN_OR_RETURN(Index index, written.using_index.empty()
                                    ? KeyOnColumns(written, primary, *table)
                                    : TakeIndexForKey(written.using_index, table));
  std::vector<syntax::StorageParameter> storage = written.storage;
  RETURN_IF_ERROR(TakeAcrossPartitions(&storage, &index));
  RETURN_IF_ERROR(TakeBuckets(*editor, &storage, &index));
  RETURN_IF_ERROR(primary ? CheckIndexHints(storage, IndexMethod::kBtree)
                          : ReadIndexStorage(*editor, storage, *table, &index));
  if (!written.name.empty()) index.name = written.name;
  index.constraint = true;
  index.deferral = DeferralOf(written.timing);
  index.unique = !index.deferrable();
  index.nulls_not_distinct |= written.nulls_not_distinct;
  RETURN_IF_ERROR(PlaceIndex(written.storage, primary, &index, editor));
  return AddIndex(std::move(index), primary, table, editor);
}

absl::Status AddExclusion(const syntax::Constraint& written, Table* table, Editor* editor) {
  Index index;
  index.constraint = true;
  index.predicate = {.text = written.check_text};
  index.deferral = DeferralOf(written.timing);
  return AddWrittenIndex(std::move(index), written, written.exclusions, table, editor);
}

absl::Status UseRowIds(Table* table, Editor* editor) {
  if (table->partitioning) {
    return SetPrimaryIndex({.id = TakeIndexId(table),
                            .name = MakeName(*editor, *table, {}, kRowIdColumn),
                            .unique = true,
                            .columns = {{table->IdentifyingColumns().front()}}},
                           table, editor);
  }
  if (table->FindColumn(kRowIdColumn)) {
    return Error(sqlstate::kDuplicateColumn, "column name ", Quoted(kRowIdColumn),
                 " is reserved in a table without a primary key");
  }
  RETURN_IF_ERROR(
      AppendColumn({.id = {}, .name = kRowIdColumn, .type = kBigintType, .hidden = true}, table));
  Column& row_id = table->columns.back();
  RETURN_IF_ERROR(DefineDefault(*editor, kRowIdDefault, &row_id));
  if (!table->indexes.empty())
    editor->WorkOn(table->id).new_values[row_id.id] = row_id.default_value;
  return SetPrimaryIndex({.id = TakeIndexId(table),
                          .name = MakeName(*editor, *table, {}, kRowIdColumn),
                          .unique = true,
                          .columns = {{table->columns.size() - 1}}},
                         table, editor);
}

absl::StatusOr<std::string> CopyIndex(const Table& source, const Index& index, Table* table,
                                      Editor* editor) {
  Index copy = index;
  copy.id = {};
  copy.name.clear();
  copy.oid = 0;
  copy.parent.clear();
  copy.placement.clear();
  copy.centroids = nullptr;
  copy.invalid = false;
  copy.across_partitions = index.across_partitions && table->partitioning.has_value();
  if (!table->partition || table->partition->parent != source.id) {
    copy.interleave_depth = 0;  // The copy of LIKE is not interleaved.
    if (BucketsOf(index) > 0) RETURN_IF_ERROR(RequireRightToPlace(*editor));
  }
  ASSIGN_OR_RETURN(copy.predicate, UnresolvedCopy(*editor, source, index.predicate));
  RETURN_IF_ERROR(DefinePredicate(*editor, *table, &copy));
  for (IndexColumn& key : copy.columns) {
    const Column& column = source.columns[key.column];
    ASSIGN_OR_RETURN(const Definition text, UnresolvedCopy(*editor, source, column.generation));
    ASSIGN_OR_RETURN(key.column, column.hidden ? AddIndexExpression(*editor, text, table)
                                               : RequireColumn(*table, column.name));
  }
  for (size_t& column : copy.include) {
    ASSIGN_OR_RETURN(column, RequireColumn(*table, source.columns[column].name));
  }
  const bool primary = &index == source.FindPrimaryKey();
  RETURN_IF_ERROR(AddIndex(std::move(copy), primary, table, editor));
  return (primary ? *table->FindPrimaryKey() : table->indexes.back()).name;
}

absl::Status Apply(const syntax::CreateIndex& written, Editor* editor) {
  ASSIGN_OR_RETURN(const CatalogObject found,
                   Resolve(*editor, syntax::ObjectKind::kTable, written.table));
  RETURN_IF_ERROR(RefuseSystemObject(*found.table));
  if (found.index != nullptr || found.table->kind != Table::Kind::kStored) {
    return Error(sqlstate::kWrongObjectType, "cannot create index on relation ",
                 Quoted(written.table.back()));
  }
  RETURN_IF_ERROR(editor->rights().RequireOwner(*found.table));
  RETURN_IF_ERROR(editor->rights().RequireOnSchema(found.table->schema, privilege::kCreate));
  const absl::Status free = CheckRelationNameFree(*editor, found.table->schema, written.name);
  if (!free.ok()) return editor->SkipIf(written.if_not_exists, free);
  for (const syntax::StorageParameter& hint : written.storage) {
    if (hint.name == "interleave_in" || hint.name == kPlacementParameter ||
        hint.name == kAcrossPartitions || hint.name == kBucketsParameter || hint.name == "lists")
      continue;
    editor->Notice(absl::StrCat("storage parameter ", Quoted(hint.name), " has no effect"));
  }

  Table* const table = editor->Edit(found.table->id);
  Index index;
  index.unique = written.unique;
  index.nulls_not_distinct = written.nulls_not_distinct;
  index.predicate = {.text = written.predicate_text};
  RETURN_IF_ERROR(AddWrittenIndex(std::move(index), written, written.columns, table, editor));
  return PassOnIndex(table->indexes.back().name, written.only, table, editor);
}

void RenewIndex(Table* table, Index* index) {
  index->id = TakeIndexId(table);
  index->centroids = nullptr;
}

void RenewIndexes(Table* table) {
  for (Index& index : table->indexes) RenewIndex(table, &index);
}

RowWork& RewriteRows(Table* table, Editor* editor) {
  RowWork& work = editor->WorkOn(table->id);
  if (std::exchange(work.rewrite, true)) return work;
  RenewIndexes(table);
  for (const Table* child : InterleavedIn(*editor, table->id)) {
    RewriteRows(editor->Edit(child->id), editor);
  }
  return work;
}

absl::Status CheckKeyMayChange(const Editor& editor, const Table& table) {
  if (!table.interleave_in && InterleavedIn(editor, table.id).empty()) return absl::OkStatus();
  return NotSupported("changing the primary key of an interleaved table or of its parent");
}

}  // namespace sql::define
