// VariedReadWorkload: draws the form of each read apart from its route, so that every route meets
// every form.
//
// Forms:   one key or many, repeated and in any order; one scan or several, in either direction,
//          limited by rows or bytes, paged, filtered, over several shards or without an end; all
//          columns or one; over own writes, or at a point before them.
// Routes:  each lock mode, waiting or skipping; optional locks, which may be deferred or spared;
//          locked snapshots; reading ahead; following a commit; kept rows; no lock; snapshots with
//          every bound.
// Writes:  of whole rows, single columns and sorted runs, and deletions.
//
// The workload has no invariant of its own: the AnswerLog judges it.
#ifndef WORKLOAD_KEYS_ANSWERS_VARIED_READS_H_
#define WORKLOAD_KEYS_ANSWERS_VARIED_READS_H_

#include <memory>
#include <vector>

#include "txn/calls/row_program.h"
#include "workload/keys/transaction_workload.h"

namespace workload {

// No scan leaves `bounds`, which must have all its keys and no rows of others.
std::unique_ptr<TransactionWorkload> MakeVariedReadWorkload(TransactionJournal* journal, int shards,
                                                            KeyRange bounds = {});

// Returns the workload's keys, in order.
std::vector<Key> VariedKeys(int shards);
// Returns the program of its filtered scans, which keeps the rows that pass PassesFilter().
txn::RowProgramPtr VariedFilter();

}  // namespace workload

#endif  // WORKLOAD_KEYS_ANSWERS_VARIED_READS_H_
