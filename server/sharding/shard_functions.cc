#include "server/sharding/shard_functions.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "shardmaster/kernel/by_hand.h"
#include "shardmaster/kernel/decide.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/layout/buckets.h"
#include "sql/engine/define/placements/storage_parameters.h"
#include "sql/engine/rows/key_names.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"

namespace server {

using runtime::NodeId;
using runtime::Task;
using shardmaster::MasterRows;
using storage::GroupId;

namespace {

// How long to wait for a leader. A shard is normally leaderless for at most one lease.
constexpr runtime::Duration kLeaderMax = std::chrono::seconds(10);
constexpr runtime::Duration kLookAgain = std::chrono::milliseconds(100);
// How long to wait for a change of the shard that explains a refused order.
constexpr runtime::Duration kChangeMax = std::chrono::seconds(1);
// How often an order may be refused: in all, and while its shard stays as it is.
constexpr int kRefusalsMax = 30;
constexpr int kSameRefusalsMax = 3;
constexpr runtime::Duration kHoldMax = std::chrono::seconds(2);
// The minimum must exceed the few seconds that a restart takes.
constexpr runtime::Duration kReplaceAfterMin = std::chrono::seconds(10);
constexpr runtime::Duration kReplaceAfterMax = std::chrono::days(30);

absl::Status Reject(const std::string& why) {
  return sql::SqlError(sql::sqlstate::kInvalidParameter, why);
}

// Converts an error from a lower layer to an SQL error.
absl::Status ToSql(const absl::Status& status) {
  if (status.ok()) return status;
  const std::string message(status.message());
  if (absl::IsInvalidArgument(status)) return Reject(message);
  return sql::SqlError(sql::sqlstate::kNotInPrerequisiteState, message);
}

// Whether to retry: the shard has no leader yet and the deadline has not passed.
bool MayChange(const absl::Status& found, runtime::MonotonicTime end) {
  return absl::IsUnavailable(found) && runtime::Executor::Current().Now() < end;
}

// Whether the shard has refused an order. After another error, the order may still take effect.
bool HadNoEffect(const absl::Status& done) {
  return absl::IsFailedPrecondition(done) || absl::IsAborted(done);
}

absl::StatusOr<uint32_t> ReadNumber(const std::string& text, const char* what) {
  uint32_t number = 0;
  if (absl::SimpleAtoi(text, &number) && number > 0) return number;
  return Reject(absl::StrCat(what, " must be a positive integer, not \"", text, "\""));
}

absl::StatusOr<NodeId> ReadNode(const std::string& text) {
  ASSIGN_OR_RETURN(const uint32_t number, ReadNumber(text, "a node"));
  return NodeId(number);
}

absl::StatusOr<GroupId> ReadShard(const std::string& text) {
  ASSIGN_OR_RETURN(const uint32_t number, ReadNumber(text, "a shard"));
  return GroupId(number);
}

// Parses primary key values into a shard boundary: "1000", or "(1000, 'x')" for several columns.
absl::StatusOr<storage::Key> ReadKey(const sql::Catalog& catalog, absl::string_view name,
                                     const std::string& values) {
  const sql::Table* table = catalog.FindTable("", std::string(name));
  if (table == nullptr) {
    const size_t dot = name.find('.');
    const bool qualified = dot != absl::string_view::npos;
    table = catalog.FindTable(std::string(qualified ? name.substr(0, dot) : "public"),
                              std::string(qualified ? name.substr(dot + 1) : name));
  }
  if (table == nullptr || table->kind != sql::Table::Kind::kStored) {
    return sql::SqlError(sql::sqlstate::kUndefinedTable,
                         absl::StrCat("relation \"", name, "\" does not exist"));
  }
  if (table->interleave_in) {
    const std::string& parent = catalog.FindTable(*table->interleave_in)->name;
    return Reject(absl::StrCat("rows of \"", name, "\" are interleaved in \"", parent,
                               "\": split that table"));
  }
  if (table->columns[table->primary().columns[0].column].hidden) {
    return Reject(absl::StrCat("\"", name, "\" has no primary key to split it at"));
  }
  if (sql::BucketsOf(table->primary()) > 0)
    return sql::NotSupported("a split point in a primary key with buckets");
  sql::Table cut = *table;
  cut.split_at = absl::StartsWith(values, "(")
                     ? values
                     : absl::StrCat("('", absl::StrReplaceAll(values, {{"'", "''"}}), "')");
  const absl::StatusOr<std::vector<storage::KeyRange>> ranges = sql::SplitRanges(catalog, cut);
  if (!ranges.ok() || ranges->size() != 2) {
    return Reject(absl::StrCat("\"", values, "\" is not a value of the primary key of \"", name,
                               "\": write 1000, or (1000, 'x') for several columns"));
  }
  return ranges->back().start;
}

}  // namespace

// --- Orders ---

Task<absl::StatusOr<ShardFunctions::Planned>> ShardFunctions::Plan(Planner planner) {
  const runtime::MonotonicTime end = runtime::Executor::Current().Now() + kLeaderMax;
  while (true) {
    const Picture picture = co_await master_.TakePicture();
    absl::StatusOr<Order> order = planner(picture);
    if (order.ok()) {
      const auto shard = std::ranges::find(picture.shards, order->group, &Picture::Shard::group);
      co_return Planned{*std::move(order), shard->leader, std::move(planner)};
    }
    if (!MayChange(order.status(), end)) co_return ToSql(order.status());
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kLookAgain));
  }
}

