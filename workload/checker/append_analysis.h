// AppendAnalysis: infers dependencies between transactions from append-only lists.
//
// Place:       black-box mode, for histories of lists. Elle, section 4: reading a list reveals all
//              of its earlier versions, in order.
// Order:       a key's versions are the prefixes of the longest list read from it. Appends that are
//              missing from that list follow it, in an unknown order.
// Edges:       ww from the writer of an element to the writer of the next. wr from the writer of a
//              list's last element to its reader. rw from a reader to the writer of the next
//              element, or to the writers of all elements missing from the longest list.
// Failed:      a failed transaction with results takes part as a reader, without its own appends.
// Cost:        linear in the size of the history.
#ifndef WORKLOAD_CHECKER_APPEND_ANALYSIS_H_
#define WORKLOAD_CHECKER_APPEND_ANALYSIS_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "workload/checker/anomaly.h"
#include "workload/checker/cycles.h"
#include "workload/checker/graph.h"
#include "workload/checker/history.h"
#include "workload/checker/operations.h"

namespace checker {

class AppendAnalysis {
 public:
  // The arguments must outlive this object. It stores the elements' positions in `writes`.
  AppendAnalysis(const History& history, WriteIndex* writes, AnomalyLog* log);

  // Logs the anomalies that are not cycles, and adds the dependencies to `graph`.
  void Run(DependencyGraph* graph);

  // Explains an edge that Run() added.
  std::string Explain(const CycleEdge& edge) const;

 private:
  using List = absl::Span<const int64_t>;

  struct KeyOrder {
    std::vector<int64_t> without_duplicates;  // Backs `order` if the longest list has duplicates.
    List order;
    TxnId reader = kNoTxn;      // The transaction that read the longest list.
    size_t committed_size = 0;  // The length of the longest list that a committed transaction read.
    // In `order`, the first element that no committed transaction can have written.
    size_t first_bad = 0;
    NodeId unseen_waypoint = kNoTxn;  // Leads to the writers of elements missing from `order`.
  };

  void FindLongestLists();
  void FindOrder(KeyId key);
  void Number(KeyId key);
  void AddWriteEdges(KeyId key);
  void AddUnseenAppends();
  // Returns the last list that `reader` read from a key. Its own appends count if it committed.
  std::optional<List> LastRead(TxnId reader, KeyOperations operations) const;
  void CheckTransaction(TxnId reader, KeyId key, KeyOperations operations);
  void CheckRead(TxnId reader, KeyId key, List list);
  void CheckElements(TxnId reader, KeyId key, List list, bool is_prefix);
  void CheckLostUpdate(TxnId id, KeyId key, List list, KeyOperations operations);
  void AddUnseenEdges(TxnId reader, KeyId key, KeyOperations operations);
  void AddReadEdges(TxnId reader, KeyId key, List list, bool is_prefix);
  // The first committed writer in the order from `position` on.
  TxnId WriterFrom(KeyId key, size_t position) const;
  // Returns the last committed element before `position`, if `writer` appended it.
  std::optional<int64_t> AppendBefore(KeyId key, uint32_t position, TxnId writer) const;
  bool MayHaveCommitted(TxnId id) const {
    return history_.transaction(id).outcome != Outcome::kFail;
  }
  std::string Name(KeyId key) const { return KeyName(history_.keys()[key]); }

  const History& history_;
  WriteIndex* const writes_;
  AnomalyLog* const log_;
  DependencyGraph* graph_ = nullptr;
  std::vector<KeyOrder> orders_;  // Indexed by key.
  // Maps (key, list length) to the transaction that read that version and appended to it.
  absl::flat_hash_map<std::pair<KeyId, size_t>, TxnId> updaters_;
};

}  // namespace checker

#endif  // WORKLOAD_CHECKER_APPEND_ANALYSIS_H_
