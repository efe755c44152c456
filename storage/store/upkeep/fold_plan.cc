#include "storage/store/upkeep/fold_plan.h"

#include <leveldb/iterator.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/world/blocking.h"
#include "storage/store/database.h"
#include "storage/store/extents/file_rows.h"
#include "storage/store/extents/row_files.h"
#include "storage/store/guards/key_order.h"
#include "storage/store/scans/stretch_finder.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

// A rewrite must move or delete one in this number of its rows, and find no more hot keys than one
// in this number of those.
constexpr uint64_t kFoldGainShare = 16;
// It is always worth it if one in this number of the files' rows is deleted.
constexpr uint64_t kFoldDeletedShare = 4;
// A file is small below this share of the size of a new one.
constexpr size_t kSmallFileShare = 8;
// Rows that were written once need not become cold if they have this share of that size.
constexpr size_t kFreshRowsShare = 4;
constexpr runtime::Threshold kFoldExtentsMax{256, 2};
constexpr runtime::Threshold kFoldEntriesMax{128 << 10, 16};
// The limits on the keys that a plan looks up in files.
constexpr runtime::Threshold kFoldSamplesMax{64, 4};
constexpr runtime::Threshold kFoldLookupsMax{1024, 2};

class FoldPlanner {
 public:
  FoldPlanner(View* view, const KeyRange& range, const FoldRules* rules)
      : view_(*view),
        opener_(view->database().row_files().opener()),
        options_(view->database().file_options()),
        rules_(*rules),
        history_files_(CountHistoryFiles(*rules, options_)),
        plan_{.keys = range} {}

  absl::StatusOr<FoldPlan> Run() {
    RETURN_IF_ERROR(view_.database().Judge(EndByFiles()));
    if (!rules_.makes_files && view_.extents().Overlapping(plan_.keys).empty()) return plan_;
    ASSIGN_OR_RETURN(leveldb::Iterator* const it, view_.leveldb_iterator(View::Caching::kLeave));
    const absl::Status counted = CountEntries(it);
    RETURN_IF_ERROR(view_.IteratorStatus());
    RETURN_IF_ERROR(view_.database().Judge(counted));
    RETURN_IF_ERROR(view_.database().Judge(Decide()));
    return std::move(plan_);
  }

 private:
  struct Entry {
    Key key;
    runtime::Timestamp timestamp;
  };

  void EndAt(const Key& end) {
    if (end > plan_.keys.start && plan_.keys.Contains(end)) plan_.keys.end = end;
  }
  // A rewrite also holds the history of its keys in memory, so that counts too.
  bool IsSmall(const Extent& extent) const {
    const uint64_t small = options_.fold_bytes / kSmallFileShare;
    uint64_t bytes = extent.file->row_bytes;
    if (bytes >= small) return false;
    for (const auto& history : HistoryIn(extent.keys)) bytes += history->file->row_bytes;
    return bytes < small;
  }
  Extents HistoryIn(const KeyRange& keys) const {
    Extents found = view_.extents().Overlapping(keys);
    std::erase_if(found, IsCurrent);
    return found;
  }
  // History files follow the files that they overlap.
  static bool IsCurrent(const std::shared_ptr<const Extent>& extent) {
    return !extent->file->form.is_history();
  }
  bool Overlaps(const Extent& extent, const KeyRange& range) const {
    return std::ranges::count_if(view_.extents().Overlapping(extent.Within(range)), IsCurrent) > 1;
  }

  using BlockEnds = std::vector<std::pair<Key, size_t>>;  // The key after each, and its size.
  absl::Status ListBlocks(const Extent& extent, const KeyRange& keys, BlockEnds* blocks) const {
    ASSIGN_OR_RETURN(const auto file, opener_.Open(*extent.file));
    for (size_t i = file->FindBlock(keys.start); i < file->blocks().size(); ++i) {
      const BlockEntry& block = file->blocks()[i];
      if (block.first_key >= keys.end) break;
      blocks->emplace_back(std::min(KeyAfter(block.last_key), keys.end), block.row_bytes);
    }
    return absl::OkStatus();
  }

