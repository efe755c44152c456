// RegisterAnalysis: infers dependencies between transactions from reads and writes of registers.
//
// Place:       black-box mode, for histories of registers. Elle, section 5: a read reveals only one
//              version, so the order of versions is only partly known.
// Order:       nil precedes all versions (initial state). The version that a transaction read
//              precedes its writes to that key (writes follow reads), and those are in program
//              order. If the database guarantees process or real-time order, an observed version
//              also precedes any other that a later transaction reads or first writes.
// Edges:       wr from the writer of a version to its readers. ww from its writer to the writer of
//              a later version. rw from its readers to the writers of later versions. An edge that
//              assumes process or real-time order has that level.
// Failed:      a failed transaction with results takes part as a reader, and orders no versions.
// Cost:        O(n log n) for a valid history. It is higher only if many stale versions of one key
//              are read between newer ones.
//
// A key whose version order has a cycle is reported as cyclic-versions and yields only wr edges.
#ifndef WORKLOAD_CHECKER_REGISTER_ANALYSIS_H_
#define WORKLOAD_CHECKER_REGISTER_ANALYSIS_H_

#include <string>
#include <vector>

#include "workload/checker/anomaly.h"
#include "workload/checker/cycles.h"
#include "workload/checker/graph.h"
#include "workload/checker/history.h"
#include "workload/checker/operations.h"

namespace checker {

class RegisterAnalysis {
 public:
  // The arguments must outlive this object. `keys_ordered_by` is the order guaranteed per key.
  RegisterAnalysis(const History& history, WriteIndex* writes, Level keys_ordered_by,
                   AnomalyLog* log);

  // Logs the anomalies that are not cycles, and adds the dependencies to `graph`.
  void Run(DependencyGraph* graph);

  // Explains an edge that Run() added.
  std::string Explain(const CycleEdge& edge) const;

 private:
  // A key's nil version has the key's id. The written versions are numbered after those.
  using VersionId = uint32_t;
  static constexpr VersionId kNoVersion = kNoTxn;

  struct Version {
    KeyId key;
    int64_t value;
    TxnId writer;           // kNoTxn for nil and for aborted writes.
    EventId seen = kNever;  // The earliest end of a transaction that read or wrote this version.
    NodeId later = kNoTxn;  // A waypoint to the writers of its successors in following_.
    uint32_t readers = 0;
  };
  // One transaction's access to one key. `first` is the first version that it read or wrote.
  struct Touch {
    KeyId key;
    TxnId id;
    VersionId first;
    VersionId last;  // The key's version at the end of the transaction.
    bool reads;      // True if `first` was read rather than written.
  };
  struct Following {
    VersionId before;
    VersionId after;
  };

  void MakeVersions();
  void CheckTransaction(TxnId id, KeyId key, KeyOperations operations);
  // At READ COMMITTED, each read before the transaction's first write may see another version.
  void CheckRepeatedReads(TxnId id, KeyOperations operations);
  VersionId CheckRead(TxnId reader, const Operation& read);
  void CheckLostUpdates();
  void FindCyclicKeys();
  void AddReadFrom();
  void AddFollowing();
  void AddFromNil();
  void AddProcessFollowing();
  void AddRealTimeFollowing();
  void AddRealTimeOfKey(absl::Span<const Touch> touches);
  // Returns the version that the reader of a wr edge got from its writer.
  VersionId VersionRead(const CycleEdge& edge) const;
  std::string DescribeVersion(VersionId version) const;
  std::string Name(KeyId key) const { return KeyName(history_.keys()[key]); }
  const Touch* FindTouch(TxnId id, KeyId key) const;

  const History& history_;
  WriteIndex* const writes_;
  const Level keys_ordered_by_;
  AnomalyLog* const log_;
  DependencyGraph* graph_ = nullptr;
  std::vector<Version> versions_;
  std::vector<Touch> touches_;        // Sorted by key, then by the transaction's start.
  std::vector<Following> following_;  // The version order implied by reads and writes, without nil.
  std::vector<bool> cyclic_;          // For each key, whether its version order has a cycle.
};

}  // namespace checker

#endif  // WORKLOAD_CHECKER_REGISTER_ANALYSIS_H_
