#include "sql/engine/catalog/records/catalog_records.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/records/definition_records.h"
#include "sql/engine/catalog/records/expiry_records.h"
#include "sql/engine/catalog/records/index_records.h"
#include "sql/engine/catalog/records/kind_bodies.h"
#include "sql/engine/catalog/records/partition_records.h"
#include "sql/engine/catalog/records/publication_records.h"
#include "sql/engine/catalog/records/rights_records.h"
#include "sql/engine/catalog/records/trigger_records.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/value_coding.h"

namespace sql {
namespace {

namespace proto = isochron::sql;

absl::Status Garbage(absl::string_view what) {
  return absl::DataLossError(absl::StrCat("the catalog has ", what));
}

template <typename Message>
absl::StatusOr<Message> Parse(absl::string_view bytes) {
  Message message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return Garbage("a record that cannot be parsed");
  }
  return message;
}

using ColumnNumbers = google::protobuf::RepeatedField<uint32_t>;

// --- Writing. Columns are named by their ids. ---

void Encode(const std::vector<ColumnId>& columns, ColumnNumbers* out) {
  for (const ColumnId column : columns) out->Add(column.value());
}

void Encode(const ForeignKey& key, proto::ForeignKey* out) {
  out->set_name(key.name);
  Encode(key.columns, out->mutable_columns());
  out->set_referenced_table(key.referenced_table.value());
  Encode(key.referenced_columns, out->mutable_referenced_columns());
  out->set_match_full(key.match_full);
  out->set_on_update(static_cast<uint32_t>(key.on_update));
  out->set_on_delete(static_cast<uint32_t>(key.on_delete));
  Encode(key.on_delete_columns, out->mutable_on_delete_columns());
  out->set_deferral(static_cast<uint32_t>(key.deferral));
  out->set_not_valid(!key.validated);
  out->set_oid(key.oid);
  out->set_referencing_side_disabled(!key.referencing_side_enabled);
  out->set_referenced_side_disabled(!key.referenced_side_enabled);
  out->set_rank(key.rank);
  out->set_parent(key.parent);
}

void Encode(const SequenceDefinition& sequence, proto::Sequence* out) {
  out->set_type(OidOf(Type{sequence.type}));
  out->set_start(sequence.start);
  out->set_increment(sequence.increment);
  out->set_min(sequence.min);
  out->set_max(sequence.max);
  out->set_cache(sequence.cache);
  out->set_cycle(sequence.cycle);
  out->set_generation(sequence.generation);
  out->set_first(sequence.first);
  out->set_identity(sequence.identity);
  if (sequence.owner_table) out->set_owner_table(sequence.owner_table->value());
  out->set_owner_column(sequence.owner_column.value());
  if (sequence.home) out->set_home(sequence.home->value());
}

bool IsStoredResolved(const Definition& definition) {
  return definition.text.empty() && definition.resolved();
}

void Encode(const Definition& definition, proto::Resolved* out) { EncodeResolved(definition, out); }

void Encode(const ViewDefinition& view, proto::View* out) {
  out->set_query_text(view.query.text);
  if (IsStoredResolved(view.query)) {
    Encode(view.query, out->mutable_query());
  } else {
    EncodeUses(view.query.uses, out->mutable_dependencies());
  }
  out->set_check_option(static_cast<uint32_t>(view.check_option));
  out->set_populated(view.populated);
  if (view.security_barrier) out->set_security_barrier(*view.security_barrier);
  if (view.security_invoker) out->set_security_invoker(*view.security_invoker);
}

void Encode(const Column& column, proto::Column* out) {
  out->set_id(column.id.value());
  out->set_name(column.name);
  out->set_type(OidOf(column.type));
  out->set_modifier(column.type.modifier);
  out->set_not_null(column.not_null);
  out->set_hidden(column.hidden);
  out->set_inherited(column.inherited);
  out->set_default_text(column.default_value.text);
  if (IsStoredResolved(column.default_value))
    Encode(column.default_value, out->mutable_default_value());
  out->set_identity(column.identity != Column::Identity::kNone);
  out->set_generated_always(column.identity == Column::Identity::kAlways);
  out->set_generated_text(column.generation.text);
  if (IsStoredResolved(column.generation)) Encode(column.generation, out->mutable_generation());
  if (column.type.definition || column.type.collation)
    AppendType(column.type, out->mutable_defined_type());
  if (!column.missing.is_null()) out->set_missing(ToText(column.type, column.missing, {}));
}

void Encode(const Index& index, const Table& table, proto::Index* out) {
  out->set_id(index.id.value());
  out->set_name(index.name);
  out->set_unique(index.unique);
  for (const IndexColumn& column : index.columns) {
    proto::IndexColumn* const out_column = out->add_columns();
    out_column->set_column(table.columns[column.column].id.value());
    out_column->set_descending(column.order.descending);
    out_column->set_nulls_first(column.order.nulls_first);
    out_column->set_operator_class(column.operator_class);
    out_column->set_extension(column.extension);
    out_column->set_class_options(column.class_options);
    out_column->set_by_extent(column.by_extent);
    out_column->set_exclusion_operator(column.exclusion_operator);
    out_column->set_place(static_cast<uint32_t>(column.place));
  }
  for (const size_t column : index.include) out->add_include(table.columns[column].id.value());
  EncodeIndexLists(index, out);
  out->set_constraint(index.constraint);
  out->set_inverted(index.inverted);
  out->set_method(static_cast<uint32_t>(index.method));
  out->set_nulls_not_distinct(index.nulls_not_distinct);
  out->set_predicate_text(index.predicate.text);
  if (IsStoredResolved(index.predicate)) Encode(index.predicate, out->mutable_predicate());
  out->set_deferral(static_cast<uint32_t>(index.deferral));
  out->set_oid(index.oid);
  out->set_placement(index.placement);
  out->set_parent(index.parent);
  out->set_invalid(index.invalid);
  out->set_interleave_depth(index.interleave_depth);
  out->set_across_partitions(index.across_partitions);
  out->set_deferrable_primary_key(index.deferrable_primary_key);
}

void EncodeBody(const Table& table, proto::Table* out) {
  for (const Column& column : table.columns) Encode(column, out->add_columns());
  for (const Index& index : table.indexes) Encode(index, table, out->add_indexes());
  for (const Check& check : table.checks) {
    proto::Check* const out_check = out->add_checks();
    out_check->set_name(check.name);
    out_check->set_text(check.condition.text);
    if (IsStoredResolved(check.condition)) Encode(check.condition, out_check->mutable_condition());
    out_check->set_no_inherit(check.no_inherit);
    out_check->set_not_valid(!check.validated);
    out_check->set_oid(check.oid);
    out_check->set_inherited(check.inherited);
  }
  if (table.interleave_in) out->set_interleave_in(table.interleave_in->value());
  out->set_split_at(table.split_at);
  out->set_placement(table.placement);
  out->set_next_column(table.next_column.value());
  out->set_next_index(table.next_index.value());
  for (const ForeignKey& key : table.foreign_keys) Encode(key, out->add_foreign_keys());
  for (const Trigger& trigger : table.triggers) EncodeTrigger(trigger, out->add_triggers());
  if (table.view) Encode(*table.view, out->mutable_view());
  if (table.sequence) Encode(*table.sequence, out->mutable_sequence());
  if (table.type.definition) AppendType(table.type, out->mutable_defined_type());
  out->set_on_commit(static_cast<uint32_t>(table.on_commit));
  out->set_build_claim(table.build_claim);
  out->set_local_reads(table.local_reads);
  out->set_bars_local_reads(table.bars_local_reads);
  out->set_audit(static_cast<uint32_t>(table.audit));
  if (const RowSecurity& security = table.row_security;
      security.enabled || security.forced || !security.policies.empty()) {
    EncodeRowSecurity(security, out->mutable_row_security());
  }
  EncodePartitioning(table, out);
  if (table.expiry) EncodeExpiry(*table.expiry, out->mutable_expiry());
  EncodeReplication(table, out);
}

void EncodeRecord(const Object& object, proto::Table* out) {
  out->set_id(object.id.value());
  out->set_schema(object.schema);
  out->set_name(object.name);
  out->set_kind(static_cast<uint32_t>(object.kind));
  if (object.database != kInitialDatabase) out->set_database(object.database.value());
  out->set_owner(object.owner.name);
  out->set_owner_id(object.owner.id.value());
  EncodeAcls(object.acls, out->mutable_acls());
  out->set_revision(object.revision);
  if (const auto encode = RecordOf(object.kind).body->encode) encode(object, out);
}

// --- Reading ---

template <typename Enum>
absl::StatusOr<Enum> DecodeEnum(uint32_t value, Enum last) {
  if (value > static_cast<uint32_t>(last)) return Garbage("an unknown option");
  return static_cast<Enum>(value);
}

absl::StatusOr<Type> DecodeDefinedType(absl::string_view bytes) {
  storage::Decoder in(bytes);
  Type type = TakeType(&in);
  RETURN_IF_ERROR(in.Finish("a type in the catalog"));
  return type;
}

std::vector<ColumnId> Decode(const ColumnNumbers& in) {
  std::vector<ColumnId> columns;
  for (const uint32_t column : in) columns.emplace_back(column);
  return columns;
}

absl::StatusOr<ForeignKey> Decode(const proto::ForeignKey& in) {
  ForeignKey key{.name = in.name(),
                 .columns = Decode(in.columns()),
                 .referenced_table = TableId(in.referenced_table()),
                 .referenced_columns = Decode(in.referenced_columns()),
                 .match_full = in.match_full(),
                 .on_delete_columns = Decode(in.on_delete_columns()),
                 .validated = !in.not_valid(),
                 .oid = in.oid(),
                 .referencing_side_enabled = !in.referencing_side_disabled(),
                 .referenced_side_enabled = !in.referenced_side_disabled(),
                 .rank = in.rank(),
                 .parent = in.parent()};
  if (key.columns.size() != key.referenced_columns.size()) return Garbage("an invalid foreign key");
  ASSIGN_OR_RETURN(key.on_update, DecodeEnum(in.on_update(), ForeignKey::Action::kSetDefault));
  ASSIGN_OR_RETURN(key.on_delete, DecodeEnum(in.on_delete(), ForeignKey::Action::kSetDefault));
  ASSIGN_OR_RETURN(key.deferral, DecodeEnum(in.deferral(), Deferral::kInitiallyDeferred));
  return key;
}

absl::StatusOr<SequenceDefinition> Decode(const proto::Sequence& in) {
  const std::optional<Type> type = TypeOfOid(in.type());
  if (!type || !IsInteger(type->id) || in.increment() == 0) return Garbage("an invalid sequence");
  SequenceDefinition sequence{.type = type->id,
                              .start = in.start(),
                              .increment = in.increment(),
                              .min = in.min(),
                              .max = in.max(),
                              .cache = in.cache(),
                              .cycle = in.cycle(),
                              .generation = in.generation(),
                              .first = in.first(),
                              .owner_column = ColumnId(in.owner_column()),
                              .identity = in.identity()};
  if (in.has_owner_table()) sequence.owner_table = TableId(in.owner_table());
  if (in.has_home()) sequence.home = TableId(in.home());
  return sequence;
}

Definition Decode(const std::string& text, const proto::Resolved& in) {
  return {.text = text, .tree = in.tree(), .uses = DecodeUses(in.uses())};
}

absl::StatusOr<ViewDefinition> Decode(const proto::View& in) {
  ViewDefinition view{.query = Decode(in.query_text(), in.query()), .populated = in.populated()};
  if (in.has_security_barrier()) view.security_barrier = in.security_barrier();
  if (in.has_security_invoker()) view.security_invoker = in.security_invoker();
  if (!view.query.resolved()) view.query.uses = DecodeUses(in.dependencies());
  ASSIGN_OR_RETURN(view.check_option,
                   DecodeEnum(in.check_option(), ViewDefinition::CheckOption::kCascaded));
  return view;
}

// Decodes the fields that only some kinds of Table have.
absl::Status DecodeKind(const proto::Table& in, Table* table) {
  ASSIGN_OR_RETURN(table->on_commit, DecodeEnum(in.on_commit(), Table::OnCommit::kDrop));
  if (in.has_view() || table->kind == Table::Kind::kView) {
    ASSIGN_OR_RETURN(table->view, Decode(in.view()));
  }
  if (table->kind == Table::Kind::kSequence) {
    ASSIGN_OR_RETURN(table->sequence, Decode(in.sequence()));
  }
  if (table->is_type()) {
    ASSIGN_OR_RETURN(table->type, DecodeDefinedType(in.defined_type()));
  }
  return absl::OkStatus();
}

absl::StatusOr<Column> Decode(const proto::Column& in) {
  std::optional<Type> type = TypeOfOid(in.type());
  if (!in.defined_type().empty()) {
    ASSIGN_OR_RETURN(type, DecodeDefinedType(in.defined_type()));
  }
  if (!type || type->id == TypeId::kUnknown) return Garbage("a column of an unknown type");
  Column column{.id = ColumnId(in.id()),
                .name = in.name(),
                .type = *type,
                .not_null = in.not_null(),
                .hidden = in.hidden(),
                .default_value = Decode(in.default_text(), in.default_value()),
                .generation = Decode(in.generated_text(), in.generation()),
                .inherited = in.inherited()};
  column.type.modifier = in.modifier();
  if (in.identity()) {
    column.identity =
        in.generated_always() ? Column::Identity::kAlways : Column::Identity::kByDefault;
  }
  if (in.has_missing()) {
    absl::StatusOr<Datum> missing = FromText(column.type, in.missing(), {});
    if (!missing.ok()) return Garbage("a value that is invalid for its type");
    column.missing = *std::move(missing);
  }
  return column;
}

absl::StatusOr<size_t> PositionOf(const Table& table, uint32_t column) {
  for (size_t i = 0; i < table.columns.size(); ++i) {
    if (table.columns[i].id.value() == column) return i;
  }
  return Garbage("an index on a missing column");
}

absl::StatusOr<Index> Decode(const proto::Index& in, const Table& table) {
  Index index{.id = IndexId(in.id()),
              .name = in.name(),
              .unique = in.unique(),
              .columns = {},
              .constraint = in.constraint(),
              .predicate = Decode(in.predicate_text(), in.predicate()),
              .oid = in.oid(),
              .inverted = in.inverted(),
              .nulls_not_distinct = in.nulls_not_distinct()};
  ASSIGN_OR_RETURN(index.method, DecodeEnum(in.method(), IndexMethod::kBloom));
  if (index.inverted && index.method == IndexMethod::kBtree) index.method = IndexMethod::kGin;
  index.placement = in.placement();
  index.parent = in.parent();
  index.invalid = in.invalid();
  index.interleave_depth = in.interleave_depth();
  index.across_partitions = in.across_partitions();
  index.deferrable_primary_key = in.deferrable_primary_key();
  ASSIGN_OR_RETURN(index.deferral, DecodeEnum(in.deferral(), Deferral::kInitiallyDeferred));
  for (const proto::IndexColumn& column : in.columns()) {
    ASSIGN_OR_RETURN(const size_t position, PositionOf(table, column.column()));
    index.columns.push_back({position,
                             {column.descending(), column.nulls_first()},
                             column.operator_class(),
                             column.extension(),
                             column.class_options(),
                             column.by_extent(),
                             column.exclusion_operator(),
                             column.place()});
  }
  for (const uint32_t column : in.include()) {
    ASSIGN_OR_RETURN(const size_t position, PositionOf(table, column));
    index.include.push_back(position);
  }
  RETURN_IF_ERROR(DecodeIndexLists(in, &index));
  return index;
}

// Older releases recorded unfinished schema changes in the table. No client was told of success.
void RollBackPendingChange(proto::Table* table) {
  const auto erase_if = [](auto* list, const auto& doomed) {
    list->erase(std::remove_if(list->begin(), list->end(), doomed), list->end());
  };
  const proto::PendingChange& pending = table->pending();
  std::set<std::string> checks(pending.checks().begin(), pending.checks().end());
  for (const auto& not_null : pending.not_null()) checks.insert(not_null.check());
  const std::set<uint32_t> columns(pending.columns().begin(), pending.columns().end());
  erase_if(table->mutable_indexes(), [](const auto& index) { return index.filling(); });
  erase_if(table->mutable_checks(),
           [&](const auto& check) { return checks.contains(check.name()); });
  erase_if(table->mutable_columns(),
           [&](const auto& column) { return columns.contains(column.id()); });
}

absl::StatusOr<Table> DecodeBody(const proto::Table& in, Object head) {
  Table table{std::move(head),
              {.next_index = IndexId(in.next_index()),
               .split_at = in.split_at(),
               .placement = in.placement(),
               .build_claim = in.build_claim()}};
  table.next_column = ColumnId(in.next_column());
  if (in.has_expiry()) table.expiry = DecodeExpiry(in.expiry());
  table.local_reads = in.local_reads();
  table.bars_local_reads = in.bars_local_reads();
  table.audit = std::min(static_cast<Table::Audit>(in.audit()), Table::Audit::kAll);
  RETURN_IF_ERROR(DecodeKind(in, &table));
  for (const proto::Column& column : in.columns()) {
    ASSIGN_OR_RETURN(Column decoded, Decode(column));
    if (!table.columns.empty() && decoded.id <= table.columns.back().id) {
      return Garbage("unsorted columns");
    }
    table.columns.push_back(std::move(decoded));
  }
  for (const proto::Index& index : in.indexes()) {
    ASSIGN_OR_RETURN(Index decoded, Decode(index, table));
    table.indexes.push_back(std::move(decoded));
  }
  if (table.kind == Table::Kind::kStored && table.indexes.empty())
    return Garbage("a table without a primary key");
  for (const proto::Check& check : in.checks()) {
    table.checks.push_back({check.name(), Decode(check.text(), check.condition()),
                            check.no_inherit(), !check.not_valid(), check.oid(),
                            check.inherited()});
  }
  for (const proto::ForeignKey& key : in.foreign_keys()) {
    ASSIGN_OR_RETURN(table.foreign_keys.emplace_back(), Decode(key));
  }
  table.row_security = DecodeRowSecurity(in.row_security());
  for (const proto::Trigger& each : in.triggers()) table.triggers.push_back(DecodeTrigger(each));
  if (in.has_interleave_in()) table.interleave_in = TableId(in.interleave_in());
  DecodeReplication(in, &table);
  RETURN_IF_ERROR(DecodePartitioning(in, &table));
  return table;
}

absl::StatusOr<Object> DecodeHead(const proto::Table& in) {
  ASSIGN_OR_RETURN(const Object::Kind kind, DecodeEnum(in.kind(), KindRecords().back().kind));
  Object head{.id = ObjectId(in.id()),
              .schema = in.schema(),
              .name = in.name(),
              .kind = kind,
              .database = in.has_database() ? ObjectId(in.database()) : kInitialDatabase,
              .owner = {ObjectId(in.owner_id()), in.owner()},
              .revision = in.revision()};
  head.acls = DecodeAcls(in.acls());
  for (const proto::Comment& comment : in.comments()) head.comments[comment.key()] = comment.text();
  return head;
}

absl::StatusOr<Table> Decode(const proto::Table& in) {
  ASSIGN_OR_RETURN(Object head, DecodeHead(in));
  if (!Table::HasKind(head.kind)) return Garbage("another object in the place of a table");
  return DecodeBody(in, std::move(head));
}

absl::StatusOr<proto::Table> ParseRecord(absl::string_view bytes) {
  ASSIGN_OR_RETURN(proto::Table in, Parse<proto::Table>(bytes));
  if (in.has_pending()) RollBackPendingChange(&in);
  return in;
}

}  // namespace

