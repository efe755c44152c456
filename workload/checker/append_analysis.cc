#include "workload/checker/append_analysis.h"

#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "workload/checker/internal_consistency.h"

namespace checker {
namespace {

bool IsPrefix(absl::Span<const int64_t> prefix, absl::Span<const int64_t> list) {
  return prefix.size() <= list.size() && std::equal(prefix.begin(), prefix.end(), list.begin());
}

// Returns the elements that occur more than once.
std::vector<int64_t> Duplicates(absl::Span<const int64_t> list) {
  std::vector<int64_t> sorted(list.begin(), list.end());
  std::sort(sorted.begin(), sorted.end());
  std::vector<int64_t> twice;
  for (size_t i = 1; i < sorted.size(); ++i) {
    const bool again = sorted[i] == sorted[i - 1];
    if (again && (twice.empty() || twice.back() != sorted[i])) twice.push_back(sorted[i]);
  }
  return twice;
}

}  // namespace

AppendAnalysis::AppendAnalysis(const History& history, WriteIndex* writes, AnomalyLog* log)
    : history_(history), writes_(writes), log_(log), orders_(history.keys().size()) {}

void AppendAnalysis::Run(DependencyGraph* graph) {
  graph_ = graph;
  FindLongestLists();
  for (KeyId key = 0; key < orders_.size(); ++key) {
    FindOrder(key);
    Number(key);
    AddWriteEdges(key);
  }
  AddUnseenAppends();
  OperationsByKey operations(history_);
  for (TxnId id = 0; id < history_.transactions().size(); ++id) {
    if (!history_.transaction(id).has_results()) continue;
    operations.ForEach(id,
                       [&](KeyId key, KeyOperations on_key) { CheckTransaction(id, key, on_key); });
  }
}

void AppendAnalysis::FindLongestLists() {
  OperationsByKey operations(history_);
  for (TxnId id = 0; id < history_.transactions().size(); ++id) {
    const auto consider = [&](KeyId key, List list) {
      KeyOrder& longest = orders_[key];
      if (longest.reader != kNoTxn && longest.order.size() >= list.size()) return;
      longest.order = list;
      longest.reader = id;
    };
    if (history_.transaction(id).answered > 0) {
      operations.ForEach(id, [&](KeyId key, KeyOperations on_key) {
        for (size_t i = 0; i < on_key.size(); ++i) {
          if (const auto list = ListFromOthersAt(history_, on_key, i)) consider(key, *list);
        }
      });
      continue;
    }
    for (const Operation& operation : history_.operations(id)) {
      if (operation.kind != OperationKind::kRead || !operation.known) continue;
      consider(operation.key, history_.list(operation));
      size_t& size = orders_[operation.key].committed_size;
      size = std::max<size_t>(size, operation.list_size);
    }
  }
}

void AppendAnalysis::FindOrder(KeyId key) {
  KeyOrder& order = orders_[key];
  if (Duplicates(order.order).empty()) return;
  absl::flat_hash_set<int64_t> seen;
  for (const int64_t element : order.order) {
    if (seen.insert(element).second) order.without_duplicates.push_back(element);
  }
  order.order = order.without_duplicates;
}

void AppendAnalysis::Number(KeyId key) {
  KeyOrder& order = orders_[key];
  order.first_bad = order.order.size();
  for (size_t i = 0; i < order.order.size(); ++i) {
    WriteIndex::Write* const write = writes_->Find(key, order.order[i]);
    if (write != nullptr) write->position = static_cast<uint32_t>(i);
    const bool good = write != nullptr && MayHaveCommitted(write->writer);
    if (!good && order.first_bad == order.order.size()) order.first_bad = i;
  }
}

TxnId AppendAnalysis::WriterFrom(KeyId key, size_t position) const {
  const List order = orders_[key].order;
  for (; position < order.size(); ++position) {
    const WriteIndex::Write* const write = writes_->Find(key, order[position]);
    if (write != nullptr && MayHaveCommitted(write->writer)) return write->writer;
  }
  return kNoTxn;
}

void AppendAnalysis::AddWriteEdges(KeyId key) {
  const List order = orders_[key].order;
  TxnId before = kNoTxn;
  const WriteIndex::Write* aborted = nullptr;
  bool dirty = false;
  for (const int64_t element : order) {
    const WriteIndex::Write* const write = writes_->Find(key, element);
    if (write == nullptr) continue;
    if (!MayHaveCommitted(write->writer)) {
      aborted = write;
      continue;
    }
    if (aborted != nullptr && !dirty) {
      dirty = true;
      log_->Add("dirty-update", [&] {
        return Anomaly{
            .sentence = absl::StrCat(TxnName(write->writer), " appended ", element, " to ",
                                     Name(key), " on top of what ", TxnName(aborted->writer),
                                     " had appended, which was aborted"),
            .transactions = {aborted->writer, write->writer}};
      });
    }
    if (before != kNoTxn) {
      graph_->Add(before, write->writer, EdgeKind::kWriteWrite, Level::kPlain, key);
    }
    before = write->writer;
  }
}

// An append missing from the longest list comes after all readers of that list, and hence after its
// writers. No ww edges are added for that: they would report a lost append as a dirty write.
void AppendAnalysis::AddUnseenAppends() {
  for (KeyOrder& order : orders_) order.unseen_waypoint = graph_->AddWaypoint();
  for (TxnId id = 0; id < history_.transactions().size(); ++id) {
    if (!MayHaveCommitted(id)) continue;
    for (const Operation& operation : history_.operations(id)) {
      if (operation.kind != OperationKind::kAppend || orders_[operation.key].reader == kNoTxn) {
        continue;
      }
      if (writes_->Find(operation.key, operation.value)->position == WriteIndex::kNowhere) {
        graph_->AddOnward(orders_[operation.key].unseen_waypoint, id);
      }
    }
  }
}

std::optional<AppendAnalysis::List> AppendAnalysis::LastRead(TxnId reader,
                                                             KeyOperations operations) const {
  if (!MayHaveCommitted(reader)) return ListFromOthers(history_, operations);
  for (size_t i = operations.size(); i-- > 0;) {
    const Operation& operation = *operations[i];
    if (operation.kind == OperationKind::kRead && operation.known) return history_.list(operation);
  }
  return std::nullopt;
}

void AppendAnalysis::CheckTransaction(TxnId reader, KeyId key, KeyOperations operations) {
  if (!CheckListsInternally(history_, reader, operations, log_)) return;
  if (history_.transaction(reader).isolation == Isolation::kReadCommitted) {
    // Each read may show another state, and an update may be lost.
    for (size_t i = 0; i < operations.size(); ++i) {
      if (const auto list = ListFromOthersAt(history_, operations, i))
        CheckRead(reader, key, *list);
    }
    return;
  }
  const std::optional<List> list = ListFromOthers(history_, operations);
  if (!list.has_value()) return;
  CheckRead(reader, key, *list);
  if (MayHaveCommitted(reader)) CheckLostUpdate(reader, key, *list, operations);
  AddUnseenEdges(reader, key, operations);
}

void AppendAnalysis::CheckRead(TxnId reader, KeyId key, List list) {
  const KeyOrder& order = orders_[key];
  const bool is_prefix = IsPrefix(list, order.order);
  bool has_duplicates = false;
  if (!is_prefix) {
    const std::vector<int64_t> twice = Duplicates(list);
    has_duplicates = !twice.empty();
    if (has_duplicates) {
      log_->Add("duplicate-elements", [&] {
        return Anomaly{.sentence = absl::StrCat(TxnName(reader), " read ", Name(key), " = ",
                                                DescribeList(list), ", where ", twice[0],
                                                " occurs more than once"),
                       .transactions = {reader}};
      });
    }
  }
  if (!is_prefix && !has_duplicates) {
    log_->Add("incompatible-order", [&] {
      return Anomaly{
          .sentence = absl::StrCat(TxnName(reader), " read ", Name(key), " = ", DescribeList(list),
                                   ", which is not a prefix of ", DescribeList(order.order),
                                   ", as ", TxnName(order.reader), " read it"),
          .transactions = {reader, order.reader}};
    });
  }
  CheckElements(reader, key, list, is_prefix);
  AddReadEdges(reader, key, list, is_prefix);
}

void AppendAnalysis::CheckElements(TxnId reader, KeyId key, List list, bool is_prefix) {
  const auto said = [&](absl::string_view rest) {
    return absl::StrCat(TxnName(reader), " read ", Name(key), " = ", DescribeList(list), rest);
  };
  // For a prefix of the longest list, the position of the first invalid element is already known.
  for (size_t i = is_prefix ? orders_[key].first_bad : 0; i < list.size(); ++i) {
    const WriteIndex::Write* const write = writes_->Find(key, list[i]);
    if (write == nullptr) {
      log_->Add("garbage-read", [&] {
        return Anomaly{.sentence = said(absl::StrCat(", but nobody appended ", list[i])),
                       .transactions = {reader}};
      });
    } else if (!MayHaveCommitted(write->writer)) {
      log_->Add("G1a", [&] {
        return Anomaly{
            .sentence = said(absl::StrCat(" with ", list[i], ", which ", TxnName(write->writer),
                                          " appended, and that was aborted")),
            .transactions = {write->writer, reader}};
      });
    } else {
      continue;
    }
    break;
  }
  if (list.empty()) return;
  const WriteIndex::Write* const last = writes_->Find(key, list.back());
  if (last == nullptr || last->last || last->writer == reader) return;
  log_->Add("G1b", [&] {
    return Anomaly{
        .sentence = said(absl::StrCat(", up to the ", list.back(), " of ", TxnName(last->writer),
                                      ", which then appended more: a state in its middle")),
        .transactions = {last->writer, reader}};
  });
}

void AppendAnalysis::CheckLostUpdate(TxnId id, KeyId key, List list, KeyOperations operations) {
  const bool appends = std::any_of(operations.begin(), operations.end(), [](const auto* operation) {
    return operation->kind == OperationKind::kAppend;
  });
  if (!appends || !IsPrefix(list, orders_[key].order)) return;
  const auto [other, is_first] = updaters_.emplace(std::pair(key, list.size()), id);
  if (is_first) return;
  log_->Add("lost-update", [&, first = other->second] {
    return Anomaly{.sentence = absl::StrCat(TxnName(first), " and ", TxnName(id), " both read ",
                                            Name(key), " = ", DescribeList(list),
                                            " and then appended to it, neither seeing the other"),
                   .transactions = {first, id}};
  });
}

void AppendAnalysis::AddReadEdges(TxnId reader, KeyId key, List list, bool is_prefix) {
  if (!list.empty()) {
    const WriteIndex::Write* const last = writes_->Find(key, list.back());
    if (last != nullptr && MayHaveCommitted(last->writer)) {
      graph_->Add(last->writer, reader, EdgeKind::kWriteRead, Level::kPlain, key);
    }
  }
  if (!is_prefix) return;
  const TxnId next = WriterFrom(key, list.size());
  if (next != kNoTxn) graph_->Add(reader, next, EdgeKind::kReadWrite, Level::kPlain, key);
}

// Adds rw edges from a reader of the longest list to the appends that no transaction saw.
void AppendAnalysis::AddUnseenEdges(TxnId reader, KeyId key, KeyOperations operations) {
  const KeyOrder& order = orders_[key];
  const std::optional<List> list = LastRead(reader, operations);
  if (!list.has_value()) return;
  // A longer list that only a failed transaction saw must not take this edge from the others.
  if (list->size() < order.committed_size && WriterFrom(key, list->size()) != kNoTxn) return;
  if (!IsPrefix(*list, order.order)) return;
  graph_->Add(reader, order.unseen_waypoint, EdgeKind::kReadWrite, Level::kPlain, key);
}

std::optional<int64_t> AppendAnalysis::AppendBefore(KeyId key, uint32_t position,
                                                    TxnId writer) const {
  if (position == WriteIndex::kNowhere) return std::nullopt;
  while (position-- > 0) {
    const int64_t element = orders_[key].order[position];
    const WriteIndex::Write* const write = writes_->Find(key, element);
    if (write == nullptr || !MayHaveCommitted(write->writer)) continue;
    return write->writer == writer ? std::optional(element) : std::nullopt;
  }
  return std::nullopt;
}

std::string AppendAnalysis::Explain(const CycleEdge& edge) const {
  const std::string from = TxnName(edge.from), to = TxnName(edge.to), key = Name(edge.key);
  List read;
  List last_read;
  OperationsByKey operations(history_);
  const TxnId reader = edge.kind == EdgeKind::kWriteRead ? edge.to : edge.from;
  operations.ForEach(reader, [&](KeyId on, KeyOperations on_key) {
    if (on != edge.key) return;
    read = ListFromOthers(history_, on_key).value_or(List());
    last_read = LastRead(reader, on_key).value_or(List());
    // At READ COMMITTED, a wr edge may come from any of the reads.
    for (size_t i = 0; i < on_key.size() && edge.kind == EdgeKind::kWriteRead; ++i) {
      const List list = ListFromOthersAt(history_, on_key, i).value_or(List());
      const WriteIndex::Write* const last = list.empty() ? nullptr : writes_->Find(on, list.back());
      if (last != nullptr && last->writer == edge.from) read = list;
    }
  });
  if (edge.kind == EdgeKind::kWriteRead) {
    return absl::StrCat(to, " read ", key, " = ", DescribeList(read), ", whose last element ", from,
                        " appended");
  }
  // If `to` appended several elements, pick the one after the version that `from` wrote or read.
  int64_t appended = 0;
  int64_t before = 0;
  for (const Operation& operation : history_.operations(edge.to)) {
    if (operation.kind != OperationKind::kAppend || operation.key != edge.key) continue;
    const uint32_t position = writes_->Find(edge.key, operation.value)->position;
    appended = operation.value;
    if (edge.kind == EdgeKind::kReadWrite) {
      if (position == WriteIndex::kNowhere) read = last_read;
      if (position >= read.size()) break;
      continue;
    }
    const std::optional<int64_t> previous = AppendBefore(edge.key, position, edge.from);
    before = previous.value_or(before);
    if (previous.has_value()) break;
  }
  if (edge.kind == EdgeKind::kReadWrite) {
    return absl::StrCat(from, " read ", key, " = ", DescribeList(read), ", without the ", appended,
                        " that ", to, " appended");
  }
  return absl::StrCat(from, " appended ", before, " to ", key, ", and ", to, " appended ", appended,
                      " behind it");
}

}  // namespace checker
