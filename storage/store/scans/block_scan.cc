// VisitBlocks() of range_scan.h.
//
// The scan goes from cover to cover. In each, the newest of the large extents leads. For each of
// its blocks, the scan first reads the versions that LevelDB and the other extents have among the
// block's keys, except the rows of files that the block overrides. Those versions decide which rows
// of the block are visible. History files that the scan does not need are left out.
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

// A block goes by rows if other keys among its own outnumber them by this factor. Its rows are then
// a small part of the work.
constexpr size_t kLooseFactor = 2;
// It also does if this share of its rows is deleted at a stretch, so that later scans skip those.
constexpr size_t kDeadStretchShare = 4;
constexpr runtime::Threshold kLooseAlwaysAllowed{4, 1};
// Passing a block without a row costs about as much as passing this number of dead keys.
constexpr size_t kDeadKeysPerBlock = 16;
// Passing a dead key costs about as much as passing this number of overridden rows of a file.
constexpr size_t kOverriddenRowsPerDeadKey = 16;
// Very wide rows make small blocks, which take less time than giving way does.
constexpr size_t kBlockRowsAtAStretch = 512;

// What a scan sees among the keys of one block.
struct VisibleInBlock {
  struct Loose {
    size_t rows_before = 0;  // The number of entries of `rows` with smaller keys.
    Row row;
  };

  std::shared_ptr<const RowBlock> block;
  std::vector<uint16_t> rows = {};
  std::vector<Loose> loose = {};
};

