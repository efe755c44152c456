// Reads all system rows of one kind. It suits the kinds that have few rows.
#ifndef SQL_CATALOG_SYSTEM_SCAN_H_
#define SQL_CATALOG_SYSTEM_SCAN_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/status_macros.h"
#include "runtime/task.h"
#include "sql/catalog/key_space.h"
#include "storage/key_encoding.h"
#include "txn/gateway/read_only.h"

namespace sql {

// Returns the decoded values in the order of their keys.
template <typename T>
runtime::Task<absl::StatusOr<std::vector<T>>> DecodeSystemRows(
    txn::ReadOnly* snapshot, SystemRows kind, absl::StatusOr<T> (*decode)(const std::string&)) {
  std::vector<T> all;
  for (std::optional rest = storage::PrefixRange(SystemPrefix(kind)); rest;) {
    const txn::ScanQuery query{.range = *rest};
    CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await snapshot->Scan(query));
    rest = std::move(page.rest);
    for (const txn::ScannedRow& row : page.rows) {
      CO_ASSIGN_OR_RETURN(T one, decode(row.value));
      all.push_back(std::move(one));
    }
  }
  co_return all;
}

}  // namespace sql

#endif  // SQL_CATALOG_SYSTEM_SCAN_H_
