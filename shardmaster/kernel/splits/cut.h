// FindCut(): divides a shard's keys into parts so that few transactions use several, and predicts
// what the parts would cost (SH-CUT).
//
// The keys are halved again and again (halves.h), with the older half of the shard's samples. The
// newer half judges the result. So a cut gets no credit for fitting by chance, or for keys that the
// load has left behind, as with inserts in key order.
#ifndef SHARDMASTER_KERNEL_SPLITS_CUT_H_
#define SHARDMASTER_KERNEL_SPLITS_CUT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "runtime/base/strong_id.h"
#include "shardmaster/kernel/picture.h"
#include "storage/key_set.h"

namespace shardmaster {

// A cut needs this many samples for each part, and for at least two.
inline constexpr size_t kSamplesPerPart = 32;

struct CutRequest {
  // A part should have this share of the load, and the keys that the clients of this node use.
  struct Share {
    double share = 0.5;
    runtime::NodeId node = {};
  };

  // The first part also gets the tables without samples.
  std::vector<Share> parts = {{}, {}};
  // Whether each table and index may get boundaries of its own. Otherwise the parts follow each
  // other in key order.
  bool into_sets = false;
  // If it is set, there are two such sets, and one boundary lies near this key.
  storage::Key near = {};
  // The ids of tables whose keys do not count.
  std::vector<uint64_t> without = {};
};

struct Cut {
  std::vector<storage::KeySet> parts;  // As in the request. Some may be empty.
  // The work of all parts, and of the busiest, against that of the whole shard.
  double work = 0;
  double busiest = 0;
  // The latter for the older samples.
  double busiest_before = 0;
  // The share of the load whose transactions use several parts.
  double share_cut = 0;
  // The mean number of parts that a transaction uses.
  double parts_used = 1;
  // The table or index that leads most of them to another part, and whether they only read it.
  storage::KeyRange tie = {};
  bool reads_tie = false;
};

// Returns nullopt if the shard has too few samples.
std::optional<Cut> FindCut(const Picture& picture, const Picture::Shard& shard,
                           const CutRequest& request);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_SPLITS_CUT_H_
