#include <algorithm>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/status_macros.h"
#include "sql/catalog/versioned_catalog.h"
#include "sql/rows/row_codec.h"
#include "sql/schema/row_work.h"
#include "sql/types/error.h"
#include "sql/types/format.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;

namespace {

// Limits for one backfill transaction, which locks the rows that it reads.
constexpr size_t kRowsMax = 1000;
constexpr size_t kBytesMax = 256 << 10;

absl::Status Gone() {
  return SqlError(sqlstate::kNotInPrerequisiteState,
                  "the table was dropped or altered while its rows were being read");
}

// Builds PostgreSQL's error for a duplicate key in a new unique index.
absl::Status Duplicate(const Table& table, const Index& index, const Row& row) {
  std::vector<std::string> names;
  std::vector<std::string> values;
  for (const IndexColumn& key : index.columns) {
    const Column& column = table.columns[key.column];
    names.push_back(column.name);
    values.push_back(ToText(column.type, row[key.column], {}));
  }
  return SqlError({.sqlstate = sqlstate::kUniqueViolation,
                   .message = absl::StrCat("could not create unique index \"", index.name, "\""),
                   .detail = absl::StrCat("Key (", absl::StrJoin(names, ", "), ")=(",
                                          absl::StrJoin(values, ", "), ") is duplicated."),
                   .table = table.name,
                   .constraint = index.name});
}

// Whether an existing entry belongs to `row`. If so, an earlier write added it and it is no
// duplicate.
absl::StatusOr<bool> IsOwn(const IndexCodec& codec, const Table& table, const StoredRow& there,
                           const Row& row) {
  const std::vector<size_t> columns = codec.OwnerColumns();
  ASSIGN_OR_RETURN(const std::optional<Row> owner, codec.Decode(there.key, there.value, columns));
  for (size_t i = 0; i < columns.size(); ++i) {
    const Type& type = table.columns[columns[i]].type;
    if (!owner || CompareForSort(type, {}, (*owner)[i], row[columns[i]]) != 0) return false;
  }
  return true;
}

// Backfills the indexes with one page of rows per transaction. Repeating a page is harmless.
class IndexFiller {
 public:
  IndexFiller(txn::Gateway* gateway, VersionedCatalog* catalogs, TableId table)
      : gateway_(*gateway), catalogs_(*catalogs), table_(table) {}

  Task<absl::Status> Run();

 private:
  // An index entry to write, and the row that it belongs to.
  struct Entry {
    const Index* index = nullptr;
    StoredRow stored;
    size_t row = 0;  // The row's position in the page.
    bool unique = false;
  };

  Task<absl::Status> FillPage(txn::Transaction* transaction);
  static std::vector<Entry> EntriesOf(const Catalog& catalog, const Table& table,
                                      const std::vector<Row>& rows);
  static Task<absl::Status> CheckUnique(txn::Transaction* transaction, const CatalogLease* lease,
                                        const Table* table, const std::vector<Row>* rows,
                                        const std::vector<Entry>* entries);

