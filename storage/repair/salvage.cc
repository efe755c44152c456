#include "storage/repair/salvage.h"

#include <leveldb/helpers/memenv.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/log/write_ahead_log.h"
#include "storage/store/database.h"
#include "storage/store/extents/file_opener.h"
#include "storage/store/guards/patch_list.h"
#include "storage/store/guards/write_chain.h"
#include "storage/store/read_errors.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

// The number of reads before a gap counts as damage, since a read error may be transient.
constexpr int kTableReads = 3;
// Beyond this, a table without an index counts as damaged as a whole.
constexpr size_t kReindexedBytesMax = 256 << 20;

// A bad sector counts as a bad record.
absl::StatusOr<IntactRecords> ReadBatches(leveldb::Env* files, const std::string& path) {
  std::string content;
  const leveldb::Status read = ReadWholeFile(files, path, &content);
  if (!IsMediumError(read)) RETURN_IF_ERROR(FromLevelDb(read));
  IntactRecords batches = ReadIntactRecords(content);
  batches.clean = batches.clean && read.ok();
  return batches;
}

}  // namespace

// All writes in a range, by key and then newest first. A table is open only while its keys pass.
class Salvage::Merge {
 public:
  Merge(Salvage* salvage, KeyRange stored)
      : salvage_(*salvage),
        stored_(std::move(stored)),
        logged_(salvage->logged_.lower_bound(stored_.start)) {
    PushLogged();
  }

  absl::StatusOr<std::optional<RawEntry>> Next() {
    RETURN_IF_ERROR(OpenDueTables());
    if (heads_.empty() || heads_.front().entry.key >= stored_.end) return std::nullopt;
    std::ranges::pop_heap(heads_, ComesLater);
    Head head = std::move(heads_.back());
    heads_.pop_back();
    if (head.table == nullptr) {
      PushLogged();
    } else {
      RETURN_IF_ERROR(PushNext(head.table, std::move(head.walk)));
    }
    return std::move(head.entry);
  }

 private:
  struct Head {
    RawEntry entry;
    const Table* table = nullptr;  // Null if the entry comes from LevelDB's log files.
    std::unique_ptr<TableWalk> walk = nullptr;
  };

  static bool ComesLater(const Head& a, const Head& b) {
    const int order = a.entry.key.compare(b.entry.key);
    return order != 0 ? order > 0 : a.entry.sequence < b.entry.sequence;
  }

  absl::Status OpenDueTables() {
    for (; next_table_ < salvage_.tables_.size(); ++next_table_) {
      const Table& table = salvage_.tables_[next_table_];
      if (table.keys.start >= stored_.end) break;
      if (!heads_.empty() && table.keys.start > heads_.front().entry.key) break;
      const KeyRange keys{std::max(stored_.start, table.keys.start), table.keys.end};
      if (keys.empty()) continue;
      RETURN_IF_ERROR(PushNext(&table, std::make_unique<TableWalk>(table.files, table.path, keys)));
    }
    return absl::OkStatus();
  }

  absl::Status PushNext(const Table* table, std::unique_ptr<TableWalk> walk) {
    const size_t gaps = walk->gaps().size();
    ASSIGN_OR_RETURN(std::optional<RawEntry> entry, walk->Next());
    const auto covers = [&](const KeyRange& known) { return known.Contains(walk->gaps().back()); };
    if (walk->gaps().size() > gaps && std::ranges::none_of(table->gaps, covers)) {
      return absl::UnavailableError(absl::StrCat("two reads of ", table->path, " differ"));
    }
    if (entry) Push({*std::move(entry), table, std::move(walk)});
    return absl::OkStatus();
  }

  void PushLogged() {
    if (logged_ != salvage_.logged_.end()) Push({.entry = (logged_++)->second});
  }

  void Push(Head head) {
    heads_.push_back(std::move(head));
    std::ranges::push_heap(heads_, ComesLater);
  }

  Salvage& salvage_;
  const KeyRange stored_;
  std::map<std::string, RawEntry>::const_iterator logged_;
  size_t next_table_ = 0;
  std::vector<Head> heads_;
};

// --- Finding the damage ---

absl::StatusOr<std::unique_ptr<Salvage>> Salvage::Open(leveldb::Env* files,
                                                       const std::string& generation, Logs logs) {
  ASSIGN_OR_RETURN(std::unique_ptr<Salvage> salvage, OpenTables(files, generation, logs));
  RETURN_IF_ERROR(salvage->AddRowFiles(generation));
  return salvage;
}

