#include "server/transaction_rows.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace server {

using sql::Datum;
using sql::Row;

namespace {

// Column indexes, matching the definitions of the views.
namespace transactions {
enum : size_t { kTransaction = 1, kSession = 2, kState = 3, kCoordinator = 6, kQuery = 7 };
}
namespace sessions_view {
enum : size_t { kSession = 1, kQuery = 7, kTransaction = 8 };
}

// Ranks a transaction state. A higher rank is closer to completion.
ptrdiff_t Progress(const std::string& state) {
  static constexpr const char* kStates[] = {"open", "waits for a lock", "commits", "prepared"};
  return std::find(std::begin(kStates), std::end(kStates), state) - std::begin(kStates);
}

}  // namespace

std::vector<Row> MergeTransactions(const std::vector<Row>& rows, const std::vector<Row>& sessions) {
  std::map<std::string, Row> merged;
  for (const Row& row : rows) {
    const auto [known, is_new] = merged.emplace(row[transactions::kTransaction].text(), row);
    if (is_new) continue;
    Datum& state = known->second[transactions::kState];
    if (Progress(row[transactions::kState].text()) <= Progress(state.text())) continue;
    state = row[transactions::kState];
    known->second[transactions::kCoordinator] = row[transactions::kCoordinator];
  }
  for (const Row& session : sessions) {
    if (session[sessions_view::kTransaction].is_null()) continue;
    const auto known = merged.find(session[sessions_view::kTransaction].text());
    if (known == merged.end()) continue;
    known->second[transactions::kSession] = session[sessions_view::kSession];
    known->second[transactions::kQuery] = session[sessions_view::kQuery];
  }
  std::vector<Row> result;
  for (auto& [id, row] : merged) result.push_back(std::move(row));
  return result;
}

}  // namespace server
