// PageSpreader: chooses a replica for each page of a long scan with a program, so that all near
// replicas of a shard work on it at once (TX-READ-ONLY).
//
// Choice:      the replica that should finish first, judged by the pages that it has open and by
//              the time of its recent ones. A replica that has failed sits out for a while. If the
//              program or its output is large, this node's own replica takes all pages.
// Safe time:   at a recent timestamp, the leader gets the shard's first page, and is asked to tell
//              its followers that the timestamp is safe.
// Estimates:   affect speed only. Each replica checks its own safe time (TX-SAFE-TIME).
// Concurrency: one for each gateway, on its loop. No method suspends.
#ifndef TXN_GATEWAY_SNAPSHOTS_PAGE_SPREADER_H_
#define TXN_GATEWAY_SNAPSHOTS_PAGE_SPREADER_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "txn/calls/row_program.h"

namespace txn {

class PageSpreader {
 public:
  // Scans begin with smaller pages, so one that asks for this number of rows is long.
  static constexpr size_t kLongPageRows = 8 << 10;
  // A larger program, or a larger output of a page, is not worth sending over the network.
  static constexpr size_t kSentBytesMax = 64 << 10;

  struct Replica {
    runtime::NodeId node;
    bool is_local = false;
    bool leads = false;
    bool is_safe = false;  // It is expected to serve the timestamp without a wait.
  };
  struct Page {
    RowProgramPtr program;  // It identifies the scan.
    storage::GroupId group;
    runtime::Timestamp at;
    std::vector<Replica> near;  // The earlier of two equal replicas is chosen.
  };
  struct Choice {
    std::optional<runtime::NodeId> node = {};  // Unset if no near replica is fit to be asked.
    bool tells_followers = false;
  };

  // If it names a node, one of the three calls below must follow.
  Choice Choose(const Page& page, runtime::MonotonicTime now);
  void Served(runtime::NodeId node, const RowProgramPtr& program, size_t output_bytes,
              runtime::Duration took, runtime::MonotonicTime now);
  // The node has refused the page, or another was first. `lost` is the page's whole time.
  void Failed(runtime::NodeId node, runtime::Duration lost, runtime::MonotonicTime now);
  // The page has ended for a reason that says nothing about the node.
  void Dropped(runtime::NodeId node) { --workers_[node].open_pages; }

 private:
  struct Worker {
    int open_pages = 0;
    runtime::Duration page_time{};  // A moving average, which counts before `known_until`.
    runtime::MonotonicTime known_until = runtime::MonotonicTime::Min();
    runtime::MonotonicTime out_until = runtime::MonotonicTime::Min();
  };
  struct Scan {
    std::weak_ptr<const RowProgram> program;
    size_t program_bytes = 0;
    size_t output_bytes = 0;  // The largest of the recent pages.
    // The last timestamp that each group's leader was asked to announce.
    std::map<storage::GroupId, runtime::Timestamp> told = {};
  };

  Scan& ScanOf(const RowProgramPtr& program);
  runtime::NodeId Fastest(const std::vector<Replica>& replicas, runtime::MonotonicTime now);

  std::map<runtime::NodeId, Worker> workers_;
  std::vector<Scan> scans_;  // Those whose programs still exist.
};

}  // namespace txn

#endif  // TXN_GATEWAY_SNAPSHOTS_PAGE_SPREADER_H_