  // A file that is in good shape has a step of its own. Other files are taken up to a size.
  absl::Status EndByFiles() {
    BlockEnds blocks;
    size_t count = 0;
    for (const auto& extent : view_.extents().Overlapping(plan_.keys)) {
      if (!plan_.keys.Contains(std::max(extent->keys.start, plan_.keys.start))) break;
      if (!IsCurrent(extent)) continue;
      const bool settled = extent->is_whole() && !IsSmall(*extent) && !Overlaps(*extent, {});
      if (settled || ++count > kFoldExtentsMax) {
        EndAt(extent->keys.start > plan_.keys.start ? extent->keys.start : extent->keys.end);
        break;
      }
      const KeyRange keys = extent->Within(plan_.keys);
      RETURN_IF_ERROR(ListBlocks(*extent, keys, &blocks));
      for (const auto& history : HistoryIn(keys)) {
        if (history->file->form.IsReplacedAt(rules_.horizon)) continue;
        RETURN_IF_ERROR(ListBlocks(*history, history->Within(keys), &blocks));
      }
      std::ranges::sort(blocks);
      size_t bytes = 0;
      const auto full = std::ranges::find_if(blocks, [&](const auto& block) {
        return (bytes += block.second) >= options_.fold_bytes;
      });
      if (full != blocks.end()) EndAt(full->first);
    }
    return absl::OkStatus();
  }

  // Counts LevelDB's entries, and ends the step earlier if there are many.
  absl::Status CountEntries(leveldb::Iterator* it) {
    const KeyRange stored = StoredData(plan_.keys);
    const uint64_t comparisons = KeyComparisons();
    std::string prefix;
    size_t bytes = 0;
    for (it->Seek(stored.start); it->Valid() && it->key().compare(stored.end) < 0;) {
      ASSIGN_OR_RETURN(const DataKeyParts parts,
                       SplitDataKey({it->key().data(), it->key().size()}));
      if (IsPiecePrefix(parts.prefix)) {
        it->Seek(StoredPieces(parts.prefix).end);
        continue;
      }
      ASSIGN_OR_RETURN(Key key, KeyOfDataPrefix(parts.prefix));
      if (bytes >= options_.fold_bytes || plan_.examined >= kFoldEntriesMax) {
        EndAt(key);
        break;
      }
      prefix.assign(parts.prefix.data(), parts.prefix.size());
      const size_t size = key.size() + it->value().size();
      const auto kind = static_cast<VersionKind>(it->value().empty() ? 0 : it->value()[0]);
      size_t versions = 0;
      std::optional<runtime::Timestamp> at_horizon;  // The version that a read there finds.
      for (; it->Valid() && it->key().starts_with(prefix); it->Next(), ++versions) {
        const runtime::Timestamp at = TimestampOfDataKey({it->key().data(), it->key().size()});
        if (!at_horizon && versions > 0 && versions <= history_files_) bytes += it->value().size();
        if (!at_horizon && at <= rules_.horizon) at_horizon = at;
      }
      if (at_horizon && (rules_.erases || rules_.short_of_space)) NoteOverride({key, *at_horizon});
      plan_.examined += versions;
      if (plan_.examined % kEntriesBetweenPauses == 0) runtime::GiveWay();
      bytes += size;
      CountKey({std::move(key), parts.timestamp}, kind, size, versions);
    }
    passed_tombstones_ = (KeyComparisons() - comparisons) / kComparisonsPerWeight >=
                         plan_.examined + view_.database().dead_stretches().heavy();
    return absl::OkStatus();
  }

  // `newest` is the newest version that LevelDB has of a key.
  void CountKey(Entry newest, VersionKind kind, size_t size, size_t versions) {
    bool in_extent = false;
    bool may_be_copy = false;
    bool ends_file = false;
    bool may_be_replaced = false;  // By a row of a file, above the horizon.
    for (const ExtentLayer& layer : view_.extents().layers()) {
      const Extent* const extent = layer.At(newest.key);
      if (extent == nullptr || extent->file->form.is_history()) continue;
      const StoredFile& file = *extent->file;
      in_extent = true;
      if (kind != VersionKind::kRow || newest.timestamp > file.newest) continue;
      may_be_copy = true;
      may_be_replaced = may_be_replaced || file.newest > rules_.horizon;
      ends_file =
          ends_file || newest.key == file.keys.start || KeyAfter(newest.key) == file.keys.end;
    }
    if (ends_file) return;
    if (may_be_copy && newest.timestamp <= rules_.settled) Note(newest, &copies_);
    const bool movable = kind == VersionKind::kRow && size <= kFileRowBytesMax;
    const bool is_young = newest.timestamp > rules_.horizon;
    if (kind == VersionKind::kDeletion && !is_young) {
      deletions_ += in_extent ? 1 : 0;
    } else if (newest.timestamp > rules_.cold) {
      ++plan_.hot;
      const bool is_fresh = movable && versions == 1 && newest.timestamp <= rules_.settled &&
                            !may_be_copy && (!in_extent || history_files_ > 0);
      fresh_ += is_fresh ? 1 : 0;
      fresh_bytes_ += is_fresh ? size : 0;
    } else if (!movable || (is_young && versions > std::max<size_t>(history_files_, 1))) {
      ++plan_.loose;
    } else if (is_young ? in_extent : may_be_replaced) {
      SampleDoubtful(std::move(newest));
    } else {
      ++movable_;
      movable_bytes_ += size;
    }
  }

