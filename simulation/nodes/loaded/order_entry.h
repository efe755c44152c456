// OrderEntry: runs TPC-C (workload/sql/tpcc/) on simulated nodes without faults.
//
// Concurrency: one thread. Virtual time passes only inside Load() and Check().
#ifndef SIMULATION_NODES_LOADED_ORDER_ENTRY_H_
#define SIMULATION_NODES_LOADED_ORDER_ENTRY_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "runtime/simulated/universe.h"
#include "workload/sql/sql_connection.h"
#include "workload/sql/tpcc/mix.h"

namespace simulation {

class OrderEntry {
 public:
  // The universe must be destroyed first, because its tasks use this object.
  explicit OrderEntry(simulated::Universe* universe) : universe_(universe) {}

  // `shards` is as for workload::tpcc::Load().
  absl::Status Load(workload::tpcc::Size size, int64_t shards);
  // Starts clients with these home warehouses. A lost row or an unexpected error fails the run.
  void AddClients(runtime::NodeId node, int count, int64_t first_home, int64_t last_home);
  void Stop();
  bool runs() const { return running_ > 0; }
  // The transactions that all clients have completed.
  uint64_t completed() const;
  // Fails with DATA_LOSS if a consistency condition does not hold.
  absl::Status Check();

 private:
  workload::SqlConnector* ConnectorTo(runtime::NodeId node);
  absl::Status Await(runtime::Task<absl::Status> task);
  runtime::Task<void> Run(workload::tpcc::Mix* mix);

  simulated::Universe* const universe_;
  workload::tpcc::Size size_;
  std::vector<std::unique_ptr<workload::SqlConnector>> connectors_;
  std::deque<workload::tpcc::Mix> mixes_;
  int running_ = 0;
};

}  // namespace simulation

#endif  // SIMULATION_NODES_LOADED_ORDER_ENTRY_H_
