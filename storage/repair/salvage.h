// Salvage: reads the intact data of a generation that LevelDB cannot open or read (PX-LAST-COPY).
//
// Guarantees:  outside damage(), it returns exactly the result of a prefix of the store's batches.
//              Inside, it returns the surviving entries: some may be missing, and deleted ones may
//              reappear. It changes no file, unlike leveldb::RepairDB, which also drops data
//              silently.
// Memory:      the write-ahead logs, tables that lost their index (up to a bound), and one block
//              and the index of each table or row file that overlaps the current key.
// Concurrency: one thread. It blocks on the disk and holds LevelDB's lock on the generation.
#ifndef STORAGE_REPAIR_SALVAGE_H_
#define STORAGE_REPAIR_SALVAGE_H_

#include <leveldb/env.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/repair/table_walk.h"
#include "storage/store/guards/damage.h"
#include "storage/store/guards/manifest.h"
#include "storage/store/row_file_options.h"

namespace storage {

class ExtentSet;
class FileOpener;

class Salvage {
 public:
  // Which batches to use from write-ahead logs with a bad record: those before it, or all intact
  // ones. Only kPrefix guarantees a prefix of the writes.
  enum class Logs : uint8_t { kPrefix, kAllIntact };

  // Reads every file once. UNAVAILABLE: the disk fails, or LevelDB still has the generation open.
  // `files` outlives the result.
  static absl::StatusOr<std::unique_ptr<Salvage>> Open(leveldb::Env* files,
                                                       const std::string& generation, Logs logs);
  // The same without the row files. Only Find(), ForEachInTables() and the damage may be used.
  static absl::StatusOr<std::unique_ptr<Salvage>> OpenTables(leveldb::Env* files,
                                                             const std::string& generation,
                                                             Logs logs);
  ~Salvage();
  Salvage(const Salvage&) = delete;
  Salvage& operator=(const Salvage&) = delete;

  // The key ranges that are damaged in this generation's files.
  const Damage& damage() const { return damage_; }
  // Returns the damaged ranges that an earlier salvage or patch recorded in the store.
  absl::StatusOr<Damage> RecordedDamage();
  // The first write-ahead log with a bad record. Empty if there is none.
  const std::string& bad_log() const { return bad_log_; }

  // Visits the keys of a stored range in order. The values come without their checksums. The rows
  // of row files come as the versions that they stand for.
  using Visitor = std::function<absl::Status(const std::string& key, absl::string_view value)>;
  absl::Status ForEach(const KeyRange& stored, const Visitor& visit);
  absl::StatusOr<std::optional<std::string>> Find(const std::string& stored_key);
  // These two together give the same: LevelDB's entries, and new row files with the other rows.
  absl::Status ForEachInTables(const KeyRange& stored, const Visitor& visit);
  absl::Status ForEachFile(const KeyRange& stored, const RowFileOptions& options,
                           const std::function<absl::Status(std::string)>& visit);

 private:
  friend absl::Status CheckTables(leveldb::Env* files, const std::string& generation);

  struct Table {
    leveldb::Env* files;
    std::string path;
    KeyRange keys;  // From its first intact key to its last. The end is empty if it has none.
    std::vector<KeyRange> gaps = {};
  };
  class Merge;

  explicit Salvage(leveldb::Env* files);
  absl::Status AddTables(const std::string& generation, const Manifest& manifest);
  absl::Status AddTable(const std::string& path, const KeyRange& keys);
  static absl::Status Verify(const KeyRange& keys, Table* table);
  absl::Status Reindex(const KeyRange& keys, Table* table);
  absl::Status AddLogs(const Manifest& manifest, Logs logs);
  void AddBatch(absl::string_view batch, const std::string& path);
  absl::StatusOr<bool> MissesBatches();

  // --- Row files: salvage_files.cc ---

  absl::Status AddRowFiles(const std::string& generation);
  // The keys that a file may hold, whose record is lost.
  absl::StatusOr<KeyRange> KeysOfUnrecorded(uint64_t number) const;

  leveldb::Env& files_;
  std::string generation_;
  std::unique_ptr<leveldb::Env> reindexed_;  // Holds rebuilt tables in memory.
  size_t reindexed_bytes_ = 0;
  leveldb::FileLock* lock_ = nullptr;
  std::vector<Table> tables_;               // Sorted by first key.
  std::map<std::string, RawEntry> logged_;  // The last write to each key in the logs.
  std::unique_ptr<FileOpener> opener_;
  std::unique_ptr<ExtentSet> extents_;  // All their blocks are intact.
  Damage damage_;
  std::string bad_log_;
};

// DATA_LOSS if a write-ahead log of the generation has intact batches after a bad one. Opening the
// store would delete them.
absl::Status CheckWriteAheadLogs(leveldb::Env* files, const std::string& generation);
// Reads the tables and row files of a closed generation. Returns DATA_LOSS if one is damaged.
absl::Status CheckTables(leveldb::Env* files, const std::string& generation);

}  // namespace storage

#endif  // STORAGE_REPAIR_SALVAGE_H_