  // The files' other versions of this key may be garbage.
  void NoteOverride(const Entry& entry) {
    const auto has_key = [&entry](const ExtentLayer& one) { return one.At(entry.key) != nullptr; };
    if (std::ranges::none_of(view_.extents().layers(), has_key)) return;
    // A rewrite costs less than looking them all up.
    is_overdue_ = is_overdue_ || (rules_.erases && overrides_.size() == kFoldLookupsMax);
    Note(entry, &overrides_);
  }

  static void Note(const Entry& entry, std::vector<Entry>* list) {
    if (list->size() < kFoldLookupsMax) list->push_back(entry);
  }

  // Keeps an even sample.
  void SampleDoubtful(Entry entry) {
    if (doubtful_++ % doubtful_stride_ != 0) return;
    doubtful_samples_.push_back(std::move(entry));
    if (doubtful_samples_.size() < kFoldSamplesMax) return;
    for (size_t i = 1; i < kFoldSamplesMax / 2; ++i) {
      doubtful_samples_[i] = std::move(doubtful_samples_[2 * i]);
    }
    doubtful_samples_.resize(kFoldSamplesMax / 2);
    doubtful_stride_ *= 2;
  }

  // What the files have of a key.
  struct InFiles {
    bool same = false;
    // The timestamps of the oldest other version, and of the newest.
    runtime::Timestamp oldest = runtime::Timestamp::Max();
    std::optional<runtime::Timestamp> newest;
  };
  absl::StatusOr<InFiles> LookUp(const Entry& entry) {
    InFiles found;
    const auto note = [&](runtime::Timestamp timestamp) {
      if (timestamp == entry.timestamp) {
        found.same = true;
      } else {
        found.oldest = std::min(found.oldest, timestamp);
        found.newest = std::max(found.newest.value_or(timestamp), timestamp);
      }
    };
    RETURN_IF_ERROR(VisitFileVersions(&view_, entry.key, runtime::Timestamp::Min(),
                                      runtime::Timestamp::Max(), BlockCaching::kLeave, note));
    return found;
  }

  // A row cannot move while a file has another version of it, and reads need both, unless that one
  // is older and can move into a history file.
  absl::Status CountDoubtful() {
    uint64_t free = 0;
    for (const Entry& entry : doubtful_samples_) {
      ASSIGN_OR_RETURN(const InFiles found, LookUp(entry));
      const bool stays = found.newest && std::max(*found.newest, entry.timestamp) > rules_.horizon;
      const bool replaces = history_files_ > 0 && !found.same && found.newest < entry.timestamp;
      free += stays && !replaces ? 0 : 1;
    }
    if (free > 0) free = doubtful_ * free / doubtful_samples_.size();
    movable_ += free;
    plan_.loose += doubtful_ - free;
    return absl::OkStatus();
  }

  // Counts the rows of files that are clipped, small, or overlap a larger one.
  absl::Status CountFileRows() {
    std::vector<std::pair<uint64_t, const Extent*>> sized;
    const Extents extents = view_.extents().Overlapping(plan_.keys);
    for (const auto& extent : extents) {
      if (extent->file->form.IsReplacedAt(rules_.horizon)) {
        plan_.empty_extents.push_back({extent->Within(plan_.keys), extent->file->number});
        drops_history_ = true;
        continue;
      }
      ASSIGN_OR_RETURN(const FileShare share,
                       opener_.Measure(*extent, plan_.keys, FileOpener::Precision::kExact));
      // The same file may have other extents among the plan's keys, and those may have rows.
      if (share.rows == 0)
        plan_.empty_extents.push_back({extent->Within(plan_.keys), extent->file->number});
      if (share.rows > 0 && IsCurrent(extent)) sized.emplace_back(share.rows, extent.get());
      // A history file has garbage before all its rows are.
      const bool may_erase = rules_.erases && !IsCurrent(extent);
      is_overdue_ = is_overdue_ || (may_erase && extent->file->oldest <= rules_.horizon);
      file_rows_ += share.rows;
      has_old_format_ = has_old_format_ || extent->file->form.format < rules_.format;
    }
    const auto largest =
        std::ranges::max_element(sized, {}, [](const auto& one) { return one.first; });
    for (const auto& [rows, extent] : sized) {
      const bool clipped = !extent->is_whole();
      const bool overlaps = extent != largest->second && Overlaps(*extent, plan_.keys);
      const bool joins = sized.size() > 1 && IsSmall(*extent);
      const runtime::Timestamp newest = extent->file->newest;
      if (clipped || overlaps || joins)
        (clipped || newest <= rules_.cold ? movable_ : plan_.hot) += rows;
      // The rest of a clipped file is garbage of any size. An overlap may have some.
      const bool may_free = clipped || (overlaps && rules_.short_of_space);
      const bool may_erase = rules_.erases && (clipped || overlaps);
      is_overdue_ = is_overdue_ || (may_free && newest <= rules_.horizon) ||
                    (may_erase && extent->file->oldest <= rules_.horizon);
    }
    return absl::OkStatus();
  }