const KindBody kTableBody = {
    .make = CopyOrMake<Table>,
    .encode = [](const Object& table, proto::Table* out) { EncodeBody(*table.As<Table>(), out); },
    .decode = [](const proto::Table& in, Object* table) -> absl::Status {
      ASSIGN_OR_RETURN(*table->As<Table>(), DecodeBody(in, *table));
      return absl::OkStatus();
    },
    .uses = [](const Object& table) { return table.As<Table>()->UsedObjects(); },
    .noun = [](const Object& table) -> const char* {
      if (table.kind == Object::Kind::kSystemView && OidOf(table) >= kFirstSystemView)
        return "view";
      if (table.kind == Object::Kind::kStored && table.As<Table>()->view)
        return "materialized view";
      return table.is_type() ? "type" : nullptr;
    },
};

std::string EncodeObject(const Object& object) {
  proto::Table out;
  EncodeRecord(object, &out);
  for (const auto& [key, text] : object.comments) {
    proto::Comment* const comment = out.add_comments();
    comment->set_key(key);
    comment->set_text(text);
  }
  return out.SerializeAsString();
}

std::string EncodeDefinition(const Object& object) {
  proto::Table out;
  EncodeRecord(object, &out);
  return out.SerializeAsString();
}

absl::StatusOr<std::shared_ptr<Object>> DecodeObject(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const proto::Table in, ParseRecord(bytes));
  ASSIGN_OR_RETURN(Object head, DecodeHead(in));
  std::shared_ptr<Object> object = NewObject(std::move(head));
  if (const auto decode = RecordOf(object->kind).body->decode)
    RETURN_IF_ERROR(decode(in, object.get()));
  return object;
}

