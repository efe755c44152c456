// OpenSnapshots: the snapshots of one gateway, whose versions its node must hold (TX-HOLD).
//
// Concurrency: the gateway's loop.
#ifndef TXN_GATEWAY_SNAPSHOTS_OPEN_SNAPSHOTS_H_
#define TXN_GATEWAY_SNAPSHOTS_OPEN_SNAPSHOTS_H_

#include <algorithm>
#include <boost/intrusive/list.hpp>

#include "runtime/base/time.h"
#include "runtime/tasks/executor.h"

namespace txn {

class OpenSnapshots {
 public:
  // It leaves the list when it is destroyed.
  struct Entry : boost::intrusive::list_base_hook<runtime::AutoUnlink> {
    runtime::Timestamp timestamp = runtime::Timestamp::Max();  // Max() until it is chosen.
  };

  void Add(Entry* entry) { entries_.push_back(*entry); }
  // Returns the oldest timestamp that is not below `limit`, or Max() if there is none.
  runtime::Timestamp OldestFrom(runtime::Timestamp limit) const {
    runtime::Timestamp oldest = runtime::Timestamp::Max();
    for (const Entry& entry : entries_) {
      if (entry.timestamp >= limit) oldest = std::min(oldest, entry.timestamp);
    }
    return oldest;
  }

 private:
  boost::intrusive::list<Entry, boost::intrusive::constant_time_size<false>> entries_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SNAPSHOTS_OPEN_SNAPSHOTS_H_
