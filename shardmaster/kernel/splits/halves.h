// FindHalves(): gives each of several spans of keys one boundary, so that most sampled transactions
// stay on one side of all of them.
//
// A span is a table or an index. The transactions are ordered by their keys in one span, the
// leading one, and divided where that order agrees best with the other spans and with the clients'
// nodes. Each other span then gets the same boundary behind its prefix, which suits keys that begin
// with a tenant's id. If the samples contradict that, it gets the boundary that they agree with.
//
// Cost:        a few sorts of the sampled keys.
#ifndef SHARDMASTER_KERNEL_SPLITS_HALVES_H_
#define SHARDMASTER_KERNEL_SPLITS_HALVES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "runtime/base/strong_id.h"
#include "shardmaster/kernel/key_layout.h"
#include "storage/key_range.h"

namespace shardmaster {

// The keys that are to be divided, and the samples in them.
struct SampledKeys {
  struct Touch {
    storage::Key key;
    size_t sample;  // An index into `samples`.

    friend auto operator<=>(const Touch&, const Touch&) = default;
  };
  struct Span {
    storage::Key prefix;
    storage::KeyRange range;          // The keys that are left of it. It may be empty.
    std::vector<Touch> touches = {};  // Sorted by key.
    bool was_cut = false;             // Whether an earlier halving has given it a boundary.
  };
  struct Sample {
    runtime::NodeId client;
    double weight;
  };

  std::vector<Span> spans;
  std::vector<Sample> samples;
  const KeyLayout* layout;
};

struct Halves {
  enum class Side : uint8_t { kNone, kLow, kHigh };

  std::vector<storage::Key> boundaries;  // By span. The high half begins there.
  std::vector<Side> sides;               // By sample.
  double low_share = 0;                  // The low half's share of the samples' weight.
  double share_cut = 0;                  // The share that has keys on both sides.
  bool follows_clients = false;          // Whether each node's clients use keys of their own.
};

// The low half should get about `low_share` of the load. Returns nullopt if no boundary comes near.
std::optional<Halves> FindHalves(const SampledKeys& keys, double low_share);
// The same for a boundary near the key `near`, whose span leads.
std::optional<Halves> FindHalvesNear(const SampledKeys& keys, const storage::Key& near);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_SPLITS_HALVES_H_
