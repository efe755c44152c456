#include "sql/engine/define/tables/partitions.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/across_partitions.h"
#include "sql/engine/catalog/layout/partition_map.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/tables/audited_tables.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/define/tables/inheritance.h"
#include "sql/engine/define/tables/inherited_parts.h"
#include "sql/engine/define/tables/interleaving.h"
#include "sql/engine/define/tables/triggers.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/functions/objects/partition_text.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/altered_types.h"
#include "sql/engine/types/partition_hash.h"

namespace sql::define {

namespace {

using Strategy = Partitioning::Strategy;

// --- Keys ---

constexpr size_t kPartitionKeysMax = 32;

absl::StatusOr<size_t> PartitionKeyColumn(const Editor& editor, const syntax::ColumnOrder& written,
                                          Table* table) {
  if (written.expression_text.empty() && !RequireColumn(*table, written.column).ok()) {
    return Error(sqlstate::kUndefinedColumn, "column ", Quoted(written.column),
                 " named in partition key does not exist");
  }
  absl::StatusOr<size_t> column = ColumnToIndex(editor, written, table);
  if (!column.ok()) {
    ErrorReport report = ReportOf(column.status());
    absl::StrReplaceAll({{"index expression", "partition key expression"},
                         {"check constraints", "partition key expressions"}},
                        &report.message);
    return SqlError(std::move(report));
  }
  const Column& key = table->columns[*column];
  if (!key.hidden || !ColumnsIn(*table, key.generation).empty()) return column;
  return Error(sqlstate::kInvalidObjectDefinition,
               "cannot use constant expression as partition key");
}

absl::Status CheckPartitionKey(const Table& table, const Column& key, Strategy strategy) {
  for (const Column* input : key.hidden ? ColumnsIn(table, key.generation) : std::vector{&key}) {
    if (!input->generated()) continue;
    return SqlError(
        {.sqlstate = sqlstate::kInvalidObjectDefinition,
         .message = "cannot use generated column in partition key",
         .detail = absl::StrCat("Column ", Quoted(input->name), " is a generated column.")});
  }
  if (!IsComparable(key.type)) {
    return Error(sqlstate::kUndefinedObject, "data type ", TypeName(key.type),
                 " has no default operator class for access method ",
                 Quoted(strategy == Strategy::kHash ? "hash" : "btree"));
  }
  if (strategy == Strategy::kHash && !HasPartitionHash(key.type))
    return NotSupported(absl::StrCat("hash partitioning on the type ", TypeName(key.type)));
  return absl::OkStatus();
}

// Returns an empty name for the type's default class.
absl::StatusOr<std::string> PartitionKeyClass(const syntax::Name& written, const Type& type,
                                              Strategy strategy) {
  if (written.empty()) return "";
  const IndexMethod method = strategy == Strategy::kHash ? IndexMethod::kHash : IndexMethod::kBtree;
  const IndexClass* const found = FindIndexClass(method, written.back(), type);
  if (found == nullptr) {
    return Error(sqlstate::kUndefinedObject, "operator class ", Quoted(written.back()),
                 " does not exist for access method ", Quoted(AccessMethodOf(method).name));
  }
  if (ClassTypeOf(found->type) != ClassTypeOf(type)) {
    return Error(sqlstate::kDatatypeMismatch, "operator class ", Quoted(found->name),
                 " does not accept data type ", TypeName(type));
  }
  if (found->is_default) return "";
  if (type.collation || !found->extension.empty())
    return NotSupported("a partition key whose operator class changes its order");
  return found->name;
}

absl::StatusOr<ColumnId> AppendHiddenColumn(const char* name, TypeId type, Table* table) {
  RETURN_IF_ERROR(AppendColumn({.id = {}, .name = name, .type = {type}, .hidden = true}, table));
  return table->columns.back().id;
}

// --- Bounds ---

class BoundReader {
 public:
  BoundReader(const Editor* editor, const Table* parent, const Table* partition)
      : editor_(*editor),
        parent_(*parent),
        name_(Quoted(partition->name)),
        siblings_(*parent, PartitionsOf(*editor, *parent)) {}

