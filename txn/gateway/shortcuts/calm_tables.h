// CalmTables: the tables whose rows seldom change while a transaction uses them. Only their reads
// may defer their locks (TX-DEFER), because a change of such a row can abort its reader.
//
// Tables:      a table is all keys with the same first four bytes.
// Learning:    a read is *quiet* if it has waited for no lock, and has found no recent version. A
//              table is calm after many quiet reads in a row. So a table that is busy stops being
//              calm long before a reader is likely to be aborted.
// Safety:      a wrong answer costs a transaction's attempt, never its isolation.
// Place:       one per gateway. It starts anew when it knows too many tables.
// Concurrency: one loop.
#ifndef TXN_GATEWAY_SHORTCUTS_CALM_TABLES_H_
#define TXN_GATEWAY_SHORTCUTS_CALM_TABLES_H_

#include <cstdint>

#include "absl/container/flat_hash_map.h"
#include "runtime/base/time.h"
#include "txn/gateway/gateway.h"
#include "txn/kernel/lock.h"

namespace txn {

class CalmTables {
 public:
  explicit CalmTables(CalmOptions options) : options_(options) {}

  // Each method takes any key of the table.
  bool IsCalm(const Key& key, runtime::MonotonicTime now) const;
  void NoteRead(const Key& key, bool quiet);
  // The key has changed before its deferred lock was taken.
  void NoteChange(const Key& key, runtime::MonotonicTime now);

 private:
  struct Table {
    int quiet_reads = 0;
    runtime::MonotonicTime paused_until = runtime::MonotonicTime::Min();
  };
  Table& At(const Key& key);

  const CalmOptions options_;
  absl::flat_hash_map<uint32_t, Table> tables_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_CALM_TABLES_H_
