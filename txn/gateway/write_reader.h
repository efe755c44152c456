// Reads a transaction's own writes, whether they are in memory or spilled.

#ifndef TXN_GATEWAY_WRITE_READER_H_
#define TXN_GATEWAY_WRITE_READER_H_

#include <optional>
#include <vector>

#include "txn/gateway/write_buffer.h"
#include "txn/gateway/write_run.h"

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
  // Reads one whole run, forwards.
  explicit WriteReader(SpilledRun run);

  // False at the end, and after an error.
  bool valid() const { return valid_ && status_.ok(); }
  const absl::Status& status() const { return status_; }
  const Key& key() const { return key_; }
  bool deleted() const;
  // Returns nullopt for a deletion, and on an error.
  WriteBuffer::Value ReadValue();
  void Next();

 private:
  void LeaveKey();
  void ChooseSource();
  // Chooses the source of the next write that is not left out.
  void Settle();

  const bool backward_ = false;
  const size_t spilled_layer_min_ = 0;
  std::optional<WriteCursor> memory_;
  std::vector<WriteRun::Cursor> runs_;  // Newest first.
  std::optional<size_t> source_;        // The run of the current write, unless that is in memory.
  Key key_;
  bool valid_ = false;
  absl::Status status_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_WRITE_READER_H_
