#include "sql/engine/exec/vector_upkeep.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"

namespace sql {

using runtime::Task;

void ReportLeaves(const SessionFacts& session, const VectorIndex& index,
                  const VectorUpkeep::Changes& changes) {
  if (changes.empty() || session.Setting("isochron.rebalance_vectors") != "on") return;
  if (VectorUpkeep* const upkeep = session.vector_upkeep()) upkeep->Note(index.id(), changes);
}

Task<absl::StatusOr<GrownLeavesPtr>> ReadGrownLeaves(RowAccess* rows, RowRead how,
                                                     const VectorIndex* index,
                                                     VectorUpkeep* cache) {
  constexpr size_t kElementsAtOnce = 256 << 10;
  how.keys = {index->DirectoryKey(), index->MeasureKey()};
  CO_ASSIGN_OR_RETURN(txn::ReadResult read, co_await rows->Read(how));
  txn::Values& values = read.values;
  std::string directory = std::move(values[0]).value_or("");
  std::string measure = std::move(values[1]).value_or("");
  GrownLeavesPtr known = cache != nullptr ? cache->LastKnown(index->id()) : nullptr;
  if (known != nullptr && known->stored == directory && known->measure == measure) co_return known;
  CO_ASSIGN_OR_RETURN(GrownLeaves grown, GrownLeaves::DecodeDirectory(std::move(directory)));
  grown.measure = std::move(measure);
  std::vector<GrownLeaves::Leaf*> lacking;
  for (GrownLeaves::Leaf& leaf : grown.leaves) {
    const GrownLeaves::Leaf* const old = known != nullptr ? known->Find(leaf.number) : nullptr;
    if (old != nullptr) {
      leaf.centroid = old->centroid;
    } else {
      lacking.push_back(&leaf);
    }
  }
  for (size_t first = 0; first < lacking.size(); first += values.size()) {
    const size_t end = std::min(lacking.size(), first + kElementsAtOnce / index->dimensions());
    how.keys.clear();
    for (size_t i = first; i < end; ++i) how.keys.push_back(index->CentroidKey(lacking[i]->number));
    CO_ASSIGN_OR_RETURN(read, co_await rows->Read(how));
    for (size_t i = 0; i < values.size(); ++i) {
      CO_ASSIGN_OR_RETURN(lacking[first + i]->centroid,
                          GrownLeaves::DecodeCentroid(values[i].value_or(""), index->dimensions()));
    }
  }
  known = std::make_shared<const GrownLeaves>(std::move(grown));
  if (cache != nullptr) cache->Remember(index->id(), known);
  co_return known;
}

Task<absl::StatusOr<std::vector<txn::Key>>> FollowAddresses(RowAccess* rows,
                                                            const VectorIndex* index,
                                                            std::vector<txn::Key*> entries) {
  std::vector<txn::Key> keys;
  if (entries.empty()) co_return keys;
  keys.reserve(entries.size());
  for (const txn::Key* entry : entries) keys.push_back(index->AddressKey(*entry));
  CO_ASSIGN_OR_RETURN(const txn::Values addresses, co_await rows->Get(keys, RowLock::kDelete));
  std::vector<txn::Key> found;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (!addresses[i]) continue;
    CO_ASSIGN_OR_RETURN(const size_t leaf, VectorIndex::DecodeAddress(*addresses[i]));
    *entries[i] = index->KeyIn(leaf, *entries[i]);
    found.push_back(std::move(keys[i]));
  }
  co_return found;
}

}  // namespace sql
