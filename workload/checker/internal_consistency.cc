#include "workload/checker/internal_consistency.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"

namespace checker {
namespace {

bool IsSuffix(absl::Span<const int64_t> suffix, absl::Span<const int64_t> list) {
  return suffix.size() <= list.size() && std::equal(suffix.rbegin(), suffix.rend(), list.rbegin());
}

bool IsKnownRead(const Operation& operation) {
  return operation.kind == OperationKind::kRead && operation.known;
}

bool RepeatsReads(const History& history, TxnId id) {
  return history.transaction(id).isolation != Isolation::kReadCommitted;
}

}  // namespace

bool CheckListsInternally(const History& history, TxnId id, KeyOperations operations,
                          AnomalyLog* log) {
  if (operations.size() == 1) return true;
  std::vector<int64_t> own;
  bool known = false;  // True if `own` is the whole list, false if only this transaction's appends.
  for (const Operation* operation : operations) {
    if (operation->kind == OperationKind::kAppend) {
      own.push_back(operation->value);
      continue;
    }
    if (!operation->known) continue;
    const absl::Span<const int64_t> list = history.list(*operation);
    if (known ? list == absl::MakeConstSpan(own) : IsSuffix(own, list)) {
      if (!RepeatsReads(history, id)) continue;
      own.assign(list.begin(), list.end());
      known = true;
      continue;
    }
    log->Add("internal", [&] {
      return Anomaly{
          .sentence = absl::StrCat(TxnName(id), " read ", KeyName(history.keys()[operation->key]),
                                   " = ", DescribeList(list), ", but by what it had read and ",
                                   "appended itself the list ", known ? "was " : "ended in ",
                                   DescribeList(own)),
          .transactions = {id}};
    });
    return false;
  }
  return true;
}

bool CheckRegisterInternally(const History& history, TxnId id, KeyOperations operations,
                             AnomalyLog* log) {
  const Operation* last = nullptr;
  for (const Operation* operation : operations) {
    if (!operation->known) continue;
    const bool differs = last != nullptr && operation->kind == OperationKind::kRead &&
                         operation->value != last->value;
    if (differs) {
      log->Add("internal", [&] {
        return Anomaly{
            .sentence = absl::StrCat(TxnName(id), " read ", KeyName(history.keys()[operation->key]),
                                     " = ", DescribeValue(operation->value), " after it had ",
                                     last->kind == OperationKind::kRead ? "read " : "written ",
                                     DescribeValue(last->value), " there itself"),
            .transactions = {id}};
      });
      return false;
    }
    if (operation->kind != OperationKind::kRead || RepeatsReads(history, id)) last = operation;
  }
  return true;
}

std::optional<absl::Span<const int64_t>> ListFromOthers(const History& history,
                                                        KeyOperations operations) {
  for (size_t i = 0; i < operations.size(); ++i) {
    if (IsKnownRead(*operations[i])) return ListFromOthersAt(history, operations, i);
  }
  return std::nullopt;
}

std::optional<absl::Span<const int64_t>> ListFromOthersAt(const History& history,
                                                          KeyOperations operations,
                                                          size_t position) {
  if (!IsKnownRead(*operations[position])) return std::nullopt;
  absl::Span<const int64_t> list = history.list(*operations[position]);
  while (position-- > 0) {
    if (operations[position]->kind != OperationKind::kAppend) continue;
    if (list.empty() || list.back() != operations[position]->value) return std::nullopt;
    list.remove_suffix(1);
  }
  return list;
}

}  // namespace checker
