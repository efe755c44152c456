// DirectoryJournal: a directory that can tell what another copy lacks (SH-GOSSIP).
//
// Each change has a revision, and the journal lists the most recent ones. A copy that is further
// behind, or of unknown age, is compared by checksums. Each covers a block of shard numbers.
//
// Concurrency: no synchronization.
#ifndef CLUSTER_DIRECTORY_DIRECTORY_JOURNAL_H_
#define CLUSTER_DIRECTORY_DIRECTORY_JOURNAL_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <variant>

#include "cluster/directory/directory.h"

namespace cluster {

class DirectoryJournal {
 public:
  using Sums = std::map<uint64_t, uint64_t>;  // By block.
  struct Page {
    Directory records;
    std::optional<uint64_t> next_block;  // Where the next page begins, if there is one.
  };

  // `changes_max` bounds the journal, and roughly the shards of a page.
  DirectoryJournal(Directory known, size_t changes_max);

  // Each returns true if the directory changed.
  bool Merge(const NodeRecord& node);
  bool Merge(const ShardRecord& shard);
  bool Merge(const Directory& news);
  bool Remove(runtime::NodeId node);

  const Directory& known() const { return known_; }
  // Begins at 1, and grows with each change.
  uint64_t revision() const { return revision_; }
  // The revision of the last change to the nodes.
  uint64_t nodes_revision() const { return nodes_revision_; }
  const Sums& sums() const { return sums_; }

  // Returns the records that changed after `revision`, or nullopt if the journal begins later.
  std::optional<Directory> ChangesSince(uint64_t revision) const;
  // Returns the blocks from `first_block` on whose checksums differ from `theirs`. The first page
  // also has all nodes.
  Page Differences(const Sums& theirs, uint64_t first_block) const;

 private:
  using Change = std::variant<runtime::NodeId, storage::GroupId>;

  void Note(Change change);
  // Adds the record to its block's checksum, or takes it out again.
  void Toggle(const ShardRecord& shard);

  const size_t changes_max_;
  Directory known_;
  uint64_t revision_ = 1;
  uint64_t nodes_revision_ = 1;
  std::deque<Change> changes_;  // The last one made `revision_`.
  Sums sums_;
};

}  // namespace cluster

#endif  // CLUSTER_DIRECTORY_DIRECTORY_JOURNAL_H_
