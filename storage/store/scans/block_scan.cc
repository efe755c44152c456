// VisitBlocks() of range_scan.h.
//
// The scan goes from cover to cover. In each, the newest of the large extents leads. For each of
// its blocks, the scan first reads the few versions that LevelDB and the other extents have among
// the block's keys, except the rows of files that the block overrides. Those versions decide which
// rows of the block are visible. Everything else goes by rows.
#include <leveldb/iterator.h>

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/world/blocking.h"
#include "storage/store/database.h"
#include "storage/store/extents/file_rows.h"
#include "storage/store/extents/overlapping_rows.h"
#include "storage/store/extents/row_files.h"
#include "storage/store/scans/range_scan.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

// A block goes by rows if the other versions among its keys exceed this share of its rows.
constexpr size_t kLooseShare = 4;
constexpr runtime::Threshold kLooseAlwaysAllowed{4, 1};
// Passing a block without a row costs about as much as passing this number of dead keys.
constexpr size_t kDeadKeysPerBlock = 16;
// Passing a dead key costs about as much as passing this number of overridden rows of a file.
constexpr size_t kOverriddenRowsPerDeadKey = 16;
// Wide rows make small blocks, which take less time than giving way does.
constexpr size_t kBlockRowsAtAStretch = 512;

// What a scan sees among the keys of one block.
struct VisibleInBlock {
  struct Loose {
    size_t rows_before = 0;  // The number of entries of `rows` with smaller keys.
    Row row;
  };

  std::shared_ptr<const RowBlock> block;
  std::vector<uint16_t> rows;
  std::vector<Loose> loose;
};

class BlockScan {
 public:
  BlockScan(View* view, const ScanRequest* request, BlockOrder order, BlockVisitor* blocks,
            RowVisitor rows)
      : view_(*view),
        opener_(view->database().row_files().opener()),
        request_(*request),
        order_(order),
        blocks_(*blocks),
        visit_(rows) {}

  absl::StatusOr<ScanResult> Run() {
    for (KeyRange rest = request_.range; !rest.empty() && !stopped_;) {
      Cover cover = view_.extents().CoverAt(rest);
      std::erase_if(cover.extents,
                    [this](const auto& extent) { return extent->file->oldest > request_.at; });
      RETURN_IF_ERROR(cover.extents.empty() ? ScanRows(cover.keys) : ScanCover(cover));
      if (cover.keys.end.empty()) break;
      rest.start = std::move(cover.keys.end);
    }
    return std::move(result_);
  }

 private:
  bool IsFull() const { return rows_ >= request_.rows_max || bytes_ >= request_.bytes_max; }

  void StopBefore(Key key) {
    stopped_ = true;
    KeyRange rest{std::move(key), request_.range.end};
    if (!rest.empty()) result_.rest = std::move(rest);
  }

  // Ends the page after `keys`, if the scan has passed too much without a row.
  void Pass(const KeyRange& keys, size_t dead_keys) {
    dead_keys_ += dead_keys;
    if (!stopped_ && dead_keys_ >= kDeadKeysPerPage && !keys.end.empty()) StopBefore(keys.end);
  }

  bool VisitRow(absl::string_view key, runtime::Timestamp timestamp, absl::string_view value) {
    ++rows_;
    bytes_ += key.size() + value.size();
    return visit_(key, timestamp, value) && !IsFull();
  }

  absl::Status ScanRows(const KeyRange& keys) {
    std::optional<Key> last;
    const auto visit = [&](absl::string_view key, runtime::Timestamp at, absl::string_view value) {
      if (!VisitRow(key, at, value)) last.emplace(key);
      return !last;
    };
    ScanRequest part = request_;
    part.range = keys;
    ASSIGN_OR_RETURN(ScanResult scanned, VisitRows(&view_, part, visit));
    if (!scanned.rows.empty()) last = scanned.rows.back().key;
    result_.rows = std::move(scanned.rows);
    if (last || scanned.rest) StopBefore(last ? KeyAfter(*last) : scanned.rest->start);
    Pass(keys, kDeadKeysPerBlock);
    return absl::OkStatus();
  }

