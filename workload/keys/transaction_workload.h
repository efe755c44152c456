// TransactionWorkload: the transactions that concurrent clients run, and the invariants that their
// results must satisfy.
//
//   while (!(co_await workload->Prepare(client)).ok()) ...   // once
//   co_await workload->Act(client);                          // each client, repeatedly
//   co_await workload->ReadAll(client);                      // once the cluster is quiet
//   absl::Status judged = workload->Judge();
//
// Place:       uses a Gateway. The caller creates the cluster and injects faults; a workload
//              depends on neither nodes nor the simulator.
// Errors:      violations that are visible immediately go to the journal's `wrong` callback.
//              Judge() returns the rest.
// Concurrency: one thread for all clients, although each has a gateway of its own.
#ifndef WORKLOAD_KEYS_TRANSACTION_WORKLOAD_H_
#define WORKLOAD_KEYS_TRANSACTION_WORKLOAD_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/base/random.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/gateway.h"
#include "workload/keys/key_space.h"
#include "workload/keys/transaction_journal.h"

namespace workload {

struct ClientTiming {
  // A rare pause within a transaction. It may exceed the timeout of an idle transaction's locks.
  runtime::Duration long_pause = std::chrono::seconds(3);
  // If set, a snapshot read that fails or takes longer is a violation.
  std::optional<runtime::Duration> read_max = {};
  bool patient = false;    // Lock waits have no time limit, as in SQL.
  bool gives_way = false;  // As in txn::TransactionOptions. Readers then also yield when idle.
  txn::ShortcutSet disabled = {};
};

// A client that runs one transaction at a time. The objects that it points to must outlive it.
struct WorkloadClient {
  txn::Gateway* gateway = nullptr;
  runtime::Random* random = nullptr;
  TransactionJournal* journal = nullptr;
  int64_t process = 0;
  ClientTiming timing = {};
};

class TransactionWorkload {
 public:
  virtual ~TransactionWorkload() = default;
  TransactionWorkload(const TransactionWorkload&) = delete;
  TransactionWorkload& operator=(const TransactionWorkload&) = delete;

  // Writes the initial data. Safe to retry until it succeeds.
  virtual runtime::Task<absl::Status> Prepare(WorkloadClient* client) = 0;
  virtual runtime::Task<void> Act(WorkloadClient* client) = 0;
  // Writes at or just above `key`, where a shard boundary has just changed. Optional.
  virtual runtime::Task<void> WriteFrom(WorkloadClient*, Key /*key*/) { co_return; }
  // Reads all of the workload's data. An error means only that the read failed this time.
  virtual runtime::Task<absl::Status> ReadAll(WorkloadClient* client) = 0;
  // Returns true if the clients lock whole ranges, and so block each other.
  virtual bool locks_ranges() const { return false; }
  // The total length of the long pauses that clients have begun while they held locks.
  virtual runtime::Duration long_pauses() const { return {}; }
  virtual absl::Status Judge() { return journal_->Judge(); }

  TransactionJournal& journal() { return *journal_; }

 protected:
  TransactionWorkload(TransactionJournal* journal, int shards)
      : journal_(journal), key_space_(shards) {}

  const KeySpace& key_space() const { return key_space_; }

 private:
  TransactionJournal* const journal_;
  const KeySpace key_space_;
};

// Creates the workload of the scenario with this name, such as "bank".
// `journal` must outlive it.
std::unique_ptr<TransactionWorkload> MakeWorkload(absl::string_view name,
                                                  TransactionJournal* journal, int shards);

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTION_WORKLOAD_H_
