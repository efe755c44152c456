// History: the requests and results of a database's clients, as input for the checker.
//
// A history is a list of transactions. They read keys, and either append to lists or write to
// registers. It is packed into three arrays, so a million transactions take a few hundred
// megabytes. HistoryBuilder builds it and rejects impossible sequences of events.
//
// An event is the start or end of a transaction. Events are numbered from 0 in the order observed,
// and that order defines real time: a transaction precedes another if it ended before the other
// began. The times in nanoseconds are only for display.
#ifndef WORKLOAD_CHECKER_HISTORY_H_
#define WORKLOAD_CHECKER_HISTORY_H_

#include <cstdint>
#include <limits>
#include <string>
#include <variant>
#include <vector>

#include "absl/types/span.h"

namespace checker {

// Indexes into a History: transactions in the order in which they began, keys in the order in which
// they were first named.
using TxnId = uint32_t;
using KeyId = uint32_t;
using EventId = uint32_t;

inline constexpr TxnId kNoTxn = std::numeric_limits<TxnId>::max();
inline constexpr EventId kNever = std::numeric_limits<EventId>::max();
// The initial value of a register. It must not be written.
inline constexpr int64_t kNil = std::numeric_limits<int64_t>::min();
// Marks a time or timestamp that is missing from the history.
inline constexpr int64_t kUntold = std::numeric_limits<int64_t>::min();

// The name of a key: a number or a word.
using Key = std::variant<int64_t, std::string>;

enum class OperationKind : uint8_t { kRead, kAppend, kWrite };

struct Operation {
  OperationKind kind;
  bool known;  // False for a read whose result is unknown. Always true for appends and writes.
  KeyId key;
  uint32_t list_size;  // The length of the result, for a read of a list.
  int64_t value;       // The value appended, written or read. For a list read, use History::list().
};

enum class Outcome : uint8_t {
  kOk,    // The transaction committed.
  kFail,  // The transaction certainly did not commit.
  kInfo,  // The outcome is unknown, and the transaction may still commit.
};

// The isolation level that a transaction asked for. kSerializable is whatever the model guarantees.
enum class Isolation : uint8_t { kSerializable, kRepeatableRead, kReadCommitted };

struct Transaction {
  uint64_t first_operation;
  uint32_t operation_count;
  Outcome outcome;
  // True for a read at a past timestamp that the client chose. It is exempt from real-time order.
  bool stale;
  EventId begun;
  EventId ended;  // kNever if the transaction is not known to have ended.
  int64_t process;
  int64_t begin_time;  // Both times are in nanoseconds, or kUntold.
  int64_t end_time;
  int64_t commit_timestamp;  // Each timestamp is kUntold if the history lacks it.
  int64_t read_timestamp;
  Isolation isolation = Isolation::kSerializable;
  // For a failed transaction: how many of its first operations were answered. The database vouches
  // for the results of those reads.
  uint32_t answered = 0;

  // Whether the checker judges its reads.
  bool has_results() const { return outcome == Outcome::kOk || answered > 0; }
  // Whether process and real-time order apply to it, if the model guarantees them.
  bool is_ordered() const {
    return isolation == Isolation::kSerializable && (outcome != Outcome::kFail || answered > 0);
  }
};

// The type of a history's values. A history without writes is kLists if any read returned a list.
enum class Datatype : uint8_t { kLists, kRegisters };

class History {
 public:
  const std::vector<Transaction>& transactions() const { return transactions_; }
  const Transaction& transaction(TxnId id) const { return transactions_[id]; }
  absl::Span<const Operation> operations(const Transaction& transaction) const {
    return absl::MakeConstSpan(operations_.data() + transaction.first_operation,
                               transaction.operation_count);
  }
  absl::Span<const Operation> operations(TxnId id) const { return operations(transactions_[id]); }
  // Returns the result of a list read. Requires `read.known`.
  absl::Span<const int64_t> list(const Operation& read) const {
    return absl::MakeConstSpan(list_elements_.data() + read.value, read.list_size);
  }
  const std::vector<Key>& keys() const { return keys_; }
  size_t operation_count() const { return operations_.size(); }
  EventId event_count() const { return event_count_; }
  Datatype datatype() const { return datatype_; }

 private:
  friend class HistoryBuilder;

  std::vector<Transaction> transactions_;
  std::vector<Operation> operations_;
  std::vector<int64_t> list_elements_;
  std::vector<Key> keys_;
  EventId event_count_ = 0;
  Datatype datatype_ = Datatype::kRegisters;
};

// Formats a key, such as "x" or "3".
std::string KeyName(const Key& key);
// Returns the level's name in history files, such as "read-committed".
const char* IsolationName(Isolation isolation);
// Formats a transaction id, such as "T7".
std::string TxnName(TxnId id);
// These format operations for display: "r x [1 2], append y 3, w z 4, r z nil, r w ?".
std::string DescribeOperation(const History& history, const Operation& operation);
std::string DescribeOperations(const History& history, TxnId id);
// Formats a list as "[1 2 3]". Omits the middle of a long list.
std::string DescribeList(absl::Span<const int64_t> list);
// Formats a register's value as "nil" or a number.
std::string DescribeValue(int64_t value);

// Returns true if `first` committed before `second` began, both are ordered, and `second` is not a
// stale read.
inline bool PrecedesInRealTime(const Transaction& first, const Transaction& second) {
  return first.outcome == Outcome::kOk && first.is_ordered() && second.is_ordered() &&
         !second.stale && first.ended < second.begun;
}

}  // namespace checker

#endif  // WORKLOAD_CHECKER_HISTORY_H_
