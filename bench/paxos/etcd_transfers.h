// EtcdTransfers: what clients of etcd ask it for who move money between two rows, and lose none: they
// read both in one transaction, and write both in the next if neither has changed, as etcd's own
// library for transactions does. Who comes too late begins again.
#ifndef BENCH_PAXOS_ETCD_TRANSFERS_H_
#define BENCH_PAXOS_ETCD_TRANSFERS_H_

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/random.h"

namespace bench {

class EtcdTransfers {
 public:
  // `rows`: at least two.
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
  std::vector<Transfer> transfers_;  // By client.
  uint64_t committed_ = 0;
};

}  // namespace bench

#endif  // BENCH_PAXOS_ETCD_TRANSFERS_H_
