// The options of a real node's stores, from its sizes and flags.
#ifndef SERVER_STORE_OPTIONS_H_
#define SERVER_STORE_OPTIONS_H_

#include "absl/status/status.h"
#include "server/node_sizes.h"
#include "storage/store/store.h"

namespace server {

// `erase_after` is the flag --erase-after: seconds, or 0 for no deadline.
absl::Status CheckEraseAfter(int erase_after);
storage::StoreOptions StoreOptionsFor(const NodeSizes& sizes, int erase_after);

}  // namespace server

#endif  // SERVER_STORE_OPTIONS_H_
