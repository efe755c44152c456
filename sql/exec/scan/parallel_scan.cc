#include "sql/exec/scan/parallel_scan.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/scan/scan_passes.h"

namespace sql {

using runtime::Task;

namespace {

constexpr size_t kPagesAtOnce = 8;
constexpr size_t kPageRowsMax = 16 << 10;
constexpr size_t kPageBytesMax = 1 << 20;
// With more output than this waiting, fewer pages are read at once.
constexpr size_t kWaitingBytesMax = 3 << 20;

// Reads eight bytes of a key as a big-endian number. Missing bytes count as zero.
uint64_t NumberInKey(const txn::Key& key, size_t offset) {
  uint64_t number = 0;
  for (size_t i = offset; i < offset + sizeof(number); ++i) {
    number = number << 8 | (i < key.size() ? static_cast<uint8_t>(key[i]) : 0);
  }
  return number;
}

}  // namespace

std::vector<txn::Key> GuessPageEnds(const txn::Key& previous, const txn::KeyRange& rest,
                                    size_t count) {
  const auto common = std::ranges::mismatch(previous, rest.start).in1 - previous.begin();
  // The numbers include two of the common bytes, which take the carry.
  const size_t offset = std::max<ptrdiff_t>(common - 2, 0);
  uint64_t number = NumberInKey(rest.start, offset);
  const uint64_t step = (number - NumberInKey(previous, offset)) / 4 * 3;
  std::vector<txn::Key> ends;
  while (ends.size() < count && step > 0 && number <= UINT64_MAX - step) {
    number += step;
    txn::Key end = rest.start.substr(0, offset);
    for (int shift = 56; shift >= 0; shift -= 8) end.push_back(static_cast<char>(number >> shift));
    if (!rest.Contains(end)) break;
    ends.push_back(std::move(end));
  }
  return ends;
}

ParallelScan::ParallelScan(RowAccess* rows, std::vector<txn::KeyRange> ranges, Options options)
    : rows_(*rows), options_(std::move(options)), page_rows_(options_.first_page_rows) {
  if (options_.order == Order::kBackward) std::ranges::reverse(ranges);
  ranges = rows_.CutAtShards(std::move(ranges));
  if (options_.order == Order::kBackward) std::ranges::reverse(ranges);
  if (options_.order == Order::kAny) width_ = kPagesAtOnce;
  for (txn::KeyRange& range : ranges) pieces_.push_back({.range = std::move(range)});
}

Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ParallelScan::Next() {
  while (!pieces_.empty() && pieces_.front().output.empty())
    CO_RETURN_IF_ERROR(co_await ReadPieces());
  if (pieces_.empty()) co_return std::vector<txn::ScannedRow>();
  std::vector<txn::ScannedRow> output = std::move(pieces_.front().output);
  pieces_.pop_front();
  co_return output;
}

std::vector<ParallelScan::Pieces::iterator> ParallelScan::ChoosePieces() {
  // If the order is free, the pieces share the width, so that several shards work at once.
  const size_t share =
      options_.order == Order::kAny ? std::max<size_t>(width_ / pieces_.size(), 1) : width_;
  std::vector<Pieces::iterator> chosen;
  for (auto piece = pieces_.begin(); piece != pieces_.end() && chosen.size() < width_; ++piece) {
    if (!piece->output.empty()) continue;
    if (const std::optional<txn::Key> previous = std::exchange(piece->previous, std::nullopt)) {
      const size_t cuts = std::min(share, width_ - chosen.size()) - 1;
      for (const txn::Key& end : GuessPageEnds(*previous, piece->range, cuts)) {
        chosen.push_back(pieces_.insert(piece, {.range = {piece->range.start, end}}));
        piece->range.start = end;
      }
    }
    chosen.push_back(piece);
  }
  return chosen;
}

Task<absl::Status> ParallelScan::ReadPieces() {
  // Only this task changes the list, so the iterators outlast the wait.
  const std::vector<Pieces::iterator> chosen = ChoosePieces();
  const bool backward = options_.order == Order::kBackward;
  std::vector<txn::ScanQuery> queries;
  queries.reserve(chosen.size());
  for (const auto& piece : chosen)
    queries.push_back({piece->range, backward, page_rows_, kPageBytesMax});
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScanPage> pages,
                      co_await rows_.ScanEach(std::move(queries), options_.lock, options_.program));
  for (size_t i = 0; i < chosen.size(); ++i) {
    const auto piece = chosen[i];
    txn::ScanPage& page = pages[i];
    TakeTallies(&page.rows, options_.figures);
    if (!page.rows.empty()) {
      pieces_.insert(options_.order == Order::kAny ? pieces_.begin() : piece,
                     {.output = std::move(page.rows)});
    }
    if (!page.rest) {
      pieces_.erase(piece);
      continue;
    }
    if (!backward && page_rows_ == kPageRowsMax) piece->previous = std::move(piece->range.start);
    piece->range = *std::move(page.rest);
  }
  page_rows_ = kPageRowsMax;
  AdaptWidth();
  co_return absl::OkStatus();
}

void ParallelScan::AdaptWidth() {
  size_t bytes = 0;
  for (const Piece& piece : pieces_) {
    for (const txn::ScannedRow& row : piece.output) bytes += sizeof(row) + row.value.size();
  }
  if (bytes > kWaitingBytesMax) width_ = std::max<size_t>(width_ / 2, 1);
  if (bytes < kWaitingBytesMax / 2) width_ = std::min(2 * width_, kPagesAtOnce);
}

}  // namespace sql
