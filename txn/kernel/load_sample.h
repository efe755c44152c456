// LoadSample: the keys that one transaction, or one read without locks, has used in a shard.
#ifndef TXN_KERNEL_LOAD_SAMPLE_H_
#define TXN_KERNEL_LOAD_SAMPLE_H_

#include <vector>

#include "runtime/base/strong_id.h"
#include "storage/key_range.h"

namespace txn {

struct LoadSample {
  struct Touch {
    storage::Key key;
    storage::Key end = {};  // The end of the range that begins at `key`. Empty for a single key.
    bool writes = false;

    friend bool operator==(const Touch&, const Touch&) = default;
  };

  runtime::NodeId client = {};  // The node at which the transaction began.
  std::vector<Touch> touches = {};
  bool locks = true;  // False for a read without locks.

  friend bool operator==(const LoadSample&, const LoadSample&) = default;
};

}  // namespace txn

#endif  // TXN_KERNEL_LOAD_SAMPLE_H_