  absl::Status Decide() {
    RETURN_IF_ERROR(CountDoubtful());
    RETURN_IF_ERROR(CountFileRows());
    if (drops_history_ && !rules_.erases) {
      // Dropping it frees most garbage without a rewrite. The next pass sees what is left.
      plan_.loose += 1 + movable_ + deletions_;
      return absl::OkStatus();
    }
    if (fresh_bytes_ >= options_.fold_bytes / kFreshRowsShare && fresh_ > 0) {
      plan_.moves_hot_rows = true;
      plan_.hot -= fresh_;
      movable_ += fresh_;
      movable_bytes_ += fresh_bytes_;
    }
    const uint64_t gain = movable_ + deletions_;
    const bool is_calm = !rules_.short_of_space && gain > 0 && plan_.hot * kFoldGainShare <= gain;
    if (file_rows_ == 0) {
      const bool is_enough = movable_bytes_ >= options_.fold_bytes_min;
      plan_.rewrites = rules_.makes_files && is_calm && is_enough;
      plan_.loose += deletions_ + (is_enough ? movable_ : 0);
      return absl::OkStatus();
    }
    plan_.rewrites = is_overdue_ || deletions_ * kFoldDeletedShare >= file_rows_ ||
                     (is_calm && gain * kFoldGainShare >= file_rows_);
    plan_.rewrites = plan_.rewrites || (has_old_format_ && !rules_.short_of_space);
    for (size_t i = 0; i < overrides_.size() && !plan_.rewrites; ++i) {
      ASSIGN_OR_RETURN(const InFiles found, LookUp(overrides_[i]));
      // If two versions lie at or below the horizon, the older one is garbage.
      plan_.rewrites = found.oldest <= rules_.horizon;
    }
    for (size_t i = 0; i < copies_.size() && !plan_.rewrites && !passed_tombstones_; ++i) {
      ASSIGN_OR_RETURN(const InFiles found, LookUp(copies_[i]));
      if (found.same) plan_.spare_fences.push_back(DataKey(copies_[i].key, copies_[i].timestamp));
    }
    plan_.loose += gain - std::min<uint64_t>(gain, plan_.spare_fences.size());
    return absl::OkStatus();
  }

  static constexpr uint64_t kEntriesBetweenPauses = 2048;

  View& view_;
  const FileOpener& opener_;
  const RowFileOptions& options_;
  const FoldRules& rules_;
  const size_t history_files_;
  FoldPlan plan_;
  uint64_t file_rows_ = 0;
  uint64_t movable_ = 0;  // The number of rows that a rewrite would put in a better place.
  uint64_t movable_bytes_ = 0;
  // The hot rows that LevelDB has once, and that could move.
  uint64_t fresh_ = 0;
  uint64_t fresh_bytes_ = 0;
  uint64_t deletions_ = 0;  // The number of tombstones in extents, at or below the horizon.
  bool is_overdue_ = false;
  bool has_old_format_ = false;
  bool drops_history_ = false;
  bool passed_tombstones_ = false;
  std::vector<Entry> overrides_;
  std::vector<Entry> copies_;  // Those that a file may have too.
  // The cold rows of which a file may have another version that reads need.
  uint64_t doubtful_ = 0;
  uint64_t doubtful_stride_ = 1;
  std::vector<Entry> doubtful_samples_;
};

}  // namespace

absl::StatusOr<FoldPlan> PlanFold(View* view, const KeyRange& range, const FoldRules& rules) {
  return FoldPlanner(view, range, &rules).Run();
}

}  // namespace storage