absl::StatusOr<std::unique_ptr<Salvage>> Salvage::OpenTables(leveldb::Env* files,
                                                             const std::string& generation,
                                                             Logs logs) {
  std::unique_ptr<Salvage> salvage(new Salvage(files));
  salvage->generation_ = generation;
  RETURN_IF_ERROR(FromLevelDb(files->LockFile(generation + "/LOCK", &salvage->lock_)));
  ASSIGN_OR_RETURN(const Manifest manifest, ReadManifestOrTwin(files, generation));
  RETURN_IF_ERROR(salvage->AddTables(generation, manifest));
  RETURN_IF_ERROR(salvage->AddLogs(manifest, logs));
  ASSIGN_OR_RETURN(const bool misses_batches, salvage->MissesBatches());
  // Without a MANIFEST, a table may be missing, or an obsolete one may bring deleted keys back.
  if (misses_batches || !manifest.IsUsable()) {
    salvage->damage_.push_back({AllStoredKeys(), manifest.IsUsable() ? generation : manifest.path});
  }
  return salvage;
}

Salvage::Salvage(leveldb::Env* files) : files_(*files) {}

Salvage::~Salvage() {
  if (lock_ != nullptr) files_.UnlockFile(lock_);
}

absl::Status Salvage::AddTables(const std::string& generation, const Manifest& manifest) {
  if (manifest.IsUsable()) {
    for (const auto& [number, keys] : manifest.tables) {
      RETURN_IF_ERROR(AddTable(TablePath(generation, number), keys));
    }
  } else {
    for (const auto& [number, path] : manifest.table_files) {
      RETURN_IF_ERROR(AddTable(path, AllStoredKeys()));
    }
  }
  std::ranges::sort(tables_, {}, [](const Table& table) { return table.keys.start; });
  return absl::OkStatus();
}

absl::Status Salvage::AddTable(const std::string& path, const KeyRange& keys) {
  Table table{.files = &files_, .path = path, .keys = {}, .gaps = {keys}};
  if (files_.FileExists(path)) {
    for (int read = 0; read < kTableReads && !table.gaps.empty(); ++read) {
      RETURN_IF_ERROR(Verify(keys, &table));
    }
    if (table.keys.end.empty()) RETURN_IF_ERROR(Reindex(keys, &table));
  }
  for (const KeyRange& gap : table.gaps) damage_.push_back({gap, path});
  if (!table.keys.end.empty()) tables_.push_back(std::move(table));
  return absl::OkStatus();
}

absl::Status Salvage::Verify(const KeyRange& keys, Table* table) {
  TableWalk walk(table->files, table->path, keys);
  table->keys = {};
  while (true) {
    ASSIGN_OR_RETURN(const std::optional<RawEntry> entry, walk.Next());
    if (!entry) break;
    if (table->keys.end.empty()) table->keys.start = entry->key;
    table->keys.end = KeyAfter(entry->key);
  }
  table->gaps = walk.gaps();
  return absl::OkStatus();
}

absl::Status Salvage::Reindex(const KeyRange& keys, Table* table) {
  table->gaps = {keys};
  if (reindexed_bytes_ > kReindexedBytesMax) return absl::OkStatus();
  if (reindexed_ == nullptr) reindexed_.reset(leveldb::NewMemEnv(&files_));
  std::string content;
  const leveldb::Status read = ReadWholeFile(&files_, table->path, &content);
  if (read.IsIOError() && !IsMediumError(read)) return FromLevelDb(read);
  reindexed_bytes_ += content.size();
  table->files = reindexed_.get();
  ASSIGN_OR_RETURN(const bool whole, ReindexTable(content, table->files, table->path));
  RETURN_IF_ERROR(Verify(keys, table));
  if (whole) return absl::OkStatus();
  const std::string& end = table->keys.end;
  table->gaps.push_back({end.empty() ? keys.start : end.substr(0, end.size() - 1), keys.end});
  return absl::OkStatus();
}

absl::Status Salvage::AddLogs(const Manifest& manifest, Logs logs) {
  for (const auto& [number, path] : manifest.log_files) {
    if (number < manifest.first_log) continue;
    ASSIGN_OR_RETURN(const IntactRecords batches, ReadBatches(&files_, path));
    const size_t count = logs == Logs::kPrefix ? batches.prefix : batches.records.size();
    for (size_t i = 0; i < count; ++i) AddBatch(batches.records[i], path);
    if (!batches.clean && bad_log_.empty()) bad_log_ = path;
    if (!batches.clean && logs == Logs::kPrefix) break;
  }
  return absl::OkStatus();
}

// A batch is its first sequence number, a count, and that many puts (1) and deletions (0).
void Salvage::AddBatch(absl::string_view batch, const std::string& path) {
  Decoder decoder(batch);
  uint64_t sequence = decoder.TakeFixed64();
  for (uint32_t left = decoder.TakeFixed32(); left > 0 && !decoder.failed(); --left) {
    const bool is_put = decoder.TakeByte() != 0;
    const std::string key(decoder.TakeBytes());
    RawEntry entry{key, sequence++, std::nullopt};
    if (is_put) entry.sealed.emplace(decoder.TakeBytes());
    if (entry.sealed && !Unseal(key, *entry.sealed).ok()) {
      damage_.push_back({OneStoredKey(key), path});
    } else {
      logged_[key] = std::move(entry);
    }
  }
  if (decoder.failed()) damage_.push_back({AllStoredKeys(), path});
}

