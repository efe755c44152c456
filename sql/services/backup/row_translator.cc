#include "sql/services/backup/row_translator.h"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/expression/terms/inverted_index.h"
#include "sql/engine/rows/bucket_keys.h"
#include "sql/engine/rows/key_datum.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"

namespace sql::backup {

RowTranslator::RowTranslator(ObjectSet objects, Renumbering ids)
    : catalog_(0, std::move(objects)), ids_(std::move(ids)) {
  for (const Table* table : catalog_.objects().Listed<Table>()) AddTable(*table);
  for (const Object* database : catalog_.objects().Listed<DatabaseDefinition>()) {
    for (const IndexId index : {IndexId(1), IndexId(2)}) {
      parts_[IndexPrefix(database->id, index)] = {
          .new_prefix = IndexPrefix(ids_.Map(database->id), index),
          .large_object_heads = index == IndexId(1)};
    }
  }
}

void RowTranslator::AddTable(const Table& table) {
  if (table.sequence) {
    Table restored = table;
    ids_.Apply(&restored);
    parts_[CounterPrefix(table.id, table.sequence->home)] = {
        .new_prefix = CounterPrefix(restored.id, restored.sequence->home)};
  }
  for (const Index& index : table.indexes) {
    Part& part = parts_[IndexPrefix(table.id, index.id)] = {
        .new_prefix = IndexPrefix(ids_.Map(table.id), index.id),
        .table = &table,
        .primary = &index == &table.primary()};
    if (index.inverted) {
      part.inverted = InvertedIndex(table, index).codec();
    } else if (std::ranges::any_of(table.columns, HoldsOids, &Column::type)) {
      part.recoder = std::make_shared<IndexCodec>(catalog_, table, index);
      recodes_ = true;
    }
  }
}

const RowTranslator::Parts::value_type* RowTranslator::FindPart(absl::string_view key) const {
  auto found = parts_.upper_bound(key);
  if (found == parts_.begin()) return nullptr;
  --found;
  return absl::StartsWith(key, found->first) ? &*found : nullptr;
}

absl::StatusOr<const RowTranslator::Part*> RowTranslator::TranslateKey(size_t start,
                                                                       storage::Key* key) const {
  // Each turn passes one table of a row family.
  for (size_t column = 0;;) {
    const auto* const found = FindPart(absl::ClippedSubstr(*key, start));
    if (found == nullptr) return nullptr;
    const auto& [prefix, part] = *found;
    key->replace(start, prefix.size(), part.new_prefix);
    if (part.inverted && start == 0) {
      ASSIGN_OR_RETURN(const storage::Key row, part.inverted->RowKeyOf(*key));
      if (row.empty()) return &part;  // It describes the leaves of a vector index.
      ASSIGN_OR_RETURN(const Part* const owner, TranslateKey(key->size() - row.size(), key));
      return owner != nullptr ? &part : nullptr;
    }
    if (!part.primary) return &part;
    storage::KeyReader reader(
        absl::ClippedSubstr(*key, start + StartOfColumns(*part.table, part.table->primary())));
    const std::vector<IndexColumn>& columns = part.table->primary().columns;
    for (; column < columns.size(); ++column) {
      const Type& type = part.table->columns[columns[column].column].type;
      RETURN_IF_ERROR(TakeFromKey(type, columns[column].order, &reader).status());
    }
    if (reader.at_end()) return &part;
    start = key->size() - reader.rest().size();
  }
}

absl::Status RowTranslator::TranslateHead(std::string* value) const {
  storage::Decoder header(*value);
  header.TakeVarint();
  if (header.at_end()) return absl::OkStatus();
  const size_t kept = value->size() - header.rest().size();
  ASSIGN_OR_RETURN(const std::shared_ptr<Object> head, DecodeObject(header.TakeBytes()));
  // The id of a role that is not restored may be another role's here.
  const auto is_lost = [this](ObjectId role) { return role != ObjectId() && !ids_.Has(role); };
  for (auto& [key, acl] : head->acls)
    std::erase_if(
        acl, [&](const Grant& grant) { return is_lost(grant.grantee) || is_lost(grant.grantor); });
  ids_.Apply(head.get());
  value->resize(kept);
  storage::AppendBytes(EncodeObject(*head), value);
  return absl::OkStatus();
}

absl::StatusOr<bool> RowTranslator::Translate(StoredRow* row) const {
  const storage::Key old_key = recodes_ ? row->key : "";
  ASSIGN_OR_RETURN(const Part* const part, TranslateKey(0, &row->key));
  if (part == nullptr) return false;
  if (part->large_object_heads) RETURN_IF_ERROR(TranslateHead(&row->value));
  if (part->recoder == nullptr) return true;
  std::vector<size_t> all(part->table->columns.size());
  std::iota(all.begin(), all.end(), 0);
  ASSIGN_OR_RETURN(std::optional<Row> values, part->recoder->Decode(old_key, row->value, all));
  if (!values) return absl::DataLossError("a row of the backup does not fit its table");
  for (const size_t i : all) (*values)[i] = ids_.Map(part->table->columns[i].type, (*values)[i]);
  *row = part->recoder->Encode(*values);
  RETURN_IF_ERROR(TranslateKey(0, &row->key).status());
  return true;
}

}  // namespace sql::backup
