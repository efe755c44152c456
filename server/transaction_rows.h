// Builds isochron.transactions by merging the nodes' reports into one row per transaction.
#ifndef SERVER_TRANSACTION_ROWS_H_
#define SERVER_TRANSACTION_ROWS_H_

#include <vector>

#include "sql/engine/types/datum.h"

namespace server {

// `rows` come from the shard leaders and lack session details, which are filled in from `sessions`
// (the rows of isochron.sessions). The result is sorted by transaction.
std::vector<sql::Row> MergeTransactions(const std::vector<sql::Row>& rows,
                                        const std::vector<sql::Row>& sessions);

}  // namespace server

#endif  // SERVER_TRANSACTION_ROWS_H_
