#include "sql/catalog/catalog_rows.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/removals.h"
#include "storage/key_encoding.h"

namespace sql {

using runtime::Task;

namespace {

absl::StatusOr<CatalogVersion> VersionIn(const txn::Values& values) {
  if (!values.front()) return CatalogVersion();
  return DecodeVersion(*values.front());
}

txn::ScanQuery AllTables() {
  return {.range = storage::PrefixRange(SystemPrefix(SystemRows::kTables))};
}

void Append(txn::ScanPage page, std::vector<txn::ScannedRow>* rows) {
  std::move(page.rows.begin(), page.rows.end(), std::back_inserter(*rows));
}

const Table* Find(const Tables& tables, TableId id) {
  for (const auto& table : tables) {
    if (table->id == id) return table.get();
  }
  return nullptr;
}

// Returns the table and all tables that it is interleaved in, sorted by id.
Tables WithAncestors(const Tables& tables, const std::shared_ptr<const Table>& table) {
  Tables path = {table};
  while (path.back()->interleave_in) {
    const auto parent = std::find_if(tables.begin(), tables.end(), [&path](const auto& each) {
      return each->id == *path.back()->interleave_in;
    });
    path.push_back(*parent);
  }
  std::sort(path.begin(), path.end(), [](const auto& a, const auto& b) { return a->id < b->id; });
  return path;
}

}  // namespace

absl::StatusOr<Tables> TableDecoder::Decode(std::vector<txn::ScannedRow> rows) {
  Tables tables;
  std::map<std::string, std::shared_ptr<const Table>> decoded;
  for (txn::ScannedRow& row : rows) {
    const auto known = last_.find(row.value);
    if (known != last_.end()) {
      tables.push_back(known->second);
    } else {
      ASSIGN_OR_RETURN(Table table, DecodeTable(row.value));
      tables.push_back(std::make_shared<const Table>(std::move(table)));
    }
    decoded.emplace(std::move(row.value), tables.back());
  }
  last_ = std::move(decoded);
  return tables;
}

Task<absl::StatusOr<CatalogVersion>> ReadVersion(txn::ReadOnly* reads) {
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await reads->Get({SystemPrefix(SystemRows::kCatalogVersion)}));
  co_return VersionIn(values);
}

Task<absl::StatusOr<CatalogVersion>> LockVersion(txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get({SystemPrefix(SystemRows::kCatalogVersion)},
                                                txn::LockMode::kExclusive));
  co_return VersionIn(values);
}

Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ReadTables(txn::ReadOnly* reads) {
  std::vector<txn::ScannedRow> rows;
  txn::ScanQuery query = AllTables();
  for (;;) {
    CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await reads->Scan(query));
    const std::optional<storage::KeyRange> rest = page.rest;
    Append(std::move(page), &rows);
    if (!rest) co_return rows;
    query.range = *rest;
  }
}

Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ReadTables(txn::Transaction* transaction) {
  std::vector<txn::ScannedRow> rows;
  txn::ScanQuery query = AllTables();
  for (;;) {
    CO_ASSIGN_OR_RETURN(txn::ScanPage page,
                        co_await transaction->Scan(query, txn::LockMode::kShared));
    const std::optional<storage::KeyRange> rest = page.rest;
    Append(std::move(page), &rows);
    if (!rest) co_return rows;
    query.range = *rest;
  }
}

absl::Status WriteChange(txn::Transaction* transaction, const Tables& before, const Tables& after,
                         const CatalogVersion& version) {
  RETURN_IF_ERROR(
      transaction->Put(SystemPrefix(SystemRows::kCatalogVersion), EncodeVersion(version)));
  for (const auto& table : after) {
    if (Find(before, table->id) == table.get()) continue;
    RETURN_IF_ERROR(
        transaction->Put(SystemKey(SystemRows::kTables, table->id.value()), EncodeTable(*table)));
  }
  for (const auto& table : before) {
    const Table* const now = Find(after, table->id);
    if (now == table.get()) continue;
    if (now == nullptr) {
      RETURN_IF_ERROR(transaction->Delete(SystemKey(SystemRows::kTables, table->id.value())));
    }
    for (const Index& index : table->indexes) {
      if (now != nullptr && now->FindIndex(index.id) != nullptr) continue;
      const RemovedIndex removed{.tables = WithAncestors(before, table),
                                 .table = table->id,
                                 .index = index.id,
                                 .from = version.in_force_from};
      RETURN_IF_ERROR(transaction->Put(RemovalKey(removed), EncodeRemoved(removed)));
    }
  }
  return absl::OkStatus();
}

}  // namespace sql
