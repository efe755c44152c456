#include "server/session_loops.h"

#include <string>
#include <utility>

#include "runtime/tasks/run_on.h"
#include "runtime/tasks/when.h"
#include "runtime/world/world.h"
#include "sql/engine/frame/shared/counted_tables.h"
#include "sql/engine/migration/table_shards.h"

namespace server {

using runtime::RunOn;
using runtime::Task;

// The services of loop 0, for callers on any loop. The methods that it calls are coroutines, so
// none of their code runs before they reach loop 0.
class SessionLoops::Services final : public sql::TableShards, public sql::RowCounter {
 public:
  explicit Services(const sql::DatabaseOptions& options)
      : shards_(*options.table_shards), counter_(*options.row_counter) {}

  Task<absl::Status> Found(std::vector<storage::KeyRange> ranges) override {
    return RunOn(home_, shards_.Found(std::move(ranges)));
  }
  Task<absl::Status> FoundOnce(storage::KeyRange range) override {
    return RunOn(home_, shards_.FoundOnce(std::move(range)));
  }
  Task<absl::Status> Place(sql::TableId table, sql::TablePlacement placement) override {
    return RunOn(home_, shards_.Place(table, std::move(placement)));
  }
  Task<absl::StatusOr<std::vector<uint64_t>>> Count(std::vector<txn::KeyRange> ranges) override {
    return RunOn(home_, counter_.Count(std::move(ranges)));
  }

 private:
  runtime::Executor* const home_ = &runtime::Executor::Current();
  sql::TableShards& shards_;
  sql::RowCounter& counter_;
};

struct SessionLoops::Loop {
  Loop(SessionLoops* owner, cluster::ShardMapVersions::VersionPtr first,
       const sql::DatabaseOptions& options)
      : map(&owner->maps_, std::move(first)),
        gateway(owner->base_.world, owner->base_.truetime, &map, owner->first_server_,
                owner->base_.gateway),
        database(owner->base_.world, owner->base_.truetime, &gateway, owner->base_.services,
                 owner->base_.primary->services(), options) {}

  cluster::ShardMapCopy map;
  txn::Gateway gateway;
  sql::Database database;
};

SessionLoops::SessionLoops(const SessionLoopsBase& base)
    : base_(base),
      maps_(base.directory),
      services_(std::make_unique<Services>(base.primary->options())) {}

SessionLoops::~SessionLoops() = default;

Task<void> SessionLoops::Open() {
  loops_.resize(static_cast<size_t>(base_.world->loop_count()));
  std::vector<Task<sql::Database*>> opening;
  for (size_t i = base_.shards->event_loops(); i < loops_.size(); ++i) {
    opening.push_back(RunOn(&base_.world->loop(static_cast<int>(i)), OpenLoop(i, maps_.Newest())));
  }
  databases_ = co_await runtime::WhenAll(std::move(opening));
  if (databases_.empty()) databases_.push_back(base_.primary);
}

Task<sql::Database*> SessionLoops::OpenLoop(size_t index,
                                            cluster::ShardMapVersions::VersionPtr map) {
  sql::DatabaseOptions options = base_.primary->options();
  options.primary = base_.primary;
  options.table_shards = services_.get();
  options.row_counter = services_.get();
  loops_[index] = std::make_unique<Loop>(this, std::move(map), options);
  co_return &loops_[index]->database;
}

Task<void> SessionLoops::Close() {
  databases_.clear();
  std::vector<Task<bool>> closing;
  for (size_t i = base_.shards->event_loops(); i < loops_.size(); ++i) {
    closing.push_back(RunOn(&base_.world->loop(static_cast<int>(i)), CloseLoop(i)));
  }
  co_await runtime::WhenAll(std::move(closing));
  loops_.clear();
}

Task<bool> SessionLoops::CloseLoop(size_t index) {
  co_await loops_[index]->database.Close();
  co_await loops_[index]->gateway.Close();
  co_await loops_[index]->map.Close();
  loops_[index].reset();
  co_return true;
}

}  // namespace server