absl::StatusOr<Table> DecodeTable(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const proto::Table in, ParseRecord(bytes));
  return Decode(in);
}

std::string EncodeVersion(const CatalogVersion& version) {
  proto::Version out;
  out.set_version(version.version);
  out.set_in_force_from(version.in_force_from.nanoseconds());
  out.set_before(version.before.nanoseconds());
  if (version.frozen_through != runtime::Timestamp::Min()) {
    out.set_frozen_through(version.frozen_through.nanoseconds());
  }
  return out.SerializeAsString();
}

absl::StatusOr<CatalogVersion> DecodeVersion(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const proto::Version in, Parse<proto::Version>(bytes));
  return CatalogVersion{.version = in.version(),
                        .in_force_from = runtime::Timestamp(in.in_force_from()),
                        .before = runtime::Timestamp(in.before()),
                        .frozen_through = in.has_frozen_through()
                                              ? runtime::Timestamp(in.frozen_through())
                                              : runtime::Timestamp::Min()};
}

std::string EncodeRemoved(const RemovedIndex& removed) {
  proto::Removal out;
  for (const auto& table : removed.tables) EncodeRecord(*table, out.add_tables());
  out.set_table(removed.table.value());
  out.set_index(removed.index.value());
  out.set_from(removed.from.nanoseconds());
  out.set_claim(removed.claim);
  if (removed.home) out.set_home(removed.home->value());
  if (removed.keys) {
    out.set_start(removed.keys->start);
    out.set_end(removed.keys->end);
  }
  return out.SerializeAsString();
}

absl::StatusOr<RemovedIndex> DecodeRemoved(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const proto::Removal in, Parse<proto::Removal>(bytes));
  RemovedIndex removed{.tables = {},
                       .table = TableId(in.table()),
                       .index = IndexId(in.index()),
                       .from = runtime::Timestamp(in.from()),
                       .claim = in.claim()};
  if (in.has_home()) removed.home = TableId(in.home());
  if (in.has_start()) {
    if (in.end() <= in.start()) return Garbage("a removal of a malformed range");
    removed.keys = storage::KeyRange{in.start(), in.end()};
  }
  bool found = in.tables().empty();  // Without a definition, the record stands for a key range.
  for (const proto::Table& table : in.tables()) {
    ASSIGN_OR_RETURN(Table decoded, Decode(table));
    found |= decoded.id == removed.table && decoded.FindIndex(removed.index) != nullptr;
    removed.tables.push_back(std::make_shared<const Table>(std::move(decoded)));
  }
  if (!found) return Garbage("a removal of an unknown index");
  return removed;
}

}  // namespace sql
