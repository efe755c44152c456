#include "sql/catalog/catalog_records.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/catalog/catalog.pb.h"
#include "sql/types/format.h"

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

// --- Writing. Columns are named by their ids. ---

void Encode(const Column& column, proto::Column* out) {
  out->set_id(column.id.value());
  out->set_name(column.name);
  out->set_type(OidOf(column.type));
  out->set_modifier(column.type.modifier);
  out->set_not_null(column.not_null);
  out->set_hidden(column.hidden);
  out->set_default_text(column.default_text);
  out->set_identity(column.identity != Column::Identity::kNone);
  out->set_generated_always(column.identity == Column::Identity::kAlways);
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
  }
  for (const size_t column : index.include) out->add_include(table.columns[column].id.value());
  out->set_filling(index.state == Index::State::kFilling);
  out->set_constraint(index.constraint);
  out->set_next(index.next);
}

void Encode(const PendingChange& pending, proto::PendingChange* out) {
  out->set_claim(pending.claim);
  for (const std::string& check : pending.checks) out->add_checks(check);
  for (const PendingChange::NotNull& not_null : pending.not_null) {
    proto::PendingChange::NotNull* const out_not_null = out->add_not_null();
    out_not_null->set_column(not_null.column.value());
    out_not_null->set_check(not_null.check);
  }
  for (const ColumnId column : pending.columns) out->add_columns(column.value());
}

void Encode(const Table& table, proto::Table* out) {
  out->set_id(table.id.value());
  out->set_schema(table.schema);
  out->set_name(table.name);
  for (const Column& column : table.columns) Encode(column, out->add_columns());
  for (const Index& index : table.indexes) Encode(index, table, out->add_indexes());
  for (const Check& check : table.checks) {
    proto::Check* const out_check = out->add_checks();
    out_check->set_name(check.name);
    out_check->set_text(check.text);
    out_check->set_no_inherit(check.no_inherit);
  }
  if (table.interleave_in) out->set_interleave_in(table.interleave_in->value());
  out->set_split_at(table.split_at);
  out->set_next_column(table.next_column.value());
  out->set_next_index(table.next_index.value());
  if (table.pending.claim != 0) Encode(table.pending, out->mutable_pending());
}

// --- Reading ---

absl::StatusOr<Column> Decode(const proto::Column& in) {
  const std::optional<Type> type = TypeOfOid(in.type());
  if (!type || type->id == TypeId::kUnknown) return Garbage("a column of an unknown type");
  Column column{.id = ColumnId(in.id()),
                .name = in.name(),
                .type = *type,
                .not_null = in.not_null(),
                .hidden = in.hidden(),
                .default_text = in.default_text()};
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
              .state = in.filling() ? Index::State::kFilling : Index::State::kPublic,
              .constraint = in.constraint(),
              .next = in.next()};
  for (const proto::IndexColumn& column : in.columns()) {
    ASSIGN_OR_RETURN(const size_t position, PositionOf(table, column.column()));
    index.columns.push_back({position, {column.descending(), column.nulls_first()}});
  }
  for (const uint32_t column : in.include()) {
    ASSIGN_OR_RETURN(const size_t position, PositionOf(table, column));
    index.include.push_back(position);
  }
  return index;
}

PendingChange Decode(const proto::PendingChange& in) {
  PendingChange pending{.claim = in.claim(), .checks = {in.checks().begin(), in.checks().end()}};
  for (const proto::PendingChange::NotNull& not_null : in.not_null()) {
    pending.not_null.push_back({ColumnId(not_null.column()), not_null.check()});
  }
  for (const uint32_t column : in.columns()) pending.columns.emplace_back(column);
  return pending;
}

absl::StatusOr<Table> Decode(const proto::Table& in) {
  Table table{.id = TableId(in.id()),
              .schema = in.schema(),
              .name = in.name(),
              .columns = {},
              .split_at = in.split_at(),
              .next_column = ColumnId(in.next_column()),
              .next_index = IndexId(in.next_index())};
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
  if (table.indexes.empty()) return Garbage("a table without a primary key");
  for (const proto::Check& check : in.checks())
    table.checks.push_back({check.name(), check.text(), check.no_inherit()});
  if (in.has_pending()) table.pending = Decode(in.pending());
  if (in.has_interleave_in()) table.interleave_in = TableId(in.interleave_in());
  return table;
}

}  // namespace

std::string EncodeTable(const Table& table) {
  proto::Table out;
  Encode(table, &out);
  return out.SerializeAsString();
}

absl::StatusOr<Table> DecodeTable(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const proto::Table in, Parse<proto::Table>(bytes));
  return Decode(in);
}

std::string EncodeVersion(const CatalogVersion& version) {
  proto::Version out;
  out.set_version(version.version);
  out.set_in_force_from(version.in_force_from.nanoseconds());
  out.set_before(version.before.nanoseconds());
  return out.SerializeAsString();
}

absl::StatusOr<CatalogVersion> DecodeVersion(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const proto::Version in, Parse<proto::Version>(bytes));
  return CatalogVersion{.version = in.version(),
                        .in_force_from = runtime::Timestamp(in.in_force_from()),
                        .before = runtime::Timestamp(in.before())};
}

std::string EncodeRemoved(const RemovedIndex& removed) {
  proto::Removal out;
  for (const auto& table : removed.tables) Encode(*table, out.add_tables());
  out.set_table(removed.table.value());
  out.set_index(removed.index.value());
  out.set_from(removed.from.nanoseconds());
  return out.SerializeAsString();
}

absl::StatusOr<RemovedIndex> DecodeRemoved(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const proto::Removal in, Parse<proto::Removal>(bytes));
  RemovedIndex removed{.tables = {},
                       .table = TableId(in.table()),
                       .index = IndexId(in.index()),
                       .from = runtime::Timestamp(in.from())};
  bool found = false;
  for (const proto::Table& table : in.tables()) {
    ASSIGN_OR_RETURN(Table decoded, Decode(table));
    found |= decoded.id == removed.table && decoded.FindIndex(removed.index) != nullptr;
    removed.tables.push_back(std::make_shared<const Table>(std::move(decoded)));
  }
  if (!found) return Garbage("a removal of an unknown index");
  return removed;
}

}  // namespace sql
