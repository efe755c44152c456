// A host's metrics, summed over all its groups.
#ifndef PAXOS_INSTRUMENTS_H_
#define PAXOS_INSTRUMENTS_H_

#include "runtime/metrics/metrics.h"

namespace paxos {

struct Instruments {
  explicit Instruments(runtime::Metrics& metrics);

  runtime::Gauge& groups;
  runtime::Gauge& leaders;
  runtime::Counter& leads_gained;
  runtime::Counter& leads_lost;
  runtime::Counter& proposals;
  runtime::Counter& proposals_refused;
  runtime::Counter& applied;
  runtime::Counter& messages_sent;
  runtime::Counter& messages_received;
  runtime::Counter& messages_dropped;
  runtime::Counter& messages_bad;
  runtime::Counter& saves;
  runtime::Counter& save_failures;
  runtime::Counter& fetched;
  runtime::Counter& snapshots_given;
  runtime::Counter& snapshots_installed;
  runtime::Counter& snapshot_bytes;
  runtime::Counter& states_lost;
  runtime::Counter& cuts;
  runtime::Counter& collected;
  runtime::Counter& folded;
  runtime::Counter& verified_bytes;
  runtime::Counter& damaged_files;
  runtime::Counter& mended_bytes;
  runtime::LatencyHistogram& commit_time;
};

}  // namespace paxos

#endif  // PAXOS_INSTRUMENTS_H_
