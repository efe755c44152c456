#include "sql/engine/catalog/records/partition_records.h"

#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/value_coding.h"

namespace sql {

namespace {

using BoundRecord = isochron::sql::PartitionBound;

absl::Status InvalidPartitioning() {
  return absl::DataLossError("the catalog has an invalid partition key or bound");
}

void EncodeRangeBound(const std::vector<Type>& types, const PartitionEnd& bound,
                      BoundRecord::Range* out) {
  for (size_t i = 0; i < bound.values.size(); ++i)
    out->add_values(ToText(types[i], bound.values[i], {}));
  out->set_above(bound.above);
}

void EncodeBound(const PartitionBound& bound, BoundRecord* out) {
  out->set_parent(bound.parent.value());
  out->set_is_default(bound.is_default);
  for (const Type& type : bound.types) AppendType(type, out->add_types());
  for (const Datum& value : bound.values) {
    if (value.is_null()) {
      out->set_null_position(out->values_size());
    } else {
      out->add_values(ToText(bound.types[0], value, {}));
    }
  }
  EncodeRangeBound(bound.types, bound.lower, out->mutable_lower());
  EncodeRangeBound(bound.types, bound.upper, out->mutable_upper());
  out->set_modulus(bound.modulus);
  out->set_remainder(bound.remainder);
}

absl::Status AppendBoundValue(const std::vector<Type>& types, size_t key, const std::string& text,
                              Row* values) {
  if (key >= types.size()) return InvalidPartitioning();
  absl::StatusOr<Datum> value = FromText(types[key], text, {});
  if (!value.ok()) return InvalidPartitioning();
  values->push_back(*std::move(value));
  return absl::OkStatus();
}

absl::Status DecodeRangeBound(const std::vector<Type>& types, const BoundRecord::Range& in,
                              PartitionEnd* bound) {
  bound->above = in.above();
  for (const std::string& text : in.values())
    RETURN_IF_ERROR(AppendBoundValue(types, bound->values.size(), text, &bound->values));
  return absl::OkStatus();
}

absl::StatusOr<PartitionBound> DecodeBound(const BoundRecord& in) {
  PartitionBound bound{.parent = TableId(in.parent()),
                       .is_default = in.is_default(),
                       .modulus = in.modulus(),
                       .remainder = in.remainder()};
  for (const std::string& bytes : in.types()) {
    storage::Decoder type(bytes);
    bound.types.push_back(TakeType(&type));
    RETURN_IF_ERROR(type.Finish("the type of a partition bound"));
  }
  for (const std::string& text : in.values())
    RETURN_IF_ERROR(AppendBoundValue(bound.types, 0, text, &bound.values));
  if (in.null_position() > bound.values.size()) return InvalidPartitioning();
  if (in.has_null_position()) bound.values.emplace(bound.values.begin() + in.null_position());
  RETURN_IF_ERROR(DecodeRangeBound(bound.types, in.lower(), &bound.lower));
  RETURN_IF_ERROR(DecodeRangeBound(bound.types, in.upper(), &bound.upper));
  return bound;
}

}  // namespace

void EncodePartitioning(const Table& table, isochron::sql::Table* out) {
  for (const TableId parent : table.parents) out->add_parents(parent.value());
  if (table.partition) EncodeBound(*table.partition, out->mutable_partition());
  if (!table.partitioning) return;
  isochron::sql::Partitioning* const record = out->mutable_partitioning();
  record->set_strategy(static_cast<uint32_t>(table.partitioning->strategy));
  for (const Partitioning::Key& key : table.partitioning->keys) {
    isochron::sql::IndexColumn* const column = record->add_keys();
    column->set_column(key.column.value());
    column->set_operator_class(key.operator_class);
  }
  record->set_table_oid(table.partitioning->table_oid.value());
  record->set_row_key(table.partitioning->row_key.value());
}

absl::Status DecodePartitioning(const isochron::sql::Table& in, Table* table) {
  for (const uint64_t parent : in.parents()) table->parents.emplace_back(parent);
  if (in.has_partition()) {
    ASSIGN_OR_RETURN(table->partition, DecodeBound(in.partition()));
  }
  if (!in.has_partitioning()) return absl::OkStatus();
  const isochron::sql::Partitioning& record = in.partitioning();
  if (record.strategy() > static_cast<uint32_t>(Partitioning::Strategy::kHash))
    return InvalidPartitioning();
  Partitioning partitioning{.strategy = static_cast<Partitioning::Strategy>(record.strategy()),
                            .table_oid = ColumnId(record.table_oid()),
                            .row_key = ColumnId(record.row_key())};
  for (const isochron::sql::IndexColumn& key : record.keys()) {
    if (!table->FindColumn(ColumnId(key.column()))) return InvalidPartitioning();
    partitioning.keys.push_back({ColumnId(key.column()), key.operator_class()});
  }
  if (partitioning.keys.empty() || !table->FindColumn(partitioning.table_oid) ||
      !table->FindColumn(partitioning.row_key)) {
    return InvalidPartitioning();
  }
  table->partitioning = std::move(partitioning);
  return absl::OkStatus();
}

}  // namespace sql
