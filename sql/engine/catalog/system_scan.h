// Reads all system rows of one kind. It suits the kinds that have few rows.
#ifndef SQL_ENGINE_CATALOG_SYSTEM_SCAN_H_
#define SQL_ENGINE_CATALOG_SYSTEM_SCAN_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/key_space.h"
#include "storage/key_encoding.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

// Returns the decoded values in the order of their keys.
template <typename T>
runtime::Task<absl::StatusOr<std::vector<T>>> DecodeSystemRows(
    txn::ReadOnly* snapshot, SystemRows kind, absl::StatusOr<T> (*decode)(const std::string&)) {
  CO_ASSIGN_OR_RETURN(
      const std::vector<txn::ScannedRow> rows,
      co_await txn::ReadAllRows(snapshot, storage::PrefixRange(SystemPrefix(kind))));
  std::vector<T> all;
  for (const txn::ScannedRow& row : rows) {
    CO_ASSIGN_OR_RETURN(T one, decode(row.value));
    all.push_back(std::move(one));
  }
  co_return all;
}

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_SYSTEM_SCAN_H_