// Whether `loose` deletes `count` consecutive rows of the block.
absl::StatusOr<bool> DeletesStretch(const std::vector<LooseVersion>& loose, const RowBlock& block,
                                    size_t count) {
  size_t run = 0;
  for (size_t i = 0; i < loose.size(); ++i) {
    run = loose[i].version.value ? 0 : run + 1;
    if (run < count) continue;
    run = 0;
    ASSIGN_OR_RETURN(const RowBlock::Found first, block.LowerBound(loose[i + 1 - count].key));
    ASSIGN_OR_RETURN(const RowBlock::Found last, block.LowerBound(loose[i].key));
    if (last.row < first.row + count) return true;
  }
  return false;
}

}  // namespace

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
      std::erase_if(cover.extents, [this](const auto& extent) {
        return extent->file->oldest > request_.at || extent->file->form.IsReplacedAt(request_.at);
      });
      RETURN_IF_ERROR(cover.extents.empty() ? ScanRows(cover.keys) : ScanCover(cover));
      if (cover.keys.end.empty()) break;
      rest.start = std::move(cover.keys.end);
    }
    return std::move(result_);
  }

 private:
  // A block of the leading extent. Its other members are null until they are needed.
  struct Lead {
    const RowFile& file;
    size_t number;
    const BlockEntry& entry;
    std::shared_ptr<const BlockOutline> outline = nullptr;
    std::shared_ptr<const RowBlock> block = nullptr;
  };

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
      ASSIGN_OR_RETURN(placed,
                       ScanBlock({*file, number, blocks[number]}, keys, cover.extents, placed));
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

  static absl::Status ReadOutline(Lead* lead) {
    if (lead->outline != nullptr) return absl::OkStatus();
    ASSIGN_OR_RETURN(lead->outline, lead->file.ReadOutline(lead->number, BlockCaching::kFill));
    return absl::OkStatus();
  }

  absl::Status OpenBlock(Lead* lead) {
    RETURN_IF_ERROR(ReadOutline(lead));
    // A visitor that scans many short ranges keeps what it has decoded of their common block.
    std::shared_ptr<const RowBlock>& last = blocks_.last_block_;
    if (last == nullptr || &last->outline() != lead->outline.get()) {
      if (blocks_.failure_ == nullptr) blocks_.failure_ = std::make_shared<absl::Status>();
      ASSIGN_OR_RETURN(last, lead->file.ReadBlock(lead->number, BlockCaching::kFill, lead->outline,
                                                  blocks_.failure_));
    }
    lead->block = last;
    return absl::OkStatus();
  }

  // Returns the versions in `keys` that are stored elsewhere, or nullopt if the block goes by rows.
  absl::StatusOr<std::optional<std::vector<LooseVersion>>> ReadLoose(Lead* lead,
                                                                     const KeyRange& keys,
                                                                     const Extents& others,
                                                                     OverlappingRows* overlapping) {
    for (const auto& extent : others) {
      RETURN_IF_ERROR(OpenBlock(lead));
      ASSIGN_OR_RETURN(const auto file, opener_.Open(*extent->file));
      ASSIGN_OR_RETURN(const bool complete, overlapping->ReadFile(*file, keys, *lead->block));
      if (!complete) return std::nullopt;
    }
    std::vector<LooseVersion> loose = overlapping->Take();
    const size_t stretch = 1 + kLooseAlwaysAllowed + (lead->entry.rows / kDeadStretchShare);
    const auto is_deletion = [](const LooseVersion& one) { return !one.version.value; };
    if (std::cmp_less(std::ranges::count_if(loose, is_deletion), stretch)) return loose;
    RETURN_IF_ERROR(OpenBlock(lead));
    ASSIGN_OR_RETURN(const bool is_dead, DeletesStretch(loose, *lead->block, stretch));
    if (is_dead) return std::nullopt;
    return loose;
  }

  // Returns false if the block goes by rows.
  absl::StatusOr<bool> ReadLevelDb(const KeyRange& stored, bool placed,
                                   OverlappingRows* overlapping) {
    ASSIGN_OR_RETURN(leveldb::Iterator* const leveldb,
                     view_.leveldb_iterator(View::Caching::kFill));
    if (!placed) leveldb->Seek(stored.start);
    absl::StatusOr<bool> complete = overlapping->ReadLevelDb(leveldb, stored.end);
    RETURN_IF_ERROR(view_.IteratorStatus());
    return view_.database().Judge(std::move(complete));
  }

  // `placed` says whether LevelDB's iterator is at the start of `keys`. Returns whether it is at
  // their end.
  absl::StatusOr<bool> ScanBlock(Lead lead, const KeyRange& keys, const Extents& others,
                                 bool placed) {
    Database& database = view_.database();
    RETURN_IF_ERROR(database.Readable());
    const size_t rows = lead.entry.rows;
    const size_t rows_before = rows_;
    const KeyRange stored = StoredData(keys);
    // A scan by rows is also cheaper if it ends before it has passed that many.
    const size_t wanted = std::min(kLooseFactor * rows, request_.rows_max - rows_);
    OverlappingRows overlapping(&lead.entry, request_.at, kLooseAlwaysAllowed + wanted);
    std::optional<std::vector<LooseVersion>> loose;
    // Only a scan by rows skips dead stretches, and stops exactly before a damaged range.
    const bool by_rows =
        !view_.CheckIntact(keys).ok() ||
        database.dead_stretches().Covers(stored.start, {request_.at, view_.writes().min});
    if (!by_rows) {
      ASSIGN_OR_RETURN(const bool complete, ReadLevelDb(stored, placed, &overlapping));
      if (complete) {
        ASSIGN_OR_RETURN(loose, database.Judge(ReadLoose(&lead, keys, others, &overlapping)));
      }
    }
    if (!loose) {
      RETURN_IF_ERROR(ScanRows(keys));
      if (!by_rows) Pass(keys, rows - std::min(rows, rows_ - rows_before));
      return false;
    }
    const size_t passed =
        overlapping.examined() + (overlapping.overridden() / kOverriddenRowsPerDeadKey);
    ASSIGN_OR_RETURN(const VisibleInBlock visible,
                     database.Judge(FindVisible(&lead, keys, *std::move(loose))));
    RETURN_IF_ERROR(database.Judge(Visit(visible, keys)));
    RETURN_IF_ERROR(blocks_.CheckBlocks(&view_));
    if (rows_ == rows_before) Pass(keys, kDeadKeysPerBlock + passed);
    rows_at_a_stretch_ += rows;
    if (rows_at_a_stretch_ >= kBlockRowsAtAStretch) {
      rows_at_a_stretch_ = 0;
      runtime::GiveWay();
    }
    return true;
  }

  absl::StatusOr<VisibleInBlock> FindVisible(Lead* lead, const KeyRange& keys,
                                             std::vector<LooseVersion> loose) {
    const BlockEntry& entry = lead->entry;
    RETURN_IF_ERROR(ReadOutline(lead));
    const bool wanted = entry.oldest <= request_.at && blocks_.Wants(*lead->outline);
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
    if (wanted || std::ranges::any_of(loose, may_be_hidden)) RETURN_IF_ERROR(OpenBlock(lead));
    VisibleInBlock visible{.block = lead->block};
    visible.loose.reserve(loose.size());
    RowSpan span;  // The rows of the block that may still be selected.
    if (wanted) {
      ASSIGN_OR_RETURN(span, RowsWithin(*visible.block, entry, keys));
      visible.rows.reserve(span.end - span.begin);
    }
    std::string buffer;
    size_t next = span.begin;
    for (LooseVersion& one : loose) {
      RowBlock::Found found{.row = next};
      if (wanted || may_be_hidden(one)) {
        ASSIGN_OR_RETURN(found, visible.block->LowerBoundFrom(next, one.key, &buffer));
      }
      next = found.row + (found.equal ? 1 : 0);
      if (found.equal && may_be_hidden(one)) {
        ASSIGN_OR_RETURN(const runtime::Timestamp own, visible.block->ReadTimestamp(found.row));
        if (own <= request_.at && own >= one.version.timestamp) continue;
      }
      RETURN_IF_ERROR(Select({span.begin, std::min(found.row, span.end)}, entry, &visible));
      span.begin = next;
      if (!one.version.value) continue;
      visible.loose.push_back(
          {visible.rows.size(),
           {std::move(one.key), one.version.timestamp, *std::move(one.version.value)}});
    }
    RETURN_IF_ERROR(Select(span, entry, &visible));
    return visible;
  }

  // Adds those rows of the span that were written at the scan's timestamp.
  absl::Status Select(RowSpan span, const BlockEntry& entry, VisibleInBlock* visible) const {
    if (span.begin >= span.end) return absl::OkStatus();
    std::vector<uint16_t>& rows = visible->rows;
    if (entry.newest <= request_.at) {
      const auto before = static_cast<ptrdiff_t>(rows.size());
      rows.resize(rows.size() + span.end - span.begin);
      std::iota(rows.begin() + before, rows.end(), static_cast<uint16_t>(span.begin));
      return absl::OkStatus();
    }
    for (size_t row = span.begin; row < span.end; ++row) {
      ASSIGN_OR_RETURN(const runtime::Timestamp own, visible->block->ReadTimestamp(row));
      if (own <= request_.at) rows.push_back(static_cast<uint16_t>(row));
    }
    return absl::OkStatus();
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

absl::Status BlockVisitor::CheckBlocks(View* view) const {
  return failure_ == nullptr ? absl::OkStatus() : view->database().Judge(*failure_);
}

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