absl::Status ShardFunctions::CheckKnown(GroupId group) const {
  if (master_.Knows(group)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("there is no shard ", group.value(),
                                                 "; SELECT * FROM isochron.shards lists them"));
}

Task<absl::Status> ShardFunctions::Check(Checker checker) {
  const runtime::MonotonicTime end = runtime::Executor::Current().Now() + kLeaderMax;
  while (true) {
    CO_ASSIGN_OR_RETURN(const Picture picture, co_await master_.TakeWholePicture());
    const absl::Status checked = checker(picture);
    if (!MayChange(checked, end)) co_return ToSql(checked);
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kLookAgain));
  }
}

Task<absl::StatusOr<bool>> ShardFunctions::PlanAgain(Planned* planned) {
  const runtime::MonotonicTime end = runtime::Now() + kChangeMax;
  while (runtime::Now() < end) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kLookAgain));
    CO_ASSIGN_OR_RETURN(Planned next, co_await Plan(planned->planner));
    if (next.order == planned->order && next.leader == planned->leader) continue;
    *planned = std::move(next);
    co_return true;
  }
  co_return false;
}

Task<absl::StatusOr<shardmaster::Order>> ShardFunctions::Give(Planned planned) {
  absl::Status done = co_await master_.Give(planned.order, planned.leader);
  for (int refusals = 1, same = 1; HadNoEffect(done) && refusals < kRefusalsMax; ++refusals) {
    CO_ASSIGN_OR_RETURN(const bool changed, co_await PlanAgain(&planned));
    same = changed ? 1 : same + 1;
    if (same > kSameRefusalsMax) break;
    done = co_await master_.Give(planned.order, planned.leader);
  }
  if (done.ok()) co_return planned.order;
  if (!absl::IsUnavailable(done) && !absl::IsDeadlineExceeded(done)) co_return ToSql(done);
  co_return ToSql(absl::UnknownError(
      absl::StrCat(done.message(), "; isochron.shards shows whether the change took effect")));
}

Task<absl::Status> ShardFunctions::SetCut(storage::Key key, bool wanted) {
  co_return co_await master_.rows().ChangeWishes([&key, wanted](MasterRows::Wishes* wishes) {
    auto* const cuts = wishes->mutable_cuts();
    cuts->erase(std::remove(cuts->begin(), cuts->end(), key), cuts->end());
    if (wanted) *cuts->Add() = key;
    return absl::OkStatus();
  });
}

Task<ShardFunctions::Lines> ShardFunctions::SplitAt(Arguments arguments,
                                                    const sql::Catalog* catalog) {
  CO_ASSIGN_OR_RETURN(const storage::Key key, ReadKey(*catalog, arguments[0], arguments[1]));
  CO_ASSIGN_OR_RETURN(const Planned planned, co_await Plan([key](const Picture& picture) {
                        return shardmaster::SplitAt(picture, key);
                      }));
  // Pin the boundary first, so that the master does not undo the split with a merge.
  CO_RETURN_IF_ERROR(co_await SetCut(key, /*wanted=*/true));
  const absl::StatusOr<Order> done = co_await Give(planned);
  if (!done.ok()) {
    // The pin stays if the boundary may be there, as when another session has asked for it too.
    const Picture after = co_await master_.TakePicture();
    if (shardmaster::SplitAt(after, key).ok())
      (co_await SetCut(key, /*wanted=*/false)).IgnoreError();
    co_return done.status();
  }
  co_return Arguments{absl::StrCat("shard ", done->group.value(), " ends there now")};
}

