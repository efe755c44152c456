#include "sql/services/subscriptions/apply/held_changes.h"

#include <map>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace sql::subscriptions {

using runtime::Task;

bool HeldChanges::Hold(char action, const std::string& key, Tuple* tuple) {
  const size_t place =
      key.empty() ? changes_.size() : place_of_key_.try_emplace(key, changes_.size()).first->second;
  if (place == changes_.size()) {
    changes_.push_back({action, std::move(*tuple)});
    return true;
  }
  Change& held = changes_[place];
  if (action == 'I' || held.action == 'D' || (action == 'D' && held.action == 'I')) return false;
  stands_for_more_ |= held.action != 'I';
  if (action == 'D') held.action = action;
  for (size_t i = 0; i < tuple->size(); ++i) {
    if ((*tuple)[i]) held.tuple[i] = std::move((*tuple)[i]);
  }
  return true;
}

Task<absl::StatusOr<int64_t>> HeldChanges::Write(Frame* frame) {
  std::vector<Tuple> deletes;
  std::map<std::vector<bool>, std::vector<Tuple>> updates;  // By the columns that they set.
  std::vector<Tuple> inserts;
  for (Change& change : std::exchange(changes_, {})) {
    std::vector<Tuple>* list = change.action == 'D' ? &deletes : &inserts;
    if (change.action == 'U') {
      std::vector<bool> is_set(change.tuple.size());
      for (size_t i = 0; i < is_set.size(); ++i) is_set[i] = change.tuple[i].has_value();
      list = &updates[is_set];
    }
    list->push_back(std::move(change.tuple));
  }
  place_of_key_.clear();
  CO_ASSIGN_OR_RETURN(int64_t missing, co_await target_.DeleteAll(frame, std::move(deletes)));
  // The map is local, so its iterators outlast the waits.
  for (auto& [columns, rows] : updates) {
    CO_ASSIGN_OR_RETURN(const int64_t more, co_await target_.UpdateAll(frame, std::move(rows)));
    missing += more;
  }
  if (std::exchange(stands_for_more_, false) && missing > 0)
    co_return SqlError(sqlstate::kDataException, "some changes have found no row");
  CO_RETURN_IF_ERROR(co_await target_.Insert(frame, std::move(inserts)));
  co_return missing;
}

}  // namespace sql::subscriptions
