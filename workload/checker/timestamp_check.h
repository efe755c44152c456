// TimestampCheck: checks a history against the timestamps that the database assigned.
//
// Place:       white-box mode. The timestamps define the serial order, so no inference or search is
//              needed.
// Order:       a writer is placed at its commit timestamp. A read-only transaction is placed at its
//              read timestamp (or else its commit timestamp), after the writers at that timestamp.
// Rules:       (1) Every read returns the newest version at or below the transaction's place.
//              (2) Two writers with equal timestamps do not share a key that either writes.
//              (3) If A ended before B began and B writes, A has the smaller timestamp. If B is
//                  read-only, its timestamp may be older, provided that the keys it read did not
//                  change in between. If A is read-only, the newest version that it saw counts
//                  instead of its timestamp. That timestamp may lie in the future, provided that no
//                  later write to those keys commits at or below it.
// Failed:      a failed transaction has no timestamp. Its reads must all be right at some one.
// Unknown:     a transaction with an unknown outcome and no timestamp takes effect where it is
//              first observed. All of its writes must fit one place in the order.
// Cost:        O(n log n). Values need to be unique only to name the writer that a wrong read saw.
#ifndef WORKLOAD_CHECKER_TIMESTAMP_CHECK_H_
#define WORKLOAD_CHECKER_TIMESTAMP_CHECK_H_

#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "workload/checker/anomaly.h"
#include "workload/checker/graph.h"
#include "workload/checker/history.h"
#include "workload/checker/operations.h"

namespace checker {

class TimestampCheck {
 public:
  // `order` is the process or real-time order that the database also guarantees.
  TimestampCheck(const History& history, Level order, AnomalyLog* log);

  // Logs the anomalies. Returns InvalidArgument if a committed transaction has no timestamp, or
  // if a transaction has a weaker isolation level.
  absl::Status Run();

 private:
  // A position in the serial order. Readers come after writers with the same timestamp.
  struct Place {
    int64_t timestamp = kUntold;
    bool reads_only = false;
    friend auto operator<=>(const Place&, const Place&) = default;
  };
  struct Version {
    int64_t value;
    int64_t timestamp;
    TxnId writer;
  };
  struct KeyState {
    std::vector<Version> versions;  // In timestamp order. For a list, these are its elements.
    int64_t last_read = kUntold;    // The highest timestamp at which the key was read.
  };
  // The possible timestamps of a transaction with an unknown outcome: (low, high].
  struct Window {
    int64_t low = kUntold;
    int64_t high = std::numeric_limits<int64_t>::max();
  };
  // A stretch of timestamps in which a key had one value: [from, until).
  struct Period {
    int64_t from = kUntold;
    int64_t until = std::numeric_limits<int64_t>::max();
  };
  using Periods = std::vector<Period>;  // Ascending and disjoint.
  // The finished transaction that is latest in the serial order.
  struct Frontier {
    Place place;
    TxnId id = kNoTxn;
  };

  absl::Status Collect();
  void Replay();
  void CheckReads(TxnId id);
  void CheckList(TxnId id, KeyId key, absl::Span<const int64_t> list);
  void CheckRegister(TxnId id, const Operation& read);
  void Apply(TxnId id);
  void CheckTies(absl::Span<const TxnId> group);
  // These insert versions for observed values that transactions with unknown outcomes wrote.
  void AdoptList(TxnId reader, KeyId key, absl::Span<const int64_t> list);
  bool AdoptRegister(TxnId reader, KeyId key, int64_t value);
  bool Adopt(TxnId reader, KeyId key, int64_t value, size_t position);
  void LogRead(TxnId reader, KeyId key, int64_t seen, const std::string& sentence);
  void CheckFailed(TxnId id);
  // Returns when the key had the value that `reader` got from others.
  Periods WhenTrue(TxnId reader, KeyId key, KeyOperations operations);
  static Periods Common(const Periods& a, const Periods& b);
  void CheckOrder();
  void CheckBegin(TxnId id, const Frontier& frontier);
  Frontier Pass(TxnId id, const Frontier& frontier) const;
  // Returns the place that transactions starting after `id` ends must see. For a read-only
  // transaction, that is the newest version it saw.
  Place Shown(TxnId id) const;
  static std::vector<Version>::const_iterator FirstAfter(const std::vector<Version>& versions,
                                                         int64_t timestamp);
  void LogMissed(TxnId id, const Frontier& frontier);
  TxnId FindWriter(KeyId key, int64_t value);

  bool Writes(TxnId id) const;
  Place PlaceOf(TxnId id) const { return {timestamps_[id], !Writes(id)}; }
  std::string Name(KeyId key) const { return KeyName(history_.keys()[key]); }
  std::string Describe(TxnId id) const;  // Returns text like "T7 (timestamp 30)".

  const History& history_;
  const Level order_;
  AnomalyLog* const log_;
  OperationsByKey operations_;
  std::vector<int64_t> timestamps_;  // Indexed by transaction; kUntold if it is not in serial_.
  std::vector<TxnId> serial_;        // The transactions that have timestamps, in serial order.
  std::vector<KeyState> keys_;
  absl::btree_map<TxnId, Window> unknown_;
  absl::flat_hash_map<std::pair<KeyId, int64_t>, TxnId> unknown_writes_;
  // The first writer of each (key, value). Built only once a wrong read is found.
  absl::flat_hash_map<std::pair<KeyId, int64_t>, TxnId> writers_;
  // The positions of each (key, value) among the versions. Built only for failed transactions.
  absl::flat_hash_map<std::pair<KeyId, int64_t>, std::vector<size_t>> positions_;
};

}  // namespace checker

#endif  // WORKLOAD_CHECKER_TIMESTAMP_CHECK_H_
