// SqlAddresses: clients insert, update and move the rows of a table that is partitioned by region.
// Each row has an address, which is a unique key across the partitions (SC-ACROSS).
//
// The *settled* addresses always belong to the same row, which keeps changing its region. Clients
// compete for the other addresses, and one attaches tables that hold an address. Each block draws
// its isolation level.
//
// Checks:      - No snapshot has an address twice, or lacks a settled one.
//              - A lookup by address finds what a scan of the same snapshot finds.
//              - Every statement that names a settled address finds its row, wherever that is.
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_TRANSACTIONS_SQL_ADDRESSES_H_
#define WORKLOAD_SQL_TRANSACTIONS_SQL_ADDRESSES_H_

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/random.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_trouble.h"

namespace workload {

struct SqlAddressesOptions {
  // Each region gets a partition. A placement with the region's name must exist.
  std::vector<std::string> regions = {};
  int writers = 3;
  // If it is not 0, both keys have this number of buckets in each partition.
  int buckets = 0;
  // How long one statement is tried before that counts as a failure of the cluster.
  runtime::Duration patience = std::chrono::seconds(60);
};

struct SqlAddressesFigures {
  uint64_t moved = 0;    // The committed updates that have set a settled row's region.
  uint64_t taken = 0;    // The committed writes that have given a row another address.
  uint64_t refused = 0;  // The writes that have failed because the address was in use.
  uint64_t at_home = 0;  // The lookups that have found their row too quickly to leave the region.
};

class SqlAddresses {
 public:
  SqlAddresses(runtime::Random random, SqlConnector* connector, SqlAddressesOptions options)
      : random_(random), connector_(*connector), options_(std::move(options)) {}

  // Creates the table and the settled rows.
  runtime::Task<absl::Status> Open();
  // Runs all clients until Stop(). Returns DATA_LOSS, with the evidence, if a check fails.
  runtime::Task<absl::Status> Work();
  void Stop() { stopped_ = true; }
  // Checks one more snapshot.
  runtime::Task<absl::Status> Close();

  const SqlAddressesFigures& figures() const { return figures_; }

 private:
  // One statement, which returns the ids of the rows that it has found or written.
  struct Request {
    std::string text = {};
    int64_t settled = 0;        // The id that it must return. 0 if any one id, or none, is right.
    bool may_be_taken = false;  // Whether 23505 is a right answer.
    uint64_t* count = nullptr;  // The figure that grows if it commits with a row.
  };

  bool working() const { return !stopped_ && failure_.ok(); }
  std::string SomeRegion();
  Request SomeSettledRequest();
  Request SomeCompetingRequest();
  runtime::Task<absl::Status> Submit(PatientClient* client, Request request);
  runtime::Task<absl::Status> Audit(PatientClient* client);
  runtime::Task<absl::Status> AttachAndDrop(PatientClient* client);
  runtime::Task<void> RunWriter();
  runtime::Task<void> RunAuditor();
  runtime::Task<void> RunAttacher();

  runtime::Random random_;
  SqlConnector& connector_;
  const SqlAddressesOptions options_;
  bool stopped_ = false;
  absl::Status failure_;
  int64_t last_id_ = 100;  // A settled row has its address as its id. All other ids are larger.
  SqlAddressesFigures figures_;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_TRANSACTIONS_SQL_ADDRESSES_H_
