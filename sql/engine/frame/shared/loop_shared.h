// LoopShared: the state that all sessions of one loop share. A Database owns it.
#ifndef SQL_ENGINE_FRAME_SHARED_LOOP_SHARED_H_
#define SQL_ENGINE_FRAME_SHARED_LOOP_SHARED_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/executor.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/leases/schema_lease.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"
#include "sql/engine/coordination/coordination.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/expression/functions/identifiers/row_ids.h"
#include "sql/engine/frame/shared/counted_tables.h"
#include "sql/engine/frame/shared/database_options.h"
#include "sql/engine/frame/shared/forwarder.h"
#include "sql/engine/frame/shared/long_texts.h"
#include "sql/engine/frame/shared/node_shared.h"
#include "sql/engine/frame/shared/services.h"
#include "sql/engine/frame/shared/statement_cache.h"
#include "sql/engine/frame/shared/statement_counts.h"
#include "sql/engine/frame/shared/temporary_schemas.h"
#include "sql/engine/history/history_keeper.h"
#include "sql/engine/jobs/job_runner.h"
#include "sql/engine/liveness/node_liveness.h"
#include "sql/engine/migration/schema_service.h"
#include "sql/engine/types/error.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

class LoopShared {
 public:
  // `primary` belongs to DatabaseOptions::primary.
  LoopShared(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
             ClusterServices* cluster, Services services, const DatabaseOptions& options,
             LoopShared* primary, TemporarySchemas::Dropper drop_schema)
      : world_(*world),
        truetime_(*truetime),
        gateway_(*gateway),
        cluster_(cluster),
        services_(std::move(services)),
        options_(options),
        primary_(primary),
        shared_(primary != nullptr ? primary->shared_ : std::make_shared<NodeShared>(world)),
        own_part_(shared_->PartOfThisLoop()),
        long_texts_(world, options.workspace),
        own_schema_lease_(MakeSchemaLease()),
        catalogs_(world, gateway, truetime, schema_lease(), builtins(), LeaseOverrun(world)),
        own_liveness_(primary == nullptr ? std::make_unique<NodeLiveness>(world, truetime, gateway)
                                         : nullptr),
        jobs_(world, truetime, gateway, &liveness(),
              [this] { (primary_ != nullptr ? primary_ : this)->job_runner_->Wake(); }),
        schema_(gateway, &catalogs_, &liveness(), &jobs_, options.table_shards,
                options.spread_tables),
        own_keeper_(MakeKeeper()),
        sizes_(primary != nullptr ? primary->own_keeper_.get() : own_keeper_.get()),
        temporary_schemas_(this, std::move(drop_schema)),
        internal_errors_(world->metrics().GetCounter(
            "isochron_sql_internal_errors_total",
            "Statements that ended with an internal error (XX000)", {})) {
    own_part_.sizes = &sizes_;
    own_part_.gateway = gateway;
    if (primary != nullptr) return;
    schema_.StartSweeping();
    temporary_schemas_.StartSweeping();
    own_coordination_.emplace(world, truetime, gateway, &liveness());
    job_runner_.emplace(&jobs_);
    if (options.history.bound != nullptr) StartHistoryKeeper();
  }

  runtime::World& world() { return world_; }
  txn::Gateway& gateway() { return gateway_; }
  // Null if SC-VERSIONED is switched off.
  SchemaLease* schema_lease() {
    return (primary_ != nullptr ? *primary_ : *this).own_schema_lease_.get();
  }
  VersionedCatalog& catalogs() { return catalogs_; }
  NodeLiveness& liveness() { return *(primary_ != nullptr ? *primary_ : *this).own_liveness_; }
  SchemaService& schema() { return schema_; }
  Jobs& jobs() { return jobs_; }
  // Only the primary Database has these two. Otherwise they are null.
  JobRunner* job_runner() { return job_runner_ ? &*job_runner_ : nullptr; }
  HistoryKeeper* history_keeper() { return history_keeper_ ? &*history_keeper_ : nullptr; }
  runtime::Task<absl::StatusOr<HistoryState>> ReadHistory();
  StatementCache& statements() { return statements_; }
  StatementCounts& counts() { return counts_; }
  UsageCounts& usage() { return own_part_.usage; }
  // Null unless this is the primary Database.
  StatisticsKeeper* own_keeper() { return own_keeper_.get(); }
  CountedTables& sizes() { return sizes_; }
  Coordination& coordination() {
    return own_coordination_ ? *own_coordination_ : primary_->coordination();
  }
  TemporarySchemas& temporary_schemas() { return temporary_schemas_; }
  VectorUpkeep* vector_upkeep() const { return vector_upkeep_; }
  void set_vector_upkeep(VectorUpkeep* upkeep) { vector_upkeep_ = upkeep; }
  Forwarder& forwarder() { return forwarder_; }
  NodeShared& shared() { return *shared_; }
  LongTexts& long_texts() { return long_texts_; }
  RowIds& row_ids() { return shared_->row_ids(); }
  // Returns the provider of the cluster's system views, or null if there is none.
  ClusterServices* cluster() { return cluster_; }
  const Services& services() const { return services_; }
  const DatabaseOptions& options() const { return options_; }

