#include "cluster/directory/directory_journal.h"

#include <utility>

#include "runtime/base/mix_bits.h"

namespace cluster {

using runtime::NodeId;
using storage::GroupId;

namespace {

// The block size and the checksum are part of the protocol (docs/formats.md).
constexpr uint64_t kBlockShards = 128;

}  // namespace

DirectoryJournal::DirectoryJournal(Directory known, size_t changes_max)
    : changes_max_(changes_max), known_(std::move(known)) {
  for (const auto& [group, shard] : known_.shards()) Toggle(shard);
}

void DirectoryJournal::Toggle(const ShardRecord& shard) {
  // These numbers alone decide whether a record is news.
  const uint64_t ranged =
      runtime::MixBits(runtime::MixBits(shard.group.value()) + shard.descriptor.generation);
  sums_[shard.group.value() / kBlockShards] ^=
      runtime::MixBits(ranged + shard.configured_at.value());
}

void DirectoryJournal::Note(Change change) {
  ++revision_;
  if (std::holds_alternative<NodeId>(change)) nodes_revision_ = revision_;
  changes_.push_back(change);
  if (changes_.size() > changes_max_) changes_.pop_front();
}

bool DirectoryJournal::Merge(const NodeRecord& node) {
  if (!known_.Merge(node)) return false;
  Note(node.node);
  return true;
}

bool DirectoryJournal::Remove(NodeId node) {
  if (!known_.Remove(node)) return false;
  Note(node);
  return true;
}

bool DirectoryJournal::Merge(const ShardRecord& shard) {
  if (!known_.table().IsNews(shard)) return false;
  if (const ShardRecord* const old = known_.table().FindRecord(shard.group)) Toggle(*old);
  known_.Merge(shard);
  Toggle(known_.shards().at(shard.group));
  Note(shard.group);
  return true;
}

bool DirectoryJournal::Merge(const Directory& news) {
  const uint64_t before = revision_;
  for (const NodeId node : news.removed()) Remove(node);
  for (const auto& [node, record] : news.nodes()) Merge(record);
  for (const auto& [group, record] : news.shards()) Merge(record);
  return revision_ > before;
}

std::optional<Directory> DirectoryJournal::ChangesSince(uint64_t revision) const {
  if (revision > revision_ || revision_ - revision > changes_.size()) return std::nullopt;
  Directory changed;
  for (size_t i = changes_.size() - (revision_ - revision); i < changes_.size(); ++i) {
    if (const GroupId* const group = std::get_if<GroupId>(&changes_[i])) {
      changed.Merge(known_.shards().at(*group));
    } else if (const NodeId node = std::get<NodeId>(changes_[i]); known_.removed().contains(node)) {
      changed.Remove(node);
    } else {
      changed.Merge(known_.nodes().at(node));
    }
  }
  return changed;
}

DirectoryJournal::Page DirectoryJournal::Differences(const Sums& theirs,
                                                     uint64_t first_block) const {
  Page page;
  if (first_block == 0) {
    for (const NodeId node : known_.removed()) page.records.Remove(node);
    for (const auto& [node, record] : known_.nodes()) page.records.Merge(record);
  }
  for (auto own = sums_.lower_bound(first_block); own != sums_.end(); ++own) {
    const auto [block, sum] = *own;
    if (const auto other = theirs.find(block); other != theirs.end() && other->second == sum) {
      continue;
    }
    if (page.records.shards().size() >= changes_max_) {
      page.next_block = block;
      break;
    }
    for (auto shard = known_.shards().lower_bound(GroupId(block * kBlockShards));
         shard != known_.shards().end() && shard->first.value() / kBlockShards == block; ++shard) {
      page.records.Merge(shard->second);
    }
  }
  return page;
}

}  // namespace cluster
