#include "server/row_counts.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cluster/calls.h"
#include "paxos/group.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/world/blocking.h"
#include "runtime/world/world.h"
#include "storage/store/store.h"
#include "storage/store/upkeep/range_survey.h"
#include "txn/gateway/first_error.h"
#include "txn/kernel/lock.h"

namespace server {

namespace wire = ::isochron::server;

using runtime::NodeId;
using runtime::Task;
using storage::GroupId;
using storage::KeyRange;

namespace {

constexpr runtime::Duration kCountTimeout = std::chrono::seconds(5);

Task<absl::StatusOr<uint64_t>> CountPart(runtime::World* world, cluster::ShardLoop* loop,
                                         wire::CountRowsRequest::Part part) {
  storage::Store* const store = loop->host() == nullptr ? nullptr : loop->host()->store();
  if (store == nullptr) co_return absl::UnavailableError("the node has no store now");
  const std::shared_ptr<paxos::Group> group = loop->FindGroup(GroupId(part.group()));
  if (group != nullptr && group->witness())
    co_return absl::UnavailableError("a witness has no rows");
  CO_ASSIGN_OR_RETURN(storage::View view, store->NewView(GroupId(part.group())));
  const auto shared = std::make_shared<storage::View>(std::move(view));
  co_return co_await runtime::RunBlocking(&world->blocking(),
                                          [shared, range = KeyRange{part.start(), part.end()}] {
                                            return storage::EstimateRows(std::move(*shared), range);
                                          });
}

}  // namespace

struct RowCounts::Question {
  wire::CountRowsRequest request;
  std::vector<size_t> ranges;  // For each part of the request, the index of its input range.
};

void RowCounts::Start(cluster::ShardLoops* loops) {
  loops_ = loops;
  answering_ = runtime::Serve<wire::CountRowsRequest, wire::CountRowsReply>(
      &world_.network(), cluster::kCountRows, &runtime::Executor::Current(),
      [this](NodeId, wire::CountRowsRequest request) { return Answer(std::move(request)); });
}

void RowCounts::Close() {
  answering_ = {};
  loops_ = nullptr;
}

absl::StatusOr<std::map<NodeId, RowCounts::Question>> RowCounts::MakeQuestions(
    const std::vector<KeyRange>& ranges) {
  std::map<NodeId, Question> questions;
  for (size_t i = 0; i < ranges.size(); ++i) {
    for (KeyRange left = ranges[i];;) {
      const std::optional<txn::ShardLocation> shard = map_.Find(left.start);
      if (!shard || shard->nodes.empty()) {
        return absl::UnavailableError("it is not known where the rows are");
      }
      const std::vector<NodeId>& nodes = shard->nodes;
      const bool here = std::find(nodes.begin(), nodes.end(), world_.node()) != nodes.end();
      const NodeId node = here ? world_.node() : nodes[world_.random().Next() % nodes.size()];
      const KeyRange part = txn::Intersection(left, shard->range);
      Question& question = questions[node];
      question.ranges.push_back(i);
      wire::CountRowsRequest::Part* const out = question.request.add_parts();
      out->set_group(shard->group.value());
      out->set_start(part.start);
      out->set_end(part.end);
      if (part.end == left.end) break;
      left.start = part.end;
    }
  }
  return questions;
}

Task<absl::StatusOr<std::vector<uint64_t>>> RowCounts::Count(std::vector<KeyRange> ranges) {
  if (loops_ == nullptr) co_return absl::UnavailableError("the node is starting");
  auto questions = MakeQuestions(ranges);
  CO_RETURN_IF_ERROR(questions.status());
  std::vector<uint64_t> rows(ranges.size());
  std::vector<Task<absl::Status>> asking;
  for (auto& [node, question] : *questions) {
    asking.push_back(Ask(node, std::move(question), &rows));
  }
  CO_RETURN_IF_ERROR(co_await txn::AllOrFirstError(std::move(asking)));
  co_return rows;
}

Task<absl::Status> RowCounts::Ask(NodeId node, Question question, std::vector<uint64_t>* rows) {
  CO_ASSIGN_OR_RETURN(const wire::CountRowsReply reply,
                      co_await runtime::Call(&world_.network(), cluster::kCountRows, node,
                                             std::move(question.request), kCountTimeout));
  if (static_cast<size_t>(reply.rows_size()) != question.ranges.size()) {
    co_return absl::DataLossError(absl::StrCat("node ", node.value(), " counted something else"));
  }
  for (size_t i = 0; i < question.ranges.size(); ++i) {
    (*rows)[question.ranges[i]] += reply.rows(static_cast<int>(i));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<wire::CountRowsReply>> RowCounts::Answer(wire::CountRowsRequest request) {
  wire::CountRowsReply reply;
  for (const wire::CountRowsRequest::Part& part : request.parts()) {
    if (loops_ == nullptr) co_return absl::UnavailableError("the node is stopping");
    cluster::ShardLoop& loop = loops_->Of(GroupId(part.group()));
    CO_ASSIGN_OR_RETURN(const uint64_t rows,
                        co_await runtime::RunOn(loop.executor(), CountPart(&world_, &loop, part)));
    reply.add_rows(rows);
  }
  co_return reply;
}

}  // namespace server