Task<ShardFunctions::Lines> ShardFunctions::MergeAt(Arguments arguments,
                                                    const sql::Catalog* catalog) {
  CO_ASSIGN_OR_RETURN(const storage::Key key, ReadKey(*catalog, arguments[0], arguments[1]));
  CO_ASSIGN_OR_RETURN(const Planned planned, co_await Plan([key](const Picture& picture) {
                        return shardmaster::MergeAt(picture, key);
                      }));
  CO_ASSIGN_OR_RETURN(const Order done, co_await Give(planned));
  // The merge has happened. A cut that stays on record splits nothing, so this is no failure.
  (co_await SetCut(key, /*wanted=*/false)).IgnoreError();
  if (done.kind == Order::Kind::kUnite) {
    co_return Arguments{absl::StrCat("shard ", done.group.value(), " has one range there now")};
  }
  co_return Arguments{absl::StrCat("shard ", done.group.value(), " has the rows of shard ",
                                   done.other.value(), ", too")};
}

Task<ShardFunctions::Lines> ShardFunctions::TransferLeader(Arguments arguments,
                                                           const sql::Catalog*) {
  CO_ASSIGN_OR_RETURN(const GroupId group, ReadShard(arguments[0]));
  CO_ASSIGN_OR_RETURN(const NodeId node, ReadNode(arguments[1]));
  CO_ASSIGN_OR_RETURN(
      const Planned planned,
      co_await Plan([this, group, node](const Picture& picture) -> absl::StatusOr<Order> {
        RETURN_IF_ERROR(CheckKnown(group));
        return shardmaster::TransferLeader(picture, group, node);
      }));
  // The hand-over does not need the first shard, and may be what that shard needs.
  (co_await runtime::WithTimeout(kHoldMax, master_.Hold(group))).IgnoreError();
  if (const absl::Status done = (co_await Give(planned)).status(); !done.ok()) {
    // The master or another session may have asked for the same hand-over.
    const Picture after = co_await master_.TakePicture();
    const auto shard = std::ranges::find(after.shards, group, &Picture::Shard::group);
    if (shard == after.shards.end() || shard->leader != node) co_return done;
  }
  co_return Arguments{absl::StrCat("node ", node.value(), " leads shard ", group.value())};
}

Task<ShardFunctions::Lines> ShardFunctions::ChangeLoop(Arguments arguments, const sql::Catalog*) {
  CO_ASSIGN_OR_RETURN(const GroupId group, ReadShard(arguments[0]));
  int loop = 0;
  if (!absl::SimpleAtoi(arguments[1], &loop)) {
    co_return Reject(absl::StrCat("a loop must be an integer, not \"", arguments[1], "\""));
  }
  const Planner planner = [this, group, loop](const Picture& picture) -> absl::StatusOr<Order> {
    RETURN_IF_ERROR(CheckKnown(group));
    return shardmaster::ChangeLoop(picture, group, loop);
  };
  CO_ASSIGN_OR_RETURN(const Planned planned, co_await Plan(planner));
  CO_RETURN_IF_ERROR(co_await master_.Hold(group));
  const absl::Status done = co_await master_.Give(planned.order, planned.leader);
  if (!absl::IsDeadlineExceeded(done)) CO_RETURN_IF_ERROR(ToSql(done));
  co_return Arguments{absl::StrCat("shard ", group.value(),
                                   done.ok() ? " is on" : " is still moving to", " loop ", loop)};
}

// --- Stored requests ---

Task<ShardFunctions::Lines> ShardFunctions::MoveReplica(Arguments arguments, const sql::Catalog*) {
  CO_ASSIGN_OR_RETURN(const GroupId group, ReadShard(arguments[0]));
  CO_ASSIGN_OR_RETURN(const NodeId from, ReadNode(arguments[1]));
  CO_ASSIGN_OR_RETURN(const NodeId to, ReadNode(arguments[2]));
  CO_RETURN_IF_ERROR(co_await Check([=, this](const Picture& picture) {
    RETURN_IF_ERROR(CheckKnown(group));
    return CheckMove(picture, {group, from, to});
  }));
  CO_RETURN_IF_ERROR(co_await master_.rows().ChangeWishes([=](MasterRows::Wishes* wishes) {
    auto* const moves = wishes->mutable_moves();
    // A new move replaces any earlier one for the same shard.
    moves->erase(
        std::remove_if(moves->begin(), moves->end(),
                       [group](const auto& move) { return move.group() == group.value(); }),
        moves->end());
    auto* const move = moves->Add();
    move->set_group(group.value());
    move->set_from(from.value());
    move->set_to(to.value());
    return absl::OkStatus();
  }));
  co_return Arguments{absl::StrCat("the replica of shard ", group.value(), " goes from node ",
                                   from.value(), " to node ", to.value(),
                                   ": isochron.operations shows how far it is")};
}