  // The best estimate of the current time. It carries no ordering guarantee. A time-unsafe node
  // uses the host's clock, because its interval may span a whole suspension.
  runtime::Timestamp Now() const {
    const runtime::Timestamp middle = truetime_.Now().middle();
    return truetime_.TimeSafe() ? middle : world_.clocks().Realtime();
  }

  // Counts and logs an XX000 error, whose detail holds the stack.
  void RecordInternalError(const ErrorReport& report);

  // Returns this node's sessions as rows of isochron.sessions.
  runtime::Task<std::vector<Row>> ReadSessions();

  // Whether an error may look up the session that caused it. That asks other loops and nodes, so
  // only ten errors a second do.
  bool MayLookUpBlocker() {
    const runtime::MonotonicTime now = runtime::Now();
    if (now >= lookups_renewed_ + std::chrono::seconds(1)) {
      lookups_renewed_ = now;
      lookups_ = 0;
    }
    return ++lookups_ <= 10;
  }

  // Lists a session of this loop, and returns its new process id.
  int32_t Register(const SessionRecord* session) {
    return own_part_.sessions.emplace(shared_->NewProcessId(), session).first->first;
  }
  void Unregister(int32_t process_id) { own_part_.sessions.erase(process_id); }

 private:
  const Builtins* builtins() const {
    return cluster_ != nullptr ? &cluster_->builtins() : services_.builtins;
  }
  void StartHistoryKeeper();
  static runtime::Duration LeaseOverrun(runtime::World* world) {
    return std::chrono::seconds(world->experiments().Without("SC-VERSIONED") ? 2 : 0);
  }
  std::unique_ptr<SchemaLease> MakeSchemaLease() {
    if (primary_ != nullptr || LeaseOverrun(&world_) > runtime::Duration(0)) return nullptr;
    return std::make_unique<SchemaLease>(&world_, &truetime_, &gateway_, builtins(),
                                         options_.idle_after);
  }
  std::unique_ptr<StatisticsKeeper> MakeKeeper() {
    if (primary_ != nullptr) return nullptr;
    return std::make_unique<StatisticsKeeper>(
        options_.row_counter, &gateway_, &catalogs_,
        [this](const FactsByTable& facts) { shared_->TellPlanners(facts); });
  }

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  txn::Gateway& gateway_;
  ClusterServices* const cluster_;
  const Services services_;
  const DatabaseOptions options_;
  LoopShared* const primary_;
  const std::shared_ptr<NodeShared> shared_;
  NodeShared::LoopPart& own_part_;
  LongTexts long_texts_;
  const std::unique_ptr<SchemaLease> own_schema_lease_;
  VersionedCatalog catalogs_;
  const std::unique_ptr<NodeLiveness> own_liveness_;
  Jobs jobs_;
  std::optional<JobRunner> job_runner_;
  std::optional<HistoryKeeper> history_keeper_;
  SchemaService schema_;
  StatementCache statements_;
  StatementCounts counts_{&world_.metrics()};
  const std::unique_ptr<StatisticsKeeper> own_keeper_;
  CountedTables sizes_;
  std::optional<Coordination> own_coordination_;
  TemporarySchemas temporary_schemas_;
  Forwarder forwarder_{&world_, &gateway_};
  VectorUpkeep* vector_upkeep_ = nullptr;
  runtime::Counter& internal_errors_;
  runtime::MonotonicTime lookups_renewed_ = runtime::Now();
  int64_t lookups_ = 0;
};

// Returns the rows of isochron.sessions for some sessions of a node.
std::vector<Row> RowsOfSessions(runtime::NodeId node, const std::vector<SessionRecord>& sessions);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_LOOP_SHARED_H_
