// TableWalk: reads the intact entries of one LevelDB table file in order, and notes the gaps.
//
// Every entry that it gives has passed its block's checksum and its own. Every entry that it skips
// lies in a gap. It blocks on the disk and is used by one thread.
#ifndef STORAGE_REPAIR_TABLE_WALK_H_
#define STORAGE_REPAIR_TABLE_WALK_H_

#include <leveldb/env.h>
#include <leveldb/iterator.h>
#include <leveldb/table.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/key_range.h"

namespace storage {

// One write to a stored key. Of the writes to a key, the one with the highest sequence counts.
struct RawEntry {
  std::string key;
  uint64_t sequence = 0;
  std::optional<std::string> sealed;  // Nullopt if the key was deleted.
};

class TableWalk {
 public:
  // Begins at keys.start. The table has no key at or after keys.end. `files` outlives the walk.
  TableWalk(leveldb::Env* files, std::string path, KeyRange keys)
      : files_(*files), path_(std::move(path)), rest_(std::move(keys)) {}

  // Returns nullopt at the end; do not call it again then. Skips damage, and fails on disk errors.
  absl::StatusOr<std::optional<RawEntry>> Next();
  // The gaps so far. Each includes the intact keys on both of its sides.
  const std::vector<KeyRange>& gaps() const { return gaps_; }

 private:
  leveldb::Status Open();
  void Seek(const std::string& tagged_key);

  leveldb::Env& files_;
  const std::string path_;
  KeyRange rest_;  // The remaining range, from the last key returned.
  std::unique_ptr<leveldb::RandomAccessFile> file_;
  std::unique_ptr<leveldb::Table> table_;
  std::unique_ptr<leveldb::Iterator> iterator_;
  std::vector<KeyRange> gaps_;
};

// For a table whose index or footer is lost. Finds the blocks in `content` by their checksums, up
// to the first bad one, and writes their entries as the table `path`. Returns whether that was all
// of the table's entries.
absl::StatusOr<bool> ReindexTable(absl::string_view content, leveldb::Env* files,
                                  const std::string& path);

// Replaces each data block of a table that fails its checksum with an empty one. It does nothing if
// the index is lost.
void BlankBadBlocks(std::string* content);

}  // namespace storage

#endif  // STORAGE_REPAIR_TABLE_WALK_H_
