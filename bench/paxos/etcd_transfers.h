// EtcdTransfers: generates etcd requests that atomically move money between two rows. As in etcd's
// own transaction library, a client reads both rows in one request, and writes both in the next if
// neither has changed. After a conflict it retries.
#ifndef BENCH_PAXOS_ETCD_TRANSFERS_H_
#define BENCH_PAXOS_ETCD_TRANSFERS_H_

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/base/random.h"

namespace bench {

class EtcdTransfers {
 public:
  // Requires `rows` >= 2.
  EtcdTransfers(int clients, uint64_t rows);

  // The next TxnRequest of `client`, encoded. `answer`: the TxnResponse to the one before; empty if
  // there was none.
  std::string Next(int client, absl::string_view answer);
  uint64_t committed() const { return committed_; }

 private:
  struct Transfer {
    std::array<std::string, 2> keys = {};
    bool writes = false;
  };

  void Draw(Transfer* transfer);

  const uint64_t rows_;
  runtime::Random random_{1};
  std::vector<Transfer> transfers_;  // Each client's current transfer.
  uint64_t committed_ = 0;
};

}  // namespace bench

#endif  // BENCH_PAXOS_ETCD_TRANSFERS_H_
