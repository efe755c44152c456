#include "sql/engine/frame/transaction/route.h"

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/local_reads.h"

namespace sql {
namespace {

absl::Status RunsElsewhere() { return absl::AbortedError("the statement runs on another node"); }

// Whether the place of the key's leader matters for the statement.
bool NeedsLeader(const SqlTransaction& transaction, const txn::Key& key, bool writes) {
  const TableId table = TableOfKey(key);
  if (table.value() < kFirstTableId) return key == SystemPrefix(SystemRows::kCatalogVersion);
  return writes || !HasLocalReads(transaction.committed_catalog(), table);
}

}  // namespace

absl::Status Route::NoteKeys(const SqlTransaction& transaction, absl::Span<const txn::Key> keys,
                             bool writes) {
  if (destination_ || declined()) return RunsElsewhere();
  if (state_ == State::kSettled || looked_back_) return absl::OkStatus();
  std::optional<Forwarder::Leader> first;
  for (const txn::Key& key : keys) {
    if (!NeedsLeader(transaction, key, writes)) continue;
    const std::optional<Forwarder::Leader> leader = forwarder_.LeaderOf(key);
    const absl::string_view region = leader ? forwarder_.RegionOf(leader->node) : "";
    if (home_) {
      looked_back_ = looked_back_ || (!region.empty() && region == forwarder_.RegionOf(*home_));
      continue;
    }
    state_ = State::kSettled;
    if (!leader && !has_asked_ && !transaction.read_only()) {
      destination_ = {.leader = {}, .writes = true, .unknown = key};
      return RunsElsewhere();
    }
    if (!first) first = leader;
    if (region.empty() || region != forwarder_.RegionOf(first->node)) return absl::OkStatus();
  }
  // The only read of a snapshot takes one trip anyway.
  if (!first || forwarder_.RegionOf(first->node) == forwarder_.RegionOf(forwarder_.self()) ||
      forwarder_.Avoids(first->node) ||
      (transaction.is_snapshot() && transaction.expects_one_read())) {
    return absl::OkStatus();
  }
  destination_ = {.leader = *first, .writes = !transaction.read_only()};
  return RunsElsewhere();
}

absl::Status Route::StayHome() {
  if (state_ == State::kOpen) state_ = home_ ? State::kDeclined : State::kSettled;
  return destination_ || declined() ? RunsElsewhere() : absl::OkStatus();
}

absl::Status Route::BeforeCommit(std::optional<txn::TransactionId> id) {
  if (!home_) return StayHome();
  // TX-FORWARD: a guest commits only under an id that the session's node knows.
  if (id && (!delegation_ || *id != delegation_->id)) state_ = State::kDeclined;
  if (!declined()) before_commit_();
  if (declined()) return RunsElsewhere();
  state_ = State::kSettled;
  return absl::OkStatus();
}

void Route::BeginAttempt(std::optional<txn::Delegation> delegation) {
  delegation_ = delegation;
  state_ = State::kOpen;
}

std::string Route::Describe() const {
  const auto name = [this](runtime::NodeId node) {
    const absl::string_view region = forwarder_.RegionOf(node);
    return absl::StrCat("node ", node.value(),
                        region.empty() ? "" : absl::StrCat(" (", region, ")"));
  };
  return absl::StrCat("from ", name(home_.value_or(forwarder_.self())), " to ",
                      name(forwarder_.self()));
}

}  // namespace sql