  // Removes the newest extent that has at least half the rows of the largest, and returns it.
  absl::StatusOr<std::shared_ptr<const Extent>> TakeLead(Cover* cover) const {
    const Extents& extents = cover->extents;
    std::vector<uint64_t> rows(extents.size());
    for (size_t i = 0; i < extents.size() && extents.size() > 1; ++i) {
      ASSIGN_OR_RETURN(const FileShare share,
                       opener_.Measure(*extents[i], cover->keys, FileOpener::Precision::kRough));
      rows[i] = share.rows;
    }
    auto lead = static_cast<size_t>(std::ranges::max_element(rows) - rows.begin());
    const uint64_t most = rows[lead];
    for (size_t i = 0; i < extents.size(); ++i) {
      if (2 * rows[i] >= most && extents[i]->file->newest > extents[lead]->file->newest) lead = i;
    }
    std::swap(cover->extents[lead], cover->extents.back());
    std::shared_ptr<const Extent> extent = std::move(cover->extents.back());
    cover->extents.pop_back();
    return extent;
  }

  absl::Status ScanCover(Cover cover) {
    ASSIGN_OR_RETURN(const auto lead, view_.database().Judge(TakeLead(&cover)));
    ASSIGN_OR_RETURN(const auto file, view_.database().Judge(opener_.Open(*lead->file)));
    const std::vector<BlockEntry>& blocks = file->blocks();
    size_t number = file->FindBlock(cover.keys.start);
    // A block beyond the extent may be a bad one.
    if (number == blocks.size() || blocks[number].first_key >= cover.keys.end) {
      return ScanRows(cover.keys);
    }
    bool placed = false;
    for (KeyRange keys = cover.keys; !stopped_ && keys.start < cover.keys.end;) {
      keys.end = cover.keys.end;
      if (number + 1 < blocks.size() && blocks[number + 1].first_key < keys.end) {
        keys.end = Key(blocks[number + 1].first_key);
      }
      ASSIGN_OR_RETURN(placed, ScanBlock(*file, number, keys, cover.extents, placed));
      keys.start = std::exchange(keys.end, cover.keys.end);
      ++number;
      if (!placed && !stopped_ && !keys.empty())
        RETURN_IF_ERROR(PassDeadBlocks(blocks, &number, &keys));
    }
    return absl::OkStatus();
  }

  // `left` begins with the block `number`. If a dead stretch covers several blocks from there, this
  // passes them in one scan by rows, and advances both.
  absl::Status PassDeadBlocks(const std::vector<BlockEntry>& blocks, size_t* number,
                              KeyRange* left) {
    KeyRange stored = StoredData(*left);
    const std::vector<DeadStretch> dead = view_.database().dead_stretches().Find(
        &stored, ScanOrder::kForward, 1, {request_.at, view_.writes().min});
    if (dead.empty() || !dead.front().stored.Contains(DataPrefix(left->start)))
      return absl::OkStatus();
    const auto later = absl::MakeConstSpan(blocks).subspan(*number + 1);
    const auto beyond = std::ranges::partition_point(later, [&](const BlockEntry& block) {
      return block.first_key < left->end && DataPrefix(block.first_key) <= dead.front().stored.end;
    });
    if (beyond == later.begin()) return absl::OkStatus();
    *number += static_cast<size_t>(beyond - later.begin());
    const KeyRange passed{left->start, Key(blocks[*number].first_key)};
    left->start = passed.end;
    return ScanRows(passed);
  }

  // Returns the versions in `keys` by key, and then newest first, or nullopt if they are too many.
  absl::StatusOr<std::optional<std::vector<LooseVersion>>> ReadLoose(const KeyRange& keys,
                                                                     const Extents& others,
                                                                     bool placed, size_t count_max,
                                                                     OverlappingRows* overlapping) {
    Database& database = view_.database();
    const KeyRange stored = StoredData(keys);
    ASSIGN_OR_RETURN(leveldb::Iterator* const leveldb,
                     view_.leveldb_iterator(View::Caching::kFill));
    if (!placed) leveldb->Seek(stored.start);
    auto read = ReadLooseVersions(leveldb, stored.end, count_max);
    RETURN_IF_ERROR(view_.IteratorStatus());
    ASSIGN_OR_RETURN(auto loose, database.Judge(std::move(read)));
    if (!loose || others.empty()) return loose;
    for (const auto& extent : others) {
      ASSIGN_OR_RETURN(const auto file, database.Judge(opener_.Open(*extent->file)));
      ASSIGN_OR_RETURN(const bool few,
                       database.Judge(overlapping->Read(*file, keys, count_max, &*loose)));
      if (!few) return std::nullopt;
    }
    std::ranges::sort(*loose, [](const LooseVersion& a, const LooseVersion& b) {
      return a.key != b.key ? a.key < b.key : a.version.timestamp > b.version.timestamp;
    });
    return loose;
  }