Task<ShardFunctions::Lines> ShardFunctions::Drain(Arguments arguments, const sql::Catalog*) {
  CO_ASSIGN_OR_RETURN(const NodeId node, ReadNode(arguments[0]));
  CO_RETURN_IF_ERROR(
      co_await Check([node](const Picture& picture) { return CheckDrain(picture, node); }));
  CO_RETURN_IF_ERROR(co_await master_.rows().ChangeWishes([node](MasterRows::Wishes* wishes) {
    const auto& drained = wishes->drained();
    if (std::find(drained.begin(), drained.end(), node.value()) == drained.end()) {
      wishes->add_drained(node.value());
    }
    return absl::OkStatus();
  }));
  co_return Arguments{absl::StrCat("node ", node.value(),
                                   " gives all replicas away: it can be stopped when "
                                   "isochron.nodes shows none there")};
}

Task<ShardFunctions::Lines> ShardFunctions::Undrain(Arguments arguments, const sql::Catalog*) {
  CO_ASSIGN_OR_RETURN(const NodeId node, ReadNode(arguments[0]));
  CO_RETURN_IF_ERROR(
      co_await master_.rows().ChangeWishes([node](MasterRows::Wishes* wishes) -> absl::Status {
        auto* const drained = wishes->mutable_drained();
        const auto found = std::find(drained->begin(), drained->end(), node.value());
        if (found == drained->end()) {
          return Reject(absl::StrCat("node ", node.value(), " is not drained"));
        }
        drained->erase(found);
        return absl::OkStatus();
      }));
  co_return Arguments{absl::StrCat("node ", node.value(), " takes replicas again")};
}

Task<ShardFunctions::Lines> ShardFunctions::RemoveNode(Arguments arguments, const sql::Catalog*) {
  CO_ASSIGN_OR_RETURN(const NodeId node, ReadNode(arguments[0]));
  const Picture picture = co_await master_.TakePicture();
  CO_RETURN_IF_ERROR(ToSql(CheckRemoveNode(picture, node)));
  CO_RETURN_IF_ERROR(co_await master_.RemoveNode(node));
  co_return Arguments{absl::StrCat("node ", node.value(), " is no part of the cluster any more")};
}

Task<ShardFunctions::Lines> ShardFunctions::ReplaceAfter(Arguments arguments, const sql::Catalog*) {
  CO_ASSIGN_OR_RETURN(const sql::Datum read,
                      sql::FromText({.id = sql::TypeId::kInterval}, arguments[0], {}));
  const sql::Interval& interval = read.interval();
  const runtime::Duration length =
      std::chrono::microseconds(interval.microseconds) + std::chrono::days(interval.days);
  if (interval.months != 0 || length < kReplaceAfterMin || length > kReplaceAfterMax) {
    co_return Reject(
        absl::StrCat("nodes are replaced after 10 seconds to 30 days, not after ", arguments[0]));
  }
  CO_RETURN_IF_ERROR(co_await master_.rows().ChangeWishes([length](MasterRows::Wishes* wishes) {
    wishes->set_replace_after(length.count());
    return absl::OkStatus();
  }));
  co_return Arguments{
      absl::StrCat("replicas of a node are made elsewhere when it has been silent for ",
                   runtime::FormatDuration(length))};
}

Task<ShardFunctions::Lines> ShardFunctions::SetReplicas(Arguments arguments, const sql::Catalog*) {
  CO_ASSIGN_OR_RETURN(const uint32_t count, ReadNumber(arguments[0], "the number of replicas"));
  CO_RETURN_IF_ERROR(co_await Check(
      [count](const Picture& picture) { return CheckRules(picture, {.replicas = count}); }));
  CO_RETURN_IF_ERROR(co_await master_.rows().ChangeWishes([count](MasterRows::Wishes* wishes) {
    wishes->set_replicas(count);
    return absl::OkStatus();
  }));
  co_return Arguments{absl::StrCat("shards get ", count, " replicas")};
}

Task<absl::Status> ShardFunctions::CheckNodesFor(sql::NamedPlacement placement) {
  co_return co_await Check(
      [&placement](const Picture& picture) { return CheckPlacement(picture, placement); });
}

Task<ShardFunctions::Lines> ShardFunctions::PlanRebalance(Arguments, const sql::Catalog* catalog) {
  CO_ASSIGN_OR_RETURN(const Picture picture, co_await master_.TakeWholePicture());
  Arguments lines;
  for (const Order& order : Decide(picture)) {
    lines.push_back(
        absl::StrCat(ToText(order, sql::NameKey(*catalog, order.at)), ", because ", order.reason));
  }
  if (lines.empty()) lines.emplace_back("nothing: no change is needed");
  co_return lines;
}

}  // namespace server