  txn::Gateway& gateway_;
  VersionedCatalog& catalogs_;
  const TableId table_;
  // The range still to fill; empty before the first page and after the last.
  std::optional<storage::KeyRange> rest_;
  std::optional<storage::KeyRange> rest_after_page_;
  bool started_ = false;
};

Task<absl::Status> IndexFiller::Run() {
  while (!started_ || rest_) {
    const absl::Status filled = (co_await gateway_.Run([this](txn::Transaction* transaction) {
                                  return FillPage(transaction);
                                })).status();
    // After an unknown commit outcome, repeat the page. That is safe in either case.
    if (absl::IsUnknown(filled)) continue;
    CO_RETURN_IF_ERROR(filled);
    started_ = true;
    rest_ = rest_after_page_;
  }
  co_return absl::OkStatus();
}

Task<absl::Status> IndexFiller::FillPage(txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await catalogs_.Newest());
  transaction->CommitBy(lease.through);
  const Table* const table = lease.catalog->FindTable(table_);
  if (table == nullptr) co_return Gone();
  const IndexCodec codec(*lease.catalog, *table, table->primary());
  CO_ASSIGN_OR_RETURN(
      const txn::ScanPage page,
      co_await transaction->Scan(
          {.range = started_ ? *rest_ : codec.All(), .rows_max = kRowsMax, .bytes_max = kBytesMax},
          txn::LockMode::kShared));
  std::vector<size_t> all(table->columns.size());
  std::iota(all.begin(), all.end(), 0);
  std::vector<Row> rows;
  for (const txn::ScannedRow& stored : page.rows) {
    CO_ASSIGN_OR_RETURN(std::optional<Row> row, codec.Decode(stored.key, stored.value, all));
    if (row) rows.push_back(*std::move(row));
  }
  std::vector<Entry> entries = EntriesOf(*lease.catalog, *table, rows);
  if (entries.empty() && !rows.empty()) co_return Gone();
  CO_RETURN_IF_ERROR(co_await CheckUnique(transaction, &lease, table, &rows, &entries));
  for (Entry& entry : entries) {
    CO_RETURN_IF_ERROR(
        transaction->Put(std::move(entry.stored.key), std::move(entry.stored.value)));
  }
  rest_after_page_ = page.rest;
  co_return absl::OkStatus();
}

std::vector<IndexFiller::Entry> IndexFiller::EntriesOf(const Catalog& catalog, const Table& table,
                                                       const std::vector<Row>& rows) {
  std::vector<Entry> entries;
  for (const Index& index : table.indexes) {
    if (index.state != Index::State::kFilling) continue;
    const IndexCodec codec(catalog, table, index);
    for (size_t i = 0; i < rows.size(); ++i) {
      // A row with a null in an index column never counts as a duplicate.
      const bool unique = index.unique && std::none_of(index.columns.begin(), index.columns.end(),
                                                       [&row = rows[i]](const IndexColumn& column) {
                                                         return row[column.column].is_null();
                                                       });
      entries.push_back({&index, codec.Encode(rows[i]), i, unique});
    }
  }
  return entries;
}

Task<absl::Status> IndexFiller::CheckUnique(txn::Transaction* transaction,
                                            const CatalogLease* lease, const Table* table,
                                            const std::vector<Row>* rows,
                                            const std::vector<Entry>* entries) {
  std::vector<txn::Key> keys;
  std::vector<const Entry*> checked;
  for (const Entry& entry : *entries) {
    if (!entry.unique) continue;
    keys.push_back(entry.stored.key);
    checked.push_back(&entry);
  }
  if (keys.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const txn::Values there,
                      co_await transaction->Get(std::move(keys), txn::LockMode::kExclusive));
  // Maps each entry's key to its row, to detect duplicates within the page.
  std::map<absl::string_view, size_t> in_page;
  for (size_t i = 0; i < checked.size(); ++i) {
    const Entry& entry = *checked[i];
    bool own = in_page.emplace(entry.stored.key, entry.row).second;
    if (own && there[i]) {
      const IndexCodec codec(*lease->catalog, *table, *entry.index);
      CO_ASSIGN_OR_RETURN(own,
                          IsOwn(codec, *table, {entry.stored.key, *there[i]}, (*rows)[entry.row]));
    }
    if (!own) co_return Duplicate(*table, *entry.index, (*rows)[entry.row]);
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::Status> FillIndexes(txn::Gateway* gateway, VersionedCatalog* catalogs, TableId table) {
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await catalogs->Newest());
  const Table* const now = lease.catalog->FindTable(table);
  if (now == nullptr) co_return Gone();
  // A change that adds only checks has no index to fill.
  const bool any = std::any_of(now->indexes.begin(), now->indexes.end(), [](const Index& index) {
    return index.state == Index::State::kFilling;
  });
  if (!any) co_return absl::OkStatus();
  IndexFiller filler(gateway, catalogs, table);
  co_return co_await filler.Run();
}

}  // namespace sql