  // `placed` says whether LevelDB's iterator is at the start of `keys`. Returns whether it is at
  // their end.
  absl::StatusOr<bool> ScanBlock(const RowFile& file, size_t number, const KeyRange& keys,
                                 const Extents& others, bool placed) {
    Database& database = view_.database();
    RETURN_IF_ERROR(database.Readable());
    const size_t rows = file.blocks()[number].rows;
    const size_t rows_before = rows_;
    const KeyRange stored = StoredData(keys);
    OverlappingRows overlapping(&file, number, request_.at);
    std::optional<std::vector<LooseVersion>> loose;
    // Only a scan by rows skips dead stretches, and stops exactly before a damaged range.
    const bool by_rows =
        !view_.CheckIntact(keys).ok() ||
        database.dead_stretches().Covers(stored.start, {request_.at, view_.writes().min});
    if (!by_rows) {
      const size_t count_max = kLooseAlwaysAllowed + (rows / kLooseShare);
      ASSIGN_OR_RETURN(loose, ReadLoose(keys, others, placed, count_max, &overlapping));
    }
    if (!loose) {
      RETURN_IF_ERROR(ScanRows(keys));
      if (!by_rows) Pass(keys, rows - std::min(rows, rows_ - rows_before));
      return false;
    }
    const size_t passed = loose->size() + (overlapping.overridden() / kOverriddenRowsPerDeadKey);
    ASSIGN_OR_RETURN(const VisibleInBlock visible,
                     database.Judge(FindVisible(file, number, keys, *std::move(loose))));
    RETURN_IF_ERROR(database.Judge(Visit(visible, keys)));
    if (rows_ == rows_before) Pass(keys, kDeadKeysPerBlock + passed);
    rows_at_a_stretch_ += rows;
    if (rows_at_a_stretch_ >= kBlockRowsAtAStretch) {
      rows_at_a_stretch_ = 0;
      runtime::GiveWay();
    }
    return true;
  }

  // Keeps only the version of each key that is visible at the scan's timestamp.
  void KeepVisible(std::vector<LooseVersion>* loose) const {
    std::erase_if(*loose,
                  [this](const LooseVersion& one) { return one.version.timestamp > request_.at; });
    const auto older = std::ranges::unique(*loose, {}, &LooseVersion::key);
    loose->erase(older.begin(), older.end());
  }

  absl::StatusOr<VisibleInBlock> FindVisible(const RowFile& file, size_t number,
                                             const KeyRange& keys,
                                             std::vector<LooseVersion> loose) {
    const BlockEntry& entry = file.blocks()[number];
    KeepVisible(&loose);
    ASSIGN_OR_RETURN(auto outline, file.ReadOutline(number, BlockCaching::kFill));
    const bool wanted = entry.oldest <= request_.at && blocks_.Wants(*outline);
    // The rows of an unwanted block still hide older versions, and their own copies.
    const auto may_be_hidden = [&entry](const LooseVersion& one) {
      return one.version.timestamp <= entry.newest;
    };
    if (!wanted && entry.oldest == entry.newest) {
      std::erase_if(loose, [&entry](const LooseVersion& one) {
        return one.version.timestamp == entry.newest &&
               (one.key == entry.first_key || one.key == entry.last_key);
      });
    }
    VisibleInBlock visible;
    RowSpan span;
    if (wanted || std::ranges::any_of(loose, may_be_hidden)) {
      ASSIGN_OR_RETURN(visible.block,
                       file.ReadBlock(number, BlockCaching::kFill, std::move(outline)));
    }
    if (wanted) {
      ASSIGN_OR_RETURN(span, RowsWithin(*visible.block, entry, keys));
    }
    for (LooseVersion& one : loose) {
      RowBlock::Found found;
      if (visible.block != nullptr) {
        ASSIGN_OR_RETURN(found, visible.block->LowerBound(one.key));
      }
      if (found.equal) {
        const runtime::Timestamp own = visible.block->TimestampOf(found.row);
        if (own <= request_.at && own >= one.version.timestamp) continue;
      }
      if (wanted) Select({span.begin, std::min(found.row, span.end)}, entry, &visible);
      span.begin = std::max(span.begin, found.row + (found.equal ? 1 : 0));
      if (!one.version.value) continue;
      visible.loose.push_back(
          {visible.rows.size(),
           {std::move(one.key), one.version.timestamp, *std::move(one.version.value)}});
    }
    if (wanted) Select(span, entry, &visible);
    return visible;
  }

