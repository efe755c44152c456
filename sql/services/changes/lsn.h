// Positions in the change stream, which clients know as log sequence numbers (CS-POSITION).
//
// The position behind a transaction is twice its commit timestamp. The factor leaves a gap, because
// some clients confirm the position that they have received plus one.
#ifndef SQL_SERVICES_CHANGES_LSN_H_
#define SQL_SERVICES_CHANGES_LSN_H_

#include <cstdint>
#include <string>

#include "runtime/base/time.h"
#include "sql/engine/types/numbers/unsigned_value.h"

namespace sql::changes {

using Lsn = uint64_t;

// The position behind all commits up to `timestamp`, and its inverse.
inline Lsn LsnAfter(runtime::Timestamp timestamp) {
  return 2 * static_cast<Lsn>(timestamp.nanoseconds());
}
inline runtime::Timestamp TimestampAt(Lsn lsn) {
  return runtime::Timestamp(static_cast<int64_t>(lsn / 2));
}
// The position that BEGIN and COMMIT name. A client that resumes there gets the transaction again.
inline Lsn LsnOfCommit(runtime::Timestamp committed) { return LsnAfter(committed) - 2; }

using sql::LsnText;
using sql::ParseLsn;
inline std::string LsnText(runtime::Timestamp timestamp) { return LsnText(LsnAfter(timestamp)); }
// Returns the position behind the timestamp as a pg_lsn.
inline Datum LsnDatum(runtime::Timestamp timestamp) { return UnsignedDatum(LsnAfter(timestamp)); }

// A transaction's number in the stream. Like PostgreSQL's, it has 32 bits and is at least 3.
inline uint32_t XidOf(runtime::Timestamp committed) {
  return 3 + static_cast<uint32_t>(committed.nanoseconds() % (UINT32_MAX - 2));
}

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_LSN_H_
