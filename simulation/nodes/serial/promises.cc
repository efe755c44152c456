#include "simulation/nodes/serial/promises.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/time.h"
#include "sql/engine/frame/settings/exact_time.h"

namespace simulation::serial {

namespace {

bool HasTakenLock(const Request& request) {
  return !request.lock.empty() && request.end == Request::End::kAnswered && request.error.empty();
}

bool LocksConflict(const std::string& a, const std::string& b) {
  return a.starts_with(b) || b.starts_with(a);
}

// Checks the values of one column, in commit order.
class ValueOrder {
 public:
  ValueOrder(const History* history, std::string column, runtime::Experiments* experiments)
      : history_(*history), column_(std::move(column)), experiments_(*experiments) {}

  absl::Status Check(const Transaction& transaction) {
    Drawn read;  // The highest value behind all that its requests have read so far.
    Drawn highest;
    for (const Request& request : transaction.requests) {
      if (HasTakenLock(request)) read = std::max(read, BehindLock(request.lock));
      const Drawn before = read;
      for (const Version& version : transaction.versions) {
        if (NumberIn(version.row, "site") != request.site) continue;
        const Drawn replaced = Behind(NumberIn(version.replaced, "site"));
        const Drawn followed = Behind(NumberIn(version.row, "follows"));
        read = std::max({read, replaced, followed});
        if (!version.row.contains(column_)) continue;
        const Drawn drawn = {ValueIn(version.row), request.site};
        RETURN_IF_ERROR(Compare(drawn, std::max({before, replaced, followed})));
        highest = std::max(highest, drawn);
      }
      for (const NamedRow& row : RowsShownBy(request)) {
        read = std::max(read, Behind(NumberIn(row, "site")));
      }
    }
    highest = std::max(highest, read);
    by_transaction_[transaction.number] = highest;
    // The timestamp of a transaction without writes does not tell when it held its locks.
    if (transaction.versions.empty()) return absl::OkStatus();
    for (const Request& request : transaction.requests) {
      if (HasTakenLock(request)) by_lock_[request.lock] = highest;
    }
    return absl::OkStatus();
  }

 private:
  using Drawn = std::pair<int64_t, int64_t>;  // A value and its site, or two zeros.

  int64_t ValueIn(const NamedRow& row) const {
    if (column_ == "ticket") return NumberIn(row, column_);
    return sql::ParseExactTime(row.at(column_)).value().nanoseconds();
  }

  Drawn Behind(int64_t site) const {
    const auto found = by_transaction_.find(site / kSitesPerTransaction);
    return found == by_transaction_.end() ? Drawn() : found->second;
  }

  Drawn BehindLock(const std::string& lock) const {
    Drawn highest;
    for (const auto& [held, drawn] : by_lock_) {
      if (LocksConflict(held, lock)) highest = std::max(highest, drawn);
    }
    return highest;
  }

  absl::Status Compare(Drawn drawn, Drawn earlier) {
    if (earlier == Drawn()) return absl::OkStatus();
    experiments_.Probe("serial.ordered." + column_);
    if (drawn.first >= earlier.first) return absl::OkStatus();
    return absl::DataLossError(absl::StrCat(
        "SERIAL: a drawn value is out of order: request ", drawn.second, " has the ", column_, " ",
        drawn.first, ", although it follows request ", earlier.second, " with ", earlier.first,
        Describe(history_.transactions.at(earlier.second / kSitesPerTransaction)),
        Describe(history_.transactions.at(drawn.second / kSitesPerTransaction))));
  }

  const History& history_;
  const std::string column_;
  runtime::Experiments& experiments_;
  // The highest value that each transaction, or each lock's last holder, has drawn or followed.
  std::map<int64_t, Drawn> by_transaction_;
  std::map<std::string, Drawn> by_lock_;
};

}  // namespace

absl::Status CheckExplicitLocks(const History& history, runtime::Experiments* experiments) {
  struct Hold {
    const Transaction* holder;
    const Request* request;
    runtime::Timestamp until;
    bool committed;
  };
  std::vector<Hold> holds;
  for (const auto& [number, transaction] : history.transactions) {
    const bool committed =
        transaction.committed || transaction.outcome == Transaction::Outcome::kCommitted;
    for (const Request& request : transaction.requests) {
      if (!HasTakenLock(request)) continue;
      holds.push_back({&transaction, &request, transaction.requests.back().sent, committed});
    }
  }
  for (size_t i = 0; i < holds.size(); ++i) {
    for (size_t j = 0; j < i; ++j) {
      const Hold& a = holds[j];
      const Hold& b = holds[i];
      if (a.holder == b.holder || !LocksConflict(a.request->lock, b.request->lock) ||
          std::max(a.request->ended, b.request->ended) >= std::min(a.until, b.until)) {
        continue;
      }
      experiments->Probe("serial.lock_had_two_holders");
      if (!a.committed || !b.committed) continue;
      return absl::DataLossError(absl::StrCat(
          "SERIAL: two holders of one explicit lock have committed: those of the requests ",
          a.request->site, " and ", b.request->site, Describe(*a.holder), Describe(*b.holder)));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckDrawnValues(const History& history, bool one_node,
                              runtime::Experiments* experiments) {
  ValueOrder ticks(&history, "tick", experiments);
  ValueOrder tickets(&history, "ticket", experiments);
  for (const Transaction* transaction : history.InCommitOrder()) {
    RETURN_IF_ERROR(ticks.Check(*transaction));
    if (one_node) RETURN_IF_ERROR(tickets.Check(*transaction));
  }
  return absl::OkStatus();
}

}  // namespace simulation::serial