absl::StatusOr<bool> Salvage::MissesBatches() {
  // Damage already found in the batch chain accounts for any missing link.
  if (!DamageIn(damage_, StoredChain()).empty()) return false;
  std::vector<ChainLink> links;
  RETURN_IF_ERROR(ForEachInTables(StoredChain(),
                                  [&](const std::string&, absl::string_view value) -> absl::Status {
                                    ASSIGN_OR_RETURN(links.emplace_back(), DecodeChainLink(value));
                                    return absl::OkStatus();
                                  }));
  return !WriteChain(0).Continue(std::move(links)).ok();
}

absl::Status CheckWriteAheadLogs(leveldb::Env* files, const std::string& generation) {
  if (!files->FileExists(generation)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Manifest manifest, ReadManifest(files, generation));
  std::string bad;
  for (const auto& [number, path] : manifest.log_files) {
    std::string content;
    RETURN_IF_ERROR(FromRead(ReadWholeFile(files, path, &content), path));
    const IntactRecords batches = ReadIntactRecords(content);
    const size_t kept = bad.empty() ? batches.prefix : 0;
    if (bad.empty() && !batches.clean) bad = path;
    if (kept < batches.records.size()) {
      return absl::DataLossError(absl::StrCat("the store is damaged: ", bad, " has a bad record"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckTables(leveldb::Env* files, const std::string& generation) {
  // Compactions have ended once LevelDB has released its lock.
  leveldb::FileLock* lock = nullptr;
  RETURN_IF_ERROR(FromLevelDb(files->LockFile(generation + "/LOCK", &lock)));
  files->UnlockFile(lock);
  ASSIGN_OR_RETURN(const Manifest manifest, ReadManifest(files, generation));
  if (!manifest.IsUsable()) {
    return absl::DataLossError(absl::StrCat("the store is damaged: ", manifest.path));
  }
  Salvage salvage(files);
  for (const auto& [number, keys] : manifest.tables) {
    const std::string path = TablePath(generation, number);
    salvage.tables_.push_back({files, path, keys});
    bool intact = false;
    for (int read = 0; read < kTableReads && !intact; ++read) {
      TableWalk walk(files, path, keys);
      absl::StatusOr<std::optional<RawEntry>> entry = walk.Next();
      while (entry.ok() && entry->has_value()) entry = walk.Next();
      RETURN_IF_ERROR(entry.status());
      intact = walk.gaps().empty();
    }
    if (!intact) return absl::DataLossError(absl::StrCat("the store is damaged: ", path));
  }
  std::ranges::sort(salvage.tables_, {}, [](const auto& table) { return table.keys.start; });
  RETURN_IF_ERROR(salvage.AddLogs(manifest, Salvage::Logs::kPrefix));
  salvage.damage_.clear();  // The logs have a check of their own.
  RETURN_IF_ERROR(salvage.AddRowFiles(generation));
  if (salvage.damage_.empty()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("the store is damaged: ", salvage.damage_.front().file));
}

// --- Reading ---

absl::Status Salvage::ForEachInTables(const KeyRange& stored, const Visitor& visit) {
  Merge merge(this, stored);
  std::string previous;  // The previous key. It starts empty, which matches no stored key.
  while (true) {
    ASSIGN_OR_RETURN(const std::optional<RawEntry> entry, merge.Next());
    if (!entry) return absl::OkStatus();
    if (std::exchange(previous, entry->key) == entry->key || !entry->sealed) continue;
    ASSIGN_OR_RETURN(const absl::string_view value, Unseal(entry->key, *entry->sealed));
    RETURN_IF_ERROR(visit(entry->key, value));
  }
}

absl::StatusOr<std::optional<std::string>> Salvage::Find(const std::string& stored_key) {
  std::optional<std::string> found;
  RETURN_IF_ERROR(
      ForEach(OneStoredKey(stored_key), [&](const std::string&, absl::string_view value) {
        found.emplace(value);
        return absl::OkStatus();
      }));
  return found;
}

absl::StatusOr<Damage> Salvage::RecordedDamage() {
  ASSIGN_OR_RETURN(const std::optional<std::string> bytes, Find(MetaKey(kDamageRecord)));
  ASSIGN_OR_RETURN(Damage recorded, DecodeDamage(bytes.value_or("")));
  ASSIGN_OR_RETURN(std::optional<std::string> count, Find(MetaKey(kPatchCountRecord)));
  // The record may have had any entry of the list of patches.
  if (!DamageIn(damage_, OneStoredKey(MetaKey(kDamageRecord))).empty()) count.reset();
  absl::StatusOr<Damage> patched = ReadPatchList(&files_, generation_, count);
  if (absl::IsDataLoss(patched.status()) || UnreadableFile(patched.status())) {
    patched = Damage{{StoredData({}), PatchListPath(generation_)}};
  }
  RETURN_IF_ERROR(patched.status());
  recorded.insert(recorded.end(), patched->begin(), patched->end());
  return recorded;
}

}  // namespace storage
