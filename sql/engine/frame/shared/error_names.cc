#include "sql/engine/frame/shared/error_names.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "runtime/tasks/deadline.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/shared/cluster_sessions.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/rows/key_names.h"
#include "sql/engine/types/error.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/read_write/read_write.h"
#include "txn/gateway/session_errors.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/kernel/lock_mode.h"

namespace sql {

using runtime::Task;

namespace {

// The error waits for the lookup, and so do the locks that its transaction still has.
constexpr runtime::Duration kBlockerLookupMax = std::chrono::milliseconds(250);
// Nothing waits for this one.
constexpr runtime::Duration kWaitLookupMax = std::chrono::seconds(2);

bool MaySeeOthers(FailingSession session) {
  const std::shared_ptr<const Catalog>& stored = *session.catalog;
  return stored == nullptr || !stored->enforces_rights() ||
         Rights(session.facts->catalog()).HasRightsOf(kReadAllStatsRole);
}

bool IsFromSql(const absl::Status& error) {
  bool found = false;
  error.ForEachPayload([&found](absl::string_view type, const absl::Cord&) {
    found = found || absl::StartsWith(type, "isochron.sql.");
  });
  return found;
}

// Names the tables of the first few ranges of a shard. `shard` spans them all.
std::string NameTablesOf(const txn::ShardLocation& shard, const Catalog& catalog,
                         const txn::ShardMap& map) {
  constexpr size_t kRangesMax = 3;
  std::vector<storage::KeyRange> own;
  for (storage::KeyRange& range : txn::CutAtShards(map, {shard.range})) {
    const std::optional<txn::ShardLocation> owner = map.Find(range.start);
    if (!owner || owner->group != shard.group) continue;
    if (!own.empty() && own.back().end == range.start) {
      own.back().end = std::move(range.end);
    } else {
      own.push_back(std::move(range));
    }
  }
  if (own.size() < 2) return NameTablesIn(catalog, shard.range);
  std::string names = NameTablesIn(catalog, own.front());
  for (size_t i = 1; i < std::min(own.size(), kRangesMax); ++i)
    absl::StrAppend(&names, ", ", NameTablesIn(catalog, own[i]));
  return own.size() > kRangesMax ? names + ", and more" : names;
}

// Adds the tables of each shard after its first mention. Raw keys are in double quotes.
std::string NameShardsIn(absl::string_view sentence, const Catalog& catalog,
                         const txn::ShardMap& map) {
  std::vector<std::string> words = absl::StrSplit(sentence, ' ');
  std::set<uint64_t> named;
  bool in_key = false;
  for (size_t i = 1; i < words.size(); ++i) {
    if (std::ranges::count(words[i], '"') % 2 == 1) in_key = !in_key;
    const size_t digits = std::min(words[i].find_first_not_of("0123456789"), words[i].size());
    uint64_t number = 0;
    if (in_key || (words[i - 1] != "group" && words[i - 1] != "shard") ||
        !absl::SimpleAtoi(words[i].substr(0, digits), &number) || !named.insert(number).second)
      continue;
    if (const std::optional<txn::ShardLocation> shard = map.FindGroup(storage::GroupId(number)))
      words[i].insert(digits, absl::StrCat(" (", NameTablesOf(*shard, catalog, map), ")"));
  }
  return absl::StrJoin(words, " ");
}

// A conflict's explanation names the loser first, and the other transaction next.
std::optional<txn::TransactionId> BlockerIn(absl::string_view sentence) {
  std::optional<txn::TransactionId> loser;
  for (const absl::string_view word : absl::StrSplit(sentence, absl::ByAnyChar(" ,:"))) {
    if (std::ranges::count(word, '-') != 2) continue;
    const absl::StatusOr<txn::TransactionId> id = txn::ParseTransactionId(word);
    if (!id.ok() || txn::ToText(*id) != word) continue;
    if (loser && *id != *loser) return *id;
    loser = *id;
  }
  return std::nullopt;
}

// Reads a view of schema isochron. Returns no rows if that fails.
Task<std::vector<Row>> SelectSoon(std::string view, std::vector<std::string> columns,
                                  ChosenRows chosen, FailingSession session,
                                  runtime::Duration limit) {
  // The view uses the catalog, which a running statement may replace meanwhile.
  const std::shared_ptr<const Catalog> kept = *session.catalog;
  if (kept == nullptr) co_return std::vector<Row>();
  absl::StatusOr<std::vector<Row>> rows = co_await runtime::WithTimeout(
      limit,
      SelectFromCluster(std::move(view), std::move(columns), session.facts, std::move(chosen)));
  co_return std::move(rows).value_or(std::vector<Row>());
}

std::string OwnerSentence(const txn::TransactionId& id, const SessionRecord& session) {
  return absl::StrCat("\nTransaction ", txn::ToText(id), " belongs to ",
                      DescribeSession(session, id.gateway));
}

// Returns the transaction's session, if it has one. Only what DescribeSession() needs is set.
Task<std::optional<SessionRecord>> FindOwner(txn::TransactionId id, FailingSession session,
                                             runtime::Duration limit) {
  if (id.gateway == session.database->world().node()) {
    std::vector<SessionRecord> owners = co_await session.database->shared().SessionsWhere(
        [id](const SessionRecord& other) { return other.transaction == id; });
    if (owners.empty()) co_return std::nullopt;
    co_return std::move(owners.front());
  }
  std::vector<std::string> columns = {"user_name", "session", "state", "query"};
  ChosenRows chosen{.column = "transaction", .keys = {Datum(txn::ToText(id))}};
  const std::vector<Row> rows =
      co_await SelectSoon("sessions", std::move(columns), std::move(chosen), session, limit);
  if (rows.empty()) co_return std::nullopt;
  const Row& row = rows.front();
  co_return SessionRecord{.process_id = static_cast<int32_t>(row[1].integer()),
                          .user = row[0].text(),
                          .state = row[2].text(),
                          .query = row[3].text()};
}

// Returns the shards that the transaction has asked for locks, or none if it runs elsewhere.
std::vector<storage::GroupId> ShardsAskedBy(const txn::TransactionId& id,
                                            const txn::Gateway& gateway) {
  std::vector<storage::GroupId> shards;
  const auto& open = gateway.core().transactions();
  if (const auto found = open.find(id); found != open.end()) {
    for (const auto& [group, known] : found->second->ledger().groups()) shards.push_back(group);
  }
  return shards;
}

// Whether the transaction holds read locks in the shard, and no exclusive lock on these keys.
Task<bool> HasOnlyRead(std::string holder, int64_t shard, std::string keys,
                       FailingSession session) {
  bool reads = false;
  std::vector<std::string> columns = {"shard", "granted", "mode", "key"};
  ChosenRows chosen{.column = "transaction",
                    .keys = {Datum(std::move(holder))},
                    .shards = {storage::GroupId(static_cast<uint64_t>(shard))}};
  for (const Row& row : co_await SelectSoon("locks", std::move(columns), std::move(chosen), session,
                                            kWaitLookupMax)) {
    if (row[0].integer() != shard || !row[1].boolean()) continue;
    const auto is = [&row](txn::LockMode mode) { return row[2].text() == txn::LockModeName(mode); };
    if (is(txn::LockMode::kExclusive) && row[3].text() == keys) co_return false;
    reads = reads || is(txn::LockMode::kShared) || is(txn::LockMode::kUpdate);
  }
  co_return reads;
}

}  // namespace

std::string DescribeSession(const SessionRecord& session, runtime::NodeId node) {
  return absl::StrCat(
      "user \"", session.user, "\", in session ", session.process_id, " on node ", node.value(),
      ". ", session.state == "active" ? "It is running: " : "It is idle after: ", session.query);
}

absl::Status WithTableNames(absl::Status error, FailingSession session) {
  if (error.ok() || IsFromSql(error) || *session.catalog == nullptr) return error;
  const Catalog& catalog = **session.catalog;
  const bool sees_others = MaySeeOthers(session);
  if (txn::IsDeadlock(error)) {
    // The lines after the first quote statements, which must stay as they are.
    const absl::string_view cycle = error.message().substr(0, error.message().find('\n'));
    return txn::DeadlockError(
        absl::StrCat(NameKeysIn(catalog, cycle, /*with_values=*/sees_others),
                     sees_others ? error.message().substr(cycle.size()) : ""));
  }
  const txn::ShardMap& map = session.database->gateway().map();
  // An operator who passed a bad shard number to a function gets an answer about that number.
  const std::string sentence = absl::IsInvalidArgument(error)
                                   ? std::string(error.message())
                                   : NameShardsIn(error.message(), catalog, map);
  const std::string named = NameKeysIn(catalog, sentence, /*with_values=*/sees_others);
  return txn::IsOverload(error) ? txn::OverloadError(named) : absl::Status(error.code(), named);
}

Task<absl::Status> WithBlocker(absl::Status error, FailingSession session) {
  if (!absl::IsAborted(error) || txn::IsDeadlock(error) || !txn::ExplainsConflict(error.message()))
    co_return error;
  const std::optional<txn::TransactionId> blocker = BlockerIn(error.message());
  if (!blocker || !MaySeeOthers(session) || !session.database->MayLookUpBlocker()) co_return error;
  const std::optional<SessionRecord> owner =
      co_await FindOwner(*blocker, session, kBlockerLookupMax);
  if (!owner) co_return error;
  ErrorReport report = ReportOf(error);
  report.detail += OwnerSentence(*blocker, *owner);
  co_return SqlError(std::move(report));
}

Task<DescribedWait> DescribeLockWait(FailingSession session) {
  DescribedWait wait;
  if (!session.record->transaction || !session.database->MayLookUpBlocker()) co_return wait;
  const txn::TransactionId waiter = *session.record->transaction;
  std::vector<std::string> columns = {"holder", "key", "shard"};
  ChosenRows chosen{.column = "waiter",
                    .keys = {Datum(txn::ToText(waiter))},
                    .shards = ShardsAskedBy(waiter, session.database->gateway())};
  const std::vector<Row> rows = co_await SelectSoon("lock_waits", std::move(columns),
                                                    std::move(chosen), session, kWaitLookupMax);
  if (rows.empty()) co_return wait;
  const Row& row = rows.front();
  const absl::StatusOr<txn::TransactionId> holder = txn::ParseTransactionId(row[0].text());
  if (!holder.ok()) co_return wait;
  const std::optional<SessionRecord> owner = co_await FindOwner(*holder, session, kWaitLookupMax);
  if (MaySeeOthers(session)) {
    wait.detail =
        absl::StrCat("The statement waited for transaction ", row[0].text(), ", for a lock on ",
                     row[1].text(), ".", owner ? OwnerSentence(*holder, *owner) : "");
  }
  if (owner && owner->state != "active") {
    wait.for_idle_reader =
        co_await HasOnlyRead(row[0].text(), row[2].integer(), row[1].text(), session);
  }
  co_return wait;
}

}  // namespace sql
