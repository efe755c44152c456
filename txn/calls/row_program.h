// RowProgram: a filter or aggregation that is pushed down to the replica that serves a scan, so
// that fewer rows cross the network. Shards treat it as opaque.
//
// A remote node rebuilds the program from its bytes with a RowProgramReader.
//
// Concurrency: immutable. Several helper threads may run it at once, even after the caller is gone.
#ifndef TXN_CALLS_ROW_PROGRAM_H_
#define TXN_CALLS_ROW_PROGRAM_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "txn/kernel/rows.h"

namespace storage {
class BlockOutline;
class RowBlock;
}  // namespace storage

namespace txn {

class RowProgram {
 public:
  // One run over consecutive rows, on one thread. The program must outlive it.
  class Pass {
   public:
    virtual ~Pass() = default;
    // The bytes are valid only during the call.
    virtual void Add(absl::string_view key, absl::string_view value) = 0;
    // Returns false if no row of a block of a row file can matter, so that the scan may skip it.
    virtual bool Wants(const storage::BlockOutline& /*outline*/) { return true; }
    // Takes some rows of such a block, by their ascending numbers. By default it rebuilds each row
    // for Add().
    virtual void AddBlock(const std::shared_ptr<const storage::RowBlock>& block,
                          absl::Span<const uint16_t> rows);

    // A pass may hold rows back to work on many at once. This does the work for all rows so far.
    virtual void Flush() {}
    // Whether a few rows may take long. The caller then hands over and flushes few at a time.
    virtual bool is_costly() const { return true; }
    // The approximate size of the output for the rows that are done.
    virtual size_t output_bytes() const { return 0; }

    // Returns the output, in which the program's own errors are encoded too.
    virtual std::vector<ScannedRow> Finish() = 0;
    // The first error in reading a block. It makes the output meaningless.
    const absl::Status& status() const { return status_; }

   protected:
    // Does nothing if `error` is OK.
    void Fail(const absl::Status& error) { status_.Update(error); }

   private:
    absl::Status status_;
  };

  virtual ~RowProgram() = default;

  virtual std::unique_ptr<Pass> Begin() const = 0;
  virtual std::string ToBytes() const = 0;
  // If true, a row in a row file counts only as a fraction toward the limits of a page. The page
  // ends when output_bytes() reaches its limit on bytes.
  virtual bool wants_large_pages() const { return false; }
  // Returns the ascending parts of `range` outside which a pass ignores all rows. A forward scan
  // reads only these, so one call can serve many scattered ranges.
  virtual std::vector<KeyRange> PartsOf(const KeyRange& range) const { return {range}; }

  // Makes one pass over rows that were already fetched.
  std::vector<ScannedRow> Run(const std::vector<ScannedRow>& rows) const {
    const std::unique_ptr<Pass> pass = Begin();
    for (const ScannedRow& row : rows) pass->Add(row.key, row.value);
    return pass->Finish();
  }
};
using RowProgramPtr = std::shared_ptr<const RowProgram>;

// Parses a serialized program. Fails if no node of this version could have produced the bytes.
using RowProgramReader = std::function<absl::StatusOr<RowProgramPtr>(absl::string_view bytes)>;

}  // namespace txn

#endif  // TXN_CALLS_ROW_PROGRAM_H_
