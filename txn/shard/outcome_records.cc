#include "txn/shard/outcome_records.h"

#include <algorithm>
#include <cstdint>
#include <limits>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "storage/coding.h"
#include "txn/shard/shard_records.h"

namespace txn {
namespace {

// A page ends at this size, which is that of LevelDB's blocks. It then has about 200 commits.
constexpr runtime::Threshold kOutcomePageBytes{4 << 10, 48};
constexpr runtime::Threshold kPagesReadAtOnce{4, 1};

// Times are stored as differences, which wrap around.
uint64_t BitsOf(Timestamp time) { return static_cast<uint64_t>(time.nanoseconds()); }
Timestamp TimeOfBits(uint64_t bits) { return Timestamp(static_cast<int64_t>(bits)); }

// Fills pages with outcomes of ascending ids.
class OutcomePageWriter {
 public:
  OutcomePageWriter(GroupId group, storage::ApplyBatch* batch) : group_(group), batch_(*batch) {}

  void Add(const TransactionId& id, const Outcome& outcome) {
    storage::AppendVarint(BitsOf(id.begun) - (page_.empty() ? 0 : BitsOf(last_.begun)), &page_);
    storage::AppendVarint(id.gateway.value(), &page_);
    storage::AppendVarint(id.sequence, &page_);
    page_.push_back(outcome.committed ? 1 : 0);
    if (outcome.committed) {
      storage::AppendVarint(BitsOf(*outcome.committed) - BitsOf(id.begun), &page_);
    } else {
      storage::AppendBytes(outcome.why, &page_);
    }
    last_ = id;
    if (page_.size() >= kOutcomePageBytes) EndPage();
  }

  void EndPage() {
    if (!page_.empty()) batch_.PutState(group_, OutcomePageKey(last_), page_);
    page_.clear();
  }

 private:
  const GroupId group_;
  storage::ApplyBatch& batch_;
  std::string page_;
  TransactionId last_;
};

}  // namespace

absl::StatusOr<OutcomePage> DecodeOutcomePage(absl::string_view bytes) {
  storage::Decoder in(bytes);
  OutcomePage page;
  uint64_t begun = 0;
  do {
    begun += in.TakeVarint();
    const uint64_t gateway = in.TakeVarint();
    const TransactionId id{TimeOfBits(begun), NodeId(static_cast<uint32_t>(gateway)),
                           in.TakeVarint()};
    const uint8_t committed = in.TakeByte();
    if (gateway > std::numeric_limits<uint32_t>::max() || committed > 1 ||
        (!page.empty() && id <= page.back().first)) {
      return absl::DataLossError("a page of outcomes is malformed");
    }
    page.emplace_back(id, committed == 1 ? Outcome::Committed(TimeOfBits(begun + in.TakeVarint()))
                                         : Outcome::Aborted(std::string(in.TakeBytes())));
  } while (!in.at_end());
  RETURN_IF_ERROR(in.Finish("a page of outcomes"));
  return page;
}

absl::StatusOr<std::optional<Outcome>> FindInPage(absl::string_view bytes,
                                                  const TransactionId& id) {
  ASSIGN_OR_RETURN(OutcomePage page, DecodeOutcomePage(bytes));
  const auto found = std::ranges::lower_bound(page, id, {}, &OutcomePage::value_type::first);
  if (found == page.end() || found->first != id) return std::nullopt;
  return std::move(found->second);
}

void OutcomeRecords::Restore(const OutcomeMarks& marks) {
  newest_stored_ = marks.newest;
  listed_.clear();
}

absl::StatusOr<std::optional<Outcome>> OutcomeRecords::Find(storage::View* view,
                                                            const OutcomeMarks& marks,
                                                            const TransactionId& id) {
  ASSIGN_OR_RETURN(const std::optional<std::string> bytes, view->State(OutcomeKey(id)));
  if (bytes) {
    ASSIGN_OR_RETURN(Outcome outcome, DecodeOutcome(*bytes));
    return outcome;
  }
  if (id < marks.swept_before) return std::nullopt;
  ASSIGN_OR_RETURN(const std::vector<storage::StateEntry> pages,
                   view->ScanState(OutcomePageKeys(id), 1));
  if (pages.empty()) return std::nullopt;
  return FindInPage(pages.front().value, id);
}

absl::StatusOr<std::vector<TransactionId>> OutcomeRecords::ListForSweep(storage::View* view,
                                                                        const OutcomeMarks& marks,
                                                                        size_t count_max) {
  const TransactionId end{marks.forgotten_before, {}, 0};
  ASSIGN_OR_RETURN(const std::vector<storage::StateEntry> entries,
                   view->ScanState(OutcomeKeys(marks.swept_before, end), count_max));
  std::vector<TransactionId> ids;
  for (const storage::StateEntry& entry : entries) {
    ASSIGN_OR_RETURN(ids.emplace_back(), IdOfKey(entry.key));
  }
  RETURN_IF_ERROR(ListPaged(view, marks.swept_before, end, count_max, &ids));
  std::ranges::sort(ids);
  ids.resize(std::min(ids.size(), count_max));
  return ids;
}

absl::Status OutcomeRecords::ListPaged(storage::View* view, const TransactionId& from,
                                       const TransactionId& before, size_t count,
                                       std::vector<TransactionId>* ids) {
  const size_t enough = ids->size() + count;
  for (KeyRange keys = OutcomePageKeys(from); ids->size() < enough;) {
    ASSIGN_OR_RETURN(const std::vector<storage::StateEntry> pages,
                     view->ScanState(keys, kPagesReadAtOnce));
    if (pages.empty()) break;
    for (const storage::StateEntry& stored : pages) {
      ASSIGN_OR_RETURN(const OutcomePage page, DecodeOutcomePage(stored.value));
      for (const auto& [id, outcome] : page) {
        if (id >= before) return absl::OkStatus();
        if (id < from) continue;
        ids->push_back(id);
        listed_.emplace(id, id == page.back().first);
      }
    }
    keys.start = storage::KeyAfter(pages.back().key);
  }
  return absl::OkStatus();
}

void OutcomeRecords::Checkpoint(const Outcomes& outcomes, storage::ApplyBatch* batch) {
  std::vector<TransactionId> ids = outcomes.unwritten();
  std::ranges::sort(ids);
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  const bool may_page = may_page_ && may_page_();
  OutcomePageWriter pages(group_, batch);
  for (const TransactionId& id : ids) {
    const Outcome* const outcome = outcomes.Find(id).outcome;
    if (outcome == nullptr) {
      Delete(id, batch);
    } else if (may_page && id > newest_stored_ && !outcomes.waiting().contains(id)) {
      pages.Add(id, *outcome);
    } else {
      batch->PutState(group_, OutcomeKey(id), EncodeOutcome(*outcome));
    }
  }
  pages.EndPage();
  Restore(outcomes.marks());
}

void OutcomeRecords::Delete(const TransactionId& id, storage::ApplyBatch* batch) const {
  const auto paged = listed_.find(id);
  if (paged == listed_.end()) {
    batch->DeleteState(group_, OutcomeKey(id));
  } else if (paged->second) {
    batch->DeleteState(group_, OutcomePageKey(id));
  }
}

}  // namespace txn