  absl::StatusOr<PartitionBound> Read(const syntax::PartitionValues& written) const {
    constexpr const char* kStrategyNames[] = {"list", "range", "hash"};
    const Strategy strategy = siblings_.strategy();
    PartitionBound bound{.parent = parent_.id, .types = siblings_.types()};
    if (!written.strategy) {
      RETURN_IF_ERROR(CheckMayBeDefault());
      bound.is_default = true;
      return bound;
    }
    if (static_cast<Strategy>(*written.strategy) != strategy) {
      return Error(sqlstate::kInvalidTableDefinition, "invalid bound specification for a ",
                   kStrategyNames[static_cast<size_t>(strategy)], " partition");
    }
    RETURN_IF_ERROR(strategy == Strategy::kList    ? ReadList(written, &bound)
                    : strategy == Strategy::kRange ? ReadRange(written, &bound)
                                                   : ReadHash(written, &bound));
    const std::optional<size_t> other = siblings_.FindOverlap(bound);
    if (!other) return bound;
    return Error(sqlstate::kInvalidObjectDefinition, "partition ", name_,
                 " would overlap partition ", Quoted(siblings_.partitions()[*other]->name));
  }

 private:
  absl::Status CheckMayBeDefault() const {
    if (siblings_.strategy() == Strategy::kHash) {
      return Error(sqlstate::kInvalidTableDefinition,
                   "a hash-partitioned table may not have a default partition");
    }
    if (!siblings_.default_partition()) return absl::OkStatus();
    return Error(sqlstate::kInvalidObjectDefinition, "partition ", name_,
                 " conflicts with existing default partition ",
                 Quoted(siblings_.partitions().back()->name));
  }

  absl::StatusOr<Datum> ReadValue(const std::string& text, size_t key) const {
    const Type& type = siblings_.types()[key];
    const absl::StatusOr<StoredExpression> value = StoreExpression(editor_, text, nullptr, type);
    if (value.ok()) return Evaluate(*value->bound, {.session = &editor_.session()});
    ErrorReport report = ReportOf(value.status());
    if (report.message.starts_with("cannot cast type")) {
      const size_t column = PartitionKeyColumns(parent_)[key];
      return Error(sqlstate::kDatatypeMismatch, "specified value cannot be cast to type ",
                   TypeName(PlainTypeOf(type)), " for column ",
                   Quoted(IndexColumnLabel(editor_.catalog(), parent_, column)));
    }
    if (absl::StrReplaceAll({{"DEFAULT expressions", "partition bound"},
                             {"DEFAULT expression", "partition bound expression"}},
                            &report.message) == 0) {
      return value.status();
    }
    return SqlError(std::move(report));
  }

