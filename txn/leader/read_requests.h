// Answers the snapshot reads of other nodes: decodes a request for ReplicaReads, and encodes its
// result. The pointers must outlive the tasks.
#ifndef TXN_LEADER_READ_REQUESTS_H_
#define TXN_LEADER_READ_REQUESTS_H_

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/calls/row_program.h"
#include "txn/leader/replica_reads.h"
#include "txn/service.pb.h"

namespace txn {

runtime::Task<absl::StatusOr<isochron::txn::ReadReply>> AnswerRead(
    ReplicaReads* reads, const RowProgramReader* programs, isochron::txn::ReadRequest request);
runtime::Task<absl::StatusOr<isochron::txn::ReadEachReply>> AnswerReadEach(
    ReplicaReads* reads, isochron::txn::ReadEachRequest request);

}  // namespace txn

#endif  // TXN_LEADER_READ_REQUESTS_H_
