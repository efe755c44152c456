#include "txn/shard/vacant_state.h"

#include <cstdint>
#include <limits>
#include <string>

#include "runtime/base/status_macros.h"
#include "storage/store/stored_key.h"
#include "txn/shard/shard_records.h"
#include "txn/shard/wire.h"

namespace txn {

absl::StatusOr<std::vector<KeyRange>> FindVacantState(storage::Salvage* store, GroupId group) {
  // The fence itself carries no information, so it may be lost too. So may the journal's entries,
  // which follow the parts: their reader notices a gap.
  const KeyRange parts = storage::StoredState(group, {Key(kPartsFenceKey), Key(kJournalHeadKey)});
  std::vector<KeyRange> vacant = {parts};
  const auto cut_out = [&](const std::string& stored, absl::string_view value) -> absl::Status {
    ASSIGN_OR_RETURN(const Key key, storage::KeyOfStateKey(stored));
    ASSIGN_OR_RETURN(const TransactionId id, IdOfKey(key));
    ASSIGN_OR_RETURN(const auto summary, wire::Parse<wire::proto::StagedRecord>(value));
    const KeyRange live = storage::StoredState(
        group, {PartKey(id, summary.next()), PartKey(id, std::numeric_limits<uint64_t>::max())});
    vacant.back().end = live.start;
    vacant.push_back({live.end, parts.end});
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(store->ForEach(storage::StoredState(group, StagedKeys()), cut_out));
  return vacant;
}

}  // namespace txn
