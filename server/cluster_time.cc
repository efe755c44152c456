#include "server/cluster_time.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cluster/time/cluster_source.h"
#include "runtime/base/status_macros.h"
#include "server/features.h"

namespace server {

namespace {

bool HasTimeMasters(const cluster::DataDirectory& data) {
  return data.time() && !data.time()->masters.only_utc();
}

// A node that has just joined has its number already, so it cannot simply stay away.
std::string HowToGiveUpNode(const cluster::DataDirectory& data) {
  return absl::StrCat("give this node up with SELECT isochron.remove_node(",
                      data.identity().node.value(), ") on another");
}

}  // namespace

absl::Status CheckClusterTime(const cluster::DataDirectory& data,
                              const truetime::TimeSource& source, bool wanted) {
  const runtime::Feature feature = runtime::feature::kClusterTime;
  if (wanted && !data.time() && data.identity().levels.current < feature.level) {
    return absl::FailedPreconditionError(
        absl::StrCat(feature.name, " needs ", runtime::DescribeLevel(feature.level),
                     ": run this release on all nodes with their former --time, and then "
                     "isochron finalize"));
  }
  if (source.base() == truetime::BaseClock::kRealtime && HasTimeMasters(data)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the cluster of ", data.path(),
                     " keeps its own time, so --time fixed would be wrong: use --time cluster, or ",
                     HowToGiveUpNode(data)));
  }
  return absl::OkStatus();
}

runtime::Task<absl::Status> CheckChronydForChange(const cluster::DataDirectory* data,
                                                  truetime::TimeSource* source, bool wanted) {
  if (!wanted || HasTimeMasters(*data)) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(CheckClusterTime(*data, *source, wanted));
  const absl::Status read = (co_await source->Read()).status();
  if (!absl::IsNotFound(read)) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(absl::StrCat(
      "the cluster of ", data->path(),
      " does not keep its own time yet, and the change needs chronyd on every node: start chronyd "
      "here, or use the cluster's present --time (",
      std::string(read.message()), ")"));
}

std::unique_ptr<truetime::TimeSource> WithClusterTime(runtime::RelayNetwork* network,
                                                      cluster::DataDirectory* data,
                                                      std::unique_ptr<truetime::TimeSource> source,
                                                      bool wanted) {
  if ((!wanted && !data->time()) || source->base() != truetime::BaseClock::kRaw) return source;
  return std::make_unique<cluster::ClusterSource>(
      &network->world(), std::move(source),
      cluster::ClusterSourceOptions{
          .wants_masters = wanted,
          .record = data->time().value_or(cluster::TimeRecord()),
          .is_saved = data->time().has_value(),
          .save = std::bind_front(&cluster::DataDirectory::SaveTime, data),
          .fence = std::bind_front(&runtime::RelayNetwork::FenceNodes, network)});
}

runtime::Task<absl::Status> CheckTimeOutlives(truetime::TrueTime* truetime, runtime::NodeId node) {
  cluster::ClusterSource* const source = cluster::ClusterSourceOf(truetime);
  if (source == nullptr) co_return absl::OkStatus();
  const truetime::Masters masters = source->masters();
  if (!masters.Has(node)) co_return absl::OkStatus();
  truetime::MasterSet others = masters.all();
  others.erase(node);
  truetime::MasterSet running;
  for (const runtime::NodeId other : others) {
    const auto report = co_await source->Ask(other, runtime::Timestamp::Min());
    if (report.ok() && report->reply.clock) running.insert(other);
  }
  const auto is_running = [&running](runtime::NodeId one) { return running.contains(one); };
  for (const truetime::MasterSet* const set : {&masters.from, &masters.to}) {
    const auto count = static_cast<size_t>(std::ranges::count_if(*set, is_running));
    if (!set->contains(node) || count >= truetime::MajorityOf(*set)) continue;
    co_return absl::FailedPreconditionError(
        absl::StrCat("the cluster would lose its time without node ", node.value(),
                     ": run that node and drain it, until no row of isochron.cluster_time has it "
                     "among the masters"));
  }
  co_return absl::OkStatus();
}

}  // namespace server
