#include "sql/services/check/replica_check.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "paxos/verifier.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/rows/key_names.h"
#include "sql/engine/types/error.h"
#include "storage/store/guards/mend_level.h"
#include "txn/gateway/session_errors.h"
#include "txn/shard/refusal.h"

namespace sql::check {

using runtime::NodeId;
using runtime::Task;

namespace {

// A replica gets this long to catch up, or to finish a move or a split.
constexpr runtime::Duration kPatience = std::chrono::seconds(10);
constexpr runtime::Duration kPause = std::chrono::milliseconds(200);

std::string NameOfShard(const txn::ShardLocation& shard) {
  return absl::StrCat("shard ", shard.group.value());
}

}  // namespace

Task<absl::StatusOr<bool>> ReplicaCheck::Step(ObjectId id) {
  pb::Position& position = *progress_.mutable_position();
  txn::KeyRange range = TableRange(id);
  if (!position.next().empty()) range.start = position.next();
  const runtime::MonotonicTime deadline = runtime::Now() + kPatience;
  const Object* const owner = catalog_.Find(id);
  CO_ASSIGN_OR_RETURN(Answers answers, co_await Ask(owner, range));
  while (!answers.failures.empty() && runtime::Now() < deadline) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kPause));
    // An ordinary read brings the map up to date.
    const std::unique_ptr<txn::ReadOnly> reads =
        gateway_.BeginReadOnly(txn::ReadBound::At(runtime::Timestamp(progress_.at())));
    CO_RETURN_IF_ERROR((co_await reads->Get({range.start})).status());
    CO_ASSIGN_OR_RETURN(answers, co_await Ask(owner, range));
  }
  GiveUp(owner, answers);
  Compare(owner, answers);
  position.set_next(answers.end);
  co_return answers.end == range.end;
}

Task<absl::StatusOr<ReplicaCheck::Answers>> ReplicaCheck::Ask(const Object* owner,
                                                              txn::KeyRange range) {
  const std::optional<txn::ShardLocation> shard = gateway_.map().Find(range.start);
  if (!shard) co_return txn::ReadError(txn::NoShard(range));
  const txn::ScanQuery query{.range = txn::Intersection(range, shard->range)};
  Answers answers{.shard = *shard, .end = query.range.end};
  for (const NodeId node : shard->nodes) {
    if (unreadable_.contains({shard->group, node}) ||
        std::ranges::count(progress_.silent_nodes(), node.value()) > 0) {
      continue;
    }
    absl::StatusOr<txn::ScanPage> page = co_await gateway_.ScanReplica(
        node, shard->group, runtime::Timestamp(progress_.at()), query);
    CO_RETURN_IF_ERROR(co_await runtime::Yield());  // A cancellation is no fault of the replica.
    if (absl::IsOutOfRange(page.status())) co_return txn::ReadError(page.status());
    if (page.ok() || txn::RefusalOf(page.status())) {
      const absl::Status verified = co_await VerifyFiles(owner, node, shard->group, query.range);
      if (page.ok() && !verified.ok()) {
        page = txn::Refuse(txn::Refusal::Kind::kNotNow, verified.message());
      }
    }
    if (!page.ok()) {
      answers.failures[node] = page.status();
      continue;
    }
    if (page->rest) answers.end = std::min(answers.end, page->rest->start);
    answers.pages[node] = *std::move(page);
  }
  co_return answers;
}

Task<absl::Status> ReplicaCheck::VerifyFiles(const Object* owner, NodeId node,
                                             storage::GroupId group, txn::KeyRange range) {
  const bool is_done = verified_.contains(node) && verified_.at(node).Contains(range);
  if (is_done || !storage::AllowsMending(world_.level())) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> faults,
                      co_await paxos::VerifyReplica(&world_.network(), node, group, range));
  verified_[node] = range;
  for (const std::string& fault : faults) {
    problems_.Add(
        owner,
        {.object = absl::StrCat("shard ", group.value()),
         .key = "",
         .problem = absl::StrCat("the replica on node ", node.value(), " has a damaged file"),
         .remedy = "The node mends it from another replica, if one has the rows. Check "
                   "again, and run isochron repair if the problem stays.",
         .detail = fault,
         .for_superusers = true});
  }
  co_return absl::OkStatus();
}

void ReplicaCheck::GiveUp(const Object* owner, const Answers& answers) {
  for (const auto& [node, error] : answers.failures) {
    const bool silent = !txn::RefusalOf(error).has_value();
    if (silent) progress_.add_silent_nodes(node.value());
    unreadable_.emplace(answers.shard.group, node);
    problems_.Add(
        owner,
        {.object = NameOfShard(answers.shard),
         .key = "",
         .problem = silent ? absl::StrCat("node ", node.value(),
                                          " does not answer, so its replicas are not compared")
                           : absl::StrCat("the replica on node ", node.value(),
                                          " cannot be read, so it is not compared"),
         .remedy = "Check again when the node is healthy.",
         .detail = std::string(error.message()),
         .for_superusers = true});
  }
}

void ReplicaCheck::Compare(const Object* owner, const Answers& answers) {
  const auto is_like_first = [&answers](const auto& one) {
    return one.second.rows == answers.pages.begin()->second.rows;
  };
  if (std::ranges::all_of(answers.pages, is_like_first)) return;
  // For each key, what each replica has.
  std::map<txn::Key, txn::Values> keys;
  std::vector<uint32_t> nodes;
  for (const auto& [node, page] : answers.pages) {
    for (const txn::ScannedRow& row : page.rows) {
      if (row.key >= answers.end) break;
      keys.try_emplace(row.key, answers.pages.size()).first->second[nodes.size()] = row.value;
    }
    nodes.push_back(node.value());
  }
  for (const auto& [key, values] : keys) {
    std::vector<uint32_t> minority;
    for (size_t i = 0; i < nodes.size(); ++i) {
      if (2 * std::ranges::count(values, values[i]) <= std::ssize(nodes))
        minority.push_back(nodes[i]);
    }
    if (minority.empty()) continue;
    problems_.Add(
        owner, {.object = NameOfShard(answers.shard),
                .key = NameKey(catalog_, key),
                .problem = minority.size() == 1
                               ? absl::StrCat("the replica on node ", minority.front(), " differs")
                               : absl::StrCat("the replicas on nodes ",
                                              absl::StrJoin(minority, ", "), " differ"),
                .remedy = "Give the shard a sound leader with isochron.transfer_leader(), and "
                          "replace the replica with isochron.move_replica().",
                .for_superusers = true});
  }
}

}  // namespace sql::check
