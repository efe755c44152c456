// ValueShelf: holds the values of large replies, which the caller then fetches in slices. So no
// message is large enough to delay leases or commits.
//
// Place:       one per ShardServer. CallNode() fetches the values, so its callers see whole
//              replies.
// Bounded:     values go when their last slice is fetched, or after a few seconds without a fetch.
// Concurrency: one loop.

#ifndef TXN_CALLS_VALUE_SHELF_H_
#define TXN_CALLS_VALUE_SHELF_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/random.h"
#include "runtime/tasks/task.h"
#include "runtime/world/network.h"
#include "txn/service.pb.h"

namespace txn {

template <typename Reply>
concept HasCells = requires(Reply reply) { reply.cells(); };

class ValueShelf {
 public:
  using Cells = google::protobuf::RepeatedPtrField<isochron::txn::Cell>;

  // Takes the values out of `cells` if they are large together, and returns their ticket, or else
  // 0. Refuses with kNotNow while the shelf is full.
  absl::StatusOr<uint64_t> Shelve(Cells* cells, runtime::Random* random);
  // Returns a slice of the concatenated values, or "" if they are gone.
  std::string Fetch(uint64_t ticket, uint64_t offset);
  void DropAbandoned();

 private:
  struct Shelved {
    std::vector<std::string> values;
    size_t bytes = 0;
    runtime::MonotonicTime used_at;
  };

  std::map<uint64_t, Shelved> shelved_;
};

// Fills in the values that `node` has shelved. `timeout` applies to each slice.
runtime::Task<absl::Status> FetchShelved(runtime::Network* network, runtime::NodeId node,
                                         uint64_t group, uint64_t ticket, ValueShelf::Cells* cells,
                                         runtime::Duration timeout);

}  // namespace txn

#endif  // TXN_CALLS_VALUE_SHELF_H_
