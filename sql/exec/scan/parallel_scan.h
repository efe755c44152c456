// ParallelScan: runs a program over key ranges, several pages at a time.
//
// The end of a page is known only after it was read. So the scan assumes that the next keys are as
// dense as those of the last page, and cuts the rest of the range accordingly. A wrong guess only
// yields an empty page, or a piece that takes several pages.
//
// Bounds: it starts with one small page. It reads more at once only while the output is small, so
//         it holds a few megabytes. Nothing runs between the calls of Next().
#ifndef SQL_EXEC_SCAN_PARALLEL_SCAN_H_
#define SQL_EXEC_SCAN_PARALLEL_SCAN_H_

#include <cstddef>
#include <list>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/exec/row_access.h"

namespace sql {

// Returns at most `count` ascending keys inside `rest`. Their distance is three quarters of that
// from `previous`, which must be below the range, to its start.
std::vector<txn::Key> GuessPageEnds(const txn::Key& previous, const txn::KeyRange& rest,
                                    size_t count);

struct StepFigures;  // Defined in execute.h.

class ParallelScan {
 public:
  enum class Order : uint8_t { kAny, kForward, kBackward };
  struct Options {
    txn::RowProgramPtr program;
    RowLock lock = RowLock::kShared;
    Order order = Order::kAny;
    size_t first_page_rows = 0;
    StepFigures* figures = nullptr;  // Receives the tallies of the program, if it makes any.
  };
  // `rows` must outlive the scan. `ranges` are disjoint and in scan order.
  ParallelScan(RowAccess* rows, std::vector<txn::KeyRange> ranges, Options options);

  // Returns the program's output for the next page that has any, or nothing at the end.
  runtime::Task<absl::StatusOr<std::vector<txn::ScannedRow>>> Next();

 private:
  // A part of the ranges. It has been read if it has output.
  struct Piece {
    txn::KeyRange range = {};
    std::optional<txn::Key> previous = {};  // The start of a page that ended at this piece.
    std::vector<txn::ScannedRow> output = {};
  };
  using Pieces = std::list<Piece>;

  std::vector<Pieces::iterator> ChoosePieces();
  runtime::Task<absl::Status> ReadPieces();
  void AdaptWidth();

  RowAccess& rows_;
  const Options options_;
  Pieces pieces_;
  size_t page_rows_;
  size_t width_ = 1;  // The number of pages to read at once.
};

}  // namespace sql

#endif  // SQL_EXEC_SCAN_PARALLEL_SCAN_H_