  absl::Status ReadList(const syntax::PartitionValues& written, PartitionBound* bound) const {
    for (const std::string& text : written.listed) {
      ASSIGN_OR_RETURN(Datum value, ReadValue(text, 0));
      const auto is_same = [&](const Datum& listed) {
        return CompareForSort(bound->types[0], {}, listed, value) == 0;
      };
      if (std::ranges::none_of(bound->values, is_same)) bound->values.push_back(std::move(value));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<PartitionEnd> ReadEnd(const char* keyword,
                                       const std::vector<std::string>& texts) const {
    if (texts.size() != siblings_.types().size()) {
      return Error(sqlstate::kInvalidTableDefinition, keyword,
                   " must specify exactly one value per partitioning column");
    }
    PartitionEnd end;
    for (const std::string& text : texts) {
      if (text == "minvalue" || text == "maxvalue") break;
      ASSIGN_OR_RETURN(Datum value, ReadValue(text, end.values.size()));
      if (value.is_null())
        return Error(sqlstate::kInvalidObjectDefinition, "cannot specify NULL in range bound");
      end.values.push_back(std::move(value));
    }
    for (size_t i = end.values.size(); i < texts.size(); ++i) {
      end.above = texts[end.values.size()] == "maxvalue";
      if (texts[i] == texts[end.values.size()]) continue;
      const char* const infinity = end.above ? "MAXVALUE" : "MINVALUE";
      return Error(sqlstate::kDatatypeMismatch, "every bound following ", infinity,
                   " must also be ", infinity);
    }
    return end;
  }

  absl::Status ReadRange(const syntax::PartitionValues& written, PartitionBound* bound) const {
    ASSIGN_OR_RETURN(bound->lower, ReadEnd("FROM", written.from));
    ASSIGN_OR_RETURN(bound->upper, ReadEnd("TO", written.to));
    if (CompareBounds(bound->types, bound->lower, bound->upper) < 0) return absl::OkStatus();
    const Display display = DisplayFor(editor_.session());
    return SqlError(
        {.sqlstate = sqlstate::kInvalidObjectDefinition,
         .message = absl::StrCat("empty range bound specified for partition ", name_),
         .detail = absl::StrCat("Specified lower bound ",
                                ShownRangeBound(display, bound->types, bound->lower),
                                " is greater than or equal to upper bound ",
                                ShownRangeBound(display, bound->types, bound->upper), ".")});
  }

  absl::Status ReadHash(const syntax::PartitionValues& written, PartitionBound* bound) const {
    if (written.modulus <= 0) {
      return Error(sqlstate::kInvalidTableDefinition,
                   "modulus for hash partition must be an integer value greater than zero");
    }
    if (written.remainder >= written.modulus) {
      return Error(sqlstate::kInvalidTableDefinition,
                   "remainder for hash partition must be less than modulus");
    }
    bound->modulus = static_cast<uint32_t>(written.modulus);
    bound->remainder = static_cast<uint32_t>(written.remainder);
    for (const Table* sibling : siblings_.partitions()) {
      const uint32_t other = sibling->partition->modulus;
      if (std::max(other, bound->modulus) % std::min(other, bound->modulus) == 0) continue;
      return SqlError(
          {.sqlstate = sqlstate::kInvalidObjectDefinition,
           .message = "every hash partition modulus must be a factor of the next larger modulus",
           .detail =
               absl::StrCat("The new modulus ", bound->modulus, " is not ",
                            other < bound->modulus ? "divisible by " : "a factor of ", other,
                            ", the modulus of existing partition ", Quoted(sibling->name), ".")});
    }
    return absl::OkStatus();
  }

  const Editor& editor_;
  const Table& parent_;
  const std::string name_;
  const PartitionMap siblings_;
};

// Has the rows at and below `table` checked against their bounds. This also gives these tables new
// revisions, so no transaction that wrote them under the old bounds can commit later.
void ValidateBounds(const Table& table, RowWork::Bound reason, Editor* editor) {
  for (const Table* each : TreeOf(*editor, table)) editor->WorkOn(each->id).bound = reason;
}

absl::Status SetBound(const syntax::PartitionValues& written, const Table& parent, Table* table,
                      Editor* editor) {
  RETURN_IF_ERROR(CheckPartitionsMayChange(*editor, parent));
  ASSIGN_OR_RETURN(PartitionBound bound, BoundReader(editor, &parent, table).Read(written));
  JoinPartitions(parent, std::move(bound), table, editor);
  return absl::OkStatus();
}

// `verb` is "create" or "attach".
absl::Status CheckSamePersistence(const char* verb, const Table& parent, const Table& table) {
  if (parent.temporary() == table.temporary()) return absl::OkStatus();
  return Error(sqlstate::kWrongObjectType, "cannot ", verb,
               table.temporary() ? " a temporary relation as partition of permanent relation "
                                 : " a permanent relation as partition of temporary relation ",
               Quoted(parent.name));
}

absl::Status RequirePartitioned(const Table& table) {
  if (table.partitioning) return absl::OkStatus();
  return Error(sqlstate::kInvalidObjectDefinition, "table ", Quoted(table.name),
               " is not partitioned");
}

absl::Status CheckMayBeAttached(const Editor& editor, const Table& parent, const Table& table) {
  if (table.partition)
    return Error(sqlstate::kWrongObjectType, Quoted(table.name), " is already a partition");
  if (!table.parents.empty() || !ChildIdsOf(editor, table.id).empty()) {
    return Error(sqlstate::kWrongObjectType, "cannot attach inheritance ",
                 table.parents.empty() ? "parent" : "child", " as partition");
  }
  for (const Table* above = &parent; above != nullptr; above = ParentOf(editor, *above)) {
    if (above->id != table.id) continue;
    return SqlError({.sqlstate = sqlstate::kDuplicateTable,
                     .message = "circular inheritance not allowed",
                     .detail = absl::StrCat(Quoted(parent.name), " is already a child of ",
                                            Quoted(table.name), ".")});
  }
  if (table.interleave_in || !InterleavedIn(editor, table.id).empty())
    return NotSupported("attaching an interleaved table or its parent");
  RETURN_IF_ERROR(CheckSamePersistence("attach", parent, table));
  RETURN_IF_ERROR(CheckAuditOfAttached(parent, table));
  return CheckFitsParent(editor, parent, table);
}

absl::Status CheckMayBeAcrossPartitions(const Table& table, const Index& index, bool primary) {
  if (!table.partitioning || !index.is_key()) {
    return Error(sqlstate::kInvalidObjectDefinition, kAcrossPartitions,
                 " needs a unique index of a partitioned table");
  }
  if (index.interleave_depth > 0) return NotSupported("an interleaved index across partitions");
  if (!primary) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                   .message = "a primary key across partitions is not supported",
                   .hint = "Add the partition key to the primary key, and declare the other "
                           "columns UNIQUE WITH (across_partitions = true)."});
}

// Has the foreign keys to `parent` and its ancestors checked without the rows of `removed`.
void ValidateReferencesAfterDetach(const Table& parent, const Table& removed, Editor* editor) {
  for (const Table* above = &parent; above != nullptr; above = ParentOf(*editor, *above)) {
    for (const Table* user : editor->UsersOf(above->id)) {
      for (const ForeignKey& key : user->foreign_keys) {
        if (key.referenced_table != above->id || !key.validated) continue;
        if (ReferencesFollowedTable(*editor, *user, key)) continue;
        RowWork& work = editor->WorkOn(user->id);
        work.foreign_keys.push_back(key.name);
        work.detached = removed.name;
      }
    }
  }
}

}  // namespace

std::vector<const Table*> PartitionsOf(const Editor& editor, const Table& table) {
  if (!table.partitioning) return {};
  std::vector<const Table*> users = editor.UsersOf(table.id);
  std::erase_if(users, [&table](const Table* user) {
    return !user->partition || user->partition->parent != table.id;
  });
  return users;
}

std::vector<const Table*> TreeOf(const Editor& editor, const Table& table) {
  std::vector<const Table*> tree = {&table};
  for (size_t next = 0; next < tree.size(); ++next) {
    for (const Table* partition : PartitionsOf(editor, *tree[next])) tree.push_back(partition);
  }
  return tree;
}

const Table* ParentOf(const Editor& editor, const Table& table) {
  return table.partition ? editor.Find(table.partition->parent) : nullptr;
}

bool IsInPartitionKey(const Table& table, const Column& column) {
  return table.partitioning && std::ranges::any_of(PartitionKeyColumns(table), [&](size_t key) {
           return table.columns[key].id == column.id ||
                  table.columns[key].generation.Reads(table.id, column.id);
         });
}

absl::Status CheckCoversPartitionKey(const Table& table, const Index& index, bool primary) {
  if (index.across_partitions) return CheckMayBeAcrossPartitions(table, index, primary);
  if (!table.partitioning || (!index.unique && !index.constraint)) return absl::OkStatus();
  if (index.excludes()) {
    return Error(sqlstate::kFeatureNotSupported,
                 "exclusion constraints are not supported on partitioned tables");
  }
  const char* const kind = primary ? "PRIMARY KEY" : "UNIQUE";
  const char* const hint =
      "A UNIQUE constraint or index WITH (across_partitions = true) needs no partitioning column.";
  for (const size_t position : PartitionKeyColumns(table)) {
    if (HasKeyColumn(index, position)) continue;
    const Column& key = table.columns[position];
    if (key.hidden) {
      return SqlError(
          {.sqlstate = sqlstate::kFeatureNotSupported,
           .message =
               absl::StrCat("unsupported ", kind, " constraint with partition key definition"),
           .detail = absl::StrCat(
               kind, " constraints cannot be used when partition keys include expressions."),
           .hint = hint});
    }
    return SqlError(
        {.sqlstate = sqlstate::kFeatureNotSupported,
         .message = "unique constraint on partitioned table must include all partitioning columns",
         .detail = absl::StrCat(kind, " constraint on table ", Quoted(table.name), " lacks column ",
                                Quoted(key.name), " which is part of the partition key."),
         .hint = hint});
  }
  return absl::OkStatus();
}

absl::Status DefinePartitionKey(const syntax::PartitionKey& written, Table* table, Editor* editor) {
  Partitioning partitioning{.strategy = static_cast<Strategy>(written.strategy)};
  if (written.columns.size() > kPartitionKeysMax) {
    return Error(sqlstate::kTooManyColumns, "cannot partition using more than ", kPartitionKeysMax,
                 " columns");
  }
  if (partitioning.strategy == Strategy::kList && written.columns.size() > 1) {
    return Error(sqlstate::kInvalidObjectDefinition,
                 "cannot use \"list\" partition strategy with more than one column");
  }
  for (const syntax::ColumnOrder& part : written.columns) {
    ASSIGN_OR_RETURN(const size_t position, PartitionKeyColumn(*editor, part, table));
    const Column& key = table->columns[position];
    RETURN_IF_ERROR(CheckPartitionKey(*table, key, partitioning.strategy));
    ASSIGN_OR_RETURN(std::string name,
                     PartitionKeyClass(part.operator_class, key.type, partitioning.strategy));
    partitioning.keys.push_back({key.id, std::move(name)});
  }
  ASSIGN_OR_RETURN(partitioning.table_oid, AppendHiddenColumn("tableoid", TypeId::kOid, table));
  ASSIGN_OR_RETURN(partitioning.row_key,
                   AppendHiddenColumn("isochron_row_key", TypeId::kBytea, table));
  table->partitioning = std::move(partitioning);
  return absl::OkStatus();
}

absl::Status BeginPartition(const syntax::CreateTable& written, Table* table, Editor* editor) {
  // The new table must not hide a parent of the same name in another schema.
  ASSIGN_OR_RETURN(
      const Table* const parent,
      Require(Editor(&editor->context()), syntax::ObjectKind::kTable, written.partition_of));
  if (!parent->partitioning)
    return Error(sqlstate::kInvalidObjectDefinition, Quoted(parent->name), " is not partitioned");
  RETURN_IF_ERROR(CheckSamePersistence("create", *parent, *table));
  RETURN_IF_ERROR(Rights(editor->original()).RequireOwner(*parent));
  RETURN_IF_ERROR(InheritColumns(*parent, table, editor));
  std::vector<std::string> seen;
  for (const syntax::ColumnDefinition& options : written.columns) {
    if (std::ranges::count(seen, options.name) > 0) {
      return Error(sqlstate::kDuplicateColumn, "column ", Quoted(options.name),
                   " specified more than once");
    }
    seen.push_back(options.name);
    if (options.identity || !options.generated_text.empty()) {
      return Error(sqlstate::kFeatureNotSupported, options.identity ? "identity" : "generated",
                   " columns are not supported on partitions");
    }
    const std::optional<size_t> position = table->FindColumn(options.name);
    if (!position)
      return Error(sqlstate::kUndefinedColumn, "column ", Quoted(options.name), " does not exist");
    Column& column = table->columns[*position];
    column.not_null |= options.not_null;
    if (options.default_text.empty()) continue;
    RETURN_IF_ERROR(
        Apply(AlterTable::SetDefault{column.name, nullptr, options.default_text}, table, editor));
  }
  return SetBound(written.bound, *parent, table, editor);
}

absl::Status Apply(const AlterTable::AttachPartition& action, Table* table, Editor* editor) {
  RETURN_IF_ERROR(RequirePartitioned(*table));
  ASSIGN_OR_RETURN(const Table* const found,
                   Require(*editor, syntax::ObjectKind::kTable, action.partition));
  RETURN_IF_ERROR(Rights(editor->original()).RequireOwner(*found));
  RETURN_IF_ERROR(CheckMayBeAttached(*editor, *table, *found));
  Table* const partition = editor->Edit(found->id);
  RETURN_IF_ERROR(SetBound(*action.bound, *table, partition, editor));
  ValidateBounds(*partition, RowWork::Bound::kAttached, editor);
  RETURN_IF_ERROR(InheritConstraints(*table, partition, editor));
  return AddFollowingPartitions(*partition, editor);
}

absl::Status Apply(const AlterTable::DetachPartition& action, Table* table, Editor* editor) {
  RETURN_IF_ERROR(RequirePartitioned(*table));
  ASSIGN_OR_RETURN(const Table* const found,
                   Require(*editor, syntax::ObjectKind::kTable, action.partition));
  if (ParentOf(*editor, *found) != table) {
    return Error(sqlstate::kUndefinedTable, "relation ", Quoted(found->name),
                 " is not a partition of relation ", Quoted(table->name));
  }
  if (action.finalize) {
    return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                     .message = "cannot complete detaching partition " + Quoted(found->name),
                     .detail = "There's no pending concurrent detach."});
  }
  RETURN_IF_ERROR(CheckPartitionsMayChange(*editor, *table));
  LeavePartitions(*table, editor->Edit(found->id), editor);
  return absl::OkStatus();
}

