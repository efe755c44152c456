// The tables of TPC-C and their initial rows. They are in the schema `tpcc`.
#ifndef WORKLOAD_SQL_TPCC_POPULATION_H_
#define WORKLOAD_SQL_TPCC_POPULATION_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_connection.h"
#include "workload/sql/tpcc/draws.h"

namespace workload::tpcc {

// Replaces the nine tables, fills them, and adds their indexes and foreign keys. Fails with 42P07
// if a user's table has one of the names.
//
// With `shards`, it gives Isochron the layout that an expert would: all rows and index entries are
// interleaved in their warehouses, which are split into so many shards. The items get local reads.
runtime::Task<absl::Status> Load(SqlConnector* connector, Size size, uint64_t seed,
                                 int64_t shards = 0);

// Returns the size that was loaded, or FAILED_PRECONDITION if no load has finished.
runtime::Task<absl::StatusOr<Size>> LoadedSize(SqlConnector* connector);

}  // namespace workload::tpcc

#endif  // WORKLOAD_SQL_TPCC_POPULATION_H_