  // Adds those rows of the span that were written at the scan's timestamp.
  void Select(RowSpan span, const BlockEntry& entry, VisibleInBlock* visible) const {
    if (span.begin >= span.end) return;
    std::vector<uint16_t>& rows = visible->rows;
    const auto before = static_cast<ptrdiff_t>(rows.size());
    rows.resize(rows.size() + span.end - span.begin);
    std::iota(rows.begin() + before, rows.end(), static_cast<uint16_t>(span.begin));
    if (entry.newest <= request_.at) return;
    const auto is_later = [&](uint16_t row) {
      return visible->block->TimestampOf(row) > request_.at;
    };
    rows.erase(std::remove_if(rows.begin() + before, rows.end(), is_later), rows.end());
  }

  // Returns false to end the scan.
  bool VisitPart(const std::shared_ptr<const RowBlock>& block, absl::Span<const uint16_t> rows) {
    rows_ += rows.size();
    bytes_ += block->outline().row_bytes() * rows.size() / block->rows();
    return blocks_.Take(block, rows) && !IsFull();
  }

  absl::Status Visit(const VisibleInBlock& visible, const KeyRange& keys) {
    const size_t count = visible.rows.size() + visible.loose.size();
    if (order_ == BlockOrder::kByKey || rows_ + count > request_.rows_max) {
      return VisitByKey(visible);
    }
    bool goes_on = visible.rows.empty() || VisitPart(visible.block, visible.rows);
    for (const VisibleInBlock::Loose& one : visible.loose) {
      goes_on = VisitRow(one.row.key, one.row.timestamp, one.row.value) && goes_on;
    }
    if (!goes_on) StopBefore(keys.end);
    return absl::OkStatus();
  }

  absl::Status VisitByKey(const VisibleInBlock& visible) {
    size_t done = 0;
    for (size_t i = 0; i <= visible.loose.size(); ++i) {
      const bool is_last = i == visible.loose.size();
      const size_t until = is_last ? visible.rows.size() : visible.loose[i].rows_before;
      const size_t room = std::max<size_t>(request_.rows_max - rows_, 1);
      const auto part =
          absl::MakeConstSpan(visible.rows).subspan(done, std::min(until - done, room));
      if (!part.empty() && !VisitPart(visible.block, part)) {
        std::string buffer;
        ASSIGN_OR_RETURN(const absl::string_view key, visible.block->ReadKey(part.back(), &buffer));
        StopBefore(KeyAfter(key));
        break;
      }
      done = until;
      if (is_last) break;
      if (const Row& row = visible.loose[i].row; !VisitRow(row.key, row.timestamp, row.value)) {
        StopBefore(KeyAfter(row.key));
        break;
      }
    }
    return absl::OkStatus();
  }

  View& view_;
  const FileOpener& opener_;
  const ScanRequest& request_;
  const BlockOrder order_;
  BlockVisitor& blocks_;
  const RowVisitor visit_;
  ScanResult result_;
  size_t rows_ = 0;
  size_t bytes_ = 0;
  size_t dead_keys_ = 0;
  size_t rows_at_a_stretch_ = 0;  // Those of the blocks since the scan last gave way.
  bool stopped_ = false;
};

}  // namespace

absl::StatusOr<ScanResult> VisitBlocks(View* view, const ScanRequest& request, BlockOrder order,
                                       BlockVisitor* blocks, RowVisitor rows) {
  if (request.order == ScanOrder::kReverse || view->extents().empty() ||
      view->HasDeletedRange(request.range, request.at)) {
    return VisitRows(view, request, rows);
  }
  RETURN_IF_ERROR(view->CheckHorizon(request.at));
  return BlockScan(view, &request, order, blocks, rows).Run();
}

}  // namespace storage
