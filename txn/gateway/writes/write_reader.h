// Reads a transaction's own writes, whether they are in memory or spilled.

#ifndef TXN_GATEWAY_WRITES_WRITE_READER_H_
#define TXN_GATEWAY_WRITES_WRITE_READER_H_

#include <optional>
#include <string>
#include <vector>

#include "txn/gateway/writes/write_buffer.h"
#include "txn/gateway/writes/write_run.h"

namespace txn {

// Returns the newest write of the key, or nullopt if there is none.
absl::StatusOr<std::optional<WriteBuffer::Value>> FindWrite(const WriteBuffer& writes,
                                                            const Key& key);

// Whether the key was written after `point`, which is not null.
absl::StatusOr<bool> IsWrittenAfter(const WriteBuffer& writes, const Key& key,
                                    const ReadPoint& point);

// Visits the newest write of each key in a range, in scan order. `writes` must not change
// meanwhile.
class WriteReader {
 public:
  // It leaves out the spilled writes of the layers below `spilled_layer_min`.
  WriteReader(const WriteBuffer* writes, const KeyRange& range, bool backward,
              size_t spilled_layer_min = 0);
  // Reads whole runs, forwards. The oldest comes first.
  explicit WriteReader(const std::vector<SpilledRun>& runs);

  // False at the end, and after an error.
  bool valid() const { return valid_ && status_.ok(); }
  const absl::Status& status() const { return status_; }
  const Key& key() const { return key_; }
  bool deleted() const;
  // These return nullopt for a deletion, and on an error. The view lasts until the next call.
  std::optional<absl::string_view> ViewValue();
  WriteBuffer::Value ReadValue();
  void Next();
  // Returns some of the writes that follow the current one, if they can be copied as they are.
  std::optional<WriteRun::PlainRows> PlainRowsAhead() const;
  // Makes Next() skip them.
  void SkipPlainRows() { runs_[*source_].SkipRestOfBlock(); }

 private:
  bool Precedes(absl::string_view a, absl::string_view b) const {
    return backward_ ? a > b : a < b;
  }
  // Goes to the next write of any layer.
  void Step();
  void ChooseSource();
  // Skips the writes that are left out.
  void Settle();

  const bool backward_ = false;
  const size_t spilled_layer_min_ = 0;
  std::optional<WriteCursor> memory_;
  std::vector<WriteRun::Cursor> runs_;  // Newest first.
  std::optional<size_t> source_;        // The run of the current write, unless that is in memory.
  std::optional<absl::string_view> rival_;  // The first key of all other sources.
  Key key_;
  std::string large_;
  bool valid_ = false;
  absl::Status status_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_WRITES_WRITE_READER_H_