void JoinPartitions(const Table& parent, PartitionBound bound, Table* table, Editor* editor) {
  for (const Table* sibling : PartitionsOf(*editor, parent)) {
    if (sibling->partition->is_default) ValidateBounds(*sibling, RowWork::Bound::kNarrowed, editor);
  }
  bound.parent = parent.id;
  table->partition = std::move(bound);
  SpreadAudit(parent.audit, table, editor);
}

void LeavePartitions(const Table& parent, Table* partition, Editor* editor) {
  DetachFollowingPartitions(parent, *partition, editor);
  partition->partition.reset();
  for (Index& index : partition->indexes) index.parent.clear();
  for (ForeignKey& key : partition->foreign_keys) key.parent.clear();
  DropInheritedTriggers(parent, *partition, editor);
  // Their writers must no longer act on the foreign keys to the former ancestors.
  for (const Table* below : TreeOf(*editor, *partition)) editor->Edit(below->id);
  ValidateReferencesAfterDetach(parent, *partition, editor);
}

absl::Status UpdateBounds(Editor* editor) {
  for (const Table* table : editor->Changed()) {
    const Table* const old = editor->original().FindTable(table->id);
    if (old == nullptr || !table->partitioning) continue;
    const std::vector<Type> types = PartitionKeyTypes(*table);
    if (types == PartitionKeyTypes(*old)) continue;
    for (const Table* partition : PartitionsOf(*editor, *table)) {
      PartitionBound& bound = *editor->Edit(partition->id)->partition;
      bound.types = types;
      RETURN_IF_ERROR(UpdateValues(std::vector(bound.values.size(), types[0]), &bound.values));
      for (Row* values : {&bound.lower.values, &bound.upper.values})
        RETURN_IF_ERROR(UpdateValues({types.begin(), types.begin() + std::ssize(*values)}, values));
    }
  }
  return absl::OkStatus();
}

}  // namespace sql::define
