// Hands the timeline of a commit to those who have asked for it.
#ifndef SQL_FRAME_TRANSACTION_KEPT_TIMELINE_H_
#define SQL_FRAME_TRANSACTION_KEPT_TIMELINE_H_

#include "sql/frame/transaction/sql_transaction.h"
#include "txn/gateway/timeline.h"

namespace sql {

// Copies the steps to the timeline and the tally of `options`. `catalog`, which may be null, names
// their keys.
void KeepTimeline(const txn::Timeline& timeline, const Catalog* catalog,
                  const SqlTransactionOptions& options);

}  // namespace sql

#endif  // SQL_FRAME_TRANSACTION_KEPT_TIMELINE_H_
