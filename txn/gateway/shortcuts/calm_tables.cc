#include "txn/gateway/shortcuts/calm_tables.h"

#include <algorithm>
#include <cstddef>
#include <cstring>

namespace txn {
namespace {

constexpr size_t kCalmTablesMax = 16'384;

uint32_t TablePrefixOf(const Key& key) {
  uint32_t prefix = 0;
  std::memcpy(&prefix, key.data(), std::min(key.size(), sizeof(prefix)));
  return prefix;
}

}  // namespace

CalmTables::Table& CalmTables::At(const Key& key) {
  if (tables_.size() > kCalmTablesMax) tables_.clear();
  return tables_[TablePrefixOf(key)];
}

bool CalmTables::IsCalm(const Key& key, runtime::MonotonicTime now) const {
  const auto found = tables_.find(TablePrefixOf(key));
  const Table table = found != tables_.end() ? found->second : Table();
  return table.quiet_reads >= options_.quiet_reads && now >= table.paused_until;
}

void CalmTables::NoteRead(const Key& key, bool quiet) {
  Table& table = At(key);
  table.quiet_reads = quiet ? std::min(table.quiet_reads + 1, options_.quiet_reads) : 0;
}

void CalmTables::NoteChange(const Key& key, runtime::MonotonicTime now) {
  At(key) = {.paused_until = now + options_.pause_after_change};
}

}  // namespace txn
